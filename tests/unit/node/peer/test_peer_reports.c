/* Logging of a peer's reachability. */
#include "node/peer/peer_reports.h"

#include <check.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "support/run.h"

enum { NOW_MS = 1000, REASON_SIZE_MAX = 159 };

static struct peer peer;
static struct rk_prng prng;
static int ends[2]; /* stderr is one end; each log line is one message */
static char line[4096];

static void setup(void)
{
    memset(&peer, 0, sizeof(peer));
    memcpy(peer.name, "n2", 3);
    rk_prng_seed(&prng, 1);
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends), 0);
    ck_assert_int_eq(dup2(ends[1], STDERR_FILENO), STDERR_FILENO);
}

static void teardown(void)
{
    ck_assert_int_eq(close(ends[0]), 0);
    ck_assert_int_eq(close(ends[1]), 0);
}

/* Asserts that the next log line contains `words`; NULL: that there is none. */
static void assert_logged(const char *words)
{
    const ssize_t size = recv(ends[0], line, sizeof(line) - 1, MSG_DONTWAIT);

    line[size < 0 ? 0 : size] = '\0';
    if (words == NULL) {
        ck_assert_str_eq(line, "");
    } else {
        ck_assert_msg(strstr(line, words) != NULL, "%s", line);
    }
}

static void refuse(const char *reason)
{
    peer_refused(&peer, (struct rk_bytes){.data = (const uint8_t *)reason,
                                          .size = (uint32_t)strlen(reason)});
}

START_TEST(each_change_of_reachability_is_logged_once)
{
    for (uint32_t i = 0; i < 2; i++) {
        peer_failed(&peer, NOW_MS, &prng, "gone");
        peer_failed(&peer, NOW_MS, &prng, "away");
        assert_logged("event=unreachable peer=n2 address=\"\" reason=gone");
        assert_logged(NULL);
        ck_assert(!peer_is_confirmed(&peer));
        ck_assert(!peer_health_may_send_bulk(&peer.health, NOW_MS));
        peer_answered(&peer, NOW_MS);
        peer_answered(&peer, NOW_MS);
        assert_logged("event=reachable peer=n2");
        assert_logged(NULL);
        ck_assert(peer_is_confirmed(&peer));
        ck_assert(peer_health_may_send_bulk(&peer.health, NOW_MS));
    }
}
END_TEST

START_TEST(each_rejection_is_logged_once_until_a_valid_response)
{
    refuse("old");
    refuse("new");
    refuse("old");
    assert_logged("event=refused_by_peer peer=n2 reason=old");
    assert_logged("reason=new");
    assert_logged(NULL);
    ck_assert(!peer_is_confirmed(&peer));
    peer_answered(&peer, NOW_MS);
    refuse("old");
    assert_logged("reason=old");
}
END_TEST

START_TEST(long_reason_is_truncated)
{
    char reason[500];

    memset(reason, 'x', sizeof(reason) - 1);
    reason[sizeof(reason) - 1] = '\0';
    refuse(reason);
    assert_logged("reason=xxx");
    ck_assert_uint_eq(strspn(strchr(line, 'x'), "x"), REASON_SIZE_MAX);
    refuse("");
    assert_logged("reason=\"\"");
}
END_TEST

/* Each reason points the operator to a different fault. */
START_TEST(failures_have_distinct_reasons)
{
    const struct link_result results[] = {
        {.status = RK_NOT_FOUND}, {.status = RK_UNKNOWN}, {.status = RK_OK, .http_status = 404}};
    static const char *const words[] = {"nobody listens", "in time", "not a peer"};

    peer_report_down(&peer, &results[_i]);
    assert_logged(words[_i]);
    ck_assert_uint_eq(peer.health.failures, 0);
}
END_TEST

START_TEST(lookup_is_blamed_until_the_name_resolves)
{
    struct link_result result = {.status = RK_NOT_FOUND, .lookup = LINK_LOOKUP_PENDING};

    peer_report_down(&peer, &result);
    assert_logged("DNS lookup");
    result.lookup = LINK_LOOKUP_FAILED;
    peer_report_down(&peer, &result);
    assert_logged(NULL);
    result.lookup = LINK_LOOKUP_OK;
    peer_report_down(&peer, &result);
    assert_logged("nobody listens");
}
END_TEST

TEST_SUITE(peer_reports)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, each_change_of_reachability_is_logged_once);
    tcase_add_test(tcase, each_rejection_is_logged_once_until_a_valid_response);
    tcase_add_test(tcase, long_reason_is_truncated);
    tcase_add_test(tcase, lookup_is_blamed_until_the_name_resolves);
    tcase_add_loop_test(tcase, failures_have_distinct_reasons, 0, 3);
}
