/* Tests of consensus/monitor.c: a follower of n2 notices that the process of n2 has exited. */
#include "node/consensus/monitor.h"

#include "support/run.h"
#include "unit/node/node_fixture.h"

enum { HEARTBEAT_MS = 100 };

static void receive_heartbeat(void)
{
    const struct raft_message message = {
        .type = RAFT_HEARTBEAT_REQUEST, .term = 5, .heartbeat_request = {.is_leaseless = true}};
    struct http_exchange exchange;

    fixture_receive(&exchange, "n2", &message);
    fixture_persist();
    fixture_exchange_done(&exchange);
}

static void setup(void)
{
    fixture_open();
    fixture_lead();
    receive_heartbeat();
}

static struct fixture_post *in_flight(void)
{
    monitor_turn(&fixture.node->monitor);
    return fixture_post_to("/raft/monitor", "n2");
}

/* Ends the monitor's request with `result` after `ms`, during which the leader sends heartbeats. */
static void end_request(uint64_t ms, struct link_result result)
{
    struct fixture_post *post = in_flight();

    ck_assert_ptr_nonnull(post);
    for (uint64_t waited_ms = 0; waited_ms < ms; waited_ms += HEARTBEAT_MS) {
        fixture_wait(HEARTBEAT_MS);
        receive_heartbeat();
    }
    result.cookie = post->cookie;
    result.round_trip_us = ms * 1000;
    post->is_answered = true;
    node_link_result(fixture.node, &result);
}

static const uint64_t led_for_ms[] = {0, 5000, 65000, 600000};

START_TEST(exit_is_noticed_at_once_however_long_the_leader_has_led)
{
    for (uint64_t ms = 0; ms < led_for_ms[_i]; ms += MONITOR_HOLD_MS) {
        end_request(MONITOR_HOLD_MS, (struct link_result){.status = RK_OK, .http_status = 200});
    }
    end_request(0, (struct link_result){.status = RK_UNKNOWN});
    ck_assert(!fixture.node->context.view.is_leader_lost);
    fixture_wait(1);
    end_request(0, (struct link_result){.status = RK_NOT_FOUND, .is_refused = true});
    ck_assert(fixture.node->context.view.is_leader_lost);
    fixture_wait(fixture.options.election_timeout_ms / 8);
    ck_assert_ptr_nonnull(fixture_post_to("/raft/vote", "n3"));
    ck_assert_int_eq(fixture.node->context.view.role, RAFT_PRE_CANDIDATE);
}
END_TEST

START_TEST(connection_that_times_out_is_no_sign_of_an_exit)
{
    end_request(0, (struct link_result){.status = RK_NOT_FOUND, .is_timed_out = true});
    ck_assert(!fixture.node->context.view.is_leader_lost);
}
END_TEST

START_TEST(timeout_grows_with_the_election_timeout)
{
    fixture.options.election_timeout_ms = 3000;
    ck_assert_uint_eq(in_flight()->timeout_ms, MONITOR_HOLD_MS + 12000);
}
END_TEST

TEST_SUITE(monitor)
{
    tcase_add_checked_fixture(tcase, setup, fixture_close);
    tcase_add_loop_test(tcase, exit_is_noticed_at_once_however_long_the_leader_has_led, 0, 4);
    tcase_add_test(tcase, connection_that_times_out_is_no_sign_of_an_exit);
    tcase_add_test(tcase, timeout_grows_with_the_election_timeout);
}
