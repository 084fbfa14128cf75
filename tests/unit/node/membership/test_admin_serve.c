/* What the leader does of what an administrator asks for, and when that is over. */
#include "node/membership/admin_serve.h"

#include <check.h>
#include <string.h>

#include "node/consensus/step.h"
#include "node/membership/admin_job.h"
#include "node/peer/member_facts.h"
#include "node/peer/peers.h"
#include "node/request/propose.h"
#include "support/run.h"

enum { SELF = 1, OTHER = 2, THIRD = 3, TERM = 4, TIMEOUT_MS = 400, START_MS = 1000, OPEN = -1 };

static struct options options = {.election_timeout_ms = TIMEOUT_MS};
static struct node_context context;
static struct admin_serve serve;
static struct admin_request asked;
static struct api_call call = {.admin = &asked};
static struct admin_job jobs[2];
static int ends[2]; /* OPEN, or the status of its one end */
static struct peer other;
static bool is_other_silent;
static enum rk_status step_status;
static raft_node_id heir; /* of the last transfer */
static enum rk_status propose_status;
static struct membership proposed;

/* -- what the part asks of the others -- */

void admin_job_finish(struct admin_job *job, enum rk_status status, struct node *node)
{
    (void)node;
    ck_assert_int_eq(ends[job - jobs], OPEN);
    ends[job - jobs] = (int)status;
}

void admin_job_refuse(struct admin_job *job, enum admin_refusal refusal, struct node *node)
{
    job->outcome.refusal = refusal;
    admin_job_finish(job, RK_OK, node);
}

bool member_answers(const struct node_context *ours, raft_node_id id, const struct node *node)
{
    (void)ours;
    (void)node;
    return id != OTHER || !is_other_silent;
}

void member_facts_make(const struct node_context *ours, struct member_facts *ret, struct node *node)
{
    (void)node;
    *ret = (struct member_facts){
        .config_index = ours->membership_index,
        .is_config_committed = true,
        .members = {{.is_alive = true, .may_vote = true},
                    {.is_alive = true, .may_vote = true},
                    {.is_alive = true, .may_vote = true}},
    };
}

struct peer *node_peer(struct node *node, raft_node_id id)
{
    (void)node;
    return id == OTHER ? &other : NULL;
}

enum rk_status node_step(struct node *node, const struct raft_event *event)
{
    (void)node;
    ck_assert_int_eq(event->type, RAFT_EVENT_TRANSFER);
    heir = event->peer;
    return step_status;
}

/* As the node does it: what is proposed is the latest at once. */
enum rk_status node_propose_membership(struct node *node, const struct membership *membership)
{
    (void)node;
    if (propose_status == RK_OK) {
        proposed = *membership;
        context.membership = *membership;
        context.membership_index++;
        context.view.is_config_committed = false;
    }
    return propose_status;
}

/* -- */

/* A leader of three voters, each called by its number. */
static void setup(void)
{
    context = (struct node_context){
        .options = &options,
        .now_ms = START_MS,
        .id = SELF,
        .membership = {.members_count = 3,
                       .members = {{.id = SELF, .name = "n1", .is_voter = true},
                                   {.id = OTHER, .name = "n2", .is_voter = true},
                                   {.id = THIRD, .name = "n3", .is_voter = true}}},
        .membership_index = 10,
        .view = {.role = RAFT_LEADER,
                 .leader = SELF,
                 .hard_state = {.term = TERM},
                 .is_config_committed = true},
    };
    serve = (struct admin_serve){.change = NULL};
    for (uint32_t i = 0; i < 2; i++) {
        jobs[i] = (struct admin_job){.call = &call};
        ends[i] = OPEN;
    }
    other = (struct peer){.id = OTHER};
    is_other_silent = false;
    step_status = RK_OK;
    heir = SELF;
    propose_status = RK_OK;
}

static void begin(uint32_t i, enum admin_type type, const char *who)
{
    asked = (struct admin_request){.type = type, .items_count = who[0] != '\0' ? 1 : 0};
    memcpy(asked.items[0].who, who, strlen(who));
    admin_serve_begin(&serve, &context, &jobs[i], NULL);
}

