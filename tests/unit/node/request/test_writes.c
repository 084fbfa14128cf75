/* Clients' writes: which of them wait, whom they go to, and when they are given up. */
#include "node/request/writes.h"

#include <check.h>
#include <string.h>

#include "node/propose/levels.h"
#include "node/propose/quota.h"
#include "node/request/forwarded.h"
#include "node/request/propose.h"
#include "node/requests.h"
#include "support/run.h"

enum { SELF = 1, OTHER = 2, TIMEOUT_MS = 400, WAITING_MAX = 30, GIVE_UP_MS = 5000, MIB = 1 << 20 };

static const enum rk_status no_word = RK_INVALID; /* nobody here says that */

static struct options options = {.election_timeout_ms = TIMEOUT_MS,
                                 .max_pending_writes = WAITING_MAX};
static struct node_context context;
static struct tail tail;
static struct node_peers peers;
static struct node_writes writes;
static struct client_request requests[WAITING_MAX + 1];
static uint32_t requests_count;
static struct client_list proposed;
static enum rk_status add_status;
static uint32_t flushed; /* times that what was proposed before went to the core */
static uint32_t forward_turns;
static struct http_exchange *batch; /* the last forwarded one that was looked into, and how */
static enum rk_status batch_status;
static bool may_retry;

/* -- what the part asks of the others -- */

void proposals_open(struct proposals *proposals)
{
    proposals->expire_ms = UINT64_MAX;
}

void proposals_close(struct proposals *proposals)
{
    (void)proposals;
}

/* The core takes it at once. */
enum rk_status node_propose(struct node *node, struct rk_buf *frame, struct origin origin)
{
    (void)node;
    if (add_status == RK_OK) {
        const struct tail_entry entry = {.frame = {.size = (uint32_t)frame->size},
                                         .block = block_take(frame)};
        tail_append(&tail, &entry);
        block_unref(entry.block);
        context.view.last.index = tail.last;
        client_list_push(&proposed, origin.client);
    }
    return add_status;
}

void proposals_flush(struct proposals *proposals, const struct node_context *context_,
                     struct node *node)
{
    (void)proposals;
    (void)context_;
    (void)node;
    flushed = proposed.count;
}

void proposals_expire(struct proposals *proposals, const struct node_context *context_,
                      struct node *node)
{
    (void)proposals;
    (void)context_;
    (void)node;
}

void proposals_fail(struct proposals *proposals, struct node *node)
{
    (void)proposals;
    (void)node;
}

void forwards_open(struct forwards *forwards, struct client_list *small, struct client_list *large)
{
    (void)forwards;
    ck_assert_ptr_eq(small, &writes.waiting);
    ck_assert_ptr_eq(large, &writes.large.own);
}

void forwards_turn(struct forwards *forwards, const struct node_context *context_,
                   struct node *node)
{
    (void)forwards;
    (void)context_;
    (void)node;
    forward_turns++;
}

bool forwards_are_idle(const struct forwards *forwards)
{
    (void)forwards;
    return true;
}

void forwarded_take(const struct node_context *context_, struct http_exchange *exchange,
                    enum rk_status status, struct node *node)
{
    (void)context_;
    (void)node;
    batch = exchange;
    batch_status = status;
}

enum rk_status node_progress(const struct node *node, raft_node_id id, struct raft_peer_view *ret)
{
    (void)node;
    (void)id;
    (void)ret;
    return RK_NOT_FOUND;
}

const char *node_quota_reason(struct node *node)
{
    (void)node;
    return "the state is full";
}

const char *node_feature_reason(const struct node *node)
{
    (void)node;
    return "n3 is too old";
}

void node_complete(struct node *node, struct client_request *request, enum rk_status status)
{
    (void)node;
    ck_assert_int_eq(request->status, no_word);
    request->status = status;
}

bool node_may_retry(const struct node *node)
{
    (void)node;
    return may_retry;
}

void node_retry_later(struct node *node)
{
    (void)node;
    may_retry = false;
}

uint64_t node_retry_deadline_ms(const struct node *node)
{
    (void)node;
    return may_retry ? UINT64_MAX : context.now_ms + 1;
}

/* -- */

static void lead(void)
{
    context.view.role = RAFT_LEADER;
    context.view.leader = SELF;
    context.view.is_term_committed = true;
}

/* Nobody leads yet. */
static void setup(void)
{
    context = (struct node_context){
        .options = &options,
        .now_ms = 1000,
        .id = SELF,
        .membership = {.members_count = 3},
        .view = {.role = RAFT_FOLLOWER},
    };
    tail_init(&tail, (struct raft_entry_id){.index = 0}, 0);
    writes_open(&writes, &tail, &peers);
    may_retry = true;
}

static void teardown(void)
{
    writes_close(&writes);
    tail_done(&tail);
    for (uint32_t i = 0; i < requests_count; i++) {
        rk_buf_done(&requests[i].frame);
        sm_result_done(&requests[i].result);
    }
}

