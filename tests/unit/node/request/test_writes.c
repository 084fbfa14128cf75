/* The queue of local clients' writes: limits, batching, retries and timeouts. */
#include "unit/node/request/write_fixture.h"

#include "support/run.h"

START_TEST(leader_proposes_all_queued_writes_in_one_batch)
{
    const struct client_request *first = put(2, SMALL);

    turn();
    ck_assert_uint_eq(writes->waiting.count, 2);
    lead();
    turn();
    ck_assert_uint_eq(fixture.jobs_count, 1);
    replicate();
    ck_assert_int_eq(status_of(first), RK_OK);
    ck_assert_uint_eq(first[0].result.index, 2);
    ck_assert_uint_eq(first[1].result.index, 3);
}
END_TEST

START_TEST(leader_proposes_nothing_before_its_term_is_committed)
{
    lead();
    context->view.is_term_committed = false;
    (void)put(1, SMALL);
    (void)put(1, HALF_MIB);
    turn();
    ck_assert_uint_eq(last_index(), 1);
}
END_TEST

START_TEST(follower_forwards_once_it_knows_a_leader)
{
    fixture_form();
    (void)put(1, SMALL);
    turn();
    ck_assert(forwards_are_idle(&writes->forwards));
    context->view.leader = fixture_peer("n2")->id;
    turn();
    ck_assert_ptr_nonnull(fixture_post_to("/raft/forward", "n2"));
}
END_TEST

START_TEST(small_and_large_writes_count_against_max_pending_writes)
{
    fixture.options.max_pending_writes = 4;
    (void)put(2, SMALL);
    ck_assert_int_eq(status_of(put(2, LARGE_SIZE) + 1), PENDING);
    ck_assert_int_eq(status_of(put(1, SMALL)), RK_BUSY);
    const struct sm_command renewal = {.type = SM_COMMAND_SESSION_RENEW};
    ck_assert_int_eq(status_of(submit(command_frame(&renewal))), PENDING);
}
END_TEST

START_TEST(full_queue_of_large_writes_still_accepts_small_ones_and_other_clients)
{
    (void)put(LARGE_WAITING_MAX / HALF_MIB - 1, HALF_MIB);
    ck_assert_int_eq(status_of(put(1, HALF_MIB)), PENDING);
    ck_assert_int_eq(status_of(put(1, HALF_MIB)), RK_BUSY);
    ck_assert_int_eq(status_of(put(1, SMALL)), PENDING);
    clients.sender = 7;
    ck_assert_int_eq(status_of(put(3, HALF_MIB) + 2), PENDING);
}
END_TEST

START_TEST(large_writes_per_iteration_are_limited)
{
    lead();
    (void)put(4, LARGE_TURN_BYTES / 2);
    turn();
    ck_assert_uint_eq(last_index(), 1 + 2);
    ck_assert(writes_are_due(writes));
    turn();
    ck_assert_uint_eq(last_index(), 1 + 4);
    ck_assert(!writes_are_due(writes));
}
END_TEST

/* An ACL-checked write has to wait for the entry that raises the feature level. */
START_TEST(write_that_is_not_admitted_yet_is_retried_after_a_delay)
{
    lead();
    const struct client_request *request = submit(put_frame(SMALL));
    context->awaits_history = true;
    turn();
    context->awaits_history = false;
    ck_assert_uint_eq(writes_deadline_ms(writes), context->now_ms + NODE_RETRY_MS);
    turn();
    ck_assert_uint_eq(last_index(), 1);
    ck_assert_int_eq(status_of(request), PENDING);
    fixture_advance(NODE_RETRY_MS);
    turn();
    replicate();
    ck_assert_int_eq(status_of(request), RK_OK);
}
END_TEST

START_TEST(rejected_write_gets_the_status_and_the_reason)
{
    lead();
    fill_state();
    const struct client_request *request = execute(put_frame(LARGE_SIZE / 2));
    ck_assert_int_eq(request->status, RK_QUOTA);
    ck_assert_ptr_nonnull(
        memmem(request->result.body.data, request->result.body.size, "max-state-size", 14));
}
END_TEST

START_TEST(write_without_a_leader_times_out)
{
    const struct client_request *request = put(1, SMALL);

    ck_assert_uint_eq(writes_deadline_ms(writes), request->give_up_ms);
    fixture_advance(context_leader_wait_ms(context) - 1);
    turn();
    ck_assert_int_eq(status_of(request), PENDING);
    fixture_advance(1);
    turn();
    ck_assert_int_eq(status_of(request), RK_NO_LEADER);
    ck_assert_uint_eq(writes_deadline_ms(writes), UINT64_MAX);
}
END_TEST

START_TEST(large_write_times_out_as_busy_if_there_is_a_leader)
{
    fixture_form();
    const struct client_request *request = put(1, LARGE_SIZE);
    ck_assert(!writes_are_idle(writes));
    context->view.leader = _i == 1 ? fixture_peer("n2")->id : 0;
    fixture_advance(context_leader_wait_ms(context));
    turn();
    ck_assert_int_eq(status_of(request), _i == 1 ? RK_BUSY : RK_NO_LEADER);
}
END_TEST

