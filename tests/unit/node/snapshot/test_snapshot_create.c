/* Tests of snapshot/create.c: when a snapshot is taken, and what happens to the result. */
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "unit/node/snapshot/snapshot_support.h"

static bool starts_snapshot(void)
{
    turn();
    return snap_jobs(SNAP_TAKE) > 0;
}

START_TEST(snapshot_covers_the_applied_entries)
{
    turn();
    turn(); /* only one is taken at a time */
    const struct snap_job *job = snap_job(SNAP_TAKE);
    ck_assert_uint_eq(job->info.ref.id.index, 1);
    ck_assert_uint_eq(job->info.ref.id.term, 1);
    ck_assert_uint_eq(job->info.config_index, 1);
    ck_assert_uint_eq(job->info.membership.members_count, 3);
    ck_assert_uint_eq(job->root.last_applied, 1);
    ck_assert(job->info.chain != 0 && job->info.chain == context->applied_chain);
    ck_assert_uint_eq(snapshots_pinned_version(snaps), job->root.version);
}
END_TEST

START_TEST(snapshot_is_due_after_snapshot_entries)
{
    fixture.options.snapshot_entries = 3;
    hold_snapshot(1);
    apply_entries(2);
    ck_assert(!starts_snapshot());
    apply_entries(1);
    ck_assert(starts_snapshot());
}
END_TEST

START_TEST(default_interval_grows_with_the_snapshot)
{
    enum { SIZE = 1 << 20 };
    static const struct {
        uint32_t entries_count;
        uint64_t bytes;
        bool is_due;
    } cases[] = {
        {99999, 8 * SIZE, false}, {100000, 4 * SIZE, true}, {100000, 4 * SIZE - 1, false},
        {399999, SIZE, false},    {400000, SIZE, true},
    };

    fixture.options.snapshot_entries = 0;
    hold_snapshot(1);
    snaps->list.items[0].ref.size = SIZE;
    context->last_applied = context->published_index = 1 + cases[_i].entries_count;
    snaps->create.applied_bytes = cases[_i].bytes;
    ck_assert(starts_snapshot() == cases[_i].is_due);
}
END_TEST

/* The threshold is 256 MiB, or the size of the newest snapshot if that is larger. */
START_TEST(snapshot_is_due_after_many_bytes)
{
    const uint64_t before = snaps->create.applied_bytes;

    fixture.options.snapshot_entries = 100;
    hold_snapshot(1);
    snaps->list.items[0].ref.size = _i == 0 ? 1 : (256 << 20) + 1;
    apply_entries(1);
    ck_assert_uint_gt(snaps->create.applied_bytes, before);
    snaps->create.applied_bytes = (256 << 20) + (uint64_t)_i - 1;
    ck_assert(!starts_snapshot());
    snaps->create.applied_bytes++;
    ck_assert(starts_snapshot());
    ck_assert_uint_eq(snaps->create.applied_bytes, 0);
}
END_TEST

START_TEST(requested_snapshot_is_taken_once_when_the_newest_is_out_of_date)
{
    fixture.options.snapshot_entries = 100;
    hold_snapshot(1);
    node_take_snapshot(fixture.node);
    ck_assert(!starts_snapshot());
    apply_entries(1);
    write_snapshot();
    finish_recording();
    apply_entries(1);
    ck_assert(!starts_snapshot());
}
END_TEST

START_TEST(missing_file_triggers_a_snapshot)
{
    fixture.options.snapshot_entries = 100;
    hold_snapshot(1);
    snapshots_files_checked(snaps, &(struct disk_job){.missing = {1}, .missing_count = 1});
    ck_assert(starts_snapshot());
}
END_TEST

/* A lagging node may have two later configurations in its log, and neither belongs to the state that it
 * would write. */
START_TEST(no_snapshot_without_the_applied_configuration)
{
    fixture.node->identity.before_index = 2;
    context->membership_index = 3;
    ck_assert(!starts_snapshot());
}
END_TEST

START_TEST(no_snapshot_of_an_unpublished_state)
{
    context->published_index = 0;
    ck_assert(!starts_snapshot());
}
END_TEST

