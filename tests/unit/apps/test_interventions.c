/* Freezes and hotfixes. */
#include "statemachine/levels.h"
#include "unit/apps/interventions_fixture.h"

/* -- freezes -- */

START_TEST(change_waits_until_every_covering_freeze_is_lifted)
{
    start(_i == 0 ? "" : "1", "{`x`:1}");
    freeze("");
    freeze("a");
    freeze("ab");
    keys_set("{`x`:2}");
    ck_assert(app_of("a").hold.is_deferred && lift(""));
    replica_reload(&replica);
    EXPECT_APP("{`x`:1}", "", "");
    ck_assert(lift("a") && !lift("a"));
    EXPECT_APP(_i == 0 ? "{`x`:2}" : "{`x`:1}", _i == 0 ? "" : "{`x`:2}", "");
}
END_TEST

START_TEST(merge_and_promotion_in_flight_do_not_pass_a_new_freeze)
{
    start("1", "{`x`:1}");
    keys_set("{`x`:2}");
    key_put("a.json", "{`x`:3}");
    const struct sm_app_merged merged = merged_of("a", SM_APP_NEW_VERSION);
    freeze("");
    (void)apply(merged_command(&merged));
    ck_assert(!control(SM_APP_PROMOTE_ALL, 0));
    EXPECT_APP("{`x`:1}", "{`x`:2}", "");
}
END_TEST

START_TEST(promotion_lets_one_change_through)
{
    start("1", "{`x`:1}");
    keys_set("{`x`:2}");
    freeze("");
    keys_set("{`x`:3}");
    ck_assert(is_frozen() && promote(SM_APP_PROMOTE) && !is_frozen());
    EXPECT_APP("{`x`:1}", "{`x`:2}", "");
    verdict_give(SM_PLAN_PASS);
    EXPECT_APP("{`x`:2}", "", "");
    ck_assert(promote(SM_APP_PROMOTE));
    EXPECT_APP("{`x`:2}", "{`x`:3}", "");
    ck_assert(!is_frozen());
    freeze("");
    ck_assert(is_frozen());
}
END_TEST

START_TEST(promotion_does_not_cover_a_later_write)
{
    start("", "{`x`:1}");
    freeze("");
    keys_set("{`x`:2}");
    ck_assert(promote(SM_APP_PROMOTE));
    keys_set("{`x`:3}");
    EXPECT_APP("{`x`:1}", "", "");
}
END_TEST

START_TEST(expiry_spares_a_freeze_that_was_renewed)
{
    const struct sm_command_app_freeze timed = {.duration_ms = 1000};
    struct sm_freeze first;

    ck_assert_int_eq(freeze_apply("a", timed), SM_DONE);
    ck_assert(sm_freeze_of(now(), bytes_of("a"), &first));
    ck_assert_uint_eq(first.ends_ms, replica.time_ms + 1000);
    freeze("a");
    const struct sm_command_app_freeze expiry = {.is_lifted = true, .index = first.cause.index};
    ck_assert_int_eq(freeze_apply("a", expiry), SM_KEY_MISSING);
}
END_TEST

/* The keys return to the stable value during the freeze, so no version or record has that write. */
START_TEST(rollback_withdraws_a_value_that_a_deferred_write_has_restored)
{
    start("1", "{`x`:1,`y`:1}");
    keys_set("{`x`:2,`y`:1}");
    ck_assert(promote(SM_APP_PROMOTE_ALL));
    keys_set(_i == 0 ? "{`x`:3,`y`:1}" : "{`x`:1,`y`:3}");
    freeze("");
    keys_set("{`x`:2,`y`:2}");
    ck_assert(control(SM_APP_ROLLBACK, 1));
    merge_if_due();
    ck_assert(lift(""));
    EXPECT_APP("{`x`:1,`y`:1}", "{`x`:1,`y`:2}", "x");
}
END_TEST

