/* The -m flag and its header. Part of test_cli. */
#include <string.h>

#include "unit/cli/cli_run.h"

START_TEST(message_is_sent_percent_encoded)
{
    struct http_stub *node = node_start(OK_TRUE);

    ck_assert_int_eq(RUN("kv", "put", "a", "1", "-m", "caf\u00e9 50%\r\nX: y"), CLI_DONE);
    ck_assert_contains(http_stub_request(node),
                       "\r\nX-Raftkv-Message: caf%C3%A9%2050%25%0D%0AX%3A%20y\r\n");
    ck_assert_int_eq(RUN("kv", "delete", "a"), CLI_DONE);
    ck_assert_ptr_null(strstr(http_stub_request(node), "X-Raftkv-Message"));
    http_stub_stop(node);
}
END_TEST

START_TEST(invalid_message_sends_nothing)
{
    struct http_stub *node = node_start(OK_TRUE);
    char message[ARGS_MESSAGE_SIZE_MAX + 2] = "";

    memset(message, 'x', sizeof(message) - 1);
    ck_assert_int_eq(RUN("kv", "put", "a", "1", "--message", message), CLI_USAGE);
    ck_assert_contains(err_text, "at most 1024 bytes");
    ck_assert_int_eq(RUN("kv", "put", "a", "1", "-m", "\xff"), CLI_USAGE);
    ck_assert_int_eq(RUN("kv", "put", "a", "1", "-m"), CLI_USAGE);
    ck_assert(!http_stub_was_asked(node));
    http_stub_stop(node);
}
END_TEST

void message_tests_add(TCase *tcase)
{
    tcase_add_test(tcase, message_is_sent_percent_encoded);
    tcase_add_test(tcase, invalid_message_sends_nothing);
}
