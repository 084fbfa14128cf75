/* Tests of large writes: a bounded amount is in flight, a bounded queue holds the rest, and small
 * writes overtake them. */
#include "unit/node/node_fixture.h"

#include "node/common/command_frame.h"
#include "support/run.h"

enum { VALUE_SIZE = 500 * 1000, WRITES_MAX = 64, PATIENCE_MS = 6 * 400 };

static struct client_request requests[WRITES_MAX];
static struct http_exchange exchanges[WRITES_MAX];
static uint32_t count;

static void set_up(void)
{
    fixture_open();
    count = 0;
}

static void encode_put(size_t value_size, struct rk_buf *frame)
{
    static const uint8_t value[VALUE_SIZE];
    const struct sm_command put = {
        .type = SM_COMMAND_KV_PUT,
        .put = {.key = {.data = (const uint8_t *)"k", .size = 1},
                .value = {.data = value, .size = (uint32_t)value_size}},
    };

    *frame = command_frame(&put);
}

/* Submits a client's write. */
static struct client_request *write_value(size_t value_size)
{
    struct client_request *request = &requests[count];

    exchanges[count] = (struct http_exchange){.answers = 0};
    *request = (struct client_request){
        .kind = CLIENT_WRITE,
        .exchange = &exchanges[count],
        .give_up_ms = fixture.now_ms + PATIENCE_MS,
    };
    sm_result_init(&request->result);
    encode_put(value_size, &request->frame);
    count++;
    writes_take(&fixture.node->writes, request);
    return request;
}

static void write_values(uint32_t values_count)
{
    for (uint32_t i = 0; i < values_count; i++) {
        (void)write_value(VALUE_SIZE);
    }
}

static bool is_due(void)
{
    return writes_are_due(&fixture.node->writes);
}

static void turn(void)
{
    fixture.node->context.is_turn_due = true;
    while (fixture.node->context.is_turn_due) {
        fixture.node->context.is_turn_due = false;
        fixture_writes_turn();
        fixture.node->context.is_turn_due = is_due();
    }
    completions_flush(&fixture.node->completions);
}

static void tear_down(void)
{
    writes_stop(&fixture.node->writes);
    fixture_close();
    for (uint32_t i = 0; i < count; i++) {
        ck_assert_uint_eq(exchanges[i].answers, 1);
        rk_buf_done(&requests[i].frame);
        sm_result_done(&requests[i].result);
    }
}

static uint64_t bytes_under_way(void)
{
    return tail_bytes_after(&fixture.node->log.tail, fixture.node->context.last_applied);
}

START_TEST(large_writes_wait_for_those_in_flight_and_small_ones_pass)
{
    fixture_lead();
    write_values(32);
    turn();
    ck_assert_uint_ge(bytes_under_way(), LARGE_BYTES_MAX);
    ck_assert_uint_lt(bytes_under_way(), LARGE_BYTES_MAX + RK_FRAME_SIZE_MAX);
    ck_assert_uint_gt(fixture.node->writes.large.own.count, 0);

    const raft_index last = fixture.node->context.view.last.index;
    (void)write_value(100);
    turn();
    ck_assert_uint_eq(fixture.node->context.view.last.index, last + 1);
}
END_TEST

/* `sequence` is that of an append which the follower was sent. */
static void acknowledge(const char *name, uint64_t sequence)
{
    fixture_accept(name, fixture.node->context.view.last.index, sequence);
}

START_TEST(large_write_goes_on_once_those_before_it_are_applied)
{
    fixture_lead();
    acknowledge("n3", 1);
    write_values(32);
    turn();
    const uint32_t waiting = fixture.node->writes.large.own.count;
    acknowledge("n2", 2);
    acknowledge("n3", 2);
    fixture_persist();
    ck_assert(is_due());
    turn();
    ck_assert_uint_lt(fixture.node->writes.large.own.count, waiting);
}
END_TEST

/* n2's copy is enough to commit, but n3 serves reads too and must not fall behind for ever. */
START_TEST(large_write_waits_for_a_slow_follower_but_not_for_a_stalled_one)
{
    fixture_lead();
    acknowledge("n3", 1);
    write_values(32);
    turn();
    acknowledge("n2", 2);
    fixture_persist();
    ck_assert_uint_eq(bytes_under_way(), 0);
    ck_assert(!is_due());

    fixture.node->context.now_ms += fixture.options.election_timeout_ms;
    ck_assert(is_due());
}
END_TEST

START_TEST(large_writes_past_the_bound_are_refused_at_once)
{
    fixture_form(); /* there is no leader yet */
    while (fixture.node->writes.large.own.count == count) {
        (void)write_value(VALUE_SIZE);
    }
    completions_flush(&fixture.node->completions);
    ck_assert_uint_ge(count, LARGE_WAITING_MAX / VALUE_SIZE);
    ck_assert_uint_eq(exchanges[count - 1].answers, 1);
    ck_assert_int_eq(requests[count - 1].status, RK_BUSY);
    (void)write_value(100);
    ck_assert_uint_eq(fixture.node->writes.waiting.count, 1);
}
END_TEST

