/* Rollouts during which instances that do not run the candidate fall silent, as a program without `app run` does when it crashes. */
#include "unit/apps/rollout_fixture.h"

enum { COUNT = 5, INSTANCES_MAX = 40, INTERVAL_MS = 5000, ROUND_MS = BAKE_MS + TIMEOUT_MS };

enum life { ALIVE, SILENT, KILLED, GONE };

static enum life lives[INSTANCES_MAX];
static bool is_fatal;        /* a canary kills the others, which restart once it has left */
static bool changes_ids;     /* a killed instance returns under a new ID */
static bool detects_network; /* the cluster takes the silence for a network fault */

static void silence_open(void)
{
    rollout_open();
    (void)apply((struct sm_command){.type = SM_COMMAND_FEATURE_LEVEL,
                                    .feature_level.level = SM_EVIDENCE_LEVEL});
    memset(lives, 0, sizeof(lives));
    is_fatal = changes_ids = detects_network = false;
}

static void lives_set(uint32_t first, uint32_t last, enum life life)
{
    for (uint32_t i = first; i <= last; i++) {
        if (life == SILENT) {
            fall_silent(i);
        } else if (life == GONE) {
            leave(i);
        }
        lives[i] = life;
    }
}

static bool has_canary(void)
{
    for (uint32_t i = 0; i < fleet.count; i++) {
        if (lives[i] == ALIVE && target_of(i) != 1) {
            return true;
        }
    }
    return false;
}

static void others_follow(void)
{
    const bool is_starved = has_canary();

    for (uint32_t i = 0; i < fleet.count; i++) {
        if (is_starved && lives[i] == ALIVE && target_of(i) == 1) {
            fall_silent(i);
            lives[i] = KILLED;
        } else if (!is_starved && lives[i] == KILLED) {
            lives[i] = changes_ids ? SILENT : ALIVE;
            quick_assert(!changes_ids || fleet.count < INSTANCES_MAX);
            if (changes_ids) {
                join();
            }
        }
    }
}

static void live(uint64_t duration_ms)
{
    for (uint64_t ms = 0; ms < duration_ms; ms += INTERVAL_MS) {
        bool has_silent = false;
        replica.time_ms += INTERVAL_MS - TICK_MS;
        for (uint32_t i = 0; i < fleet.count; i++) {
            has_silent |= lives[i] == KILLED || (lives[i] == SILENT && !changes_ids);
            if (lives[i] == ALIVE) {
                adopt(i);
            }
        }
        app_planner_suspect_network(fleet.planner, detects_network && has_silent);
        tick();
        if (is_fatal) {
            others_follow();
        }
    }
}

static void change_start(const char *steps)
{
    rollout_start(steps, COUNT);
    live(INTERVAL_MS);
}

static void step_back_await(void)
{
    for (uint32_t ms = 0; ms < 2 * BAKE_MS && has_canary(); ms += INTERVAL_MS) {
        live(INTERVAL_MS);
    }
    ck_assert(!has_canary());
}

static void outcome_expect(enum sm_rollout_state state, uint32_t returns_count)
{
    const struct sm_rollout rollout = rollout_now();

    ck_assert_msg(rollout.state == state, "%s", summary());
    ck_assert(state != SM_ROLLOUT_FAILED || rollout.reason == SM_ROLLOUT_HARM);
    ck_assert_uint_eq(rollout.harm.returns_count, returns_count);
}

START_TEST(canary_that_kills_the_others_is_withdrawn)
{
    changes_ids = (_i & 1) != 0;
    detects_network = (_i & 2) != 0;
    change_start("1,100%");
    is_fatal = true;
    step_back_await();
    if ((_i & 4) != 0) {
        app_planner_free(fleet.planner);
        fleet.planner = app_planner_new();
    }
    live(4 * ROUND_MS);
    outcome_expect(SM_ROLLOUT_FAILED, 2);
}
END_TEST

START_TEST(next_change_does_not_take_the_silence_for_normal)
{
    change_start("1,100%");
    is_fatal = true;
    live(2 * INTERVAL_MS);
    push(V3);
    live(6 * ROUND_MS);
    EXPECT("failed/harm 1 11111");
}
END_TEST

