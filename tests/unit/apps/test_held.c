/* Which settings each attempt has after failures, aborts and rollbacks. */
#include "apps/explain.h"
#include "held_fixture.h"
#include "statemachine/levels.h"

static void begin(const char *steps, const char *first, const char *second)
{
    replica.time_ms += TICK_MS;
    steps_set(steps);
    keys_set(first);
    keys_set(second);
}

static void attempt_end(const char *document, enum sm_plan_verdict verdict)
{
    ck_assert_str_eq(candidate_text(), document);
    verdict_give(verdict);
    merge_if_due();
}

static void fails(const char *document)
{
    attempt_end(document, SM_PLAN_GIVE_UP);
}

static void passes(const char *document)
{
    attempt_end(document, SM_PLAN_PASS);
}

static void rests_holding(const char *names)
{
    ck_assert_str_eq(candidate_text(), "");
    ck_assert_str_eq(held_text(), names);
}

static void act(enum sm_app_action action, uint64_t number)
{
    ck_assert(control(action, number));
    merge_if_due();
}

/* -- aborts and rollbacks -- */

START_TEST(each_withdrawn_setting_is_held_until_it_changes_or_a_retry)
{
    begin("", "{`a`:1,`b`:1,`c`:1}", "{`a`:2,`b`:2,`c`:1}");
    act(SM_APP_ROLLBACK, 0);
    keys_set("{`a`:2,`b`:2,`c`:2}");
    ck_assert_str_eq(stable_text(), "{`a`:1,`b`:1,`c`:2}");
    keys_set("{`a`:3,`b`:2,`c`:2}");
    ck_assert_str_eq(stable_text(), "{`a`:3,`b`:1,`c`:2}");
    rests_holding("b");
    act(SM_APP_RETRY, 0);
    ck_assert_str_eq(stable_text(), "{`a`:3,`b`:2,`c`:2}");
    ck_assert(!control(SM_APP_RETRY, 0));
}
END_TEST

/* The stable document, the withdrawn one, the next keys, their result, and what is still held. */
static const char *const shapes[][5] = {
    {"{}", "{`n`:{`a`:1}}", "{`n`:{`a`:1},`z`:1}", "{`z`:1}", "n.a"},
    {"{}", "{`n`:{`a`:1}}", "{`n`:{`a`:1,`b`:1}}", "{`n`:{`b`:1}}", "n.a"},
    {"{`n`:{}}", "{`e`:{},`n`:{`a`:1}}", "{`e`:{},`n`:{`a`:1},`z`:{}}", "{`n`:{},`z`:{}}", "e n.a"},
    {"{`n`:{`a`:1,`b`:1}}", "{`n`:{`a`:2,`b`:1}}", "{`n`:5}", "{`n`:5}", ""},
    {"{`n`:{`a`:1,`b`:1}}", "{`n`:{`b`:1}}", "{`n`:5}", "{`n`:5}", ""},
    {"{`n`:{`a`:1,`b`:1}}", "{`n`:{`b`:1}}", "{}", "{`n`:{`a`:1}}", "n.a"},
    {"{`n`:{`a`:1}}", "{`n`:5}", "{`n`:5,`z`:1}", "{`n`:{`a`:1},`z`:1}", "n"},
    {"{`n`:5}", "{`n`:{`a`:1}}", "{`n`:{`a`:1},`z`:1}", "{`n`:5,`z`:1}", "n"},
    {"{`l`:[{`p`:1}],`s`:1}", "{`l`:[{`q`:1}],`s`:`1`}", "{`l`:[{`q`:1}],`s`:`1`,`z`:1}",
     "{`l`:[{`p`:1}],`s`:1,`z`:1}", "l s"},
    {"{}", "{`a.b`:1}", "{`a`:{`b`:1},`a.b`:1}", "{`a`:{`b`:1}}", "a.b"},
    {"{}", "{``:1,`a\\u0001`:1}", "{``:1,`a`:1,`a\\u0001`:1}", "{`a`:1}", " a\1"},
};

START_TEST(additions_removals_and_changes_of_type_are_held)
{
    begin("", shapes[_i][0], shapes[_i][1]);
    act(SM_APP_ROLLBACK, 0);
    keys_set(shapes[_i][2]);
    ck_assert_str_eq(stable_text(), shapes[_i][3]);
    rests_holding(shapes[_i][4]);
}
END_TEST

