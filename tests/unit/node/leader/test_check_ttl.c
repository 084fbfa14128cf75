/* When a TTL expires, and which TTL updates need a log entry. */
#include "registry/report.h"
#include "support/run.h"
#include "unit/node/leader/expiry_fixture.h"

START_TEST(ttl_begins_at_registration_and_expires_after_its_time)
{
    enroll("a", TTL("100ms"));
    expires_after(100);
    ck_assert(shows("\"Output\":\"TTL expired\""));
    pass_ms(200000);
    ck_assert_uint_eq(entries, 1);
}
END_TEST

START_TEST(updates_that_change_nothing_take_no_entry)
{
    enroll("a", TTL("90s"));
    for (int i = 0; i < 5; i++) {
        pass_ms(90000);
        ck_assert(!update_ttl("a", REGISTRY_PASSING, ""));
    }
    expires_after(90000);
    ck_assert(update_ttl("a", REGISTRY_PASSING, ""));
    expires_after(90000);
}
END_TEST

START_TEST(first_new_note_is_written_at_once_and_the_next_after_five_minutes)
{
    enroll("a", TTL("1h"));
    ck_assert(update_ttl("a", REGISTRY_PASSING, "1"));
    pass_ms(CHECK_NOTE_INTERVAL_MS - 1);
    ck_assert(!update_ttl("a", REGISTRY_PASSING, "2"));
    pass_ms(1);
    ck_assert(update_ttl("a", REGISTRY_PASSING, "3"));
    ck_assert(update_ttl("a", REGISTRY_WARNING, ""));
    ck_assert(update_ttl("a", REGISTRY_WARNING, "first of this status"));
}
END_TEST

START_TEST(expiry_reports_the_last_note_even_if_it_was_not_written)
{
    static char long_note[REGISTRY_TEXT_SIZE_MAX + 1];

    memset(long_note, 'x', REGISTRY_TEXT_SIZE_MAX);
    enroll("a", TTL("1s"));
    ck_assert(update_ttl("a", REGISTRY_PASSING, "written"));
    ck_assert(!update_ttl("a", REGISTRY_PASSING, long_note));
    expires_after(1000);
    ck_assert(shows("TTL expired (last output before timeout follows): xxx"));
}
END_TEST

START_TEST(update_after_a_proposed_expiry_takes_an_entry)
{
    enroll("a", TTL("1s"));
    is_committing = false;
    pass_ms(1001);
    ck_assert_uint_eq(entries, 1);
    ck_assert(update_ttl("a", REGISTRY_PASSING, ""));
}
END_TEST

START_TEST(expiry_does_not_count_for_a_check_that_has_changed_since)
{
    enroll("a", TTL("1s"));
    is_committing = false;
    pass_ms(1001);
    enroll("a", TTL("2s"));
    commit();
    is_committing = true;
    expires_after(2000);
}
END_TEST

/* This node follows for `outage_ms` without a leader, and is then elected. */
static void elect_after(uint32_t outage_ms)
{
    context.view.role = RAFT_FOLLOWER;
    pass_ms(outage_ms);
    context.view.role = RAFT_LEADER;
    context.view.hard_state.term++;
    turn();
}

static void stall(uint32_t ms)
{
    turn();
    context.now_ms += ms;
    turn();
}

static void overload(uint32_t ms)
{
    context.cluster_delay_ms = CHECK_CLOCK_STALL_MS;
    pass_ms(ms);
    context.cluster_delay_ms = 0;
    turn();
}

START_TEST(deposed_leader_expires_nothing_and_the_next_grants_a_whole_ttl)
{
    enroll("a", TTL("1s"));
    pass_ms(900);
    context.view.role = RAFT_FOLLOWER;
    pass_ms(900);
    ck_assert_ptr_null(check_timers_first(&expiry.timers));
    elect_after(0);
    expires_after(1000);
}
END_TEST

START_TEST(dead_check_expires_however_often_leaders_change)
{
    static const uint32_t terms_ms[] = {30, 150, 1000, 9000, 20000, 29999};
    uint32_t silent_ms = 29999;

    enroll("a", TTL("30s"));
    pass_ms(silent_ms);
    while (!shows("critical")) {
        elect_after(0);
        for (uint32_t ms = 0; ms < terms_ms[_i] && !shows("critical"); ms += 10) {
            pass_ms(terms_ms[_i] - ms < 10 ? terms_ms[_i] - ms : 10);
            silent_ms += 10;
        }
        ck_assert_uint_lt(silent_ms, 90000);
    }
    ck_assert_uint_ge(silent_ms, 60000);
}
END_TEST

START_TEST(only_the_first_update_of_a_term_is_logged_and_it_stops_the_clock_entries)
{
    enroll("a", TTL("30s"));
    pass_ms(10000);
    ck_assert_uint_eq(clock_entries, 0);
    elect_after(0);
    pass_ms(10000);
    ck_assert(update_ttl("a", REGISTRY_PASSING, ""));
    const raft_index index = harness.index;
    for (int i = 0; i < 20; i++) {
        pass_ms(10000);
        ck_assert(!update_ttl("a", REGISTRY_PASSING, ""));
    }
    ck_assert_uint_eq(harness.index, index);
    ck_assert_uint_lt(clock_entries, 50);
}
END_TEST

