/* What the leader says about a rollout: the cause of its wait, and its timeline. */
#include "unit/apps/rollout_fixture.h"

static const struct timeline *timeline_now(void)
{
    static struct timeline timeline;
    const struct sm_app app = app_of("a");

    timeline_recorder_read(app_planner_recorder(fleet.planner), now(), &app, &timeline);
    return &timeline;
}

/* Lets the leader see the effect of its last plan, and returns the messages of the events from `first` on. */
static const char *events_from(uint32_t first)
{
    static char text[4096];
    struct rk_buf messages;

    tick();
    const struct timeline *timeline = timeline_now();
    rk_buf_init(&messages, sizeof(text) - 1);
    for (uint32_t i = first; i < timeline->events_count; i++) {
        rk_buf_append_text(&messages, i > first ? " " : "");
        timeline_event_describe(&timeline->events[i], true, &messages);
    }
    rk_bytes_copy(text, rk_buf_bytes(&messages));
    text[messages.size] = '\0';
    rk_buf_done(&messages);
    return text;
}

static const char *cause_now(void)
{
    tick();
    tick();
    return wait_cause_text(timeline_now()->wait.cause);
}

#define EXPECT_WAIT(text) ck_assert_str_eq(cause_now(), text)

static void hang(uint32_t i)
{
    update(i, REGISTRY_CRITICAL);
    send_report(i, target_of(i), 0, SM_APP_REASON_NONE);
}

static void leader_change(void)
{
    app_planner_free(fleet.planner);
    fleet.planner = app_planner_new();
}

/* -- waits -- */

START_TEST(good_change_names_each_wait_and_each_step)
{
    rollout_start("1,pause,2", 4);
    EXPECT_WAIT("readiness");
    adopt(0);
    EXPECT_WAIT("bake");
    wait_ms(BAKE_MS);
    EXPECT_WAIT("promotion");
    ck_assert(control(SM_APP_PROMOTE, 0));
    ck_assert_int_eq(timeline_now()->wait.cause, WAIT_LEADER);
    EXPECT_WAIT("readiness");
    adopt(1);
    wait_ms(BAKE_MS);
    EXPECT("succeeded 3 2221");
    EXPECT_WAIT("slot");
    adopt_range(2, 2);
    adopt_range(3, 3);
    EXPECT_WAIT("");
    ck_assert_str_eq(
        events_from(0),
        "The rollout of version 2 started. Step 1 (1) began. Chose c0 on h. Step 1 passed. "
        "Step 2 (pause) began. Step 2 passed. Step 3 (2) began. Chose c1 on h. Step 3 passed. "
        "The rollout of version 2 ended: succeeded. Told c2 on h, c3 on h to switch to version 2.");
    ck_assert_int_eq(timeline_now()->gap, TIMELINE_COMPLETE);
}
END_TEST

START_TEST(bake_keeps_its_beginning_and_ends_when_it_says)
{
    rollout_start("1,pause", 2);
    adopt_range(0, 0);
    const struct timeline before = *timeline_now();
    ck_assert_uint_eq(before.waiting_since_ms, replica.time_ms);
    replica.time_ms = before.wait.until_ms - 1 - TICK_MS;
    tick();
    EXPECT("running 1 21");
    ck_assert_uint_eq(timeline_now()->waiting_since_ms, before.waiting_since_ms);
    ck_assert(!timeline_now()->may_be_older);
    tick();
    EXPECT("paused/pause 2 21");
}
END_TEST

START_TEST(missing_instances_are_told_apart)
{
    rollout_start("2", 0);
    EXPECT_WAIT("no-instances");
    join();
    tick();
    adopt(0);
    check_register(1, id_of(1), REGISTRY_CHECK_TTL, REGISTRY_CRITICAL);
    send_report(fleet.count++, 1, 0, SM_APP_REASON_NONE);
    EXPECT_WAIT("readiness");
    fall_silent(0);
    EXPECT_WAIT("readiness");
}
END_TEST

/* _i: whether another instance could take the place of the canary that has left. */
START_TEST(next_change_waits_for_a_canary_that_has_left)
{
    rollout_start("1", _i == 0 ? 1 : 8);
    leave(0);
    push(V3);
    EXPECT_WAIT("readiness");
}
END_TEST

START_TEST(faults_of_the_cluster_are_named)
{
    rollout_start("1", 4);
    fleet.is_blind = true;
    EXPECT_WAIT("leader");
    fleet.is_blind = false;
    app_planner_suspect_network(fleet.planner, true);
    fall_silent(0);
    EXPECT_WAIT("leader");
    replica_restore(&replica, &replica);
    leader_change();
    push(V3);
    EXPECT_WAIT("leader");
}
END_TEST