START_TEST(hold_survives_a_rollback_that_changes_the_type_of_its_parent)
{
    begin("", "{`n`:5}", "{`n`:{`a`:1}}");
    keys_set("{`n`:{`a`:2}}");
    act(SM_APP_ROLLBACK, 2);
    keys_set("{`n`:{`a`:2},`z`:1}");
    act(SM_APP_ROLLBACK, 1);
    ck_assert_str_eq(stable_text(), "{`n`:5}");
    rests_holding("n z");
}
END_TEST

START_TEST(undone_rollback_holds_only_what_was_held_before)
{
    begin("1", "{}", "{`a`:1}");
    act(SM_APP_ABORT, 0);
    keys_set("{`a`:1,`b`:1}");
    passes("{`b`:1}");
    act(SM_APP_ROLLBACK, 0);
    rests_holding("a b");
    attempt_end("", SM_PLAN_UNDO);
    ck_assert_str_eq(stable_text(), "{`b`:1}");
    rests_holding("a");
}
END_TEST

/* _i: the merge misses an abort, or was made below the feature level that holds settings. */
START_TEST(merge_in_flight_cannot_release_a_hold)
{
    const struct rk_uuid id = version_id(99);
    struct sm_app_merged merged;
    struct app_merge merge;

    begin("1", "{}", "{`a`:1}");
    ck_assert(_i == 0 || control(SM_APP_ABORT, 0));
    (void)apply(push_command("{\"a\":1,\"b\":1}"));
    struct sm_root root = *now();
    const struct sm_app app = app_of("a");
    root.feature_level = _i == 0 ? SM_GUARANTEES_LEVEL : SM_APPS_LEVEL;
    app_merge(&root, &app.definition, &merge);
    app_result_make(&root, &app, &merge, &id, EPOCH_MS, &merged);
    const struct sm_command late = merged_command(&merged);
    ck_assert(_i == 1 || control(SM_APP_ABORT, 0));
    (void)apply(late);
    app_merge_done(&merge);
    merge_if_due();
    passes("{`b`:1}");
}
END_TEST

START_TEST(held_value_keeps_its_former_layer_and_forget_reports_it)
{
    struct rk_json json;

    (void)apply((struct sm_command){.type = SM_COMMAND_KV_PUT,
                                    .put = {.key = bytes_of("old/pin"), .value = bytes_of("7")}});
    fleet.definition = definition_of("a", "old/ a.json");
    begin("", "{}", "{}");
    fleet.definition = definition_of("a", "a.json");
    begin("", "{}", "{}");
    act(SM_APP_ROLLBACK, 0);
    keys_set("{`z`:1}");
    const struct sm_app_version stable = numbered(3);
    ck_assert(sm_app_layers_have(&stable.layers, bytes_of("old/")));
    rk_buf_reset(&scratch);
    rk_json_init(&json, &scratch, false);
    app_explain(&stable, &json);
    const char *explanation = requoted(rk_buf_bytes(&scratch));
    ck_assert_ptr_nonnull(strstr(explanation, "`Value`:`7`,`Layer`:`old/`,`Key`:`old/pin`"));
    ck_assert_ptr_nonnull(strstr(explanation, "`Value`:1,`Layer`:`a.json`"));
    ck_assert_str_eq(forget("old/pin", false), "a:3");
}
END_TEST

START_TEST(forget_reports_a_version_that_inherited_an_old_value)
{
    begin("", "{`a`:1}", "{`a`:2}");
    act(SM_APP_ROLLBACK, 0);
    keys_set("{`a`:2,`b`:1}");
    ck_assert_str_eq(forget("a.json", false), "a:3");
    ck_assert_str_eq(versions_of("a"), "3");
    keys_set("{`a`:2,`b`:2}");
    ck_assert_str_eq(stable_text(), "{`a`:1,`b`:2}");
}
END_TEST

START_TEST(too_many_held_settings_break_the_app_until_a_retry)
{
    static char text[64 << 10];
    size_t size = 0;

    for (uint32_t i = 0; i < 4000; i++) {
        size +=
            (size_t)snprintf(text + size, sizeof(text) - size, "%c\"k%u\":1", i > 0 ? ',' : '{', i);
    }
    begin("", "{}", "{}");
    text[size] = '}';
    push(text);
    act(SM_APP_ROLLBACK, 0);
    text[size - 1] = '2';
    push(text);
    ck_assert_int_eq(app_of("a").fault, SM_APP_LIMIT);
    ck_assert_str_eq(stable_text(), "{}");
    act(SM_APP_RETRY, 0);
    ck_assert_int_eq(app_of("a").fault, SM_APP_OK);
    ck_assert_mem_eq(numbered(app_of("a").stable_number).document.data, "{\"k0\":1", 7);
}
END_TEST

