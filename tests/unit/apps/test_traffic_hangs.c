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

/* -- irregular reports -- */

/* On a busy host, two heartbeats carry the counts of the same scrape. */
START_TEST(repeated_counts_before_the_change_do_not_hide_a_loss)
{
    fleet_start("1,100%", COUNT);
    serve(STEP);
    hosts[0].is_standby = true;
    serve(1);
    hosts[0].is_standby = false;
    hosts[0].sample.counts.requests += good.requests;
    serve(1);
    loads[2] = idle;
    push(V2);
    tick();
    expect_after(STEP, "failed/traffic 1 1111", SM_TRAFFIC_LOST);
}
END_TEST

/* A heartbeat is so late that the next one follows it at once, just after an interval has begun. The one after that is late too. */
static void heartbeats_bunch(uint32_t late)
{
    hosts[late].has_left = true;
    serve(1);
    replica.time_ms += INTERVAL_MS - 1 - replica.time_ms % INTERVAL_MS;
    host_serve(late);
    replica.time_ms += 2;
    host_serve(late);
    serve(2);
    hosts[late].has_left = false;
    hosts[late].sample.counts.requests += 2 * good.requests;
}

START_TEST(bunched_heartbeats_before_the_change_do_not_hide_a_loss)
{
    fleet_start("1,pause", COUNT);
    serve(STEP);
    for (uint32_t i = 0; i < 3; i++) {
        heartbeats_bunch(0);
        serve(2);
    }
    loads[2] = idle;
    push(V2);
    tick();
    expect_after(STEP, "failed/traffic 1 1111", SM_TRAFFIC_LOST);
}
END_TEST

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

/* The first step back shows that the stable version serves. The batch is over before the second. */
START_TEST(lull_does_not_clear_a_hang_that_a_step_back_has_ended)
{
    change_start("1,100%", _i == 0 ? 1 : COUNT, idle);
    for (uint32_t i = 0; i < LONG && rollout_now().harm.phase != SM_HARM_OBSERVING; i++) {
        loads[1] = runs_candidate() ? idle : good;
        serve(1);
    }
    loads[1] = good;
    for (uint32_t i = 0; i < LONG && !runs_candidate(); i++) {
        serve(1);
    }
    ck_assert_uint_eq(rollout_now().harm.returns_count, 1);
    loads[1] = idle;
    serve(FOREVER);
    ck_assert_int_eq(rollout_now().state, SM_ROLLOUT_RUNNING);
    ck_assert_uint_eq(rollout_now().step, 0);
    leader_change();
    serve(LONG);
    ck_assert_int_eq(rollout_now().traffic.state, SM_TRAFFIC_SUSPECT);
    loads[1] = loads[2] = good;
    serve(LONG);
    ck_assert_int_eq(rollout_now().state, SM_ROLLOUT_SUCCEEDED);
}
END_TEST

START_TEST(new_leader_during_a_step_back_lets_no_lull_clear_the_hang)
{
    change_start("1,100%", _i == 0 ? 1 : COUNT, idle);
    for (uint32_t i = 0; i < LONG && rollout_now().harm.phase != SM_HARM_OBSERVING; i++) {
        loads[1] = runs_candidate() ? idle : good;
        serve(1);
    }
    ck_assert_int_eq(rollout_now().harm.phase, SM_HARM_OBSERVING);
    loads[1] = idle;
    leader_change();
    serve(FOREVER);
    ck_assert_int_eq(rollout_now().state, SM_ROLLOUT_RUNNING);
    ck_assert_uint_eq(rollout_now().step, 0);
    loads[1] = loads[2] = good;
    serve(LONG);
    ck_assert_int_eq(rollout_now().state, SM_ROLLOUT_SUCCEEDED);
}
END_TEST

/* The callers give up, so the step back shows nothing. Whatever the candidate then accepts still hangs. */
START_TEST(requests_in_progress_hold_the_step_after_a_step_back_in_a_lull)
{
    hosts[0].has_active = true;
    change_start("1,100%", 1, idle);
    loads[1] = idle;
    for (uint32_t i = 0; i < FOREVER; i++) {
        hosts[0].sample.active = runs_candidate() ? 2 : 0;
        serve(1);
    }
    ck_assert_int_eq(rollout_now().state, SM_ROLLOUT_RUNNING);
    ck_assert_int_eq(rollout_now().traffic.state, SM_TRAFFIC_SUSPECT);
}
END_TEST

/* _i: the leader changes, or the candidate had completed some requests before it hung. */
START_TEST(lull_that_begins_as_the_rollout_resumes_does_not_clear_a_hang)
{
    hosts[0].has_active = _i == 1;
    change_start("1", 1, _i == 0 ? idle : good);
    serve(3);
    loads[2] = idle;
    for (uint32_t i = 0; i < FOREVER && rollout_now().harm.phase != SM_HARM_OBSERVING; i++) {
        hosts[0].sample.active = runs_candidate() ? 2 : 0;
        serve(1);
    }
    hosts[0].sample.active = 0;
    serve(2);
    loads[1] = idle;
    for (uint32_t i = 0; i < FOREVER && !runs_candidate(); i++) {
        serve(1);
    }
    serve(2);
    if (_i == 0) {
        leader_change();
    }
    expect_after(FOREVER, "running 1 2", SM_TRAFFIC_SUSPECT);
    loads[2] = good;
    expect_after(2 * STEP, "succeeded 1 2", SM_TRAFFIC_COMPARING);
}
END_TEST

