/* Members that applied the same entries look whether they hold the same; the other members are played. */
#include "node/peer/replica_check.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/common/end.h"
#include "node/peer/member_facts.h"
#include "node/peer/peers.h"
#include "node/status/status.h"
#include "support/run.h"
#include "support/sm_commands.h"

enum { ENDED = 9, TIMEOUT_MS = 400, INDEX = NODE_CHECK_EVERY, OTHER = 1, N1 = 1, N2, N3 };

static char directory[] = "/tmp/raftkv-check-XXXXXX";
static char note[64];
static const struct options options = {.election_timeout_ms = TIMEOUT_MS};
static struct raft_config config;
static struct node_context context;
static struct node_peers peers;
static struct node_check check;
static struct sm *sm;
static const char *expected_end; /* how the process is to end */
static enum differs expected_note;

void node_end(struct node *node, enum rk_status status, const char *event, raft_index index)
{
    raft_index noted = 0;

    ck_assert_ptr_null(node);
    ck_assert_ptr_nonnull(expected_end);
    ck_assert_int_eq(status, strcmp(event, "storage_failed") == 0 ? RK_IO : RK_DIFFERS);
    ck_assert_str_eq(event, expected_end);
    ck_assert_int_eq(differs_read(note, &noted), expected_note);
    ck_assert_uint_eq(noted, expected_note == DIFFERS_NOT ? 0 : index);
    (void)unlink(note);
    (void)rmdir(directory);
    _exit(ENDED);
}

void node_status_changed(struct node *node)
{
    ck_assert_ptr_null(node);
}

bool member_answers(const struct node_context *of, raft_node_id id, const struct node *node)
{
    ck_assert_ptr_null(node);
    return of == &context && id != N1;
}

static void expect_end(const char *event, enum differs what)
{
    expected_end = event;
    expected_note = what;
}

/* Leads three, and has applied all up to INDEX. */
static void setup(void)
{
    ck_assert_ptr_nonnull(mkdtemp(directory));
    (void)snprintf(note, sizeof(note), "%s/differs", directory);
    config = (struct raft_config){.voters = {N1, N2, N3}, .voters_count = 3};
    context = (struct node_context){
        .options = &options,
        .now_ms = 1000,
        .id = N1,
        .last_applied = INDEX,
        .view = {.role = RAFT_LEADER, .leader = N1, .config = &config},
        .membership = {.members_count = 3,
                       .members = {{.id = N1, .name = "n1"},
                                   {.id = N2, .name = "n2"},
                                   {.id = N3, .name = "n3"}}},
    };
    peers = (struct node_peers){.count = 2, .items = {{.id = N2}, {.id = N3}}};
    sm = sm_new();
    replica_check_open(&check, note);
    digests_applied(&check.digests, sm, INDEX);
}

static void teardown(void)
{
    replica_check_close(&check);
    sm_free(sm);
    (void)unlink(note);
    ck_assert_int_eq(rmdir(directory), 0);
}

static void turn(void)
{
    replica_check_turn(&check, &context, &peers, sm, NULL);
}

/* The peer's answer to a heartbeat: so its state was at INDEX. */
static void answer(uint32_t i, uint64_t digest)
{
    replica_check_heard(&peers.items[i], &(struct wire_check){.index = INDEX, .digest = digest},
                        NULL);
}

/* What the peer is told with the next heartbeat. */
static struct wire_check asked(uint32_t i)
{
    struct wire_check ret;

    replica_check_ask(&check, &peers.items[i], &ret);
    return ret;
}

static uint64_t own_digest(void)
{
    return sm_digest_now(sm);
}

START_TEST(round_ends_when_all_that_answer_have_said)
{
    turn();
    ck_assert_uint_eq(asked(0).index, INDEX);
    answer(0, own_digest());
    turn();
    ck_assert_uint_eq(asked(1).index, INDEX);
    answer(1, own_digest());
    turn();
    ck_assert_uint_eq(check.judged, INDEX);
    ck_assert_uint_eq(asked(0).index, 0);
    ck_assert_uint_eq(asked(0).differs, 0);
    ck_assert_uint_eq(asked(1).differs, 0);
}
END_TEST

