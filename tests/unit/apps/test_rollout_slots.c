/* Slots and canaries across changes, rollbacks, restores and deregistrations. */
#include "base/feature_levels.h"
#include "rollout_fixture.h"

/* The instance registers, and starts with the version that it is served. */
static void arrive(uint32_t i)
{
    check_register(i, id_of(i), REGISTRY_CHECK_TTL, REGISTRY_CRITICAL);
    send_report(i, target_of(i), 0, SM_APP_REASON_NONE);
}

/* The instance applies its version, but does not become healthy. */
static void hang(uint32_t i)
{
    update(i, REGISTRY_CRITICAL);
    send_report(i, target_of(i), 0, SM_APP_REASON_NONE);
}

static void be_removed(uint32_t i)
{
    member_report(id_of(i), (struct registry_report){.verb = REGISTRY_REPORT_REAP});
}

static bool must_wait(uint32_t i)
{
    const struct sm_app app = app_of("a");

    return sm_app_target(now(), &app, bytes_of(node_of(i)), bytes_of(id_of(i))).must_wait;
}

/* Version 2 is stable, and the first of four instances has its turn. */
static void promotion_start(void)
{
    rollout_start("pause", 4);
    ck_assert(control(SM_APP_PROMOTE, 0));
    tick();
    EXPECT("succeeded 1 2111");
}

static void all_adopt(void)
{
    for (uint32_t i = 0; i < fleet.count; i++) {
        adopt_range(0, fleet.count - 1);
    }
}

/* -- slots -- */

START_TEST(next_change_reuses_a_canary_that_is_still_recovering)
{
    rollout_start("1,100%", 8);
    update(0, REGISTRY_CRITICAL);
    send_report(0, 1, 2, SM_APP_REASON_EXITED);
    wait_ms(MARGIN_MS);
    EXPECT("failed/exited 1 11111111");
    push(V3);
    wait_ms(MARGIN_MS);
    EXPECT("running 1 31111111");
}
END_TEST

START_TEST(fix_reaches_the_overdue_holder_of_the_only_slot)
{
    promotion_start();
    hang(0);
    wait_ms(TIMEOUT_MS);
    steps_set("1");
    push(V3);
    wait_ms(MARGIN_MS);
    EXPECT("running 1 3111");
    wait_ms(TIMEOUT_MS); /* its failure is not that of the candidate */
    wait_ms(TIMEOUT_MS);
    EXPECT("running 1 2111");
    ck_assert(rollout_now().pace.is_stalled && control(SM_APP_PROMOTE, 0));
    tick();
    EXPECT("running 1 2311");
}
END_TEST

/* _i: it stays away, returns, is replaced by one that stays unhealthy, or was removed as failed. */
START_TEST(only_a_scale_in_frees_a_slot_by_time)
{
    promotion_start();
    hang(0);
    (_i == 3 ? be_removed : leave)(0);
    wait_ms(TIMEOUT_MS - MARGIN_MS);
    EXPECT("succeeded 1 2111");
    if (_i == 1 || _i == 2) {
        arrive(_i == 1 ? 0 : 4);
    }
    wait_ms(MARGIN_MS);
    EXPECT(_i == 0 ? "succeeded 1 2211" : "succeeded 1 2111");
    ck_assert(rollout_now().pace.is_stalled == (_i != 0));
}
END_TEST

/* _i: the replacement is healthy before the holder falls silent, or after its removal. */
START_TEST(healthy_replacement_frees_a_slot)
{
    promotion_start();
    hang(0);
    if (_i == 0) {
        join();
        wait_ms(0);
        EXPECT("succeeded 1 21112");
        fall_silent(0);
    } else {
        be_removed(0);
        join();
    }
    wait_ms(0);
    EXPECT("succeeded 1 22112");
}
END_TEST

START_TEST(instance_that_fails_soon_after_its_switch_takes_its_slot_again)
{
    promotion_start();
    adopt_range(0, 0);
    update(0, REGISTRY_CRITICAL);
    adopt_range(1, 1);
    EXPECT("succeeded 1 2211");
    adopt_range(0, 0);
    EXPECT("succeeded 1 2221");
}
END_TEST

START_TEST(instance_that_fell_back_needs_a_slot_to_try_again)
{
    promotion_start();
    reject(0);
    tick();
    send_report(0, 1, 0, SM_APP_REASON_NONE);
    tick();
    EXPECT("succeeded 1 1211");
    adopt_range(1, 1);
    EXPECT("succeeded 1 2211");
}
END_TEST

