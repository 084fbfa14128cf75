/* Linearizable reads (diss. 6.4) without a node: core, leader and lease are this file's. */
#include "node/request/reads.h"

#include <check.h>

#include "node/consensus/apply.h"
#include "node/consensus/step.h"
#include "node/node.h"
#include "node/request/read_index.h"
#include "node/request/waits.h"
#include "node/requests.h"
#include "node/status/status.h"
#include "support/run.h"

enum { SELF = 1, OTHER = 2, START_MS = 1000, PATIENCE_MS = 500, REQUESTS_MAX = 4, OPEN = -1 };

static struct options options;
static struct node_context context;
static struct node_reads reads;
static struct client_request requests[REQUESTS_MAX];
static int outcomes[REQUESTS_MAX]; /* OPEN, or the status of its one end */
static struct remote_read remote;
static int remote_outcome;
static raft_index remote_index;

static uint64_t core_number; /* of the last read that the core took */
static bool is_core_full;
static struct client_list asked; /* travel with the newest question to the leader */
static uint32_t questions;
static enum rk_status post_status;
static raft_index leaders_index; /* 0: no answer */
static bool is_pausing;
static bool has_lease;

/* -- what the part asks of the others -- */

static void end(const struct client_request *request, enum rk_status status)
{
    int *outcome = &outcomes[request - requests];

    ck_assert_int_eq(*outcome, OPEN);
    *outcome = (int)status;
}

void node_complete(struct node *node, struct client_request *request, enum rk_status status)
{
    (void)node;
    end(request, status);
}

void waits_add(struct waits *waits, struct client_request *request)
{
    (void)waits;
    end(request, RK_OK);
}

enum rk_status node_step(struct node *node, const struct raft_event *event)
{
    (void)node;
    ck_assert_int_eq(event->type, RAFT_EVENT_READ);
    if (is_core_full) {
        return RK_BUSY;
    }
    core_number = event->read_number;
    return RK_OK;
}

void node_retry_later(struct node *node)
{
    (void)node;
    is_pausing = true;
}

bool node_may_retry(const struct node *node)
{
    (void)node;
    return !is_pausing;
}

uint64_t node_retry_deadline_ms(const struct node *node)
{
    (void)node;
    return is_pausing ? context.now_ms + 5 : UINT64_MAX;
}

bool node_lease_holds(const struct node *node, raft_index last_applied)
{
    (void)node;
    return has_lease && last_applied == context.last_applied;
}

raft_index node_published_index(const struct node *node)
{
    (void)node;
    return context.last_applied;
}

void node_lag_heard(struct node *node, raft_index committed)
{
    (void)node;
    ck_assert_uint_eq(committed, leaders_index);
}

enum rk_status read_index_ask(const struct node_context *ours, struct client_list *clients,
                              struct node *node)
{
    (void)ours;
    (void)node;
    if (post_status == RK_OK) {
        questions++;
        client_list_move(&asked, clients);
    }
    return post_status;
}

bool read_index_answered(const struct link_result *result, raft_index *ret, struct node *node)
{
    (void)result;
    (void)node;
    *ret = leaders_index;
    return leaders_index != 0;
}

struct remote_read *read_index_received(struct http_exchange *exchange, struct node *node)
{
    (void)node;
    return exchange != NULL ? &remote : NULL;
}

void read_index_answer(const struct node_context *ours, struct remote_read *answered,
                       enum rk_status status, raft_index read_index, struct node *node)
{
    (void)ours;
    (void)node;
    ck_assert_ptr_eq(answered, &remote);
    ck_assert_int_eq(remote_outcome, OPEN);
    remote_outcome = (int)status;
    remote_index = read_index;
}

/* -- */

static void setup(void)
{
    options = (struct options){.lease_reads = false};
    context = (struct node_context){
        .options = &options,
        .now_ms = START_MS,
        .id = SELF,
        .membership = {.members_count = 3},
        .view = {.role = RAFT_LEADER, .leader = SELF},
        .last_applied = 5,
    };
    reads = (struct node_reads){.waits = NULL};
    for (uint32_t i = 0; i < REQUESTS_MAX; i++) {
        outcomes[i] = OPEN;
    }
    remote = (struct remote_read){.from = OTHER};
    remote_outcome = OPEN;
    remote_index = 0;
    core_number = 0;
    is_core_full = false;
    asked = (struct client_list){0};
    questions = 0;
    post_status = RK_OK;
    leaders_index = 0;
    is_pausing = false;
    has_lease = false;
}

static void teardown(void)
{
    reads_stop(&reads, &context, NULL);
    ck_assert(reads.batches.first == NULL);
}

