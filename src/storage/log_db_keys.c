#include "storage/log_db_keys.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text/parse.h"
#include "storage/log_db_erase.h"

/* Each key is stored as its number and its fingerprint, with 16 hexadecimal digits and a space each. */
enum {
    WORD_SIZE = 17,
    KEY_TEXT_SIZE = 2 * WORD_SIZE,
    TEXT_SIZE = STORED_KEYS_MAX * KEY_TEXT_SIZE + 1
};

static bool word_parse(char *word, uint64_t *ret)
{
    word[WORD_SIZE - 1] = '\0';
    return rk_parse_hex64(word, ret) == RK_OK;
}

enum rk_status log_db_keys_load(const struct complaint *complaint, sqlite3 *db,
                                struct stored_keys *ret)
{
    char text[TEXT_SIZE] = "";
    const enum rk_status status = log_db_get_meta(complaint, db, "keys", text, sizeof(text));

    if (status != RK_OK) {
        return status;
    }
    ret->count = 0;
    for (char *at = text; ret->count == 0 || *at != '\0'; at += KEY_TEXT_SIZE) {
        struct key_id *id = &ret->ids[ret->count++];
        uint64_t number = 0;
        if (!word_parse(at, &number) || !word_parse(at + WORD_SIZE, &id->fingerprint)) {
            return complaint_refuse(complaint, RK_CORRUPT,
                                    "the list of encryption keys is malformed");
        }
        id->number = (uint32_t)number;
        if (keyring_lack(*id) != NULL) {
            return complaint_refuse(
                complaint, RK_INVALID,
                "the data is encrypted with key %u, but %s; no data was changed", id->number,
                keyring_lack(*id));
        }
    }
    return RK_OK;
}

int log_db_keys_save(sqlite3 *db, const struct stored_keys *keys, bool is_erasing)
{
    const bool is_encrypted = keys->count > 1 || keys->ids[0].number != 0;
    char text[TEXT_SIZE] = "";
    char sql[TEXT_SIZE + 96] = "BEGIN IMMEDIATE; DELETE FROM meta WHERE key = 'keys'";

    for (size_t i = 0; i < keys->count; i++) {
        (void)snprintf(text + i * KEY_TEXT_SIZE, KEY_TEXT_SIZE + 1,
                       "%016" PRIx32 " %016" PRIx64 " ", keys->ids[i].number,
                       keys->ids[i].fingerprint);
    }
    if (is_encrypted) {
        (void)snprintf(sql, sizeof(sql),
                       "BEGIN IMMEDIATE; INSERT OR REPLACE INTO meta VALUES('keys', '%s', %" PRIu32
                       ")",
                       text, log_db_meta_checksum("keys", text));
    }
    int code = sqlite3_exec(db, sql, NULL, NULL, NULL);
    if (code == SQLITE_OK) {
        code = log_db_set_format(db, is_encrypted ? LOG_DB_ENCRYPTED : LOG_DB_PACKED);
    }
    if (code == SQLITE_OK) {
        code = log_db_set_erasing(db, is_erasing);
    }
    return code == SQLITE_OK ? sqlite3_exec(db, "COMMIT", NULL, NULL, NULL) : code;
}

bool log_db_keys_activate(struct stored_keys *keys, struct key_id key)
{
    struct stored_keys others = {.count = 0};

    for (uint32_t i = 0; i < keys->count; i++) {
        if (!key_id_equal(keys->ids[i], key)) {
            others.ids[others.count++] = keys->ids[i];
        }
    }
    if (key_id_equal(keys->ids[keys->count - 1], key) || others.count == STORED_KEYS_MAX) {
        return false;
    }
    *keys = others;
    keys->ids[keys->count++] = key;
    return true;
}
