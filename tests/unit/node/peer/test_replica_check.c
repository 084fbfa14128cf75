/* Detection of diverged replicas. node_fatal() is wrapped to verify the event and the `differs` file. */
#include "node/peer/replica_check.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "raft/internal.h"
#include "support/run.h"
#include "support/test_dir.h"
#include "unit/node/node_fixture.h"

enum { TIMEOUT_MS = 400, INDEX = NODE_CHECK_EVERY, OTHER = 1 };

static char directory[TEST_DIR_SIZE];
static const char *note;
static struct node_context *context;
static struct peer *peers;
static struct node_check *check;
static const char *expected_end;
static enum differs expected_note;

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker defines this name */
void __wrap_node_fatal(const struct node_context *of, enum rk_status status, const char *event,
                       raft_index index);
/* NOLINTEND(bugprone-reserved-identifier) */

void __wrap_node_fatal(const struct node_context *of, enum rk_status status, const char *event,
                       raft_index index)
{
    raft_index noted = 0;

    ck_assert_ptr_eq(of, context);
    ck_assert_pstr_eq(event, expected_end);
    ck_assert_int_eq(status, strcmp(event, "storage_failed") == 0 ? RK_IO : RK_DIFFERS);
    ck_assert_int_eq(differs_read(note, &noted), expected_note);
    ck_assert_uint_eq(noted, expected_note == DIFFERS_NOT ? 0 : index);
    (void)unlink(note);
    (void)rmdir(directory);
    _exit(FIXTURE_ENDED);
}

static void expect_end(const char *event, enum differs what)
{
    expected_end = event;
    expected_note = what;
}

/* A leader that has applied the entries up to INDEX. Both followers are reachable. */
static void setup(void)
{
    fixture_open();
    fixture_lead();
    context = &fixture.node->context;
    context->last_applied = INDEX;
    peers = fixture.node->peers.items;
    for (uint32_t i = 0; i < 2; i++) {
        raft_peer(fixture.node->consensus.raft, peers[i].id)->contact_ms = context->now_ms;
    }
    test_dir_make(directory);
    check = &fixture.node->check;
    replica_check_close(check);
    replica_check_open(check, test_dir_path(directory, "differs"));
    note = check->note_path;
    digests_applied(&check->digests, context->sm, INDEX);
}

static void teardown(void)
{
    fixture_close();
    test_dir_remove(directory);
}

static void turn(void)
{
    replica_check_turn(check, context, &fixture.node->peers);
}

/* The peer's response to a heartbeat, with its digest at INDEX. */
static void respond(uint32_t i, uint64_t digest)
{
    replica_check_on_response(&peers[i], &(struct wire_check){.index = INDEX, .digest = digest},
                              context);
}

/* The contents of the next heartbeat to the peer. */
static struct wire_check request_to(uint32_t i)
{
    struct wire_check ret;

    replica_check_request(check, &peers[i], &ret);
    return ret;
}

static uint64_t own_digest(void)
{
    return sm_digest_now(context->sm);
}

START_TEST(round_ends_when_all_reachable_members_have_reported)
{
    turn();
    ck_assert_uint_eq(request_to(0).index, INDEX);
    respond(0, own_digest());
    turn();
    ck_assert_uint_eq(request_to(1).index, INDEX);
    respond(1, own_digest());
    turn();
    ck_assert_uint_eq(check->compared, INDEX);
    ck_assert_uint_eq(request_to(0).index, 0);
    ck_assert_uint_eq(request_to(0).differs, 0);
    ck_assert_uint_eq(request_to(1).differs, 0);
}
END_TEST

START_TEST(round_times_out)
{
    turn();
    respond(0, own_digest());
    context->now_ms += 2 * TIMEOUT_MS - 1;
    raft_peer(fixture.node->consensus.raft, peers[1].id)->contact_ms = context->now_ms;
    turn();
    ck_assert_uint_eq(check->compared, 0);
    context->now_ms += 1;
    turn();
    ck_assert_uint_eq(check->compared, INDEX);
}
END_TEST

START_TEST(diverged_member_is_notified_until_it_confirms)
{
    turn();
    respond(0, own_digest());
    respond(1, own_digest() + OTHER);
    turn();
    ck_assert_uint_eq(request_to(0).differs, 0);
    ck_assert_uint_eq(request_to(1).differs, INDEX);
    replica_check_on_response(&peers[1], &(struct wire_check){.differs = INDEX}, context);
    ck_assert_uint_eq(request_to(1).differs, 0);
}
END_TEST

/* Its state is known to be wrong. */
START_TEST(digest_of_a_known_diverged_member_is_not_counted)
{
    turn();
    peers[1].differs = INDEX;
    peers[1].check = (struct check_mark){.index = INDEX, .digest = own_digest() + OTHER};
    respond(0, own_digest() + OTHER);
    turn();
    ck_assert_uint_eq(check->compared, INDEX);
    ck_assert_uint_eq(request_to(0).differs, 0); /* one against one */
}
END_TEST

START_TEST(diverged_leader_restarts)
{
    turn();
    respond(0, own_digest() + OTHER);
    respond(1, own_digest() + OTHER);
    expect_end("state_differs", DIFFERS_FOUND);
    turn();
}
END_TEST

START_TEST(repair_is_requested_until_the_state_is_replaced)
{
    peers[0].differs = INDEX;
    peers[0].is_repair_wanted = true;
    ck_assert(request_to(0).is_repair);
    replica_check_on_response(&peers[0], &(struct wire_check){.differs = 0}, context);
    ck_assert(!request_to(0).is_repair);
}
END_TEST