START_TEST(large_write_that_times_out_under_a_leader_reports_a_full_queue)
{
    fixture_lead();
    write_values(32);
    turn();
    const struct client_request *last = &requests[count - 1];
    ck_assert_uint_eq(last->exchange->answers, 0);
    fixture.node->context.now_ms = last->give_up_ms;
    turn();
    ck_assert_uint_eq(last->exchange->answers, 1);
    ck_assert_int_eq(last->status, RK_BUSY);
}
END_TEST

/* -- forwarded large writes -- */

static void forward_value(struct http_exchange *exchange)
{
    static struct rk_buf body; /* the exchange refers to it */
    struct rk_buf frame;

    encode_put(VALUE_SIZE, &frame);
    rk_buf_done(&body);
    fixture_forward(exchange, &frame, 1, &body);
    rk_buf_done(&frame);
}

START_TEST(forwarded_large_write_waits_and_is_returned_unapplied)
{
    struct http_exchange exchange;

    fixture_lead();
    write_values(32);
    turn();
    const raft_index last = fixture.node->context.view.last.index;
    forward_value(&exchange);
    turn();
    ck_assert_uint_eq(exchange.answers, 0);
    ck_assert_uint_eq(fixture.node->writes.large.held_count, 1);

    fixture.node->context.now_ms += PATIENCE_MS;
    turn();
    ck_assert_uint_eq(fixture.node->context.view.last.index, last);
    ck_assert_int_eq(fixture_forward_status(&exchange), RK_BUSY);
    fixture_exchange_done(&exchange);
}
END_TEST

START_TEST(forwarded_large_write_is_taken_at_once_where_nothing_waits)
{
    struct http_exchange exchange;

    fixture_lead();
    const raft_index last = fixture.node->context.view.last.index;
    forward_value(&exchange);
    turn();
    ck_assert_uint_eq(fixture.node->context.view.last.index, last + 1);
    outcomes_fail(&fixture.node->proposals.outcomes);
    fixture_exchange_done(&exchange);
}
END_TEST

/* Local and forwarded writes share one queue. */
START_TEST(oldest_large_write_is_next)
{
    const bool is_own_later = _i == 1;
    struct http_exchange exchange;

    fixture_lead();
    acknowledge("n3", 1);
    for (uint32_t i = 0; i <= LARGE_BYTES_MAX / VALUE_SIZE; i++) {
        (void)write_value(VALUE_SIZE);
    }
    turn();
    ck_assert_uint_eq(fixture.node->writes.large.own.count, 0);
    const raft_index last = fixture.node->context.view.last.index;
    forward_value(&exchange);
    struct client_request *own = write_value(VALUE_SIZE / 2);
    own->give_up_ms = fixture.node->writes.large.held[0].give_up_ms - 1 + (is_own_later ? 2 : 0);

    acknowledge("n2", 2);
    acknowledge("n3", 2);
    fixture_persist();
    turn();
    ck_assert_uint_eq(fixture.node->context.view.last.index, last + 2);
    ck_assert_int_eq(tail_bytes_after(&fixture.node->log.tail, last + 1) < VALUE_SIZE,
                     is_own_later);
    outcomes_fail(&fixture.node->proposals.outcomes);
    fixture_exchange_done(&exchange);
}
END_TEST

START_TEST(stopping_node_waits_for_large_writes_too)
{
    fixture_form(); /* there is no leader yet */
    const struct client_request *request = write_value(VALUE_SIZE);
    atomic_store(&fixture.node->stop_by_ms, fixture.node->context.now_ms + PATIENCE_MS);
    ck_assert(!node_stop_turn(fixture.node));
    ck_assert_uint_eq(request->exchange->answers, 0);
    fixture.node->context.now_ms += PATIENCE_MS;
    ck_assert(node_stop_turn(fixture.node));
    ck_assert_uint_eq(request->exchange->answers, 1);
    ck_assert_int_eq(request->status, RK_NO_LEADER);
}
END_TEST

TEST_SUITE(node_large)
{
    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_add_test(tcase, large_writes_wait_for_those_in_flight_and_small_ones_pass);
    tcase_add_test(tcase, large_write_goes_on_once_those_before_it_are_applied);
    tcase_add_test(tcase, large_write_waits_for_a_slow_follower_but_not_for_a_stalled_one);
    tcase_add_test(tcase, large_writes_past_the_bound_are_refused_at_once);
    tcase_add_test(tcase, large_write_that_times_out_under_a_leader_reports_a_full_queue);
    tcase_add_test(tcase, forwarded_large_write_waits_and_is_returned_unapplied);
    tcase_add_test(tcase, forwarded_large_write_is_taken_at_once_where_nothing_waits);
    tcase_add_loop_test(tcase, oldest_large_write_is_next, 0, 2);
    tcase_add_test(tcase, stopping_node_waits_for_large_writes_too);
}
