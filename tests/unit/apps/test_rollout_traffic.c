/* Rollouts of instances that stay healthy, and send request counts. Durations are in intervals of five seconds. */
#include "unit/apps/traffic_fixture.h"

START_TEST(bad_traffic_fails_a_step_without_a_bake_time)
{
    fleet.definition.policy.bake_ms = 0;
    change_start("1,100%", COUNT, _i == 0 ? failing : slow);
    expect_after(STEP, "failed/traffic 1 1111", _i == 0 ? SM_TRAFFIC_ERRORS : SM_TRAFFIC_LATENCY);
    const struct sm_traffic traffic = rollout_now().traffic;
    ck_assert_uint_eq(traffic.stable_number, 1);
    ck_assert_uint_eq(traffic.candidate.requests_count, 800);
    ck_assert_uint_eq(traffic.candidate.errors_ppm, _i == 0 ? 400000 : 0);
    ck_assert_uint_eq(traffic.candidate.latency_us, _i == 0 ? 10000 : 300000);
    ck_assert_uint_eq(traffic.stable.requests_count, 2400);
    ck_assert_uint_eq(traffic.stable.latency_us, 10000);
}
END_TEST

START_TEST(difference_within_the_margin_passes)
{
    fleet.definition.policy.error_margin_percent = 45;
    fleet.definition.policy.latency_margin_percent = 3000;
    change_start("1,100%", COUNT, _i == 0 ? failing : slow);
    expect_after(3 * STEP, "succeeded 2 2222", SM_TRAFFIC_COMPARING);
    ck_assert_uint_gt(rollout_now().traffic.candidate.requests_count, 0);
}
END_TEST

START_TEST(warm_up_is_ignored_and_begins_with_the_first_request)
{
    fleet.definition.policy.warm_up_ms = (uint64_t)STEP * INTERVAL_MS;
    change_start("1,pause", COUNT, idle);
    serve(STEP);
    loads[2] = slow;
    expect_after(STEP, "running 1 2111", SM_TRAFFIC_COMPARING);
    loads[2] = good;
    expect_after(STEP, "paused/pause 2 2111", SM_TRAFFIC_COMPARING);
}
END_TEST

START_TEST(late_fault_fails_a_pause_or_a_later_step_despite_good_intervals)
{
    fleet.definition.policy.max_failures.value = 100;
    change_start("1,pause,50%,100%", COUNT, good);
    expect_after(LONG, "paused/pause 2 2111", SM_TRAFFIC_COMPARING);
    if (_i == 1) {
        ck_assert(control(SM_APP_PROMOTE, 0));
        expect_after(WARM_UP + 6, "running 3 2211", SM_TRAFFIC_COMPARING);
    }
    loads[2].errors = 10;
    expect_after(18, _i == 0 ? "failed/traffic 2 1111" : "failed/traffic 3 1111",
                 SM_TRAFFIC_ERRORS);
}
END_TEST

START_TEST(canary_is_not_blamed_for_its_host)
{
    hosts[0].extra = (struct load){.errors = 15, .latency_ms = 40};
    change_start("1,pause", _i == 0 ? COUNT : 2, good);
    expect_after(LONG, _i == 0 ? "paused/pause 2 2111" : "paused/pause 2 21", SM_TRAFFIC_COMPARING);
}
END_TEST

START_TEST(sick_stable_instance_does_not_hide_a_fault)
{
    change_start("1,100%", COUNT, _i == 0 ? failing : slow);
    hosts[3].extra = (struct load){.errors = 100, .latency_ms = 5000};
    expect_after(STEP, "failed/traffic 1 1111", _i == 0 ? SM_TRAFFIC_ERRORS : SM_TRAFFIC_LATENCY);
}
END_TEST

START_TEST(outage_blames_nothing)
{
    change_start("1,pause", COUNT, good);
    loads[1] = loads[2] = _i % 2 == 0 ? failing : slow;
    loads[2].errors *= 2;
    serve(STEP);
    EXPECT("running 1 1111"); /* it has stepped back to find the cause */
    loads[2] = loads[1] = good;
    expect_after(LONG, "paused/pause 2 2111", SM_TRAFFIC_COMPARING);
}
END_TEST

