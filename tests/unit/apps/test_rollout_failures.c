/* What fails a rollout, and what does not. */
#include "rollout_fixture.h"

static void exit_and_recover(uint32_t i)
{
    send_report(i, 2, 2, SM_APP_REASON_EXITED);
    adopt(i);
}

static void restart_from_cache(uint32_t i)
{
    adopt(i);
    send_report(i, 1, 0, SM_APP_REASON_NONE);
    adopt(i);
}

static void stay_critical(uint32_t i)
{
    send_report(i, 2, 0, SM_APP_REASON_NONE);
    update(i, REGISTRY_CRITICAL);
}

static void ignore_candidate(uint32_t i)
{
    update(i, REGISTRY_PASSING);
}

static void turn_critical(uint32_t i)
{
    adopt(i);
    update(i, REGISTRY_CRITICAL);
}

static void register_as_critical(uint32_t i)
{
    adopt(i);
    check_register(i, "external", 0, REGISTRY_CRITICAL);
}

static void fall_silent_later(uint32_t i)
{
    adopt(i);
    fall_silent(i);
}

static void reject_and_leave(uint32_t i)
{
    reject(i);
    leave(i);
}

static void be_reaped(uint32_t i)
{
    member_report(id_of(i), (struct registry_report){.verb = REGISTRY_REPORT_REAP});
}

static void be_displaced(uint32_t i)
{
    fall_silent(i);
    struct sm_command command = {.type = SM_COMMAND_REGISTER_DISPLACING,
                                 .registration = registration_begin(&parts, "h", "192.0.2.1")};
    registration_service(&parts, &command.registration, "successor", "web", (uint16_t)(i + 1));
    ck_assert_int_eq(apply(command), SM_DONE);
}

static const struct {
    void (*harm)(uint32_t i);
    uint64_t after_ms;
    enum sm_rollout_reason reason;
} harms[] = {
    {reject, 0, SM_ROLLOUT_REJECTED},
    {exit_and_recover, 0, SM_ROLLOUT_EXITED},
    {restart_from_cache, 0, SM_ROLLOUT_EXITED},
    {stay_critical, TIMEOUT_MS, SM_ROLLOUT_NOT_READY},
    {ignore_candidate, TIMEOUT_MS, SM_ROLLOUT_NOT_READY},
    {turn_critical, BAKE_MS, SM_ROLLOUT_UNHEALTHY},
    {register_as_critical, TIMEOUT_MS, SM_ROLLOUT_UNHEALTHY},
    {fall_silent, TIMEOUT_MS, SM_ROLLOUT_SILENT},
    {fall_silent_later, GRACE_MS, SM_ROLLOUT_SILENT},
    {reject_and_leave, 0, SM_ROLLOUT_REJECTED},
    {be_reaped, 0, SM_ROLLOUT_SILENT},
    {be_displaced, 0, SM_ROLLOUT_SILENT},
};

START_TEST(one_failure_in_the_first_step_fails_the_rollout)
{
    const uint32_t victim = (uint32_t)_i % 2;
    const uint64_t after_ms = harms[_i / 2].after_ms;

    fleet.definition.policy.max_failures.value = 100;
    rollout_start("2,100%", 10);
    adopt(1 - victim);
    harms[_i / 2].harm(victim);
    if (after_ms > 0) {
        wait_ms(after_ms - MARGIN_MS);
        EXPECT("running 1 2211111111");
        replica.time_ms += MARGIN_MS;
    }
    wait_ms(0);
    const struct sm_rollout rollout = rollout_now();
    ck_assert_int_eq(rollout.state, SM_ROLLOUT_FAILED);
    ck_assert_int_eq(rollout.reason, harms[_i / 2].reason);
    ck_assert(rk_bytes_equal_text(rollout.failure.service_id, id_of(victim)));
    ck_assert(rollout.chosen_count == 2 && rollout.failures_count == 1);
    ck_assert_str_eq(strrchr(summary(), ' '), " 1111111111");
}
END_TEST