START_TEST(no_snapshot_on_a_node_that_is_not_a_member)
{
    context->standing = STANDING_REFUSED;
    ck_assert(!starts_snapshot());
}
END_TEST

START_TEST(no_snapshot_while_another_is_being_recorded)
{
    write_snapshot();
    ck_assert(!starts_snapshot());
}
END_TEST

START_TEST(no_snapshot_without_a_slot)
{
    apply_entries(LOG_SNAPSHOTS_MAX);
    fill_slots();
    ck_assert(!starts_snapshot());
}
END_TEST

START_TEST(snapshot_that_has_lost_its_slot_is_deleted)
{
    apply_entries(LOG_SNAPSHOTS_MAX);
    turn();
    fill_slots();
    finish_snap_job(SNAP_TAKE, RK_OK);
    ck_assert_ptr_null(last_disk_job(DISK_SNAPSHOT));
    ck_assert_uint_eq(snap_job(SNAP_RETAIN)->ids_count, LOG_SNAPSHOTS_MAX);
}
END_TEST

START_TEST(snapshot_is_retried_after_the_disk_was_full)
{
    turn();
    finish_snap_job(SNAP_TAKE, RK_FULL);
    ck_assert_ptr_null(last_disk_job(DISK_SNAPSHOT));
    fixture_advance(SNAPSHOT_CREATE_RETRY_MS - 1);
    ck_assert(!starts_snapshot());
    fixture_advance(1);
    ck_assert(starts_snapshot());
}
END_TEST

static void fail_fatally(enum rk_status status)
{
    fixture.is_end_expected = true;
    fixture.end_status = status;
    finish_snap_job(SNAP_TAKE, status);
}

START_TEST(io_error_is_fatal)
{
    turn();
    fail_fatally(RK_IO);
}
END_TEST

START_TEST(corrupt_memory_is_reported_and_fatal)
{
    FILE *log = tmpfile();
    char text[4096] = "";
    int status = 0;

    turn();
    snap_job(SNAP_TAKE)->offset = 77;
    const pid_t child = fork();
    if (child == 0) {
        (void)dup2(fileno(log), STDERR_FILENO);
        fail_fatally(RK_DIFFERS);
        _exit(0);
    }
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert_int_eq(WEXITSTATUS(status), FIXTURE_ENDED);
    ck_assert_int_gt(pread(fileno(log), text, sizeof(text) - 1, 0), 0);
    ck_assert_ptr_nonnull(strstr(text, "memory_damaged modify_index=77"));
    ck_assert_int_eq(fclose(log), 0);
}
END_TEST

TEST_SUITE(snapshot_create)
{
    tcase_add_checked_fixture(tcase, open_leader, fixture_close);
    tcase_add_test(tcase, snapshot_covers_the_applied_entries);
    tcase_add_test(tcase, snapshot_is_due_after_snapshot_entries);
    tcase_add_loop_test(tcase, default_interval_grows_with_the_snapshot, 0, 5);
    tcase_add_loop_test(tcase, snapshot_is_due_after_many_bytes, 0, 2);
    tcase_add_test(tcase, requested_snapshot_is_taken_once_when_the_newest_is_out_of_date);
    tcase_add_test(tcase, missing_file_triggers_a_snapshot);
    tcase_add_test(tcase, no_snapshot_without_the_applied_configuration);
    tcase_add_test(tcase, no_snapshot_of_an_unpublished_state);
    tcase_add_test(tcase, no_snapshot_on_a_node_that_is_not_a_member);
    tcase_add_test(tcase, no_snapshot_while_another_is_being_recorded);
    tcase_add_test(tcase, no_snapshot_without_a_slot);
    tcase_add_test(tcase, snapshot_that_has_lost_its_slot_is_deleted);
    tcase_add_test(tcase, snapshot_is_retried_after_the_disk_was_full);
    tcase_add_exit_test(tcase, io_error_is_fatal, FIXTURE_ENDED);
    tcase_add_test(tcase, corrupt_memory_is_reported_and_fatal);
}