/* -- on a follower -- */

static void receive(raft_node_id from, raft_index differs, bool is_repair)
{
    const struct wire_envelope envelope = {.from = from,
                                           .check = {.differs = differs, .is_repair = is_repair}};

    context->view.role = RAFT_FOLLOWER;
    context->view.leader = peers[0].id;
    replica_check_on_request(check, context, &envelope);
}

START_TEST(follower_restarts_when_the_leader_reports_divergence)
{
    expect_end("state_differs", DIFFERS_FOUND);
    receive(peers[0].id, INDEX, false);
}
END_TEST

START_TEST(follower_ignores_other_senders_and_unapplied_indexes)
{
    receive(peers[1].id, INDEX, false);
    receive(peers[0].id, INDEX + 1, false);
    receive(peers[0].id, 0, true); /* it has not diverged, so there is nothing to repair */
}
END_TEST

START_TEST(repair_begins_after_a_delay)
{
    check->differs = INDEX;
    receive(peers[0].id, 0, true);
    context->now_ms += NODE_REPAIR_MS - 1;
    receive(peers[0].id, 0, true);
    context->now_ms += 1;
    expect_end("repair_begins", DIFFERS_REPAIR);
    receive(peers[0].id, 0, true);
}
END_TEST

START_TEST(response_has_the_digest_and_the_divergence)
{
    struct wire_check response;

    replica_check_answer(check, INDEX, &response);
    ck_assert_uint_eq(response.index, INDEX);
    ck_assert_uint_eq(response.digest, own_digest());
    check->differs = INDEX;
    replica_check_answer(check, 2 * INDEX, &response);
    ck_assert_uint_eq(response.index, 0);
    ck_assert_uint_eq(response.differs, INDEX);
}
END_TEST

/* -- on disk -- */

START_TEST(divergence_survives_a_restart_until_the_state_is_replaced)
{
    raft_index index = 0;

    ck_assert_int_eq(replica_check_restore(check), DIFFERS_NOT);
    ck_assert_int_eq(differs_write(note, DIFFERS_FOUND, INDEX), RK_OK);
    ck_assert_int_eq(replica_check_restore(check), DIFFERS_FOUND);
    ck_assert_uint_eq(check->differs, INDEX);
    replica_check_replaced(check, context);
    ck_assert_uint_eq(check->differs, 0);
    ck_assert_int_eq(differs_read(note, &index), DIFFERS_NOT);
    ck_assert_ptr_null(digests_find(&check->digests, INDEX)); /* of the former state */
}
END_TEST

START_TEST(io_error_at_the_start_is_not_taken_for_divergence)
{
    raft_index index = 0;
    char below_a_file[TEST_DIR_SIZE + 16];

    ck_assert_int_eq(mkdir(note, 0700), 0); /* open() succeeds and read() fails */
    ck_assert_int_eq(replica_check_restore(check), DIFFERS_UNREADABLE);
    ck_assert_uint_eq(check->differs, 0);
    ck_assert_int_eq(rmdir(note), 0);

    ck_assert_int_eq(differs_write(note, DIFFERS_FOUND, INDEX), RK_OK);
    (void)snprintf(below_a_file, sizeof below_a_file, "%s/x", note); /* open() fails */
    ck_assert_int_eq(differs_read(below_a_file, &index), DIFFERS_UNREADABLE);
}
END_TEST

/* Otherwise the diverged node would restart as if its state were intact. */
START_TEST(failure_to_record_divergence_is_a_storage_failure)
{
    ck_assert_int_eq(rmdir(directory), 0);
    expect_end("storage_failed", DIFFERS_NOT);
    receive(peers[0].id, INDEX, false);
}
END_TEST

/* -- memory -- */

START_TEST(memory_corruption_counts_as_divergence)
{
    expect_end("state_differs", DIFFERS_FOUND);
    replica_check_damaged(check, context, 5);
}
END_TEST

START_TEST(only_voter_reloads_its_state_after_memory_corruption)
{
    static const struct raft_config alone = {.voters_count = 1};

    context->view.config = &alone;
    expect_end("memory_damaged", DIFFERS_NOT);
    replica_check_damaged(check, context, 5);
}
END_TEST

TEST_SUITE(replica_check)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, round_ends_when_all_reachable_members_have_reported);
    tcase_add_test(tcase, round_times_out);
    tcase_add_test(tcase, diverged_member_is_notified_until_it_confirms);
    tcase_add_test(tcase, digest_of_a_known_diverged_member_is_not_counted);
    tcase_add_exit_test(tcase, diverged_leader_restarts, FIXTURE_ENDED);
    tcase_add_test(tcase, repair_is_requested_until_the_state_is_replaced);
    tcase_add_exit_test(tcase, follower_restarts_when_the_leader_reports_divergence, FIXTURE_ENDED);
    tcase_add_test(tcase, follower_ignores_other_senders_and_unapplied_indexes);
    tcase_add_exit_test(tcase, repair_begins_after_a_delay, FIXTURE_ENDED);
    tcase_add_test(tcase, response_has_the_digest_and_the_divergence);
    tcase_add_test(tcase, divergence_survives_a_restart_until_the_state_is_replaced);
    tcase_add_test(tcase, io_error_at_the_start_is_not_taken_for_divergence);
    tcase_add_exit_test(tcase, failure_to_record_divergence_is_a_storage_failure, FIXTURE_ENDED);
    tcase_add_exit_test(tcase, memory_corruption_counts_as_divergence, FIXTURE_ENDED);
    tcase_add_exit_test(tcase, only_voter_reloads_its_state_after_memory_corruption, FIXTURE_ENDED);
}