/* 39% of five instances is one. _i: whether a second one fails. */
START_TEST(later_step_tolerates_failures_without_replacing_them)
{
    fleet.definition.policy.max_failures.value = 39;
    fleet.definition.policy.max_unavailable.value = 100;
    rollout_start("1,5,pause", 8);
    adopt(0);
    wait_ms(BAKE_MS);
    adopt_range(1, 4);
    reject(2);
    wait_ms(0);
    EXPECT("running 2 22222111");
    leave(2);
    wait_ms(BAKE_MS);
    EXPECT("paused/pause 3 22122111");
    if (_i == 1) {
        turn_critical(0);
    }
    wait_ms(BAKE_MS);
    EXPECT(_i == 1 ? "failed/unhealthy 3 11111111" : "paused/pause 3 22122111");
}
END_TEST

START_TEST(pause_after_the_first_step_tolerates_no_failure)
{
    fleet.definition.policy.max_failures.value = 100;
    rollout_start("1,pause", 2);
    adopt(0);
    wait_ms(BAKE_MS);
    turn_critical(0);
    const struct sm_app_instance canary = instance_of(0);
    ck_assert_str_eq(sm_app_progress_text(&canary), "switching");
    wait_ms(BAKE_MS);
    EXPECT("failed/unhealthy 2 11");
}
END_TEST

/* _i: deregistration or maintenance. */
START_TEST(orderly_shutdown_is_replaced_and_the_bake_starts_again)
{
    rollout_start("1,pause", 3);
    adopt(0);
    wait_ms(BAKE_MS - MARGIN_MS);
    if (_i == 0) {
        leave(0);
        wait_ms(TIMEOUT_MS - MARGIN_MS);
        EXPECT("running 1 111");
        replica.time_ms += MARGIN_MS;
    } else {
        check_register(0, REGISTRY_SERVICE_MAINTENANCE ":c0", 0, REGISTRY_CRITICAL);
        update(0, REGISTRY_CRITICAL);
        wait_ms(0);
        EXPECT("running 1 111"); /* it still runs the candidate */
        adopt(0);
    }
    tick();
    adopt(1);
    wait_ms(BAKE_MS - MARGIN_MS);
    EXPECT("running 1 121");
    wait_ms(MARGIN_MS);
    EXPECT("paused/pause 2 121");
}
END_TEST

/* The program registers the canary's ID without checks, and its wrapper adds them again. _i: whether the probe then fails. */
START_TEST(canary_whose_checks_are_replaced_is_judged_by_their_results)
{
    rollout_start("1,pause", 2);
    adopt(0);
    struct sm_command command = {.type = SM_COMMAND_REGISTER,
                                 .registration = registration_begin(&parts, "h", "192.0.2.1")};
    registration_service(&parts, &command.registration, "c0", "web", 1);
    command.registration.replaces_checks = true;
    ck_assert_int_eq(apply(command), SM_DONE);
    wait_ms(BAKE_MS);
    EXPECT("running 1 21");
    check_register(0, "c0", REGISTRY_CHECK_TTL, REGISTRY_CRITICAL);
    check_register(0, "probe", REGISTRY_CHECK_TCP, REGISTRY_CRITICAL);
    update(0, REGISTRY_PASSING);
    wait_ms(MARGIN_MS);
    EXPECT("running 1 21");
    member_report("probe", (struct registry_report){.verb = REGISTRY_REPORT_STATUS,
                                                    .status = _i == 1 ? REGISTRY_CRITICAL
                                                                      : REGISTRY_PASSING});
    wait_ms(_i == 1 ? BAKE_MS : 0);
    EXPECT(_i == 1 ? "failed/unhealthy 1 11" : "paused/pause 2 21");
}
END_TEST