START_TEST(full_slots_become_a_stall)
{
    fleet.definition.policy.max_failures = (struct sm_app_amount){SM_APP_INSTANCES, 1};
    rollout_start("1,100%", 4);
    adopt(0);
    wait_ms(BAKE_MS);
    hang(1);
    EXPECT_WAIT("slot");
    wait_ms(TIMEOUT_MS); /* its failure starts the timeout again */
    wait_ms(TIMEOUT_MS);
    EXPECT_WAIT("stalled");
    ck_assert_str_eq(events_from(5), "Chose c1 on h. Counted a failure of c1 on h (not-ready).");
    ck_assert(control(SM_APP_PROMOTE, 0));
    EXPECT_WAIT("slot");
}
END_TEST

START_TEST(every_cause_has_its_texts)
{
    struct rk_buf advice;

    rk_buf_init(&advice, TIMELINE_TEXT_SIZE_MAX);
    for (enum wait_cause cause = WAIT_NONE + 1; cause < WAIT_UNCHANGED; cause++) {
        ck_assert(*wait_cause_text(cause) != '\0' &&
                  *wait_message(&(struct rollout_wait){.cause = cause}) != '\0');
        rk_buf_reset(&advice);
        wait_advice_append(cause, bytes_of("shop"), &advice);
        ck_assert_uint_gt(advice.size, 0);
    }
    rk_buf_reset(&advice);
    wait_advice_append(WAIT_PROMOTION, bytes_of("APP/1"), &advice);
    ck_assert(rk_bytes_equal_text(
        rk_buf_bytes(&advice),
        "Continue with `raftkv app promote APP/1`, or stop with `raftkv app abort APP/1`."));
    rk_buf_done(&advice);
}
END_TEST

/* -- events -- */

START_TEST(replaced_and_failed_candidates_follow_each_other)
{
    rollout_start("1", 2);
    adopt_range(0, 0);
    push(V3);
    tick();
    reject(0);
    tick();
    tick();
    ck_assert_str_eq(
        events_from(3),
        "Version 3 replaced the candidate. The rollout of version 3 started. Step 1 (1) began. "
        "Chose c0 on h. Counted a failure of c0 on h (rejected). "
        "The rollout of version 3 ended: failed (rejected). Told c0 on h to return to version 1.");
}
END_TEST

START_TEST(rollback_is_on_trial_until_it_fails)
{
    rollout_start("1", 1);
    adopt(0);
    wait_ms(BAKE_MS);
    ck_assert(control(SM_APP_ROLLBACK, 0));
    EXPECT_WAIT("bake");
    hang(0);
    wait_ms(TIMEOUT_MS);
    ck_assert_str_eq(events_from(5), "The rollout of version 2 ended: rolled-back (requested). "
                                     "Told c0 on h to return to version 1. "
                                     "Counted a failure of c0 on h (not-ready). The rollback to "
                                     "version 1 ended: failed (not-ready). "
                                     "Told c0 on h to return to version 2.");
}
END_TEST

START_TEST(move_that_was_skipped_is_no_event)
{
    fleet_start("1", 2);
    push(V2);
    replica.time_ms += TICK_MS;
    const struct sm_command plan = plan_next();
    update(0, REGISTRY_CRITICAL);
    (void)apply(plan);
    tick();
    tick();
    EXPECT("running 1 12");
    ck_assert_str_eq(events_from(2), "Chose c1 on h.");
}
END_TEST

START_TEST(large_step_is_one_event_with_a_few_names)
{
    fleet.definition.policy.max_unavailable = (struct sm_app_amount){SM_APP_INSTANCES, 2};
    rollout_start("100%", 6);
    adopt_range(0, 1);
    adopt_range(2, 3);
    ck_assert_str_eq(events_from(2), "Chose c0 on h, c1 on h, c2 on h and 3 more.");
}
END_TEST

START_TEST(trial_of_a_cure_is_not_shown_as_a_second_canary)
{
    rollout_start("1,100%", 3);
    adopt(0);
    update(1, REGISTRY_CRITICAL);
    update(2, REGISTRY_CRITICAL);
    wait_ms(BAKE_MS);
    ck_assert_str_eq(events_from(2),
                     "Chose c0 on h. Chose c1 on h to try the candidate as a cure.");
}
END_TEST

START_TEST(name_that_does_not_fit_is_only_counted)
{
    static const uint8_t long_name[TIMELINE_NAMES_SIZE - 2] = {'x'};
    struct timeline_event event = {.kind = TIMELINE_CHOSEN};

    timeline_event_add_instance(&event, bytes_of("h"),
                                (struct rk_bytes){long_name, sizeof(long_name)});
    timeline_event_add_instance(&event, bytes_of("h"), bytes_of("c"));
    ck_assert_uint_eq(event.instances_count, 2);
    ck_assert_uint_eq(event.names_count, 1);
    ck_assert(rk_bytes_equal_text(timeline_event_name(&event, 0).service_id, "c"));
}
END_TEST

/* -- what is missing -- */

