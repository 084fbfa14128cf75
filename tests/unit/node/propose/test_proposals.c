/* Batching of proposals, and the outcomes that their origins receive. */
#include "unit/node/propose/leader_fixture.h"

#include "base/frame.h"
#include "node/propose/forward_response.h"

enum { PENDING_MAX = 4 };

static const enum rk_status waiting = RK_INVALID; /* no test ends a request with this status */
static const struct sm_command command = {.type = SM_COMMAND_KV_DELETE_PREFIX};
static struct http_exchange exchanges[PENDING_MAX + 1];
static struct client_request requests[PENDING_MAX + 1];
static raft_index first; /* the index of the test's first entry */

static void setup(void)
{
    leader_open();
    fixture.options.max_pending_writes = PENDING_MAX;
    first = context->view.last.index + 1;
    for (uint32_t i = 0; i <= PENDING_MAX; i++) {
        requests[i] = (struct client_request){.kind = CLIENT_WRITE,
                                              .exchange = &exchanges[i],
                                              .frame = command_frame(&command),
                                              .status = waiting};
        sm_result_init(&requests[i].result);
    }
}

static void teardown(void)
{
    fixture_close();
    for (uint32_t i = 0; i <= PENDING_MAX; i++) {
        ck_assert_uint_le(exchanges[i].answers, 1);
        rk_buf_done(&requests[i].frame);
        sm_result_done(&requests[i].result);
    }
}

static enum rk_status add(uint32_t i)
{
    return proposals_add(proposals, &requests[i].frame,
                         (struct origin){.type = ORIGIN_CLIENT, .client = &requests[i]});
}

static void propose(uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        ck_assert_int_eq(add(i), RK_OK);
    }
    proposals_flush(proposals);
}

static void report_applied(raft_term term, raft_index index)
{
    struct sm_result result;

    sm_result_init(&result);
    result.index = index;
    outcomes_applied(&proposals->outcomes, (struct raft_entry_id){.term = term, .index = index}, 0,
                     &result);
    sm_result_done(&result);
}

START_TEST(write_completes_when_its_entry_is_applied)
{
    propose(2);
    report_applied(1, first - 1);
    ck_assert_int_eq(requests[0].status, waiting);
    report_applied(1, first);
    ck_assert_int_eq(requests[0].status, RK_OK);
    ck_assert_uint_eq(requests[0].result.index, first);
    ck_assert_int_eq(requests[1].status, waiting);
}
END_TEST

START_TEST(pitfall_114_entry_of_another_term_gives_an_unknown_outcome)
{
    propose(1);
    report_applied(2, first);
    ck_assert_int_eq(requests[0].status, RK_UNKNOWN);
}
END_TEST

START_TEST(pitfall_113_truncated_write_has_an_unknown_outcome)
{
    propose(2);
    outcomes_truncate(&proposals->outcomes, first + 1);
    ck_assert_int_eq(requests[0].status, waiting);
    ck_assert_int_eq(requests[1].status, RK_UNKNOWN);
}
END_TEST

START_TEST(writes_wait_for_an_election_timeout_after_leadership_is_lost)
{
    propose(1);
    step_down();
    fixture_advance(fixture.options.election_timeout_ms - 1);
    outcomes_expire(&proposals->outcomes);
    ck_assert_int_eq(requests[0].status, waiting);
    fixture_advance(1);
    outcomes_expire(&proposals->outcomes);
    ck_assert_int_eq(requests[0].status, RK_UNKNOWN);
}
END_TEST

/* The next leader needs several syncs to be elected and to commit the entry. */
START_TEST(write_gets_its_result_after_an_election_on_slow_disks)
{
    const uint64_t sync_ms = _i == 0 ? 150 : 500;

    propose(1);
    fixture_advance(sync_ms);
    fixture_persist();
    step_down();
    fixture_advance(6 * sync_ms);
    outcomes_expire(&proposals->outcomes);
    report_applied(1, first);
    ck_assert_int_eq(requests[0].status, RK_OK);
}
END_TEST