START_TEST(short_outage_delays_a_step_by_ten_intervals)
{
    change_start("1,pause", COUNT, good);
    serve(WARM_UP + 7);
    loads[1] = loads[2] = failing;
    serve(2);
    loads[1] = loads[2] = good;
    expect_after(8, "running 1 2111", SM_TRAFFIC_COMPARING);
    expect_after(5, "paused/pause 2 2111", SM_TRAFFIC_COMPARING);
}
END_TEST

START_TEST(only_a_better_candidate_passes_while_the_stable_instances_fail)
{
    loads[1] = failing;
    change_start("1,pause", COUNT, _i == 0 ? good : failing);
    expect_after(STEP, _i == 0 ? "paused/pause 2 2111" : "running 1 2111",
                 _i == 0 ? SM_TRAFFIC_COMPARING : SM_TRAFFIC_OUTAGE);
}
END_TEST

START_TEST(outage_that_fails_only_the_stable_checks_passes_nothing)
{
    loads[1] = _i == 0 ? good : idle; /* with or without a baseline */
    change_start("1,pause", 2, failing);
    loads[1] = failing;
    update(1, REGISTRY_CRITICAL);
    serve(LONG);
    EXPECT("paused/inconclusive 1 11");
}
END_TEST

START_TEST(first_step_waits_for_min_requests)
{
    fleet.definition.policy.min_requests = 5000;
    loads[1] = mute;
    change_start("1", 1, mute);
    expect_after(STEP, "running 1 2", SM_TRAFFIC_MISSING);
    loads[2] = good;
    expect_after(50, "running 1 2", SM_TRAFFIC_MIN_REQUESTS);
    expect_after(WARM_UP + 2, "succeeded 1 2", SM_TRAFFIC_NO_STABLE);
}
END_TEST

static void expect_wait_after(uint32_t intervals_count, const char *cause)
{
    static struct timeline timeline;

    serve(intervals_count);
    const struct sm_app app = app_of("a");
    timeline_recorder_read(app_planner_recorder(fleet.planner), now(), &app, &timeline);
    ck_assert_str_eq(wait_cause_text(timeline.wait.cause), cause);
}

START_TEST(wait_for_traffic_asks_for_a_person_at_its_deadline)
{
    fleet.definition.policy.min_requests = 1000000;
    change_start("1,pause", COUNT, good);
    expect_wait_after(STEP, "bake");
    serve(LONG);
    EXPECT("paused/inconclusive 1 2111");
}
END_TEST

START_TEST(missing_counts_never_pass_even_under_a_new_leader)
{
    change_start("1,100%", COUNT, good);
    serve(4 * (uint32_t)_i);
    loads[2] = mute;
    expect_after(STEP, "running 1 2111", SM_TRAFFIC_MISSING);
    loads[1] = mute;
    leader_change();
    serve(LONG);
    EXPECT("paused/inconclusive 1 1111");
}
END_TEST

START_TEST(health_decides_without_a_comparison)
{
    static const enum sm_traffic_state states[] = {SM_TRAFFIC_NONE, SM_TRAFFIC_NO_STABLE,
                                                   SM_TRAFFIC_IDLE, SM_TRAFFIC_NO_STABLE};
    const struct load stables[] = {mute, mute, good, idle};
    const struct load candidates[] = {mute, failing, idle, mute};

    loads[1] = stables[_i];
    change_start("1,pause", COUNT, candidates[_i]);
    loads[1] = states[_i] == SM_TRAFFIC_IDLE ? idle : loads[1];
    expect_after(_i == 0 ? BAKE_MS / INTERVAL_MS + 2 : STEP + 2, "paused/pause 2 2111", states[_i]);
}
END_TEST

START_TEST(single_instance_without_a_baseline_needs_only_its_bake_time)
{
    loads[1] = idle;
    change_start("1", 1, good);
    expect_after(BAKE_MS / INTERVAL_MS + 2, "succeeded 1 2", SM_TRAFFIC_NO_STABLE);
}
END_TEST

