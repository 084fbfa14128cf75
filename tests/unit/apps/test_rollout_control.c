/* Policies, held-back content, the actions of operators, and the versions that a rollout needs. */
#include "apps/write_check.h"
#include "base/equal.h"
#include "rollout_fixture.h"
#include "statemachine/growth.h"
#include "statemachine/size.h"

/* -- policies -- */

START_TEST(amounts_are_parsed_strictly)
{
    static const char *const valid[] = {"0", "7", "100%", "1000000", "pause"};
    static const char *const invalid[] = {"",   "%",   "-1",    "1.5%",
                                          " 1", "1%%", "Pause", "4294967297"};
    char text[SM_APP_AMOUNT_TEXT_SIZE];
    struct sm_app_amount amount;

    for (size_t i = 0; i < sizeof(valid) / sizeof(valid[0]); i++) {
        ck_assert(sm_app_amount_parse(bytes_of(valid[i]), &amount));
        sm_app_amount_format(amount, text);
        ck_assert_str_eq(text, valid[i]);
    }
    for (size_t i = 0; i < sizeof(invalid) / sizeof(invalid[0]); i++) {
        ck_assert_msg(!sm_app_amount_parse(bytes_of(invalid[i]), &amount), "%s", invalid[i]);
    }
}
END_TEST

START_TEST(invalid_policy_names_its_field)
{
    static const char *const steps[] = {"0", "101%", "50%,pause,25%"};
    static const char *const fields[] = {"Steps",        "Steps",       "Steps",         "Bake",
                                         "ReadyTimeout", "MaxFailures", "MaxUnavailable"};
    struct sm_app_policy *policy = &fleet.definition.policy;

    policy->steps = steps_of(_i < 3 ? steps[_i] : "5,1%");
    policy->bake_ms = _i == 3 ? SM_APP_POLICY_MS_MAX + 1 : 0;
    policy->ready_timeout_ms = _i != 4;
    policy->max_failures.unit = _i == 5 ? SM_APP_PAUSE : SM_APP_INSTANCES;
    policy->max_unavailable.value = _i != 6;
    ck_assert(!sm_app_definition_is_valid(&fleet.definition));
    ck_assert_ptr_nonnull(strstr(sm_app_policy_problem(policy), fields[_i]));
}
END_TEST

/* _i: whether the rollout has failed. */
START_TEST(removing_the_policy_releases_a_candidate_but_not_failed_content)
{
    rollout_start("1", 2);
    if (_i == 1) {
        reject(0);
        tick();
    }
    steps_set("");
    merge_layers();
    EXPECT(_i == 1 ? "failed/rejected 1 11" : " 1 33");
    ck_assert_int_eq(instance_of(0).assignment.progress, SM_APP_UNASSIGNED);
}
END_TEST

START_TEST(another_service_starts_at_the_first_step)
{
    rollout_start("1,2", 2);
    adopt(0);
    wait_ms(BAKE_MS);
    steps_set("2");
    EXPECT("running 2 22");
    fleet.definition.service = bytes_of("other");
    steps_set("2");
    EXPECT("running 1 11");
}
END_TEST

START_TEST(deleted_app_leaves_no_rollout)
{
    rollout_start("1", 2);
    (void)undefine("a");
    ck_assert_uint_eq(omap_total(now()->apps.rows).count, 1);
    ck_assert_uint_eq(app_planner_due_ms(fleet.planner, now()), UINT64_MAX);
    ck_assert_int_eq(apply(control_command(SM_APP_ABORT, 0)), SM_KEY_MISSING);
}
END_TEST

/* -- held-back content -- */

/* _i: a retry or a change. */
START_TEST(failed_content_is_held_back_until_a_retry_or_a_change)
{
    rollout_start("1", 2);
    ck_assert(!control(SM_APP_RETRY, 0));
    reject(0);
    wait_ms(0);
    adopt(0);
    push(" " V2);
    wait_ms(TIMEOUT_MS);
    EXPECT("failed/rejected 1 11");
    ck_assert(!is_stale("a"));
    if (_i == 0) {
        ck_assert(control(SM_APP_RETRY, 0));
    } else {
        push(V3);
    }
    tick();
    adopt(0);
    wait_ms(BAKE_MS);
    EXPECT("succeeded 1 33");
}
END_TEST

static enum app_outcome outcome_of(const char *document)
{
    const struct sm_command command = push_command(document);
    struct app_changes changes;
    struct app_verdict verdict;

    app_write_check_collect(now(), &command, &changes);
    app_write_check_judge(now(), &changes, NULL, SCHEMA_BUDGET_STEPS, &verdict);
    app_merge_done(&verdict.merge);
    app_changes_done(&changes);
    return verdict.outcome;
}

