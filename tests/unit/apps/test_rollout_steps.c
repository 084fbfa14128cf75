/* How steps choose instances, what evidence they need, and how restarts are paced. */
#include "rollout_fixture.h"
#include "statemachine/watch/watch.h"

static bool is_awaited(const char *id)
{
    const struct registry_item check = check_of(id);

    return sm_app_awaits_check(now(), &check);
}

/* -- steps and evidence -- */

START_TEST(good_change_passes_each_step_after_its_bake)
{
    rollout_start("1,30%,100%", 8);
    EXPECT("running 1 21111111");
    adopt(0);
    wait_ms(BAKE_MS - MARGIN_MS);
    EXPECT("running 1 21111111");
    wait_ms(MARGIN_MS);
    EXPECT("running 2 22211111");
    adopt(2);
    wait_ms(BAKE_MS);
    EXPECT("running 2 22211111");
    adopt(1);
    wait_ms(BAKE_MS - MARGIN_MS);
    EXPECT("running 2 22211111");
    wait_ms(MARGIN_MS);
    EXPECT("running 3 22222111");
    adopt_range(4, 4);
    EXPECT("running 3 22222211");
    adopt_range(3, 5);
    adopt_range(6, 7);
    ck_assert_uint_eq(target_of(9), 1); /* an unknown instance */
    wait_ms(BAKE_MS);
    EXPECT("succeeded 3 22222222");
    ck_assert_uint_eq(target_of(9), 2);
    ck_assert(rollout_now().chosen_count == 8 && rollout_now().ready_count == 8);
    ck_assert_uint_eq(app_planner_due_ms(fleet.planner, now()), UINT64_MAX);
}
END_TEST

START_TEST(app_settles_when_its_last_outdated_instance_leaves)
{
    rollout_start("1", 2);
    adopt(0);
    wait_ms(BAKE_MS);
    EXPECT("succeeded 1 22");
    ck_assert_uint_ne(app_planner_due_ms(fleet.planner, now()), UINT64_MAX);
    leave(1);
    wait_ms(TIMEOUT_MS);
    ck_assert_uint_eq(app_planner_due_ms(fleet.planner, now()), UINT64_MAX);
}
END_TEST

START_TEST(step_without_new_instances_bakes_too)
{
    rollout_start("1,100%", 1);
    adopt(0);
    wait_ms(BAKE_MS);
    wait_ms(MARGIN_MS);
    EXPECT("running 2 2");
    wait_ms(BAKE_MS);
    EXPECT("succeeded 2 2");
}
END_TEST

START_TEST(steps_count_only_live_reporting_instances_with_checks)
{
    fleet.definition.policy.max_unavailable.value = 100;
    fleet_start("100%", 3);
    fall_silent(0);
    check_register(1, REGISTRY_SERVICE_MAINTENANCE ":c1", 0, REGISTRY_CRITICAL);
    check_register(3, "c3", REGISTRY_CHECK_TTL, REGISTRY_PASSING);
    check_register(4, "c4", 0, REGISTRY_PASSING);
    send_report(4, 1, 0, SM_APP_REASON_NONE);
    fleet.count = 5;
    push(V2);
    tick();
    EXPECT("running 1 11211");
    adopt(2);
    wait_ms(BAKE_MS);
    EXPECT("succeeded 1 22222");
}
END_TEST

START_TEST(check_that_passed_before_the_report_is_no_evidence)
{
    rollout_start("1", 2);
    update(0, REGISTRY_CRITICAL);
    update(0, REGISTRY_PASSING);
    ck_assert(!is_awaited("c0"));
    send_report(0, 2, 0, SM_APP_REASON_NONE);
    wait_ms(BAKE_MS);
    EXPECT("running 1 21");
    ck_assert(is_awaited("c0") && !is_awaited("c1"));
    ck_assert_int_eq(instance_of(0).health, SM_APP_PASSING);
    update(0, REGISTRY_PASSING);
    ck_assert(!is_awaited("c0"));
    ck_assert_uint_eq(rollout_now().ready_count, 1);
}
END_TEST

