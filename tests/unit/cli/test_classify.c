/* How the CLI classifies the errors of current servers, of older ones, and of proxies. */
#include <string.h>

#include "cli/classify.h"
#include "support/run.h"
#include "unit/cli/cli_run.h"

static const struct {
    uint32_t status;
    enum error_code code;
    const char *text;
} text_errors[] = {
    {400, ERROR_TLS_REQUIRED, "Client sent an HTTP request to an HTTPS server: use https://"},
    {426, ERROR_TLS_REQUIRED, "plain HTTP to a node with peer-tls = require"},
    {401, ERROR_ACL_DISABLED, "ACL support disabled"},
    {403, ERROR_TOKEN_NOT_FOUND, "ACL not found"},
    {403, ERROR_TOKEN_NOT_FOUND, "rpc error making call: ACL not found"},
    {403, ERROR_AUTH_METHOD_NOT_FOUND, "ACL not found: the auth method does not exist"},
    {403, ERROR_PERMISSION_DENIED,
     "Permission denied: token with AccessorID '2' lacks permission 'key:read' on \"ACL not "
     "found\""},
    {403, ERROR_PERMISSION_DENIED,
     "Permission denied: the token lacks 'key:read' on a layer of this version"},
    {403, ERROR_APP_NOT_READABLE,
     "lacks permission 'app:read' (the app does not exist, or the token lacks 'key:read'"},
    {403, ERROR_ACL_ALREADY_BOOTSTRAPPED,
     "Permission denied: ACL bootstrap no longer allowed (reset index: 5)"},
    {404, ERROR_UNKNOWN_PATH, "Invalid URL path: not a recognized HTTP API endpoint"},
    {404, ERROR_KEY_NOT_FOUND, "The key does not exist. Create it with PUT before you patch it"},
    {409, ERROR_MEMBER_CHANGE_IN_FLIGHT, "a change is already in flight"},
    {500, ERROR_MEMBER_CHANGE_IN_FLIGHT, "a change is already in flight"},
    {409, ERROR_MEMBER_NAME_IN_USE, "member name already in use: \"n1\""},
    {409, ERROR_MEMBER_STILL_RUNNING, "the member still answers at this address; stop it"},
    {413, ERROR_TRANSACTION_TOO_LARGE, "Transaction contains too many operations (129 > 128)"},
    {413, ERROR_BACKUP_TOO_LARGE, "The backup was not restored: ..."},
    {413, ERROR_TOO_LARGE, "Request body too large"},
    {500, ERROR_BACKUP_KEY_MISSING,
     "The backup was not restored: the backup is encrypted, but encryption-key-file is not set"},
    {500, ERROR_SERVER_ERROR, "The backup was not restored: this node could not write it to disk"},
    {500, ERROR_NO_LEADER, "No cluster leader"},
    {500, ERROR_NODE_UNAVAILABLE, "this node is stopping; ask another one"},
    {500, ERROR_NODE_UNAVAILABLE, "this node lags behind the leader"},
    {500, ERROR_FEATURE_LEVEL_TOO_LOW,
     "member \"n2\" has not confirmed that it supports feature level 5"},
    {500, ERROR_STATE_FULL, "the state has reached max-state-size (64 KiB): delete data"},
    {500, ERROR_DISK_FULL, "the disk is nearly full"},
    {502, ERROR_SERVER_ERROR, "No cluster leader"},
    {431, ERROR_BAD_REQUEST, ""},
    {200, ERROR_NONE, "No cluster leader"},
    {0, ERROR_NONE, ""},
};

START_TEST(text_without_a_stated_code_is_classified)
{
    struct client_response response;

    client_response_init(&response);
    response.status = text_errors[_i].status;
    rk_buf_append_text(&response.body, text_errors[_i].text);
    ck_assert_int_eq(classify_error(&response), text_errors[_i].code);
    client_response_done(&response);
}
END_TEST

#define NOT_FOUND(headers) "HTTP/1.1 404 X\r\nConnection: close\r\n" headers "\r\n"
#define INDEX              "X-Consul-Index: 7\r\n"

static const struct {
    bool is_key_missing;
    const char *response;
} not_found[] = {
    {true, NOT_FOUND(INDEX)},
    {true, NOT_FOUND(INDEX) "This is a folder, not a key. Add ?keys to list its keys"},
    {true, NOT_FOUND("x-raftkv-error: key-not-found\r\n") "Invalid URL path"},
    {true, NOT_FOUND(INDEX "X-Raftkv-Error: of-a-later-release\r\n")},
    {false, NOT_FOUND(INDEX "X-Raftkv-Error: not-found\r\n")},
    {false, NOT_FOUND(INDEX) "There is no setting at /This is a folder, not a key"},
    {false, NOT_FOUND("X-Raftkv-Error:\r\n")},
    {false, NOT_FOUND("")},
    {false, NOT_FOUND("") "<html>"},
    {false, NOT_FOUND("") "Invalid URL path: not a recognized HTTP API endpoint"},
};

START_TEST(only_the_404_for_a_key_means_a_missing_key)
{
    struct http_stub *node = node_start(not_found[_i].response);

    ck_assert_int_eq(RUN("kv", "get", "a"), CLI_REFUSED);
    ck_assert_int_eq(strstr(err_text, "no such key") != NULL, not_found[_i].is_key_missing);
    http_stub_stop(node);
}
END_TEST

TEST_SUITE(classify)
{
    tcase_add_loop_test(tcase, text_without_a_stated_code_is_classified, 0,
                        sizeof(text_errors) / sizeof(text_errors[0]));
    tcase_add_loop_test(tcase, only_the_404_for_a_key_means_a_missing_key, 0,
                        sizeof(not_found) / sizeof(not_found[0]));
}