/* The second rollback returns to the version that the first one has withdrawn. _i: whether x has been restored. */
START_TEST(second_rollback_withdraws_a_value_that_a_deferred_write_has_restored)
{
    start("1", "{`x`:1,`y`:1}");
    keys_set("{`x`:2,`y`:1}");
    ck_assert(promote(SM_APP_PROMOTE_ALL));
    freeze("");
    keys_set("{`x`:2,`y`:2}");
    ck_assert(control(SM_APP_ROLLBACK, 1));
    keys_set(_i == 1 ? "{`x`:1,`y`:2}" : "{`x`:2,`y`:2}");
    ck_assert(control(SM_APP_ROLLBACK, 2));
    merge_if_due();
    ck_assert(lift(""));
    EXPECT_APP("{`x`:2,`y`:1}", "{`x`:2,`y`:2}", _i == 1 ? "x" : "");
}
END_TEST

START_TEST(forget_names_the_version_that_a_second_rollback_has_withdrawn)
{
    fleet.definition.layers = definition_of("a", "a.json b.json").layers;
    key_put("b.json", "{`y`:1}");
    start("1", "{`password`:1}");
    keys_set("{`password`:2}");
    ck_assert(promote(SM_APP_PROMOTE_ALL));
    freeze("");
    key_put("b.json", "{`y`:2}");
    merge_layers();
    ck_assert(control(SM_APP_ROLLBACK, 1) && control(SM_APP_ROLLBACK, 2));
    merge_if_due();
    ck_assert_str_eq(forget("a.json", false), "a:1");
}
END_TEST

START_TEST(freezes_are_bounded_even_by_a_restore)
{
    struct replica backup = replica_at_level(SM_EVIDENCE_LEVEL);
    char prefix[16];

    freeze("a");
    freeze("b");
    replica_restore(&backup, &replica);
    ck_assert(lift("a") && lift("b"));
    for (uint32_t i = 0; i < SM_FREEZES_MAX; i++) {
        (void)snprintf(prefix, sizeof(prefix), "p%u.", i);
        freeze(prefix);
    }
    ck_assert_int_eq(freeze_apply("a", (struct sm_command_app_freeze){.duration_ms = 1}),
                     SM_TOO_MANY_SERVICES);
    freeze("p0.");
    ck_assert(lift("p1."));
    replica_restore(&replica, &backup);
    sm_free(backup.sm);
    ck_assert_uint_eq(sm_freezes_count(now()), SM_FREEZES_MAX);
    ck_assert(lift("p0.") && lift("p63.") && lift("b"));
}
END_TEST

static void level_raise(uint32_t level)
{
    (void)apply(
        (struct sm_command){.type = SM_COMMAND_FEATURE_LEVEL, .feature_level.level = level});
}

static void return_to_level_11(void)
{
    apps_close();
    apps_open();
    level_raise(11);
}

START_TEST(shortening_a_freeze_needs_its_index_from_level_12)
{
    struct sm_command_app_freeze brief = {.duration_ms = 1000};

    return_to_level_11();
    freeze("a");
    ck_assert_int_eq(freeze_apply("a", brief), SM_DONE);
    level_raise(12);
    freeze("a");
    ck_assert_int_eq(freeze_apply("a", brief), SM_KEY_EXISTS);
    brief.index = sm_freezes_index(now());
    ck_assert_int_eq(freeze_apply("b", brief), SM_STALE_INDEX);
    ck_assert_int_eq(freeze_apply("a", brief), SM_DONE);
    freeze("a");
    ck_assert_int_eq(freeze_apply("a", brief), SM_STALE_INDEX);
}
END_TEST

START_TEST(freeze_of_all_apps_always_has_room_from_level_12)
{
    const struct sm_command_app_freeze lasting = {.duration_ms = 0};
    struct replica backup = replica_at_level(12);
    char prefix[16];

    return_to_level_11();
    for (uint32_t i = 0; i < SM_FREEZES_MAX; i++) {
        (void)snprintf(prefix, sizeof(prefix), "p%u.", i);
        freeze(prefix);
    }
    ck_assert_int_eq(freeze_apply("", lasting), SM_TOO_MANY_SERVICES);
    level_raise(12);
    freeze("");
    ck_assert_int_eq(freeze_apply("a", lasting), SM_TOO_MANY_SERVICES);
    replica_restore(&backup, &replica);
    ck_assert(lift("p0."));
    freeze("a");
    ck_assert(lift(""));
    replica_restore(&replica, &backup);
    sm_free(backup.sm);
    ck_assert(lift("") && lift("a") && !lift("p0."));
}
END_TEST