/* _i: which check passes first. */
START_TEST(every_check_must_pass_and_a_probe_must_begin_after_the_report)
{
    struct registry_report probe = {.verb = REGISTRY_REPORT_STATUS, .status = REGISTRY_PASSING};

    rollout_start("1", 1);
    check_register(0, "tcp", REGISTRY_CHECK_TCP, REGISTRY_PASSING);
    probe.modify_index = check_of("tcp").modify_index;
    send_report(0, 2, 0, SM_APP_REASON_NONE);
    member_report("tcp", probe);
    probe.modify_index = 0;
    for (int i = 0; i < 2; i++) {
        ck_assert_uint_eq(rollout_now().ready_count, 0);
        if (i == _i) {
            update(0, REGISTRY_PASSING);
        } else {
            member_report("tcp", probe);
        }
        ck_assert(!is_awaited(i == _i ? "c0" : "tcp"));
    }
    ck_assert_uint_eq(rollout_now().ready_count, 1);
}
END_TEST

START_TEST(instance_becomes_ready_after_another_program_repairs_a_check)
{
    rollout_start("1", 1);
    check_register(0, "external", 0, REGISTRY_CRITICAL);
    adopt(0);
    ck_assert(!is_awaited("c0") && rollout_now().ready_count == 0);
    check_register(0, "external", 0, REGISTRY_PASSING);
    ck_assert(is_awaited("c0"));
    update(0, REGISTRY_PASSING);
    ck_assert_uint_eq(rollout_now().ready_count, 1);
}
END_TEST

START_TEST(warning_suffices_only_if_the_instance_had_one_before)
{
    fleet_start("1", 1);
    update(0, _i == 0 ? REGISTRY_WARNING : REGISTRY_PASSING);
    push(V2);
    tick();
    send_report(0, 2, 0, SM_APP_REASON_NONE);
    update(0, REGISTRY_WARNING);
    wait_ms(TIMEOUT_MS);
    EXPECT(_i == 0 ? "succeeded 1 2" : "failed/not-ready 1 1");
}
END_TEST

START_TEST(reporting_the_candidate_does_not_make_an_instance_chosen)
{
    rollout_start("1", 2);
    const raft_index index = sm_app_document_index(now(), bytes_of("a"));
    ck_assert_uint_eq(index, replica.index); /* of the assignment */
    send_report(1, 2, 0, SM_APP_REASON_NONE);
    adopt(0);
    ck_assert_uint_eq(sm_app_document_index(now(), bytes_of("a")), index);
    tick();
    EXPECT("running 1 21");
}
END_TEST

/* The readers are three instances and a client without one. The first instance is the canary, which then leaves. */
START_TEST(plan_wakes_only_the_instances_whose_version_changes)
{
    const struct sm_topic_instance instances[] = {{bytes_of("h"), bytes_of("c0")},
                                                  {bytes_of("h"), bytes_of("c1")},
                                                  {bytes_of("h"), bytes_of("c2")}};
    struct sm_watcher watchers[4] = {{.group = NULL}};
    struct sm_watch_set *set = sm_watch_set_new();
    uint32_t budget = 100;
    char woken[] = "....";

    fleet_start("1,100%", 3);
    push(V2);
    if (_i == 1) {
        tick();
    }
    sm_watch_advance(set, now());
    for (size_t i = 0; i < 4; i++) {
        const struct sm_topic topic = {
            .kind = SM_TOPIC_APP, .key = bytes_of("a"), .instance = i < 3 ? &instances[i] : NULL};
        ck_assert(sm_watch_add(set, &topic, sm_app_document_index(now(), topic.key), &watchers[i]));
    }
    if (_i == 1) {
        leave(0);
        sm_watch_advance(set, now()); /* the fixture frees the previous root */
        replica.time_ms += TIMEOUT_MS;
    }
    replica.time_ms += TICK_MS;
    (void)apply(plan_next());
    sm_watch_advance(set, now());
    for (const struct sm_watcher *it; (it = sm_watch_next(set, &budget)) != NULL;) {
        woken[it - watchers] = 'w';
    }
    ck_assert_str_eq(woken, _i == 0 ? "w..." : "ww..");
    for (size_t i = 0; i < 4; i++) {
        if (watchers[i].group != NULL) {
            sm_watch_remove(set, &watchers[i]);
        }
    }
    sm_watch_set_free(set);
}
END_TEST

