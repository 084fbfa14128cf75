/* TTL updates: batching, confirmation of the leadership, and retries. */
#include "unit/node/request/write_fixture.h"

#include "support/run.h"

enum { TTL_MS = 10000, STEP_MS = 50 };

static struct rk_buf update_of(struct rk_bytes id, enum registry_status status)
{
    return command_frame(
        &(struct sm_command){.type = SM_COMMAND_CHECK_SET,
                             .check = {.status = status, .node = REGISTRY_BYTES("h"), .id = id}});
}

/* An update that changes nothing. */
static struct rk_buf passing(void)
{
    return update_of(REGISTRY_BYTES("c"), REGISTRY_PASSING);
}

static struct rk_buf warning(void)
{
    return update_of(REGISTRY_BYTES("c"), REGISTRY_WARNING);
}

/* A leader with the passing TTL check "c" on catalog node "h". */
static void setup(void)
{
    struct rk_buf record;
    struct rk_buf checks;
    struct registry_writer writer = {.kind = REGISTRY_CHECK, .buf = &record};

    write_fixture_open();
    lead();
    rk_buf_init(&record, REGISTRY_RECORD_SIZE_MAX);
    rk_buf_init(&checks, REGISTRY_RECORD_SIZE_MAX);
    ck_assert(registry_put_number(&writer, REGISTRY_CHECK_TTL, TTL_MS * UINT64_C(1000000)));
    registry_check_put(&checks, REGISTRY_BYTES("c"), rk_buf_bytes(&record));
    rk_buf_reset(&record);
    writer.kind = REGISTRY_NODE;
    ck_assert(registry_put_text(&writer, REGISTRY_NODE_ADDRESS, REGISTRY_BYTES("10.1.1.7")));
    const struct sm_command command = {.type = SM_COMMAND_REGISTER,
                                       .registration = {.node = REGISTRY_BYTES("h"),
                                                        .has_node = true,
                                                        .node_record = rk_buf_bytes(&record),
                                                        .checks = rk_buf_bytes(&checks)}};
    ck_assert(execute(command_frame(&command))->result.accepted);
    ck_assert(execute(passing())->result.accepted);
    rk_buf_done(&record);
    rk_buf_done(&checks);
    fixture_advance(WRITES_TTL_WAIT_MS_MAX);
}

/* When the TTL of the check was last restarted. */
static uint64_t restarted_ms(void)
{
    return check_timers_first(&fixture.node->check_expiry.timers)->restarted_ms;
}

static void confirm_leadership(void)
{
    turn();
    replicate();
    turn();
}

START_TEST(larger_group_delays_the_next_one_longer)
{
    static const uint64_t delays_ms[] = {0, 2, 6, 10, 10};

    ck_assert_uint_eq(writes_deadline_ms(writes), UINT64_MAX);
    for (int i = 0; i < _i; i++) {
        (void)submit(passing());
    }
    ck_assert(!writes_are_idle(writes));
    turn();
    ck_assert_uint_eq(writes->ttl_updates.count, 0);

    (void)submit(passing());
    ck_assert_uint_eq(writes_deadline_ms(writes), context->now_ms + delays_ms[_i]);
    fixture_advance(delays_ms[_i] - 1);
    turn();
    ck_assert_uint_eq(writes->ttl_updates.count, 1);
    fixture_advance(1);
    turn();
    ck_assert_uint_eq(writes->ttl_updates.count, 0);
}
END_TEST

static void submit_heartbeats(uint32_t count, uint64_t wait_ms)
{
    for (uint32_t i = 0; i < count; i++) {
        (void)submit_waiting(passing(), context->now_ms + wait_ms);
    }
}

START_TEST(long_polls_are_held_while_more_arrive)
{
    const uint64_t first_ms = context->now_ms;

    submit_heartbeats(1, WRITES_LONG_POLL_MS);
    ck_assert_uint_eq(writes_deadline_ms(writes), first_ms + 2);
    fixture_advance(1);
    submit_heartbeats(2, WRITES_LONG_POLL_MS);
    ck_assert_uint_eq(writes_deadline_ms(writes), first_ms + 10);
    submit_heartbeats(97, WRITES_LONG_POLL_MS);
    fixture_advance(WRITES_HEARTBEAT_WAIT_MS_MAX - 2);
    turn();
    ck_assert_uint_eq(writes->ttl_updates.count, 100);
    fixture_advance(1);
    turn();
    ck_assert_uint_eq(writes->ttl_updates.count, 0);
}
END_TEST