/* -- hotfixes -- */

START_TEST(pending_change_goes_on_and_its_abort_keeps_the_hotfix)
{
    start("1", "{`on`:1,`x`:1}");
    keys_set("{`on`:1,`x`:2}");
    key_put("a.json", "{`on`:0,`x`:2}");
    if (_i == 1) {
        merge_if_due();
    }
    ck_assert_str_eq(hotfix("{`on`:0}"), "done");
    ck_assert(rollout_now().pace.is_hurried);
    EXPECT_APP("{`on`:0,`x`:1}", "{`on`:0,`x`:2}", "");
    const uint64_t number = rollout_now().number;
    ck_assert_str_eq(hotfix("{`on`:0}"), "done");
    ck_assert_uint_eq(rollout_now().number, number);
    ck_assert(control(SM_APP_ABORT, 0));
    EXPECT_APP("{`on`:0,`x`:1}", "", "x");
}
END_TEST

START_TEST(hotfix_does_not_release_a_failure_that_no_merge_has_recorded)
{
    start("1", "{`on`:1,`x`:1}");
    keys_set("{`on`:1,`x`:2}");
    verdict_give(SM_PLAN_GIVE_UP);
    key_put("a.json", "{`on`:0,`x`:2}");
    ck_assert_str_eq(hotfix("{`on`:0}"), "done");
    EXPECT_APP("{`on`:0,`x`:1}", "", "x");
}
END_TEST

START_TEST(rollback_during_a_freeze_holds_back_the_hotfix_of_a_held_setting)
{
    start("1", "{`x`:1,`y`:1,`z`:1}");
    keys_set("{`x`:2,`y`:1,`z`:1}");
    ck_assert(control(SM_APP_ABORT, 0));
    keys_set("{`x`:2,`y`:2,`z`:1}");
    verdict_give(SM_PLAN_PASS);
    freeze("");
    keys_set("{`x`:3,`y`:2,`z`:2}");
    ck_assert_str_eq(hotfix("{`x`:3}"), "done");
    merge_if_due();
    ck_assert(control(SM_APP_ROLLBACK, 0) && lift(""));
    EXPECT_APP("{`x`:1,`y`:2,`z`:1}", "{`x`:1,`y`:2,`z`:2}", "x");
}
END_TEST

/* The record still has an aborted value of x, which is the value of the rollback's target or another one. */
START_TEST(rollback_during_a_freeze_holds_back_a_value_that_the_keys_have_returned_to)
{
    start("1", "{`x`:1,`y`:1}");
    keys_set("{`x`:2,`y`:1}");
    verdict_give(SM_PLAN_PASS);
    keys_set(_i == 0 ? "{`x`:1,`y`:1}" : "{`x`:3,`y`:1}");
    ck_assert(control(SM_APP_ABORT, 0));
    keys_set(_i == 0 ? "{`x`:1,`y`:2}" : "{`x`:3,`y`:2}");
    verdict_give(SM_PLAN_PASS);
    merge_if_due();
    freeze("");
    keys_set("{`x`:2,`y`:3}");
    ck_assert(control(SM_APP_ROLLBACK, 1) && lift(""));
    EXPECT_APP("{`x`:1,`y`:1}", "{`x`:1,`y`:3}", "x");
}
END_TEST

START_TEST(outdated_hotfix_is_rejected)
{
    struct app_hotfix plan;

    start("1", "{`on`:1,`x`:1}");
    keys_set("{`on`:0,`x`:2}");
    plan_make("{`on`:0}", &plan);
    plan.command.app_control.name = bytes_of("a");
    verdict_give(SM_PLAN_PASS);
    ck_assert_int_eq(apply(plan.command), SM_STALE_INDEX);
    app_hotfix_done(&plan);
}
END_TEST