START_TEST(suspect_canary_does_not_pass_by_losing_its_traffic)
{
    change_start("1,100%", COUNT, failing);
    serve(WARM_UP + 5);
    loads[2] = idle;
    expect_after(STEP, "running 1 2111", SM_TRAFFIC_UNVISITED);
    serve(LONG);
    EXPECT("paused/inconclusive 1 1111");
}
END_TEST

/* The requests hang from the switch, during the test, or shortly before the end of the bake. */
START_TEST(canary_whose_requests_hang_waits_even_under_a_new_leader)
{
    fleet.definition.policy.bake_ms = (uint64_t)(STEP + 5) * INTERVAL_MS;
    change_start("1,pause", COUNT, good);
    serve(STEP / 2 * (uint32_t)_i);
    loads[2] = idle;
    expect_after(STEP, "running 1 2111", SM_TRAFFIC_UNVISITED);
    leader_change();
    serve(STEP);
    EXPECT("running 1 2111");
    loads[2] = good;
    expect_after(STEP, "paused/pause 2 2111", SM_TRAFFIC_COMPARING);
}
END_TEST

START_TEST(absurd_counts_are_clamped)
{
    change_start("1,100%", COUNT,
                 (struct load){.requests = 7, .errors = 1ULL << 55, .latency_ms = 1ULL << 45});
    expect_after(STEP, "failed/traffic 1 1111", SM_TRAFFIC_ERRORS);
    ck_assert_uint_eq(rollout_now().traffic.candidate.errors_ppm, SM_TRAFFIC_MILLION);
    ck_assert_uint_eq(rollout_now().traffic.candidate.latency_us, UINT32_MAX);
}
END_TEST

START_TEST(light_traffic_is_judged_in_longer_intervals)
{
    loads[1].requests = 1;
    change_start("1,100%", COUNT, (struct load){.requests = 1, .errors = 1});
    expect_after(LONG, "failed/traffic 1 1111", SM_TRAFFIC_ERRORS);
}
END_TEST

START_TEST(new_leader_or_canary_still_finds_the_fault)
{
    fleet.definition.policy.bake_ms = 0;
    change_start("1,100%", COUNT, failing);
    serve(WARM_UP + 2);
    if (_i == 0) {
        leader_change();
        wait_ms(MARGIN_MS);
    } else {
        leave(0);
        hosts[0].has_left = true;
    }
    expect_after(LONG, "failed/traffic 1 1111", SM_TRAFFIC_ERRORS);
}
END_TEST

/* The time with version 2 must neither count against version 3, nor become a baseline that excuses it. */
START_TEST(replacing_candidate_is_judged_by_its_own_requests)
{
    fleet.definition.policy.error_margin_percent = 100;
    change_start("1,pause", COUNT, failing);
    serve(LONG);
    loads[3] = _i == 0 ? good : failing;
    push(V3);
    fleet.definition.policy.error_margin_percent = 5;
    steps_set("1,pause");
    expect_after(STEP + 2, _i == 0 ? "paused/pause 2 3111" : "failed/traffic 1 1111",
                 _i == 0 ? SM_TRAFFIC_COMPARING : SM_TRAFFIC_ERRORS);
}
END_TEST

START_TEST(late_copies_and_resets_add_no_requests)
{
    fleet.definition.policy.warm_up_ms = 0;
    change_start("1,pause", COUNT, good);
    serve(2);
    const struct traffic_sample late = hosts[0].sample;
    serve(2);
    sample_send(0, late);
    serve(1);
    hosts[0].sample.counts = (struct traffic_counts){.requests = 0};
    serve(2);
    hosts[0].sample.counts.requests = UINT64_MAX / 2;
    serve(2);
    const struct sm_app app = app_of("a");
    ck_assert_uint_eq(app_planner_traffic(fleet.planner, &app)->requests_count, 600);
}
END_TEST

static void program_restart(uint32_t i)
{
    hosts[i].sample = (struct traffic_sample){.incarnation = hosts[i].sample.incarnation + 1};
}

