/* Admission of commands in a cluster of mixed versions. */
#include "base/feature_levels.h"
#include "unit/node/propose/leader_fixture.h"

#include <string.h>

#include "statemachine/apps/apps.h"

static const struct sm_command needs_level_2 = {.type = SM_COMMAND_FEATURE_LEVEL,
                                                .feature_level.level = 2};

static void expect_refusal(const char *text)
{
    const raft_index before = context->view.last.index;

    ck_assert_int_eq(add_command(&needs_level_2), RK_BEHIND);
    ck_assert_ptr_nonnull(strstr(proposals->feature.reason, text));
    ck_assert_uint_eq(context->view.last.index, before);
}

START_TEST(command_of_the_first_level_does_not_wait_for_any_member)
{
    const raft_index before = context->view.last.index;

    ck_assert_int_eq(add_command(&(struct sm_command){.type = SM_COMMAND_KV_DELETE_PREFIX}), RK_OK);
    ck_assert_uint_eq(context->view.last.index, before);
}
END_TEST

START_TEST(first_command_of_a_higher_level_raises_it_once_and_is_admitted_afterwards)
{
    const raft_index before = context->view.last.index;

    acknowledge("n3");
    for (int i = 0; i < 2; i++) {
        ck_assert_int_eq(add_command(&needs_level_2), RK_NOT_LEADER);
        ck_assert_uint_eq(context->view.last.index, before + 1);
    }
    commit();
    ck_assert_uint_eq(sm_feature_level(context->sm), 2);
    ck_assert_int_eq(add_command(&needs_level_2), RK_OK);
}
END_TEST

START_TEST(rejected_raise_is_proposed_again)
{
    const raft_index before = context->view.last.index;

    acknowledge("n3");
    fixture.node->log.is_nearly_full = true;
    ck_assert_int_eq(add_command(&needs_level_2), RK_NOT_LEADER);
    ck_assert_uint_eq(context->view.last.index, before);
    fixture.node->log.is_nearly_full = false;
    ck_assert_int_eq(add_command(&needs_level_2), RK_NOT_LEADER);
    ck_assert_uint_eq(context->view.last.index, before + 1);
}
END_TEST

/* A learner applies the log too. */
START_TEST(old_learner_blocks_the_raise_and_is_named)
{
    for (uint32_t i = 0; i < context->membership.members_count; i++) {
        struct member *member = &context->membership.members[i];
        member->is_learner = member->id == fixture_peer("n3")->id;
        member->is_voter = !member->is_learner;
    }
    acknowledge("n3");
    fixture_peer("n3")->feature_level = 1;
    expect_refusal("member \"n3\" is too old to read this: feature level 2 is needed, it has 1");
}
END_TEST

START_TEST(limit_of_the_leader_itself_blocks_the_raise)
{
    fixture.options.feature_level_max = 1;
    acknowledge("n3");
    expect_refusal("\"n1\"");
}
END_TEST

START_TEST(new_leader_waits_for_an_unreachable_member_and_then_names_it)
{
    fixture_advance(context->led_since_ms + 2 * (uint64_t)fixture.options.election_timeout_ms - 1 -
                    context->now_ms);
    acknowledge("n2");
    ck_assert_int_eq(add_command(&needs_level_2), RK_NOT_LEADER);
    fixture_advance(1);
    expect_refusal("member \"n3\" has not confirmed that it supports feature level 2");
}
END_TEST

/* Waiting for the unreachable member would be pointless. */
START_TEST(old_member_is_named_rather_than_an_unreachable_one)
{
    acknowledge("n3");
    fixture_peer("n2")->feature_level = 0;
    fixture_peer("n3")->feature_level = 1;
    expect_refusal("\"n3\"");
}
END_TEST