START_TEST(round_does_not_wait_for_ever)
{
    turn();
    answer(0, own_digest());
    context.now_ms += 2 * TIMEOUT_MS - 1;
    turn();
    ck_assert_uint_eq(check.judged, 0);
    context.now_ms += 1;
    turn();
    ck_assert_uint_eq(check.judged, INDEX);
}
END_TEST

START_TEST(one_that_differs_is_told_until_it_knows)
{
    turn();
    answer(0, own_digest());
    answer(1, own_digest() + OTHER);
    turn();
    ck_assert_uint_eq(asked(0).differs, 0);
    ck_assert_uint_eq(asked(1).differs, INDEX);
    replica_check_heard(&peers.items[1], &(struct wire_check){.differs = INDEX}, NULL);
    ck_assert_uint_eq(asked(1).differs, 0);
}
END_TEST

/* What it holds is known to be wrong. */
START_TEST(one_that_says_that_it_differs_is_not_counted)
{
    turn();
    peers.items[1].differs = INDEX;
    peers.items[1].check = (struct check_mark){.index = INDEX, .digest = own_digest() + OTHER};
    answer(0, own_digest() + OTHER);
    turn();
    ck_assert_uint_eq(check.judged, INDEX);
    ck_assert_uint_eq(asked(0).differs, 0); /* one against one */
}
END_TEST

START_TEST(leader_that_is_the_odd_one_ends_itself)
{
    turn();
    answer(0, own_digest() + OTHER);
    answer(1, own_digest() + OTHER);
    expect_end("state_differs", DIFFERS_FOUND);
    turn();
}
END_TEST

START_TEST(repair_is_asked_for_until_the_state_is_whole)
{
    peers.items[0].differs = INDEX;
    peers.items[0].is_repair_wanted = true;
    ck_assert(asked(0).is_repair);
    replica_check_heard(&peers.items[0], &(struct wire_check){.differs = 0}, NULL);
    ck_assert(!asked(0).is_repair);
}
END_TEST

/* -- the one that is told -- */

static void hear(raft_node_id from, raft_index differs, bool is_repair)
{
    const struct wire_envelope envelope = {.from = from,
                                           .check = {.differs = differs, .is_repair = is_repair}};

    context.view = (struct raft_view){.role = RAFT_FOLLOWER, .leader = N2, .config = &config};
    replica_check_question(&check, &context, &envelope, NULL);
}

START_TEST(follower_believes_its_leader)
{
    expect_end("state_differs", DIFFERS_FOUND);
    hear(N2, INDEX, false);
}
END_TEST

START_TEST(follower_believes_nobody_else_and_nothing_that_it_has_not_applied)
{
    hear(N3, INDEX, false);
    hear(N2, INDEX + 1, false);
    hear(N2, 0, true); /* it does not differ: there is nothing to repair */
}
END_TEST

START_TEST(repair_begins_when_who_asked_for_it_has_the_answer)
{
    check.differs = INDEX;
    hear(N2, 0, true);
    context.now_ms += NODE_REPAIR_MS - 1;
    hear(N2, 0, true);
    context.now_ms += 1;
    expect_end("repair_begins", DIFFERS_REPAIR);
    hear(N2, 0, true);
}
END_TEST

START_TEST(node_says_what_it_had_and_that_it_differs)
{
    struct wire_check said;

    replica_check_answer(&check, INDEX, &said);
    ck_assert_uint_eq(said.index, INDEX);
    ck_assert_uint_eq(said.digest, own_digest());
    check.differs = INDEX;
    replica_check_answer(&check, 2 * INDEX, &said);
    ck_assert_uint_eq(said.index, 0);
    ck_assert_uint_eq(said.differs, INDEX);
}
END_TEST

