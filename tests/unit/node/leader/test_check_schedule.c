/* The leader's schedule for TTL checks: wake-ups, work per iteration, log lines, and TTL clock entries. */
#include "registry/report.h"
#include "unit/node/leader/expiry_fixture.h"
#include "unit/support/log_capture.h"

#define REMOVABLE ",\"DeregisterCriticalServiceAfter\":\"1m\""

static void enroll_many(uint32_t count, const char *check)
{
    char id[16];

    for (uint32_t i = 0; i < count; i++) {
        (void)snprintf(id, sizeof(id), "%u", i);
        enroll(id, check);
    }
}

static void single_turn(void)
{
    catch_up();
    context.last_applied = harness.index;
    check_expiry_turn(&expiry);
}

static uint64_t wait_ms(void)
{
    return check_expiry_deadline_ms(&expiry) - context.now_ms;
}

static uint64_t timers_count(void)
{
    return omap_total(expiry.timers.by_key.root).count;
}

START_TEST(clock_counts_two_ticks_of_a_long_step_and_nothing_of_a_stall)
{
    static const uint64_t steps[][3] = {/* real, counted for TTLs, counted for removals */
                                        {0, 0, 0},
                                        {199, 199, 199},
                                        {201, 200, 200},
                                        {999, 200, 200},
                                        {1000, 0, 200}};
    struct check_clock clock = {.now_ms = 7};

    check_clock_advance(&clock, steps[_i][0]);
    ck_assert_uint_eq(clock.now_ms, 7 + steps[_i][1]);
    ck_assert_uint_eq(clock.resumed_ms, steps[_i][0] == 1000 ? 7 : 0);
    clock.of_hosts.is_halted = true;
    clock.of_instances.is_halted = true;
    check_clock_advance(&clock, steps[_i][0] + 100);
    ck_assert(clock.of_hosts.now_ms == steps[_i][2] && clock.of_instances.now_ms == steps[_i][2]);
}
END_TEST

START_TEST(update_of_an_unknown_check_or_one_without_a_ttl_is_rejected)
{
    struct sm_command_check update = {.node = bytes_of("h"), .id = bytes_of("a")};
    enum sm_reason reason = SM_DONE;

    ck_assert(!check_expiry_renew(&expiry, &update, &reason));
    ck_assert_int_eq(reason, SM_CHECK_UNKNOWN);
    enroll("a", "\"Status\":\"passing\",\"TCP\":\"localhost:80\",\"Interval\":\"1s\"");
    ck_assert(!check_expiry_renew(&expiry, &update, &reason));
    ck_assert_int_eq(reason, SM_CHECK_HAS_NO_TTL);
    turn();
    ck_assert_uint_eq(timers_count(), 0);
}
END_TEST

START_TEST(ttl_is_rounded_up_to_milliseconds)
{
    enroll("a", _i == 0 ? TTL("1ns") : TTL("1000001ns"));
    expires_after(1 + (uint32_t)_i);
}
END_TEST

START_TEST(expiry_and_removal_are_logged)
{
    rk_log_set_level(RK_LOG_INFO);
    enroll("a", TTL("1s") REMOVABLE);
    pass_ms(1001);
    ck_assert_str_eq(log_capture_take(), "info ttl_expired host=h check=a\n");
    pass_ms(60001);
    ck_assert_str_eq(log_capture_take(), "info critical_too_long host=h check=a\n");
}
END_TEST

START_TEST(longest_names_are_logged_in_full)
{
    char body[1024];

    rk_log_set_level(RK_LOG_INFO);
    (void)snprintf(body, sizeof(body), "{\"Name\":\"c\",\"ID\":\"%0*d\"," TTL("1s") "}",
                   REGISTRY_CHECK_ID_SIZE_MAX, 1);
    expect("PUT", "/v1/agent/check/register?node=h", body, 200, "");
    pass_ms(1001);
    ck_assert_ptr_nonnull(strstr(log_capture_take(), "0001\n"));
}
END_TEST