/* Each event happens between the planner's decision and its log entry. */
START_TEST(outdated_plan_does_not_pass_a_step)
{
    rollout_start("1,1", 2);
    adopt(0);
    replica.time_ms += BAKE_MS;
    const struct sm_command plan = plan_next();
    if (_i == 0) {
        update(0, REGISTRY_CRITICAL);
    } else if (_i == 1) {
        leave(0);
    } else if (_i == 2) {
        push(V3);
    } else {
        (void)apply(plan);
    }
    (void)apply(plan);
    ck_assert_int_eq(rollout_now().state, SM_ROLLOUT_RUNNING);
    ck_assert_uint_eq(rollout_now().step, _i == 3);
}
END_TEST

START_TEST(outdated_plan_does_not_blame_an_instance_that_has_become_ready)
{
    rollout_start("1", 1);
    replica.time_ms += TIMEOUT_MS;
    const struct sm_command plan = plan_next();
    adopt(0);
    (void)apply(plan);
    EXPECT("running 1 2");
}
END_TEST

START_TEST(step_ends_although_instances_keep_arriving)
{
    rollout_start("100%", 1);
    for (uint32_t i = 0; i < 20 && rollout_now().state == SM_ROLLOUT_RUNNING; i++) {
        adopt(i);
        wait_ms(BAKE_MS / 2);
        join();
        tick();
    }
    ck_assert_int_eq(rollout_now().state, SM_ROLLOUT_SUCCEEDED);
    ck_assert_uint_gt(rollout_now().ready_count, 8);
}
END_TEST

/* -- pacing -- */

START_TEST(promotion_and_rollback_are_paced_except_for_unhealthy_instances)
{
    fleet_start("pause", 9);
    push(V2);
    update(7, REGISTRY_CRITICAL);
    ck_assert(control(SM_APP_PROMOTE_ALL, 0));
    EXPECT("succeeded/requested 1 111111111");
    wait_ms(MARGIN_MS);
    EXPECT("succeeded/requested 1 221111121");
    for (int i = 0; i < 4; i++) {
        adopt_range(0, 8);
    }
    update(5, REGISTRY_CRITICAL);
    ck_assert(control(SM_APP_ROLLBACK, 0));
    wait_ms(MARGIN_MS);
    EXPECT("rolled-back/requested 1 112221222");
    adopt_range(1, 1);
    EXPECT("rolled-back/requested 1 111221222");
}
END_TEST

START_TEST(share_of_restarts_is_that_of_the_healthy_instances)
{
    fleet_start("100%", 8);
    for (uint32_t i = 2; i < 8; i++) {
        update(i, REGISTRY_CRITICAL);
    }
    push(V2);
    wait_ms(MARGIN_MS);
    EXPECT("running 1 21222222");
}
END_TEST

START_TEST(instance_that_has_recovered_since_the_plan_waits_for_its_turn)
{
    fleet_start("100%", 3);
    update(2, REGISTRY_CRITICAL);
    push(V2);
    replica.time_ms += TICK_MS;
    const struct sm_command plan = plan_next();
    update(2, REGISTRY_PASSING);
    (void)apply(plan);
    EXPECT("running 1 211");
}
END_TEST

