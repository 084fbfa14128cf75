/* What may be written while members of several versions are there; who they are is played here. */
#include "node/propose/feature.h"

#include <check.h>
#include <string.h>

#include "base/frame.h"
#include "support/run.h"

enum { TERM = 1, TIMEOUT_MS = 400, HEAR_MS = 2 * TIMEOUT_MS, N1 = 1, N2, N3 };

static struct options options;
static struct node_context context;
static struct node_feature feature;
static uint32_t cluster_level;
static uint32_t levels[N3 + 1]; /* 0: it does not answer */
static uint32_t raised;         /* the level that was proposed last; 0: none */
static bool is_refusing;

static enum rk_status gate(const struct sm_command *command)
{
    struct rk_buf encoded;

    rk_buf_init(&encoded, 4096);
    sm_command_encode(command, &encoded);
    const enum rk_status status =
        feature_gate(&feature, &context, cluster_level, rk_buf_bytes(&encoded), NULL);
    rk_buf_done(&encoded);
    return status;
}

/* As in the node, what it proposes comes to the gate, too. */
struct raft_entry_id node_propose_own(struct node *node, const struct sm_command *command)
{
    ck_assert_ptr_null(node);
    ck_assert_int_eq(command->type, SM_COMMAND_FEATURE_LEVEL);
    ck_assert_int_eq(gate(command), RK_OK);
    raised = command->feature_level.level;
    return (struct raft_entry_id){.term = TERM,
                                  .index = is_refusing ? 0 : context.last_applied + 1};
}

uint32_t node_member_level(struct node *node, raft_node_id id)
{
    ck_assert_ptr_null(node);
    return levels[id];
}

/* Of the second level. */
static const struct sm_command what_is_new = {.type = SM_COMMAND_FEATURE_LEVEL,
                                              .feature_level.level = 2};

static void setup(void)
{
    options = (struct options){.feature_level_max = 2, .election_timeout_ms = TIMEOUT_MS};
    context = (struct node_context){
        .options = &options,
        .id = N1,
        .now_ms = 1000,
        .led_since_ms = 1000,
        .last_applied = 5,
        .view = {.role = RAFT_LEADER, .leader = N1, .hard_state = {.term = TERM}},
        .membership = {.members_count = 3,
                       .members = {{.id = N1, .name = "n1"},
                                   {.id = N2, .name = "n2"},
                                   {.id = N3, .name = "n3", .is_learner = true}}},
    };
    feature = (struct node_feature){.is_raising = false};
    cluster_level = 1;
    levels[N2] = 2;
    levels[N3] = 2;
}

START_TEST(what_all_versions_read_needs_nobodys_word)
{
    levels[N2] = 0;
    ck_assert_int_eq(gate(&(struct sm_command){.type = SM_COMMAND_KV_DELETE_PREFIX}), RK_OK);
    ck_assert_uint_eq(raised, 0);
}
END_TEST

START_TEST(first_write_that_needs_more_raises_the_level_and_goes_after_it)
{
    ck_assert_int_eq(gate(&what_is_new), RK_NOT_LEADER);
    ck_assert_uint_eq(raised, 2);
    raised = 0;
    ck_assert_int_eq(gate(&what_is_new), RK_NOT_LEADER);
    ck_assert_uint_eq(raised, 0); /* it is under way */
    context.last_applied++;
    cluster_level = 2;
    ck_assert_int_eq(gate(&what_is_new), RK_OK);
}
END_TEST

START_TEST(raise_that_was_not_taken_is_proposed_again)
{
    is_refusing = true;
    ck_assert_int_eq(gate(&what_is_new), RK_NOT_LEADER);
    raised = 0;
    ck_assert_int_eq(gate(&what_is_new), RK_NOT_LEADER);
    ck_assert_uint_eq(raised, 2);
}
END_TEST

/* A learner becomes a voter, and reads the log until then. */
START_TEST(learner_that_is_too_old_is_in_the_way_and_named)
{
    levels[N3] = 1;
    ck_assert_int_eq(gate(&what_is_new), RK_BEHIND);
    ck_assert_str_eq(feature.reason, "member \"n3\" is too old to read this: feature level 2 is "
                                     "needed, it has 1");
    ck_assert_uint_eq(raised, 0);
}
END_TEST