START_TEST(update_with_a_short_wait_releases_the_long_polls)
{
    submit_heartbeats(20, WRITES_LONG_POLL_MS);
    submit_heartbeats(1, WRITES_LONG_POLL_MS - 1);
    submit_heartbeats(20, WRITES_LONG_POLL_MS);
    turn();
    ck_assert_uint_eq(writes->ttl_updates.count, 0);

    fixture_advance(WRITES_TTL_WAIT_MS_MAX);
    submit_heartbeats(20, WRITES_LONG_POLL_MS);
    turn();
    ck_assert_uint_eq(writes->ttl_updates.count, 20);
}
END_TEST

START_TEST(backlog_of_other_writes_does_not_block_an_update)
{
    fixture.options.max_pending_writes = 1;
    ck_assert_int_eq(status_of(put(2, SMALL) + 1), RK_BUSY);
    ck_assert_int_eq(execute(passing())->status, RK_OK);
}
END_TEST

START_TEST(update_is_acknowledged_only_after_a_later_round)
{
    const raft_index last = last_index();
    const struct client_request *first = submit(passing());

    turn();
    ck_assert_int_eq(status_of(first), PENDING);
    ck_assert(!writes_are_idle(writes));
    ck_assert_uint_eq(writes_deadline_ms(writes), UINT64_MAX);

    const struct batch *second = receive_one(passing());
    replicate();
    turn();
    ck_assert_int_eq(status_of(first), RK_OK);
    ck_assert(first->result.accepted);
    ck_assert_uint_eq(first->result.index, last);
    ck_assert_int_eq(batch_status(second), PENDING);
    confirm_leadership();
    ck_assert_int_eq(batch_status(second), RK_OK);
    ck_assert_uint_eq(last_index(), last);
}
END_TEST

static void let_timers_run(uint64_t duration_ms)
{
    for (uint64_t i = 0; i < duration_ms; i += STEP_MS) {
        fixture_advance(STEP_MS);
        turn();
        check_expiry_turn(&fixture.node->check_expiry);
        proposals_flush(writes->proposals);
    }
}

/* The update arrives shortly before the TTL ends, and its round completes afterwards. */
START_TEST(ttl_does_not_expire_while_an_authorized_update_waits_for_its_round)
{
    const bool is_allowed = _i == 1;

    let_timers_run(STEP_MS);
    ck_assert(execute(passing())->result.accepted);
    let_timers_run(TTL_MS - 5 * STEP_MS);
    const raft_index last = last_index();
    const struct client_request *request = submit(guarded(passing(), is_allowed));
    let_timers_run(10 * STEP_MS);
    ck_assert_int_eq(status_of(request), PENDING);
    ck_assert_uint_eq(last_index(), is_allowed ? last : last + 1);

    const uint64_t before_ms = restarted_ms();
    fixture_advance(1);
    confirm_leadership();
    ck_assert_int_eq(request->result.reason, is_allowed ? SM_DONE : SM_DENIED);
    ck_assert(!is_allowed || restarted_ms() > before_ms);
}
END_TEST

START_TEST(update_of_an_unknown_check_fails_without_an_entry)
{
    const raft_index last = last_index();
    const struct client_request *request =
        execute(update_of(REGISTRY_BYTES("other"), REGISTRY_PASSING));

    ck_assert(!request->result.accepted);
    ck_assert_int_eq(request->result.reason, SM_CHECK_UNKNOWN);
    ck_assert_uint_eq(last_index(), last);
}
END_TEST

START_TEST(update_that_changes_the_check_is_logged_even_in_a_full_state)
{
    fill_state();
    const raft_index last = last_index();
    const struct client_request *request = execute(warning());
    ck_assert_int_eq(request->status, RK_OK);
    ck_assert(request->result.accepted);
    ck_assert_uint_eq(request->result.index, last + 1);
}
END_TEST

START_TEST(logged_update_is_admitted_beyond_the_limit_of_pending_writes)
{
    fixture.options.max_pending_writes = 1;
    const struct client_request *update = submit(warning());
    turn();
    replicate();
    (void)put(1, SMALL);
    confirm_leadership();
    confirm_leadership();
    ck_assert_int_eq(status_of(update), RK_OK);
}
END_TEST

START_TEST(update_that_is_not_admitted_fails)
{
    fixture.options.max_pending_writes = 0;
    ck_assert_int_eq(execute(warning())->status, RK_BUSY);
}
END_TEST

/* An update with strict ACL checks has to wait for the entry that raises the feature level. */
START_TEST(update_that_is_not_admitted_yet_is_retried)
{
    const raft_index last = last_index();

    context->awaits_history = true;
    const struct client_request *request = submit(warning());
    for (uint32_t i = 0; i < 3; i++) {
        turn();
        replicate();
    }
    ck_assert_int_eq(status_of(request), PENDING);
    context->awaits_history = false;
    fixture_advance(NODE_RETRY_MS);
    for (uint32_t i = 0; i < 3; i++) {
        turn();
        replicate();
    }
    ck_assert(request->result.accepted);
    ck_assert_uint_eq(request->result.index, last + 1);
}
END_TEST