/* The clock entries for "dead" must not count against "a", whose later updates are not logged. */
START_TEST(term_in_which_a_check_was_updated_does_not_count_against_it)
{
    enroll("a", TTL("30s"));
    enroll("dead", TTL("1h"));
    elect_after(0);
    pass_ms(20000);
    elect_after(0);
    ck_assert(update_ttl("a", REGISTRY_PASSING, ""));
    pass_ms(25000);
    ck_assert(!update_ttl("a", REGISTRY_PASSING, ""));
    elect_after(0);
    expires_after(30000);
}
END_TEST

START_TEST(update_cancels_the_inherited_silence)
{
    enroll("a", TTL("30s"));
    elect_after(0);
    pass_ms(20000);
    elect_after(0);
    ck_assert(update_ttl("a", REGISTRY_PASSING, ""));
    expires_after(30000);
}
END_TEST

/* A logged update is acknowledged when it is applied, which a slow disk delays. */
START_TEST(ttl_restarts_when_a_logged_update_is_applied)
{
    const struct sm_command update = {
        .type = SM_COMMAND_CHECK_SET,
        .check = {.status = REGISTRY_PASSING, .node = bytes_of("h"), .id = bytes_of("a")}};
    enum sm_reason reason = SM_DONE;

    enroll("a", TTL("3s"));
    elect_after(0);
    ck_assert(check_expiry_renew(&expiry, &update.check, &reason));
    pass_ms(2000);
    apply(&update);
    expires_after(3000);
}
END_TEST

START_TEST(time_without_a_leader_does_not_count)
{
    enroll("a", TTL("30s"));
    for (int i = 0; i < 5; i++) {
        elect_after(600000);
        pass_ms(5999);
    }
    ck_assert(!shows("critical"));
}
END_TEST

/* The skipped entry may have been an update. */
START_TEST(silence_is_forgotten_when_entries_are_skipped)
{
    enroll("a", TTL("30s"));
    elect_after(0);
    pass_ms(10000);
    harness.index += 2;
    note_applied(context.view.hard_state.term, harness.index, bytes_of(""));
    pass_ms(10000);
    elect_after(0);
    expires_after(30000);
}
END_TEST

START_TEST(entries_of_removed_checks_do_not_accumulate)
{
    char id[16];
    char path[64];

    for (int i = 0; i < 100; i++) {
        (void)snprintf(id, sizeof(id), "%d", i);
        (void)snprintf(path, sizeof(path), "/v1/agent/service/deregister/%d?node=h", i);
        enroll(id, TTL("30s"));
        elect_after(0);
        ck_assert(update_ttl(id, REGISTRY_PASSING, ""));
        expect("PUT", path, "", 200, "");
    }
    ck_assert_uint_lt(omap_total(expiry.silence.logged.root).count, 10);
}
END_TEST

START_TEST(stall_does_not_count_and_adds_a_third_of_the_ttl)
{
    enroll("a", TTL("900ms"));
    pass_ms(500);
    stall(CHECK_CLOCK_STALL_MS - 1); /* counts as two ticks */
    stall(60000);
    expires_after(500);
}
END_TEST

START_TEST(dead_check_expires_however_often_the_leader_stalls)
{
    enroll("a", TTL("30s"));
    for (int i = 0; i < 7; i++) {
        pass_ms(5000);
        stall(1200);
    }
    expires_after(5000);
}
END_TEST

/* A doubt under any other name concerns the target of a probe. */
START_TEST(loss_of_a_member_adds_a_third_of_the_ttl)
{
    const struct registry_report doubt = {.verb = REGISTRY_REPORT_DOUBT,
                                          .node = bytes_of(_i == 0 ? "n2" : "other")};
    struct rk_buf items;

    apply(&(struct sm_command){.type = SM_COMMAND_NODE_SET,
                               .node = {.term = 1,
                                        .id = 2,
                                        .name = bytes_of("n2"),
                                        .address = bytes_of("192.0.2.2:8300"),
                                        .status = SM_CHECK_PASSING}});
    enroll("a", TTL("900ms"));
    pass_ms(500);
    rk_buf_init(&items, REGISTRY_REPORT_SIZE_MAX);
    registry_report_put(&items, &doubt);
    apply(&(struct sm_command){.type = SM_COMMAND_CHECK_REPORT, .reports = rk_buf_bytes(&items)});
    rk_buf_done(&items);
    expires_after(_i == 0 ? 700 : 400);
}
END_TEST

START_TEST(expiry_that_the_log_refuses_is_proposed_again)
{
    enroll("a", TTL("1s"));
    is_refusing = true;
    pass_ms(2000);
    is_refusing = false;
    pass_ms(CHECK_EXPIRY_BATCH_MS);
    ck_assert(shows("critical"));
}
END_TEST