/* -- hotfixes with instances -- */

enum { INSTANCES = 6, HEARTBEAT_MS = 5000 };

static bool has_change(uint32_t i)
{
    return strstr(requoted(numbered(target_of(i)).document), "`v`:2") != NULL;
}

static uint32_t exposed_count(void)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < fleet.count; i++) {
        count += has_change(i);
    }
    return count;
}

/* Sends one heartbeat for each instance. The last `starved_count` fail their checks. */
static void heartbeats_send(uint32_t starved_count)
{
    replica.time_ms += HEARTBEAT_MS;
    for (uint32_t i = 0; i < fleet.count; i++) {
        const bool is_starved = i >= fleet.count - starved_count;
        send_report(i, target_of(i), 0, SM_APP_REASON_NONE);
        update(i, is_starved ? REGISTRY_CRITICAL : REGISTRY_PASSING);
    }
    tick();
}

static void live(uint64_t duration_ms, uint32_t exposed_max)
{
    for (uint64_t ms = 0; ms < duration_ms; ms += HEARTBEAT_MS) {
        heartbeats_send(0);
        ck_assert_uint_le(exposed_count(), exposed_max);
    }
}

/* The patch of the key can become a candidate, which has both changes, before the hotfix arrives. */
START_TEST(hotfix_spreads_no_pending_change_and_passes_no_pause)
{
    rollout_start("1,pause,50%,pause,100%", INSTANCES);
    live(3 * BAKE_MS, 1);
    if (_i >= 3) {
        ck_assert(promote(SM_APP_PROMOTE));
        live(3 * BAKE_MS, INSTANCES / 2);
        EXPECT("paused/pause 4 222111");
    }
    const uint32_t exposed_max = exposed_count();
    keys_set("{`on`:0,`v`:2}");
    live(_i % 3 == 2 ? 3 * BAKE_MS : (uint64_t)(_i % 3) * HEARTBEAT_MS, exposed_max);
    ck_assert_str_eq(hotfix("{`on`:0}"), "done");
    merge_if_due();
    tick();
    for (uint32_t i = 0; i < INSTANCES; i++) {
        ck_assert_uint_eq(target_of(i), app_of("a").stable_number);
    }
    live(10 * BAKE_MS, 1);
    ck_assert_uint_eq(exposed_count(), 1);
    ck_assert(rollout_now().reason == SM_ROLLOUT_PAUSE_STEP && rollout_now().step == 1);
}
END_TEST

/* The instances take a while to recover, so they are still down when the change starts again. */
START_TEST(hotfix_does_not_excuse_the_harm_of_the_pending_change)
{
    uint64_t harmed_until_ms = 0;

    rollout_start("1", INSTANCES);
    for (uint32_t i = 0; i < 200 && is_active(); i++) {
        if (i == 2) {
            keys_set("{`on`:0,`v`:2}");
            ck_assert_str_eq(hotfix("{`on`:0}"), "done");
            merge_if_due();
            tick();
        }
        harmed_until_ms = exposed_count() > 0 ? replica.time_ms + BAKE_MS / 2 : harmed_until_ms;
        heartbeats_send(replica.time_ms < harmed_until_ms ? 3 : 0);
    }
    ck_assert_str_eq(stable_text(), "{`on`:0,`v`:1}");
    ck_assert(rollout_now().reason == SM_ROLLOUT_HARM);
}
END_TEST