/* _i: whether the holder of the slot is overdue when the partition ends. The others were assigned the version without one. */
START_TEST(instances_that_return_from_a_partition_switch_one_at_a_time)
{
    promotion_start();
    for (uint32_t i = 0; i < 3; i++) {
        fall_silent(i);
    }
    wait_ms(_i == 1 ? TIMEOUT_MS : 0);
    EXPECT("succeeded 1 2221");
    for (uint32_t i = 0; i < 3; i++) {
        update(i, REGISTRY_PASSING);
    }
    EXPECT(_i == 1 ? "succeeded 1 1111" : "succeeded 1 2111");
    wait_ms(MARGIN_MS);
    EXPECT("succeeded 1 2111");
    all_adopt();
    EXPECT("succeeded 1 2222");
}
END_TEST

/* _i: whether the last one is down, perhaps because of a switch before the restore. */
START_TEST(instances_with_a_version_that_the_backup_lacks_wait_for_their_turn)
{
    promotion_start();
    all_adopt();
    wait_ms(TIMEOUT_MS);
    replica_restore(&replica, &replica);
    for (uint32_t i = 0; i < 4; i++) {
        update(i, _i == 1 && i == 3 ? REGISTRY_CRITICAL : REGISTRY_PASSING);
        send_report(i, 9, 0, SM_APP_REASON_NONE);
        ck_assert(must_wait(i));
    }
    wait_ms(GRACE_MS);
    for (uint32_t i = 0; i < 4; i++) {
        ck_assert(must_wait(i) == (i != (_i == 0 ? 0 : 3)));
    }
}
END_TEST

/* -- rollbacks -- */

/* _i: the second instance hangs, rejects the target, is killed by its supervisor, or only lapses briefly. */
START_TEST(rollback_is_undone_if_healthy_instances_fail_with_it)
{
    promotion_start();
    all_adopt();
    ck_assert(control(SM_APP_ROLLBACK, 0));
    tick();
    adopt_range(0, 0);
    if (_i == 1) {
        send_report(1, 2, 1, SM_APP_REASON_INVALID);
    } else {
        hang(1);
    }
    wait_ms(TIMEOUT_MS / 2);
    if (_i == 2) {
        leave(1);
        arrive(1);
    } else if (_i == 3) {
        adopt(1);
        update(1, REGISTRY_CRITICAL);
        tick();
        all_adopt();
    }
    wait_ms(TIMEOUT_MS / 2);
    all_adopt();
    ck_assert_int_eq(rollout_now().state, _i == 3 ? SM_ROLLOUT_ROLLED_BACK : SM_ROLLOUT_FAILED);
    ck_assert_str_eq(strrchr(summary(), ' '), _i == 3 ? " 1111" : " 2222");
    wait_ms(TIMEOUT_MS + BAKE_MS);
    ck_assert_uint_eq(app_planner_due_ms(fleet.planner, now()), UINT64_MAX);
}
END_TEST

/* No instance has run the target of the first rollback, so it is no version to return to. */
START_TEST(second_rollback_is_undone_to_the_version_before_the_first)
{
    promotion_start();
    all_adopt();
    push(V3);
    ck_assert(control(SM_APP_PROMOTE, 0));
    tick();
    all_adopt();
    EXPECT("succeeded 1 3333");
    ck_assert(control(SM_APP_ROLLBACK, 0));
    ck_assert(control(SM_APP_ROLLBACK, 0));
    tick();
    EXPECT("rolled-back/requested 1 1333");
    hang(0);
    wait_ms(TIMEOUT_MS);
    all_adopt();
    EXPECT("failed/not-ready 1 3333");
}
END_TEST

START_TEST(write_off_during_a_pause_does_not_approve_it)
{
    static struct timeline timeline;

    promotion_start();
    hang(0);
    steps_set("pause,100%");
    push(V3);
    wait_ms(TIMEOUT_MS);
    ck_assert(rollout_now().pace.is_stalled);
    const struct sm_app app = app_of("a");
    timeline_recorder_read(app_planner_recorder(fleet.planner), now(), &app, &timeline);
    ck_assert_int_eq(timeline.wait.cause, WAIT_STALLED);
    ck_assert(control(SM_APP_PROMOTE, 0));
    tick();
    EXPECT("paused/pause 1 2211");
    ck_assert(control(SM_APP_PROMOTE, 0));
    ck_assert_uint_eq(rollout_now().step, 1);
}
END_TEST