START_TEST(very_many_expire_at_once_in_full_entries)
{
    enum { COUNT = CHECK_EXPIRY_TURN_MAX + REGISTRY_REPORT_ITEMS_MAX };
    char id[16];

    for (int i = 0; i < COUNT; i++) {
        (void)snprintf(id, sizeof(id), "%d", i);
        enroll(id, TTL("1s"));
    }
    pass_ms(1001);
    expect("GET", "/v1/health/service/web?passing", "", 200, "[]");
    ck_assert_uint_eq(entries, COUNT / REGISTRY_REPORT_ITEMS_MAX);
}
END_TEST

START_TEST(timer_of_a_removed_check_is_forgotten)
{
    enroll("a", TTL("1000h"));
    turn();
    expect("PUT", "/v1/agent/service/deregister/a?node=h", "", 200, "");
    pass_ms(60000);
    ck_assert_uint_eq(check_expiry_deadline_ms(&expiry), UINT64_MAX);
}
END_TEST

START_TEST(short_delay_of_a_member_is_added_to_the_ttl_once)
{
    context.cluster_delay_ms = 600;
    enroll("a", TTL("10s"));
    expires_after(10600);
}
END_TEST

START_TEST(only_overload_since_the_last_update_extends_a_ttl)
{
    enroll("a", TTL("10s"));
    overload(50000);
    ck_assert(!update_ttl("a", REGISTRY_PASSING, ""));
    overload(20000);
    pass_ms(4000);
    overload(20000);
    expires_after(6000);
}
END_TEST

START_TEST(dead_check_expires_during_an_endless_overload)
{
    context.cluster_delay_ms = NODE_DELAY_MS_MAX;
    enroll("a", TTL("10s"));
    expires_after(10000 + CHECK_CLOCK_OVERLOAD_MS_MAX);
}
END_TEST

START_TEST(next_leader_does_not_inherit_overload_as_silence)
{
    enroll("a", TTL("10s"));
    elect_after(100);
    overload(30000);
    elect_after(100);
    expires_after(10000);
}
END_TEST

START_TEST(overload_in_an_earlier_term_does_not_change_the_inherited_silence)
{
    enroll("a", TTL("30s"));
    if (_i == 1) {
        overload(60000);
    }
    elect_after(0);
    pass_ms(20000);
    elect_after(0);
    pass_ms(9000);
    ck_assert(!shows("critical"));
    pass_ms(20000);
    ck_assert(shows("critical"));
}
END_TEST

TEST_SUITE(check_ttl)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, ttl_begins_at_registration_and_expires_after_its_time);
    tcase_add_test(tcase, updates_that_change_nothing_take_no_entry);
    tcase_add_test(tcase, first_new_note_is_written_at_once_and_the_next_after_five_minutes);
    tcase_add_test(tcase, expiry_reports_the_last_note_even_if_it_was_not_written);
    tcase_add_test(tcase, update_after_a_proposed_expiry_takes_an_entry);
    tcase_add_test(tcase, expiry_does_not_count_for_a_check_that_has_changed_since);
    tcase_add_test(tcase, deposed_leader_expires_nothing_and_the_next_grants_a_whole_ttl);
    tcase_add_loop_test(tcase, dead_check_expires_however_often_leaders_change, 0, 6);
    tcase_add_test(tcase, only_the_first_update_of_a_term_is_logged_and_it_stops_the_clock_entries);
    tcase_add_test(tcase, term_in_which_a_check_was_updated_does_not_count_against_it);
    tcase_add_test(tcase, update_cancels_the_inherited_silence);
    tcase_add_test(tcase, ttl_restarts_when_a_logged_update_is_applied);
    tcase_add_test(tcase, time_without_a_leader_does_not_count);
    tcase_add_test(tcase, silence_is_forgotten_when_entries_are_skipped);
    tcase_add_test(tcase, entries_of_removed_checks_do_not_accumulate);
    tcase_add_test(tcase, stall_does_not_count_and_adds_a_third_of_the_ttl);
    tcase_add_test(tcase, dead_check_expires_however_often_the_leader_stalls);
    tcase_add_loop_test(tcase, loss_of_a_member_adds_a_third_of_the_ttl, 0, 2);
    tcase_add_test(tcase, expiry_that_the_log_refuses_is_proposed_again);
    tcase_add_test(tcase, very_many_expire_at_once_in_full_entries);
    tcase_add_test(tcase, timer_of_a_removed_check_is_forgotten);
    tcase_add_test(tcase, short_delay_of_a_member_is_added_to_the_ttl_once);
    tcase_add_test(tcase, only_overload_since_the_last_update_extends_a_ttl);
    tcase_add_test(tcase, dead_check_expires_during_an_endless_overload);
    tcase_add_test(tcase, next_leader_does_not_inherit_overload_as_silence);
    tcase_add_loop_test(tcase, overload_in_an_earlier_term_does_not_change_the_inherited_silence, 0,
                        2);
}
