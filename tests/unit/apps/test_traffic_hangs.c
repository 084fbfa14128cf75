/* A candidate whose requests hang leaves service without a person, and one that merely gets no requests does not fail. */
#include "unit/apps/traffic_fixture.h"

enum { FOREVER = 4 * LONG };

static const struct load unreadable = {.is_unreadable = true};

static void hangs_open(void)
{
    traffic_open();
    (void)apply((struct sm_command){.type = SM_COMMAND_FEATURE_LEVEL,
                                    .feature_level.level = SM_EVIDENCE_LEVEL});
}

static bool runs_candidate(void)
{
    for (uint32_t i = 0; i < fleet.count; i++) {
        if (target_of(i) == 2) {
            return true;
        }
    }
    return false;
}

/* Each stable instance completes `stable_count` requests for as long as any instance runs the candidate. */
static void expect_withdrawal(uint64_t stable_count)
{
    for (uint32_t i = 0; i < FOREVER && rollout_now().state != SM_ROLLOUT_FAILED; i++) {
        loads[1].requests = runs_candidate() ? stable_count : good.requests;
        serve(1);
    }
    ck_assert_int_eq(rollout_now().state, SM_ROLLOUT_FAILED);
    serve(STEP);
    ck_assert(!runs_candidate());
}

/* -- hangs that the counts do not prove -- */

/* The load has risen, or a load balancer has ejected the canary. */
START_TEST(hang_is_withdrawn_although_the_others_serve_more)
{
    fleet.definition.policy.min_requests = _i == 0 ? 0 : 1000;
    change_start(_i == 2 ? "1,pause" : "1,100%", COUNT, _i == 2 ? good : idle);
    serve(_i == 2 ? 2 * STEP : 0);
    loads[2] = idle;
    expect_withdrawal(133);
}
END_TEST

START_TEST(hang_is_withdrawn_by_a_leader_without_the_usual_rates)
{
    change_start("1,100%", COUNT, idle);
    serve(5 * (uint32_t)_i);
    leader_change();
    expect_withdrawal(good.requests);
}
END_TEST

/* Callers without a timeout all end up in the canary, so the whole app goes quiet. */
START_TEST(hang_that_silences_the_whole_app_is_withdrawn)
{
    fleet.definition.policy.min_requests = _i % 2 == 0 ? 0 : 1000;
    change_start("1,100%", _i < 2 ? COUNT : 1, (struct load){.requests = 8, .latency_ms = 10});
    serve(1);
    loads[2] = idle;
    expect_withdrawal(0);
}
END_TEST

START_TEST(requests_in_progress_show_that_a_later_silence_is_no_lull)
{
    hosts[0].has_active = true;
    change_start("1,100%", COUNT, good);
    serve(WARM_UP + 3);
    hosts[0].sample.active = 2;
    loads[2] = idle;
    expect_withdrawal(0);
}
END_TEST

/* The endpoint needs one of the blocked workers. A client of release 0.4.0 then sends no counts at all. */
START_TEST(hang_that_includes_the_metrics_is_withdrawn)
{
    static const uint32_t counts[] = {COUNT, 1, COUNT, COUNT};

    change_start("1,100%", counts[_i], good);
    serve(_i == 3 ? STEP + 4 : 0);
    loads[2] = _i == 2 ? mute : unreadable;
    expect_withdrawal(good.requests);
}
END_TEST

/* Its server replaces a blocked worker, which answers briefly. The canary thus never finishes a warm-up. */
START_TEST(hang_is_withdrawn_although_the_metrics_return_now_and_then)
{
    change_start("1", 1, good);
    for (uint32_t i = 0; i < FOREVER && rollout_now().state != SM_ROLLOUT_FAILED; i++) {
        loads[2] = i % 6 < 4 ? unreadable : (struct load){.requests = 20, .latency_ms = 10};
        serve(1);
    }
    EXPECT("failed/harm 1 1");
}
END_TEST

/* -- silence that the change has not caused -- */

