/* raftkv session and txn. Part of test_cli. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "support/http_stub.h"
#include "support/run.h"
#include "unit/cli/cli_run.h"

#define OK_JSON "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n"
#define SESSION                                                                                \
    OK_JSON "[{\"ID\":\"aa010203-0405-0607-0809-0a0b0c0d0e0f\",\"Name\":\"\",\"Node\":\"n1\"," \
            "\"TTL\":\"15s\",\"Behavior\":\"release\"}]"

START_TEST(session_list_is_a_line_each)
{
    struct http_stub *node = node_start(SESSION);

    ck_assert_int_eq(RUN("session", "list"), CLI_DONE);
    ck_assert_str_eq(out_text, "ID\tNAME\tNODE\tTTL\tBEHAVIOR\n"
                               "aa010203-0405-0607-0809-0a0b0c0d0e0f\t-\tn1\t15s\trelease\n");
    ck_assert_int_eq(RUN("session", "info", "x"), CLI_DONE);
    ck_assert_begins(http_stub_request(node), "GET /v1/session/info/x HTTP/1.1\r\n");
    http_stub_stop(node);
}
END_TEST

START_TEST(session_info_of_none_says_no)
{
    struct http_stub *node = node_start("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n[]");

    ck_assert_int_eq(RUN("session", "info", "x"), CLI_REFUSED);
    ck_assert_str_eq(err_text, "raftkv: session info: no such session: x\n");
    ck_assert_int_eq(RUN("session", "info", "x", "--json"), CLI_REFUSED);
    ck_assert_str_eq(out_text, "");
    ck_assert_int_eq(RUN("session", "list"), CLI_DONE);
    http_stub_stop(node);
}
END_TEST

START_TEST(session_destroy_asks_for_it)
{
    struct http_stub *node = node_start(OK_TRUE);

    ck_assert_int_eq(RUN("session", "destroy", "x"), CLI_DONE);
    ck_assert_begins(http_stub_request(node), "PUT /v1/session/destroy/x HTTP/1.1\r\n");
    http_stub_stop(node);
}
END_TEST

START_TEST(session_destroy_takes_eight_characters_only_if_they_are_unique)
{
    struct http_stub *node = node_start(OK_JSON "[{\"ID\":\"aa010203-1\"},{\"ID\":\"aa010204-1\"},"
                                                "{\"ID\":\"aa010204-2\"}]");

    ck_assert_int_eq(RUN("session", "destroy", "aa010203"), CLI_DONE);
    ck_assert_begins(http_stub_request(node), "PUT /v1/session/destroy/aa010203-1 HTTP");
    ck_assert_str_eq(err_text, "");
    ck_assert_int_eq(RUN("session", "destroy", "aa010204"), CLI_REFUSED);
    ck_assert_begins(http_stub_request(node), "GET ");
    ck_assert_int_eq(RUN("session", "destroy", "aa010205"), CLI_DONE);
    ck_assert_str_eq(err_text, "raftkv: session destroy: warning: no such session: aa010205\n");
    http_stub_stop(node);
}
END_TEST

START_TEST(locks_lists_holders_delays_and_waiters_under_the_prefix)
{
    struct http_stub *node = node_start(
        OK_JSON
        "[{\"Key\":\"b/1\",\"Session\":\"s1\",\"SessionName\":\"one\",\"Since\":\"T\","
        "\"Waiters\":[{\"Session\":\"s2\",\"SessionName\":\"two\"},{\"Session\":\"s3\"}]},"
        "{\"Key\":\"b/2\",\"DelayMs\":900},"
        "{\"Key\":\"b/3/.slots/next\",\"Session\":\"s4\",\"Waiters\":[{\"Session\":\"s5\"}]}]");

    ck_assert_int_eq(RUN("locks", "b/"), CLI_DONE);
    ck_assert_str_eq(out_text, "KEY\tSTATE\tSINCE\tSESSION\tNAME\n"
                               "b/1\theld\tT\ts1\tone\n"
                               "b/1\twaiter 1\t-\ts2\ttwo\n"
                               "b/1\twaiter 2\t-\ts3\t-\n"
                               "b/2\tdelay 1s\t-\t-\t-\n"
                               "b/3/.slots/next\twaiter 1\t-\ts4\t-\n"
                               "b/3/.slots/next\twaiter 2\t-\ts5\t-\n");
    ck_assert_begins(http_stub_request(node), "GET /v1/locks?unheld&prefix=b/&format=grouped ");
    ck_assert_int_eq(RUN("locks", "b/", "--json"), CLI_DONE);
    ck_assert_begins(out_text, "[{\"Key\":\"b/1\",\"Session\":\"s1\",");
    ck_assert_begins(http_stub_request(node), "GET /v1/locks?unheld&prefix=b/ ");
    http_stub_stop(node);
}
END_TEST

START_TEST(txn_sends_what_it_reads_and_prints_what_comes_back)
{
    struct http_stub *node = node_start(OK_JSON "{\"Results\":[],\"Errors\":null}");

    ck_assert_int_eq(run_words("[]", (const char *const[]){"raftkv", "txn", "-", NULL}), CLI_DONE);
    ck_assert_str_eq(out_text, "{\"Results\":[],\"Errors\":null}\n");
    ck_assert_contains(http_stub_request(node), "\r\n\r\n[]");
    ck_assert_int_eq(RUN("txn", "/no/such/file"), CLI_USAGE);
    http_stub_stop(node);
}
END_TEST

START_TEST(txn_that_was_rolled_back_says_why)
{
    struct http_stub *node = node_start("HTTP/1.1 409 Conflict\r\nConnection: close\r\n"
                                        "X-Raftkv-Outcome: not-done\r\n\r\n{\"Results\":null}");

    ck_assert_int_eq(run_words("[]", (const char *const[]){"raftkv", "txn", "-", NULL}),
                     CLI_REFUSED);
    ck_assert_contains(err_text, "409 {\"Results\":null}");
    ck_assert_contains(err_text, "nothing was written");
    http_stub_stop(node);
}
END_TEST

void lock_tests_add(TCase *tcase)
{
    tcase_add_test(tcase, session_list_is_a_line_each);
    tcase_add_test(tcase, session_info_of_none_says_no);
    tcase_add_test(tcase, session_destroy_asks_for_it);
    tcase_add_test(tcase, session_destroy_takes_eight_characters_only_if_they_are_unique);
    tcase_add_test(tcase, locks_lists_holders_delays_and_waiters_under_the_prefix);
    tcase_add_test(tcase, txn_sends_what_it_reads_and_prints_what_comes_back);
    tcase_add_test(tcase, txn_that_was_rolled_back_says_why);
}
