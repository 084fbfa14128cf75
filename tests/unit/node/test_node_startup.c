/* Tests of which snapshot a node loads at startup, and which others it keeps. */
#include <check.h>
#include <string.h>

#include "storage/log_store_mem.h"
#include "support/run.h"
#include "unit/node/node_fixture.h"

enum { LOST_INDEX = 50, TIME_MS = 70000 };

static struct membership membership;

/* A new data directory, like the one that bootstrapped the cluster. */
static void set_up(void)
{
    fixture_open();
    fixture_lead();
    membership = fixture.node->context.membership;
    fixture_close();
    fixture_open();
}

/* Records a snapshot that replaces the log and has no file. */
static struct log_store *store_of_a_lost_snapshot(void)
{
    const struct log_store_mem_options options = {.node_name = "n1", .incarnation = 1};
    struct log_store *store = log_store_mem_new(&options);
    const struct log_snapshot noted = {
        .id = {.term = 2, .index = LOST_INDEX}, .config = {(const uint8_t *)"c", 1}, .size = 1};
    const struct raft_snapshot snapshot = {.id = noted.id};
    const struct raft_write write = {
        .has_hard_state = true, .hard_state = {.term = 2}, .snapshot = &snapshot};
    const struct raft_write *const writes[] = {&write};

    ck_assert_int_eq(log_store_add_snapshot(store, &noted), RK_OK);
    ck_assert_int_eq(log_store_write(store, writes, 1), RK_OK);
    return store;
}

/* The second start must report the corruption too, and must not mistake a log that begins in the
 * middle for a complete one. */
START_TEST(log_without_its_snapshot_is_refused_at_every_start)
{
    char message[256] = "";
    const struct node_start_options start = {.options = &fixture.options,
                                             .store = store_of_a_lost_snapshot(),
                                             .snaps = snap_store_mem_new()};

    for (uint32_t i = 0; i < 2; i++) {
        ck_assert_int_eq(node_startup(fixture.node, &start, message, sizeof(message)), RK_CORRUPT);
        ck_assert_ptr_nonnull(strstr(message, "the log begins after entry 50"));
    }
    snap_store_close(start.snaps);
    log_store_close(start.store);
}
END_TEST

/* Writes a snapshot at `index` to `snaps`, and records it. */
static void make_one(struct snap_store *snaps, struct log_store *store, raft_index index)
{
    const struct snap_info info = {
        .ref = {.id = {.term = 1, .index = index}}, .chain = index, .membership = membership};

    fixture_store_snapshot(snaps, store, &info, TIME_MS);
}

/* The node has run in term 1, and its log is empty. */
static struct node_start_options start_again(void)
{
    const struct log_store_mem_options options = {.node_name = "n1",
                                                  .incarnation = fixture_incarnation("n1")};
    const struct raft_write write = {.has_hard_state = true, .hard_state = {.term = 1}};
    const struct raft_write *const writes[] = {&write};
    struct log_store *store = log_store_mem_new(&options);

    ck_assert_int_eq(log_store_write(store, writes, 1), RK_OK);
    tail_done(&fixture.node->log.tail);
    return (struct node_start_options){
        .options = &fixture.options, .store = store, .snaps = snap_store_mem_new()};
}

/* The newest snapshot may turn out to be corrupt at a later start. */
START_TEST(previous_snapshot_is_kept_while_the_log_reaches_back_to_it)
{
    const struct node_start_options start = start_again();
    char message[256] = "";
    struct snap_ref found;

    make_one(start.snaps, start.store, 4);
    make_one(start.snaps, start.store, 7);
    ck_assert_int_eq(node_startup(fixture.node, &start, message, sizeof(message)), RK_OK);
    ck_assert_uint_eq(fixture.node->context.last_applied, 7);
    ck_assert_uint_eq(fixture.node->snaps.list.count, 2);
    ck_assert_uint_eq(start.store->snapshots_count, 2);
    ck_assert_int_eq(snap_store_load(start.snaps, (struct raft_entry_id){1, 4}, NULL, NULL, &found),
                     RK_OK);
    snap_store_close(start.snaps);
    log_store_close(start.store);
}
END_TEST

/* Sessions and locks expire by cluster time, so it must not restart when the log is empty. */
START_TEST(cluster_time_comes_back_from_a_snapshot_that_holds_the_whole_log)
{
    const struct node_start_options start = start_again();
    char message[256] = "";

    make_one(start.snaps, start.store, 4);
    ck_assert_int_eq(node_startup(fixture.node, &start, message, sizeof(message)), RK_OK);
    ck_assert_uint_eq(cluster_time_ms(&fixture.node->log.time, fixture.node->context.now_ms + 3),
                      TIME_MS + 3);
    snap_store_close(start.snaps);
    log_store_close(start.store);
}
END_TEST

TEST_SUITE(node_startup)
{
    tcase_add_checked_fixture(tcase, set_up, fixture_close);
    tcase_add_test(tcase, log_without_its_snapshot_is_refused_at_every_start);
    tcase_add_test(tcase, previous_snapshot_is_kept_while_the_log_reaches_back_to_it);
    tcase_add_test(tcase, cluster_time_comes_back_from_a_snapshot_that_holds_the_whole_log);
}
