/* Tests of the predicates on the node context. */
#include "base/feature_levels.h"
#include "node/common/context.h"
#include "support/sm_commands.h"

#include <check.h>

#include "support/run.h"

enum { SELF = 1, OTHER = 2, TERM = 3 };

static const struct raft_entry_id applied = {.term = TERM, .index = 10};
static const struct raft_entry_id proposed = {.term = TERM, .index = 11};
static struct node_context context;

static void setup(void)
{
    context = (struct node_context){
        .id = SELF,
        .membership = {.members_count = 3},
        .view = {.role = RAFT_LEADER,
                 .leader = SELF,
                 .hard_state = {.term = TERM},
                 .is_term_committed = true},
        .sm = sm_new(),
        .last_applied = 10,
    };
    (void)sm_do(context.sm, 1,
                &(struct sm_command){.type = SM_COMMAND_FEATURE_LEVEL,
                                     .feature_level.level = RK_FEATURE_LEVEL_MIN});
}

static void teardown(void)
{
    sm_free(context.sm);
}

START_TEST(node_without_a_configuration_does_not_count_as_leader)
{
    ck_assert(context_is_leader(&context));
    ck_assert(!context_has_leader(&context));
    context.membership.members_count = 0; /* the first entry does not exist yet */
    ck_assert(!context_is_leader(&context));
}
END_TEST

START_TEST(leader_proposes_once_its_previous_entry_is_applied)
{
    ck_assert(context_may_propose(&context, applied));
    ck_assert(!context_may_propose(&context, proposed));
    context.last_applied++;
    ck_assert(context_may_propose(&context, proposed));
}
END_TEST

/* The entry may have been truncated, and would then never be applied. */
START_TEST(entry_of_a_former_term_is_not_waited_for)
{
    context.view.hard_state.term++;
    ck_assert(context_may_propose(&context, proposed));
}
END_TEST

START_TEST(nothing_is_proposed_while_leadership_is_uncertain)
{
    context.is_handing_over = true;
    ck_assert(!context_may_propose(&context, applied));
    context.is_handing_over = false;
    context.view.is_term_committed = false;
    ck_assert(!context_may_propose(&context, applied));
    context.view.is_term_committed = true;
    context.view.role = RAFT_FOLLOWER;
    context.view.leader = OTHER;
    ck_assert(context_has_leader(&context));
    ck_assert(!context_may_propose(&context, applied));
}
END_TEST

TEST_SUITE(context)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, node_without_a_configuration_does_not_count_as_leader);
    tcase_add_test(tcase, leader_proposes_once_its_previous_entry_is_applied);
    tcase_add_test(tcase, entry_of_a_former_term_is_not_waited_for);
    tcase_add_test(tcase, nothing_is_proposed_while_leadership_is_uncertain);
}
