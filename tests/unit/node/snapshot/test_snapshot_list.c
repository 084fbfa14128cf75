/* Tests of snapshot/list.c: recording of snapshots, and their retention. */
#include "unit/node/snapshot/snapshot_support.h"

enum { TRAILING = 100 };

static struct snapshot_list *list;

static void setup(void)
{
    open_leader();
    fixture.options.trailing_entries = TRAILING;
    list = &snaps->list;
}

static const struct disk_job *begin_add(raft_index index)
{
    const struct snap_info info = snapshot_at(index);

    snapshot_list_add(list, &info);
    return expect_disk_job(DISK_SNAPSHOT);
}

static void finish_add(void)
{
    struct disk_job *job = take_disk_job(DISK_SNAPSHOT);

    snapshot_list_added(list, job);
    disk_job_free(job);
}

static void add(raft_index index)
{
    (void)begin_add(index);
    finish_add();
}

static bool has(raft_index index)
{
    return snapshot_list_find(list, (struct raft_entry_id){.term = 1, .index = index}) != NULL;
}

static void start_sending(raft_index index)
{
    fixture_peer("n2")->sending =
        (struct node_sending){.is_active = true, .ref = snapshot_at(index).ref};
}

static bool report_missing(raft_index index)
{
    return snapshot_list_drop_missing(list,
                                      &(struct disk_job){.missing = {index}, .missing_count = 1});
}

START_TEST(snapshot_is_listed_once_it_is_recorded)
{
    ck_assert_ptr_null(snapshot_list_newest(list));
    ck_assert_uint_eq(snapshot_list_newest_index(list), 0);
    ck_assert_ptr_nonnull(begin_add(50));
    ck_assert(!has(50));
    finish_add();
    const struct snap_info *newest = snapshot_list_newest(list);
    ck_assert_uint_eq(newest->ref.id.index, 50);
    ck_assert_uint_eq(newest->ref.size, FILE_SIZE);
    ck_assert_uint_eq(newest->chain, 51);
    ck_assert_uint_eq(newest->membership.members_count, 3);
}
END_TEST

START_TEST(lookup_compares_the_term)
{
    hold_snapshot(50);
    ck_assert(has(50));
    ck_assert_ptr_null(snapshot_list_find(list, (struct raft_entry_id){.term = 2, .index = 50}));
}
END_TEST

START_TEST(previous_snapshot_is_retained_while_the_log_reaches_it)
{
    hold_snapshot(50);
    add(50 + TRAILING);
    ck_assert(has(50));
    add(50 + 2 * TRAILING + 1);
    ck_assert_uint_eq(list->count, 1);
}
END_TEST

/* Otherwise old snapshots could fill all slots, and the log would grow without bound. */
START_TEST(older_snapshots_within_the_trailing_entries_are_removed)
{
    for (uint32_t i = 1; i <= LOG_SNAPSHOTS_MAX; i++) {
        hold_snapshot(i);
    }
    add(LOG_SNAPSHOTS_MAX + 1);
    ck_assert_uint_eq(list->count, 2);
    ck_assert(has(LOG_SNAPSHOTS_MAX));
}
END_TEST

START_TEST(snapshot_that_is_being_sent_is_retained)
{
    hold_snapshot(10);
    hold_snapshot(50);
    start_sending(10);
    add(1000);
    ck_assert(has(10) && !has(50));
}
END_TEST

/* The later snapshots belong to a log that has diverged from the leader's. */
START_TEST(snapshots_after_the_added_one_are_removed)
{
    hold_snapshot(10);
    hold_snapshot(50);
    start_sending(50);
    add(40);
    ck_assert(!has(50));
    ck_assert_uint_eq(snapshot_list_newest_index(list), 40);
}
END_TEST

START_TEST(slot_is_free_unless_all_snapshots_are_retained)
{
    for (uint32_t i = 1; i < LOG_SNAPSHOTS_MAX; i++) {
        hold_snapshot(10);
    }
    start_sending(10);
    ck_assert(snapshot_list_has_slot(list, 60));
    hold_snapshot(50);
    ck_assert(!snapshot_list_has_slot(list, 60));
    ck_assert(snapshot_list_has_slot(list, 1000));
}
END_TEST

START_TEST(missing_snapshot_is_dropped_and_its_record_is_removed_by_the_next_add)
{
    hold_snapshot(10);
    hold_snapshot(50);
    ck_assert(report_missing(50));
    ck_assert(!report_missing(50));
    ck_assert(has(10) && !has(50));
    const struct disk_job *job = begin_add(60);
    ck_assert(job->forgotten_count == 1 && job->forgotten[0] == 50);
    ck_assert(!report_missing(10)); /* not while a snapshot is being recorded */
    finish_add();
    ck_assert_uint_eq(begin_add(70)->forgotten[0], 10);
}
END_TEST

START_TEST(records_that_were_unreadable_at_startup_are_removed_by_the_next_add)
{
    const struct log_store store = {.snapshots = {{.id = {.index = 10}}, {.id = {.index = 50}}},
                                    .snapshots_count = 2};

    snapshot_list_lose_all(list, &store);
    ck_assert_uint_eq(list->count, 0);
    ck_assert_uint_eq(begin_add(60)->forgotten_count, 2);
    finish_add();
    ck_assert_uint_eq(begin_add(70)->forgotten_count, 0);
}
END_TEST

static bool prunes(bool is_tight)
{
    snapshots_files_checked(snaps, &(struct disk_job){.space.is_tight = is_tight});
    if (last_disk_job(DISK_SNAPSHOT) == NULL) {
        return false;
    }
    finish_add();
    return true;
}

START_TEST(tight_disk_keeps_only_the_newest_snapshot_and_those_being_sent)
{
    hold_snapshot(10);
    hold_snapshot(50);
    hold_snapshot(60);
    start_sending(10);
    ck_assert(!prunes(true)); /* the newest is not installed */
    context->last_applied = 60;
    ck_assert(!prunes(false));
    ck_assert(prunes(true) && has(10) && !has(50) && has(60));
    ck_assert(!prunes(true));
    fixture_peer("n2")->sending.is_active = false;
    ck_assert(prunes(true) && !has(10) && has(60));
    ck_assert(!prunes(true));
}
END_TEST

TEST_SUITE(snapshot_list)
{
    tcase_add_checked_fixture(tcase, setup, fixture_close);
    tcase_add_test(tcase, snapshot_is_listed_once_it_is_recorded);
    tcase_add_test(tcase, lookup_compares_the_term);
    tcase_add_test(tcase, previous_snapshot_is_retained_while_the_log_reaches_it);
    tcase_add_test(tcase, older_snapshots_within_the_trailing_entries_are_removed);
    tcase_add_test(tcase, snapshot_that_is_being_sent_is_retained);
    tcase_add_test(tcase, snapshots_after_the_added_one_are_removed);
    tcase_add_test(tcase, tight_disk_keeps_only_the_newest_snapshot_and_those_being_sent);
    tcase_add_test(tcase, slot_is_free_unless_all_snapshots_are_retained);
    tcase_add_test(tcase, missing_snapshot_is_dropped_and_its_record_is_removed_by_the_next_add);
    tcase_add_test(tcase, records_that_were_unreadable_at_startup_are_removed_by_the_next_add);
}