/* -- failures -- */

START_TEST(unrelated_change_is_tried_without_the_group_and_then_once_with_it)
{
    begin("1", "{}", "{`bad`:1}");
    fails("{`bad`:1}");
    keys_set("{`bad`:1,`user`:1}");
    ck_assert_str_eq(held_text(), "bad");
    fails("{`user`:1}");
    fails("{`bad`:1,`user`:1}");
    rests_holding("bad user");
    keys_set("{`bad`:1,`pin`:1,`user`:1}");
    fails("{`pin`:1}");
    passes("{`pin`:1,`user`:1}");
    rests_holding("bad");
}
END_TEST

START_TEST(change_of_a_member_is_tried_with_its_group_and_then_once_without)
{
    begin("1", "{}", "{`a`:1,`b`:1}");
    fails("{`a`:1,`b`:1}");
    keys_set("{`a`:2,`b`:1}");
    fails("{`a`:2,`b`:1}");
    fails("{`a`:2}");
    rests_holding("a b");
    keys_set("{`b`:1}");
    passes("{`b`:1}");
    rests_holding("");
}
END_TEST

/* _i: whether the later change is the bad one. */
START_TEST(changes_that_failed_together_are_tried_apart)
{
    begin("1", "{}", "{`a`:1}");
    keys_set("{`a`:1,`b`:1}");
    fails("{`a`:1,`b`:1}");
    if (_i == 1) {
        fails("{`b`:1}");
    }
    passes(_i == 1 ? "{`a`:1}" : "{`b`:1}");
    rests_holding(_i == 1 ? "b" : "a");
}
END_TEST

/* _i: whether the first change has failed, or was aborted. */
START_TEST(document_that_violates_the_schema_is_never_tried)
{
    fleet.definition.schema =
        bytes_of("{\"if\":{\"required\":[\"b\"]},\"then\":{\"required\":[\"a\"]}}");
    begin("1", "{}", "{`a`:1}");
    if (_i == 1) {
        fails("{`a`:1}");
    } else {
        act(SM_APP_ABORT, 0);
    }
    keys_set("{`a`:1,`b`:1}");
    if (_i == 0) {
        rests_holding("a b");
        act(SM_APP_RETRY, 0);
    }
    fails("{`a`:1,`b`:1}");
    rests_holding("a b");
}
END_TEST

START_TEST(change_that_needs_a_withdrawn_setting_waits_for_it_and_blocks_no_other)
{
    fleet.definition.schema =
        bytes_of("{\"if\":{\"required\":[\"b\"]},\"then\":{\"required\":[\"a\"]}}");
    begin("", "{}", "{`a`:1}");
    act(SM_APP_ROLLBACK, 0);
    keys_set("{`a`:1,`b`:1}");
    keys_set("{`a`:1,`b`:1,`pin`:1}");
    ck_assert_str_eq(stable_text(), "{`pin`:1}");
    keys_set("{`a`:2,`b`:1,`pin`:1}");
    ck_assert_str_eq(stable_text(), "{`a`:2,`b`:1,`pin`:1}");
}
END_TEST

START_TEST(schema_that_forbids_the_stable_value_of_a_held_setting_is_a_fault)
{
    begin("", "{}", "{`a`:1}");
    act(SM_APP_ROLLBACK, 0);
    fleet.definition.schema = bytes_of("{\"required\":[\"a\"]}");
    steps_set("");
    keys_set("{`a`:1,`pin`:1}");
    ck_assert_int_eq(app_of("a").fault, SM_APP_SCHEMA);
    ck_assert_str_eq(stable_text(), "{}");
}
END_TEST

START_TEST(rollback_after_a_failure_needs_a_version)
{
    begin("1", "{}", "{`a`:1}");
    passes("{`a`:1}");
    keys_set("{`a`:2}");
    fails("{`a`:2}");
    ck_assert(!control(SM_APP_ROLLBACK, 0));
    act(SM_APP_ROLLBACK, 1);
}
END_TEST