START_TEST(leader_that_is_held_back_is_in_the_way_itself)
{
    options.feature_level_max = 1;
    ck_assert_int_eq(gate(&what_is_new), RK_BEHIND);
    ck_assert_ptr_nonnull(strstr(feature.reason, "\"n1\""));
}
END_TEST

/* A new leader has not heard everybody yet; who is away cannot say what it reads. */
START_TEST(silent_member_is_waited_for_and_then_named)
{
    levels[N2] = 0;
    context.now_ms += HEAR_MS - 1;
    ck_assert_int_eq(gate(&what_is_new), RK_NOT_LEADER);
    context.now_ms += 1;
    ck_assert_int_eq(gate(&what_is_new), RK_BEHIND);
    ck_assert_str_eq(feature.reason,
                     "member \"n2\" has not said that it can read this (feature level 2)");
}
END_TEST

/* It is no use to wait for the other. */
START_TEST(member_that_is_too_old_is_named_before_one_that_is_silent)
{
    levels[N2] = 0;
    levels[N3] = 1;
    ck_assert_int_eq(gate(&what_is_new), RK_BEHIND);
    ck_assert_ptr_nonnull(strstr(feature.reason, "\"n3\""));
}
END_TEST

static bool may_forward(uint32_t leader_level)
{
    struct rk_buf encoded;

    rk_buf_init(&encoded, 4096);
    sm_command_encode(&what_is_new, &encoded);
    const bool may = feature_may_forward(&feature, &context, leader_level, rk_buf_bytes(&encoded));
    rk_buf_done(&encoded);
    return may;
}

START_TEST(what_the_leader_cannot_read_is_not_passed_on_to_it)
{
    context.view.leader = N2;
    ck_assert(may_forward(2));
    ck_assert(may_forward(0)); /* it has not said: the leader looks itself */
    ck_assert(!may_forward(1));
    ck_assert_ptr_nonnull(strstr(feature.reason, "\"n2\""));
    context.view.leader = 0;
    ck_assert(may_forward(1));
}
END_TEST

static uint32_t above(enum raft_entry_type type, const struct sm_command *command)
{
    struct rk_buf frame;

    rk_buf_init(&frame, 4096);
    const size_t begin = rk_frame_begin(&frame, (uint8_t)type);
    sm_command_encode(command, &frame);
    rk_frame_end(&frame, begin);
    const struct raft_entry entry = {.type = type, .frame = rk_buf_bytes(&frame)};
    const uint32_t level = feature_above(&context, &entry);
    rk_buf_done(&frame);
    return level;
}

/* A raise needs what it raises to, also where its own encoding could be read. */
START_TEST(entry_that_is_not_to_be_read_here_is_told_by_its_level)
{
    const struct sm_command raise = {.type = SM_COMMAND_FEATURE_LEVEL, .feature_level.level = 9};

    ck_assert_uint_eq(above(RAFT_ENTRY_COMMAND, &what_is_new), 0);
    ck_assert_uint_eq(above(RAFT_ENTRY_COMMAND, &raise), 9);
    ck_assert_uint_eq(above(RAFT_ENTRY_NOOP, &raise), 0);
    options.feature_level_max = 1;
    ck_assert_uint_eq(above(RAFT_ENTRY_COMMAND, &what_is_new), 2);
}
END_TEST

TEST_SUITE(feature_gate)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, what_all_versions_read_needs_nobodys_word);
    tcase_add_test(tcase, first_write_that_needs_more_raises_the_level_and_goes_after_it);
    tcase_add_test(tcase, raise_that_was_not_taken_is_proposed_again);
    tcase_add_test(tcase, learner_that_is_too_old_is_in_the_way_and_named);
    tcase_add_test(tcase, leader_that_is_held_back_is_in_the_way_itself);
    tcase_add_test(tcase, silent_member_is_waited_for_and_then_named);
    tcase_add_test(tcase, member_that_is_too_old_is_named_before_one_that_is_silent);
    tcase_add_test(tcase, what_the_leader_cannot_read_is_not_passed_on_to_it);
    tcase_add_test(tcase, entry_that_is_not_to_be_read_here_is_told_by_its_level);
}
