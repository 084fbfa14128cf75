/* How the commands that write keys report a value that violates a schema. */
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

TEST_SUITE(violation)
{
    tcase_add_loop_test(tcase, violation_names_key_position_and_rule, 0, 4);
    tcase_add_test(tcase, other_422_is_printed_as_it_is);
}