static void turn(void)
{
    admin_serve_turn(&serve, &context, NULL);
}

static void expect_refusal(uint32_t i, enum admin_refusal refusal)
{
    ck_assert_int_eq(ends[i], RK_OK);
    ck_assert_int_eq(jobs[i].outcome.refusal, refusal);
}

START_TEST(look_is_answered_at_once)
{
    begin(0, ADMIN_LOOK, "");
    expect_refusal(0, ADMIN_ALLOWED);
    ck_assert(admin_serve_is_idle(&serve));
}
END_TEST

START_TEST(change_is_over_when_no_old_half_is_left)
{
    begin(0, ADMIN_REMOVE, "n3");
    ck_assert(proposed.is_joint);
    turn();
    ck_assert_int_eq(ends[0], OPEN);
    context.view.is_config_committed = true;
    turn();
    ck_assert_int_eq(ends[0], OPEN);
    context.membership.is_joint = false;
    context.membership_index = 12;
    turn();
    expect_refusal(0, ADMIN_ALLOWED);
    ck_assert_uint_eq(jobs[0].outcome.index, 12);
    ck_assert(admin_serve_is_idle(&serve));
}
END_TEST

/* A leader that removed itself may say that it is done, as long as nobody else has written there since. */
START_TEST(change_whose_leader_is_gone_is_over_only_in_its_term)
{
    const bool is_own_term = _i == 1;

    begin(0, ADMIN_REMOVE, "n1");
    context.membership.is_joint = false;
    context.view.is_config_committed = true;
    context.view.role = RAFT_FOLLOWER;
    context.view.hard_state.term += is_own_term ? 0 : 1;
    turn();
    ck_assert_int_eq(ends[0], is_own_term ? RK_OK : RK_UNKNOWN);
}
END_TEST

START_TEST(change_that_is_not_possible_is_refused)
{
    begin(0, ADMIN_REMOVE, "n9");
    expect_refusal(0, ADMIN_UNKNOWN_NODE);
    propose_status = RK_BUSY;
    begin(1, ADMIN_REMOVE, "n3");
    expect_refusal(1, ADMIN_IN_FLIGHT);
    ck_assert(admin_serve_is_idle(&serve));
}
END_TEST

START_TEST(second_of_its_kind_is_refused_while_the_first_goes_on)
{
    const enum admin_type type = _i == 0 ? ADMIN_REMOVE : ADMIN_TRANSFER;

    begin(0, type, "n3");
    begin(1, type, "n2");
    ck_assert_int_eq(ends[0], OPEN);
    expect_refusal(1, ADMIN_IN_FLIGHT);
}
END_TEST

START_TEST(new_member_gets_an_id_that_nobody_has)
{
    asked = (struct admin_request){
        .type = ADMIN_ADD,
        .items_count = 1,
        .items = {{.name = "n4", .peer_address = "10.0.0.4:8301", .stays_learner = true}}};
    admin_serve_begin(&serve, &context, &jobs[0], NULL);
    ck_assert_uint_eq(proposed.members_count, 4);
    ck_assert_uint_ne(asked.items[0].id, 0);
    ck_assert_ptr_nonnull(membership_by_id(&proposed, asked.items[0].id));
}
END_TEST

START_TEST(transfer_is_over_when_that_member_leads)
{
    begin(0, ADMIN_TRANSFER, "n2");
    ck_assert_uint_eq(heir, OTHER);
    context.view.role = RAFT_FOLLOWER;
    context.view.leader = THIRD;
    turn();
    ck_assert_int_eq(ends[0], OPEN);
    context.view.leader = OTHER;
    turn();
    expect_refusal(0, ADMIN_ALLOWED);
}
END_TEST

START_TEST(transfer_to_whoever_is_best_is_over_when_any_other_leads)
{
    begin(0, ADMIN_TRANSFER, "");
    ck_assert_uint_eq(heir, 0);
    context.view.leader = THIRD;
    turn();
    expect_refusal(0, ADMIN_ALLOWED);
}
END_TEST

