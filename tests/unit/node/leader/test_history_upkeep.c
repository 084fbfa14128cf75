/* When the leader enables and trims the key history, and what it does with annotated writes. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/feature_levels.h"
#include "statemachine/versions/versions.h"
#include "storage/files.h"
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

static void report_levels(uint32_t level_of_n3)
{
    acknowledge("n2");
    acknowledge("n3");
    fixture_peer("n2")->feature_level = SM_VERSIONS_LEVEL;
    fixture_peer("n3")->feature_level = level_of_n3;
}

static void start_new_cluster(uint32_t level_of_n3)
{
    report_levels(level_of_n3);
    context->is_new_cluster = true;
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
    start_new_cluster(SM_VERSIONS_LEVEL);
    ck_assert_int_eq(put(1, 1), RK_NOT_LEADER);
    commit();
    (void)settle();
    ck_assert_int_eq(put(1, 1), RK_OK);
    ck_assert_uint_eq(usage().count, 1);
    ck_assert_uint_eq(settle(), 0);
    ck_assert_uint_eq(history_upkeep_deadline_ms(&fixture.node->history_upkeep), UINT64_MAX);
}
END_TEST

/* n3 is absent at first, so the leader waits for it before it chooses a level. */
START_TEST(new_cluster_starts_at_the_highest_common_level)
{
    start_new_cluster(0);
    fixture_peer("n2")->feature_level = RK_FEATURE_LEVEL_MAX;
    ck_assert_uint_eq(settle(), 0);
    fixture_peer("n3")->feature_level = (uint32_t)_i;
    ck_assert_uint_eq(settle(), 2);
    ck_assert_uint_eq(sm_feature_level(context->sm), (uint32_t)_i);
    ck_assert(sm_view(context->sm).versions.state.is_enabled);
}
END_TEST

/* A leader of 0.8.0 has chosen the level, and was upgraded before it enabled history. */
START_TEST(new_cluster_keeps_the_level_that_an_earlier_leader_chose)
{
    const struct sm_command trim = {.type = SM_COMMAND_VERSIONS_TRIM};

    report_levels(RK_FEATURE_LEVEL_MAX);
    fixture_peer("n2")->feature_level = RK_FEATURE_LEVEL_MAX;
    (void)proposals_add_own(proposals, &trim); /* raises the level */
    commit();
    context->is_new_cluster = true;
    (void)settle();
    ck_assert(sm_view(context->sm).versions.state.is_enabled);
    ck_assert_uint_eq(sm_feature_level(context->sm), HISTORY_LEVEL_MAX);
}
END_TEST

/* Discards what the module has in memory, as a restart does. */
static void reopen(const char *marker_path)
{
    history_upkeep_open(&fixture.node->history_upkeep, proposals, &fixture.node->log.time,
                        marker_path);
}

/* The node restarts before the feature level is raised, or between that and the entry that enables history. */
START_TEST(new_cluster_enables_history_after_a_restart)
{
    char directory[] = "/tmp/raftkv-test-XXXXXX";
    char marker_path[64];

    ck_assert_ptr_nonnull(mkdtemp(directory));
    (void)snprintf(marker_path, sizeof(marker_path), "%s/new-cluster", directory);
    reopen(marker_path);
    start_new_cluster(_i == 0 ? 0 : SM_VERSIONS_LEVEL);
    commit();
    ck_assert(!sm_view(context->sm).versions.state.is_enabled);

    reopen(marker_path);
    report_levels(SM_VERSIONS_LEVEL);
    (void)settle();
    ck_assert(sm_view(context->sm).versions.state.is_enabled);
    ck_assert(!files_exists(marker_path));
    ck_assert_int_eq(rmdir(directory), 0);
}
END_TEST

/* In the second case an earlier leader has chosen level 2, because of an older member that is upgraded by now. */
START_TEST(new_cluster_enables_history_unless_a_leader_chose_a_lower_level)
{
    const struct sm_command raise = {.type = SM_COMMAND_FEATURE_LEVEL, .feature_level.level = 2};

    report_levels(SM_VERSIONS_LEVEL);
    context->is_new_cluster = _i == 0;
    (void)proposals_add_own(proposals, &raise);
    commit();
    context->is_new_cluster = true;
    (void)settle();
    ck_assert_int_eq(sm_view(context->sm).versions.state.is_enabled, _i == 0);
}
END_TEST

/* An older version, which does not remove the marker, has run the cluster since it was bootstrapped. A client writes
 * before the restarted leader has applied the entries of that version. */
START_TEST(outdated_marker_does_not_raise_the_level_before_the_log_is_applied)
{
    const struct sm_command raise = {.type = SM_COMMAND_FEATURE_LEVEL, .feature_level.level = 2};
    const raft_index last = context->view.last.index;

    report_levels(SM_VERSIONS_LEVEL);
    context->is_new_cluster = true;
    context->applied_term = context->view.hard_state.term - 1;
    ck_assert_int_eq(add_command(&raise), RK_NOT_LEADER);
    ck_assert_uint_eq(context->view.last.index, last);
}
END_TEST

