/* Sequences in which slots and verdicts must survive deregistrations, write-offs and restores. */
#include "base/feature_levels.h"
#include "unit/apps/rollout_fixture.h"

/* Leaves all instances on version 2, and has told the first one to return to version 1, with which it hangs. */
static void rollback_hang(uint32_t count)
{
    rollout_start("1", count);
    ck_assert(control(SM_APP_PROMOTE_ALL, 0));
    for (uint32_t i = 0; i < count; i++) {
        adopt_range(i, i);
    }
    ck_assert(control(SM_APP_ROLLBACK, 0));
    tick();
    update(0, REGISTRY_CRITICAL);
    send_report(0, 1, 0, SM_APP_REASON_NONE);
}

/* Registers an instance that is starting with version 1. */
static void arrive(uint32_t i)
{
    check_register(i, id_of(i), REGISTRY_CHECK_TTL, REGISTRY_CRITICAL);
    send_report(i, 1, 0, SM_APP_REASON_NONE);
}

START_TEST(written_off_instance_still_counts_against_a_rollback)
{
    fleet.definition.policy.max_failures = (struct sm_app_amount){SM_APP_INSTANCES, 1};
    rollback_hang(3);
    wait_ms(TIMEOUT_MS);
    ck_assert(control(SM_APP_PROMOTE, 0));
    tick();
    EXPECT("rolled-back/requested 1 112");
    update(1, REGISTRY_CRITICAL);
    wait_ms(TIMEOUT_MS);
    EXPECT("failed/not-ready 1 222");
}
END_TEST

START_TEST(newcomer_does_not_replace_a_canary_that_deregisters_itself)
{
    rollout_start("1", 2);
    leave(0);
    join();
    wait_ms(TICK_MS);
    arrive(0);
    tick();
    EXPECT("running 1 211");
}
END_TEST

START_TEST(unhealthy_canary_that_deregisters_itself_keeps_its_place)
{
    fleet_start("1", 2);
    update(0, REGISTRY_CRITICAL);
    update(1, REGISTRY_CRITICAL);
    push(V2);
    tick();
    leave(0);
    tick();
    arrive(0);
    EXPECT("running 1 21");
}
END_TEST

START_TEST(restart_of_the_only_instance_does_not_end_the_deferral)
{
    rollout_start("1", 1);
    replica.time_ms += TIMEOUT_MS + BAKE_MS;
    leave(0);
    push(V3);
    tick();
    const struct sm_rollout rollout = rollout_now();
    ck_assert(sm_rollout_defers_changes(&rollout));
}
END_TEST

/* The canary was already down, so it leaves no slot behind. _i: its successor arrives, or the app was scaled to zero. */
START_TEST(deferral_waits_for_the_successor_of_the_only_canary)
{
    fleet_start("1", 1);
    update(0, REGISTRY_CRITICAL);
    push(V2);
    tick();
    replica.time_ms += TIMEOUT_MS + BAKE_MS;
    push(V3);
    wait_ms(TICK_MS);
    ck_assert_uint_eq(target_of(0), 3);
    send_report(0, 3, 0, SM_APP_REASON_NONE);
    leave(0);
    wait_ms(_i == 0 ? 2 * GRACE_MS : 2 * (TIMEOUT_MS + BAKE_MS));
    push("{\"v\":4}");
    arrive(1);
    tick();
    ck_assert_uint_eq(target_of(1), _i == 0 ? 3 : 4);
}
END_TEST

START_TEST(rollback_is_undone_if_the_replacement_of_its_first_instance_hangs)
{
    rollback_hang(1);
    wait_ms(TIMEOUT_MS - MARGIN_MS);
    leave(0);
    wait_ms(BAKE_MS + 2 * MARGIN_MS);
    arrive(1);
    wait_ms(TIMEOUT_MS);
    EXPECT("failed/silent 1 2");
}
END_TEST

START_TEST(fix_is_not_blamed_for_liveness_kills_that_were_already_due)
{
    fleet_start("1", 0);
    while (fleet.count < 3) {
        arrive(fleet.count++);
    }
    wait_ms(TIMEOUT_MS / 2);
    push(V2);
    for (uint32_t i = 0; i < 2; i++) {
        tick();
        send_report(i, 2, 0, SM_APP_REASON_NONE);
        leave(i);
    }
    tick();
    EXPECT("running 1 112");
}
END_TEST