START_TEST(hurried_rollback_switches_all_instances_and_is_not_undone)
{
    struct sm_command command = control_command(SM_APP_ROLLBACK, 0);

    promotion_start();
    all_adopt();
    command.app_control.is_hurried = true;
    ck_assert_int_eq(apply(command), SM_DONE);
    tick();
    hang(0);
    wait_ms(TIMEOUT_MS);
    EXPECT("rolled-back/requested 1 1111");
    all_adopt();
    push(V3);
    ck_assert(control(SM_APP_PROMOTE, 0));
    wait_ms(0);
    EXPECT("succeeded 1 3111");
}
END_TEST

/* -- canaries -- */

/* _i: bit 0 says whether they are ready when they stop, and bit 1 whether another instance has left too. */
START_TEST(canaries_that_keep_being_replaced_fail_the_rollout)
{
    const bool are_ready = (_i & 1) != 0;

    fleet_start("1,100%", 4);
    push(V2);
    if (_i >= 2) {
        leave(3);
    }
    tick();
    for (uint32_t i = 0, canary = 0; i < (are_ready ? 3 : 2); i++, canary = fleet.count - 1) {
        ck_assert(instance_of(canary).is_chosen);
        (are_ready ? adopt : hang)(canary);
        leave(canary);
        join();
        wait_ms(GRACE_MS);
    }
    ck_assert_int_eq(rollout_now().reason, _i < 2 ? SM_ROLLOUT_STOPPED : SM_ROLLOUT_NO_REASON);
}
END_TEST

/* _i: it is stopped with the candidate, or deregisters itself while it stops the previous version. */
START_TEST(instance_that_is_stopped_twice_before_it_is_ready_has_failed)
{
    rollout_start("1,2", 4);
    adopt(0);
    wait_ms(BAKE_MS);
    for (int i = 0; i < 2; i++) {
        EXPECT("running 2 2211");
        if (_i == 0) {
            hang(1);
        }
        leave(1);
        wait_ms(0);
        arrive(1);
    }
    ck_assert_int_eq(rollout_now().reason, _i == 0 ? SM_ROLLOUT_STOPPED : SM_ROLLOUT_NO_REASON);
}
END_TEST

/* The programs register again when they switch. A liveness probe's time runs from the first start, so a stop counts only
 * if the instance has spent most of that time with the candidate (_i == 1). */
START_TEST(stop_is_judged_by_the_first_registration)
{
    fleet_start("100%", 1);
    leave(0);
    push(V2);
    wait_ms(TIMEOUT_MS);
    for (uint32_t i = 1; i <= 2; i++) {
        arrive(i);
        replica.time_ms += _i == 0 ? TIMEOUT_MS / 2 : 0;
        tick();
        ck_assert_uint_eq(target_of(i), 2);
        leave(i);
        check_register(i, id_of(i), REGISTRY_CHECK_TTL, REGISTRY_CRITICAL);
        send_report(i, 2, 0, SM_APP_REASON_NONE);
        wait_ms(_i == 0 ? MARGIN_MS : TIMEOUT_MS / 2);
        leave(i);
    }
    ck_assert_int_eq(rollout_now().failures_count, _i);
}
END_TEST

/* _i: the canary that gets version 3, because it is unhealthy at that time. */
START_TEST(canary_with_the_latest_candidate_is_reused_first)
{
    const uint32_t latest = (uint32_t)_i;

    rollout_start("2,100%", 8);
    adopt_range(0, 1);
    steps_set("1,100%");
    push(V3);
    update(latest, REGISTRY_CRITICAL);
    tick();
    adopt(latest);
    push("{\"v\":4}");
    wait_ms(MARGIN_MS);
    EXPECT(latest == 0 ? "running 1 42111111" : "running 1 24111111");
}
END_TEST

START_TEST(instance_whose_move_was_skipped_is_still_tried)
{
    rollout_start("1", 1);
    adopt(0);
    push(V3);
    replica.time_ms += MARGIN_MS;
    const struct sm_command plan = plan_next();
    fall_silent(0);
    (void)apply(plan);
    wait_ms(MARGIN_MS);
    hang(0);
    wait_ms(MARGIN_MS);
    EXPECT("running 1 3");
}
END_TEST

START_TEST(scale_in_counts_as_one_stop)
{
    fleet.definition.policy.max_unavailable.value = 100;
    rollout_start("100%", 5);
    adopt_range(0, 4);
    for (uint32_t i = 1; i < 5; i++) {
        leave(i);
    }
    wait_ms(TIMEOUT_MS);
    ck_assert_int_eq(rollout_now().state, SM_ROLLOUT_SUCCEEDED);
}
END_TEST