/* The layers are low.json, a.json and top.json. */
static const struct {
    const char *before[3];
    const char *after[3];
    const char *patch;
    const char *outcome;
    const char *stable;
    bool is_spring;
} selections[] = {
    {{"{}", "{`db`:{`a`:1,`b`:1}}", "{}"},
     {"{}", "{`db`:{`a`:2,`b`:2}}", "{}"},
     "{`db`:{`a`:2}}",
     "done",
     "{`db`:{`a`:2,`b`:1}}",
     false},
    {{"{}", "{`db`:{`a`:1,`ab`:1}}", "{}"},
     {"{}", "{`db`:{`a`:2,`ab`:2}}", "{}"},
     "{`db`:{`a`:2}}",
     "done",
     "{`db.a`:2,`db.ab`:1}",
     true},
    {{"{}", "{`a`:1,`a.b`:1}", "{}"},
     {"{}", "{`a`:2,`a.b`:2}", "{}"},
     "{`a`:2}",
     "done",
     "{`a`:2,`a.b`:1}",
     true},
    {{"{}", "{`a`:1}", "{}"}, {"{}", "{`a`:2,`a.b`:2}", "{}"}, "{`a`:2}", "done", "{`a`:2}", true},
    {{"{}", "{`a`:1,`a.b`:1}", "{}"},
     {"{}", "{`a`:2}", "{}"},
     "{`a`:2}",
     "done",
     "{`a`:2,`a.b`:1}",
     true},
    {{"{}", "{`a.b`:1}", "{}"},
     {"{}", "{`a.b`:2,`a`:2}", "{}"},
     "{`a`:2}",
     "done",
     "{`a.b`:1,`a`:2}",
     true},
    {{"{}", "{`a`:{`b`:1},`x`:1}", "{}"},
     {"{}", "{`x`:2}", "{}"},
     "{`a`:null}",
     "done",
     "{`x`:1}",
     true},
    {{"{}", "{`a`:[{`b`:1}],`x`:1}", "{}"},
     {"{}", "{`a`:[{`b`:2}],`x`:2}", "{}"},
     "{`a`:[{`b`:2}]}",
     "done",
     "{`a`:[{`b`:2}],`x`:1}",
     true},
    {{"{}", "{`x`:1}", "{}"},
     {"{}", "{`db`:{`a`:2,`b`:2},`x`:1}", "{}"},
     "{`db`:{`a`:2}}",
     "done",
     "{`db`:{`a`:2},`x`:1}",
     false},
    {{"{}", "{`db`:{`a`:1},`x`:1}", "{}"},
     {"{}", "{`db`:{`a`:2},`x`:2}", "{}"},
     "{`db`:{},`x`:2}",
     "done",
     "{`db`:{`a`:1},`x`:2}",
     false},
    {{"{}", "{`db`:1}", "{}"},
     {"{}", "{`db`:{`a`:2,`b`:2}}", "{}"},
     "{`db`:{`a`:2}}",
     "refused",
     "{`db`:1}",
     false},
    {{"{}", "{`x`:1}", "{`x`:5}"},
     {"{}", "{`x`:2}", "{`x`:6}"},
     "{`x`:2}",
     "unused",
     "{`x`:5}",
     false},
    {{"{}", "{`x`:1}", "{}"}, {"{}", "{`x`:2}", "{`x`:6}"}, "{`x`:2}", "refused", "{`x`:1}", false},
    {{"{}", "{`x`:1,`y`:1}", "{}"},
     {"{}", "{`y`:2}", "{}"},
     "{`x`:null}",
     "done",
     "{`y`:1}",
     false},
    {{"{`x`:0}", "{`x`:1}", "{}"},
     {"{`x`:0,`y`:1}", "{}", "{}"},
     "{`x`:null}",
     "done",
     "{`x`:0}",
     false},
    {{"{`x`:0}", "{`x`:1}", "{}"},
     {"{`x`:9}", "{}", "{}"},
     "{`x`:null}",
     "refused",
     "{`x`:1}",
     false},
    {{"{`spring.config.import`:`/l`}", "{`spring.config.import`:`/a`}", "{}"},
     {"{`spring.config.import`:`/l`}", "{`spring.config.import`:`/b`}", "{}"},
     "{`spring.config.import`:`/b`}",
     "done",
     "{`spring.config.import`:`/l,/b`}",
     true},
    {{"{`spring.config.import`:`/l`}", "{}", "{}"},
     {"{`spring.config.import`:`/l`}", "{`spring.config.import`:`/b`}", "{}"},
     "{`spring.config.import`:`/b`}",
     "done",
     "{`spring.config.import`:`/l,/b`}",
     true},
    {{"{`spring.config.import`:`/l`}", "{`spring.config.import`:`/a`}", "{}"},
     {"{`spring.config.import`:`/m`}", "{`spring.config.import`:`/b`}", "{}"},
     "{`spring.config.import`:`/b`}",
     "refused",
     "{`spring.config.import`:`/l,/a`}",
     true},
    {{"{}", "{`spring.config.import`:`/a`}", "{`spring.config.import`:`/t`}"},
     {"{}", "{`spring.config.import`:`/b`}", "{}"},
     "{`spring.config.import`:`/b`}",
     "refused",
     "{`spring.config.import`:`/a,/t`}",
     true},
    {{"{}", "{`spring.config.import`:`/a`}", "{`spring.config.import`:`/t`}"},
     {"{}", "{`spring.config.import`:`/b`}", "{`spring.config.import`:`/t`}"},
     "{`spring.config.import`:`/b`}",
     "refused",
     "{`spring.config.import`:`/a,/t`}",
     true},
};

