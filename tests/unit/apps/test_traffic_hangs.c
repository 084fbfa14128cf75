/* A candidate whose requests hang leaves service without a person, and one that merely gets no requests does not fail. */
#include "unit/apps/traffic_fixture.h"

static const struct load unreadable = {.is_unreadable = true};

static void hangs_open(void)
{
    traffic_open();
}

/* All its workers are blocked, or a tenth of its requests never end. It has peers or none. */
START_TEST(requests_in_progress_prove_a_hang)
{
    hosts[0].has_active = true;
    change_start("1", _i < 2 ? 1 : COUNT,
                 _i % 2 == 0 ? idle : (struct load){.requests = 90, .hung = 10});
    hosts[0].sample.active = 8;
    expect_after(STEP, _i < 2 ? "failed/traffic 1 1" : "failed/traffic 1 1111", SM_TRAFFIC_ERRORS);
}
END_TEST

START_TEST(usual_streams_are_no_hang_in_a_lull)
{
    hosts[0].has_active = true;
    hosts[0].sample.active = 50;
    change_start("1", 1, idle);
    expect_after(2 * STEP, "succeeded 1 2", SM_TRAFFIC_IDLE);
}
END_TEST

/* The canary completes nothing, or its metrics hang too. That begins with the switch, later, or under a new leader. */
START_TEST(candidate_without_requests_leaves_service_until_a_person_decides)
{
    static const enum sm_traffic_state states[] = {SM_TRAFFIC_UNVISITED, SM_TRAFFIC_UNREADABLE,
                                                   SM_TRAFFIC_MISSING};

    fleet.definition.policy.bake_ms = (uint64_t)LONG * INTERVAL_MS;
    change_start("1,2,pause", COUNT, good);
    serve(_i < 3 ? 0 : STEP);
    loads[2] = (struct load[]){idle, unreadable, mute}[_i % 3];
    if (_i >= 6) {
        leader_change();
    }
    expect_after(2 * STEP, "paused/inconclusive 1 1111", states[_i % 3]);
    leader_change();
    expect_after(LONG, "paused/inconclusive 1 1111", states[_i % 3]);
    loads[2] = good;
    ck_assert(control(SM_APP_PROMOTE, 0));
    expect_after(LONG + STEP, "paused/pause 3 2211", SM_TRAFFIC_COMPARING);
}
END_TEST

START_TEST(canary_with_fewer_requests_than_before_passes)
{
    change_start("1,pause", COUNT, (struct load){.requests = 10, .latency_ms = 10});
    expect_after(2 * STEP, "paused/pause 2 2111", SM_TRAFFIC_COMPARING);
}
END_TEST

START_TEST(only_min_requests_holds_a_change_when_the_whole_app_goes_quiet)
{
    fleet.definition.policy.min_requests = 1000 * (uint64_t)_i;
    change_start("1,pause", COUNT, idle);
    loads[1] = idle;
    expect_after(LONG + STEP, _i == 0 ? "paused/pause 2 2111" : "paused/inconclusive 1 2111",
                 _i == 0 ? SM_TRAFFIC_IDLE : SM_TRAFFIC_MIN_REQUESTS);
    loads[1] = loads[2] = good;
    expect_after(2 * STEP, "paused/pause 2 2111", SM_TRAFFIC_COMPARING);
}
END_TEST

START_TEST(freeze_keeps_no_hanging_canary_in_service)
{
    change_start("1,100%", COUNT, idle);
    serve(2);
    (void)apply((struct sm_command){.type = SM_COMMAND_APP_FREEZE});
    expect_after(2 * STEP, "paused/inconclusive 1 1111", SM_TRAFFIC_UNVISITED);
}
END_TEST

/* It has served well at first, so the hang looks like an outage. */
START_TEST(only_instance_that_begins_to_hang_leaves_service)
{
    hosts[0].has_active = true;
    change_start("1", 1, good);
    serve(WARM_UP + 3);
    loads[2] = (struct load){.hung = 100};
    for (uint32_t i = 0; i < LONG; i++) {
        hosts[0].sample.active *= target_of(0) == 2;
        serve(1);
    }
    EXPECT("failed/harm 1 1");
}
END_TEST

TEST_SUITE(traffic_hangs)
{
    tcase_add_checked_fixture(tcase, hangs_open, rollout_close);
    tcase_add_loop_test(tcase, requests_in_progress_prove_a_hang, 0, 4);
    tcase_add_test(tcase, usual_streams_are_no_hang_in_a_lull);
    tcase_add_loop_test(tcase, candidate_without_requests_leaves_service_until_a_person_decides, 0,
                        9);
    tcase_add_test(tcase, canary_with_fewer_requests_than_before_passes);
    tcase_add_loop_test(tcase, only_min_requests_holds_a_change_when_the_whole_app_goes_quiet, 0,
                        2);
    tcase_add_test(tcase, freeze_keeps_no_hanging_canary_in_service);
    tcase_add_test(tcase, only_instance_that_begins_to_hang_leaves_service);
}