START_TEST(write_that_keeps_the_failed_settings_gets_a_warning)
{
    rollout_start("1", 1);
    ck_assert_int_eq(outcome_of("{\"password\":2,\"v\":2}"), APP_UNHARMED);
    reject(0);
    tick();
    ck_assert_int_eq(outcome_of("{\"password\":2,\"v\":2}"), APP_HELD);
    ck_assert_int_eq(outcome_of("{\"password\":2,\"v\":3}"), APP_UNHARMED);
    ck_assert_int_eq(outcome_of(V1), APP_UNHARMED);
}
END_TEST

START_TEST(stable_index_is_the_last_state_with_the_stable_content)
{
    fleet_start("pause", 0);
    push(" " V1);
    const raft_index index = app_of("a").merged_index;
    push("{");
    push(V2);
    push(" " V2);
    ck_assert_uint_eq(app_of("a").stable_index, index);
    ck_assert(control(SM_APP_PROMOTE, 0));
    ck_assert_uint_eq(app_of("a").stable_index, app_of("a").merged_index);
}
END_TEST

START_TEST(merge_that_missed_a_candidate_is_ignored)
{
    fleet_start("1", 0);
    struct sm_app_merged late = merged_of("a", SM_APP_KEEP_VERSION);
    push(V2);
    (void)apply(push_command(V1));
    late.merged_index = replica.index;
    (void)apply(merged_command(&late));
    ck_assert(is_stale("a"));
}
END_TEST

/* -- actions -- */

START_TEST(pause_waits_for_one_promotion)
{
    rollout_start("1,pause,100%", 2);
    ck_assert(!control(SM_APP_PROMOTE, 0));
    adopt(0);
    wait_ms(BAKE_MS);
    wait_ms(TIMEOUT_MS);
    EXPECT("paused/pause 2 21");
    ck_assert(control(SM_APP_PROMOTE, 0));
    ck_assert(!control(SM_APP_PROMOTE, 0));
    tick();
    EXPECT("running 3 22");
}
END_TEST

START_TEST(action_is_refused_for_another_version_than_expected)
{
    rollout_start("pause", 1);
    ck_assert(_i != SM_APP_RETRY || control(SM_APP_ABORT, 0));
    struct sm_command command = control_command((enum sm_app_action)_i, 0);
    command.app_control.has_expected = true;
    command.app_control.expected = version_id(_i == SM_APP_ROLLBACK ? 2 : 1);
    ck_assert_int_eq(apply(command), SM_STALE_INDEX);
    command.app_control.expected = version_id(_i == SM_APP_ROLLBACK ? 1 : 2);
    ck_assert_int_eq(apply(command), SM_DONE);
    ck_assert_int_eq(apply(command), SM_STALE_INDEX);
}
END_TEST

START_TEST(rollback_without_a_policy_holds_the_content_back)
{
    fleet_start("", 2);
    ck_assert(!control(SM_APP_ROLLBACK, 0));
    push(V2);
    adopt_range(0, 1);
    ck_assert(control(SM_APP_ROLLBACK, 0));
    push(" " V2);
    EXPECT("rolled-back/requested 1 11");
    push(V3);
    EXPECT(" 1 33");
    ck_assert(control(SM_APP_ROLLBACK, 0)); /* skips the withdrawn version */
    EXPECT("rolled-back/requested 1 11");
    ck_assert(control(SM_APP_ROLLBACK, 3));
    ck_assert(app_of("a").stable_number == 3 && app_of("a").unpromoted_number == 0);
}
END_TEST

START_TEST(rollback_goes_only_to_versions_that_were_stable)
{
    rollout_start("pause", 0);
    push(V3);
    ck_assert(control(SM_APP_PROMOTE, 0));
    ck_assert(!control(SM_APP_ROLLBACK, 2) && !control(SM_APP_ROLLBACK, 3) &&
              !control(SM_APP_ROLLBACK, UINT64_MAX));
    push(V2);
    ck_assert(control(SM_APP_ROLLBACK, 0));
    ck_assert(app_of("a").stable_number == 3 && app_of("a").unpromoted_number == 4);
    ck_assert(control(SM_APP_ROLLBACK, 0));
    ck_assert(app_of("a").stable_number == 1 && app_of("a").unpromoted_number == 4);
}
END_TEST

/* -- versions -- */

/* _i: eviction or `kv forget`. */
START_TEST(stable_assigned_and_pending_versions_are_kept)
{
    rollout_start("1", 1);
    send_report(0, 0, 0, SM_APP_REASON_NONE);
    push(V3);
    push("{\"v\":4}");
    if (_i == 0) {
        struct sm_app_merged merged = merged_of("a", SM_APP_KEEP_VERSION);
        merged.keep = 0;
        (void)apply(merged_command(&merged));
    } else {
        ck_assert_str_eq(forget("a.json", false), "a:1 a:2");
    }
    ck_assert_str_eq(versions_of("a"), "4 2 1");
}
END_TEST