START_TEST(requests_that_hang_with_both_versions_pass_nothing)
{
    hosts[0].has_active = true;
    change_start("1,100%", COUNT, idle);
    hosts[0].sample.active = 2;
    loads[1] = idle;
    serve(FOREVER);
    ck_assert_int_eq(rollout_now().traffic.state, SM_TRAFFIC_SUSPECT);
    ck_assert_uint_eq(rollout_now().step, 0);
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

/* -- partial losses -- */

/* The app's load falls by a sixth with the canary's requests, and by a tenth for another reason. */
START_TEST(falling_load_does_not_excuse_a_partial_loss)
{
    change_start("1,100%", 3, (struct load){.requests = 45, .latency_ms = 10});
    loads[1].requests = 90;
    expect_after(2 * STEP, "failed/traffic 1 111", SM_TRAFFIC_LOST);
}
END_TEST

/* The app's load rises so much in the first step that the canary's requests seem to have moved. */
START_TEST(partial_loss_that_passes_a_long_step_fails_the_next)
{
    change_start("1,pause,2,100%", COUNT, (struct load){.requests = 50, .latency_ms = 10});
    loads[1].requests = 115;
    expect_after(LONG, "paused/pause 2 2111", SM_TRAFFIC_COMPARING);
    ck_assert(control(SM_APP_PROMOTE, 0));
    expect_after(2 * STEP, "failed/traffic 3 1111", SM_TRAFFIC_LOST);
}
END_TEST

/* Two instances have only just begun to serve, so the leader knows no usual rate for them. */
START_TEST(instances_without_a_usual_rate_do_not_make_the_canary_look_short)
{
    hosts[2].is_standby = hosts[3].is_standby = true;
    hosts[0].has_active = true;
    change_start("1,pause", COUNT, good);
    hosts[2].is_standby = hosts[3].is_standby = false;
    hosts[0].sample.active = 4;
    expect_after(2 * STEP, "paused/pause 2 2111", SM_TRAFFIC_COMPARING);
}
END_TEST

START_TEST(requests_that_a_standby_takes_over_are_not_lost)
{
    hosts[3].is_standby = true;
    change_start("1,pause", COUNT, (struct load){.requests = 10, .latency_ms = 10});
    hosts[3].is_standby = false;
    expect_after(2 * STEP, "paused/pause 2 2111", SM_TRAFFIC_COMPARING);
}
END_TEST

TEST_SUITE(traffic_hangs)
{
    tcase_add_checked_fixture(tcase, hangs_open, rollout_close);
    tcase_add_test(tcase, repeated_counts_before_the_change_do_not_hide_a_loss);
    tcase_add_test(tcase, bunched_heartbeats_before_the_change_do_not_hide_a_loss);
    tcase_add_loop_test(tcase, hang_is_withdrawn_although_the_others_serve_more, 0, 3);
    tcase_add_loop_test(tcase, hang_is_withdrawn_by_a_leader_without_the_usual_rates, 0, 3);
    tcase_add_loop_test(tcase, hang_that_silences_the_whole_app_is_withdrawn, 0, 4);
    tcase_add_test(tcase, requests_in_progress_show_that_a_later_silence_is_no_lull);
    tcase_add_loop_test(tcase, hang_that_includes_the_metrics_is_withdrawn, 0, 4);
    tcase_add_test(tcase, hang_is_withdrawn_although_the_metrics_return_now_and_then);
    tcase_add_loop_test(tcase, lull_does_not_clear_a_hang_that_a_step_back_has_ended, 0, 2);
    tcase_add_loop_test(tcase, new_leader_during_a_step_back_lets_no_lull_clear_the_hang, 0, 2);
    tcase_add_test(tcase, requests_in_progress_hold_the_step_after_a_step_back_in_a_lull);
    tcase_add_loop_test(tcase, lull_that_begins_as_the_rollout_resumes_does_not_clear_a_hang, 0, 2);
    tcase_add_test(tcase, requests_that_hang_with_both_versions_pass_nothing);
    tcase_add_test(tcase, canary_that_stays_idle_with_the_stable_version_waits);
    tcase_add_test(tcase, lull_that_begins_with_the_change_delays_it);
    tcase_add_test(tcase, requests_that_return_during_a_step_back_fail_nothing);
    tcase_add_test(tcase, quiet_app_does_not_step_back);
    tcase_add_test(tcase, metrics_that_stay_unreadable_with_the_stable_version_are_awaited);
    tcase_add_test(tcase, instances_without_a_usual_rate_do_not_make_the_canary_look_short);
    tcase_add_test(tcase, requests_that_a_standby_takes_over_are_not_lost);
    tcase_add_test(tcase, falling_load_does_not_excuse_a_partial_loss);
    tcase_add_test(tcase, partial_loss_that_passes_a_long_step_fails_the_next);
}