START_TEST(instances_that_joined_during_a_pause_are_missed_too)
{
    rollout_start("1,pause,100%", 1);
    while (fleet.count < COUNT) {
        join();
    }
    live(2 * ROUND_MS);
    is_fatal = true;
    live(6 * ROUND_MS);
    EXPECT("failed/harm 2 11111");
}
END_TEST

/* The hosts return at any moment of the step back, or later. */
START_TEST(failure_of_hosts_does_not_fail_a_good_change)
{
    detects_network = (_i & 1) != 0;
    change_start("1,100%");
    lives_set(1, 3, SILENT);
    step_back_await();
    live((uint64_t)(_i / 2) * 4 * INTERVAL_MS);
    lives_set(1, 3, ALIVE);
    live(3 * ROUND_MS);
    EXPECT("succeeded 2 22222");
}
END_TEST

START_TEST(network_fault_that_includes_a_chosen_instance_does_not_fail_a_good_change)
{
    detects_network = true;
    change_start("2,100%");
    live(2 * INTERVAL_MS);
    EXPECT("running 1 22111");
    lives_set(1, 3, SILENT);
    live((uint64_t)(1 + _i * _i) * 2 * INTERVAL_MS);
    lives_set(1, 3, ALIVE);
    live(4 * ROUND_MS);
    EXPECT("succeeded 2 22222");
}
END_TEST

START_TEST(two_failures_of_hosts_during_a_pause_do_not_fail_a_good_change)
{
    change_start("1,pause");
    for (uint32_t i = 0; i < 2; i++) {
        live(2 * ROUND_MS);
        lives_set(1, 3, SILENT);
        step_back_await();
        lives_set(1, 3, ALIVE);
    }
    live(2 * ROUND_MS);
    EXPECT("paused/pause 2 21111");
}
END_TEST

/* A minority or a majority is lost, and stays in the catalog or is removed from it. */
START_TEST(instances_that_never_return_hold_a_rollout_only_for_a_time)
{
    const uint32_t last = (_i & 1) != 0 ? 3 : 1;

    change_start("1,100%");
    lives_set(1, last, SILENT);
    step_back_await();
    if ((_i & 2) != 0) {
        lives_set(1, last, GONE);
    }
    live(3 * ROUND_MS);
    if (last > 1) {
        ck_assert(!has_canary());
        live(16 * ROUND_MS);
    }
    outcome_expect(SM_ROLLOUT_SUCCEEDED, 1);
}
END_TEST

START_TEST(scale_in_is_no_harm_even_beside_an_instance_that_was_silent_before)
{
    fleet_start("1,100%", COUNT);
    lives_set(4, 4, SILENT);
    push(V2);
    live(2 * INTERVAL_MS);
    lives_set(2, 3, GONE);
    live(2 * ROUND_MS);
    outcome_expect(SM_ROLLOUT_SUCCEEDED, 0);
}
END_TEST

START_TEST(silent_instance_that_is_replaced_or_tolerated_is_no_harm)
{
    fleet.definition.policy.max_failures =
        (struct sm_app_amount){SM_APP_INSTANCES, _i == 0 ? 0 : 1};
    change_start("1,100%");
    if (_i == 0) {
        join();
    }
    live(2 * INTERVAL_MS);
    lives_set(1, 1, SILENT);
    live(2 * ROUND_MS);
    outcome_expect(SM_ROLLOUT_SUCCEEDED, 0);
}
END_TEST

static uint32_t starting_join(void)
{
    check_register(fleet.count, id_of(fleet.count), REGISTRY_CHECK_TTL, REGISTRY_CRITICAL);
    send_report(fleet.count, app_of("a").stable_number, 0, SM_APP_REASON_NONE);
    tick();
    return fleet.count++;
}