static void follow(void)
{
    context.view.role = RAFT_FOLLOWER;
    context.view.leader = OTHER;
}

static void turn(void)
{
    reads_turn(&reads, &context, NULL);
    reads_applied(&reads, &context);
}

/* A client's read that comes in now. */
static void ask(uint32_t i)
{
    requests[i] =
        (struct client_request){.kind = CLIENT_READ, .give_up_ms = context.now_ms + PATIENCE_MS};
    reads_ask(&reads, &requests[i]);
}

/* Another node's question that comes in now. */
static void receive(void)
{
    static char exchange;

    reads_received(&reads, (struct http_exchange *)(void *)&exchange, NULL);
}

static void confirm(uint64_t number, raft_index read_index)
{
    static struct raft_outputs outputs; /* too large for the stack */

    outputs.reads_count = 1;
    outputs.reads[0] = number;
    outputs.read_indexes[0] = read_index;
    reads_confirmed(&reads, &context, &outputs, NULL);
}

/* The newest question comes back. */
static void leader_answers(raft_index read_index)
{
    leaders_index = read_index;
    reads_answered(&reads, &asked, NULL, NULL);
    ck_assert_uint_eq(asked.count, 0);
}

START_TEST(read_is_served_when_its_index_is_confirmed_and_applied)
{
    ask(0);
    turn();
    ck_assert_int_eq(outcomes[0], OPEN);
    confirm(core_number, 6);
    turn();
    ck_assert_int_eq(outcomes[0], OPEN);
    context.last_applied = 6;
    turn();
    ck_assert_int_eq(outcomes[0], RK_OK);
    ck_assert(reads_are_idle(&reads));
}
END_TEST

/* Pitfall 98: a read that comes while a round is under way gets one of its own. */
START_TEST(reads_that_wait_together_share_a_round_and_later_ones_do_not)
{
    ask(0);
    ask(1);
    turn();
    const uint64_t first = core_number;
    ask(2);
    turn();
    ck_assert_uint_eq(core_number, first + 1);
    confirm(first, 5);
    turn();
    ck_assert_int_eq(outcomes[0], RK_OK);
    ck_assert_int_eq(outcomes[1], RK_OK);
    ck_assert_int_eq(outcomes[2], OPEN);
}
END_TEST

START_TEST(reads_that_the_core_has_no_room_for_wait)
{
    is_core_full = true;
    ask(0);
    receive();
    turn();
    is_core_full = false;
    turn();
    confirm(core_number, 5);
    turn();
    ck_assert_int_eq(outcomes[0], RK_OK);
    ck_assert_int_eq(remote_outcome, RK_OK);
}
END_TEST

START_TEST(other_nodes_question_is_answered_when_its_round_is_confirmed)
{
    receive();
    turn();
    ck_assert_int_eq(remote_outcome, OPEN);
    confirm(core_number, 9); /* whoever asks applies that far itself */
    ck_assert_int_eq(remote_outcome, RK_OK);
    ck_assert_uint_eq(remote_index, 9);
}
END_TEST

START_TEST(question_to_who_does_not_lead_is_refused)
{
    follow();
    receive();
    turn();
    ck_assert_int_eq(remote_outcome, RK_NOT_LEADER);
}
END_TEST

START_TEST(follower_asks_one_question_for_all_that_wait)
{
    follow();
    ask(0);
    ask(1);
    turn();
    ck_assert_uint_eq(questions, 1);
    leader_answers(6);
    turn();
    ck_assert_int_eq(outcomes[0], OPEN);
    context.last_applied = 6;
    turn();
    ck_assert_int_eq(outcomes[0], RK_OK);
    ck_assert_int_eq(outcomes[1], RK_OK);
}
END_TEST

START_TEST(questions_under_way_are_bounded)
{
    follow();
    for (uint32_t i = 0; i <= NODE_READ_INDEX_MAX; i++) {
        ask(i);
        turn();
    }
    ck_assert_uint_eq(questions, NODE_READ_INDEX_MAX);
    leader_answers(5);
    turn();
    ck_assert_uint_eq(questions, NODE_READ_INDEX_MAX + 1);
    leader_answers(5);
    leader_answers(5);
}
END_TEST

/* In its old place: who came first gives up first. */
START_TEST(question_without_an_answer_is_asked_again_after_a_pause)
{
    follow();
    ask(0);
    turn();
    ask(1);
    leader_answers(0);
    ck_assert_ptr_eq(reads.waiting.first, &requests[0]);
    turn();
    ck_assert_uint_eq(questions, 1);
    ck_assert_uint_eq(reads_deadline_ms(&reads, NULL), node_retry_deadline_ms(NULL));
    is_pausing = false;
    turn();
    ck_assert_uint_eq(questions, 2);
    leader_answers(5);
    turn();
    ck_assert_int_eq(outcomes[0], RK_OK);
}
END_TEST