/* _i: the first step passes, fails, or the keys are reverted. */
START_TEST(deferred_change_follows_the_verdict)
{
    begin("1,2", "{}", "{`a`:1}");
    replica.time_ms += BAKE_MS + TIMEOUT_MS;
    keys_set("{`a`:1,`rate`:1}");
    keys_set("{`a`:1,`rate`:2}");
    ck_assert(app_of("a").hold.is_deferred && !is_stale("a"));
    if (_i == 0) {
        passes("{`a`:1,`rate`:1}");
        ck_assert_str_eq(candidate_text(), "{`a`:1,`rate`:2}");
    } else if (_i == 1) {
        fails("{`a`:1,`rate`:1}");
        keys_set("{`a`:1,`rate`:3}");
        passes("{`rate`:2}");
    } else {
        keys_set("{}");
        rests_holding("");
    }
    ck_assert(!app_of("a").hold.is_deferred);
}
END_TEST

/* _i: whether the bad setting arrives in one write with the busy one. */
START_TEST(busy_key_brings_a_bad_setting_back_only_a_few_times)
{
    uint32_t failures_count = 0;
    char text[64];

    begin("1", "{}", _i == 0 ? "{`bad`:1}" : "{`bad`:1,`rate`:0}");
    for (uint32_t rate = 1; rate <= 20; rate++) {
        (void)snprintf(text, sizeof(text), "{`bad`:1,`rate`:%u}", rate);
        keys_set(text);
        const bool is_bad = strstr(candidate_text(), "bad") != NULL;
        failures_count += is_bad;
        verdict_give(is_bad ? SM_PLAN_GIVE_UP : SM_PLAN_PASS);
        merge_if_due();
    }
    ck_assert_uint_le(failures_count, 2);
    ck_assert_str_eq(stable_text(), "{`rate`:20}");
}
END_TEST

START_TEST(abort_starts_no_change_that_was_set_aside)
{
    begin("1", "{}", "{`a`:1}");
    keys_set("{`a`:1,`b`:1}");
    keys_set("{`a`:1,`b`:1,`c`:1}");
    fails("{`a`:1,`b`:1,`c`:1}");
    fails("{`b`:1,`c`:1}");
    ck_assert_str_eq(candidate_text(), "{`c`:1}");
    act(SM_APP_ABORT, 0);
    rests_holding("a b c");
}
END_TEST

TEST_SUITE(held)
{
    tcase_add_checked_fixture(tcase, rollout_open, rollout_close);
    tcase_add_loop_test(tcase, busy_key_brings_a_bad_setting_back_only_a_few_times, 0, 2);
    tcase_add_test(tcase, each_withdrawn_setting_is_held_until_it_changes_or_a_retry);
    tcase_add_loop_test(tcase, additions_removals_and_changes_of_type_are_held, 0,
                        sizeof(shapes) / sizeof(shapes[0]));
    tcase_add_test(tcase, hold_survives_a_rollback_that_changes_the_type_of_its_parent);
    tcase_add_test(tcase, undone_rollback_holds_only_what_was_held_before);
    tcase_add_loop_test(tcase, merge_in_flight_cannot_release_a_hold, 0, 2);
    tcase_add_test(tcase, held_value_keeps_its_former_layer_and_forget_reports_it);
    tcase_add_test(tcase, forget_reports_a_version_that_inherited_an_old_value);
    tcase_add_test(tcase, too_many_held_settings_break_the_app_until_a_retry);
    tcase_add_test(tcase, unrelated_change_is_tried_without_the_group_and_then_once_with_it);
    tcase_add_test(tcase, change_of_a_member_is_tried_with_its_group_and_then_once_without);
    tcase_add_loop_test(tcase, changes_that_failed_together_are_tried_apart, 0, 2);
    tcase_add_loop_test(tcase, document_that_violates_the_schema_is_never_tried, 0, 2);
    tcase_add_test(tcase, change_that_needs_a_withdrawn_setting_waits_for_it_and_blocks_no_other);
    tcase_add_test(tcase, schema_that_forbids_the_stable_value_of_a_held_setting_is_a_fault);
    tcase_add_test(tcase, rollback_after_a_failure_needs_a_version);
    tcase_add_loop_test(tcase, deferred_change_follows_the_verdict, 0, 3);
    tcase_add_test(tcase, abort_starts_no_change_that_was_set_aside);
}