/* A brief fault raises a suspicion, and a slow deployment keeps it alive until it has replaced the canary too. */
START_TEST(deployment_during_a_suspicion_gets_no_second_canary)
{
    uint32_t other = 1;

    rollout_start("1,pause,100%", 2);
    adopt_range(0, 0);
    update(other, REGISTRY_CRITICAL);
    tick();
    for (uint32_t ms = 0; ms < TIMEOUT_MS - BAKE_MS / 2; ms += BAKE_MS / 2) {
        leave(other);
        other = starting_join();
        adopt(other);
        wait_ms(BAKE_MS / 2);
    }
    leave(0);
    const uint32_t canary = other;
    other = starting_join();
    wait_ms(BAKE_MS / 2);
    adopt(other);
    wait_ms(BAKE_MS / 2);
    const uint32_t chosen = target_of(canary) == 2 ? canary : other;
    leave(chosen == canary ? other : canary);
    other = starting_join();
    adopt_range(chosen, chosen);
    ck_assert_int_eq(rollout_now().harm.phase, SM_HARM_SUSPECTED);
    ck_assert_uint_eq(target_of(chosen), 2);
    ck_assert_uint_eq(target_of(other), 1);
}
END_TEST

static void empty_plan_apply(raft_index seen_index)
{
    struct rk_buf plans;

    rk_buf_init(&plans, SIZE_MAX);
    sm_plan_append(&(struct sm_plan){.name = bytes_of("a"), .seen_index = seen_index}, &plans);
    (void)apply((struct sm_command){.type = SM_COMMAND_APP_PLAN, .app_plan = rk_buf_bytes(&plans)});
    ck_assert_uint_gt(rollout_now().modify_index, seen_index);
    rk_buf_done(&plans);
}

/* Instances 3 and 4 were silent before the rollout, and are removed just after the canary has killed 1 and 2. */
/* _i: the old entries are removed before the leader has seen the new silence. With 2, a plan that was made before
 * the silence is also applied after it. */
START_TEST(removal_of_instances_that_were_silent_before_hides_no_loss)
{
    fleet_start("1,100%", COUNT);
    lives_set(3, 4, SILENT);
    push(V2);
    live(2 * INTERVAL_MS);
    const raft_index seen_index = now()->last_applied;
    is_fatal = true;
    others_follow();
    if (_i == 2) {
        empty_plan_apply(seen_index);
    } else if (_i == 0) {
        tick();
        lives_set(3, 4, GONE);
    }
    for (uint32_t i = 3; _i > 0 && i <= 4; i++) {
        member_report(id_of(i), (struct registry_report){.verb = REGISTRY_REPORT_REAP});
    }
    live(6 * ROUND_MS);
    ck_assert_int_eq(rollout_now().state, SM_ROLLOUT_FAILED);
    ck_assert_int_eq(rollout_now().reason, SM_ROLLOUT_HARM);
}
END_TEST

/* The instance exits with version 2 and falls back to version 1. */
static void fall_back(uint32_t i)
{
    send_report(i, 1, 2, SM_APP_REASON_EXITED);
    update(i, REGISTRY_PASSING);
}

/* Makes version 2 stable. The instances before `first` fall back, and the others adopt it. */
static void fallbacks_start(uint32_t first)
{
    rollout_start("1,pause,100%", COUNT);
    ck_assert(control(SM_APP_PROMOTE_ALL, 0));
    for (uint32_t i = 0; i < COUNT; i++) {
        ck_assert_uint_eq(target_of(i), 2);
        if (i < first) {
            fall_back(i);
        } else {
            adopt(i);
        }
        tick();
    }
}

/* Instance 0 asks for the only slot again as soon as it has freed it. */
START_TEST(instance_that_keeps_falling_back_does_not_hold_up_a_step_back)
{
    fallbacks_start(1);
    update(0, REGISTRY_CRITICAL);
    push(V3);
    tick();
    adopt_range(1, 1);
    ck_assert_uint_eq(target_of(1), 3);
    lives_set(2, 3, SILENT);
    for (uint32_t ms = 0; ms < BAKE_MS + 3 * GRACE_MS; ms += TICK_MS) {
        if (target_of(0) == 2) {
            fall_back(0);
            send_report(0, 1, 0, SM_APP_REASON_NONE);
        }
        adopt_range(1, 1);
    }
    ck_assert_uint_eq(target_of(1), 2);
    ck_assert_int_eq(rollout_now().harm.phase, SM_HARM_OBSERVING);
}
END_TEST

