/* What a step accepts as evidence of success. */
#include "unit/apps/traffic_fixture.h"

static const struct load refusing = {.requests = 100, .declined = 100, .latency_ms = 10};
static const struct load poor = {.requests = 100, .errors = 15, .latency_ms = 10};
static const struct load unreadable = {.is_unreadable = true};

enum { OVERDUE = LONG + STEP }; /* after so many intervals, a step without evidence is paused */

static void evidence_open(void)
{
    traffic_open();
    for (uint32_t i = 0; i < COUNT; i++) {
        hosts[i].has_declined = true;
    }
}

/* Serves until the verdict has the state. The planner may act on it at once. */
static void expect_state_within(uint32_t intervals_count, enum sm_traffic_state state)
{
    for (; intervals_count > 0 && rollout_now().traffic.state != state; intervals_count--) {
        serve(1);
    }
    ck_assert_str_eq(sm_traffic_state_text(rollout_now().traffic.state),
                     sm_traffic_state_text(state));
}

/* -- open evidence -- */

/* The batch ends within the warm-up, or after a few intervals. */
START_TEST(lull_and_new_leader_keep_a_bad_score)
{
    static const uint32_t lengths[] = {3, WARM_UP + 3, WARM_UP + 6};
    const bool recovers = _i >= 3;

    change_start("1,pause", COUNT, _i % 3 == 2 ? poor : failing);
    serve(lengths[_i % 3]);
    loads[1] = loads[2] = idle;
    expect_after(OVERDUE, "paused/inconclusive 1 2111", SM_TRAFFIC_SUSPECT);
    leader_change();
    expect_after(OVERDUE, "paused/inconclusive 1 2111", SM_TRAFFIC_SUSPECT);
    loads[1] = good;
    loads[2] = recovers ? good : poor;
    expect_after(STEP, recovers ? "paused/pause 2 2111" : "failed/traffic 1 1111",
                 recovers ? SM_TRAFFIC_COMPARING : SM_TRAFFIC_ERRORS);
}
END_TEST

START_TEST(lull_after_good_requests_passes)
{
    change_start("1,pause", COUNT, good);
    serve(WARM_UP + 3);
    loads[1] = loads[2] = idle;
    expect_after(STEP, "paused/pause 2 2111", SM_TRAFFIC_IDLE);
}
END_TEST

/* Heartbeats are not synchronized, so the last requests of the stable instances can arrive after those of the canary. */
START_TEST(lull_that_the_canary_reports_first_passes)
{
    hosts[0].has_active = _i == 1;
    change_start("1,pause", COUNT, good);
    serve(WARM_UP + 3);
    loads[1].requests = 50;
    loads[2] = idle;
    serve(1);
    loads[1] = idle;
    expect_after(LONG, "paused/pause 2 2111", SM_TRAFFIC_IDLE);
}
END_TEST

/* Nothing is scored: the app has no baseline, or the failures look like an outage because they follow good requests. */
START_TEST(new_leader_keeps_failures_that_were_not_scored)
{
    loads[1] = _i == 0 ? idle : good;
    fleet.definition.policy.bake_ms = (uint64_t)(STEP + 8) * INTERVAL_MS;
    change_start("1", 1, good);
    serve(_i == 0 ? 0 : STEP);
    loads[2] = (struct load){.requests = 100, .errors = 100, .latency_ms = 10};
    serve(2);
    loads[2] = idle;
    expect_after(OVERDUE, "paused/inconclusive 1 2", SM_TRAFFIC_SUSPECT);
    leader_change();
    expect_after(OVERDUE, "paused/inconclusive 1 2", SM_TRAFFIC_SUSPECT);
    loads[2] = good;
    /* Without a baseline, nothing can be compared, so only a person can clear the candidate. */
    expect_after(2 * STEP, _i == 0 ? "paused/inconclusive 1 2" : "succeeded 1 2",
                 _i == 0 ? SM_TRAFFIC_SUSPECT : SM_TRAFFIC_COMPARING);
}
END_TEST