static const struct sm_command level_7_commands[] = {
    /* The first three also raise a cluster that is already at level 7. */
    {.type = SM_COMMAND_VERSIONS_CONFIG,
     .versions_config = {.fields = SM_VERSIONS_FIELD_ENABLED, .is_enabled = true}},
    {.type = SM_COMMAND_VERSIONS_CONFIG,
     .versions_config = {.fields = SM_VERSIONS_FIELD_VERSIONS, .max_versions = 5}},
    {.type = SM_COMMAND_KV_FORGET, .forget.is_prefix = true},
    {.type = SM_COMMAND_VERSIONS_CONFIG, .versions_config.fields = SM_VERSIONS_FIELD_ENABLED},
    {.type = SM_COMMAND_VERSIONS_TRIM},
    {.type = SM_COMMAND_SCHEMA,
     .schema = {.prefix = {(const uint8_t *)"a", 1}, .text = {(const uint8_t *)"{}", 2}}},
    {.type = SM_COMMAND_RESTORE_BEGIN_7, .restore = {.id = 1, .number = 1}},
};

enum {
    LEVEL_7_COMMANDS = sizeof(level_7_commands) / sizeof(level_7_commands[0]),
    HISTORY_LEVELS = HISTORY_LEVEL_MAX - SM_VERSIONS_LEVEL + 1,
};

/* Returns the cluster's level after the command has been admitted. */
static uint32_t level_after(const struct sm_command *command, uint32_t level_of_n3)
{
    acknowledge("n3");
    fixture_peer("n3")->feature_level = level_of_n3;
    if (add_command(command) != RK_OK) {
        commit();
        ck_assert_int_eq(add_command(command), RK_OK);
    }
    commit();
    return sm_feature_level(context->sm);
}

START_TEST(highest_common_level_is_chosen_instead_of_7)
{
    const uint32_t level = SM_VERSIONS_LEVEL + (uint32_t)_i % HISTORY_LEVELS;

    ck_assert_uint_eq(level_after(&level_7_commands[_i / HISTORY_LEVELS], level), level);
}
END_TEST

START_TEST(only_configuring_or_erasing_history_raises_the_level_further)
{
    fixture.node->snaps.erasure.is_requested = true; /* so that it submits no disk job */
    ck_assert_uint_eq(level_after(&level_7_commands[0], SM_VERSIONS_LEVEL), SM_VERSIONS_LEVEL);
    ck_assert_uint_eq(level_after(&level_7_commands[_i], SM_EVICTION_LEVEL),
                      _i < 3 ? SM_EVICTION_LEVEL : SM_VERSIONS_LEVEL);
    ck_assert_uint_eq(level_after(&level_7_commands[_i], RK_FEATURE_LEVEL_MAX),
                      _i < 3 ? HISTORY_LEVEL_MAX : SM_VERSIONS_LEVEL);
}
END_TEST

/* Level 0 means that the member has not responded. */
START_TEST(history_is_configured_at_level_7_while_a_member_is_older_or_absent)
{
    ck_assert_uint_eq(level_after(&level_7_commands[0], SM_VERSIONS_LEVEL), SM_VERSIONS_LEVEL);
    ck_assert_uint_eq(level_after(&level_7_commands[1], _i == 0 ? 0 : SM_VERSIONS_LEVEL),
                      SM_VERSIONS_LEVEL);
}
END_TEST

static const uint8_t app_types[] = {SM_COMMAND_APP_SET, SM_COMMAND_APP_MERGED, SM_COMMAND_APP_PLAN,
                                    SM_COMMAND_APP_CONTROL, SM_COMMAND_APP_REPORT};

/* Admission looks only at the head of a command. Returns 0 if it is admitted at the current level. */
static uint32_t raise_before(uint8_t type, uint32_t level_of_n3)
{
    const uint8_t head[] = {type, 1, 0, 0};
    uint32_t raise = 0;

    fixture_peer("n3")->feature_level = level_of_n3;
    const enum rk_status status = feature_admit(&proposals->feature, context, proposals->peers,
                                                (struct rk_bytes){head, sizeof(head)}, &raise);
    ck_assert_int_eq(status, raise == 0 ? RK_OK : RK_NOT_LEADER);
    return raise;
}

