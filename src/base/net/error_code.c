#include "base/net/error_code.h"

#include <string.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/equal.h"
#include "base/net/http_status.h"

#define ROW(constant, name, status) [constant] = {name, status},
static const struct {
    const char *name;
    uint32_t status;
} codes[] = {ERROR_CODE_TABLE(ROW)};
#undef ROW

/* The texts of released versions. The first matching row wins, so a text that quotes a client's input precedes the rows
 * that this input could match. */
static const struct {
    uint32_t status;
    enum error_code code;
    const char *prefix;
    const char *infix;
} texts[] = {
    {400, ERROR_TLS_REQUIRED, "", "HTTPS server"},
    {401, ERROR_ACL_DISABLED, "", "ACL support disabled"},
    {403, ERROR_APP_NOT_READABLE, "", "(the app does not exist, or"},
    {403, ERROR_PERMISSION_DENIED, "", "lacks permission"},
    {403, ERROR_PERMISSION_DENIED, "Permission denied: the token lacks", ""},
    {403, ERROR_ACL_ALREADY_BOOTSTRAPPED, "", "reset index"},
    {403, ERROR_AUTH_METHOD_NOT_FOUND, "ACL not found: the auth method", ""},
    {403, ERROR_TOKEN_NOT_FOUND, "", "ACL not found"},
    {404, ERROR_KEY_NOT_FOUND, "This is a folder, not a key", ""},
    {404, ERROR_KEY_NOT_FOUND, "The key does not exist. Create it", ""},
    {404, ERROR_UNKNOWN_PATH, "Invalid URL path", ""},
    {409, ERROR_MEMBER_CHANGE_IN_FLIGHT, "", "in flight"},
    {409, ERROR_MEMBER_NAME_IN_USE, "", "name already in use"},
    {409, ERROR_MEMBER_STILL_RUNNING, "", "still answers"},
    {413, ERROR_TRANSACTION_TOO_LARGE, "Transaction", ""},
    {413, ERROR_BACKUP_TOO_LARGE, "The backup was not restored: ", ""},
    {426, ERROR_TLS_REQUIRED, "", "peer-tls"},
    {500, ERROR_BACKUP_KEY_MISSING, "The backup was not restored: the backup is encrypted", ""},
    {500, ERROR_INVALID_SESSION, "invalid session ", ""},
    {500, ERROR_NO_LEADER, "No cluster leader", ""},
    {500, ERROR_NODE_UNAVAILABLE, "this node", ""},
    {500, ERROR_MEMBER_CHANGE_IN_FLIGHT, "a change is already in flight", ""},
    {500, ERROR_STATE_FULL, "the state has reached max-state-size", ""},
    {500, ERROR_DISK_FULL, "", "the disk is nearly full"},
    {500, ERROR_FEATURE_LEVEL_TOO_LOW, "", "feature level"},
};

const char *error_code_name(enum error_code code)
{
    RK_ASSERT(code != ERROR_NONE && code < ERROR_CODES_COUNT);
    return codes[code].name;
}

enum error_code error_code_of_name(struct rk_bytes name)
{
    for (enum error_code code = ERROR_NONE + 1; code < ERROR_CODES_COUNT; code++) {
        if (rk_bytes_equal_text(name, codes[code].name)) {
            return code;
        }
    }
    return ERROR_NONE;
}

enum error_code error_code_of_status(uint32_t status)
{
    RK_ASSERT(status >= HTTP_STATUS_BAD_REQUEST);
    for (enum error_code code = ERROR_NONE + 1; code < ERROR_CODES_COUNT; code++) {
        if (codes[code].status == status) {
            return code;
        }
    }
    return status < HTTP_STATUS_INTERNAL_SERVER_ERROR ? ERROR_BAD_REQUEST : ERROR_SERVER_ERROR;
}

enum error_code error_code_of_text(uint32_t status, struct rk_bytes text)
{
    for (size_t i = 0; i < RK_COUNT_OF(texts) && text.size > 0; i++) {
        const struct rk_bytes prefix = rk_bytes_of(texts[i].prefix);
        if (texts[i].status == status && rk_bytes_has_prefix(text, prefix) &&
            memmem(text.data, text.size, texts[i].infix, strlen(texts[i].infix)) != NULL) {
            return texts[i].code;
        }
    }
    return ERROR_NONE;
}
