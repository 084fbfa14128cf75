/* How long the proxy waits on a silent connection. Each attempt begins at time 0. */
#include "cli/proxy/silence.h"
#include "support/run.h"

static struct proxy_member listed = {.is_listed = true};
static struct proxy_member balancer = {.is_listed = false};

static struct relay read_of(const char *target)
{
    return (struct relay){.member = &listed, .request = {.target = target, .is_repeatable = true}};
}

static struct relay keyed_write(void)
{
    return (struct relay){.member = &listed,
                          .request = {.target = "/v1/kv/a", .own_key = "key"},
                          .deadline_ms = PROXY_KEY_LIFE_MS};
}

START_TEST(a_read_is_repeated_with_growing_patience)
{
    struct relay relay = read_of("/v1/kv/a");

    ck_assert_uint_eq(proxy_silence_end_ms(&relay), 3000);
    relay.silences_count = 2;
    ck_assert_uint_eq(proxy_silence_end_ms(&relay), 6750);
}
END_TEST

START_TEST(the_last_copy_of_a_write_waits_for_a_slow_disk)
{
    struct relay relay = keyed_write();

    ck_assert_uint_eq(proxy_silence_end_ms(&relay), 5500);
    relay.active_ms = 5500;
    relay.silences_count = 1;
    ck_assert_uint_eq(proxy_silence_end_ms(&relay), 65500);
}
END_TEST

START_TEST(a_renewal_gets_a_third_attempt_before_the_presence_check_expires)
{
    struct relay relay = keyed_write();

    relay.request.is_ttl_update = true;
    relay.active_ms = proxy_silence_end_ms(&relay);
    relay.silences_count = 1;
    ck_assert_uint_lt(proxy_silence_end_ms(&relay), PROXY_CHECK_TTL_MS - 3000);
}
END_TEST

START_TEST(what_cannot_be_repeated_cheaply_waits_for_a_minute)
{
    struct relay relays[] = {read_of("/v1/snapshot?stale"), read_of("/v1/kv/"), keyed_write()};

    relays[1].is_answered = true;
    relays[2].request.own_key[0] = '\0';
    for (size_t i = 0; i < sizeof(relays) / sizeof(relays[0]); i++) {
        ck_assert_uint_eq(proxy_silence_end_ms(&relays[i]), 60000);
    }
}
END_TEST

START_TEST(a_member_without_a_leader_may_finish_its_wait)
{
    struct proxy_member unready = {.health = PROXY_UNREADY};
    struct relay relay = keyed_write();

    relay.member = &unready;
    ck_assert_uint_eq(proxy_silence_end_ms(&relay), 60000);
}
END_TEST

START_TEST(a_blocking_query_is_renewed_only_behind_a_balancer)
{
    struct relay relay = read_of("/v1/kv/a?index=1");

    relay.request.is_blocking = relay.request.is_open_ended = true;
    relay.request.wait_ms = 320000;
    ck_assert_uint_gt(proxy_silence_end_ms(&relay), 340000);
    relay.member = &balancer;
    ck_assert_uint_eq(proxy_silence_end_ms(&relay), 25000);
}
END_TEST

START_TEST(a_stream_breaks_without_its_comments_but_a_log_does_not)
{
    struct relay relay = read_of("/v1/watch/a");

    relay.request.is_stream = relay.request.is_open_ended = relay.is_answered = true;
    ck_assert_uint_eq(proxy_silence_end_ms(&relay), 25000);
    relay.request.target = "/v1/agent/monitor?loglevel=error";
    ck_assert_uint_eq(proxy_silence_end_ms(&relay), UINT64_MAX);
}
END_TEST

TEST_SUITE(proxy_silence)
{
    tcase_add_test(tcase, a_read_is_repeated_with_growing_patience);
    tcase_add_test(tcase, the_last_copy_of_a_write_waits_for_a_slow_disk);
    tcase_add_test(tcase, a_renewal_gets_a_third_attempt_before_the_presence_check_expires);
    tcase_add_test(tcase, what_cannot_be_repeated_cheaply_waits_for_a_minute);
    tcase_add_test(tcase, a_member_without_a_leader_may_finish_its_wait);
    tcase_add_test(tcase, a_blocking_query_is_renewed_only_behind_a_balancer);
    tcase_add_test(tcase, a_stream_breaks_without_its_comments_but_a_log_does_not);
}