START_TEST(forget_erases_a_cancelled_candidate_whose_number_is_not_reused)
{
    rollout_start("1", 0);
    push(V1);
    ck_assert_str_eq(forget("a.json", false), "");
    replica_reload(&replica);
    push(V3);
    ck_assert_str_eq(versions_of("a"), "3 1");
}
END_TEST

static uint64_t growth_of(struct sm_command command)
{
    struct rk_buf bytes;

    rk_buf_init(&bytes, RK_COMMAND_SIZE_MAX);
    sm_command_encode(&command, &bytes);
    const uint64_t growth = sm_size_growth(now(), rk_buf_bytes(&bytes));
    rk_buf_done(&bytes);
    return growth;
}

START_TEST(only_a_policy_and_a_retry_need_room)
{
    fleet.definition.policy.steps = steps_of("1");
    uint64_t size = sm_size(now()) + growth_of(set_command(&fleet.definition));
    steps_set("1");
    ck_assert_uint_eq(sm_size(now()), size);
    rollout_start("1", 0);
    ck_assert_uint_eq(growth_of(control_command(SM_APP_ABORT, 0)), 0);
    for (int i = 0; i < SM_APP_VERSIONS_MAX; i++) {
        ck_assert(control(SM_APP_ABORT, 0));
        size = sm_size(now()) + growth_of(control_command(SM_APP_RETRY, 0));
        ck_assert(control(SM_APP_RETRY, 0));
        /* The last one evicts. */
        ck_assert((sm_size(now()) == size) == (i + 1 < SM_APP_VERSIONS_MAX));
    }
}
END_TEST

/* _i: the freeze has been lifted, but the deferred change has not been merged again. */
START_TEST(refused_abort_names_a_freeze_only_while_there_is_one)
{
    static const char *const texts[] = {"no rollout is in progress, because the app is frozen; "
                                        "promote without options to start it",
                                        "no rollout is in progress"};
    struct sm_command freeze = {.type = SM_COMMAND_APP_FREEZE};
    const struct sm_command abort_command = control_command(SM_APP_ABORT, 0);
    struct sm_result result;

    fleet_start("1", 1);
    ck_assert_int_eq(apply(freeze), SM_DONE);
    push(V2);
    freeze.app_freeze.is_lifted = _i == 1;
    ck_assert_int_eq(apply(freeze), SM_DONE);
    ck_assert(app_of("a").hold.is_deferred);

    const struct sm_place place = {.term = 1, .index = ++replica.index, .time_ms = replica.time_ms};
    rk_buf_reset(&scratch);
    sm_command_encode(&abort_command, &scratch);
    ck_assert_int_eq(sm_apply(replica.sm, &place, rk_buf_bytes(&scratch), &result), RK_OK);
    ck_assert(rk_bytes_equal(rk_buf_bytes(&result.body), bytes_of(texts[_i])));
    sm_result_done(&result);
}
END_TEST

TEST_SUITE(rollout_control)
{
    tcase_add_checked_fixture(tcase, rollout_open, rollout_close);
    tcase_add_test(tcase, amounts_are_parsed_strictly);
    tcase_add_loop_test(tcase, invalid_policy_names_its_field, 0, 7);
    tcase_add_loop_test(tcase, removing_the_policy_releases_a_candidate_but_not_failed_content, 0,
                        2);
    tcase_add_test(tcase, another_service_starts_at_the_first_step);
    tcase_add_test(tcase, deleted_app_leaves_no_rollout);
    tcase_add_loop_test(tcase, failed_content_is_held_back_until_a_retry_or_a_change, 0, 2);
    tcase_add_test(tcase, write_that_keeps_the_failed_settings_gets_a_warning);
    tcase_add_test(tcase, stable_index_is_the_last_state_with_the_stable_content);
    tcase_add_test(tcase, merge_that_missed_a_candidate_is_ignored);
    tcase_add_test(tcase, pause_waits_for_one_promotion);
    tcase_add_loop_test(tcase, action_is_refused_for_another_version_than_expected, 0,
                        SM_APP_ROLLBACK + 1);
    tcase_add_test(tcase, rollback_without_a_policy_holds_the_content_back);
    tcase_add_test(tcase, rollback_goes_only_to_versions_that_were_stable);
    tcase_add_loop_test(tcase, stable_assigned_and_pending_versions_are_kept, 0, 2);
    tcase_add_test(tcase, forget_erases_a_cancelled_candidate_whose_number_is_not_reused);
    tcase_add_test(tcase, only_a_policy_and_a_retry_need_room);
    tcase_add_loop_test(tcase, refused_abort_names_a_freeze_only_while_there_is_one, 0, 2);
}
