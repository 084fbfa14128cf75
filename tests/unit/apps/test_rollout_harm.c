/* Rollouts during which instances that do not run the candidate get into trouble. */
#include "unit/apps/harm_fixture.h"

/* -- checks -- */

START_TEST(canary_that_starves_the_others_is_withdrawn)
{
    change_start("1,100%");
    is_well = unless_starved;
    if (_i == 0) {
        live_until_cure();
    } else {
        live_until(_i == 1 ? "harm" : "step-back");
    }
    leader_change();
    live(4 * TIMEOUT_MS);
    EXPECT("failed/harm 1 11111");
    ck_assert_uint_eq(exposed_max, 2);
    ck_assert_uint_eq(rollout_now().harm.returns_count, 1);
}
END_TEST

START_TEST(harm_that_begins_during_a_pause_must_repeat_before_it_fails_the_change)
{
    change_start("1,pause,100%");
    live(3 * BAKE_MS);
    EXPECT("paused/pause 2 21111");
    is_well = unless_starved;
    live(8 * TIMEOUT_MS);
    EXPECT("failed/harm 2 11111");
    ck_assert_uint_eq(rollout_now().harm.returns_count, 1);
}
END_TEST

START_TEST(next_change_does_not_take_the_harm_of_the_last_for_normal)
{
    change_start("1,100%");
    is_well = unless_starved;
    live_until_cure();
    push(V3);
    live(8 * TIMEOUT_MS);
    EXPECT("failed/harm 1 11111");
}
END_TEST

START_TEST(next_change_does_not_take_harm_that_began_during_a_pause_for_normal)
{
    change_start("1,pause,100%");
    live(2 * TIMEOUT_MS);
    is_well = unless_starved;
    live_until("harm");
    push(V3);
    live(10 * TIMEOUT_MS);
    ck_assert_int_eq(rollout_now().reason, SM_ROLLOUT_HARM);
    ck_assert_uint_eq(exposed_count(), 0);
}
END_TEST

START_TEST(next_change_goes_to_the_canary_and_not_to_an_instance_that_was_about_to_try_a_cure)
{
    change_start("1,100%");
    is_well = with_the_candidate;
    live_until_cure();
    EXPECT("running 1 22111");
    fleet.definition.policy.max_failures = (struct sm_app_amount){SM_APP_INSTANCES, COUNT};
    steps_set("1,100%"); /* so that harm does not halt the new step */
    push(V3);
    tick();
    EXPECT("running 1 31111");
}
END_TEST

/* The other instances have yet to recover when the operator retries. */
START_TEST(retry_does_not_take_the_harm_of_an_aborted_change_for_normal)
{
    change_start("1,100%");
    is_well = unless_starved;
    live_until("harm");
    ck_assert(control(SM_APP_ABORT, 0));
    ck_assert(control(SM_APP_RETRY, 0));
    merge_layers();
    tick();
    live(10 * TIMEOUT_MS);
    EXPECT("failed/harm 1 11111");
}
END_TEST

START_TEST(instances_that_have_recovered_since_the_first_switch_are_no_longer_excused)
{
    is_well = first_or_no_outage;
    is_outage = true;
    change_start("1,100%");
    is_outage = false;
    live(2 * INTERVAL_MS);
    is_well = unless_starved;
    live(10 * TIMEOUT_MS);
    EXPECT("failed/harm 1 11111");
}
END_TEST

START_TEST(last_pause_is_not_promoted_during_a_step_back)
{
    change_start("1,pause");
    live_until("promotion");
    is_well = unless_starved;
    live_until("step-back");
    ck_assert(!control(SM_APP_PROMOTE, 0));
    ck_assert_uint_eq(app_of("a").stable_number, 1);
    ck_assert(control(SM_APP_PROMOTE_ALL, 0));
}
END_TEST

static bool unless_version_2_runs(uint32_t i)
{
    (void)i;
    return target_of(0) != 2 && target_of(1) != 2;
}

