/* What a leader proposes, and what those hear who wait for it (pitfalls 111 to 114). */
#include "node/propose/proposals.h"

#include <check.h>

#include "base/clock.h"
#include "base/frame.h"
#include "node/common/client_request.h"
#include "node/consensus/step.h"
#include "node/request/forwarded.h"
#include "node/request/propose.h"
#include "node/requests.h"
#include "support/run.h"

enum { TERM = 5, TIMEOUT_MS = 400, PENDING_MAX = 4 };

static const enum rk_status no_word = RK_INVALID; /* nobody here says that */

static struct options options = {.election_timeout_ms = TIMEOUT_MS,
                                 .max_pending_writes = PENDING_MAX};
static struct node_context context;
static struct proposals proposals;
static struct rk_meters *meters;
static struct client_request requests[PENDING_MAX + 1];
static struct client_list again; /* wait for the next leader */
static enum rk_status forwarded; /* what a follower heard of its write */
static enum rk_status admit_status;
static enum rk_status step_status;
static enum raft_entry_type stepped; /* the last entry that the core took */
static bool is_retry_late;

/* -- what the part asks of the others -- */

enum rk_status node_admit(struct node *node, struct rk_bytes command)
{
    (void)node;
    ck_assert_uint_gt(command.size, 0);
    return admit_status;
}

enum rk_status node_step(struct node *node, const struct raft_event *event)
{
    (void)node;
    ck_assert_int_eq(event->type, RAFT_EVENT_PROPOSED);
    for (uint32_t i = 0; step_status == RK_OK && i < event->proposed.entries_count; i++) {
        context.view.last.index++;
        event->proposed.entries[i].id = context.view.last;
        ck_assert_ptr_eq(proposals_block(&proposals, i)->data,
                         event->proposed.entries[i].frame.data);
        stepped = event->proposed.entries[i].type;
    }
    return step_status;
}

void node_complete(struct node *node, struct client_request *request, enum rk_status status)
{
    (void)node;
    ck_assert_int_eq(request->status, no_word);
    request->status = status;
}

void node_writes_add(struct node *node, struct client_request *request)
{
    (void)node;
    client_list_push(&again, request);
}

void node_retry_later(struct node *node)
{
    (void)node;
    is_retry_late = true;
}

void forwarded_done(struct forward_in *forward, uint32_t item, enum rk_status status,
                    const struct sm_result *result)
{
    (void)forward;
    (void)result;
    ck_assert_uint_eq(item, 7);
    forwarded = status;
}

/* -- */

static void setup(void)
{
    meters = rk_meters_new(1, rk_monotonic_us());
    context = (struct node_context){
        .options = &options,
        .meter = rk_meter_of(meters, RK_METER_NODE, 0),
        .now_ms = 1000,
        .membership = {.members_count = 3},
        .view = {.role = RAFT_LEADER, .last = {.term = TERM, .index = 10}},
    };
    proposals_open(&proposals);
    forwarded = no_word;
    for (uint32_t i = 0; i <= PENDING_MAX; i++) {
        requests[i] = (struct client_request){.kind = CLIENT_WRITE, .status = no_word};
        sm_result_init(&requests[i].result);
        rk_buf_init(&requests[i].frame, RK_FRAME_SIZE_MAX);
        const size_t begin = rk_frame_begin(&requests[i].frame, RAFT_ENTRY_COMMAND);
        rk_buf_append_text(&requests[i].frame, "command");
        rk_frame_end(&requests[i].frame, begin);
    }
}

static void teardown(void)
{
    proposals_fail(&proposals, NULL);
    proposals_close(&proposals);
    for (uint32_t i = 0; i <= PENDING_MAX; i++) {
        rk_buf_done(&requests[i].frame);
        sm_result_done(&requests[i].result);
    }
    rk_meters_free(meters);
}

static enum rk_status add(uint32_t i)
{
    return proposals_add(&proposals, &context, &requests[i].frame,
                         (struct origin){.type = ORIGIN_CLIENT, .client = &requests[i]}, NULL);
}

static void flush(void)
{
    proposals_flush(&proposals, &context, NULL);
}

/* So many clients' writes, from entry 11 on. */
static void propose(uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        ck_assert_int_eq(add(i), RK_OK);
    }
    flush();
}

static void apply(raft_term term, raft_index index)
{
    struct sm_result result;

    sm_result_init(&result);
    result.index = index;
    proposals_applied(&proposals, &context, (struct raft_entry_id){.term = term, .index = index}, 0,
                      &result, NULL);
    sm_result_done(&result);
}

START_TEST(write_is_answered_when_its_entry_is_applied)
{
    propose(2);
    apply(TERM, 10);
    ck_assert_int_eq(requests[0].status, no_word);
    apply(TERM, 11);
    ck_assert_int_eq(requests[0].status, RK_OK);
    ck_assert_uint_eq(requests[0].result.index, 11);
    ck_assert_int_eq(requests[1].status, no_word);
}
END_TEST

START_TEST(pitfall_114_entry_of_another_term_is_not_the_waiters)
{
    propose(1);
    apply(TERM + 1, 11);
    ck_assert_int_eq(requests[0].status, RK_UNKNOWN);
}
END_TEST

START_TEST(pitfall_113_truncated_write_has_an_unknown_outcome)
{
    propose(2);
    proposals_truncate(&proposals, 12, NULL);
    ck_assert_int_eq(requests[0].status, no_word);
    ck_assert_int_eq(requests[1].status, RK_UNKNOWN);
}
END_TEST

