/* One wrong wall clock, on the leader or on another member, deletes neither tokens nor versions of keys. */
#include "base/feature_levels.h"
#include "base/le.h"
#include "statemachine/levels.h"
#include "statemachine/versions/versions.h"
#include "unit/node/propose/leader_fixture.h"

enum { NOW_MS = 100000000, HOUR_MS = 3600000, AHEAD_MS = NOW_MS + (8 * HOUR_MS), SILENT = 0 };

/* The wall clocks of the leader, n2 and n3. */
struct clocks {
    uint64_t ms[3];
};

static const struct clocks right = {{NOW_MS, NOW_MS, NOW_MS}};

/* Earlier reports become outdated. */
static void clocks_set(struct clocks clocks)
{
    fixture_advance(1000 + context->options->election_timeout_ms);
    fixture.wall_ms = clocks.ms[0];
    for (uint32_t i = 1; i < 3; i++) {
        member_clocks_on_response(&fixture.node->peers, context, fixture_peer(i == 1 ? "n2" : "n3"),
                                  context->now_ms, clocks.ms[i]);
    }
}

static void upkeep_with(struct clocks clocks)
{
    for (uint32_t i = 0; i < 3; i++) {
        clocks_set(clocks);
        token_purge_turn(&fixture.node->token_purge);
        history_upkeep_turn(&fixture.node->history_upkeep);
        commit();
    }
}

static void open_at_level(uint32_t level)
{
    leader_open_complete();
    fixture.wall_ms = NOW_MS;
    fixture_set_level(level);
}

/* -- tokens -- */

static enum rk_status token_propose(enum sm_command_type type, uint32_t number, uint64_t created_ms,
                                    uint64_t expires_ms)
{
    struct sm_command command = {.type = type, .acl.table = ACL_TOKENS};
    const uint32_t method_size = type == SM_COMMAND_ACL_LOGIN ? RK_UUID_SIZE : 0;
    uint8_t times[2][8];
    const struct acl_item token = {
        .table = ACL_TOKENS,
        .fields = {[ACL_HANDLE] = {command.acl.id.bytes, RK_UUID_SIZE},
                   [ACL_TOKEN_METHOD] = {(const uint8_t *)"m", method_size > 0},
                   [ACL_TOKEN_METHOD_ID] = {command.acl.id.bytes, method_size},
                   [ACL_TOKEN_CREATED] = {times[0], 8},
                   [ACL_TOKEN_EXPIRES] = {times[1], 8}}};
    struct rk_buf record;

    rk_le_put_u32(command.acl.id.bytes, number);
    rk_le_put_u64(times[0], created_ms);
    rk_le_put_u64(times[1], expires_ms);
    rk_buf_init(&record, ACL_RECORD_SIZE_MAX);
    acl_record_write(&token, &record);
    command.acl.record = rk_buf_bytes(&record);
    const enum rk_status status = add_command(&command);
    rk_buf_done(&record);
    return status;
}

static enum rk_status token_add(uint32_t number, uint64_t created_ms, uint64_t expires_ms)
{
    return token_propose(SM_COMMAND_ACL_SET, number, created_ms, expires_ms);
}

static uint64_t tokens_count(void)
{
    return acl_count(sm_registry(context->sm).rows, ACL_TOKENS);
}

/* Of the three tokens, one has expired, one expires in half a second, and one in an hour. */
static const struct {
    struct clocks clocks;
    uint32_t left_count;
} purges[] = {
    {{{NOW_MS, NOW_MS, NOW_MS}}, 2},        {{{NOW_MS, NOW_MS, SILENT}}, 2},
    {{{NOW_MS, AHEAD_MS, NOW_MS}}, 2},      {{{NOW_MS, 1, NOW_MS}}, 2},
    {{{NOW_MS + 1500, NOW_MS, NOW_MS}}, 2}, {{{NOW_MS, NOW_MS + 1500, NOW_MS + 1500}}, 2},
    {{{AHEAD_MS, NOW_MS, NOW_MS}}, 3},      {{{AHEAD_MS, NOW_MS, SILENT}}, 3},
    {{{AHEAD_MS, SILENT, SILENT}}, 3},      {{{NOW_MS, SILENT, SILENT}}, 3},
    {{{NOW_MS, AHEAD_MS, AHEAD_MS}}, 3},
};

START_TEST(token_is_purged_only_by_a_time_that_a_quorum_confirms)
{
    open_at_level(RK_FEATURE_LEVEL_MAX);
    clocks_set(right);
    ck_assert_int_eq(token_add(1, 1, NOW_MS - 1), RK_OK);
    ck_assert_int_eq(token_add(2, 1, NOW_MS + 500), RK_OK);
    ck_assert_int_eq(token_add(3, 1, NOW_MS + HOUR_MS), RK_OK);
    commit();

    upkeep_with(purges[_i].clocks);
    ck_assert_uint_eq(tokens_count(), purges[_i].left_count);
    upkeep_with(right);
    ck_assert_uint_eq(tokens_count(), 2);
    upkeep_with((struct clocks){{AHEAD_MS, AHEAD_MS, AHEAD_MS}});
    ck_assert_uint_eq(tokens_count(), 0);
}
END_TEST

