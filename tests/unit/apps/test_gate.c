/* The app "prod" comes after "staging". Both have all.yaml and a layer of their own. */
#include "apps/write_check.h"
#include "gate_fixture.h"

#define STAGING chained("staging", "all.yaml staging.yaml", "")
#define PROD    chained("prod", "all.yaml prod.yaml", "staging")

/* Goes by name, so "prod" is merged while its predecessor is still stale. */
static void merge_all(void)
{
    struct sm_app app = {.create_index = 0};

    for (uint32_t count = 0; sm_app_next(now(), app.definition.name, &app); count++) {
        quick_assert(count < 100);
        if (sm_app_is_stale(now(), &app)) {
            (void)apply(merge_prepare(&app));
            app.definition.name = bytes_of("");
        }
    }
}

static void change(const char *key, const char *text)
{
    layer_put(key, text);
    merge_all();
}

static void start(struct sm_app_definition staging, struct sm_app_definition prod)
{
    quick_assert(definition_store(staging) == SM_DONE && definition_store(prod) == SM_DONE);
    layer_put("staging.yaml", "{}");
    layer_put("prod.yaml", "{}");
    change("all.yaml", "{a: 1, b: 1}");
}

static void prod_expect(const char *document, enum app_gate_verdict verdict)
{
    merge_all();
    const struct sm_app app = app_of("prod");
    ck_assert_int_eq(app_gate_cause_of(&app.hold).verdict, verdict);
    ck_assert_str_eq(document_of("prod", true), document);
}

START_TEST(change_waits_whole_and_follows_later_writes)
{
    start(STAGING, PROD);
    change("all.yaml", "{a: 2, b: 1}");
    change("prod.yaml", "{c: 1}");
    prod_expect("{`a`:1,`b`:1}", APP_GATE_ROLLOUT);
    layer_put("all.yaml", "{a: 2}");
    rollout_end("staging", true);
    prod_expect("{`a`:1,`b`:1}", APP_GATE_ROLLOUT);
    rollout_end("staging", true);
    prod_expect("{`a`:2,`c`:1}", APP_GATE_PASSED);
}
END_TEST

START_TEST(own_overrides_neither_wait_nor_count_as_untested)
{
    start(STAGING, PROD);
    change("staging.yaml", "[");
    change("prod.yaml", "{a: 5, b: null}");
    prod_expect("{`a`:5}", APP_GATE_PASSED);
    ck_assert_str_eq(untested_of("prod"), "");
}
END_TEST

/* The value that appears comes from the app's own layer, but the shared layer has caused the change. */
START_TEST(deleted_shared_override_is_a_change_of_the_shared_layer)
{
    start(STAGING, chained("prod", "prod.yaml all.yaml", "staging"));
    change("prod.yaml", "{a: 5}");
    change("staging.yaml", "[");
    change("all.yaml", "{b: 1}");
    prod_expect("{`a`:1,`b`:1}", APP_GATE_BROKEN);
    change("staging.yaml", "{}");
    ck_assert_str_eq(document_of("prod", true), "{`a`:5,`b`:1}");
    ck_assert_str_eq(untested_of("prod"), "a");
}
END_TEST

START_TEST(hold_is_inherited_and_released_with_the_predecessor)
{
    start(STAGING, PROD);
    change("all.yaml", "{a: 2, b: 1}");
    change("prod.yaml", "{c: 1}");
    rollout_end("staging", false);
    prod_expect("{`a`:1,`b`:1,`c`:1}", APP_GATE_HELD);
    rollout_end("prod", true);
    ck_assert(act_on("prod", SM_APP_RETRY));
    prod_expect("{`a`:1,`b`:1,`c`:1}", APP_GATE_HELD);
    ck_assert(!app_held_has_failure(app_of("prod").hold.record));
    ck_assert(act_on("staging", SM_APP_RETRY));
    prod_expect("{`a`:1,`b`:1,`c`:1}", APP_GATE_ROLLOUT);
    rollout_end("staging", true);
    prod_expect("{`a`:2,`b`:1,`c`:1}", APP_GATE_PASSED);
}
END_TEST