/* Most of them are committed by the next leader. */
START_TEST(lost_leadership_leaves_writes_an_election_timeout)
{
    propose(1);
    context.view.role = RAFT_FOLLOWER;
    proposals_await(&proposals, &context);
    context.now_ms += TIMEOUT_MS - 1;
    proposals_expire(&proposals, &context, NULL);
    ck_assert_int_eq(requests[0].status, no_word);
    context.now_ms++;
    proposals_expire(&proposals, &context, NULL);
    ck_assert_int_eq(requests[0].status, RK_UNKNOWN);
}
END_TEST

START_TEST(leader_that_leads_again_goes_on_waiting)
{
    propose(1);
    proposals_await(&proposals, &context);
    proposals_expire(&proposals, &context, NULL);
    context.view.role = RAFT_FOLLOWER;
    context.now_ms += TIMEOUT_MS;
    proposals_expire(&proposals, &context, NULL);
    ck_assert_int_eq(requests[0].status, no_word);
}
END_TEST

/* Pitfall 111: nothing was appended, so the client need not hear of it. */
START_TEST(write_that_the_core_does_not_take_waits_again_whole)
{
    const struct rk_bytes before = rk_buf_bytes(&requests[0].frame);

    step_status = RK_NOT_LEADER;
    propose(1);
    ck_assert_int_eq(requests[0].status, no_word);
    ck_assert_ptr_eq(again.first, &requests[0]);
    ck_assert_ptr_eq(requests[0].frame.data, before.data);
    ck_assert_uint_eq(requests[0].frame.size, before.size);
    ck_assert(is_retry_late);
}
END_TEST

START_TEST(forwarded_write_that_the_core_does_not_take_is_told_undone)
{
    const struct origin origin = {.type = ORIGIN_FORWARD, .item = 7};

    step_status = RK_NOT_LEADER;
    ck_assert_int_eq(proposals_add(&proposals, &context, &requests[0].frame, origin, NULL), RK_OK);
    flush();
    ck_assert_int_eq(forwarded, RK_NOT_LEADER);
}
END_TEST

START_TEST(write_that_is_not_admitted_keeps_its_frame)
{
    admit_status = RK_FULL;
    ck_assert_int_eq(add(0), RK_FULL);
    ck_assert_uint_gt(requests[0].frame.size, 0);
    flush();
    ck_assert_uint_eq(context.view.last.index, 10);
}
END_TEST

static const struct sm_command own = {.type = SM_COMMAND_KV_DELETE_PREFIX};

/* The leader's own go on: they end what takes room. */
START_TEST(only_so_many_writes_of_others_are_pending)
{
    propose(PENDING_MAX);
    ck_assert_int_eq(add(PENDING_MAX), RK_BUSY);
    ck_assert_uint_eq(proposals_own(&proposals, &context, &own, NULL).index, 11 + PENDING_MAX);
    apply(TERM, 11);
    apply(TERM, 12);
    ck_assert_int_eq(add(PENDING_MAX), RK_OK);
    flush();
}
END_TEST

START_TEST(own_command_is_an_entry_behind_what_was_gathered)
{
    ck_assert_int_eq(add(0), RK_OK);
    const struct raft_entry_id id = proposals_own(&proposals, &context, &own, NULL);
    ck_assert_uint_eq(id.index, 12);
    ck_assert_uint_eq(id.term, TERM);
    apply(TERM, 11);
    ck_assert_int_eq(requests[0].status, RK_OK);
}
END_TEST

START_TEST(own_command_that_is_not_taken_is_no_entry)
{
    admit_status = RK_RESTORING;
    ck_assert_uint_eq(proposals_own(&proposals, &context, &own, NULL).index, 0);
    admit_status = RK_OK;
    step_status = RK_NOT_LEADER;
    ck_assert_uint_eq(proposals_own(&proposals, &context, &own, NULL).index, 0);
}
END_TEST

static enum rk_status propose_membership(void)
{
    const struct membership membership = {
        .cluster = {.low = 1},
        .election_timeout_ms = TIMEOUT_MS,
        .members_count = 1,
        .members = {{.id = 1, .name = "n1", .peer_address = "h:1", .is_voter = true}}};

    return proposals_membership(&proposals, &context, &membership, RK_FEATURE_LEVEL_MAX, NULL);
}

START_TEST(configuration_is_an_entry_behind_what_was_gathered)
{
    ck_assert_int_eq(add(0), RK_OK);
    ck_assert_int_eq(propose_membership(), RK_OK);
    ck_assert_uint_eq(context.view.last.index, 12);
    ck_assert_int_eq(stepped, RAFT_ENTRY_CONFIG);
    step_status = RK_BUSY;
    ck_assert_int_eq(propose_membership(), RK_BUSY);
}
END_TEST

TEST_SUITE(proposals)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, write_is_answered_when_its_entry_is_applied);
    tcase_add_test(tcase, pitfall_114_entry_of_another_term_is_not_the_waiters);
    tcase_add_test(tcase, pitfall_113_truncated_write_has_an_unknown_outcome);
    tcase_add_test(tcase, lost_leadership_leaves_writes_an_election_timeout);
    tcase_add_test(tcase, leader_that_leads_again_goes_on_waiting);
    tcase_add_test(tcase, write_that_the_core_does_not_take_waits_again_whole);
    tcase_add_test(tcase, forwarded_write_that_the_core_does_not_take_is_told_undone);
    tcase_add_test(tcase, write_that_is_not_admitted_keeps_its_frame);
    tcase_add_test(tcase, only_so_many_writes_of_others_are_pending);
    tcase_add_test(tcase, own_command_is_an_entry_behind_what_was_gathered);
    tcase_add_test(tcase, own_command_that_is_not_taken_is_no_entry);
    tcase_add_test(tcase, configuration_is_an_entry_behind_what_was_gathered);
}