/* A liveness probe replaces instance 4 and its successor before they are overdue. */
START_TEST(instances_that_have_fallen_back_do_not_hide_failing_starts)
{
    uint32_t last = COUNT - 1;

    fallbacks_start(last);
    push(V3);
    tick();
    adopt_range(0, 0);
    wait_ms(ROUND_MS);
    update(last, REGISTRY_CRITICAL);
    tick();
    for (uint32_t i = 0; i < 2; i++) {
        leave(last);
        last = starting_join();
        ck_assert_uint_ne(target_of(last), 3);
        wait_ms(TIMEOUT_MS / 2 + MARGIN_MS);
    }
    ck_assert_uint_eq(target_of(last), 3);
}
END_TEST

/* A liveness probe removes the broken instance during its trial. Nothing suggests that its successor cannot start. */
START_TEST(first_replacement_of_a_broken_instance_gets_no_candidate)
{
    rollout_start("1,100%", 2);
    adopt_range(0, 0);
    update(1, REGISTRY_CRITICAL);
    wait_ms(GRACE_MS);
    EXPECT("running 1 22");
    send_report(1, 2, 0, SM_APP_REASON_NONE);
    wait_ms(TIMEOUT_MS - MARGIN_MS);
    leave(1);
    ck_assert_uint_eq(target_of(starting_join()), 1);
}
END_TEST

/* The probe stops a replacement just after its ready timeout, when it has only just been chosen. */
static void replacement_stop_during_trial(void)
{
    rollout_start("1,100%", 2);
    adopt_range(0, 0);
    update(1, REGISTRY_CRITICAL);
    tick();
    leave(1);
    const uint32_t first = starting_join();
    wait_ms(TIMEOUT_MS);
    ck_assert_uint_eq(target_of(first), 2);
    send_report(first, 2, 0, SM_APP_REASON_NONE);
    leave(first);
}

START_TEST(replacement_that_is_stopped_during_its_trial_shows_that_starts_fail)
{
    replacement_stop_during_trial();
    const uint32_t next = starting_join();
    wait_ms(GRACE_MS);
    ck_assert_uint_eq(target_of(next), 2);
}
END_TEST

START_TEST(replacement_that_starts_promptly_after_a_failed_start_keeps_the_stable_version)
{
    replacement_stop_during_trial();
    const uint32_t next = starting_join();
    wait_ms(TICK_MS);
    adopt(next);
    wait_ms(GRACE_MS);
    ck_assert_uint_eq(target_of(next), 1);
}
END_TEST

START_TEST(replacements_that_live_only_briefly_still_try_the_candidate)
{
    fleet.definition.policy.bake_ms = _i == 0 ? BAKE_MS : 100 * BAKE_MS;
    replacement_stop_during_trial();
    uint32_t next = starting_join();
    while (target_of(next) == 1 && target_of(0) == 2 && next < 90) {
        leave(next);
        next = starting_join();
        wait_ms(TICK_MS);
    }
    ck_assert_uint_eq(target_of(next), 2);
    wait_ms(TIMEOUT_MS - 2 * GRACE_MS);
    ck_assert_uint_eq(target_of(0), 2);
}
END_TEST

/* Instance 2 was told to switch to the stable version long ago. A probe keeps restarting it under the same ID. */
START_TEST(holder_that_is_stopped_again_shows_that_starts_fail)
{
    fleet.definition.policy.max_unavailable = (struct sm_app_amount){SM_APP_INSTANCES, 3};
    rollout_start("1,pause,100%", 3);
    ck_assert(control(SM_APP_PROMOTE_ALL, 0));
    tick();
    adopt_range(0, 1);
    update(2, REGISTRY_CRITICAL);
    wait_ms(TIMEOUT_MS + MARGIN_MS);
    push(V3);
    tick();
    adopt_range(0, 0);
    update(1, REGISTRY_CRITICAL);
    tick();
    ck_assert_int_eq(rollout_now().harm.phase, SM_HARM_SUSPECTED);
    leave(2);
    check_register(2, id_of(2), REGISTRY_CHECK_TTL, REGISTRY_CRITICAL);
    send_report(2, 2, 0, SM_APP_REASON_NONE);
    ck_assert(!rollout_now().harm.has_failed_start);
    leave(2);
    ck_assert(rollout_now().harm.has_failed_start);
}
END_TEST