START_TEST(failed_change_is_not_retried_with_a_group_that_the_predecessor_holds)
{
    start(STAGING, PROD);
    change("all.yaml", "{a: 2, b: 1}");
    rollout_end("staging", true);
    merge_all();
    rollout_end("prod", false);
    ck_assert(act_on("staging", SM_APP_ROLLBACK));
    change("prod.yaml", "{c: 1}");
    rollout_end("prod", false);
    prod_expect("{`a`:1,`b`:1}", APP_GATE_PASSED);
}
END_TEST

START_TEST(rollback_of_the_predecessor_cancels_the_candidate)
{
    start(STAGING, PROD);
    change("all.yaml", "{a: 2, b: 1}");
    rollout_end("staging", true);
    prod_expect("{`a`:2,`b`:1}", APP_GATE_PASSED);
    ck_assert(act_on("staging", SM_APP_ROLLBACK));
    if (_i == 1) {
        layer_put("all.yaml", "{a: 2, b: 2}");
    }
    prod_expect("{`a`:1,`b`:1}", _i == 1 ? APP_GATE_ROLLOUT : APP_GATE_HELD);
}
END_TEST

START_TEST(candidate_goes_on_while_the_next_change_waits)
{
    start(STAGING, PROD);
    change("all.yaml", "{a: 2, b: 1}");
    rollout_end("staging", true);
    merge_all();
    change("all.yaml", "{a: 3, b: 1}");
    rollout_end("prod", true);
    prod_expect("{`a`:2,`b`:1}", APP_GATE_ROLLOUT);
}
END_TEST

START_TEST(override_is_reported_while_its_value_is_in_use)
{
    start(STAGING, PROD);
    change("staging.yaml", "{a: 2}");
    change("all.yaml", "{a: 2, b: 1}");
    rollout_end("prod", true);
    prod_expect("{`a`:2,`b`:1}", APP_GATE_PASSED);
    ck_assert_str_eq(untested_of("prod"), "a");
    change("prod.yaml", "{a: 7}");
    rollout_end("prod", true);
    merge_all();
    ck_assert_str_eq(untested_of("prod"), "");
}
END_TEST

START_TEST(unfit_predecessor_approves_nothing)
{
    const enum app_gate_verdict verdict = (enum app_gate_verdict)_i;

    start(STAGING, PROD);
    change("all.yaml", "{a: 2, b: 1}");
    if (verdict == APP_GATE_NO_POLICY) {
        (void)define("staging", "all.yaml");
    } else if (verdict == APP_GATE_BROKEN) {
        layer_put("staging.yaml", "[");
    } else {
        (void)undefine("staging");
    }
    prod_expect("{`a`:1,`b`:1}", verdict);
    (void)definition_store(chained("prod", "all.yaml prod.yaml", ""));
    prod_expect("{`a`:2,`b`:1}", APP_GATE_PASSED);
}
END_TEST

START_TEST(recreated_predecessor_approves_nothing_before_its_first_rollout)
{
    start(STAGING, PROD);
    change("all.yaml", "{a: 2, b: 1}");
    rollout_end("staging", false);
    prod_expect("{`a`:1,`b`:1}", APP_GATE_HELD);
    (void)undefine("staging");
    (void)definition_store(STAGING);
    prod_expect("{`a`:1,`b`:1}", APP_GATE_UNPROVEN);
    change("all.yaml", "{a: 3, b: 1}");
    rollout_end("staging", true);
    prod_expect("{`a`:3,`b`:1}", APP_GATE_PASSED);
}
END_TEST

START_TEST(return_to_the_first_version_of_the_predecessor_does_not_wait)
{
    start(STAGING, PROD);
    change("prod.yaml", "{a: 5}");
    rollout_end("prod", true);
    change("prod.yaml", "{}");
    prod_expect("{`a`:1,`b`:1}", APP_GATE_PASSED);
}
END_TEST

START_TEST(removal_of_all_settings_waits)
{
    struct sm_app_definition prod = PROD;

    prod.is_spring = _i == 1;
    start(STAGING, prod);
    change("all.yaml", "{}");
    prod_expect("{`a`:1,`b`:1}", APP_GATE_ROLLOUT);
    rollout_end("staging", true);
    prod_expect("{}", APP_GATE_PASSED);
}
END_TEST