START_TEST(fix_is_not_blamed_for_the_harm_of_the_candidate_that_it_replaces)
{
    serves_well = unless_version_2_runs;
    fleet.definition.policy.max_unavailable = (struct sm_app_amount){SM_APP_INSTANCES, 1};
    change_start("2,100%");
    live(3 * INTERVAL_MS);
    EXPECT("running 1 22111");
    push(V3);
    live(10 * TIMEOUT_MS);
    EXPECT("succeeded 2 33333");
}
END_TEST

START_TEST(candidate_that_cures_reaches_all_that_are_down)
{
    change_start("1,2,100%");
    is_well = with_the_candidate;
    live_until_cure();
    EXPECT("running 1 22111");
    live(2 * INTERVAL_MS);
    EXPECT("running 1 22222");
    live(3 * TIMEOUT_MS);
    EXPECT("succeeded 3 22222");
    ck_assert_uint_eq(rollout_now().harm.returns_count, 0);
}
END_TEST

/* The stable version stops working before or during the pause. That looks like a database that is slow to recover from the canary. */
START_TEST(cure_waits_for_the_approval_of_a_pause)
{
    change_start("1,pause,100%");
    live(_i == 0 ? 0 : 2 * BAKE_MS);
    is_well = with_the_candidate;
    live(LONG_MS);
    EXPECT(_i == 0 ? "paused/inconclusive 1 11111" : "paused/pause 2 11111");
    ck_assert_uint_eq(exposed_max, 1);
    ck_assert(control(SM_APP_PROMOTE_ALL, 0));
    live(2 * INTERVAL_MS);
    ck_assert_uint_eq(exposed_count(), COUNT);
}
END_TEST

/* The outage ends, or a person accepts it. */
START_TEST(harm_that_outlasts_the_step_back_is_inconclusive)
{
    change_start("1,100%");
    is_well = first_or_no_outage;
    is_outage = true;
    live_until("inconclusive");
    leader_change();
    live(LONG_MS);
    EXPECT("paused/inconclusive 1 11111");
    if (_i == 0) {
        is_outage = false;
    } else {
        ck_assert(control(SM_APP_PROMOTE, 0));
        live(INTERVAL_MS);
        EXPECT("running 1 21111");
    }
    live(4 * TIMEOUT_MS);
    EXPECT("succeeded 2 22222");
}
END_TEST

START_TEST(one_broken_instance_does_not_block_a_change)
{
    change_start("1,100%");
    is_well = unless_second;
    live(8 * TIMEOUT_MS);
    EXPECT("succeeded 2 22222");
    ck_assert_uint_eq(rollout_now().harm.returns_count, 0);
}
END_TEST

START_TEST(instances_that_were_down_before_or_are_tolerated_are_no_harm)
{
    is_well = _i == 0 ? unless_second : always;
    fleet.definition.policy.max_failures.unit = SM_APP_PERCENT;
    fleet.definition.policy.max_failures.value = _i == 0 ? 0 : 20;
    change_start("1,100%");
    is_well = unless_second;
    live(4 * TIMEOUT_MS);
    EXPECT("succeeded 2 22222");
    ck_assert_uint_eq(rollout_now().harm.returns_count, 0);
}
END_TEST

START_TEST(step_back_takes_one_slot_at_a_time)
{
    fleet.definition.policy.max_unavailable = (struct sm_app_amount){SM_APP_INSTANCES, 1};
    change_start("3,pause");
    live(3 * BAKE_MS);
    EXPECT("paused/pause 2 22211");
    update(3, REGISTRY_CRITICAL);
    update(4, REGISTRY_CRITICAL);
    wait_ms(GRACE_MS);
    wait_ms(TIMEOUT_MS);
    EXPECT("paused/pause 2 12211");
    wait_ms(MARGIN_MS);
    EXPECT("paused/pause 2 12211");
    adopt_range(0, 0);
    EXPECT("paused/pause 2 11211");
}
END_TEST

/* -- requests -- */

