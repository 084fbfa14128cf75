/* What the log says of how a peer does: each thing once. */
#include "node/peer/peer_reports.h"

#include <check.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "support/run.h"

enum { NOW_MS = 1000, REASON_SIZE_MAX = 159 };

static struct peer peer;
static struct rk_prng prng;
static int ends[2]; /* standard error is one: one message, one line */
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

/* The next line has these words; NULL: there is none. */
static void assert_said(const char *words)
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
    node_peer_refused(&peer, (struct rk_bytes){.data = (const uint8_t *)reason,
                                               .size = (uint32_t)strlen(reason)});
}

START_TEST(peer_that_goes_and_comes_is_reported_once_each_time)
{
    for (uint32_t i = 0; i < 2; i++) {
        node_peer_failed(&peer, NOW_MS, &prng, "gone");
        node_peer_failed(&peer, NOW_MS, &prng, "away");
        assert_said("event=unreachable peer=n2 address=\"\" reason=gone");
        assert_said(NULL);
        ck_assert(!node_peer_is_itself(&peer));
        ck_assert(!peer_health_may_send_bulk(&peer.health, NOW_MS));
        node_peer_answered(&peer, NOW_MS);
        node_peer_answered(&peer, NOW_MS);
        assert_said("event=reachable peer=n2");
        assert_said(NULL);
        ck_assert(node_peer_is_itself(&peer));
        ck_assert(peer_health_may_send_bulk(&peer.health, NOW_MS));
    }
}
END_TEST

START_TEST(each_reason_to_refuse_is_reported_until_it_answers)
{
    refuse("old");
    refuse("new");
    refuse("old");
    assert_said("event=refused_by_peer peer=n2 reason=old");
    assert_said("reason=new");
    assert_said(NULL);
    ck_assert(!node_peer_is_itself(&peer));
    node_peer_answered(&peer, NOW_MS);
    refuse("old");
    assert_said("reason=old");
}
END_TEST

START_TEST(reason_of_any_length_is_cut)
{
    char reason[500];

    memset(reason, 'x', sizeof(reason) - 1);
    reason[sizeof(reason) - 1] = '\0';
    refuse(reason);
    assert_said("reason=xxx");
    ck_assert_uint_eq(strspn(strchr(line, 'x'), "x"), REASON_SIZE_MAX);
    refuse("");
    assert_said("reason=\"\"");
}
END_TEST

/* Whoever reads it looks at another place for each. */
START_TEST(why_nothing_comes_back_is_told_apart)
{
    const struct link_result results[] = {
        {.status = RK_NOT_FOUND}, {.status = RK_UNKNOWN}, {.status = RK_OK, .http_status = 404}};
    static const char *const words[] = {"nobody listens", "in time", "no peer"};

    node_peer_report_down(&peer, &results[_i]);
    assert_said(words[_i]);
    ck_assert_uint_eq(peer.health.failures, 0);
}
END_TEST

START_TEST(lookup_is_blamed_until_the_name_resolves)
{
    struct link_result result = {.status = RK_NOT_FOUND, .lookup = LINK_LOOKUP_PENDING};

    node_peer_report_down(&peer, &result);
    assert_said("DNS lookup");
    result.lookup = LINK_LOOKUP_FAILED;
    node_peer_report_down(&peer, &result);
    assert_said(NULL);
    result.lookup = LINK_LOOKUP_OK;
    node_peer_report_down(&peer, &result);
    assert_said("nobody listens");
}
END_TEST

TEST_SUITE(peer_reports)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, peer_that_goes_and_comes_is_reported_once_each_time);
    tcase_add_test(tcase, each_reason_to_refuse_is_reported_until_it_answers);
    tcase_add_test(tcase, reason_of_any_length_is_cut);
    tcase_add_test(tcase, lookup_is_blamed_until_the_name_resolves);
    tcase_add_loop_test(tcase, why_nothing_comes_back_is_told_apart, 0, 3);
}
