/* Error messages distinguish local failures from failures of the node. */
#include <stdio.h>
#include <string.h>

#include "cli/client.h"
#include "support/http_stub.h"
#include "unit/cli/cli_run.h"

#define LISTING                                          \
    "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n"       \
    "[{\"Key\":\"a\",\"Flags\":0,\"Value\":\"eA==\"},\n" \
    "{\"Key\":\"b\",\"Flags\":0,\"Value\":\"eA==\"}]"
#define EVENTS                                                   \
    "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n" \
    "id: 1\nevent: start\ndata: {\"Index\":1}\n\nid: 2\nevent: start\ndata: {}\n\n"

static const struct {
    const char *answer;
    const char *words[4];
} printing[] = {
    {LISTING, {"raftkv", "kv", "export", NULL}},
    {EVENTS, {"raftkv", "kv", "watch", NULL}},
    {OK_TRUE, {"raftkv", "txn", "/dev/null", NULL}},
};

/* The output is unbuffered, so that even a short write fails immediately. */
START_TEST(full_disk_is_no_failure_of_the_node)
{
    struct http_stub *node = node_start(printing[_i].answer);
    char words[3][16];
    char *argv[4] = {words[0], words[1], words[2], NULL};
    char said[512] = "";
    struct cli cli = {
        .in = stdin, .out = fopen("/dev/full", "w"), .err = fmemopen(said, sizeof(said), "w")};

    (void)setvbuf(cli.out, NULL, _IONBF, 0);
    for (uint32_t i = 0; i < 3; i++) {
        (void)snprintf(words[i], sizeof(words[i]), "%s", printing[_i].words[i]);
    }
    ck_assert_int_eq(cli_run(&cli, addr, 3, argv), CLI_REFUSED);
    (void)fclose(cli.out);
    (void)fclose(cli.err);
    ck_assert_str_eq(said, "raftkv: cannot write the output: the disk is full\n");
    http_stub_stop(node);
}
END_TEST

static struct nodes nodes;

static struct http_stub *chosen_start(void)
{
    struct http_stub *node = node_start(OK_TRUE);

    ck_assert_int_eq(nodes_parse(addr, false, &nodes), RK_OK);
    client_choose(&nodes, &no_credentials);
    return node;
}

static size_t read_nothing(void *context, uint8_t *to, size_t size)
{
    (void)context;
    (void)to;
    (void)size;
    return 0;
}

START_TEST(file_that_ends_early_is_no_failure_of_the_node)
{
    struct http_stub *node = chosen_start();
    struct client_response response;

    client_response_init(&response);
    client_send(
        &(struct client_upload){
            .url = "/v1/snapshot", .size = 4096, .timeout_ms = 10000, .read = read_nothing},
        &response);
    ck_assert_uint_eq(response.status, 0);
    ck_assert_str_eq(response.node, "");
    ck_assert_str_eq(response.error, "cannot read the data to upload");
    ck_assert_int_eq(response.outcome, CLIENT_OUTCOME_NOT_DONE);
    client_response_done(&response);
    http_stub_stop(node);
}
END_TEST

START_TEST(answer_that_cannot_be_held_is_called_so)
{
    struct http_stub *node = chosen_start();
    struct client_response response;

    client_response_init(&response);
    response.body.size_max = 3;
    client_call(&(struct client_request){.method = "GET", .url = "/v1/kv/a", .timeout_ms = 10000},
                &response);
    ck_assert_str_eq(response.error, "the response is too large");
    client_response_done(&response);
    http_stub_stop(node);
}
END_TEST

START_TEST(input_that_cannot_be_read_is_named)
{
    struct http_stub *node = node_start(OK_TRUE);

    ck_assert_int_eq(RUN("kv", "put", "a", "@/etc"), CLI_USAGE);
    ck_assert_str_eq(err_text, "raftkv: kv put: cannot read /etc: Is a directory\n");
    ck_assert_str_eq(http_stub_request(node), "");
    http_stub_stop(node);
}
END_TEST

/* The buffer keeps the start of an overlong URL, which would address something else. */
START_TEST(overlong_url_is_reported_instead_of_sent)
{
    static char text[CLIENT_URL_SIZE_MAX + 1];
    struct http_stub *node = node_start(OK_TRUE);

    memset(text, 'a', CLIENT_URL_SIZE_MAX);
    ck_assert_int_eq(RUN("kv", "delete", text), CLI_REFUSED);
    ck_assert_str_eq(err_text, "raftkv: kv delete: an argument is too long\n");
    ck_assert_int_eq(RUN("leader", "transfer", text), CLI_USAGE);
    ck_assert_str_eq(err_text, "raftkv: leader transfer: an argument is too long\n");
    ck_assert_int_eq(RUN("acl", "token", "clone", text), CLI_REFUSED);
    ck_assert_str_eq(err_text, "raftkv: acl token clone: an argument is too long\n");
    http_stub_stop(node);
}
END_TEST

void blame_tests_add(TCase *tcase)
{
    tcase_add_test(tcase, overlong_url_is_reported_instead_of_sent);
    tcase_add_loop_test(tcase, full_disk_is_no_failure_of_the_node, 0,
                        sizeof(printing) / sizeof(printing[0]));
    tcase_add_test(tcase, file_that_ends_early_is_no_failure_of_the_node);
    tcase_add_test(tcase, answer_that_cannot_be_held_is_called_so);
    tcase_add_test(tcase, input_that_cannot_be_read_is_named);
}