START_TEST(canary_that_makes_all_requests_fail_is_withdrawn)
{
    serves_well = unless_overloaded;
    change_start("1,100%");
    live(6 * TIMEOUT_MS);
    EXPECT("failed/harm 1 11111");
    ck_assert_uint_eq(exposed_max, 1);
}
END_TEST

START_TEST(canary_that_makes_only_the_requests_of_the_others_fail_is_withdrawn)
{
    serves_well = unless_starved;
    change_start("1,pause,100%");
    live(6 * TIMEOUT_MS);
    EXPECT("failed/harm 1 11111");
}
END_TEST

/* The requests stop before the rollout has stepped back, or just after. Bit 1 of the case adds a new leader, and bit 2 lets the
 * next requests succeed. */
START_TEST(lull_does_not_end_the_harm_to_requests)
{
    serves_well = unless_starved;
    change_start("1,100%");
    live_until((_i & 1) != 0 ? "step-back" : "harm");
    gets_requests = never;
    if ((_i & 2) != 0) {
        leader_change();
    }
    live(LONG_MS);
    EXPECT("paused/inconclusive 1 11111");
    ck_assert_str_eq(cause_now(), "inconclusive");
    gets_requests = always;
    serves_well = (_i & 4) != 0 ? always : unless_starved;
    live(10 * TIMEOUT_MS);
    EXPECT((_i & 4) != 0 ? "succeeded 2 22222" : "failed/harm 1 11111");
}
END_TEST

START_TEST(long_lull_after_a_step_back_does_not_excuse_an_outage)
{
    serves_well = unless_overloaded;
    change_start("1,100%");
    live_until("step-back");
    gets_requests = never;
    live(LONG_MS);
    live(LONG_MS);
    gets_requests = always;
    live(10 * TIMEOUT_MS);
    EXPECT("failed/harm 1 11111");
}
END_TEST

static bool unless_outage_or_overloaded(uint32_t i)
{
    return unless_outage(i) && unless_overloaded(i);
}

START_TEST(errors_just_before_the_switch_do_not_keep_a_harmful_canary_in_service)
{
    serves_well = unless_outage_or_overloaded;
    fleet_start("1,100%", COUNT);
    live(2 * TIMEOUT_MS);
    is_outage = true;
    live((_i == 0 ? 3 : 5) * INTERVAL_MS);
    is_outage = false;
    push(V2);
    tick();
    live(10 * TIMEOUT_MS);
    EXPECT(_i == 0 ? "failed/harm 1 11111" : "paused/inconclusive 1 11111");
}
END_TEST

static bool unless_last_and_stable(uint32_t i)
{
    return i != COUNT - 1 || target_of(i) != 1;
}

/* The one bad instance becomes the typical stable one as the others switch, and an outlier again when they return. */
START_TEST(step_back_that_only_dilutes_errors_does_not_fail_a_good_change)
{
    serves_well = unless_last_and_stable;
    change_start("4,100%");
    live(2 * LONG_MS);
    EXPECT("succeeded 2 22222");
}
END_TEST

/* The outage begins some time after the switch, and ends at any moment of the step back or later. */
START_TEST(shared_outage_does_not_fail_a_good_change)
{
    serves_well = unless_outage;
    change_start("1,100%");
    live(BAKE_MS);
    is_outage = true;
    live((uint64_t)_i * 4 * INTERVAL_MS);
    is_outage = false;
    live(8 * TIMEOUT_MS);
    EXPECT("succeeded 2 22222");
}
END_TEST

START_TEST(instance_that_got_no_requests_or_failed_them_is_no_canary)
{
    bool (*const which)(uint32_t i) = _i % 2 == 0 ? unless_first : unless_first_two;

    serves_well = _i < 2 ? always : which;
    gets_requests = _i < 2 ? which : always;
    change_start("1,100%");
    EXPECT(_i % 2 == 0 ? "running 1 12111" : "running 1 11211");
    live(5 * TIMEOUT_MS);
    EXPECT("succeeded 2 22222");
    ck_assert_uint_eq(rollout_now().harm.returns_count, 0);
}
END_TEST