START_TEST(regained_leadership_cancels_the_timeout)
{
    propose(1);
    outcomes_await(&proposals->outcomes);
    outcomes_expire(&proposals->outcomes);
    ck_assert_uint_eq(proposals->outcomes.expire_ms, UINT64_MAX);
    ck_assert_int_eq(requests[0].status, waiting);
}
END_TEST

/* Nothing was appended, so the write can be retried without the client's knowledge. */
START_TEST(write_that_the_core_rejects_is_returned_with_its_frame)
{
    struct rk_buf before = command_frame(&command);

    ck_assert_int_eq(add(0), RK_OK);
    step_down();
    proposals_flush(proposals);
    ck_assert_int_eq(requests[0].status, waiting);
    ck_assert_ptr_eq(client_list_pop(&proposals->returned), &requests[0]);
    ck_assert_uint_eq(requests[0].frame.size, before.size);
    ck_assert_mem_eq(requests[0].frame.data, before.data, before.size);
    ck_assert(!context_may_retry(context));
    rk_buf_done(&before);
}
END_TEST

START_TEST(forwarded_write_that_the_core_rejects_is_reported_as_not_appended)
{
    struct forward_in *response =
        forward_response_new(&fixture.node->transport, &exchanges[0], fixture_peer("n3")->id, 2);
    const struct origin origin = {.type = ORIGIN_FORWARD, .forward = response, .item = 1};
    struct wire_forward_answer answer;
    const char *reason = NULL;

    forward_response_set(response, 0, RK_BUSY, NULL);
    ck_assert_int_eq(proposals_add(proposals, &requests[0].frame, origin), RK_OK);
    forward_response_release(response);
    step_down();
    proposals_flush(proposals);
    ck_assert_int_eq(wire_decode_forward_answer(rk_buf_bytes(&exchanges[0].body), &answer, &reason),
                     RK_OK);
    ck_assert_int_eq(answer.items[1].status, RK_NOT_LEADER);
    fixture_exchange_done(&exchanges[0]);
}
END_TEST

START_TEST(write_that_is_not_admitted_keeps_its_frame)
{
    fixture.node->log.is_nearly_full = true;
    ck_assert_int_eq(add(0), RK_FULL);
    ck_assert_uint_gt(requests[0].frame.size, 0);
    proposals_flush(proposals);
    ck_assert_uint_eq(context->view.last.index, first - 1);
}
END_TEST

/* The leader's own commands are exempt, because they free resources. */
START_TEST(max_pending_writes_limits_only_clients)
{
    propose(PENDING_MAX);
    ck_assert_int_eq(add(PENDING_MAX), RK_BUSY);
    ck_assert_uint_eq(proposals_add_own(proposals, &command).index, first + PENDING_MAX);
    commit();
    ck_assert_int_eq(add(PENDING_MAX), RK_OK);
}
END_TEST

START_TEST(own_command_follows_the_open_batch)
{
    ck_assert_int_eq(add(0), RK_OK);
    const struct raft_entry_id id = proposals_add_own(proposals, &command);
    ck_assert(id.index == first + 1 && id.term == 1);
    commit();
    ck_assert_int_eq(requests[0].status, RK_OK);
    ck_assert_uint_eq(requests[0].result.index, first);
}
END_TEST

START_TEST(rejected_own_command_has_no_entry)
{
    fixture.node->log.is_nearly_full = true;
    ck_assert_uint_eq(proposals_add_own(proposals, &command).index, 0);
    fixture.node->log.is_nearly_full = false;
    step_down();
    ck_assert_uint_eq(proposals_add_own(proposals, &command).index, 0);
}
END_TEST

START_TEST(configuration_follows_the_open_batch)
{
    const struct membership membership = context->membership;

    ck_assert_int_eq(add(0), RK_OK);
    ck_assert_int_eq(proposals_add_membership(proposals, &membership), RK_OK);
    ck_assert_uint_eq(context->membership_index, first + 1);
    ck_assert_int_eq(proposals_add_membership(proposals, &membership), RK_BUSY);
}
END_TEST

static struct sm_command put_of_size(uint32_t size)
{
    static uint8_t value[4096];