static void expect_one_step_back(const char *text, enum sm_traffic_state state)
{
    expect_after(FOREVER, text, state);
    ck_assert_uint_eq(rollout_now().harm.returns_count, 1);
    ck_assert(!rollout_now().harm.excuses_traffic);
}

/* Clients keep their connections, so an instance gets no requests once it has been restarted. */
START_TEST(canary_that_stays_idle_with_the_stable_version_waits)
{
    change_start("1,pause", COUNT, good);
    for (uint32_t interval = 0; interval < FOREVER; interval++) {
        uint32_t serving_count = 0;
        for (uint32_t i = 0; i < COUNT; i++) {
            hosts[i].is_standby |= target_of(i) == 2;
            serving_count += !hosts[i].is_standby;
        }
        loads[1].requests = good.requests * COUNT / serving_count;
        serve(1);
    }
    ck_assert_uint_ne(rollout_now().exchanged_ms, 0);
    ck_assert_int_eq(rollout_now().traffic.state, SM_TRAFFIC_UNVISITED);
    ck_assert_uint_eq(rollout_now().harm.returns_count, 1);
    ck_assert(!rollout_now().harm.excuses_traffic);
    for (uint32_t i = 0; i < COUNT; i++) {
        hosts[i].is_standby = false;
    }
    loads[1] = good;
    serve(2 * STEP);
    ck_assert_int_eq(rollout_now().state, SM_ROLLOUT_PAUSED);
}
END_TEST

START_TEST(lull_that_begins_with_the_change_delays_it)
{
    change_start("1,pause", COUNT, idle);
    loads[1] = idle;
    expect_one_step_back("paused/pause 2 2111", SM_TRAFFIC_IDLE);
}
END_TEST

START_TEST(requests_that_return_during_a_step_back_fail_nothing)
{
    change_start("1,pause", COUNT, idle);
    loads[1] = idle;
    for (uint32_t i = 0; i < LONG && rollout_now().harm.phase != SM_HARM_OBSERVING; i++) {
        serve(1);
    }
    loads[1] = loads[2] = good;
    expect_one_step_back("paused/pause 2 2111", SM_TRAFFIC_COMPARING);
}
END_TEST

START_TEST(quiet_app_does_not_step_back)
{
    loads[1] = (struct load){.requests = 2, .latency_ms = 10};
    change_start("1,pause", COUNT, idle);
    loads[1] = idle;
    expect_after(LONG, "paused/pause 2 2111", SM_TRAFFIC_IDLE);
    ck_assert_uint_eq(rollout_now().harm.returns_count, 0);
}
END_TEST

START_TEST(metrics_that_stay_unreadable_with_the_stable_version_are_awaited)
{
    change_start("1,pause", COUNT, unreadable);
    loads[1] = unreadable;
    expect_one_step_back("running 1 2111", SM_TRAFFIC_UNREADABLE);
}
END_TEST

TEST_SUITE(traffic_hangs)
{
    tcase_add_checked_fixture(tcase, hangs_open, rollout_close);
    tcase_add_loop_test(tcase, hang_is_withdrawn_although_the_others_serve_more, 0, 3);
    tcase_add_loop_test(tcase, hang_is_withdrawn_by_a_leader_without_the_usual_rates, 0, 3);
    tcase_add_loop_test(tcase, hang_that_silences_the_whole_app_is_withdrawn, 0, 4);
    tcase_add_test(tcase, requests_in_progress_show_that_a_later_silence_is_no_lull);
    tcase_add_loop_test(tcase, hang_that_includes_the_metrics_is_withdrawn, 0, 4);
    tcase_add_test(tcase, hang_is_withdrawn_although_the_metrics_return_now_and_then);
    tcase_add_test(tcase, canary_that_stays_idle_with_the_stable_version_waits);
    tcase_add_test(tcase, lull_that_begins_with_the_change_delays_it);
    tcase_add_test(tcase, requests_that_return_during_a_step_back_fail_nothing);
    tcase_add_test(tcase, quiet_app_does_not_step_back);
    tcase_add_test(tcase, metrics_that_stay_unreadable_with_the_stable_version_are_awaited);
}