/* _i: whether it keeps reporting crashes. */
START_TEST(stuck_instance_stalls_the_others_until_it_is_written_off)
{
    fleet_start("pause", 3);
    push(V2);
    ck_assert(control(SM_APP_PROMOTE, 0));
    tick();
    update(0, REGISTRY_CRITICAL);
    for (int i = 0; i < 2; i++) {
        EXPECT("succeeded 1 211");
        send_report(0, 2, 0, SM_APP_REASON_NONE);
        send_report(0, 2, _i == 1 ? 2 : 0, SM_APP_REASON_EXITED);
        wait_ms(TIMEOUT_MS / 2);
    }
    EXPECT("succeeded 1 211");
    ck_assert(rollout_now().pace.is_stalled && control(SM_APP_PROMOTE, 0));
    wait_ms(MARGIN_MS);
    EXPECT("succeeded 1 221");
    ck_assert(!rollout_now().pace.is_stalled && !control(SM_APP_PROMOTE, 0));
}
END_TEST

START_TEST(instance_that_fell_back_is_still_offered_the_stable_version)
{
    fleet_start("pause", 0);
    push(V2);
    ck_assert(control(SM_APP_PROMOTE, 0));
    join();
    reject(0);
    const raft_index index = replica.index;
    EXPECT("succeeded 1 2");
    wait_ms(TIMEOUT_MS);
    ck_assert_uint_eq(replica.index, index);
}
END_TEST

START_TEST(large_fleet_is_planned_in_slices)
{
    enum { COUNT = 1200 };

    fleet_start("100%", COUNT);
    push(V2);
    replica.time_ms += TICK_MS;
    for (int i = 0; i < COUNT / 256; i++) {
        ck_assert_uint_eq(plan_next().app_plan.size, 0);
    }
    tick();
    ck_assert_uint_eq(rollout_now().chosen_count, SM_PLAN_MOVES_MAX);
    for (uint32_t quarter = 1; quarter <= 4; quarter++) {
        wait_ms(0);
        ck_assert_uint_eq(rollout_now().chosen_count, quarter * COUNT / 4);
        adopt_range(0, COUNT - 1);
    }
    wait_ms(BAKE_MS);
    EXPECT("succeeded 1 2222222222");
}
END_TEST

START_TEST(every_app_gets_its_turn)
{
    enum { COUNT = 150 };
    struct sm_app_definition definition = fleet.definition;

    definition.policy.steps = steps_of("1");
    for (uint32_t i = 0; i < COUNT; i++) {
        definition.name = bytes_of(id_of(i));
        (void)apply(set_command(&definition));
        merge(id_of(i), SM_APP_NEW_VERSION);
        merge(id_of(i), SM_APP_NEW_VERSION);
    }
    tick();
    for (uint32_t i = 0; i < COUNT; i++) {
        quick_assert(sm_rollout_get(now(), bytes_of(id_of(i))).state == SM_ROLLOUT_WAITING);
    }
}
END_TEST

/* -- fixes -- */

START_TEST(first_step_takes_healthy_instances_and_later_ones_unhealthy)
{
    fleet_start("1,3", 5);
    update(0, REGISTRY_CRITICAL);
    update(4, REGISTRY_CRITICAL);
    push(V2);
    tick();
    EXPECT("running 1 12111");
    adopt(1);
    wait_ms(BAKE_MS);
    EXPECT("running 2 22112");
    reject(0);
    wait_ms(TIMEOUT_MS);
    ck_assert(rollout_now().state == SM_ROLLOUT_SUCCEEDED && rollout_now().failures_count == 0);
}
END_TEST