/* A brief fault has raised a suspicion. _i: another instance has been down since before the rollout. */
START_TEST(scale_out_of_a_frozen_app_does_not_fail_a_good_change)
{
    fleet_start("1,100%", 3);
    update(2, _i == 1 ? REGISTRY_CRITICAL : REGISTRY_PASSING);
    push(V2);
    tick();
    adopt_range(0, 0);
    update(1, REGISTRY_CRITICAL);
    tick();
    adopt_range(1, 1);
    const uint32_t first = starting_join();
    (void)starting_join();
    const uint32_t last = starting_join();
    ck_assert(apply((struct sm_command){.type = SM_COMMAND_APP_FREEZE,
                                        .app_freeze.prefix = bytes_of("")}) == SM_DONE);
    wait_ms(GRACE_MS);
    ck_assert_uint_eq(target_of(0), 1);
    adopt_range(0, 0);
    adopt_range(first, last);
    wait_ms(ROUND_MS);
    outcome_expect(SM_ROLLOUT_RUNNING, 1);
}
END_TEST

START_TEST(cure_does_not_show_that_the_replacement_of_a_silent_instance_cannot_start)
{
    rollout_start("1,100%", 3);
    adopt_range(0, 0);
    update(1, REGISTRY_CRITICAL);
    fall_silent(2);
    wait_ms(GRACE_MS);
    adopt_range(1, 1);
    EXPECT("running 1 221");
    wait_ms(TIMEOUT_MS);
    ck_assert_uint_eq(target_of(starting_join()), 1);
}
END_TEST

/* A liveness probe replaces instances 3 and 4, while others are cured late.
 * _i: it has stopped a replacement, and two are cured; it has stopped none; only one is cured. */
START_TEST(late_cures_do_not_postpone_the_trial_of_failing_starts)
{
    const uint64_t expected = _i == 0 ? 2 : 1;

    rollout_start("1,100%", 5);
    adopt_range(0, 0);
    for (uint32_t i = 1; i < 5; i++) {
        update(i, REGISTRY_CRITICAL);
    }
    wait_ms(GRACE_MS);
    EXPECT("running 1 22111");
    leave(3);
    leave(4);
    wait_ms(TIMEOUT_MS / 2);
    if (_i != 1) {
        leave(starting_join());
    }
    if (_i == 2) {
        leave(2);
    }
    const uint32_t first = starting_join();
    const uint32_t second = starting_join();
    adopt_range(1, 1);
    if (_i != 2) {
        adopt_range(2, 2);
    }
    ck_assert_uint_eq(target_of(first), 1);
    wait_ms(TIMEOUT_MS / 2 + MARGIN_MS);
    ck_assert_uint_eq(target_of(first), expected);
    ck_assert_uint_eq(target_of(second), expected);
}
END_TEST

/* A liveness probe stops each instance before its trial can fail. */
START_TEST(long_step_does_not_prolong_trials_that_cure_nothing)
{
    uint32_t last = 1;

    fleet_start("1,100%", 2);
    fleet.definition.policy.steps.has_bake[0] = true;
    fleet.definition.policy.steps.bakes_ms[0] = 10 * BAKE_MS;
    ck_assert(apply(set_command(&fleet.definition)) == SM_DONE);
    push(V2);
    tick();
    adopt_range(0, 0);
    update(1, REGISTRY_CRITICAL);
    tick();
    for (uint32_t ms = 0; ms < 2 * ROUND_MS; ms += TIMEOUT_MS / 2) {
        ck_assert_uint_eq(target_of(0), 2);
        leave(last);
        last = starting_join();
        wait_ms(TIMEOUT_MS / 2);
    }
    wait_ms(MARGIN_MS);
    ck_assert_uint_eq(target_of(0), 1);
}
END_TEST

/* A liveness probe has replaced instance 2 during the step back, and its successor is still starting when the rollout resumes.
 * _i: the new instance joins only afterwards, as in a deployment. */