    memset(value, (int)size, size);
    return (struct sm_command){.type = SM_COMMAND_KV_PUT,
                               .put = {.key = {.data = (const uint8_t *)"k", .size = 1},
                                       .value = {.data = value, .size = size}}};
}

/* The sizes fill several shared blocks, and some frames are too large for sharing. */
START_TEST(frames_of_all_sizes_reach_the_log_unchanged)
{
    enum { COUNT = 200, SIZE_STEP = 997, SIZE_END = 4096 };
    const struct tail *tail = &fixture.node->log.tail;
    uint32_t shared_count = 0;

    for (uint32_t i = 0; i < COUNT; i++) {
        const struct sm_command put = put_of_size(i * SIZE_STEP % SIZE_END);
        ck_assert_int_eq(add_command(&put), RK_OK);
    }
    proposals_flush(proposals);
    for (uint32_t i = 0; i < COUNT; i++) {
        const struct sm_command put = put_of_size(i * SIZE_STEP % SIZE_END);
        struct rk_buf expected = command_frame(&put);
        const struct tail_entry *entry = tail_get(tail, first + i);
        const struct rk_bytes body = rk_frame_body(entry->frame);
        ck_assert_uint_eq(entry->frame.size, expected.size);
        ck_assert_mem_eq(body.data, rk_frame_body(rk_buf_bytes(&expected)).data, body.size);
        shared_count += entry->block->size > entry->frame.size;
        rk_buf_done(&expected);
    }
    ck_assert_uint_gt(shared_count, COUNT / 3);
    ck_assert_uint_lt(shared_count, 2 * COUNT / 3);
}
END_TEST

/* The small frames share a block and the large one has its own. */
START_TEST(rejected_batch_returns_each_frame_to_its_client)
{
    static const uint32_t sizes[] = {10, 4000, 20};
    enum { COUNT = sizeof(sizes) / sizeof(sizes[0]) };

    for (uint32_t i = 0; i < COUNT; i++) {
        const struct sm_command put = put_of_size(sizes[i]);
        command_frame_replace(&requests[i].frame, &put);
        ck_assert_int_eq(add(i), RK_OK);
    }
    step_down();
    proposals_flush(proposals);
    for (uint32_t i = 0; i < COUNT; i++) {
        const struct sm_command put = put_of_size(sizes[i]);
        struct rk_buf expected = command_frame(&put);
        ck_assert_ptr_eq(client_list_pop(&proposals->returned), &requests[i]);
        ck_assert_uint_eq(requests[i].frame.size, expected.size);
        ck_assert_mem_eq(requests[i].frame.data, expected.data, expected.size);
        rk_buf_done(&expected);
    }
}
END_TEST

TEST_SUITE(proposals)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, write_completes_when_its_entry_is_applied);
    tcase_add_test(tcase, pitfall_114_entry_of_another_term_gives_an_unknown_outcome);
    tcase_add_test(tcase, pitfall_113_truncated_write_has_an_unknown_outcome);
    tcase_add_test(tcase, writes_wait_for_an_election_timeout_after_leadership_is_lost);
    tcase_add_loop_test(tcase, write_gets_its_result_after_an_election_on_slow_disks, 0, 2);
    tcase_add_test(tcase, regained_leadership_cancels_the_timeout);
    tcase_add_test(tcase, write_that_the_core_rejects_is_returned_with_its_frame);
    tcase_add_test(tcase, forwarded_write_that_the_core_rejects_is_reported_as_not_appended);
    tcase_add_test(tcase, write_that_is_not_admitted_keeps_its_frame);
    tcase_add_test(tcase, max_pending_writes_limits_only_clients);
    tcase_add_test(tcase, own_command_follows_the_open_batch);
    tcase_add_test(tcase, rejected_own_command_has_no_entry);
    tcase_add_test(tcase, configuration_follows_the_open_batch);
    tcase_add_test(tcase, frames_of_all_sizes_reach_the_log_unchanged);
    tcase_add_test(tcase, rejected_batch_returns_each_frame_to_its_client);
}
