/* When a TTL is over, and which heartbeats take an entry. */
#include "registry/report.h"
#include "support/run.h"
#include "unit/expiry_fixture.h"

#define TTL(time) "\"Status\":\"passing\",\"TTL\":\"" time "\""

static void expires_after(uint32_t ms)
{
    pass_ms(ms);
    ck_assert(!shows("critical"));
    pass_ms(1);
    ck_assert(shows("critical"));
}

START_TEST(ttl_begins_at_registration_and_is_over_after_its_time)
{
    enrol("a", TTL("100ms"));
    expires_after(100);
    ck_assert(shows("\"Output\":\"TTL expired\""));
    pass_ms(200000);
    ck_assert_uint_eq(entries, 1);
}
END_TEST

START_TEST(heartbeats_that_change_nothing_take_no_entry)
{
    enrol("a", TTL("90s"));
    for (int i = 0; i < 5; i++) {
        pass_ms(90000);
        ck_assert(!beat("a", REGISTRY_PASSING, ""));
    }
    expires_after(90000);
    ck_assert(beat("a", REGISTRY_PASSING, ""));
    expires_after(90000);
}
END_TEST

START_TEST(first_new_note_is_written_at_once_and_the_next_after_five_minutes)
{
    enrol("a", TTL("1h"));
    ck_assert(beat("a", REGISTRY_PASSING, "1"));
    pass_ms(CHECK_NOTE_INTERVAL_MS - 1);
    ck_assert(!beat("a", REGISTRY_PASSING, "2"));
    pass_ms(1);
    ck_assert(beat("a", REGISTRY_PASSING, "3"));
    ck_assert(beat("a", REGISTRY_WARNING, ""));
    ck_assert(beat("a", REGISTRY_WARNING, "first of this status"));
}
END_TEST

START_TEST(expiry_tells_the_last_note_even_if_it_was_not_written)
{
    static char long_note[REGISTRY_TEXT_SIZE_MAX + 1];

    memset(long_note, 'x', REGISTRY_TEXT_SIZE_MAX);
    enrol("a", TTL("1s"));
    ck_assert(beat("a", REGISTRY_PASSING, "written"));
    ck_assert(!beat("a", REGISTRY_PASSING, long_note));
    expires_after(1000);
    ck_assert(shows("TTL expired (last output before timeout follows): xxx"));
}
END_TEST

START_TEST(heartbeat_behind_a_proposed_expiry_takes_an_entry)
{
    enrol("a", TTL("1s"));
    is_committing = false;
    pass_ms(1001);
    ck_assert_uint_eq(entries, 1);
    ck_assert(beat("a", REGISTRY_PASSING, ""));
}
END_TEST

START_TEST(expiry_does_not_count_for_a_check_that_has_changed_since)
{
    enrol("a", TTL("1s"));
    is_committing = false;
    pass_ms(1001);
    enrol("a", TTL("2s"));
    commit();
    is_committing = true;
    expires_after(2000);
}
END_TEST

START_TEST(deposed_leader_expires_nothing_and_a_new_term_begins_anew)
{
    enrol("a", TTL("1s"));
    pass_ms(900);
    context.view.role = RAFT_FOLLOWER;
    pass_ms(900);
    ck_assert_ptr_null(check_timers_first(&expiry.timers));
    context.view.role = RAFT_LEADER;
    context.view.hard_state.term++;
    pass_ms(900);
    context.view.hard_state.term++;
    expires_after(1000);
}
END_TEST

START_TEST(time_in_which_the_leader_stood_still_does_not_count)
{
    enrol("a", TTL("1s"));
    pass_ms(500);
    context.now_ms += CHECK_CLOCK_STALL_MS - 1;
    pass_ms(200);
    context.now_ms += CHECK_CLOCK_STALL_MS;
    expires_after(1000);
}
END_TEST

START_TEST(expiry_that_the_log_refuses_is_proposed_again)
{
    enrol("a", TTL("1s"));
    is_refusing = true;
    pass_ms(2000);
    is_refusing = false;
    pass_ms(CHECK_EXPIRY_GATHER_MS);
    ck_assert(shows("critical"));
}
END_TEST

START_TEST(very_many_expire_at_once_in_full_entries)
{
    enum { COUNT = CHECK_EXPIRY_TURN_MAX + REGISTRY_REPORT_ITEMS_MAX };
    char id[16];

    for (int i = 0; i < COUNT; i++) {
        (void)snprintf(id, sizeof(id), "%d", i);
        enrol(id, TTL("1s"));
    }
    pass_ms(1001);
    expect("GET", "/v1/health/service/web?passing", "", 200, "[]");
    ck_assert_uint_eq(entries, COUNT / REGISTRY_REPORT_ITEMS_MAX);
}
END_TEST

START_TEST(timer_of_a_removed_check_is_forgotten)
{
    enrol("a", TTL("1000h"));
    turn();
    expect("PUT", "/v1/agent/service/deregister/a?node=h", "", 200, "");
    pass_ms(60000);
    ck_assert_uint_eq(check_expiry_deadline_ms(&expiry, &context), UINT64_MAX);
}
END_TEST

TEST_SUITE(check_ttl)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, ttl_begins_at_registration_and_is_over_after_its_time);
    tcase_add_test(tcase, heartbeats_that_change_nothing_take_no_entry);
    tcase_add_test(tcase, first_new_note_is_written_at_once_and_the_next_after_five_minutes);
    tcase_add_test(tcase, expiry_tells_the_last_note_even_if_it_was_not_written);
    tcase_add_test(tcase, heartbeat_behind_a_proposed_expiry_takes_an_entry);
    tcase_add_test(tcase, expiry_does_not_count_for_a_check_that_has_changed_since);
    tcase_add_test(tcase, deposed_leader_expires_nothing_and_a_new_term_begins_anew);
    tcase_add_test(tcase, time_in_which_the_leader_stood_still_does_not_count);
    tcase_add_test(tcase, expiry_that_the_log_refuses_is_proposed_again);
    tcase_add_test(tcase, very_many_expire_at_once_in_full_entries);
    tcase_add_test(tcase, timer_of_a_removed_check_is_forgotten);
}