enum { BEHIND_MS = NOW_MS - (8 * HOUR_MS), MINUTE_MS = 60000 };

static const struct {
    struct clocks clocks;
    uint64_t created_ms;
    uint64_t ttl_ms;
    enum rk_status status;
} issues[] = {
    /* from the wrong clock */
    {{{NOW_MS, BEHIND_MS, NOW_MS}}, BEHIND_MS - 5000, HOUR_MS, RK_BEHIND},
    {{{NOW_MS, NOW_MS, AHEAD_MS}}, AHEAD_MS, HOUR_MS, RK_BEHIND},
    {{{BEHIND_MS, NOW_MS, NOW_MS}}, BEHIND_MS, HOUR_MS, RK_BEHIND},
    {{{NOW_MS, NOW_MS - 5000, NOW_MS}}, NOW_MS - 5000, 10000, RK_BEHIND},
    /* from the wrong clock, but harmless */
    {{{NOW_MS, BEHIND_MS, NOW_MS}}, BEHIND_MS, 0, RK_OK},
    {{{NOW_MS, NOW_MS - MINUTE_MS, NOW_MS}}, NOW_MS - MINUTE_MS, HOUR_MS, RK_OK},
    /* from a right clock, after a delay or from another cluster */
    {{{BEHIND_MS, NOW_MS, NOW_MS}}, NOW_MS, HOUR_MS, RK_OK},
    {{{NOW_MS, NOW_MS - 9000, NOW_MS}}, NOW_MS - 3000, 10000, RK_OK},
    {{{NOW_MS, NOW_MS, NOW_MS}}, NOW_MS - 5000, 10000, RK_OK},
    {{{NOW_MS, BEHIND_MS, NOW_MS}}, BEHIND_MS + HOUR_MS, 9ULL * HOUR_MS, RK_OK},
    /* Without a majority, either clock may be right. */
    {{{BEHIND_MS, NOW_MS, SILENT}}, NOW_MS, HOUR_MS, RK_OK},
};

START_TEST(token_gets_no_expiry_from_a_wrong_clock)
{
    static const enum sm_command_type types[] = {SM_COMMAND_ACL_SET, SM_COMMAND_ACL_PUT_BASIC,
                                                 SM_COMMAND_ACL_PUT, SM_COMMAND_ACL_PUT_9,
                                                 SM_COMMAND_ACL_LOGIN};
    const uint64_t created_ms = issues[_i].created_ms;
    const uint64_t expires_ms = issues[_i].ttl_ms > 0 ? created_ms + issues[_i].ttl_ms : 0;

    open_at_level(RK_FEATURE_LEVEL_MAX);
    clocks_set(issues[_i].clocks);
    for (uint32_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
        ck_assert_int_eq(token_propose(types[i], i + 1, created_ms, expires_ms), issues[_i].status);
    }
    commit();
    ck_assert_int_eq(tokens_count() > 0, issues[_i].status == RK_OK);
}
END_TEST

/* -- key history -- */

static uint64_t versions_count(void)
{
    const struct sm_root root = sm_view(context->sm);

    return sm_versions_usage(&root).count;
}

/* The history has three versions, and keeps them for an hour. */
static void history_open(uint32_t level)
{
    open_at_level(level);
    commit_command(&(struct sm_command){
        .type = SM_COMMAND_VERSIONS_CONFIG,
        .versions_config = {.fields = SM_VERSIONS_FIELD_ENABLED | SM_VERSIONS_FIELD_AGE,
                            .is_enabled = true,
                            .max_age_ms = HOUR_MS,
                            .wall_ms = NOW_MS}});
    upkeep_with(right);
    for (uint8_t i = 0; i < 3; i++) {
        commit_command(
            &(struct sm_command){.type = SM_COMMAND_KV_PUT,
                                 .put = {.key = {(const uint8_t *)"k", 1}, .value = {&i, 1}}});
    }
    ck_assert_uint_eq(versions_count(), 3);
    ck_assert_uint_eq(sm_feature_level(context->sm), level);
}

START_TEST(leader_that_is_ahead_evicts_no_version)
{
    history_open(RK_FEATURE_LEVEL_MAX);
    upkeep_with((struct clocks){{AHEAD_MS, SILENT, SILENT}});
    upkeep_with((struct clocks){{AHEAD_MS, NOW_MS, SILENT}});
    upkeep_with(right);
    ck_assert_uint_eq(versions_count(), 3);

    fixture_advance(8 * HOUR_MS);
    upkeep_with((struct clocks){{AHEAD_MS, AHEAD_MS, SILENT}});
    ck_assert_uint_eq(versions_count(), 0);
}
END_TEST

