#include "cli/cluster/exposure.h"

#include <string.h>

static enum survey_acl strictest(const struct survey *survey)
{
    enum survey_acl acl = SURVEY_ACL_OFF;

    for (uint32_t i = 0; i < survey->rows_count; i++) {
        if (survey->rows[i].why[0] == '\0' && survey->rows[i].acl > acl) {
            acl = survey->rows[i].acl;
        }
    }
    return acl;
}

uint32_t exposure_find(const struct survey *survey, const struct survey_row *row,
                       const char *ret[EXPOSURES_MAX])
{
    const enum survey_acl wanted = strictest(survey);
    uint32_t count = 0;

    if (row->why[0] != '\0' || wanted == SURVEY_ACL_OFF) {
        return 0;
    }
    if (row->acl == SURVEY_ACL_OFF) {
        ret[count++] =
            "does not enforce tokens, so its clients have full access: restart it with acl = on";
    } else if (row->acl < wanted) {
        ret[count++] = "allows by default what other members deny: set the same acl-default-policy "
                       "on every member";
    }
    if (strcmp(row->tls.peer, "require") != 0) {
        ret[count++] = "accepts peers without TLS, and peers need no token: set peer-tls = require";
    }
    return count;
}

void exposure_warn(const struct cli *cli, const char *what, const struct survey *survey,
                   uint64_t newcomer)
{
    const bool must_answer = newcomer != 0 && strictest(survey) != SURVEY_ACL_OFF;
    const char *found[EXPOSURES_MAX];

    for (uint32_t i = 0; i < survey->rows_count; i++) {
        const struct survey_row *row = &survey->rows[i];
        const uint32_t count = exposure_find(survey, row, found);
        for (uint32_t j = 0; j < count; j++) {
            fprintf(cli->err, "raftkv: %s: warning: %s %s\n", what, row->name, found[j]);
        }
        if (must_answer && row->id == newcomer && row->why[0] != '\0') {
            fprintf(cli->err,
                    "raftkv: %s: warning: cannot check whether %s enforces tokens (%s); see "
                    "`raftkv status`\n",
                    what, row->name, row->why);
        }
    }
}
