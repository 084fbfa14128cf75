/* Recovery of a node's data directory after its cluster has permanently lost quorum. */
#include <string.h>

#include "base/frame.h"
#include "snapshots/recover.h"
#include "storage/high_water.h"
#include "storage/log_store_sqlite.h"
#include "support/run.h"
#include "unit/storage/storage_support.h"

enum { INCARNATION = 7, LOG_TERM = 3, VOTE_TERM = 9 };

static char dir[TEST_DIR_SIZE];
static char message[RECOVER_MESSAGE_SIZE];
static const struct cluster_id cluster = {.high = 1, .low = 2};

static void setup(void)
{
    test_dir_make(dir);
}

static void teardown(void)
{
    test_dir_remove(dir);
}

static struct log_store *store_open(void)
{
    const struct log_store_sqlite_options options = {
        .path = test_dir_path(dir, "raft.db"), .node_name = "n1", .incarnation = INCARNATION};
    struct log_store *store = NULL;

    ck_assert_int_eq(log_store_sqlite_open(&options, &store, message, sizeof(message)), RK_OK);
    return store;
}

/* Encodes a joint configuration of n1 and n2 that demotes n1. */
static void append_membership(struct rk_buf *frame)
{
    struct membership membership = {
        .cluster = cluster, .election_timeout_ms = 1000, .is_joint = true};
    const struct member members[] = {
        {.id = 1,
         .incarnation = INCARNATION,
         .name = "n1",
         .peer_address = "a:1",
         .is_old_voter = true},
        {.id = 2, .name = "n2", .peer_address = "b:1", .is_voter = true, .is_old_voter = true},
    };

    ck_assert_int_eq(membership_add(&membership, &members[0]), RK_OK);
    ck_assert_int_eq(membership_add(&membership, &members[1]), RK_OK);
    membership_encode(&membership, frame);
}

/* A log of one entry, the configuration. */
static void log_write(void)
{
    const struct rk_frame_place place = {.term = LOG_TERM, .index = 1};
    struct log_store *store = store_open();
    struct rk_buf frame;

    rk_buf_init(&frame, RK_FRAME_SIZE_MAX);
    const size_t begin = rk_frame_begin(&frame, RAFT_ENTRY_CONFIG);
    append_membership(&frame);
    rk_frame_end(&frame, begin);
    (void)rk_frame_seal(frame.data, (uint32_t)frame.size, &place);
    const struct raft_entry entry = {.id = {.term = LOG_TERM, .index = 1},
                                     .type = RAFT_ENTRY_CONFIG,
                                     .frame = rk_buf_bytes(&frame)};
    const struct raft_write write = {.has_hard_state = true,
                                     .hard_state = {.term = LOG_TERM},
                                     .entries = &entry,
                                     .entries_count = 1};
    const struct raft_write *const writes[] = {&write};
    ck_assert_int_eq(log_store_write(store, writes, 1), RK_OK);
    rk_buf_done(&frame);
    log_store_close(store);
}

/* Records a vote in the high-water mark only, as if the log had lost it. */
static void mark_write(void)
{
    const struct raft_hard_state vote = {.term = VOTE_TERM, .vote = 2};
    struct high_water *water = NULL;
    bool is_new = false;

    ck_assert_int_eq(high_water_open(test_dir_path(dir, "high-water"), INCARNATION, &water, &is_new,
                                     message, sizeof(message)),
                     RK_OK);
    ck_assert_int_eq(high_water_vote(water, &vote), RK_OK);
    high_water_close(water);
}

START_TEST(node_is_alone_in_a_term_above_all_that_it_knows)
{
    struct membership membership;
    struct recovered recovered;
    char text[CLUSTER_ID_TEXT_SIZE];

    log_write();
    mark_write();
    cluster_id_format(cluster, text);
    const enum rk_status status = recover(dir, text, &recovered, message, sizeof(message));
    ck_assert_msg(status == RK_OK, "%s", message);
    ck_assert_uint_gt(recovered.entry.index, 10000000000);
    ck_assert_uint_eq(recovered.entry.term, VOTE_TERM + 1);

    struct log_store *store = store_open();
    ck_assert_uint_eq(store->hard_state.term, VOTE_TERM + 1);
    ck_assert_int_eq(membership_decode(store->snapshots[0].config, &membership), RK_OK);
    log_store_close(store);
    ck_assert(!cluster_id_equal(membership.cluster, cluster));
    ck_assert(!membership.is_joint);
    ck_assert_uint_eq(membership.members_count, 1);
    ck_assert_uint_eq(membership.members[0].id, 1);
    ck_assert(membership.members[0].is_voter);
    ck_assert(!membership.members[0].is_old_voter);
}
END_TEST

TEST_SUITE(recover)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, node_is_alone_in_a_term_above_all_that_it_knows);
}
