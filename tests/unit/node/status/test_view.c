/* Readiness and liveness as other threads see them. */
#include "node/status/status.h"

#include "support/run.h"
#include "support/sm_commands.h"
#include "unit/node/node_fixture.h"

enum { TIMEOUT_MS = 400, LATE_MS = 5 * TIMEOUT_MS, CATALOG_MS = 10 * TIMEOUT_MS, STUCK_MS = 5000 };

static struct node_context *context;
static struct node_status *status;
static struct node_view view;
static uint64_t disk_since_ms;

/* NOLINTNEXTLINE(bugprone-reserved-identifier): the linker prescribes the names */
uint64_t __wrap_disk_busy_since_ms(const struct disk_thread *disk);

uint64_t __wrap_disk_busy_since_ms(const struct disk_thread *disk)
{
    (void)disk;
    return disk_since_ms;
}

/* Runs the node thread after `ms`, in contact with its leader or quorum. */
static void turn_after(uint64_t ms)
{
    fixture_advance(ms);
    context->view.leader_contact_ms = fixture.now_ms;
    context->current_as_of_ms = fixture.now_ms;
    context->is_status_stale = true;
    status_turn(status);
}

/* "": the node is ready. */
static void check_reason(const char *reason)
{
    view_copy(status, &view);
    ck_assert_str_eq(view.not_ready_reason, reason);
    ck_assert(view.is_ready == (reason[0] == '\0'));
}

/* "": the node is alive. */
static void check_liveness(const char *reason)
{
    view_copy(status, &view);
    ck_assert_str_eq(view.not_alive_reason, reason);
    ck_assert(view.is_alive == (reason[0] == '\0'));
}

/* A leader that is ready. */
static void setup(void)
{
    disk_since_ms = 0;
    fixture_open();
    fixture_lead();
    context = &fixture.node->context;
    status = &fixture.node->status;
    context->standing = STANDING_MEMBER;
    status->numbers.is_listed = true;
    turn_after(STUCK_MS);
    check_reason("");
}

static void follow(void)
{
    context->view.role = RAFT_FOLLOWER;
    context->view.leader = fixture_peer("n2")->id;
    turn_after(0);
}

START_TEST(refresh_copies_the_numbers_always_and_the_rest_by_version)
{
    follow();
    uint64_t version = status->numbers.version;
    view = (struct node_view){.term = 3};
    fixture.now_ms += 7;
    view_refresh(status, &view, &version);
    ck_assert_uint_eq(view.last_applied, 1);
    ck_assert_uint_eq(view.leader_contact_age_ms, 7);
    ck_assert_uint_eq(view.term, 3);
    turn_after(0);
    view_refresh(status, &view, &version);
    ck_assert_uint_eq(view.term, 1);
    ck_assert_uint_eq(version, status->numbers.version);
}
END_TEST

START_TEST(follower_without_contact_becomes_unready_even_if_its_thread_is_stuck)
{
    follow();
    fixture.now_ms += LATE_MS;
    check_reason("");
    fixture.now_ms++;
    check_reason("the leader was last heard 2001 ms ago");
}
END_TEST

START_TEST(follower_that_never_had_contact_is_not_ready)
{
    follow();
    status->numbers.leader_contact_ms = 0;
    status->numbers.current_as_of_ms = 0;
    view_copy(status, &view);
    ck_assert(!view.is_ready);
    ck_assert_uint_eq(view.leader_contact_age_ms, UINT64_MAX);
}
END_TEST

START_TEST(leader_without_a_quorum_is_not_ready)
{
    fixture.now_ms += LATE_MS + 1;
    check_reason("no quorum has answered for 2001 ms");
    ck_assert_uint_eq(view.leader_contact_age_ms, 0);
}
END_TEST

START_TEST(leader_is_not_ready_before_it_accepts_writes)
{
    context->awaits_history = true;
    turn_after(0);
    check_reason("no entry of this leader's term is committed yet");
}
END_TEST