START_TEST(instance_that_has_not_recovered_keeps_its_slot_over_a_restore)
{
    rollback_hang(3);
    replica_restore(&replica, &replica);
    wait_ms(GRACE_MS);
    EXPECT("rolled-back/requested 1 122");
    adopt_range(0, 0);
    EXPECT("rolled-back/requested 1 112");
}
END_TEST

START_TEST(crashed_instance_that_recovers_after_a_restore_waits_for_its_turn)
{
    struct replica backup = replica_at_level(RK_FEATURE_LEVEL_MAX);
    struct sm_app app;

    fleet_start("1", 0);
    replica_restore(&backup, &replica);
    join();
    join();
    push(V2);
    tick();
    update(0, REGISTRY_CRITICAL);
    send_report(0, 1, 2, SM_APP_REASON_EXITED);
    replica_restore(&replica, &backup);
    sm_free(backup.sm);
    check_register(0, id_of(0), REGISTRY_CHECK_TTL, REGISTRY_CRITICAL);
    send_report(0, 2, 0, SM_APP_REASON_NONE);
    update(0, REGISTRY_PASSING);
    ck_assert(sm_app_get(now(), fleet.definition.name, &app));
    ck_assert(sm_app_target(now(), &app, bytes_of(node_of(0)), bytes_of(id_of(0))).must_wait);
    arrive(1);
    update(1, REGISTRY_PASSING);
    wait_ms(GRACE_MS);
    ck_assert(sm_app_get(now(), fleet.definition.name, &app));
    ck_assert(!sm_app_target(now(), &app, bytes_of(node_of(0)), bytes_of(id_of(0))).must_wait);
}
END_TEST

START_TEST(health_in_a_backup_does_not_let_instances_skip_their_turn)
{
    fleet_start("100%", 3);
    for (uint32_t i = 0; i < 3; i++) {
        update(i, REGISTRY_CRITICAL);
    }
    push(V2);
    tick();
    replica_restore(&replica, &replica);
    merge_layers();
    tick();
    EXPECT("running 1 111");
    adopt_range(0, 2);
    wait_ms(GRACE_MS);
    EXPECT("running 1 311");
}
END_TEST

START_TEST(failed_replacement_shows_that_a_holder_was_not_scaled_in)
{
    rollback_hang(2);
    leave(0);
    arrive(2);
    leave(2);
    wait_ms(TIMEOUT_MS);
    EXPECT("failed/silent 1 22");
}
END_TEST

/* _i: during the second trial, nothing happens; a change is aborted; the holder returns, and is slow to start. */
START_TEST(holder_of_an_earlier_rollback_does_not_undo_the_next)
{
    fleet.definition.policy.max_unavailable = (struct sm_app_amount){SM_APP_INSTANCES, 2};
    rollback_hang(2);
    leave(0);
    arrive(2);
    leave(2);
    adopt_range(1, 1);
    wait_ms(TIMEOUT_MS);
    ck_assert_int_eq(rollout_now().state, SM_ROLLOUT_FAILED);
    adopt_range(1, 1);
    ck_assert(control(SM_APP_ROLLBACK, 1));
    tick();
    adopt_range(1, 1);
    if (_i == 1) {
        push(V3);
        ck_assert(control(SM_APP_ABORT, 0));
    } else if (_i == 2) {
        arrive(0);
    }
    wait_ms(2 * TIMEOUT_MS);
    ck_assert_int_ne(rollout_now().state, SM_ROLLOUT_FAILED);
    ck_assert_uint_eq(target_of(1), 1);
}
END_TEST

START_TEST(holder_that_returns_during_the_step_is_still_tried)
{
    rollout_start("2", 2);
    update(0, REGISTRY_CRITICAL);
    reject(0);
    leave(0);
    update(1, REGISTRY_CRITICAL);
    push(V3);
    tick();
    arrive(0);
    leave(1);
    wait_ms(GRACE_MS);
    EXPECT("running 1 31");
}
END_TEST

START_TEST(canary_that_deregisters_on_its_way_back_keeps_its_place)
{
    rollout_start("1", 8);
    adopt(0);
    ck_assert(control(SM_APP_ABORT, 0));
    tick();
    leave(0);
    push(V3);
    tick();
    EXPECT("running 1 11111111");
    wait_ms(GRACE_MS);
    EXPECT("running 1 13111111");
}
END_TEST