START_TEST(transfer_that_nobody_takes_fails_at_its_time)
{
    begin(0, ADMIN_TRANSFER, "n2");
    ck_assert_uint_eq(admin_serve_deadline_ms(&serve), START_MS + 2 * TIMEOUT_MS);
    context.now_ms += 2 * TIMEOUT_MS - 1;
    turn();
    ck_assert_int_eq(ends[0], OPEN);
    context.now_ms++;
    turn();
    expect_refusal(0, ADMIN_TRANSFER_FAILED);
    ck_assert_uint_eq(admin_serve_deadline_ms(&serve), UINT64_MAX);
}
END_TEST

START_TEST(transfer_to_one_who_cannot_take_it_is_refused)
{
    begin(0, ADMIN_TRANSFER, "n1"); /* it leads already */
    expect_refusal(0, ADMIN_NOT_TRANSFERABLE);
    is_other_silent = true;
    begin(1, ADMIN_TRANSFER, "n2");
    expect_refusal(1, ADMIN_NOT_TRANSFERABLE);
}
END_TEST

START_TEST(transfer_to_nobody_and_one_that_the_core_refuses_say_why)
{
    begin(0, ADMIN_TRANSFER, "n9");
    expect_refusal(0, ADMIN_UNKNOWN_NODE);
    ck_assert_str_eq(jobs[0].outcome.who, "n9");
    step_status = RK_BUSY;
    begin(1, ADMIN_TRANSFER, "n2");
    expect_refusal(1, ADMIN_IN_FLIGHT);
}
END_TEST

START_TEST(repair_is_for_a_member_that_differs_and_answers)
{
    begin(0, ADMIN_REPAIR, "n2");
    expect_refusal(0, ADMIN_DOES_NOT_DIFFER);
    other.differs = 5;
    begin(1, ADMIN_REPAIR, "n2");
    expect_refusal(1, ADMIN_ALLOWED);
    ck_assert(other.is_repair_wanted);
    ck_assert_uint_eq(jobs[1].outcome.index, context.membership_index);
}
END_TEST

START_TEST(repair_of_who_is_silent_or_unknown_is_refused)
{
    other.differs = 5;
    is_other_silent = true;
    begin(0, ADMIN_REPAIR, "n2");
    expect_refusal(0, ADMIN_DOES_NOT_DIFFER);
    ck_assert(!other.is_repair_wanted);
    begin(1, ADMIN_REPAIR, "n9");
    expect_refusal(1, ADMIN_UNKNOWN_NODE);
}
END_TEST

START_TEST(stop_leaves_the_outcome_open)
{
    begin(0, ADMIN_REMOVE, "n3");
    begin(1, ADMIN_TRANSFER, "n2");
    admin_serve_stop(&serve, NULL);
    ck_assert_int_eq(ends[0], RK_UNKNOWN);
    ck_assert_int_eq(ends[1], RK_UNKNOWN);
    ck_assert(admin_serve_is_idle(&serve));
}
END_TEST

TEST_SUITE(admin_serve)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, look_is_answered_at_once);
    tcase_add_test(tcase, change_is_over_when_no_old_half_is_left);
    tcase_add_loop_test(tcase, change_whose_leader_is_gone_is_over_only_in_its_term, 0, 2);
    tcase_add_test(tcase, change_that_is_not_possible_is_refused);
    tcase_add_loop_test(tcase, second_of_its_kind_is_refused_while_the_first_goes_on, 0, 2);
    tcase_add_test(tcase, new_member_gets_an_id_that_nobody_has);
    tcase_add_test(tcase, transfer_is_over_when_that_member_leads);
    tcase_add_test(tcase, transfer_to_whoever_is_best_is_over_when_any_other_leads);
    tcase_add_test(tcase, transfer_that_nobody_takes_fails_at_its_time);
    tcase_add_test(tcase, transfer_to_one_who_cannot_take_it_is_refused);
    tcase_add_test(tcase, transfer_to_nobody_and_one_that_the_core_refuses_say_why);
    tcase_add_test(tcase, repair_is_for_a_member_that_differs_and_answers);
    tcase_add_test(tcase, repair_of_who_is_silent_or_unknown_is_refused);
    tcase_add_test(tcase, stop_leaves_the_outcome_open);
}