START_TEST(starting_instance_does_not_hide_that_harm_has_returned)
{
    fleet.definition.policy.max_failures = (struct sm_app_amount){SM_APP_INSTANCES, 1};
    rollout_start("1", 3);
    adopt_range(0, 0);
    update(1, REGISTRY_CRITICAL);
    update(2, REGISTRY_CRITICAL);
    wait_ms(GRACE_MS);
    wait_ms(TIMEOUT_MS + MARGIN_MS);
    EXPECT("running 1 111");
    leave(2);
    adopt_range(0, 1);
    wait_ms(_i == 1 ? BAKE_MS + MARGIN_MS : 0);
    const uint32_t successor = starting_join();
    wait_ms(_i == 1 ? 0 : BAKE_MS + MARGIN_MS);
    ck_assert_uint_eq(target_of(0), 2);
    adopt_range(0, 0);
    update(1, REGISTRY_CRITICAL);
    tick();
    ck_assert_int_eq(rollout_now().harm.phase, _i == 1 ? SM_HARM_WATCHING : SM_HARM_SUSPECTED);
    /* The probe stops both, and the replacement of only one is listed. */
    leave(1);
    leave(successor);
    (void)starting_join();
    wait_ms(BAKE_MS + MARGIN_MS);
    ck_assert_int_eq(rollout_now().state, _i == 1 ? SM_ROLLOUT_SUCCEEDED : SM_ROLLOUT_RUNNING);
}
END_TEST

TEST_SUITE(rollout_silence)
{
    tcase_add_checked_fixture(tcase, silence_open, rollout_close);
    tcase_add_loop_test(tcase, canary_that_kills_the_others_is_withdrawn, 0, 8);
    tcase_add_test(tcase, next_change_does_not_take_the_silence_for_normal);
    tcase_add_test(tcase, instances_that_joined_during_a_pause_are_missed_too);
    tcase_add_loop_test(tcase, failure_of_hosts_does_not_fail_a_good_change, 0, 12);
    tcase_add_loop_test(
        tcase, network_fault_that_includes_a_chosen_instance_does_not_fail_a_good_change, 0, 6);
    tcase_add_test(tcase, two_failures_of_hosts_during_a_pause_do_not_fail_a_good_change);
    tcase_add_loop_test(tcase, instances_that_never_return_hold_a_rollout_only_for_a_time, 0, 4);
    tcase_add_test(tcase, scale_in_is_no_harm_even_beside_an_instance_that_was_silent_before);
    tcase_add_loop_test(tcase, silent_instance_that_is_replaced_or_tolerated_is_no_harm, 0, 2);
    tcase_add_test(tcase, deployment_during_a_suspicion_gets_no_second_canary);
    tcase_add_loop_test(tcase, removal_of_instances_that_were_silent_before_hides_no_loss, 0, 3);
    tcase_add_test(tcase, instance_that_keeps_falling_back_does_not_hold_up_a_step_back);
    tcase_add_test(tcase, instances_that_have_fallen_back_do_not_hide_failing_starts);
    tcase_add_test(tcase, first_replacement_of_a_broken_instance_gets_no_candidate);
    tcase_add_test(tcase,
                   cure_does_not_show_that_the_replacement_of_a_silent_instance_cannot_start);
    tcase_add_test(tcase, replacement_that_is_stopped_during_its_trial_shows_that_starts_fail);
    tcase_add_test(tcase,
                   replacement_that_starts_promptly_after_a_failed_start_keeps_the_stable_version);
    tcase_add_loop_test(tcase, replacements_that_live_only_briefly_still_try_the_candidate, 0, 2);
    tcase_add_loop_test(tcase, late_cures_do_not_postpone_the_trial_of_failing_starts, 0, 3);
    tcase_add_loop_test(tcase, starting_instance_does_not_hide_that_harm_has_returned, 0, 2);
    tcase_add_test(tcase, holder_that_is_stopped_again_shows_that_starts_fail);
    tcase_add_loop_test(tcase, scale_out_of_a_frozen_app_does_not_fail_a_good_change, 0, 2);
    tcase_add_test(tcase, long_step_does_not_prolong_trials_that_cure_nothing);
}