START_TEST(halt_and_resumption_of_removals_are_logged_once)
{
    ck_assert(rk_ip_parse("192.0.2.1", 9, harness.peer));
    enroll_many(3, TTL("1s"));
    rk_log_set_level(RK_LOG_WARN);
    pass_ms(2000);
    ck_assert_str_eq(log_capture_take(),
                     "warn removals_halted of=instances critical=3 checked=3\n");
    rk_log_set_level(RK_LOG_INFO);
    ck_assert(update_ttl("0", REGISTRY_PASSING, ""));
    pass_ms(500);
    ck_assert_str_eq(log_capture_take(),
                     "info removals_resumed of=instances critical=2 checked=3\n");
}
END_TEST

START_TEST(leader_wakes_each_tick_and_when_a_timer_is_due)
{
    enroll("a", TTL("150ms"));
    turn();
    ck_assert_uint_eq(wait_ms(), CHECK_CLOCK_TICK_MS);
    pass_ms(100);
    ck_assert_uint_eq(wait_ms(), 51);
    is_committing = false;
    pass_ms(51);
    ck_assert(entries == 1 && wait_ms() == CHECK_CLOCK_TICK_MS);
}
END_TEST

START_TEST(idle_timers_are_examined_each_minute_on_a_whole_second)
{
    enroll("a", TTL("1h"));
    turn();
    pass_ms(1234);
    ck_assert(!update_ttl("a", REGISTRY_PASSING, ""));
    ck_assert_uint_eq(check_timers_first(&expiry.timers)->due.at_ms, 61000);
}
END_TEST

START_TEST(expiries_in_close_succession_share_an_entry)
{
    for (char id[] = "a"; *id <= 'c'; (*id)++) {
        enroll(id, TTL("1s"));
        pass_ms(1);
    }
    pass_ms(998);
    ck_assert_uint_eq(entries, 1);
    context.now_ms += CHECK_EXPIRY_BATCH_MS - 1;
    single_turn();
    ck_assert(entries == 1 && wait_ms() == 1);
    pass_ms(1);
    ck_assert_uint_eq(entries, 2);
    expect("GET", "/v1/health/service/web?passing", "", 200, "[]");
}
END_TEST

START_TEST(work_per_iteration_is_limited)
{
    enroll_many(CHECK_EXPIRY_TURN_MAX + 5, TTL("1h"));
    single_turn();
    ck_assert(timers_count() == CHECK_EXPIRY_TURN_MAX && wait_ms() == 0);
    turn();
    pass_ms(59999);
    context.now_ms++;
    single_turn();
    for (int i = 0; i < 5; i++) {
        ck_assert_uint_eq(check_timers_first(&expiry.timers)->due.at_ms, 60000);
        check_timers_set(&expiry.timers, check_timers_first(&expiry.timers), 70000);
    }
    ck_assert_uint_eq(check_timers_first(&expiry.timers)->due.at_ms, 70000);

    context.view.role = RAFT_FOLLOWER;
    single_turn();
    ck_assert(timers_count() == 5 && wait_ms() == 0);
    single_turn();
    ck_assert_uint_eq(check_expiry_deadline_ms(&expiry), UINT64_MAX);
}
END_TEST

START_TEST(new_leader_times_nothing_before_it_has_applied_an_entry_of_its_term)
{
    enroll("a", TTL("1s"));
    catch_up();
    context.view.hard_state.term++;
    check_expiry_turn(&expiry);
    ck_assert_uint_eq(timers_count(), 0);
}
END_TEST

START_TEST(clock_entries_come_after_20_ms_and_then_after_each_eighth_of_the_term)
{
    uint64_t elapsed_ms = 0;

    enroll("a", TTL("1h"));
    pass_ms(5000);
    begin_term();
    for (uint32_t count = 0; count < 30; count++) {
        const uint64_t interval_ms = elapsed_ms / 8 > 20 ? elapsed_ms / 8 : 20;
        pass_ms((uint32_t)interval_ms - 1);
        ck_assert_uint_eq(clock_entries, count);
        pass_ms(1);
        ck_assert_uint_eq(clock_entries, count + 1);
        elapsed_ms += interval_ms;
    }
    begin_term();
    expires_after(3600000 - (uint32_t)elapsed_ms);
    const uint32_t at_expiry = clock_entries;
    pass_ms(3600000);
    ck_assert_uint_eq(clock_entries, at_expiry);
}
END_TEST

