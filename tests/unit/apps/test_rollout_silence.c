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
    for (uint32_t ms = 0; ms < 4 * BAKE_MS && has_canary(); ms += INTERVAL_MS) {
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
    outcome_expect(SM_ROLLOUT_FAILED, 1);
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

/* A minority or a majority is lost, and stays in the catalog or is removed from it. */
START_TEST(loss_of_much_of_the_app_needs_a_person)
{
    const uint32_t last = (_i & 1) != 0 ? 3 : 1;

    change_start("1,100%");
    lives_set(1, last, SILENT);
    live(INTERVAL_MS);
    if ((_i & 2) != 0) {
        lives_set(1, last, GONE);
    }
    live(3 * ROUND_MS);
    if (last > 1) {
        EXPECT("paused/inconclusive 1 11111");
        ck_assert(control(SM_APP_PROMOTE, 0));
        live(2 * ROUND_MS);
    }
    outcome_expect(SM_ROLLOUT_SUCCEEDED, last > 1 ? 1 : 0);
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

static void starting_join(void)
{
    check_register(fleet.count, id_of(fleet.count), REGISTRY_CHECK_TTL, REGISTRY_CRITICAL);
    send_report(fleet.count, app_of("a").stable_number, 0, SM_APP_REASON_NONE);
    tick();
    fleet.count++;
}

/* The app is scaled out, or most of it is replaced at once. */
START_TEST(instances_that_are_starting_are_no_harm)
{
    change_start("1,pause");
    if (_i == 1) {
        lives_set(1, 3, GONE);
    }
    for (uint32_t i = 0; i < COUNT; i++) {
        starting_join();
    }
    wait_ms(BAKE_MS + GRACE_MS);
    EXPECT("paused/pause 2 2111111111");
}
END_TEST

/* Instances 3 and 4 were silent before the rollout, and are removed just as the canary kills 1 and 2. */
START_TEST(removal_of_instances_that_were_silent_before_hides_no_loss)
{
    fleet_start("1,100%", COUNT);
    lives_set(3, 4, SILENT);
    push(V2);
    live(2 * INTERVAL_MS);
    is_fatal = true;
    others_follow();
    lives_set(3, 4, GONE);
    live(6 * ROUND_MS);
    outcome_expect(SM_ROLLOUT_FAILED, 1);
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
    tcase_add_loop_test(tcase, loss_of_much_of_the_app_needs_a_person, 0, 4);
    tcase_add_test(tcase, scale_in_is_no_harm_even_beside_an_instance_that_was_silent_before);
    tcase_add_loop_test(tcase, silent_instance_that_is_replaced_or_tolerated_is_no_harm, 0, 2);
    tcase_add_loop_test(tcase, instances_that_are_starting_are_no_harm, 0, 2);
    tcase_add_test(tcase, removal_of_instances_that_were_silent_before_hides_no_loss);
}
