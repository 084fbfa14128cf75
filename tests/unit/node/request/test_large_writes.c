/* Flow control for large writes. */
#include "unit/node/request/write_fixture.h"

#include "support/run.h"

static struct large_writes *large;

static void setup(void)
{
    write_fixture_open();
    large = &writes->large;
    lead();
}

START_TEST(write_is_large_by_its_size_unless_it_is_part_of_a_restore)
{
    ck_assert(!write_is_large(&(struct client_request){.frame.size = LARGE_SIZE - 1}));
    ck_assert(write_is_large(&(struct client_request){.frame.size = LARGE_SIZE}));
    ck_assert(!write_is_large(
        &(struct client_request){.frame.size = LARGE_SIZE, .is_restore_part = true}));
}
END_TEST

START_TEST(only_a_leader_with_a_committed_term_proposes)
{
    ck_assert(!large_is_due(large));
    (void)put(1, LARGE_SIZE);
    ck_assert(large_is_due(large));
    context->view.is_term_committed = false;
    ck_assert(!large_is_due(large));
    context->view.is_term_committed = true;
    context->view.role = RAFT_FOLLOWER;
    ck_assert(!large_is_due(large));
}
END_TEST

START_TEST(write_waits_until_earlier_ones_are_applied)
{
    saturate();
    (void)put(1, LARGE_SIZE);
    acknowledge("n2");
    acknowledge("n3");
    ck_assert(!large_is_due(large));
    fixture_persist();
    ck_assert(large_is_due(large));
}
END_TEST

/* Applies `count` large entries, none of which n3 acknowledges, and queues another write. */
static void leave_n3_behind(uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        struct rk_buf frame = put_frame(HALF_MIB);
        write_router_submit(&writes->router, &frame, (struct origin){.type = ORIGIN_NOBODY});
        proposals_flush(&fixture.node->proposals);
        acknowledge("n2");
        fixture_persist();
    }
    ck_assert_uint_eq(context->last_applied, last_index());
    (void)put(1, LARGE_SIZE);
}

START_TEST(leader_waits_for_a_follower_only_while_it_makes_progress)
{
    const uint32_t timeout_ms = fixture.options.election_timeout_ms;

    leave_n3_behind(LARGE_BYTES_MAX / HALF_MIB + 2);
    ck_assert(!large_is_due(large));
    fixture_advance(timeout_ms - 1);
    ck_assert(!large_is_due(large));
    fixture_accept("n3", 2, 2);
    fixture_advance(1);
    ck_assert(!large_is_due(large));
    fixture_advance(timeout_ms);
    ck_assert(large_is_due(large));
}
END_TEST

START_TEST(leader_does_not_wait_for_a_follower_that_is_behind_the_log_cache)
{
    leave_n3_behind(TAIL_BYTES_KEPT / HALF_MIB + 4);
    tail_trim(&fixture.node->log.tail, last_index(), 0);
    ck_assert_uint_gt(large->tail->first, 2);
    ck_assert(large_is_due(large));
}
END_TEST

START_TEST(batch_waits_for_room_and_behind_held_batches)
{
    ck_assert(!large_must_wait(large));
    saturate();
    ck_assert(large_must_wait(large));
    (void)receive_one(put_frame(LARGE_SIZE));
    replicate();
    ck_assert(large_must_wait(large));
    context->view.role = RAFT_FOLLOWER; /* it rejects the batch at once */
    ck_assert(!large_must_wait(large));
    context->view.role = RAFT_LEADER;
    turn();
    ck_assert(!large_must_wait(large));
}
END_TEST

START_TEST(batches_are_released_in_order_at_their_deadlines)
{
    const uint64_t deadline_ms = context->now_ms + context_leader_wait_ms(context);
    struct http_exchange exchanges[2];

    ck_assert(large_hold(large, &exchanges[0]));
    fixture_advance(1);
    ck_assert(large_hold(large, &exchanges[1]));
    ck_assert_ptr_null(large_release(large, deadline_ms - 1));
    ck_assert_ptr_eq(large_release(large, deadline_ms), &exchanges[0]);
    ck_assert_ptr_null(large_release(large, deadline_ms));
    ck_assert_ptr_eq(large_release(large, UINT64_MAX), &exchanges[1]);
    ck_assert_ptr_null(large_release(large, UINT64_MAX));
}
END_TEST

START_TEST(held_batches_are_limited_and_small_batches_overtake_them)
{
    saturate();
    for (uint32_t i = 0; i < LARGE_HELD_MAX; i++) {
        ck_assert_int_eq(batch_status(receive_one(put_frame(LARGE_SIZE))), PENDING);
    }
    ck_assert_int_eq(batch_status(receive_one(put_frame(LARGE_SIZE))), RK_BUSY);
    const raft_index last = last_index();
    (void)receive_one(put_frame(SMALL));
    turn();
    ck_assert_uint_eq(last_index(), last + 1);
}
END_TEST

START_TEST(local_and_forwarded_writes_are_taken_in_order_of_arrival)
{
    struct http_exchange exchange;
    struct client_request *early = put(1, LARGE_SIZE);

    fixture_advance(1);
    ck_assert(large_hold(large, &exchange));
    fixture_advance(1);
    struct client_request *late = put(1, LARGE_SIZE);
    ck_assert_ptr_eq(large_take(large).request, early);
    ck_assert_ptr_eq(large_take(large).exchange, &exchange);
    ck_assert_ptr_eq(large_take(large).request, late);
    ck_assert(!large_is_due(large));
    writes_wait(writes, early);
    writes_wait(writes, late);
}
END_TEST

TEST_SUITE(large_writes)
{
    tcase_add_checked_fixture(tcase, setup, write_fixture_close);
    tcase_add_test(tcase, write_is_large_by_its_size_unless_it_is_part_of_a_restore);
    tcase_add_test(tcase, only_a_leader_with_a_committed_term_proposes);
    tcase_add_test(tcase, write_waits_until_earlier_ones_are_applied);
    tcase_add_test(tcase, leader_waits_for_a_follower_only_while_it_makes_progress);
    tcase_add_test(tcase, leader_does_not_wait_for_a_follower_that_is_behind_the_log_cache);
    tcase_add_test(tcase, batch_waits_for_room_and_behind_held_batches);
    tcase_add_test(tcase, batches_are_released_in_order_at_their_deadlines);
    tcase_add_test(tcase, held_batches_are_limited_and_small_batches_overtake_them);
    tcase_add_test(tcase, local_and_forwarded_writes_are_taken_in_order_of_arrival);
}
