#include "cli/cluster/exposure.h"

#include <string.h>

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

static uint32_t encryption_find(const struct survey *survey, const struct survey_encryption *own,
                                const char **ret)
{
    uint32_t count = 0;

    if (survey_key_is_missing(own)) {
        ret[count++] = "cannot restart, because its encryption key file is unusable or lacks a key "
                       "in use: keep it running, and see `raftkv encryption status`";
    }
    if (own->key == 0 && any_encrypts(survey)) {
        ret[count++] = own->has_file ? "stores in plaintext what other members encrypt: set the "
                                       "same encryption-mode on every member"
                                     : "stores in plaintext what other members encrypt: restart it "
                                       "with encryption-key-file";
    } else if (own->key == 0 && survey->was_encrypted) {
        ret[count++] = "stores in plaintext what the replaced member encrypted: restart it with "
                       "encryption-key-file";
    }
    if (own->is_file_world_readable) {
        ret[count++] = "has a world-readable encryption key file: restrict it with chmod o-r";
    }
    return count;
}

static uint32_t access_find(const struct survey *survey, const struct survey_row *row,
                            const char **ret)
{
    const enum survey_acl wanted = strictest(survey);
    uint32_t count = 0;

    if (wanted == SURVEY_ACL_OFF) {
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

uint32_t exposure_find(const struct survey *survey, const struct survey_row *row,
                       const char *ret[EXPOSURES_MAX])
{
    if (row->why[0] != '\0') {
        const struct survey_encryption listed = {
            .key = encrypts(row),
            .is_file_unusable = strcmp(row->listed_encryption, "key-missing") == 0};
        return row->listed_encryption[0] != '\0' ? encryption_find(survey, &listed, ret) : 0;
    }
    const uint32_t count = encryption_find(survey, &row->encryption, ret);
    return count + access_find(survey, row, ret + count);
}

/* Returns what a new member that did not respond must do to match the others, and is not known to do, or NULL. */
static const char *expectation(const struct survey *survey, const struct survey_row *row)
{
    const bool must_encrypt =
        row->listed_encryption[0] == '\0' && (any_encrypts(survey) || survey->was_encrypted);

    if (strictest(survey) == SURVEY_ACL_OFF) {
        return must_encrypt ? "encrypts its files" : NULL;
    }
    return must_encrypt ? "enforces tokens and encrypts its files" : "enforces tokens";
}

void exposure_warn(const struct cli *cli, const struct survey *survey, uint64_t newcomer)
{
    const char *found[EXPOSURES_MAX];

    for (uint32_t i = 0; i < survey->rows_count; i++) {
        const struct survey_row *row = &survey->rows[i];
        const uint32_t count = exposure_find(survey, row, found);
        for (uint32_t j = 0; j < count; j++) {
            cli_note(cli, "warning: %s %s", row->name, found[j]);
        }
        const char *expected = newcomer != 0 ? expectation(survey, row) : NULL;
        if (expected != NULL && row->id == newcomer && row->why[0] != '\0') {
            cli_note(cli, "warning: cannot check whether %s %s (%s); see `raftkv status`",
                     row->name, expected, row->why);
        }
    }
}