/* All instances are restarting when a backup that lacks them is restored. */
START_TEST(slots_of_a_hurried_switch_give_no_turns_after_a_restore)
{
    struct replica backup = replica_at_level(RK_FEATURE_LEVEL_MAX);

    fleet_start("1", 0);
    replica_restore(&backup, &replica);
    while (fleet.count < 4) {
        join();
    }
    push(V2);
    struct sm_command hurry = control_command(SM_APP_PROMOTE_ALL, 0);
    hurry.app_control.is_hurried = true;
    ck_assert_int_eq(apply(hurry), SM_DONE);
    tick();
    EXPECT("succeeded/requested 1 2222");
    replica_restore(&replica, &backup);
    sm_free(backup.sm);
    for (uint32_t i = 0; i < fleet.count; i++) {
        check_register(i, id_of(i), REGISTRY_CHECK_TTL, REGISTRY_CRITICAL);
        send_report(i, 2, 0, SM_APP_REASON_NONE);
        update(i, REGISTRY_PASSING);
        ck_assert(instance_of(i).must_wait);
    }
    wait_ms(GRACE_MS);
    for (uint32_t i = 0; i < fleet.count; i++) {
        ck_assert(instance_of(i).must_wait == (i > 0));
    }
}
END_TEST

/* No instance has left version 1 yet, perhaps because it rejects version 2 as it did before. _i: a change or a rollback follows. */
START_TEST(slots_of_a_hurried_switch_give_no_turns_for_the_next_version)
{
    struct sm_command hurry = control_command(SM_APP_PROMOTE_ALL, 0);

    fleet_start("100%", 4);
    push(V2);
    hurry.app_control.is_hurried = true;
    ck_assert_int_eq(apply(hurry), SM_DONE);
    wait_ms(0);
    push(V3);
    ck_assert(_i == 0 || control(SM_APP_PROMOTE_ALL, 0));
    wait_ms(0);
    ck_assert_str_eq(strrchr(summary(), ' '), " 2222");
    wait_ms(TIMEOUT_MS);
    ck_assert_str_eq(strrchr(summary(), ' '), " 3222");
}
END_TEST

/* _i: whether the candidate hangs too. The probe's time has nearly run out for each canary when it gets the candidate. */
START_TEST(stops_of_canaries_that_were_already_hanging_do_not_fail_their_fix)
{
    fleet.definition.policy.max_unavailable = (struct sm_app_amount){SM_APP_INSTANCES, 2};
    rollout_start("2,100%", 4);
    for (uint32_t i = 0; i < 2; i++) {
        update(i, REGISTRY_CRITICAL);
        send_report(i, 2, 0, SM_APP_REASON_NONE);
    }
    steps_set("1,100%");
    push(V3);
    for (uint32_t stops = 0; stops < (_i == 0 ? 2 : 3); stops++) {
        const uint32_t canary = stops > 0;
        wait_ms(GRACE_MS);
        ck_assert(instance_of(canary).is_chosen);
        send_report(canary, 3, 0, SM_APP_REASON_NONE);
        leave(canary);
        if (canary == 0) {
            join();
        } else {
            arrive(canary);
        }
    }
    tick();
    ck_assert_int_eq(rollout_now().reason, _i == 0 ? SM_ROLLOUT_NO_REASON : SM_ROLLOUT_STOPPED);
}
END_TEST

/* The holder is scaled in, and an unrelated instance happens to be starting when its ready timeout ends. _i: whether that one hangs. */
START_TEST(rollback_is_not_undone_for_a_newcomer_that_has_only_just_started)
{
    rollback_hang(3);
    leave(0);
    wait_ms(TIMEOUT_MS - MARGIN_MS);
    arrive(3);
    wait_ms(BAKE_MS);
    ck_assert_int_eq(rollout_now().state, SM_ROLLOUT_ROLLED_BACK);
    ck_assert(!rollout_now().pace.is_stalled);
    if (_i == 0) {
        adopt(3);
    }
    wait_ms(TIMEOUT_MS - BAKE_MS);
    ck_assert_int_eq(rollout_now().state, _i == 0 ? SM_ROLLOUT_ROLLED_BACK : SM_ROLLOUT_FAILED);
}
END_TEST