/* _i: whether the canary returns. */
START_TEST(pause_keeps_a_canary)
{
    rollout_start("1,pause,100%", 8);
    adopt(0);
    wait_ms(BAKE_MS);
    leave(0);
    tick();
    if (_i == 1) {
        arrive(0);
        adopt(0);
    }
    wait_ms(TIMEOUT_MS);
    EXPECT(_i == 1 ? "paused/pause 2 21111111" : "paused/pause 2 12111111");
}
END_TEST

START_TEST(candidate_is_blamed_for_a_canary_that_was_only_starting)
{
    fleet_start("1,100%", 0);
    while (fleet.count < 3) {
        arrive(fleet.count++);
    }
    push(V2);
    tick();
    reject(0);
    wait_ms(0);
    EXPECT("failed/rejected 1 111");
}
END_TEST

START_TEST(instance_that_is_always_starting_neither_fails_nor_blocks_a_step)
{
    rollout_start("1,100%", 2);
    adopt(0);
    for (int i = 0; i < 12; i++) {
        arrive(2);
        wait_ms(TIMEOUT_MS / 4);
        ck_assert(!instance_of(2).is_chosen);
        adopt_range(0, 1);
        leave(2);
    }
    EXPECT("succeeded 2 22");
}
END_TEST

START_TEST(restore_keeps_the_slot_of_a_removed_instance)
{
    struct replica backup = replica_at_level(RK_FEATURE_LEVEL_MAX);

    promotion_start();
    hang(0);
    be_removed(0);
    replica_restore(&backup, &replica);
    replica_restore(&replica, &backup);
    sm_free(backup.sm);
    merge_layers();
    for (uint32_t i = 1; i < fleet.count; i++) {
        adopt(i);
    }
    wait_ms(TIMEOUT_MS + MARGIN_MS);
    ck_assert(target_of(1) == 1 && target_of(2) == 1 && target_of(3) == 1);
    join();
    wait_ms(MARGIN_MS);
    ck_assert_uint_eq(target_of(1), 2);
}
END_TEST

/* In the backup, the holder is healthy and has rejected the stable version. */
START_TEST(health_in_a_backup_does_not_free_the_slot_of_a_holder)
{
    struct replica backup = replica_at_level(RK_FEATURE_LEVEL_MAX);

    promotion_start();
    reject(0);
    replica_restore(&backup, &replica);
    push(V3);
    ck_assert(control(SM_APP_PROMOTE, 0));
    tick();
    hang(0);
    replica_restore(&replica, &backup);
    sm_free(backup.sm);
    merge_layers();
    update(0, REGISTRY_CRITICAL);
    wait_ms(GRACE_MS + MARGIN_MS);
    ck_assert(target_of(1) == 1 && target_of(2) == 1 && target_of(3) == 1);
    update(0, REGISTRY_PASSING);
    tick();
    ck_assert_uint_eq(target_of(1), 2);
}
END_TEST

/* The canary of an earlier change has died, and has the only slot once the other instances are down. */
START_TEST(step_back_without_a_slot_is_reported_as_a_stall)
{
    fleet.definition.policy.max_unavailable = (struct sm_app_amount){SM_APP_PERCENT, 50};
    rollout_start("1,pause", 8);
    fall_silent(0);
    wait_ms(TIMEOUT_MS + MARGIN_MS);
    member_report(id_of(0), (struct registry_report){.verb = REGISTRY_REPORT_REAP});
    wait_ms(TIMEOUT_MS);
    push(V3);
    tick();
    adopt_range(1, 1);
    for (uint32_t i = 2; i < fleet.count; i++) {
        update(i, REGISTRY_CRITICAL);
    }
    wait_ms(TIMEOUT_MS);
    EXPECT("running 1 13111111");
    ck_assert(rollout_now().pace.is_stalled && control(SM_APP_PROMOTE, 0));
    wait_ms(0);
    EXPECT("running 1 11111111");
}
END_TEST