START_TEST(loss_of_the_stable_instances_does_not_clear_a_bad_score)
{
    change_start("1,100%", 2, poor);
    serve(WARM_UP + 5);
    leave(1);
    hosts[1].has_left = true;
    if (_i == 1) {
        leader_change();
    }
    expect_state_within(2 * STEP, SM_TRAFFIC_ERRORS);
    ck_assert_int_eq(rollout_now().state, SM_ROLLOUT_FAILED);
}
END_TEST

/* -- declined requests -- */

START_TEST(refusals_fail_a_change_until_the_margin_allows_them)
{
    change_start("1,100%", COUNT, refusing);
    expect_after(STEP, "failed/traffic 1 1111", SM_TRAFFIC_DECLINED);
    ck_assert_uint_eq(rollout_now().traffic.candidate.declined_ppm, SM_TRAFFIC_MILLION);
    fleet.definition.policy.decline_margin_percent = 100;
    steps_set("1,100%");
    loads[3] = loads[4] = refusing;
    push(V3);
    expect_state_within(STEP, SM_TRAFFIC_COMPARING);
    for (uint32_t i = 0; i < LONG && rollout_now().state == SM_ROLLOUT_RUNNING; i++) {
        serve(1);
    }
    EXPECT("succeeded 2 3333");

    /* The refusals are now usual, even for a change that follows at once. */
    fleet.definition.policy.decline_margin_percent = 10;
    steps_set("100%");
    push(V2);
    expect_after(2 * STEP, "succeeded 1 4444", SM_TRAFFIC_COMPARING);
}
END_TEST

/* The stable version declines as many requests, fails them instead, or has a client that does not count them. */
START_TEST(declined_requests_pass_unless_successes_are_fewer)
{
    const struct load missing = {.requests = 100, .declined = 20, .latency_ms = 10};

    loads[1] = _i == 1 ? (struct load){.requests = 100, .errors = 20, .latency_ms = 10} : missing;
    for (uint32_t i = 1; i < COUNT; i++) {
        hosts[i].has_declined = _i != 2;
    }
    change_start("1,pause", COUNT, missing);
    expect_after(STEP, "paused/pause 2 2111", SM_TRAFFIC_COMPARING);
}
END_TEST

/* -- the baseline -- */

START_TEST(only_instance_is_compared_with_its_earlier_traffic)
{
    static const enum sm_traffic_state states[] = {SM_TRAFFIC_COMPARING, SM_TRAFFIC_ERRORS,
                                                   SM_TRAFFIC_LATENCY, SM_TRAFFIC_DECLINED};

    change_start("1", 1, (struct load[]){good, failing, slow, refusing}[_i]);
    expect_after(STEP, _i == 0 ? "succeeded 1 2" : "failed/traffic 1 1", states[_i]);
    ck_assert(rollout_now().traffic.is_against_usual);
    ck_assert_uint_eq(rollout_now().traffic.stable.latency_us, 10000);
}
END_TEST

START_TEST(failure_of_one_change_does_not_excuse_the_next)
{
    change_start("1", 1, failing);
    expect_state_within(STEP, SM_TRAFFIC_ERRORS);
    loads[3] = failing;
    push(V3);
    expect_after(STEP, "failed/traffic 1 1", SM_TRAFFIC_ERRORS);
    ck_assert_uint_eq(rollout_now().number, 3);
}
END_TEST

START_TEST(only_instance_without_a_baseline_does_not_pass_while_it_fails)
{
    loads[1] = idle;
    change_start("1", 1, (struct load){.requests = 100, .errors = _i == 0 ? 0 : 100});
    expect_after(OVERDUE, _i == 0 ? "succeeded 1 2" : "paused/inconclusive 1 2",
                 _i == 0 ? SM_TRAFFIC_NO_STABLE : SM_TRAFFIC_SUSPECT);
}
END_TEST