START_TEST(change_of_an_app_raises_level_9_once_all_members_support_10)
{
    const uint8_t type = app_types[_i];

    ck_assert_uint_eq(level_after(&level_7_commands[0], SM_APPS_LEVEL), SM_APPS_LEVEL);
    ck_assert_uint_eq(raise_before(type, SM_APPS_LEVEL), 0);
    ck_assert_uint_eq(raise_before(type, 0), 0);
    ck_assert_uint_eq(raise_before(type, SM_GUARANTEES_LEVEL),
                      type == SM_COMMAND_APP_REPORT ? 0 : SM_GUARANTEES_LEVEL);
}
END_TEST

static bool may_forward(uint32_t leader_level)
{
    struct rk_buf frame = command_frame(&needs_level_2);

    fixture_peer("n2")->feature_level = leader_level;
    const bool may = feature_may_forward(&proposals->feature, context, proposals->peers,
                                         rk_frame_body(rk_buf_bytes(&frame)));
    rk_buf_done(&frame);
    return may;
}

START_TEST(command_is_not_forwarded_to_a_leader_that_cannot_read_it)
{
    step_down();
    ck_assert(may_forward(2));
    ck_assert(may_forward(0)); /* its level is unknown, so the leader decides */
    ck_assert(!may_forward(1));
    ck_assert_ptr_nonnull(strstr(proposals->feature.reason, "\"n2\""));
    context->view.leader = 0;
    ck_assert(may_forward(1));
}
END_TEST

static uint32_t above(enum raft_entry_type type, const struct sm_command *command)
{
    struct rk_buf frame = command_frame(command);
    const uint32_t level =
        feature_above(context, &(struct raft_entry){.type = type, .frame = rk_buf_bytes(&frame)});

    rk_buf_done(&frame);
    return level;
}

/* A command that raises the feature level requires the new level, even if this node can decode it. */
START_TEST(unreadable_entry_reports_the_level_that_it_needs)
{
    const struct sm_command raise = {.type = SM_COMMAND_FEATURE_LEVEL, .feature_level.level = 99};

    ck_assert_uint_eq(above(RAFT_ENTRY_COMMAND, &needs_level_2), 0);
    ck_assert_uint_eq(above(RAFT_ENTRY_COMMAND, &raise), 99);
    ck_assert_uint_eq(above(RAFT_ENTRY_NOOP, &raise), 0);
    fixture.options.feature_level_max = 1;
    ck_assert_uint_eq(above(RAFT_ENTRY_COMMAND, &needs_level_2), 2);
}
END_TEST

TEST_SUITE(feature_level)
{
    tcase_add_checked_fixture(tcase, leader_open, fixture_close);
    tcase_add_test(tcase, command_of_the_first_level_does_not_wait_for_any_member);
    tcase_add_test(tcase,
                   first_command_of_a_higher_level_raises_it_once_and_is_admitted_afterwards);
    tcase_add_test(tcase, rejected_raise_is_proposed_again);
    tcase_add_test(tcase, old_learner_blocks_the_raise_and_is_named);
    tcase_add_test(tcase, limit_of_the_leader_itself_blocks_the_raise);
    tcase_add_test(tcase, new_leader_waits_for_an_unreachable_member_and_then_names_it);
    tcase_add_test(tcase, old_member_is_named_rather_than_an_unreachable_one);
    tcase_add_loop_test(tcase, highest_common_level_is_chosen_instead_of_7, 0,
                        HISTORY_LEVELS * LEVEL_7_COMMANDS);
    tcase_add_loop_test(tcase, only_configuring_or_erasing_history_raises_the_level_further, 0,
                        LEVEL_7_COMMANDS);
    tcase_add_loop_test(tcase, history_is_configured_at_level_7_while_a_member_is_older_or_absent,
                        0, 2);
    tcase_add_loop_test(tcase, change_of_an_app_raises_level_9_once_all_members_support_10, 0,
                        sizeof(app_types));
    tcase_add_test(tcase, command_is_not_forwarded_to_a_leader_that_cannot_read_it);
    tcase_add_test(tcase, unreadable_entry_reports_the_level_that_it_needs);
}
