#include "cli/cluster/exposure.h"

#include <string.h>

#include "api/findings/rules.h"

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

static bool encrypts(const struct survey_row *row)
{
    if (row->why[0] == '\0') {
        return row->encryption.key > 0;
    }
    return row->listed_encryption[0] != '\0' && strcmp(row->listed_encryption, "off") != 0;
}

static bool any_encrypts(const struct survey *survey)
{
    for (uint32_t i = 0; i < survey->rows_count; i++) {
        if (encrypts(&survey->rows[i])) {
            return true;
        }
    }
    return false;
}

static void encryption_find(const struct survey *survey, const char *name,
                            const struct survey_encryption *own, struct findings *findings)
{
    struct finding plaintext =
        finding_of(FINDING_PLAINTEXT, name, "%s",
                   own->has_file ? "its encryption-mode differs" : "it has no encryption-key-file");

    rules_check_key_file(name, survey_key_is_missing(own), own->is_file_world_readable, findings);
    if (own->key == 0 && any_encrypts(survey)) {
        findings_add(findings, plaintext);
    }
}

/* A member may report the same weakness, but it does not know that this undermines the protection of the others. */
static void add_critical(struct findings *findings, struct finding finding)
{
    finding.severity = FINDING_CRITICAL;
    findings_add(findings, finding);
}

static void access_find(const struct survey *survey, const struct survey_row *row,
                        struct findings *findings)
{
    const enum survey_acl wanted = strictest(survey);

    if (wanted == SURVEY_ACL_OFF) {
        return;
    }
    if (row->acl == SURVEY_ACL_OFF) {
        struct finding finding =
            finding_of(FINDING_NO_ACLS, row->name,
                       "its clients have full access, unlike those of other members");
        FINDING_SET(finding.remedy, "Restart it with acl = on.");
        add_critical(findings, finding);
    } else if (row->acl < wanted) {
        add_critical(findings, finding_of(FINDING_ACLS_ALLOW, row->name, "other members deny it"));
    }
    if (strcmp(row->tls.peer, "require") != 0) {
        add_critical(findings, finding_of(FINDING_NO_PEER_TLS, row->name,
                                          "peers need no token, so they bypass the ACLs"));
    }
}

void exposure_find(const struct survey *survey, const struct survey_row *row,
                   struct findings *findings)
{
    if (row->why[0] == '\0') {
        encryption_find(survey, row->name, &row->encryption, findings);
        access_find(survey, row, findings);
    } else if (row->listed_encryption[0] != '\0') {
        const struct survey_encryption listed = {
            .key = encrypts(row),
            .is_file_unusable = strcmp(row->listed_encryption, "key-missing") == 0};
        encryption_find(survey, row->name, &listed, findings);
    }
}

void exposure_warn(const struct cli *cli, const struct survey *survey, uint64_t newcomer)
{
    static struct findings found;
    char line[FINDING_LINE_SIZE];

    for (uint32_t i = 0; i < survey->rows_count; i++) {
        const struct survey_row *row = &survey->rows[i];
        findings_clear(&found);
        exposure_find(survey, row, &found);
        for (uint32_t j = 0; j < found.count; j++) {
            cli_note(cli, "warning: %s %s", finding_line(&found.items[j], line),
                     found.items[j].remedy);
        }
        if (newcomer != 0 && row->id == newcomer && row->why[0] != '\0' &&
            strictest(survey) != SURVEY_ACL_OFF) {
            cli_note(cli,
                     "warning: cannot check whether %s enforces tokens (%s); see `raftkv status`",
                     row->name, row->why);
        }
    }
}
