/* When the leader enables and trims the key history, and what it does with annotated writes. */

#include "base/clock.h"
#include "base/feature_levels.h"
#include "statemachine/levels.h"
#include "statemachine/versions/versions.h"
#include "unit/node/propose/leader_fixture.h"

/* Runs and commits the upkeep until it has nothing to propose. Returns the number of entries. */
static uint64_t settle(void)
{
    const raft_index before = context->view.last.index;

    for (uint32_t i = 0; i < 4; i++) {
        const raft_index last = context->view.last.index;
        fixture_advance(20);
        member_clocks_on_response(&fixture.node->peers, context, fixture_peer("n2"),
                                  context->now_ms, rk_wall_ms());
        quota_turn(&proposals->quota, context, proposals->peers);
        history_upkeep_turn(&fixture.node->history_upkeep);
        if (context->view.last.index > last) {
            commit();
        }
    }
    return context->view.last.index - before;
}

/* The leader has proposed the feature level. */
static void start_new_cluster(void)
{
    fixture_set_new_cluster();
    level_raise_turn(&fixture.node->level_raise);
    history_upkeep_turn(&fixture.node->history_upkeep);
}

static enum rk_status put(uint32_t value_size, uint64_t wall_ms)
{
    static const uint8_t zeros[1000];
    const struct sm_command inner = {
        .type = SM_COMMAND_KV_PUT,
        .put = {.key = {(const uint8_t *)"k", 1}, .value = {zeros, value_size}}};
    struct rk_buf encoded;

    rk_buf_init(&encoded, RK_COMMAND_SIZE_MAX);
    sm_command_encode(&inner, &encoded);
    const enum rk_status status = add_command(
        &(struct sm_command){.type = SM_COMMAND_ANNOTATED,
                             .annotated = {.wall_ms = wall_ms, .command = rk_buf_bytes(&encoded)}});
    rk_buf_done(&encoded);
    if (status == RK_OK) {
        commit();
    }
    return status;
}

static struct sm_versions_usage usage(void)
{
    const struct sm_root root = sm_view(context->sm);

    return sm_versions_usage(&root);
}

START_TEST(new_cluster_records_its_first_write)
{
    start_new_cluster();
    ck_assert_int_eq(put(1, 1), RK_NOT_LEADER);
    commit();
    ck_assert_int_eq(put(1, 1), RK_NOT_LEADER);
    (void)settle();
    ck_assert_int_eq(put(1, 1), RK_OK);
    ck_assert_uint_eq(usage().count, 1);
    ck_assert_uint_eq(settle(), 0);
    ck_assert_uint_eq(history_upkeep_deadline_ms(&fixture.node->history_upkeep), UINT64_MAX);
}
END_TEST

/* The previous leader raised the level, and failed before it enabled history. */
START_TEST(next_leader_enables_history_in_a_new_cluster)
{
    fixture_set_new_cluster();
    fixture_set_level(RK_FEATURE_LEVEL_MAX);
    (void)settle();
    ck_assert(sm_view(context->sm).versions.state.is_enabled);
}
END_TEST

/* The old cluster has a key, or only a member in its catalog. */
START_TEST(cluster_that_began_without_history_does_not_get_it)
{
    const struct sm_command earlier[] = {
        {.type = SM_COMMAND_KV_PUT, .put.key = rk_bytes_of("password")},
        {.type = SM_COMMAND_NODE_SET,
         .node = {.name = rk_bytes_of("n1"),
                  .address = rk_bytes_of("127.0.0.1"),
                  .id = 1,
                  .term = 1,
                  .status = SM_CHECK_PASSING}}};

    fixture_set_new_cluster();
    commit_command(&earlier[_i]);
    level_raise_turn(&fixture.node->level_raise);
    commit();
    ck_assert_uint_eq(settle(), 0);
    ck_assert_int_eq(put(1, 1), RK_OK);
    ck_assert(!sm_view(context->sm).versions.state.is_enabled);
}
END_TEST

START_TEST(upgrade_thaws_a_history_that_is_frozen_in_the_future)
{
    fixture_set_level(SM_EVICTION_LEVEL);
    commit_command(&(struct sm_command){.type = SM_COMMAND_VERSIONS_CONFIG,
                                        .versions_config = {.fields = SM_VERSIONS_FIELD_ENABLED,
                                                            .is_enabled = true,
                                                            .wall_ms = 86400000}});
    fixture.wall_ms = 5000;
    ck_assert_uint_eq(settle(), 0);
    level_raise_turn(&fixture.node->level_raise);
    commit();
    ck_assert_uint_eq(settle(), 1);
    ck_assert_uint_eq(sm_view(context->sm).versions.state.wall_ms, 5000);
}
END_TEST

START_TEST(leader_corrects_the_time_of_a_member_whose_clock_is_ahead)
{
    start_new_cluster();
    commit();
    (void)settle();
    ck_assert_int_eq(put(1, _i == 0 ? 86400000 : 500), RK_OK);
    ck_assert_uint_eq(sm_view(context->sm).versions.state.wall_ms, 1);
}
END_TEST

START_TEST(history_gives_way_to_data_under_max_state_size)
{
    start_new_cluster();
    commit();
    (void)settle();
    for (uint32_t i = 0; i < 100; i++) {
        ck_assert_int_eq(put(900 + i, 1), RK_OK);
    }
    fixture.options.max_state_size = 64 << 10;
    quota_turn(&proposals->quota, context, proposals->peers);
    ck_assert_uint_gt(context->state_size, context->state_limit);
    ck_assert_int_eq(put(1000, 1), RK_OK);
    ck_assert_uint_eq(settle(), 1);
    ck_assert_uint_le(usage().size, 16 << 10);
    ck_assert_uint_gt(usage().count, 0);
}
END_TEST

TEST_SUITE(history_upkeep)
{
    tcase_add_checked_fixture(tcase, leader_open, fixture_close);
    tcase_add_test(tcase, new_cluster_records_its_first_write);
    tcase_add_test(tcase, next_leader_enables_history_in_a_new_cluster);
    tcase_add_loop_test(tcase, cluster_that_began_without_history_does_not_get_it, 0, 2);
    tcase_add_test(tcase, upgrade_thaws_a_history_that_is_frozen_in_the_future);
    tcase_add_loop_test(tcase, leader_corrects_the_time_of_a_member_whose_clock_is_ahead, 0, 2);
    tcase_add_test(tcase, history_gives_way_to_data_under_max_state_size);
}
