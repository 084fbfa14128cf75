/* How the commands that write keys react when the server's validation rejects a write. */
#include "support/run.h"
#include "unit/cli/cli_run.h"

#define VIOLATION                                                            \
    "HTTP/1.1 422 Unprocessable Content\r\nConnection: close\r\n\r\n"        \
    "{\"Key\":\"app/db\",\"Line\":2,\"Column\":7,\"Path\":\"/port\\u001b\"," \
    "\"Rule\":\"maximum\",\"Message\":\"must be at most 65535\",\"Prefix\":\"app/\"}"

START_TEST(violation_names_key_position_and_rule)
{
    static const char *const commands[][6] = {{"raftkv", "kv", "put", "app/db", "x"},
                                              {"raftkv", "kv", "rename", "db", "app/db"},
                                              {"raftkv", "kv", "import"},
                                              {"raftkv", "txn", "-"}};
    struct http_stub *node = node_start(VIOLATION);

    ck_assert_int_eq(run_words("[{\"key\": \"app/db\"}]", commands[_i]), CLI_REFUSED);
    ck_assert_contains(err_text, ": app/db: line 2, column 7: /port\\x1b: must be at most 65535 "
                                 "(rule \"maximum\" of the schema for \"app/\")\n");
    http_stub_stop(node);
}
END_TEST

START_TEST(other_422_is_printed_as_it_is)
{
    struct http_stub *node = node_start("HTTP/1.1 422 X\r\nConnection: close\r\n\r\nkey reused");

    ck_assert_int_eq(RUN("kv", "put", "a", "b"), CLI_REFUSED);
    ck_assert_contains(err_text, "422 key reused");
    http_stub_stop(node);
}
END_TEST

START_TEST(import_halves_a_batch_that_is_too_large_down_to_one_key)
{
    static const char too_large[] =
        "HTTP/1.1 413 X\r\nConnection: close\r\n\r\nTransaction is too large to validate";
    static const char *const answers[] = {too_large, too_large, OK_TRUE, too_large, NULL};
    static const char *const words[] = {"raftkv", "kv", "import", NULL};
    struct http_stub *node = import_node_start(answers);

    ck_assert_int_eq(
        run_words("[{\"key\":\"a\"},{\"key\":\"b\"},{\"key\":\"c\"},{\"key\":\"d\"}]", words),
        CLI_REFUSED);
    ck_assert_contains(
        http_stub_request(node),
        "\r\n[{\"KV\":{\"Verb\":\"set\",\"Key\":\"c\",\"Flags\":0,\"Value\":\"\"}}]");
    ck_assert_contains(err_text, "413 Transaction is too large to validate");
    ck_assert_contains(err_text, "2 of 4 keys were written");
    http_stub_stop(node);
}
END_TEST

TEST_SUITE(violation)
{
    tcase_add_loop_test(tcase, violation_names_key_position_and_rule, 0, 4);
    tcase_add_test(tcase, other_422_is_printed_as_it_is);
    tcase_add_test(tcase, import_halves_a_batch_that_is_too_large_down_to_one_key);
}