/* -- freezes -- */

static void freeze(bool is_frozen)
{
    quick_assert(apply((struct sm_command){.type = SM_COMMAND_APP_FREEZE,
                                           .app_freeze.is_lifted = !is_frozen}) == SM_DONE);
}

START_TEST(frozen_rollout_stays_where_it_is)
{
    change_start("1,100%");
    live(INTERVAL_MS);
    replica.time_ms += BAKE_MS;
    const struct sm_command pass = plan_next();
    ck_assert_uint_gt(pass.app_plan.size, 0);
    freeze(true);
    (void)apply(pass);
    live(LONG_MS);
    EXPECT("running 1 21111");
    ck_assert_str_eq(cause_now(), "frozen");
    freeze(false);
    live(2 * TIMEOUT_MS);
    EXPECT("succeeded 2 22222");
}
END_TEST

START_TEST(frozen_rollout_withdraws_a_bad_canary_without_exposing_another_instance)
{
    change_start("1,100%");
    live(INTERVAL_MS);
    freeze(true);
    is_well = _i == 0 ? unless_starved : unless_first;
    live(4 * TIMEOUT_MS);
    EXPECT(_i == 0 ? "running 1 11111" : "failed/unhealthy 1 11111");
    freeze(false);
    live(2 * TIMEOUT_MS);
    EXPECT(_i == 0 ? "failed/harm 1 11111" : "failed/unhealthy 1 11111");
    ck_assert_uint_eq(exposed_max, 1);
}
END_TEST

START_TEST(freeze_halts_the_switch_to_a_promoted_version)
{
    change_start("1");
    live_until("slot");
    freeze(true);
    const uint32_t count = exposed_count();
    live(2 * TIMEOUT_MS);
    ck_assert_uint_eq(exposed_count(), count);
    ck_assert_str_eq(cause_now(), "frozen");
    freeze(false);
    live(TIMEOUT_MS);
    EXPECT("succeeded 1 22222");
}
END_TEST

/* -- checks that fail for a time -- */

/* The outage is shorter or longer than the bake time, and includes the canary. */
START_TEST(outage_of_all_checks_does_not_fail_a_good_change)
{
    change_start("1,100%");
    live(2 * INTERVAL_MS);
    is_well = never;
    live((uint64_t)(1 + _i * _i) * 2 * INTERVAL_MS);
    is_well = unless_first; /* its check is the last to run */
    live(INTERVAL_MS);
    is_well = always;
    live(5 * TIMEOUT_MS);
    EXPECT("succeeded 2 22222");
    ck_assert_uint_eq(rollout_now().harm.returns_count, _i >= 2);
}
END_TEST

static void flap(bool (*while_down)(uint32_t i), uint32_t count)
{
    while (count-- > 0) {
        is_well = while_down;
        live(2 * INTERVAL_MS);
        is_well = always;
        live(3 * INTERVAL_MS);
    }
}

/* A person decides, or the canary becomes steady, or it stays down. */
START_TEST(canary_that_keeps_lapsing_is_inconclusive)
{
    change_start("1,pause");
    flap(unless_first, 8);
    EXPECT("running 1 21111");
    ck_assert(!control(SM_APP_PROMOTE, 0));
    flap(unless_first, 8);
    leader_change();
    flap(unless_first, 1);
    EXPECT("paused/inconclusive 1 21111");
    if (_i == 0) {
        ck_assert(control(SM_APP_PROMOTE, 0));
    } else {
        is_well = _i == 1 ? always : unless_first;
        live(2 * BAKE_MS);
    }
    EXPECT(_i < 2 ? "paused/pause 2 21111" : "failed/unhealthy 1 11111");
}
END_TEST

START_TEST(instance_that_was_unwell_before_is_no_canary_and_no_evidence)
{
    fleet_start("1,100%", _i == 0 ? 2 : COUNT);
    flap(unless_first, 1);
    push(V2);
    tick();
    EXPECT(_i == 0 ? "running 1 12" : "running 1 12111");
    flap(unless_first, 8);
    EXPECT(_i == 0 ? "succeeded 2 22" : "succeeded 2 22222");
}
END_TEST