/* The first canary dies. _i: nothing else happens; a later version becomes stable; the app is also scaled in. */
START_TEST(holder_that_is_long_gone_does_not_block_a_step_back)
{
    const uint32_t last = _i == 2 ? 3 : 7;

    fleet.definition.policy.max_unavailable = (struct sm_app_amount){SM_APP_PERCENT, 50};
    rollout_start("1", 8);
    fall_silent(0);
    wait_ms(TIMEOUT_MS + MARGIN_MS);
    member_report(id_of(0), (struct registry_report){.verb = REGISTRY_REPORT_REAP});
    for (uint32_t i = last + 1; i < fleet.count; i++) {
        leave(i);
    }
    if (_i > 0) {
        push(V3);
        for (uint32_t i = 0; i < fleet.count; i++) {
            adopt_range(1, last);
            wait_ms(BAKE_MS);
        }
    }
    push("{\"v\":4}");
    tick();
    adopt_range(1, 1);
    const uint64_t candidate = rollout_now().number;
    ck_assert_uint_eq(target_of(1), candidate);
    for (uint32_t i = 2; i <= last; i++) {
        update(i, REGISTRY_CRITICAL);
    }
    wait_ms(GRACE_MS);
    wait_ms(2 * TIMEOUT_MS);
    ck_assert_int_ge(rollout_now().harm.phase, SM_HARM_RETURNING);
    ck_assert_uint_eq(target_of(1), _i > 0 ? 3 : candidate);
}
END_TEST

/* The canary restarts with the stable version before the leader has reacted to the end of its candidate. */
START_TEST(restarted_canary_does_not_return_to_a_former_candidate)
{
    fleet_start("1", 3);
    for (uint32_t i = 0; i < fleet.count; i++) {
        update(i, REGISTRY_CRITICAL); /* so the canary has no slot */
    }
    push(V2);
    tick();
    send_report(0, 2, 0, SM_APP_REASON_NONE);
    if (_i == 0) {
        push(V3);
    } else {
        ck_assert(control(SM_APP_ABORT, 0));
    }
    ck_assert_uint_eq(target_of(0), 2);
    send_report(0, 1, 0, SM_APP_REASON_NONE);
    ck_assert_uint_eq(target_of(0), 1);
    tick();
    tick();
    EXPECT(_i == 0 ? "running 1 311" : "aborted/requested 1 111");
}
END_TEST

TEST_SUITE(rollout_slots)
{
    tcase_add_checked_fixture(tcase, rollout_open, rollout_close);
    tcase_add_test(tcase, next_change_reuses_a_canary_that_is_still_recovering);
    tcase_add_loop_test(tcase, restarted_canary_does_not_return_to_a_former_candidate, 0, 2);
    tcase_add_test(tcase, fix_reaches_the_overdue_holder_of_the_only_slot);
    tcase_add_loop_test(tcase, only_a_scale_in_frees_a_slot_by_time, 0, 4);
    tcase_add_loop_test(tcase, healthy_replacement_frees_a_slot, 0, 2);
    tcase_add_test(tcase, instance_that_fails_soon_after_its_switch_takes_its_slot_again);
    tcase_add_test(tcase, instance_that_fell_back_needs_a_slot_to_try_again);
    tcase_add_loop_test(tcase, instances_that_return_from_a_partition_switch_one_at_a_time, 0, 2);
    tcase_add_loop_test(tcase, instances_with_a_version_that_the_backup_lacks_wait_for_their_turn,
                        0, 2);
    tcase_add_loop_test(tcase, rollback_is_undone_if_healthy_instances_fail_with_it, 0, 4);
    tcase_add_test(tcase, second_rollback_is_undone_to_the_version_before_the_first);
    tcase_add_test(tcase, write_off_during_a_pause_does_not_approve_it);
    tcase_add_test(tcase, hurried_rollback_switches_all_instances_and_is_not_undone);
    tcase_add_loop_test(tcase, canaries_that_keep_being_replaced_fail_the_rollout, 0, 4);
    tcase_add_loop_test(tcase, instance_that_is_stopped_twice_before_it_is_ready_has_failed, 0, 2);
    tcase_add_loop_test(tcase, stop_is_judged_by_the_first_registration, 0, 2);
    tcase_add_loop_test(tcase, canary_with_the_latest_candidate_is_reused_first, 0, 2);
    tcase_add_test(tcase, instance_whose_move_was_skipped_is_still_tried);
    tcase_add_test(tcase, scale_in_counts_as_one_stop);
    tcase_add_loop_test(tcase, pause_keeps_a_canary, 0, 2);
    tcase_add_test(tcase, candidate_is_blamed_for_a_canary_that_was_only_starting);
    tcase_add_test(tcase, instance_that_is_always_starting_neither_fails_nor_blocks_a_step);
    tcase_add_test(tcase, restore_keeps_the_slot_of_a_removed_instance);
    tcase_add_test(tcase, health_in_a_backup_does_not_free_the_slot_of_a_holder);
    tcase_add_test(tcase, step_back_without_a_slot_is_reported_as_a_stall);
    tcase_add_loop_test(tcase, holder_that_is_long_gone_does_not_block_a_step_back, 0, 3);
}