static struct client_request *take(size_t size)
{
    struct client_request *request = &requests[requests_count];

    requests_count++;
    *request =
        (struct client_request){.kind = CLIENT_WRITE, .status = no_word, .give_up_ms = GIVE_UP_MS};
    sm_result_init(&request->result);
    rk_buf_init(&request->frame, size);
    (void)rk_buf_extend(&request->frame, size);
    writes_take(&writes, &context, request, NULL);
    return request;
}

static void turn(void)
{
    writes_turn(&writes, &context, NULL);
}

START_TEST(leader_proposes_all_that_wait_at_once)
{
    const struct client_request *first = take(10);
    (void)take(10);
    turn();
    ck_assert_uint_eq(proposed.count, 0);
    lead();
    turn();
    ck_assert_uint_eq(flushed, 2);
    ck_assert_ptr_eq(proposed.first, first);
}
END_TEST

START_TEST(leader_whose_term_has_not_committed_proposes_nothing)
{
    lead();
    context.view.is_term_committed = false;
    (void)take(10);
    (void)take(MIB);
    turn();
    ck_assert_uint_eq(proposed.count, 0);
}
END_TEST

START_TEST(follower_sends_writes_on)
{
    (void)take(10);
    turn();
    ck_assert_uint_eq(forward_turns, 0);
    context.view.leader = OTHER;
    turn();
    ck_assert_uint_eq(forward_turns, 1);
}
END_TEST

START_TEST(one_write_too_many_is_refused)
{
    for (uint32_t i = 0; i < WAITING_MAX; i++) {
        ck_assert_int_eq(take(i % 2 == 0 ? 10 : LARGE_SIZE)->status, no_word);
    }
    ck_assert_int_eq(take(10)->status, RK_BUSY);
}
END_TEST

START_TEST(large_writes_past_their_bound_are_refused_and_small_ones_are_not)
{
    for (uint32_t i = 0; i < LARGE_WAITING_MAX / MIB; i++) {
        ck_assert_int_eq(take(MIB)->status, no_word);
    }
    ck_assert_int_eq(take(MIB)->status, RK_BUSY);
    ck_assert_int_eq(take(10)->status, no_word);
}
END_TEST

/* Heartbeats come in between. */
START_TEST(turn_proposes_only_some_large_writes)
{
    lead();
    for (uint32_t i = 0; i < 4; i++) {
        (void)take(LARGE_TURN_BYTES / 2);
    }
    turn();
    ck_assert_uint_eq(flushed, 2);
    ck_assert(writes_are_due(&writes, &context, NULL));
    turn();
    ck_assert_uint_eq(flushed, 4);
    ck_assert(!writes_are_due(&writes, &context, NULL));
}
END_TEST

/* Until it is known whether all members can read it. */
START_TEST(write_that_may_not_be_proposed_yet_is_tried_again_later)
{
    lead();
    const struct client_request *request = take(10);
    add_status = RK_NOT_LEADER;
    turn();
    ck_assert_int_eq(request->status, no_word);
    ck_assert_uint_eq(writes_deadline_ms(&writes, NULL), context.now_ms + 1);
    add_status = RK_OK;
    turn();
    ck_assert_uint_eq(proposed.count, 0);
    may_retry = true;
    turn();
    ck_assert_ptr_eq(proposed.first, request);
}
END_TEST

START_TEST(write_that_is_refused_says_why)
{
    lead();
    const struct client_request *request = take(10);
    add_status = RK_BEHIND;
    turn();
    ck_assert_int_eq(request->status, RK_BEHIND);
    ck_assert_uint_eq(request->result.body.size, strlen(node_feature_reason(NULL)));
    request = take(10);
    add_status = RK_FULL;
    turn();
    ck_assert_int_eq(request->status, RK_FULL);
}
END_TEST

START_TEST(write_without_a_leader_is_given_up_in_time)
{
    const struct client_request *request = take(10);

    ck_assert_uint_eq(writes_deadline_ms(&writes, NULL), GIVE_UP_MS);
    context.now_ms = GIVE_UP_MS - 1;
    turn();
    ck_assert_int_eq(request->status, no_word);
    context.now_ms++;
    turn();
    ck_assert_int_eq(request->status, RK_NO_LEADER);
    ck_assert_uint_eq(writes_deadline_ms(&writes, NULL), UINT64_MAX);
}
END_TEST

/* It has waited for those before it. */
START_TEST(large_write_that_waited_in_vain_says_that_the_queue_is_full_where_there_is_a_leader)
{
    const bool is_led = _i == 1;
    const struct client_request *request = take(LARGE_SIZE);

    context.view.leader = is_led ? OTHER : 0;
    context.now_ms = GIVE_UP_MS;
    turn();
    ck_assert_int_eq(request->status, is_led ? RK_BUSY : RK_NO_LEADER);
}
END_TEST