START_TEST(deposed_leader_acknowledges_nothing)
{
    const struct client_request *local = submit(passing());
    const struct batch *forwarded = receive_one(passing());

    turn();
    if (_i == 0) {
        depose();
    } else {
        context->view.hard_state.term++; /* it was elected again */
    }
    ck_assert_uint_eq(writes_deadline_ms(writes), context->now_ms);
    write_router_turn(&writes->router);
    ck_assert_int_eq(batch_status(forwarded), RK_NOT_LEADER);
    ck_assert_uint_eq(writes_deadline_ms(writes), context->now_ms);
    writes_turn(writes);
    ck_assert_int_eq(status_of(local), PENDING);
    ck_assert_ptr_eq(writes->waiting.first, local);
    ck_assert_int_eq(command_frame_type(&local->frame), SM_COMMAND_CHECK_SET);
    ck_assert(!context_may_retry(context));
}
END_TEST

START_TEST(stop_completes_every_update)
{
    const struct client_request *unconfirmed = submit(passing());
    const struct batch *forwarded = receive_one(passing());

    turn();
    const struct client_request *queued = submit(passing());
    writes_stop(writes);
    ck_assert_int_eq(status_of(unconfirmed), RK_NO_LEADER);
    ck_assert_int_eq(status_of(queued), RK_NO_LEADER);
    ck_assert_int_eq(batch_status(forwarded), RK_NOT_LEADER);
}
END_TEST

START_TEST(unauthorized_update_does_not_restart_the_ttl)
{
    const bool is_allowed = _i == 1;
    const uint64_t before_ms = restarted_ms();
    const raft_index last = last_index();

    ck_assert_int_eq(execute(guarded(passing(), is_allowed))->result.reason,
                     is_allowed ? SM_DONE : SM_DENIED);
    ck_assert_int_eq(restarted_ms() > before_ms, is_allowed);
    ck_assert_uint_eq(last_index(), last);
}
END_TEST

START_TEST(queue_and_work_per_iteration_are_limited)
{
    const struct confirmed_writes *queue = &writes->router.ttl_updates.queue;

    for (uint32_t i = 0; i < CONFIRMED_WRITES_MAX; i++) {
        struct rk_buf frame = passing();
        write_router_submit(&writes->router, &frame, (struct origin){.type = ORIGIN_NOBODY});
    }
    ck_assert_uint_eq(queue->count, CONFIRMED_WRITES_MAX);
    ck_assert_int_eq(batch_status(receive_one(passing())), RK_BUSY);
    confirm_leadership();
    ck_assert_uint_eq(queue->count, CONFIRMED_WRITES_MAX - CONFIRMED_WRITES_TURN_MAX);
    ck_assert_uint_eq(writes_deadline_ms(writes), context->now_ms);
    ck_assert_int_eq(batch_status(receive_one(passing())), PENDING);
}
END_TEST

TEST_SUITE(ttl_updates)
{
    tcase_add_checked_fixture(tcase, setup, write_fixture_close);
    tcase_add_loop_test(tcase, larger_group_delays_the_next_one_longer, 1, 5);
    tcase_add_test(tcase, long_polls_are_held_while_more_arrive);
    tcase_add_test(tcase, update_with_a_short_wait_releases_the_long_polls);
    tcase_add_test(tcase, backlog_of_other_writes_does_not_block_an_update);
    tcase_add_test(tcase, update_is_acknowledged_only_after_a_later_round);
    tcase_add_loop_test(tcase, ttl_does_not_expire_while_an_authorized_update_waits_for_its_round,
                        0, 2);
    tcase_add_test(tcase, update_of_an_unknown_check_fails_without_an_entry);
    tcase_add_test(tcase, update_that_changes_the_check_is_logged_even_in_a_full_state);
    tcase_add_test(tcase, logged_update_is_admitted_beyond_the_limit_of_pending_writes);
    tcase_add_test(tcase, update_that_is_not_admitted_fails);
    tcase_add_test(tcase, update_that_is_not_admitted_yet_is_retried);
    tcase_add_loop_test(tcase, deposed_leader_acknowledges_nothing, 0, 2);
    tcase_add_test(tcase, stop_completes_every_update);
    tcase_add_loop_test(tcase, unauthorized_update_does_not_restart_the_ttl, 0, 2);
    tcase_add_test(tcase, queue_and_work_per_iteration_are_limited);
}