START_TEST(stopping_precedes_the_published_reason_which_precedes_lost_contact)
{
    context->standing = STANDING_REFUSED;
    memcpy(fixture.node->identity.refused_reason, "refused", sizeof("refused"));
    turn_after(0);
    fixture.now_ms += LATE_MS + 1;
    check_reason("refused");
    fixture.node->stop_by_ms = 1;
    check_reason("this node is stopping");
}
END_TEST

START_TEST(node_is_not_ready_before_it_has_caught_up)
{
    status->numbers.has_caught_up = false;
    context->last_applied--;
    turn_after(0);
    check_reason("it has not applied yet what is committed");
    context->last_applied++;
    turn_after(0);
    check_reason("");
}
END_TEST

START_TEST(follower_that_hears_the_leader_but_completes_no_read_is_not_ready)
{
    follow();
    fixture.now_ms += LATE_MS + 1;
    status->numbers.leader_contact_ms = fixture.now_ms;
    check_reason("it lags or cannot reach the leader: its data was last confirmed 2001 ms ago");
}
END_TEST

START_TEST(node_stays_ready_during_a_short_election)
{
    follow();
    context->view.leader = 0;
    turn_after(0);
    fixture.now_ms += LATE_MS;
    check_reason("");
    fixture.now_ms++;
    check_reason("no leader is known");
}
END_TEST

START_TEST(node_is_not_ready_before_it_is_in_the_catalog)
{
    const struct sm_command set = {
        .type = SM_COMMAND_NODE_SET,
        .node = {.term = 1, .name = bytes_of("n1"), .id = context->id, .status = SM_CHECK_PASSING}};

    status->numbers.is_listed = false;
    turn_after(0);
    check_reason("the catalog does not have this node yet");
    (void)sm_do(context->sm, context->last_applied + 1, &set);
    turn_after(0);
    check_reason("");
}
END_TEST

/* The leader cannot add this node to the catalog while any member is too old to read that log entry. */
START_TEST(wait_for_the_catalog_times_out)
{
    status->numbers.is_listed = false;
    turn_after(0);
    turn_after(CATALOG_MS - 1);
    check_reason("the catalog does not have this node yet");
    turn_after(1);
    check_reason("");
}
END_TEST

START_TEST(node_with_a_stuck_event_loop_is_not_alive)
{
    fixture.now_ms += STUCK_MS;
    check_liveness("");
    fixture.now_ms++;
    check_liveness("the node loop has not turned for 5001 ms");
}
END_TEST

START_TEST(node_with_a_stuck_disk_is_not_alive)
{
    disk_since_ms = fixture.now_ms;
    turn_after(STUCK_MS);
    check_liveness("");
    turn_after(1);
    check_liveness("the disk has not answered for 5001 ms");
}
END_TEST

TEST_SUITE(view)
{
    tcase_add_checked_fixture(tcase, setup, fixture_close);
    tcase_add_test(tcase, refresh_copies_the_numbers_always_and_the_rest_by_version);
    tcase_add_test(tcase, follower_without_contact_becomes_unready_even_if_its_thread_is_stuck);
    tcase_add_test(tcase, follower_that_never_had_contact_is_not_ready);
    tcase_add_test(tcase, leader_without_a_quorum_is_not_ready);
    tcase_add_test(tcase, leader_is_not_ready_before_it_accepts_writes);
    tcase_add_test(tcase, stopping_precedes_the_published_reason_which_precedes_lost_contact);
    tcase_add_test(tcase, node_is_not_ready_before_it_has_caught_up);
    tcase_add_test(tcase, follower_that_hears_the_leader_but_completes_no_read_is_not_ready);
    tcase_add_test(tcase, node_stays_ready_during_a_short_election);
    tcase_add_test(tcase, node_is_not_ready_before_it_is_in_the_catalog);
    tcase_add_test(tcase, wait_for_the_catalog_times_out);
    tcase_add_test(tcase, node_with_a_stuck_event_loop_is_not_alive);
    tcase_add_test(tcase, node_with_a_stuck_disk_is_not_alive);
}