START_TEST(instances_that_were_all_unwell_before_are_still_judged)
{
    fleet_start("1,100%", COUNT);
    flap(never, 1);
    push(V2);
    live(BAKE_MS + 6 * INTERVAL_MS);
    is_well = unless_second;
    live(2 * TIMEOUT_MS);
    ck_assert_int_eq(rollout_now().reason, SM_ROLLOUT_UNHEALTHY);
}
END_TEST

/* Its checks pass, but it ignores the candidate, or applies it and then ignores the way back. */
START_TEST(hung_instance_is_not_chosen_again)
{
    change_start("1,100%");
    if (_i == 1) {
        adopt(0);
        ck_assert(control(SM_APP_ABORT, 0));
    }
    wait_ms(TIMEOUT_MS);
    update(0, REGISTRY_PASSING);
    wait_ms(LONG_MS);
    EXPECT(_i == 0 ? "failed/not-ready 1 11111" : "aborted/requested 1 11111");
    push(V3);
    tick();
    EXPECT("running 1 13111");
}
END_TEST

/* -- the normal state of the app -- */

static bool first_three(uint32_t i)
{
    return i < 3;
}

static bool unless_last_two_are_starved(uint32_t i)
{
    return first_three(i) || exposed_count() == 0;
}

START_TEST(peers_that_are_replaced_in_turn_and_never_start_are_harm)
{
    change_start("1,100%");
    live(INTERVAL_MS);
    for (uint32_t i = 3; i < COUNT; i++) {
        update(i, REGISTRY_CRITICAL);
        tick();
        leave(i);
        check_register(i, id_of(i), REGISTRY_CHECK_TTL, REGISTRY_CRITICAL);
        send_report(i, 1, 0, SM_APP_REASON_NONE);
        tick();
    }
    is_well = unless_last_two_are_starved;
    live_until("step-back");
    live(5 * TIMEOUT_MS);
    ck_assert_int_eq(rollout_now().state, SM_ROLLOUT_FAILED);
}
END_TEST

START_TEST(victims_of_one_candidate_are_evidence_against_the_next)
{
    change_start("1,100%");
    is_well = unless_last_two_are_starved;
    live_until("");
    live(TIMEOUT_MS + 2 * INTERVAL_MS);
    push(V3);
    live(5 * TIMEOUT_MS);
    EXPECT("failed/harm 1 11111");
}
END_TEST

/* Two instances were down from the start, or requests had failed before a step back. */
START_TEST(findings_of_a_leader_of_0_5_0_fail_no_good_change)
{
    is_well = _i == 0 ? first_three : always;
    change_start("1,pause,100%");
    live(2 * BAKE_MS);
    const struct sm_plan plan = {.name = bytes_of("a"),
                                 .seen_index = now()->last_applied,
                                 .harm = {.phase = SM_HARM_WATCHING,
                                          .since_ms = replica.time_ms,
                                          .fleet_count = COUNT,
                                          .legacy.excused_count = _i == 0 ? 2 : 0,
                                          .returns_count = 1,
                                          .has_traffic = _i == 1}};
    rk_buf_reset(&scratch);
    sm_plan_append(&plan, &scratch);
    (void)apply(
        (struct sm_command){.type = SM_COMMAND_APP_PLAN, .app_plan = rk_buf_bytes(&scratch)});
    leader_change();
    live(5 * TIMEOUT_MS);
    EXPECT("paused/pause 2 21111");
}
END_TEST

START_TEST(harm_after_a_promotion_fails_the_change_instead_of_asking_again)
{
    change_start("1,100%");
    is_well = first_or_no_outage;
    is_outage = true;
    live_until("inconclusive");
    ck_assert(control(SM_APP_PROMOTE, 0));
    is_outage = false;
    live(2 * INTERVAL_MS);
    is_outage = true;
    live(10 * TIMEOUT_MS);
    EXPECT("failed/harm 1 11111");
}
END_TEST