/* _i: whether the candidate repairs one of them. */
START_TEST(step_tries_one_unhealthy_instance_after_another)
{
    fleet_start("1", 4);
    for (uint32_t i = 0; i < 4; i++) {
        update(i, REGISTRY_CRITICAL);
    }
    push(V2);
    wait_ms(TIMEOUT_MS);
    EXPECT("running 1 1211");
    wait_ms(TIMEOUT_MS);
    EXPECT("running 1 1121");
    wait_ms(TIMEOUT_MS);
    EXPECT("running 1 1112");
    if (_i == 1) {
        adopt(3);
    }
    wait_ms(TIMEOUT_MS);
    EXPECT(_i == 1 ? "succeeded 1 2222" : "failed/no-healthy-instance 1 1111");
}
END_TEST

/* Replaces the chosen ones among the first three instances with critical ones of the same IDs. */
static void chosen_register_again(void)
{
    for (uint32_t i = 0; i < 3; i++) {
        if (instance_of(i).is_chosen) {
            member_report(id_of(i), (struct registry_report){.verb = REGISTRY_REPORT_REAP});
            check_register(i, id_of(i), REGISTRY_CHECK_TTL, REGISTRY_CRITICAL);
            send_report(i, 1, 0, SM_APP_REASON_NONE);
            update(i, REGISTRY_PASSING); /* or it would only be starting */
            update(i, REGISTRY_CRITICAL);
        }
    }
}

/* _i: whether a healthy one starts late. */
START_TEST(step_ends_although_unhealthy_instances_keep_registering_again)
{
    fleet_start("1", 3);
    for (uint32_t i = 0; i < 3; i++) {
        update(i, REGISTRY_CRITICAL);
    }
    push(V2);
    const uint64_t limit_ms = replica.time_ms + UINT64_C(16) * (BAKE_MS + TIMEOUT_MS);
    while (replica.time_ms + TIMEOUT_MS + MARGIN_MS < limit_ms) {
        wait_ms(TIMEOUT_MS / 2);
        chosen_register_again();
        EXPECT("running 1 111");
    }
    replica.time_ms = limit_ms + MARGIN_MS;
    if (_i == 1) {
        join();
        wait_ms(MARGIN_MS);
        adopt(3);
    }
    wait_ms(BAKE_MS);
    EXPECT(_i == 1 ? "succeeded 1 2222" : "failed/no-healthy-instance 1 111");
}
END_TEST

START_TEST(healthy_instances_replace_canaries_that_stay_unhealthy)
{
    fleet.definition.policy.max_unavailable.value = 100;
    fleet_start("2", 2);
    update(0, REGISTRY_CRITICAL);
    update(1, REGISTRY_CRITICAL);
    push(V2);
    tick();
    join();
    join();
    wait_ms(TIMEOUT_MS);
    EXPECT("running 1 1122");
}
END_TEST

START_TEST(first_instance_to_start_is_the_canary)
{
    rollout_start("1", 0);
    EXPECT("waiting/no-instances 1 ");
    const raft_index index = replica.index;
    wait_ms(TIMEOUT_MS);
    ck_assert_uint_eq(replica.index, index);
    join();
    EXPECT("waiting/no-instances 1 1");
    tick();
    join();
    tick();
    EXPECT("running 1 21");
}
END_TEST

/* -- further changes -- */

START_TEST(new_change_starts_again_with_an_instance_of_the_old_candidate)
{
    fleet.definition.policy.max_unavailable.value = 100;
    fleet_start("1,3", 5);
    fall_silent(0);
    push(V2);
    tick();
    adopt(1);
    wait_ms(BAKE_MS);
    adopt_range(0, 3);
    EXPECT("running 2 12221");
    push(V3);
    wait_ms(MARGIN_MS);
    EXPECT("running 1 13221");
    push("{\"v\":4}");
    update(3, REGISTRY_CRITICAL);
    tick();
    EXPECT("running 1 14211");
    reject(1);
    wait_ms(0);
    EXPECT("failed/rejected 1 11111");
}
END_TEST

START_TEST(canary_that_is_still_restarting_also_tries_the_next_change)
{
    rollout_start("1", 3);
    update(0, REGISTRY_CRITICAL);
    push(V3);
    tick();
    EXPECT("running 1 311");
    wait_ms(TIMEOUT_MS);
    EXPECT("failed/not-ready 1 111");
}
END_TEST

