/* The delay that a node measures in its queues, and reports to the leader. */
#include "support/run.h"
#include "unit/node/request/write_fixture.h"

static uint64_t delay_after(uint64_t ms)
{
    fixture_advance(ms);
    node_delay_turn(fixture.node);
    ck_assert_uint_eq(fixture.node->status.meters->figures[RK_FIGURE_DELAY_MS], context->delay_ms);
    return context->delay_ms;
}

static uint64_t reported_ms(void)
{
    static struct wire_message response;
    struct http_exchange exchange;
    const char *reason = NULL;

    fixture_receive(&exchange, "n2",
                    &(struct raft_message){.type = RAFT_HEARTBEAT_REQUEST, .term = 2});
    ck_assert_int_eq(wire_decode_message(rk_buf_bytes(&exchange.body), "/raft/append", false,
                                         &response, &reason),
                     RK_OK);
    fixture_exchange_done(&exchange);
    return response.envelope.delay_ms;
}

START_TEST(follower_reports_its_slowest_http_thread_until_the_delay_has_faded)
{
    struct rk_meters *original = fixture.node->status.meters;
    struct rk_meters *meters = rk_meters_new(3, 0);

    lead();
    depose();
    fixture.node->status.meters = meters;
    rk_meter_waiting(rk_meter_of(meters, RK_METER_HTTP, 1), context->now_ms);
    ck_assert_uint_eq(delay_after(50), 0);
    ck_assert_uint_eq(delay_after(1450), 1500);
    ck_assert_uint_eq(reported_ms(), 1500);
    ck_assert_uint_eq(delay_after(60000), NODE_DELAY_MS_MAX);
    rk_meter_waiting(rk_meter_of(meters, RK_METER_HTTP, 1), 0);
    ck_assert_uint_eq(delay_after(NODE_DELAY_MS_MAX - 1), 1);
    ck_assert_uint_eq(delay_after(1), 0);
    ck_assert_uint_eq(context->delayed_at_ms, context->now_ms - NODE_DELAY_MS_MAX);
    ck_assert_uint_eq(reported_ms(), 0);
    fixture.node->status.meters = original;
    rk_meters_free(meters);
}
END_TEST

START_TEST(leader_counts_slow_commits_but_not_idle_time)
{
    lead();
    ck_assert_uint_eq(delay_after(0), 0);
    ck_assert_uint_eq(delay_after(5000), 0);
    (void)put(1, SMALL);
    turn();
    ck_assert_uint_eq(delay_after(0), 0);
    ck_assert_uint_eq(delay_after(fixture.options.election_timeout_ms + 700), 700);
    ck_assert_uint_eq(context->cluster_delay_ms, 700);
}
END_TEST

START_TEST(follower_counts_writes_that_it_cannot_forward)
{
    lead();
    depose();
    for (uint32_t i = 0; i <= FORWARDS_MAX; i++) {
        (void)put(1, SMALL);
        turn();
    }
    ck_assert_uint_eq(delay_after(fixture.options.election_timeout_ms + 700), 700);
}
END_TEST

START_TEST(follower_counts_reads_that_wait_for_entries)
{
    lead();
    depose();
    struct read_batch *batch = read_batches_add(&fixture.node->reads.batches);
    batch->is_confirmed = true;
    batch->read_index = last_index() + 1;
    put(1, SMALL)->kind = CLIENT_READ;
    client_list_move(&batch->clients, &writes->waiting);
    fixture_advance(fixture.options.election_timeout_ms);
    turn();
    ck_assert_uint_eq(delay_after(700), 700);
    reads_stop(&fixture.node->reads);
}
END_TEST

TEST_SUITE(node_delay)
{
    tcase_add_checked_fixture(tcase, write_fixture_open, write_fixture_close);
    tcase_add_test(tcase, follower_reports_its_slowest_http_thread_until_the_delay_has_faded);
    tcase_add_test(tcase, leader_counts_slow_commits_but_not_idle_time);
    tcase_add_test(tcase, follower_counts_writes_that_it_cannot_forward);
    tcase_add_test(tcase, follower_counts_reads_that_wait_for_entries);
}