static const struct batch *hold_batch(void)
{
    lead();
    saturate();
    const struct batch *batch = receive_one(put_frame(LARGE_SIZE));
    turn();
    ck_assert_uint_eq(writes->large.held_count, 1);
    return batch;
}

START_TEST(held_batch_is_proposed_when_there_is_room)
{
    const struct batch *batch = hold_batch();

    replicate();
    turn();
    replicate();
    ck_assert_int_eq(batch_status(batch), RK_OK);
}
END_TEST

START_TEST(held_batch_times_out_without_an_entry)
{
    const struct batch *batch = hold_batch();
    const raft_index last = last_index();

    ck_assert_uint_eq(writes_deadline_ms(writes),
                      context->now_ms + context_leader_wait_ms(context));
    fixture_advance(context_leader_wait_ms(context));
    turn();
    ck_assert_int_eq(batch_status(batch), RK_BUSY);
    ck_assert_uint_eq(last_index(), last);
}
END_TEST

START_TEST(deposed_leader_returns_held_batches)
{
    const struct batch *batch = hold_batch();

    depose();
    turn();
    ck_assert_int_eq(batch_status(batch), RK_NOT_LEADER);
}
END_TEST

START_TEST(stop_completes_every_write)
{
    const struct batch *batch = hold_batch();
    const struct client_request *small = put(1, SMALL);
    const struct client_request *large = put(1, LARGE_SIZE);

    ck_assert(!writes_are_idle(writes));
    writes_stop(writes);
    ck_assert_int_eq(status_of(&clients.requests[0]), RK_UNKNOWN);
    ck_assert_int_eq(status_of(small), RK_NO_LEADER);
    ck_assert_int_eq(status_of(large), RK_NO_LEADER);
    ck_assert_int_eq(batch_status(batch), RK_NOT_LEADER);
}
END_TEST

/* Leaves one write queued behind uncommitted entries, and returns the last index. */
static raft_index delay_small_batch(void)
{
    lead();
    (void)put(WRITES_BATCH_BACKLOG_MIN, SMALL);
    turn();
    (void)put(1, SMALL);
    turn();
    ck_assert_uint_eq(last_index(), 1 + WRITES_BATCH_BACKLOG_MIN);
    return last_index();
}

START_TEST(small_batch_is_proposed_when_the_log_is_committed)
{
    const raft_index last = delay_small_batch();

    replicate();
    turn();
    ck_assert_uint_eq(last_index(), last + 1);
}
END_TEST

START_TEST(small_batch_is_proposed_when_it_has_grown)
{
    const raft_index last = delay_small_batch();

    (void)put(5, SMALL);
    turn();
    ck_assert_uint_eq(last_index(), last + 6);
}
END_TEST

START_TEST(small_batch_does_not_wait_for_a_slow_commit)
{
    const raft_index last = delay_small_batch();

    fixture_advance(WRITES_BATCH_WAIT_MS);
    ck_assert_uint_eq(writes_deadline_ms(writes), context->now_ms);
    turn();
    ck_assert_uint_eq(last_index(), last + 1);
    ck_assert_uint_eq(writes_deadline_ms(writes), UINT64_MAX);
}
END_TEST

START_TEST(deposed_leader_cancels_the_batching_delay)
{
    (void)delay_small_batch();
    depose();
    turn();
    ck_assert_uint_gt(writes_deadline_ms(writes), context->now_ms + WRITES_BATCH_WAIT_MS);
}
END_TEST

TEST_SUITE(writes)
{
    tcase_add_checked_fixture(tcase, write_fixture_open, write_fixture_close);
    tcase_add_test(tcase, leader_proposes_all_queued_writes_in_one_batch);
    tcase_add_test(tcase, leader_proposes_nothing_before_its_term_is_committed);
    tcase_add_test(tcase, follower_forwards_once_it_knows_a_leader);
    tcase_add_test(tcase, small_and_large_writes_count_against_max_pending_writes);
    tcase_add_test(tcase, full_queue_of_large_writes_still_accepts_small_ones_and_other_clients);
    tcase_add_test(tcase, large_writes_per_iteration_are_limited);
    tcase_add_test(tcase, write_that_is_not_admitted_yet_is_retried_after_a_delay);
    tcase_add_test(tcase, rejected_write_gets_the_status_and_the_reason);
    tcase_add_test(tcase, write_without_a_leader_times_out);
    tcase_add_loop_test(tcase, large_write_times_out_as_busy_if_there_is_a_leader, 0, 2);
    tcase_add_test(tcase, held_batch_is_proposed_when_there_is_room);
    tcase_add_test(tcase, held_batch_times_out_without_an_entry);
    tcase_add_test(tcase, deposed_leader_returns_held_batches);
    tcase_add_test(tcase, stop_completes_every_write);
    tcase_add_test(tcase, small_batch_is_proposed_when_the_log_is_committed);
    tcase_add_test(tcase, small_batch_is_proposed_when_it_has_grown);
    tcase_add_test(tcase, small_batch_does_not_wait_for_a_slow_commit);
    tcase_add_test(tcase, deposed_leader_cancels_the_batching_delay);
}