/* Never looked into. */
static struct http_exchange *exchange(uintptr_t number)
{
    return (struct http_exchange *)number;
}

START_TEST(forwarded_batch_has_its_turn)
{
    lead();
    ck_assert(large_hold(&writes.large, &context, exchange(1)));
    turn();
    ck_assert_ptr_eq(batch, exchange(1));
    ck_assert_int_eq(batch_status, RK_OK);
}
END_TEST

START_TEST(forwarded_batch_that_waited_in_vain_is_refused)
{
    lead();
    ck_assert(large_hold(&writes.large, &context, exchange(1)));
    context.now_ms = writes_deadline_ms(&writes, NULL);
    turn();
    ck_assert_ptr_eq(batch, exchange(1));
    ck_assert_int_eq(batch_status, RK_BUSY);
}
END_TEST

START_TEST(who_leads_no_more_gives_forwarded_batches_back)
{
    ck_assert(large_hold(&writes.large, &context, exchange(1)));
    turn();
    ck_assert_ptr_eq(batch, exchange(1));
    ck_assert_int_eq(batch_status, RK_NOT_LEADER);
}
END_TEST

START_TEST(stop_ends_every_write)
{
    const struct client_request *small = take(10);
    const struct client_request *large = take(LARGE_SIZE);

    ck_assert(large_hold(&writes.large, &context, exchange(1)));
    ck_assert(!writes_are_idle(&writes));
    writes_stop(&writes, &context, NULL);
    ck_assert_int_eq(small->status, RK_NO_LEADER);
    ck_assert_int_eq(large->status, RK_NO_LEADER);
    ck_assert_int_eq(batch_status, RK_NOT_LEADER);
    ck_assert(writes_are_idle(&writes));
}
END_TEST

static void have_one_wait_behind_nine(void)
{
    lead();
    for (int i = 0; i < 9; i++) {
        (void)take(10);
    }
    turn();
    (void)take(10);
    turn();
    ck_assert_uint_eq(flushed, 9);
}

START_TEST(small_batch_goes_when_the_large_one_is_committed)
{
    have_one_wait_behind_nine();
    context.view.commit_index = 9;
    turn();
    ck_assert_uint_eq(flushed, 10);
}
END_TEST

START_TEST(small_batch_goes_when_it_has_grown)
{
    have_one_wait_behind_nine();
    for (int i = 0; i < 5; i++) {
        (void)take(10);
    }
    turn();
    ck_assert_uint_eq(flushed, 15);
}
END_TEST

START_TEST(small_batch_does_not_wait_for_a_slow_commit)
{
    have_one_wait_behind_nine();
    context.now_ms += WRITES_GATHER_MS;
    ck_assert_uint_eq(writes_deadline_ms(&writes, NULL), context.now_ms);
    turn();
    ck_assert_uint_eq(flushed, 10);
    ck_assert_uint_eq(writes_deadline_ms(&writes, NULL), UINT64_MAX);
}
END_TEST

START_TEST(who_leads_no_more_gathers_nothing)
{
    have_one_wait_behind_nine();
    context.view.role = RAFT_FOLLOWER;
    turn();
    ck_assert_uint_eq(writes_deadline_ms(&writes, NULL), GIVE_UP_MS);
}
END_TEST

TEST_SUITE(writes)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, leader_proposes_all_that_wait_at_once);
    tcase_add_test(tcase, leader_whose_term_has_not_committed_proposes_nothing);
    tcase_add_test(tcase, follower_sends_writes_on);
    tcase_add_test(tcase, one_write_too_many_is_refused);
    tcase_add_test(tcase, large_writes_past_their_bound_are_refused_and_small_ones_are_not);
    tcase_add_test(tcase, turn_proposes_only_some_large_writes);
    tcase_add_test(tcase, write_that_may_not_be_proposed_yet_is_tried_again_later);
    tcase_add_test(tcase, write_that_is_refused_says_why);
    tcase_add_test(tcase, write_without_a_leader_is_given_up_in_time);
    tcase_add_loop_test(
        tcase, large_write_that_waited_in_vain_says_that_the_queue_is_full_where_there_is_a_leader,
        0, 2);
    tcase_add_test(tcase, forwarded_batch_has_its_turn);
    tcase_add_test(tcase, forwarded_batch_that_waited_in_vain_is_refused);
    tcase_add_test(tcase, who_leads_no_more_gives_forwarded_batches_back);
    tcase_add_test(tcase, stop_ends_every_write);
    tcase_add_test(tcase, small_batch_goes_when_the_large_one_is_committed);
    tcase_add_test(tcase, small_batch_goes_when_it_has_grown);
    tcase_add_test(tcase, small_batch_does_not_wait_for_a_slow_commit);
    tcase_add_test(tcase, who_leads_no_more_gathers_nothing);
}