START_TEST(restarted_canary_is_judged_although_its_sequence_starts_again)
{
    fleet_start("1,pause", COUNT);
    serve(LONG);
    push(V2);
    tick();
    loads[2] = failing;
    program_restart(0);
    expect_after(STEP, "failed/traffic 1 1111", SM_TRAFFIC_ERRORS);
}
END_TEST

/* The first counts of the new process exceed the last ones of the old, so only the incarnation shows the restart. */
START_TEST(restarted_canary_warms_up_again)
{
    fleet.definition.policy.warm_up_ms = (uint64_t)STEP * INTERVAL_MS;
    change_start("1,pause", COUNT, good);
    expect_after(2 * STEP, "paused/pause 2 2111", SM_TRAFFIC_COMPARING);
    const struct traffic_counts counts = hosts[0].sample.counts;
    program_restart(0);
    hosts[0].sample.counts = counts;
    loads[2] = slow;
    serve(STEP);
    loads[2] = good;
    expect_after(STEP, "paused/pause 2 2111", SM_TRAFFIC_COMPARING);
}
END_TEST

START_TEST(equal_ids_on_several_hosts_are_counted_separately)
{
    are_ids_equal = true;
    change_start("1,100%", COUNT, failing);
    expect_after(STEP, "failed/traffic 1 1111", SM_TRAFFIC_ERRORS);
    ck_assert_uint_eq(rollout_now().traffic.candidate.requests_count, 800);
    ck_assert_uint_eq(rollout_now().traffic.stable.requests_count, 2400);
}
END_TEST

START_TEST(fix_may_be_slower_than_a_version_that_fails_fast)
{
    loads[1] = (struct load){.requests = 100, .errors = 90, .latency_ms = 1};
    change_start("1,pause", COUNT, slow);
    expect_after(2 * STEP, "paused/pause 2 2111", SM_TRAFFIC_COMPARING);
}
END_TEST

START_TEST(full_meter_makes_room_once_instances_are_silent)
{
    const struct sm_rollout rollout = {.state = SM_ROLLOUT_NONE};
    struct sm_app app = {.definition.policy = sm_app_policy_default()};
    struct traffic_subject subject = {.now_ms = 1, .app = &app, .rollout = &rollout};
    struct traffic_meter *meter = traffic_meter_new();
    uint32_t name = 0;
    const struct traffic_sample sample = {.service_id = {(const uint8_t *)&name, sizeof(name)},
                                          .sequence = 1};

    for (; name <= TRAFFIC_INSTANCES_MAX; name++) {
        app.create_index = name / 1000;
        traffic_meter_add(meter, &subject, &sample);
    }
    ck_assert_uint_eq(traffic_meter_series(meter, &app)->received_ms, 0);
    subject.now_ms = SM_APP_POLICY_MS_MAX;
    traffic_meter_add(meter, &subject, &sample);
    ck_assert_uint_eq(traffic_meter_series(meter, &app)->received_ms, subject.now_ms);
    traffic_meter_free(meter);
}
END_TEST

START_TEST(step_may_have_its_own_bake_time)
{
    struct sm_app_steps *steps = &fleet.definition.policy.steps;

    loads[1] = loads[2] = mute;
    fleet_start("1,2,3", COUNT);
    steps->has_bake[0] = steps->has_bake[1] = true;
    steps->bakes_ms[1] = LONG * INTERVAL_MS;
    ck_assert(apply(set_command(&fleet.definition)) == SM_DONE);
    push(V2);
    expect_after(3, "running 2 2211", SM_TRAFFIC_NONE);
    expect_after(LONG - 1, "running 2 2211", SM_TRAFFIC_NONE);
    expect_after(6, "running 3 2221", SM_TRAFFIC_NONE);
    expect_after(6, "succeeded 3 2222", SM_TRAFFIC_NONE);
}
END_TEST

static void long_step_start(void)
{
    loads[1] = loads[2] = mute;
    fleet_start("1", COUNT);
    fleet.definition.policy.steps.has_bake[0] = true;
    fleet.definition.policy.steps.bakes_ms[0] = LONG * INTERVAL_MS;
    ck_assert(apply(set_command(&fleet.definition)) == SM_DONE);
    push(V2);
    serve(2);
}