START_TEST(removal_of_the_last_awaited_check_stops_the_clock_entries)
{
    enroll("a", TTL("1h"));
    begin_term();
    enroll("b", TTL("1h"));
    expect("PUT", "/v1/agent/service/deregister/a?node=h", "", 200, "");
    pass_ms(61000);
    ck_assert_uint_eq(expiry.timers.awaited_count, 0);
}
END_TEST

/* Registers a TTL check, begins a term, and lets 20 ms pass without an update. */
static void enroll_silent(void)
{
    enroll("a", TTL("1s"));
    begin_term();
    pass_ms(20);
}

START_TEST(repeated_registration_restarts_the_ttl_on_leaders_and_followers)
{
    enroll_silent();
    if (_i == 0) {
        context.now_ms += 15;
        note_registration("a");
        ck_assert_uint_eq(expiry.timers.awaited_count, 0);
    } else {
        context.view.role = RAFT_FOLLOWER;
        turn();
        note_registration("a");
        ck_assert_uint_eq(timers_count(), 0);
        context.view.role = RAFT_LEADER;
        begin_term();
    }
    expires_after(1000);
}
END_TEST

START_TEST(only_a_restore_cancels_the_logged_silence)
{
    enroll_silent();
    if (_i == 0) {
        note_wrapped(
            &(struct sm_command){.type = SM_COMMAND_KV_PUT, .put = {.key = bytes_of("k")}});
    } else {
        struct rk_buf bytes;
        rk_buf_init(&bytes, RK_COMMAND_SIZE_MAX);
        sm_command_encode(&(struct sm_command){.type = SM_COMMAND_RESTORE_END}, &bytes);
        note_applied(context.view.hard_state.term, ++harness.index, rk_buf_bytes(&bytes));
        rk_buf_done(&bytes);
        pass_ms(100);
    }
    begin_term();
    expires_after(_i == 0 ? 980 : 1000);
}
END_TEST

START_TEST(silence_is_the_sum_of_the_last_4096_earlier_terms)
{
    struct check_silence *silence = &expiry.silence;

    enroll("a", TTL("1h"));
    catch_up();
    const struct registry_item check = check_of("a");
    for (raft_term term = 2; term < CHECK_SILENCE_TERMS_MAX + 10; term++) {
        const uint64_t earlier = term - 2;
        note_applied(term, ++harness.index, bytes_of(""));
        quick_assert(check_silence_ms(silence, &check, term) ==
                     3 * rk_min_u64(earlier, CHECK_SILENCE_TERMS_MAX));
        check_silence_elapsed(silence, 1);
        check_silence_elapsed(silence, 3);
        quick_assert(check_silence_ms(silence, &check, term + 1) == 0);
        quick_assert(
            check_silence_ms(silence, &check, term) ==
            3 * (earlier < CHECK_SILENCE_TERMS_MAX ? earlier : CHECK_SILENCE_TERMS_MAX - 1));
    }
}
END_TEST

START_TEST(first_applied_entry_of_a_term_counts_as_an_entry_of_that_term)
{
    enroll("a", TTL("1h"));
    const struct registry_item check = check_of("a");
    const struct registry_root root = sm_registry(harness.sm);

    catch_up();
    note_applied(2, ++harness.index, bytes_of(""));
    ck_assert(!check_silence_is_logged(&expiry.silence, &check, 2));
    check_silence_restarted(&expiry.silence, &root, &check);
    ck_assert(check_silence_is_logged(&expiry.silence, &check, 2));
    ck_assert(!check_silence_is_logged(&expiry.silence, &check, 3));
    check_silence_elapsed(&expiry.silence, 50);
    note_applied(3, ++harness.index, bytes_of(""));
    ck_assert_uint_eq(check_silence_ms(&expiry.silence, &check, 3), 0);
}
END_TEST

