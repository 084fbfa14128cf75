/* The writes that `raftkv kv sync` refuses to overwrite, against a stub of a node. */
#include <stdio.h>
#include <string.h>

#include "support/run.h"
#include "support/test_dir.h"
#include "unit/cli/cli_run.h"

#define OK "HTTP/1.1 200 OK\r\nX-Consul-Index: 5\r\nConnection: close\r\n\r\n"
#define HISTORY(fields, earlier) \
    OK "[{\"Key\":\"app/a\",\"Value\":\"MQ==\",\"Index\":5," fields "}" earlier "]"
#define SYNC_OF(value) \
    ",{\"Key\":\"app/a\",\"Value\":\"" value "\",\"Index\":4,\"Cause\":\"transaction\"}"
#define SYNC SYNC_OF("Mg==")
#define PUT  "\"Cause\":\"put\""

/* The key has the value "1". */
static const struct {
    const char *history;
    const char *file;
    bool is_hotfix;
} last_writes[] = {
    {HISTORY(PUT, SYNC), "2", true},
    {HISTORY(PUT, ""), "2", false},
    {HISTORY("\"Cause\":\"transaction\",\"OutsideSync\":true", SYNC), "2", true},
    {HISTORY("\"Cause\":\"transaction\"", SYNC), "2", false},
    /* The last sync wrote "2\n", so the file has the hotfix with its usual line break. */
    {HISTORY(PUT, SYNC_OF("Mgo=")), "1\n", false},
    {HISTORY(PUT, SYNC_OF("Mgo=")), "3\n", true},
    {HISTORY(PUT, SYNC_OF("Mgo=")), "12", true},
    /* The last sync wrote "1\n", and the hotfix removed the line break. */
    {HISTORY(PUT, SYNC_OF("MQo=")), "1\n", true},
    /* The readers of the key have never seen a line break. */
    {HISTORY(PUT, SYNC), "1\n", true},
};

struct node {
    const char *history;
    bool is_written;
};

static const char *respond(void *context, const char *request)
{
    struct node *node = context;

    if (strstr(request, "PUT /v1/txn") == request) {
        node->is_written = true;
        return OK "{\"Results\":[]}";
    }
    if (strstr(request, "GET /v1/secret-prefixes") == request) {
        return OK "{\"Prefixes\":[]}";
    }
    if (strstr(request, "GET /v1/kv/") != request) {
        return OK "[]";
    }
    return strstr(request, "?history") != NULL ? node->history
                                               : OK
               "[{\"Key\":\"app/a\",\"Value\":\"MQ==\",\"ModifyIndex\":5}]";
}

START_TEST(sync_refuses_only_a_write_outside_a_sync_after_the_first)
{
    struct node node = {.history = last_writes[_i].history};
    struct http_stub *stub = http_stub_start_with(respond, &node);
    const bool is_hotfix = last_writes[_i].is_hotfix;
    char directory[TEST_DIR_SIZE];

    (void)snprintf(addr, sizeof(addr), "127.0.0.1:%u", http_stub_port(stub));
    test_dir_make(directory);
    FILE *file = fopen(test_dir_path(directory, "a"), "w");
    ck_assert(file != NULL && fputs(last_writes[_i].file, file) >= 0 && fclose(file) == 0);

    const enum cli_exit result = RUN("kv", "sync", directory, "app/", "--yes");

    http_stub_stop(stub);
    test_dir_remove(directory);
    ck_assert_msg(result == (is_hotfix ? CLI_REFUSED : CLI_DONE), "%d: %s", (int)result, err_text);
    ck_assert(node.is_written == !is_hotfix);
    ck_assert((strstr(err_text, "made outside a sync") != NULL) == is_hotfix);
}
END_TEST

TEST_SUITE(sync_hotfix)
{
    tcase_add_loop_test(tcase, sync_refuses_only_a_write_outside_a_sync_after_the_first, 0,
                        sizeof(last_writes) / sizeof(last_writes[0]));
}