START_TEST(changes_replace_each_other_for_the_bake_time_of_the_first_step)
{
    long_step_start();
    replica.time_ms += TIMEOUT_MS + (uint64_t)(_i == 0 ? BAKE_MS : LONG * INTERVAL_MS);
    push(V3);
    ck_assert_int_eq(rollout_now().defers_changes, _i);
}
END_TEST

START_TEST(rollback_does_not_inherit_the_bake_time_of_a_step)
{
    long_step_start();
    expect_after(LONG + STEP, "succeeded 1 2222", SM_TRAFFIC_NONE);
    ck_assert(control(SM_APP_ROLLBACK, 1));
    ck_assert_uint_eq(rollout_now().pace.former_number, 2);
    serve(STEP + (TIMEOUT_MS + BAKE_MS) / INTERVAL_MS);
    ck_assert_uint_eq(rollout_now().pace.former_number, 0);
}
END_TEST

TEST_SUITE(rollout_traffic)
{
    tcase_add_checked_fixture(tcase, traffic_open, rollout_close);
    tcase_add_loop_test(tcase, bad_traffic_fails_a_step_without_a_bake_time, 0, 2);
    tcase_add_loop_test(tcase, difference_within_the_margin_passes, 0, 2);
    tcase_add_test(tcase, warm_up_is_ignored_and_begins_with_the_first_request);
    tcase_add_loop_test(tcase, late_fault_fails_a_pause_or_a_later_step_despite_good_intervals, 0,
                        2);
    tcase_add_loop_test(tcase, canary_is_not_blamed_for_its_host, 0, 2);
    tcase_add_loop_test(tcase, sick_stable_instance_does_not_hide_a_fault, 0, 2);
    tcase_add_loop_test(tcase, outage_blames_nothing, 0, 2);
    tcase_add_loop_test(tcase, only_a_better_candidate_passes_while_the_stable_instances_fail, 0,
                        2);
    tcase_add_test(tcase, short_outage_delays_a_step_by_ten_intervals);
    tcase_add_loop_test(tcase, outage_that_fails_only_the_stable_checks_passes_nothing, 0, 2);
    tcase_add_test(tcase, first_step_waits_for_min_requests);
    tcase_add_test(tcase, wait_for_traffic_asks_for_a_person_at_its_deadline);
    tcase_add_loop_test(tcase, missing_counts_never_pass_even_under_a_new_leader, 0, 4);
    tcase_add_loop_test(tcase, health_decides_without_a_comparison, 0, 4);
    tcase_add_test(tcase, single_instance_without_a_baseline_needs_only_its_bake_time);
    tcase_add_test(tcase, suspect_canary_does_not_pass_by_losing_its_traffic);
    tcase_add_loop_test(tcase, canary_whose_requests_hang_waits_even_under_a_new_leader, 0, 3);
    tcase_add_test(tcase, absurd_counts_are_clamped);
    tcase_add_test(tcase, light_traffic_is_judged_in_longer_intervals);
    tcase_add_loop_test(tcase, new_leader_or_canary_still_finds_the_fault, 0, 2);
    tcase_add_loop_test(tcase, replacing_candidate_is_judged_by_its_own_requests, 0, 2);
    tcase_add_test(tcase, late_copies_and_resets_add_no_requests);
    tcase_add_test(tcase, restarted_canary_is_judged_although_its_sequence_starts_again);
    tcase_add_test(tcase, restarted_canary_warms_up_again);
    tcase_add_test(tcase, equal_ids_on_several_hosts_are_counted_separately);
    tcase_add_test(tcase, fix_may_be_slower_than_a_version_that_fails_fast);
    tcase_add_test(tcase, full_meter_makes_room_once_instances_are_silent);
    tcase_add_test(tcase, step_may_have_its_own_bake_time);
    tcase_add_loop_test(tcase, changes_replace_each_other_for_the_bake_time_of_the_first_step, 0,
                        2);
    tcase_add_test(tcase, rollback_does_not_inherit_the_bake_time_of_a_step);
}