START_TEST(candidate_is_not_blamed_for_a_check_of_the_node)
{
    rollout_start("1", 1);
    adopt(0);
    struct sm_command command = {.type = SM_COMMAND_REGISTER,
                                 .registration = registration_begin(&parts, "h", "192.0.2.1")};
    registration_check(&parts, &command.registration, "disk", "", REGISTRY_CRITICAL);
    (void)apply(command);
    ck_assert_int_eq(instance_of(0).health, SM_APP_CRITICAL);
    wait_ms(BAKE_MS);
    EXPECT("succeeded 1 2");
}
END_TEST

START_TEST(output_of_a_ttl_check_is_shown_before_that_of_a_probe)
{
    const char *id = _i == 0 ? "a" : "z";

    fleet_start("1", 1);
    check_register(0, id, REGISTRY_CHECK_TCP, REGISTRY_PASSING);
    member_report(id, (struct registry_report){.verb = REGISTRY_REPORT_STATUS,
                                               .status = REGISTRY_CRITICAL,
                                               .output = bytes_of("refused")});
    update(0, REGISTRY_CRITICAL);
    ck_assert(rk_bytes_equal_text(instance_of(0).output, "refused"));
    fall_silent(0);
    ck_assert(rk_bytes_equal_text(instance_of(0).output, REGISTRY_TTL_EXPIRED_TEXT));
}
END_TEST

/* -- faults of the cluster -- */

/* _i: the canary stays healthy, flaps during the fault, or falls silent just before or after it. */
START_TEST(rollout_neither_passes_nor_fails_while_health_is_unknown)
{
    rollout_start("1", 1);
    adopt(0);
    if (_i == 2) {
        fall_silent(0);
    }
    tick();
    fleet.is_blind = true;
    if (_i == 1) {
        turn_critical(0);
        update(0, REGISTRY_PASSING);
    }
    wait_ms(TIMEOUT_MS);
    EXPECT("paused/health-unknown 1 2");
    ck_assert(!control(SM_APP_PROMOTE, 0));
    fleet.is_blind = false;
    tick();
    if (_i == 3) {
        fall_silent(0);
    }
    tick();
    adopt(0);
    wait_ms(BAKE_MS - 2 * MARGIN_MS);
    EXPECT("running 1 2");
    wait_ms(MARGIN_MS + MARGIN_MS);
    EXPECT("succeeded 1 2");
}
END_TEST

/* _i: whether the canary comes back with the member. */
START_TEST(silence_on_an_unreachable_member_pauses_the_rollout)
{
    rollout_start("1", 2);
    adopt(0);
    member_report("c0", (struct registry_report){.verb = REGISTRY_REPORT_DOUBT});
    tick();
    EXPECT("running 1 21");
    fall_silent(0);
    wait_ms(TIMEOUT_MS);
    EXPECT("paused/health-unknown 1 21");
    member_report("c0", (struct registry_report){.verb = REGISTRY_REPORT_TRUST});
    tick();
    if (_i == 1) {
        adopt(0);
    }
    wait_ms(TIMEOUT_MS);
    EXPECT(_i == 1 ? "succeeded 1 22" : "failed/silent 1 11");
}
END_TEST

/* _i: the instances of the app that fall silent: none, one of four, the canary, or two of four. */
START_TEST(network_fault_pauses_only_a_rollout_that_it_affects)
{
    rollout_start("1,pause", 4);
    adopt(0);
    app_planner_suspect_network(fleet.planner, true);
    if (_i > 0) {
        fall_silent(_i == 2 ? 0 : 1);
    }
    if (_i == 3) {
        fall_silent(2);
    }
    wait_ms(TIMEOUT_MS + MARGIN_MS);
    if (_i == 3) {
        EXPECT("running 1 1111"); /* the candidate may have harmed them, so it steps back */
        return;
    }
    EXPECT(_i < 2 ? "paused/pause 2 2111" : "paused/health-unknown 1 2111");
    app_planner_suspect_network(fleet.planner, false);
    wait_ms(TIMEOUT_MS - MARGIN_MS);
    adopt(0);
    wait_ms(BAKE_MS);
    EXPECT("paused/pause 2 2111");
}
END_TEST