static void layers_put(const char *const documents[3])
{
    key_put("low.json", documents[0]);
    key_put("a.json", documents[1]);
    key_put("top.json", documents[2]);
    merge_layers();
}

START_TEST(hotfix_takes_only_the_patched_settings_of_its_key)
{
    fleet.definition.layers = definition_of("a", "low.json a.json top.json").layers;
    fleet.definition.is_spring = selections[_i].is_spring;
    steps_set("1");
    layers_put(selections[_i].before);
    layers_put(selections[_i].after);
    ck_assert_str_eq(hotfix(selections[_i].patch), selections[_i].outcome);
    ck_assert_str_eq(stable_text(), selections[_i].stable);
}
END_TEST

TEST_SUITE(interventions)
{
    tcase_add_checked_fixture(tcase, rollout_open, rollout_close);
    tcase_add_loop_test(tcase, change_waits_until_every_covering_freeze_is_lifted, 0, 2);
    tcase_add_test(tcase, merge_and_promotion_in_flight_do_not_pass_a_new_freeze);
    tcase_add_test(tcase, promotion_lets_one_change_through);
    tcase_add_test(tcase, promotion_does_not_cover_a_later_write);
    tcase_add_test(tcase, expiry_spares_a_freeze_that_was_renewed);
    tcase_add_loop_test(tcase, rollback_withdraws_a_value_that_a_deferred_write_has_restored, 0, 2);
    tcase_add_loop_test(tcase, second_rollback_withdraws_a_value_that_a_deferred_write_has_restored,
                        0, 2);
    tcase_add_test(tcase, forget_names_the_version_that_a_second_rollback_has_withdrawn);
    tcase_add_test(tcase, freezes_are_bounded_even_by_a_restore);
    tcase_add_test(tcase, shortening_a_freeze_needs_its_index_from_level_12);
    tcase_add_test(tcase, freeze_of_all_apps_always_has_room_from_level_12);
    tcase_add_loop_test(tcase, pending_change_goes_on_and_its_abort_keeps_the_hotfix, 0, 2);
    tcase_add_test(tcase, hotfix_does_not_release_a_failure_that_no_merge_has_recorded);
    tcase_add_test(tcase, rollback_during_a_freeze_holds_back_the_hotfix_of_a_held_setting);
    tcase_add_loop_test(
        tcase, rollback_during_a_freeze_holds_back_a_value_that_the_keys_have_returned_to, 0, 2);
    tcase_add_test(tcase, outdated_hotfix_is_rejected);
    tcase_add_loop_test(tcase, hotfix_spreads_no_pending_change_and_passes_no_pause, 0, 6);
    tcase_add_test(tcase, hotfix_does_not_excuse_the_harm_of_the_pending_change);
    tcase_add_loop_test(tcase, hotfix_takes_only_the_patched_settings_of_its_key, 0,
                        (int)(sizeof(selections) / sizeof(selections[0])));
}
