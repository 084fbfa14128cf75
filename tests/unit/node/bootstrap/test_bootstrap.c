/* The state that a node keeps for a change of its ID, and the reason that a moved node reports. */
#include "node/bootstrap/bootstrap.h"

#include <check.h>
#include <string.h>

#include "support/run.h"

/* bootstrap_keep() must make a deep copy, because the original is freed when startup ends. */
START_TEST(restored_state_is_copied_with_its_runs)
{
    struct bootstrap bootstrap = {.restored = NULL};
    struct raft_trail_run runs[2] = {{.first_index = 1, .term = 1}, {.first_index = 5, .term = 3}};
    struct raft_restored restored = {
        .last = {.term = 3, .index = 9}, .runs = runs, .runs_count = 2};

    bootstrap_keep(&bootstrap, &restored);
    memset(runs, 0, sizeof(runs));
    restored.last.index = 0;
    ck_assert_uint_eq(bootstrap.restored->last.index, 9);
    ck_assert_uint_eq(bootstrap.restored->runs[1].first_index, 5);
    bootstrap_close(&bootstrap);
}
END_TEST

START_TEST(restored_state_without_entries_is_copied)
{
    struct bootstrap bootstrap = {.restored = NULL};

    bootstrap_keep(&bootstrap, &(struct raft_restored){.hard_state = {.term = 4}});
    ck_assert_uint_eq(bootstrap.restored->hard_state.term, 4);
    bootstrap_close(&bootstrap);
}
END_TEST

START_TEST(moved_node_names_the_command_to_run)
{
    static const struct options options = {.peer_advertise = "new:8301"};
    static struct node_context context = {.options = &options};
    static struct node_identity identity;
    struct bootstrap bootstrap = {.context = &context, .identity = &identity};

    bootstrap_refuse_moved(&bootstrap, &(struct member){.name = "n1", .peer_address = "old:8301"});
    ck_assert_int_eq(context.standing, STANDING_REFUSED);
    ck_assert_ptr_nonnull(strstr(identity.refused_reason, "at peer address old:8301"));
    ck_assert_ptr_nonnull(strstr(identity.refused_reason, "`raftkv member update n1 new:8301`"));
}
END_TEST

TEST_SUITE(bootstrap)
{
    tcase_add_test(tcase, restored_state_is_copied_with_its_runs);
    tcase_add_test(tcase, restored_state_without_entries_is_copied);
    tcase_add_test(tcase, moved_node_names_the_command_to_run);
}