START_TEST(question_that_cannot_be_sent_leaves_all_waiting)
{
    follow();
    post_status = RK_BUSY;
    ask(0);
    turn();
    ck_assert_int_eq(outcomes[0], OPEN);
    ck_assert_uint_eq(reads.in_flight, 0);
    ck_assert_uint_eq(reads.waiting.count, 1);
}
END_TEST

START_TEST(read_without_a_leader_ends_at_its_time)
{
    follow();
    context.view.leader = 0;
    ask(0);
    ck_assert_uint_eq(reads_deadline_ms(&reads, NULL), START_MS + PATIENCE_MS);
    context.now_ms += PATIENCE_MS - 1;
    turn();
    ck_assert_int_eq(outcomes[0], OPEN);
    context.now_ms++;
    turn();
    ck_assert_int_eq(outcomes[0], RK_NO_LEADER);
}
END_TEST

/* The round of one is never confirmed, the other waits for this node alone. */
START_TEST(read_under_way_ends_by_saying_what_it_waited_for)
{
    const bool is_confirmed = _i == 1;

    ask(0);
    turn();
    if (is_confirmed) {
        confirm(core_number, 6);
    }
    context.now_ms += PATIENCE_MS;
    ck_assert_uint_le(reads_deadline_ms(&reads, NULL), context.now_ms);
    turn();
    ck_assert_int_eq(outcomes[0], is_confirmed ? RK_LAGGING : RK_NO_LEADER);
}
END_TEST

START_TEST(lease_serves_at_once_all_but_strict_reads)
{
    options.lease_reads = true;
    has_lease = true;
    ask(0);
    ask(1);
    requests[1].is_strict = true;
    turn();
    ck_assert_int_eq(outcomes[0], RK_OK);
    ck_assert_int_eq(outcomes[1], OPEN);
    has_lease = false;
    ask(2);
    turn();
    ck_assert_int_eq(outcomes[2], OPEN);
}
END_TEST

START_TEST(lost_leadership_keeps_what_is_confirmed_and_asks_again_for_the_rest)
{
    ask(0);
    turn();
    confirm(core_number, 6);
    ask(1);
    receive();
    turn();
    ask(2);
    follow();
    reads_retry(&reads, &context, NULL);
    ck_assert_int_eq(remote_outcome, RK_NOT_LEADER);
    ck_assert_ptr_eq(reads.waiting.first, &requests[1]);
    ck_assert_ptr_eq(reads.waiting.last, &requests[2]);
    context.last_applied = 6;
    turn();
    ck_assert_int_eq(outcomes[0], RK_OK);
    leader_answers(6);
}
END_TEST

START_TEST(stop_ends_every_read)
{
    ask(0);
    turn();
    confirm(core_number, 6);
    ask(1);
    receive();
    turn();
    ask(2);
    reads_stop(&reads, &context, NULL);
    for (uint32_t i = 0; i < 3; i++) {
        ck_assert_int_eq(outcomes[i], RK_NO_LEADER);
    }
    ck_assert_int_eq(remote_outcome, RK_NOT_LEADER);
    ck_assert(reads_are_idle(&reads));
}
END_TEST

TEST_SUITE(reads)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, read_is_served_when_its_index_is_confirmed_and_applied);
    tcase_add_test(tcase, reads_that_wait_together_share_a_round_and_later_ones_do_not);
    tcase_add_test(tcase, reads_that_the_core_has_no_room_for_wait);
    tcase_add_test(tcase, other_nodes_question_is_answered_when_its_round_is_confirmed);
    tcase_add_test(tcase, question_to_who_does_not_lead_is_refused);
    tcase_add_test(tcase, follower_asks_one_question_for_all_that_wait);
    tcase_add_test(tcase, questions_under_way_are_bounded);
    tcase_add_test(tcase, question_without_an_answer_is_asked_again_after_a_pause);
    tcase_add_test(tcase, question_that_cannot_be_sent_leaves_all_waiting);
    tcase_add_test(tcase, read_without_a_leader_ends_at_its_time);
    tcase_add_loop_test(tcase, read_under_way_ends_by_saying_what_it_waited_for, 0, 2);
    tcase_add_test(tcase, lease_serves_at_once_all_but_strict_reads);
    tcase_add_test(tcase, lost_leadership_keeps_what_is_confirmed_and_asks_again_for_the_rest);
    tcase_add_test(tcase, stop_ends_every_read);
}