static void last_step_reach(void)
{
    change_start("1,100%", COUNT, good);
    serve(STEP + 4);
    EXPECT("running 2 2222");
}

START_TEST(last_step_is_compared_with_the_baseline_even_by_a_new_leader)
{
    last_step_reach();
    if (_i == 1) {
        leader_change();
    }
    loads[2] = poor;
    expect_state_within(STEP, SM_TRAFFIC_ERRORS);
    ck_assert_int_eq(rollout_now().state, SM_ROLLOUT_FAILED);
}
END_TEST

START_TEST(change_during_the_last_step_of_another_stays_on_one_instance)
{
    last_step_reach();
    loads[3] = failing;
    push(V3);
    expect_state_within(STEP, SM_TRAFFIC_ERRORS);
    ck_assert_uint_eq(rollout_now().step, 0);
}
END_TEST

static const struct load sick_host = {.errors = 8, .latency_ms = 15};

START_TEST(new_leader_does_not_blame_a_canary_for_its_host)
{
    hosts[0].extra = sick_host;
    change_start("1,pause", COUNT, _i < 2 ? good : poor);
    serve(_i % 2 == 0 ? 0 : 4);
    leader_change();
    expect_after(2 * STEP, _i < 2 ? "paused/pause 2 2111" : "failed/traffic 1 1111",
                 _i < 2 ? SM_TRAFFIC_COMPARING : SM_TRAFFIC_ERRORS);
}
END_TEST

/* The canary's totals show trouble that is the candidate's own, is marked by the earlier leader, or is an old incident. */
START_TEST(past_counts_do_not_excuse_a_bad_candidate)
{
    const struct load bad = {.requests = 100, .errors = _i == 2 ? 15 : 8, .latency_ms = 10};

    fleet.definition.policy.warm_up_ms = _i == 0 ? STEP * INTERVAL_MS : 0;
    change_start("1,pause", COUNT, bad);
    serve(_i == 0 ? STEP - 2 : 5 * (uint32_t)(_i == 1));
    ck_assert_int_eq(rollout_now().traffic.is_suspect, _i == 1);
    hosts[0].sample.counts.errors += _i == 0 ? 0 : 1000;
    leader_change();
    expect_after(3 * STEP, "failed/traffic 1 1111", SM_TRAFFIC_ERRORS);
}
END_TEST

/* -- unreadable metrics -- */

START_TEST(first_step_waits_until_the_metrics_can_be_read)
{
    const uint32_t count = _i == 0 ? 1 : COUNT;

    fleet.definition.policy.bake_ms = 0;
    loads[1] = unreadable;
    change_start("1,pause", count, unreadable);
    expect_after(OVERDUE, count == 1 ? "paused/inconclusive 1 2" : "paused/inconclusive 1 2111",
                 SM_TRAFFIC_UNREADABLE);
    leader_change();
    wait_ms(TIMEOUT_MS);
    expect_after(OVERDUE, count == 1 ? "paused/inconclusive 1 2" : "paused/inconclusive 1 2111",
                 SM_TRAFFIC_UNREADABLE);
    loads[1] = loads[2] = good;
    serve(STEP + 2);
    ck_assert_uint_eq(rollout_now().step, 1);
}
END_TEST

/* -- formats -- */