START_TEST(new_rollout_does_not_keep_instances_on_an_aborted_version)
{
    rollout_start("2", 8);
    adopt_range(0, 1);
    ck_assert(control(SM_APP_ABORT, 0));
    steps_set("pause");
    push(V3);
    tick();
    EXPECT("paused/pause 1 11111111");
}
END_TEST

START_TEST(only_a_change_back_to_the_stable_content_cancels)
{
    rollout_start("1", 2);
    adopt(0);
    push(" " V2);
    push("{");
    EXPECT("running 1 21");
    push(V1);
    tick();
    EXPECT("cancelled/reverted 1 11");
    ck_assert_str_eq(versions_of("a"), "2 1");
    ck_assert_uint_eq(app_of("a").unpromoted_number, 0);
}
END_TEST

TEST_SUITE(rollout_steps)
{
    tcase_add_checked_fixture(tcase, rollout_open, rollout_close);
    tcase_add_test(tcase, good_change_passes_each_step_after_its_bake);
    tcase_add_test(tcase, app_settles_when_its_last_outdated_instance_leaves);
    tcase_add_test(tcase, step_without_new_instances_bakes_too);
    tcase_add_test(tcase, steps_count_only_live_reporting_instances_with_checks);
    tcase_add_test(tcase, check_that_passed_before_the_report_is_no_evidence);
    tcase_add_loop_test(tcase, every_check_must_pass_and_a_probe_must_begin_after_the_report, 0, 2);
    tcase_add_test(tcase, instance_becomes_ready_after_another_program_repairs_a_check);
    tcase_add_loop_test(tcase, warning_suffices_only_if_the_instance_had_one_before, 0, 2);
    tcase_add_test(tcase, reporting_the_candidate_does_not_make_an_instance_chosen);
    tcase_add_loop_test(tcase, plan_wakes_only_the_instances_whose_version_changes, 0, 2);
    tcase_add_loop_test(tcase, outdated_plan_does_not_pass_a_step, 0, 4);
    tcase_add_test(tcase, outdated_plan_does_not_blame_an_instance_that_has_become_ready);
    tcase_add_test(tcase, step_ends_although_instances_keep_arriving);
    tcase_add_test(tcase, promotion_and_rollback_are_paced_except_for_unhealthy_instances);
    tcase_add_test(tcase, share_of_restarts_is_that_of_the_healthy_instances);
    tcase_add_test(tcase, instance_that_has_recovered_since_the_plan_waits_for_its_turn);
    tcase_add_loop_test(tcase, stuck_instance_stalls_the_others_until_it_is_written_off, 0, 2);
    tcase_add_test(tcase, instance_that_fell_back_is_still_offered_the_stable_version);
    tcase_add_test(tcase, large_fleet_is_planned_in_slices);
    tcase_add_test(tcase, every_app_gets_its_turn);
    tcase_add_test(tcase, first_step_takes_healthy_instances_and_later_ones_unhealthy);
    tcase_add_loop_test(tcase, step_tries_one_unhealthy_instance_after_another, 0, 2);
    tcase_add_loop_test(tcase, step_ends_although_unhealthy_instances_keep_registering_again, 0, 2);
    tcase_add_test(tcase, healthy_instances_replace_canaries_that_stay_unhealthy);
    tcase_add_test(tcase, first_instance_to_start_is_the_canary);
    tcase_add_test(tcase, new_change_starts_again_with_an_instance_of_the_old_candidate);
    tcase_add_test(tcase, canary_that_is_still_restarting_also_tries_the_next_change);
    tcase_add_test(tcase, new_rollout_does_not_keep_instances_on_an_aborted_version);
    tcase_add_test(tcase, only_a_change_back_to_the_stable_content_cancels);
}