START_TEST(settings_from_a_member_that_is_ahead_evict_no_version)
{
    struct sm_command limit = {.type = SM_COMMAND_VERSIONS_CONFIG,
                               .versions_config = {.fields = SM_VERSIONS_FIELD_VERSIONS,
                                                   .max_versions = 10,
                                                   .wall_ms = AHEAD_MS}};

    history_open(RK_FEATURE_LEVEL_MAX);
    ck_assert_int_eq(add_command(&limit), RK_OK);
    limit.versions_config.wall_ms = NOW_MS;
    ck_assert_int_eq(add_command(&limit), RK_OK);
    commit();
    ck_assert_uint_eq(versions_count(), 3);
}
END_TEST

START_TEST(settings_do_not_begin_the_timeline_in_the_future)
{
    const struct sm_command future = {
        .type = SM_COMMAND_VERSIONS_CONFIG,
        .versions_config = {.fields = SM_VERSIONS_FIELD_LOCKS, .wall_ms = AHEAD_MS}};
    const struct sm_command limit = {.type = SM_COMMAND_VERSIONS_CONFIG,
                                     .versions_config = {.fields = SM_VERSIONS_FIELD_VERSIONS,
                                                         .max_versions = 10,
                                                         .wall_ms = NOW_MS}};

    history_open(SM_TIMELINE_LEVEL - 1);
    commit_command(&future);
    fixture_set_level(RK_FEATURE_LEVEL_MIN);
    ck_assert_int_eq(add_command(&limit), RK_BEHIND);
    struct rk_buf inner = command_frame(&limit);
    const struct sm_command once = {.type = SM_COMMAND_ONCE,
                                    .once = {.token = {(const uint8_t *)"t", 1},
                                             .window_ms = HOUR_MS,
                                             .command = rk_frame_body(rk_buf_bytes(&inner))}};
    ck_assert_int_eq(add_command(&once), RK_BEHIND);
    rk_buf_done(&inner);
    upkeep_with(right);
    commit_command(&limit);
    ck_assert_uint_eq(versions_count(), 3);
}
END_TEST

/* Like a client's write, the entry sets the history's clock. */
static void entry_commit_at(uint64_t wall_ms)
{
    const struct sm_root root = sm_view(context->sm);
    const struct sm_command trim = {
        .type = SM_COMMAND_VERSIONS_TRIM,
        .versions_trim = {.wall_ms = wall_ms, .size_cap = root.versions.state.size_cap}};

    (void)proposals_add_own(proposals, &trim);
    commit();
}

START_TEST(first_trim_after_the_raise_waits_for_a_majority)
{
    history_open(SM_TIMELINE_LEVEL - 1);
    fixture_set_level(RK_FEATURE_LEVEL_MIN);
    upkeep_with((struct clocks){{AHEAD_MS, NOW_MS, SILENT}});
    upkeep_with(right);
    ck_assert_uint_eq(versions_count(), 3);
}
END_TEST

START_TEST(timeline_begins_before_a_clock_can_jump)
{
    history_open(SM_TIMELINE_LEVEL - 1);
    fixture_set_level(RK_FEATURE_LEVEL_MIN);
    /* All clocks show the history's time, so nothing else calls for a trim. */
    const struct sm_root root = sm_view(context->sm);
    const uint64_t now_ms = sm_versions_wall_ms(
        &root.versions.state, cluster_time_ms(fixture.node->history_upkeep.time, context->now_ms));
    clocks_set((struct clocks){{now_ms, now_ms, now_ms}});
    history_upkeep_turn(&fixture.node->history_upkeep);
    commit();
    entry_commit_at(AHEAD_MS);
    upkeep_with(right);
    ck_assert_uint_eq(versions_count(), 3);
}
END_TEST

TEST_SUITE(wrong_clock)
{
    tcase_add_checked_fixture(tcase, NULL, fixture_close);
    tcase_add_loop_test(tcase, token_is_purged_only_by_a_time_that_a_quorum_confirms, 0,
                        sizeof(purges) / sizeof(purges[0]));
    tcase_add_loop_test(tcase, token_gets_no_expiry_from_a_wrong_clock, 0,
                        sizeof(issues) / sizeof(issues[0]));
    tcase_add_test(tcase, settings_do_not_begin_the_timeline_in_the_future);
    tcase_add_test(tcase, first_trim_after_the_raise_waits_for_a_majority);
    tcase_add_test(tcase, timeline_begins_before_a_clock_can_jump);
    tcase_add_test(tcase, leader_that_is_ahead_evicts_no_version);
    tcase_add_test(tcase, settings_from_a_member_that_is_ahead_evict_no_version);
}