START_TEST(verdict_is_read_back_from_a_plan)
{
    static const struct sm_traffic verdicts[] = {
        {.state = SM_TRAFFIC_LATENCY, .candidate = {9, 8, 7, false, 0}},
        {.state = SM_TRAFFIC_LOST},
        {.state = SM_TRAFFIC_COMPARING, .is_suspect = true},
        {.state = SM_TRAFFIC_ERRORS, .is_against_usual = true},
        {.state = SM_TRAFFIC_IDLE, .usual = {9, 8, 7, true, 6}},
        {.state = SM_TRAFFIC_IDLE, .candidate = {1, 2, 3, true, 4}, .stable = {5, 6, 7, true, 8}},
    };
    const struct sm_traffic *verdict = &verdicts[_i];
    struct sm_plan plan = {.name = bytes_of("a"), .traffic = *verdict};
    struct rk_buf buf;

    rk_buf_init(&buf, RK_COMMAND_SIZE_MAX);
    sm_plan_append(&plan, &buf);
    struct rk_bytes rest = rk_buf_bytes(&buf);
    ck_assert(sm_plan_next(&rest, &plan) && rest.size == 0);
    ck_assert(!sm_traffic_differs(&plan.traffic, verdict));
    ck_assert_int_eq(plan.traffic.is_against_usual, verdict->is_against_usual);
    ck_assert_uint_eq(plan.traffic.candidate.declined_ppm, verdict->candidate.declined_ppm);
    ck_assert_uint_eq(plan.traffic.stable.declined_ppm, verdict->stable.declined_ppm);
    ck_assert_uint_eq(plan.traffic.usual.declined_ppm, verdict->usual.declined_ppm);
    ck_assert_uint_eq(plan.traffic.usual.latency_us, verdict->usual.latency_us);
    rk_buf_done(&buf);
}
END_TEST

/* -- unequal hosts -- */

/* All hosts have served for 35 to 60 seconds, of which 30 were their warm-up. */
START_TEST(slow_host_is_judged_against_its_own_short_past)
{
    const bool is_bad = _i % 2 == 1;

    hosts[0].extra.latency_ms = 15;
    loads[1].requests = loads[2].requests = 15;
    fleet_start("1,pause", COUNT);
    serve(WARM_UP + 1 + (uint32_t)_i / 2);
    loads[2].latency_ms = is_bad ? 60 : 10;
    push(V2);
    expect_after(2 * STEP, is_bad ? "failed/traffic 1 1111" : "paused/pause 2 2111",
                 is_bad ? SM_TRAFFIC_LATENCY : SM_TRAFFIC_COMPARING);
}
END_TEST

TEST_SUITE(traffic_evidence)
{
    tcase_add_checked_fixture(tcase, evidence_open, rollout_close);
    tcase_add_loop_test(tcase, lull_and_new_leader_keep_a_bad_score, 0, 6);
    tcase_add_test(tcase, lull_after_good_requests_passes);
    tcase_add_loop_test(tcase, lull_that_the_canary_reports_first_passes, 0, 2);
    tcase_add_loop_test(tcase, new_leader_keeps_failures_that_were_not_scored, 0, 2);
    tcase_add_loop_test(tcase, loss_of_the_stable_instances_does_not_clear_a_bad_score, 0, 2);
    tcase_add_test(tcase, refusals_fail_a_change_until_the_margin_allows_them);
    tcase_add_loop_test(tcase, declined_requests_pass_unless_successes_are_fewer, 0, 3);
    tcase_add_loop_test(tcase, only_instance_is_compared_with_its_earlier_traffic, 0, 4);
    tcase_add_loop_test(tcase, only_instance_without_a_baseline_does_not_pass_while_it_fails, 0, 2);
    tcase_add_loop_test(tcase, last_step_is_compared_with_the_baseline_even_by_a_new_leader, 0, 2);
    tcase_add_test(tcase, failure_of_one_change_does_not_excuse_the_next);
    tcase_add_test(tcase, change_during_the_last_step_of_another_stays_on_one_instance);
    tcase_add_loop_test(tcase, new_leader_does_not_blame_a_canary_for_its_host, 0, 4);
    tcase_add_loop_test(tcase, past_counts_do_not_excuse_a_bad_candidate, 0, 3);
    tcase_add_loop_test(tcase, first_step_waits_until_the_metrics_can_be_read, 0, 2);
    tcase_add_loop_test(tcase, verdict_is_read_back_from_a_plan, 0, 6);
    tcase_add_loop_test(tcase, slow_host_is_judged_against_its_own_short_past, 0, 12);
}