/* -- on disk -- */

START_TEST(node_that_differs_knows_it_after_a_restart_until_its_state_is_replaced)
{
    raft_index index = 0;

    ck_assert_int_eq(replica_check_restore(&check), DIFFERS_NOT);
    ck_assert_int_eq(differs_write(note, DIFFERS_FOUND, INDEX), RK_OK);
    ck_assert_int_eq(replica_check_restore(&check), DIFFERS_FOUND);
    ck_assert_uint_eq(check.differs, INDEX);
    replica_check_replaced(&check, NULL);
    ck_assert_uint_eq(check.differs, 0);
    ck_assert_int_eq(differs_read(note, &index), DIFFERS_NOT);
    ck_assert_ptr_null(digests_find(&check.digests, INDEX)); /* of the former state */
}
END_TEST

START_TEST(io_error_at_the_start_is_not_taken_for_divergence)
{
    raft_index index = 0;
    char below_a_file[sizeof note + 8];

    ck_assert_int_eq(mkdir(note, 0700), 0); /* open() succeeds and read() fails */
    ck_assert_int_eq(replica_check_restore(&check), DIFFERS_UNREADABLE);
    ck_assert_uint_eq(check.differs, 0);
    ck_assert_int_eq(rmdir(note), 0);

    ck_assert_int_eq(differs_write(note, DIFFERS_FOUND, INDEX), RK_OK);
    (void)snprintf(below_a_file, sizeof below_a_file, "%s/x", note); /* open() fails */
    ck_assert_int_eq(differs_read(below_a_file, &index), DIFFERS_UNREADABLE);
}
END_TEST

/* It would come back as if its state were whole. */
START_TEST(node_that_cannot_note_it_down_ends_as_with_any_broken_disk)
{
    ck_assert_int_eq(rmdir(directory), 0);
    expect_end("storage_failed", DIFFERS_NOT);
    hear(N2, INDEX, false);
}
END_TEST

/* -- memory -- */

START_TEST(memory_that_changed_by_itself_is_filled_by_the_others)
{
    expect_end("state_differs", DIFFERS_FOUND);
    replica_check_damaged(&check, &context, 5, NULL);
}
END_TEST

START_TEST(node_alone_reads_its_state_from_its_disk_again)
{
    config.voters_count = 1;
    expect_end("memory_damaged", DIFFERS_NOT);
    replica_check_damaged(&check, &context, 5, NULL);
}
END_TEST

TEST_SUITE(replica_check)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, round_ends_when_all_that_answer_have_said);
    tcase_add_test(tcase, round_does_not_wait_for_ever);
    tcase_add_test(tcase, one_that_differs_is_told_until_it_knows);
    tcase_add_test(tcase, one_that_says_that_it_differs_is_not_counted);
    tcase_add_exit_test(tcase, leader_that_is_the_odd_one_ends_itself, ENDED);
    tcase_add_test(tcase, repair_is_asked_for_until_the_state_is_whole);
    tcase_add_exit_test(tcase, follower_believes_its_leader, ENDED);
    tcase_add_test(tcase, follower_believes_nobody_else_and_nothing_that_it_has_not_applied);
    tcase_add_exit_test(tcase, repair_begins_when_who_asked_for_it_has_the_answer, ENDED);
    tcase_add_test(tcase, node_says_what_it_had_and_that_it_differs);
    tcase_add_test(tcase, node_that_differs_knows_it_after_a_restart_until_its_state_is_replaced);
    tcase_add_test(tcase, io_error_at_the_start_is_not_taken_for_divergence);
    tcase_add_exit_test(tcase, node_that_cannot_note_it_down_ends_as_with_any_broken_disk, ENDED);
    tcase_add_exit_test(tcase, memory_that_changed_by_itself_is_filled_by_the_others, ENDED);
    tcase_add_exit_test(tcase, node_alone_reads_its_state_from_its_disk_again, ENDED);
}