START_TEST(check_of_a_write_notices_an_inherited_hold)
{
    const struct sm_command put = {
        .type = SM_COMMAND_KV_PUT,
        .put = {.key = bytes_of("prod.yaml"), .value = bytes_of("c: 1")}};
    struct sm_app_definition prod = PROD;
    struct app_changes changes;
    struct app_verdict verdict;

    prod.is_spring = _i == 1;
    start(STAGING, prod);
    change("all.yaml", "{a: 2, b: 1}");
    rollout_end("staging", false);
    merge_all();
    app_write_check_collect(now(), &put, &changes);
    app_write_check_judge(now(), &changes, NULL, APP_MERGE_STEPS, &verdict);
    ck_assert_int_eq(verdict.outcome, APP_HELD);
    app_merge_done(&verdict.merge);
    app_changes_done(&changes);
}
END_TEST

START_TEST(promotion_covers_only_what_was_waiting)
{
    start(STAGING, PROD);
    change("all.yaml", "{a: 2, b: 1}");
    ck_assert(act_on("staging", SM_APP_ABORT));
    change("all.yaml", "{a: 2, b: 2}");
    ck_assert(!act_on("prod", SM_APP_PROMOTE_ALL) && act_on("prod", SM_APP_PROMOTE));
    layer_put("all.yaml", "{a: 2, b: 3}");
    ck_assert(!act_on("prod", SM_APP_PROMOTE));
    prod_expect("{`a`:1,`b`:1}", APP_GATE_ROLLOUT);
    ck_assert(act_on("prod", SM_APP_PROMOTE));
    prod_expect("{`a`:1,`b`:3}", APP_GATE_HELD);
    rollout_end("staging", false);
    replica_restore(&replica, &replica);
    prod_expect("{`a`:1,`b`:3}", APP_GATE_HELD);
    rollout_end("prod", true);
    ck_assert(act_on("prod", SM_APP_PROMOTE));
    prod_expect("{`a`:2,`b`:3}", APP_GATE_PASSED);
}
END_TEST

START_TEST(merge_rules_and_profiles_may_differ)
{
    static const char *const contents[] = {
        "{db: {max-pool: 2, hosts: [x]}}", "{db: {max-pool: 3, hosts: [x]}}",
        "{db: {max-pool: 3, hosts: [x, z]}}", "{db: {max-pool: 3}}"};
    struct sm_app_definition staging = STAGING;
    struct sm_app_definition prod = PROD;

    staging.is_spring = (_i & 1) != 0;
    staging.profile = bytes_of("staging");
    prod.is_spring = (_i & 2) != 0;
    prod.profile = bytes_of("prod");
    start(staging, prod);
    for (size_t i = 0; i < sizeof(contents) / sizeof(contents[0]); i++) {
        change("all.yaml", contents[i]);
        ck_assert(!is_rolling("prod"));
        rollout_end("staging", true);
        merge_all();
        ck_assert(is_rolling("prod"));
        rollout_end("prod", true);
    }
    change("all.yaml",
           "{db: {max-pool: 3}}\n---\nspring.config.activate.on-profile: prod\ndb: {max-pool: 9}");
    ck_assert(is_rolling("prod"));
    ck_assert_str_eq(untested_of("prod"), "db.max-pool");
}
END_TEST

START_TEST(shared_part_of_a_joined_import_waits)
{
    static const char *const contents[] = {"spring.config.import: /a", "spring.config.import: /b",
                                           "{}"};
    struct sm_app_definition staging = STAGING;
    struct sm_app_definition prod = PROD;

    staging.is_spring = prod.is_spring = true;
    staging.profile = bytes_of(_i == 0 ? "" : "staging");
    quick_assert(definition_store(staging) == SM_DONE && definition_store(prod) == SM_DONE);
    layer_put("staging.yaml", "spring.config.import: /staging");
    layer_put("prod.yaml", "spring.config.import: /prod");
    change("all.yaml", "{}");
    for (size_t i = 0; i < sizeof(contents) / sizeof(contents[0]); i++) {
        change("all.yaml", contents[i]);
        ck_assert(!is_rolling("prod"));
        rollout_end("staging", true);
        merge_all();
        ck_assert(is_rolling("prod"));
        ck_assert_str_eq(untested_of("prod"), "");
        rollout_end("prod", true);
    }
    change("staging.yaml", "[");
    change("prod.yaml", "spring.config.import: /own");
    prod_expect("{`spring.config.import`:`/own`}", APP_GATE_PASSED);
}
END_TEST