START_TEST(rejection_during_a_fault_counts_afterwards)
{
    rollout_start("1", 2);
    fleet.is_blind = true;
    reject(0);
    wait_ms(0);
    EXPECT("paused/health-unknown 1 21");
    fleet.is_blind = false;
    wait_ms(0);
    EXPECT("failed/rejected 1 11");
}
END_TEST

START_TEST(abort_returns_instances_while_health_is_unknown)
{
    rollout_start("1", 2);
    adopt(0);
    fleet.is_blind = true;
    ck_assert(control(SM_APP_ABORT, 0));
    tick();
    EXPECT("aborted/requested 1 11");
}
END_TEST

/* _i: the bake or the ready timeout. */
START_TEST(new_leader_starts_the_timers_again)
{
    const uint64_t duration_ms = _i == 0 ? BAKE_MS : TIMEOUT_MS;

    rollout_start("1", 1);
    if (_i == 0) {
        adopt(0);
    }
    wait_ms(duration_ms - MARGIN_MS);
    app_planner_free(fleet.planner);
    fleet.planner = app_planner_new();
    wait_ms(duration_ms - MARGIN_MS);
    EXPECT("running 1 2");
    wait_ms(MARGIN_MS);
    EXPECT(_i == 0 ? "succeeded 1 2" : "failed/not-ready 1 1");
}
END_TEST

START_TEST(restore_cancels_a_rollout_without_holding_its_content_back)
{
    rollout_start("1,2", 3);
    adopt(0);
    wait_ms(BAKE_MS);
    adopt(1);
    replica_restore(&replica, &replica);
    EXPECT("cancelled/restored 2 221");
    ck_assert(is_stale("a") && app_of("a").stable_index == 0);
    merge_layers();
    wait_ms(GRACE_MS);
    EXPECT("running 1 321");
}
END_TEST

START_TEST(restore_keeps_failed_content_held_back)
{
    rollout_start("1", 2);
    reject(0);
    tick();
    replica_restore(&replica, &replica);
    push(" " V2);
    tick();
    EXPECT("failed/rejected 1 11");
}
END_TEST

TEST_SUITE(rollout_failures)
{
    tcase_add_checked_fixture(tcase, rollout_open, rollout_close);
    tcase_add_loop_test(tcase, one_failure_in_the_first_step_fails_the_rollout, 0,
                        2 * sizeof(harms) / sizeof(harms[0]));
    tcase_add_loop_test(tcase, later_step_tolerates_failures_without_replacing_them, 0, 2);
    tcase_add_test(tcase, pause_after_the_first_step_tolerates_no_failure);
    tcase_add_loop_test(tcase, orderly_shutdown_is_replaced_and_the_bake_starts_again, 0, 2);
    tcase_add_loop_test(tcase, canary_whose_checks_are_replaced_is_judged_by_their_results, 0, 2);
    tcase_add_test(tcase, candidate_is_not_blamed_for_a_check_of_the_node);
    tcase_add_loop_test(tcase, rollout_neither_passes_nor_fails_while_health_is_unknown, 0, 4);
    tcase_add_loop_test(tcase, output_of_a_ttl_check_is_shown_before_that_of_a_probe, 0, 2);
    tcase_add_loop_test(tcase, silence_on_an_unreachable_member_pauses_the_rollout, 0, 2);
    tcase_add_loop_test(tcase, network_fault_pauses_only_a_rollout_that_it_affects, 0, 4);
    tcase_add_test(tcase, rejection_during_a_fault_counts_afterwards);
    tcase_add_test(tcase, abort_returns_instances_while_health_is_unknown);
    tcase_add_loop_test(tcase, new_leader_starts_the_timers_again, 0, 2);
    tcase_add_test(tcase, restore_cancels_a_rollout_without_holding_its_content_back);
    tcase_add_test(tcase, restore_keeps_failed_content_held_back);
}