TEST_SUITE(rollout_harm)
{
    tcase_add_checked_fixture(tcase, harm_open, rollout_close);
    tcase_add_loop_test(tcase, canary_that_starves_the_others_is_withdrawn, 0, 3);
    tcase_add_test(tcase, harm_that_begins_during_a_pause_must_repeat_before_it_fails_the_change);
    tcase_add_test(tcase, next_change_does_not_take_the_harm_of_the_last_for_normal);
    tcase_add_test(tcase, next_change_does_not_take_harm_that_began_during_a_pause_for_normal);
    tcase_add_loop_test(tcase, cure_waits_for_the_approval_of_a_pause, 0, 2);
    tcase_add_test(tcase, retry_does_not_take_the_harm_of_an_aborted_change_for_normal);
    tcase_add_test(tcase,
                   instances_that_have_recovered_since_the_first_switch_are_no_longer_excused);
    tcase_add_test(tcase, last_pause_is_not_promoted_during_a_step_back);
    tcase_add_test(
        tcase, next_change_goes_to_the_canary_and_not_to_an_instance_that_was_about_to_try_a_cure);
    tcase_add_test(tcase, fix_is_not_blamed_for_the_harm_of_the_candidate_that_it_replaces);
    tcase_add_test(tcase, candidate_that_cures_reaches_all_that_are_down);
    tcase_add_loop_test(tcase, harm_that_outlasts_the_step_back_is_inconclusive, 0, 2);
    tcase_add_test(tcase, one_broken_instance_does_not_block_a_change);
    tcase_add_loop_test(tcase, instances_that_were_down_before_or_are_tolerated_are_no_harm, 0, 2);
    tcase_add_test(tcase, step_back_takes_one_slot_at_a_time);
    tcase_add_test(tcase, canary_that_makes_all_requests_fail_is_withdrawn);
    tcase_add_test(tcase, canary_that_makes_only_the_requests_of_the_others_fail_is_withdrawn);
    tcase_add_loop_test(tcase, lull_does_not_end_the_harm_to_requests, 0, 8);
    tcase_add_test(tcase, long_lull_after_a_step_back_does_not_excuse_an_outage);
    tcase_add_loop_test(
        tcase, errors_just_before_the_switch_do_not_keep_a_harmful_canary_in_service, 0, 2);
    tcase_add_test(tcase, step_back_that_only_dilutes_errors_does_not_fail_a_good_change);
    tcase_add_loop_test(tcase, shared_outage_does_not_fail_a_good_change, 1, 10);
    tcase_add_loop_test(tcase, instance_that_got_no_requests_or_failed_them_is_no_canary, 0, 4);
    tcase_add_test(tcase, frozen_rollout_stays_where_it_is);
    tcase_add_loop_test(
        tcase, frozen_rollout_withdraws_a_bad_canary_without_exposing_another_instance, 0, 2);
    tcase_add_test(tcase, freeze_halts_the_switch_to_a_promoted_version);
    tcase_add_loop_test(tcase, outage_of_all_checks_does_not_fail_a_good_change, 0, 6);
    tcase_add_loop_test(tcase, canary_that_keeps_lapsing_is_inconclusive, 0, 3);
    tcase_add_loop_test(tcase, instance_that_was_unwell_before_is_no_canary_and_no_evidence, 0, 2);
    tcase_add_test(tcase, instances_that_were_all_unwell_before_are_still_judged);
    tcase_add_loop_test(tcase, hung_instance_is_not_chosen_again, 0, 2);
    tcase_add_test(tcase, peers_that_are_replaced_in_turn_and_never_start_are_harm);
    tcase_add_test(tcase, victims_of_one_candidate_are_evidence_against_the_next);
    tcase_add_loop_test(tcase, findings_of_a_leader_of_0_5_0_fail_no_good_change, 0, 2);
    tcase_add_test(tcase, harm_after_a_promotion_fails_the_change_instead_of_asking_again);
}