START_TEST(converted_value_waits)
{
    struct sm_app_definition prod = chained("prod", "f/", "staging");

    prod.schema = bytes_of("{\"properties\":{\"a\":{\"type\":\"integer\"}}}");
    layer_put("f/a", "1");
    start(chained("staging", "f/", ""), prod);
    change("f/a", "2");
    prod_expect("{`a`:1}", APP_GATE_ROLLOUT);
    rollout_end("staging", true);
    prod_expect("{`a`:2}", APP_GATE_PASSED);
}
END_TEST

START_TEST(new_order_waits)
{
    struct sm_app_definition staging = STAGING;
    struct sm_app_definition prod = PROD;

    staging.keeps_order = prod.keeps_order = true;
    start(staging, prod);
    change("all.yaml", "{b: 1, a: 1}");
    prod_expect("{`a`:1,`b`:1}", APP_GATE_ROLLOUT);
    rollout_end("staging", true);
    prod_expect("{`b`:1,`a`:1}", APP_GATE_PASSED);
}
END_TEST

START_TEST(state_machine_refuses_the_definition_that_closes_a_cycle)
{
    ck_assert_int_eq(definition_store(chained("x", "f/", "x")), SM_INVALID_CHAIN);
    ck_assert_int_eq(definition_store(chained("x", "f/", "y")), SM_DONE);
    ck_assert_int_eq(definition_store(chained("y", "f/", "z")), SM_DONE);
    ck_assert_int_eq(definition_store(chained("z", "f/", "x")), SM_INVALID_CHAIN);
}
END_TEST

TEST_SUITE(gate)
{
    tcase_add_checked_fixture(tcase, rollout_open, rollout_close);
    tcase_add_test(tcase, change_waits_whole_and_follows_later_writes);
    tcase_add_test(tcase, own_overrides_neither_wait_nor_count_as_untested);
    tcase_add_test(tcase, deleted_shared_override_is_a_change_of_the_shared_layer);
    tcase_add_test(tcase, hold_is_inherited_and_released_with_the_predecessor);
    tcase_add_test(tcase, failed_change_is_not_retried_with_a_group_that_the_predecessor_holds);
    tcase_add_loop_test(tcase, rollback_of_the_predecessor_cancels_the_candidate, 0, 2);
    tcase_add_test(tcase, candidate_goes_on_while_the_next_change_waits);
    tcase_add_test(tcase, override_is_reported_while_its_value_is_in_use);
    tcase_add_loop_test(tcase, unfit_predecessor_approves_nothing, APP_GATE_NO_POLICY,
                        APP_GATE_MISSING + 1);
    tcase_add_test(tcase, recreated_predecessor_approves_nothing_before_its_first_rollout);
    tcase_add_test(tcase, return_to_the_first_version_of_the_predecessor_does_not_wait);
    tcase_add_loop_test(tcase, removal_of_all_settings_waits, 0, 2);
    tcase_add_loop_test(tcase, check_of_a_write_notices_an_inherited_hold, 0, 2);
    tcase_add_test(tcase, promotion_covers_only_what_was_waiting);
    tcase_add_loop_test(tcase, merge_rules_and_profiles_may_differ, 0, 4);
    tcase_add_loop_test(tcase, shared_part_of_a_joined_import_waits, 0, 2);
    tcase_add_test(tcase, converted_value_waits);
    tcase_add_test(tcase, new_order_waits);
    tcase_add_test(tcase, state_machine_refuses_the_definition_that_closes_a_cycle);
}
