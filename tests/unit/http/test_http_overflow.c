#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "http/overflow.h"
#include "support/run.h"

enum { HEAD_SIZE = 4096 };

static void answer_nobody(void *context, const struct http_request *request,
                          struct http_response *response)
{
    (void)context;
    (void)request;
    (void)response;
    ck_abort_msg("half a question was answered");
}

/* Nobody waits for the rest of a head that no probe sends. */
START_TEST(question_that_is_too_long_is_refused_at_once)
{
    static const char start[] = "GET /healthz HTTP/1.1\r\nX: ";
    struct http_overflow *overflow =
        http_overflow_new(answer_nobody, NULL, &(struct rk_networks){0});
    char head[HEAD_SIZE];
    int ends[2];

    memset(head, 'a', sizeof(head));
    memcpy(head, start, strlen(start));
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
    ck_assert_int_eq(write(ends[0], head, sizeof(head)), sizeof(head));
    http_overflow_enter(overflow, ends[1], 0);
    http_overflow_run(overflow, 0);
    ck_assert_uint_eq(http_overflow_refused_count(overflow), 1);
    http_overflow_free(overflow);
    ck_assert_int_eq(close(ends[0]), 0);
}
END_TEST

TEST_SUITE(http_overflow)
{
    tcase_add_test(tcase, question_that_is_too_long_is_refused_at_once);
}