/* The node was absent while the cluster ran with an older member, and a snapshot took it straight to level 7. */
START_TEST(outdated_marker_does_not_enable_history_in_a_cluster_with_schemas)
{
    const struct sm_command schema = {
        .type = SM_COMMAND_SCHEMA,
        .schema = {.prefix = {(const uint8_t *)"a", 1}, .text = {(const uint8_t *)"{}", 2}}};

    report_levels(SM_VERSIONS_LEVEL);
    (void)proposals_add_own(proposals, &schema); /* raises the level */
    commit();
    commit_command(&schema);
    context->is_new_cluster = true;
    ck_assert_uint_eq(settle(), 0);
    ck_assert(!context->is_new_cluster);
}
END_TEST

/* A node that restarts with a term and no log resumes bootstrapping. A late member of an upgraded cluster does so too
 * if it stopped before its first snapshot arrived. */
START_TEST(resumed_bootstrap_without_a_marker_does_not_enable_history)
{
    report_levels(SM_VERSIONS_LEVEL);
    context->standing = STANDING_FORMING;
    history_upkeep_turn(&fixture.node->history_upkeep);
    context->standing = STANDING_MEMBER;
    ck_assert(!context->is_new_cluster);
    ck_assert_uint_eq(settle(), 0);
}
END_TEST

/* The second case is a cluster that was bootstrapped with an older member. */
START_TEST(upgraded_cluster_stays_below_level_7)
{
    if (_i == 1) {
        start_new_cluster(SM_VERSIONS_LEVEL - 1);
    }
    report_levels(SM_VERSIONS_LEVEL);
    ck_assert_uint_eq(settle(), 0);
    ck_assert_int_eq(put(1, 1), RK_OK);
    ck_assert_uint_eq(omap_total(sm_view(context->sm).kv).count, 1);
    ck_assert_uint_lt(sm_feature_level(context->sm), SM_VERSIONS_LEVEL);
}
END_TEST

START_TEST(leader_corrects_the_time_of_a_member_whose_clock_is_ahead)
{
    start_new_cluster(SM_VERSIONS_LEVEL);
    commit();
    (void)settle();
    ck_assert_int_eq(put(1, _i == 0 ? 86400000 : 500), RK_OK);
    ck_assert_uint_eq(sm_view(context->sm).versions.state.wall_ms, 1);
}
END_TEST

START_TEST(upgrade_thaws_a_history_that_is_frozen_in_the_future)
{
    start_new_cluster(SM_VERSIONS_LEVEL);
    commit();
    (void)settle();
    report_levels(SM_TIMELINE_LEVEL);
    fixture_peer("n2")->feature_level = SM_TIMELINE_LEVEL;
    ck_assert_uint_eq(settle(), 0); /* no raise without a clock fault */

    fixture_peer("n3")->feature_level = SM_EVICTION_LEVEL;
    fixture.wall_ms = 86400000;
    (void)settle();
    fixture.wall_ms = 5000;
    ck_assert_uint_eq(settle(), 0);
    ck_assert_uint_eq(sm_view(context->sm).versions.state.wall_ms, 86400000);

    report_levels(SM_TIMELINE_LEVEL);
    fixture_peer("n2")->feature_level = SM_TIMELINE_LEVEL;
    ck_assert_uint_eq(settle(), 2);
    ck_assert_uint_eq(sm_view(context->sm).versions.state.wall_ms, 5000);
}
END_TEST

START_TEST(history_gives_way_to_data_under_max_state_size)
{
    start_new_cluster(SM_VERSIONS_LEVEL);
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
    tcase_add_loop_test(tcase, new_cluster_starts_at_the_highest_common_level, SM_VERSIONS_LEVEL,
                        RK_FEATURE_LEVEL_MAX + 1);
    tcase_add_test(tcase, new_cluster_keeps_the_level_that_an_earlier_leader_chose);
    tcase_add_loop_test(tcase, new_cluster_enables_history_after_a_restart, 0, 2);
    tcase_add_loop_test(tcase, new_cluster_enables_history_unless_a_leader_chose_a_lower_level, 0,
                        2);
    tcase_add_test(tcase, outdated_marker_does_not_raise_the_level_before_the_log_is_applied);
    tcase_add_test(tcase, outdated_marker_does_not_enable_history_in_a_cluster_with_schemas);
    tcase_add_test(tcase, resumed_bootstrap_without_a_marker_does_not_enable_history);
    tcase_add_loop_test(tcase, upgraded_cluster_stays_below_level_7, 0, 2);
    tcase_add_loop_test(tcase, leader_corrects_the_time_of_a_member_whose_clock_is_ahead, 0, 2);
    tcase_add_test(tcase, upgrade_thaws_a_history_that_is_frozen_in_the_future);
    tcase_add_test(tcase, history_gives_way_to_data_under_max_state_size);
}