START_TEST(expiry_reports_the_latest_note_also_if_it_is_empty_or_logged)
{
    enroll("a", TTL("1s"));
    ck_assert(update_ttl("a", REGISTRY_PASSING, "logged"));
    ck_assert(!update_ttl("a", REGISTRY_PASSING, "unlogged"));
    ck_assert(!update_ttl("a", REGISTRY_PASSING, _i == 0 ? "" : "logged"));
    expires_after(1000);
    ck_assert(shows(_i == 0 ? "\"TTL expired\"" : "follows): logged\""));
}
END_TEST

START_TEST(new_registration_discards_an_unlogged_note)
{
    enroll("a", TTL("1s"));
    ck_assert(update_ttl("a", REGISTRY_PASSING, "logged"));
    ck_assert(!update_ttl("a", REGISTRY_PASSING, "unlogged"));
    enroll("a", TTL("2s"));
    expires_after(2000);
    ck_assert(!shows("unlogged"));
}
END_TEST

START_TEST(first_update_after_an_expiry_may_log_another_note_at_once)
{
    enroll("a", TTL("1s"));
    ck_assert(update_ttl("a", REGISTRY_CRITICAL, "first"));
    ck_assert(update_ttl("a", REGISTRY_CRITICAL, "second"));
    ck_assert(!update_ttl("a", REGISTRY_CRITICAL, "third"));
    pass_ms(1001);
    ck_assert(update_ttl("a", REGISTRY_CRITICAL, "fourth"));
}
END_TEST

START_TEST(failing_update_starts_a_ttl_too)
{
    enroll("a", TTL("1s"));
    ck_assert(update_ttl("a", REGISTRY_CRITICAL, "first"));
    pass_ms(1001);
    ck_assert(shows("TTL expired"));
    ck_assert(update_ttl("a", REGISTRY_CRITICAL, "second"));
    ck_assert(shows("\"second\""));
}
END_TEST

TEST_SUITE(check_schedule)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, clock_counts_two_ticks_of_a_long_step_and_nothing_of_a_stall, 0, 5);
    tcase_add_test(tcase, update_of_an_unknown_check_or_one_without_a_ttl_is_rejected);
    tcase_add_loop_test(tcase, ttl_is_rounded_up_to_milliseconds, 0, 2);
    tcase_add_test(tcase, expiry_and_removal_are_logged);
    tcase_add_test(tcase, longest_names_are_logged_in_full);
    tcase_add_test(tcase, halt_and_resumption_of_removals_are_logged_once);
    tcase_add_test(tcase, leader_wakes_each_tick_and_when_a_timer_is_due);
    tcase_add_test(tcase, idle_timers_are_examined_each_minute_on_a_whole_second);
    tcase_add_test(tcase, expiries_in_close_succession_share_an_entry);
    tcase_add_test(tcase, work_per_iteration_is_limited);
    tcase_add_test(tcase, new_leader_times_nothing_before_it_has_applied_an_entry_of_its_term);
    tcase_add_test(tcase, clock_entries_come_after_20_ms_and_then_after_each_eighth_of_the_term);
    tcase_add_test(tcase, removal_of_the_last_awaited_check_stops_the_clock_entries);
    tcase_add_loop_test(tcase, repeated_registration_restarts_the_ttl_on_leaders_and_followers, 0,
                        2);
    tcase_add_loop_test(tcase, only_a_restore_cancels_the_logged_silence, 0, 2);
    tcase_add_test(tcase, silence_is_the_sum_of_the_last_4096_earlier_terms);
    tcase_add_test(tcase, first_applied_entry_of_a_term_counts_as_an_entry_of_that_term);
    tcase_add_loop_test(tcase, expiry_reports_the_latest_note_also_if_it_is_empty_or_logged, 0, 2);
    tcase_add_test(tcase, new_registration_discards_an_unlogged_note);
    tcase_add_test(tcase, first_update_after_an_expiry_may_log_another_note_at_once);
    tcase_add_test(tcase, failing_update_starts_a_ttl_too);
}