/* _i: whether the rollout has ended before the change. */
START_TEST(new_leader_admits_what_it_has_not_seen)
{
    rollout_start("1,pause", 2);
    adopt(0);
    wait_ms(BAKE_MS);
    const uint64_t paused_ms = rollout_now().step_ms;
    ck_assert(_i == 0 || control(SM_APP_ABORT, 0));
    adopt_range(0, 1);
    adopt_range(0, 1);
    leader_change();
    EXPECT_WAIT(_i == 0 ? "promotion" : "");
    ck_assert_str_eq(events_from(0), "");
    ck_assert_int_eq(timeline_now()->gap, TIMELINE_NEW_LEADER);
    ck_assert(_i == 1 ||
              (timeline_now()->may_be_older && timeline_now()->waiting_since_ms == paused_ms));
    push("{\"w\":1}");
    EXPECT_WAIT("readiness");
    ck_assert_int_eq(timeline_now()->gap, TIMELINE_COMPLETE);
    ck_assert(!timeline_now()->may_be_older);
}
END_TEST

START_TEST(wait_may_be_older_than_the_pause_that_follows_an_election)
{
    rollout_start("1", 2);
    leader_change();
    fleet.is_blind = true;
    EXPECT_WAIT("leader");
    fleet.is_blind = false;
    EXPECT_WAIT("readiness");
    ck_assert(timeline_now()->may_be_older);
    adopt(0);
    EXPECT_WAIT("bake");
    ck_assert(!timeline_now()->may_be_older);
}
END_TEST

/* After the start, each step has three events, so the fourteenth drops the start. */
START_TEST(oldest_events_are_dropped)
{
    rollout_start("1,2,3,4,5,6,7,8,9,10,11,12,13,14", 14);
    for (uint32_t i = 0; i < 13; i++) {
        tick();
        ck_assert_int_eq(timeline_now()->gap, TIMELINE_COMPLETE);
        adopt_range(0, 13);
        wait_ms(BAKE_MS);
    }
    ck_assert_str_eq(events_from(TIMELINE_EVENTS_MAX - 2), "Step 14 (14) began. Chose c9 on h.");
    ck_assert_int_eq(timeline_now()->gap, TIMELINE_DROPPED);
    ck_assert_int_eq(timeline_now()->events[0].kind, TIMELINE_CHOSEN);
}
END_TEST

START_TEST(idle_timelines_make_room)
{
    struct timeline_recorder *recorder = app_planner_recorder(fleet.planner);

    rollout_start("pause", 0);
    ck_assert(control(SM_APP_ABORT, 0));
    wait_ms(2 * TIMEOUT_MS);
    for (uint32_t i = 0; i < TIMELINES_KEPT; i++) {
        const struct sm_app_definition definition = definition_of(id_of(i), "a.json");
        quick_assert(timeline_now()->gap == TIMELINE_COMPLETE);
        quick_assert(replica_apply(&replica, (const struct sm_command[]){set_command(&definition)},
                                   NULL) == SM_DONE);
        const struct sm_app other = app_of(id_of(i));
        timeline_recorder_note_wait(recorder, now(), &other,
                                    (struct rollout_wait){.cause = WAIT_SLOT});
    }
    ck_assert_int_eq(timeline_now()->gap, TIMELINE_DROPPED);
    ck_assert_uint_eq(timeline_now()->events_count, 0);
}
END_TEST

TEST_SUITE(rollout_timeline)
{
    tcase_add_checked_fixture(tcase, rollout_open, rollout_close);
    tcase_add_test(tcase, good_change_names_each_wait_and_each_step);
    tcase_add_test(tcase, bake_keeps_its_beginning_and_ends_when_it_says);
    tcase_add_test(tcase, missing_instances_are_told_apart);
    tcase_add_loop_test(tcase, next_change_waits_for_a_canary_that_has_left, 0, 2);
    tcase_add_test(tcase, faults_of_the_cluster_are_named);
    tcase_add_test(tcase, full_slots_become_a_stall);
    tcase_add_test(tcase, every_cause_has_its_texts);
    tcase_add_test(tcase, replaced_and_failed_candidates_follow_each_other);
    tcase_add_test(tcase, rollback_is_on_trial_until_it_fails);
    tcase_add_test(tcase, move_that_was_skipped_is_no_event);
    tcase_add_test(tcase, large_step_is_one_event_with_a_few_names);
    tcase_add_test(tcase, trial_of_a_cure_is_not_shown_as_a_second_canary);
    tcase_add_test(tcase, name_that_does_not_fit_is_only_counted);
    tcase_add_loop_test(tcase, new_leader_admits_what_it_has_not_seen, 0, 2);
    tcase_add_test(tcase, wait_may_be_older_than_the_pause_that_follows_an_election);
    tcase_add_test(tcase, oldest_events_are_dropped);
    tcase_add_test(tcase, idle_timelines_make_room);
}