/* Below SM_GUARANTEES_LEVEL, a slot does not record the size of the fleet, so no replacement could ever free it. */
START_TEST(slot_from_before_the_upgrade_is_freed_when_its_holder_is_gone)
{
    const struct sm_move move = {.kind = SM_MOVE_TO_CANDIDATE,
                                 .node = bytes_of("h"),
                                 .service_id = bytes_of("c0"),
                                 .slot = sm_app_implied_slot(SM_APP_PASSING)};
    struct rk_buf moves;

    fleet_start("1", 3);
    push(V2);
    rk_buf_init(&moves, RK_COMMAND_SIZE_MAX);
    sm_move_append(&move, &moves);
    rk_buf_reset(&scratch);
    sm_plan_append(&(struct sm_plan){.name = bytes_of("a"),
                                     .seen_index = replica.index,
                                     .moves = rk_buf_bytes(&moves)},
                   &scratch);
    rk_buf_done(&moves);
    (void)apply(
        (struct sm_command){.type = SM_COMMAND_APP_PLAN, .app_plan = rk_buf_bytes(&scratch)});
    EXPECT("running 1 211");
    fall_silent(0);
    push(V3);
    join();
    wait_ms(TIMEOUT_MS);
    EXPECT("running 1 1113");
}
END_TEST

/* A removed holder stalls the app once the others are down. Instance 2 was about to try version 3 as a cure. */
START_TEST(stalled_canary_keeps_its_place_from_an_instance_that_has_not_tried_its_candidate)
{
    fleet.definition.policy.max_unavailable = (struct sm_app_amount){SM_APP_PERCENT, 50};
    rollout_start("1,100%", 6);
    update(0, REGISTRY_CRITICAL);
    member_report(id_of(0), (struct registry_report){.verb = REGISTRY_REPORT_REAP});
    wait_ms(TIMEOUT_MS);
    push(V3);
    tick();
    adopt_range(1, 1);
    for (uint32_t i = 2; i < fleet.count; i++) {
        update(i, REGISTRY_CRITICAL);
    }
    wait_ms(BAKE_MS);
    EXPECT("running 1 133111");
    fleet.definition.policy.max_failures = (struct sm_app_amount){SM_APP_INSTANCES, 6};
    steps_set("1,100%"); /* so that harm does not halt the new step */
    push("{\"v\":4}");
    wait_ms(MARGIN_MS);
    EXPECT("running 1 131111");
    ck_assert(rollout_now().pace.is_stalled);
}
END_TEST

TEST_SUITE(rollout_sequences)
{
    tcase_add_checked_fixture(tcase, rollout_open, rollout_close);
    tcase_add_test(tcase, written_off_instance_still_counts_against_a_rollback);
    tcase_add_test(tcase, newcomer_does_not_replace_a_canary_that_deregisters_itself);
    tcase_add_test(tcase, unhealthy_canary_that_deregisters_itself_keeps_its_place);
    tcase_add_loop_test(tcase, deferral_waits_for_the_successor_of_the_only_canary, 0, 2);
    tcase_add_test(tcase, restart_of_the_only_instance_does_not_end_the_deferral);
    tcase_add_test(tcase, rollback_is_undone_if_the_replacement_of_its_first_instance_hangs);
    tcase_add_test(tcase, fix_is_not_blamed_for_liveness_kills_that_were_already_due);
    tcase_add_test(tcase, instance_that_has_not_recovered_keeps_its_slot_over_a_restore);
    tcase_add_test(tcase, crashed_instance_that_recovers_after_a_restore_waits_for_its_turn);
    tcase_add_test(tcase, health_in_a_backup_does_not_let_instances_skip_their_turn);
    tcase_add_test(tcase, failed_replacement_shows_that_a_holder_was_not_scaled_in);
    tcase_add_loop_test(tcase, holder_of_an_earlier_rollback_does_not_undo_the_next, 0, 3);
    tcase_add_test(tcase, holder_that_returns_during_the_step_is_still_tried);
    tcase_add_test(tcase, canary_that_deregisters_on_its_way_back_keeps_its_place);
    tcase_add_test(tcase, slots_of_a_hurried_switch_give_no_turns_after_a_restore);
    tcase_add_loop_test(tcase, slots_of_a_hurried_switch_give_no_turns_for_the_next_version, 0, 2);
    tcase_add_loop_test(tcase, stops_of_canaries_that_were_already_hanging_do_not_fail_their_fix, 0,
                        2);
    tcase_add_loop_test(tcase, rollback_is_not_undone_for_a_newcomer_that_has_only_just_started, 0,
                        2);
    tcase_add_test(tcase, slot_from_before_the_upgrade_is_freed_when_its_holder_is_gone);
    tcase_add_test(
        tcase, stalled_canary_keeps_its_place_from_an_instance_that_has_not_tried_its_candidate);
}
