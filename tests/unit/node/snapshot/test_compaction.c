/* Tests of snapshot/compaction.c: how far the log is compacted, and in which slices. */
#include "node/peer/messages.h"
#include "unit/node/snapshot/snapshot_support.h"

enum { LAST = 60, TRAILING = 10 };

static void setup(void)
{
    open_leader();
    compaction_open(&snaps->compaction, &(struct log_bounds){.base = {.index = 0}});
    apply_entries(LAST - 1);
    fixture.options.trailing_entries = TRAILING;
}

static void begin(void)
{
    write_snapshot();
    finish_recording();
    turn();
}

static void finish_slice(raft_index base, uint64_t took_us)
{
    struct disk_job *job = take_disk_job(DISK_COMPACT);

    job->base = (struct raft_entry_id){.term = 1, .index = base};
    job->base_chain = base + 1;
    job->took_us = took_us;
    compaction_done(&snaps->compaction, job);
    disk_job_free(job);
}

/* Otherwise a power failure could lose both the snapshot and the compacted entries. */
START_TEST(log_is_compacted_only_after_the_snapshot_is_recorded)
{
    write_snapshot();
    turn();
    ck_assert_uint_eq(context->view.base.index, 0);
    ck_assert_uint_eq(compaction_deadline_ms(&snaps->compaction), UINT64_MAX);
    finish_recording();
    ck_assert_uint_eq(snapshot_list_newest(&snaps->list)->ref.digest, FILE_DIGEST);
    ck_assert_uint_eq(context->view.base.index, LAST - TRAILING);
    turn();
    turn(); /* only one slice is submitted at a time */
    ck_assert_uint_eq(expect_disk_job(DISK_COMPACT)->last, LAST - TRAILING);
    finish_slice(30, 0);
    ck_assert_ptr_null(last_disk_job(DISK_COMPACT));
    ck_assert_uint_eq(fixture.node->log.base.id.index, 30);
    ck_assert_uint_eq(fixture.node->log.base.chain, 31);
}
END_TEST

START_TEST(log_shorter_than_the_trailing_entries_is_kept)
{
    fixture.options.trailing_entries = LAST + 1;
    begin();
    ck_assert_uint_eq(context->view.base.index, 0);
    ck_assert_uint_eq(context->view.snapshot.index, LAST);
}
END_TEST

/* Each entry has a quarter of the 64 MiB that trailing entries may take. */
START_TEST(retained_entries_are_limited_in_bytes)
{
    for (raft_index index = 1; index <= LAST; index++) {
        context->last_applied = index;
        node_log_applied(&fixture.node->log, 16 << 20);
    }
    begin();
    ck_assert_uint_eq(context->view.base.index, LAST - 4);
    ck_assert_uint_eq(compaction_lag_max(&snaps->env), 32);
}
END_TEST

START_TEST(tight_disk_keeps_no_trailing_entries)
{
    begin();
    fixture.node->log.space.is_tight = true;
    fixture_advance(COMPACTION_NOTIFY_MS);
    turn();
    ck_assert_uint_eq(context->view.base.index, LAST);
}
END_TEST

START_TEST(slow_slice_changes_neither_the_pause_nor_the_next_slice)
{
    begin();
    finish_slice(30, 500000);
    ck_assert_uint_eq(snapshots_deadline_ms(snaps), context->now_ms + COMPACTION_PAUSE_MS);
    fixture_advance(COMPACTION_PAUSE_MS - 1);
    turn();
    ck_assert_ptr_null(last_disk_job(DISK_COMPACT));
    fixture_advance(1);
    turn();
    ck_assert_uint_eq(expect_disk_job(DISK_COMPACT)->bytes_max, COMPACTION_SLICE_BYTES);
}
END_TEST

/* Returns the size of the next slice if the log gains `bytes` during the current one. */
static uint64_t size_after(uint64_t bytes)
{
    node_log_applied(&fixture.node->log, bytes);
    turn();
    finish_slice(fixture.node->log.base.id.index + 1, 0);
    fixture_advance(COMPACTION_PAUSE_MS);
    turn();
    return expect_disk_job(DISK_COMPACT)->bytes_max;
}

START_TEST(slice_deletes_more_than_the_log_gained_since_the_previous_one)
{
    node_log_applied(&fixture.node->log, 1 << 20);
    begin();
    ck_assert_uint_eq(expect_disk_job(DISK_COMPACT)->bytes_max, COMPACTION_SLICE_BYTES);
    ck_assert_uint_eq(size_after(10 << 20), COMPACTION_SLICE_BYTES + (20 << 20));
    ck_assert_uint_eq(size_after(0), COMPACTION_SLICE_BYTES);
}
END_TEST

START_TEST(slice_fits_into_the_free_space)
{
    begin();
    fixture.node->log.is_space_known = true;
    fixture.node->log.space.free_bytes = 4 << 20;
    ck_assert_uint_eq(size_after(10 << 20), 1 << 20);
}
END_TEST

static void acknowledge_from_n3(raft_index match)
{
    const struct wire_message acknowledgement = {
        .message = {.type = RAFT_APPEND_RESPONSE,
                    .from = fixture_peer("n3")->id,
                    .to = context->id,
                    .term = 1,
                    .append_response = {.accepted = true, .match = match, .sequence = 1}}};

    consensus_receive(&fixture.node->consensus, &acknowledgement, NULL);
}

START_TEST(compaction_resumes_when_a_lagging_peer_has_caught_up)
{
    acknowledge_from_n3(1);
    begin();
    ck_assert_uint_eq(context->view.base.index, 1);
    finish_slice(1, 0);
    ck_assert_uint_eq(snapshots_deadline_ms(snaps), context->now_ms + COMPACTION_NOTIFY_MS);
    acknowledge_from_n3(LAST);
    turn();
    ck_assert_uint_eq(context->view.base.index, 1);
    fixture_advance(COMPACTION_NOTIFY_MS);
    turn();
    ck_assert_uint_eq(expect_disk_job(DISK_COMPACT)->last, LAST - TRAILING);
}
END_TEST

/* A snapshot can be ahead of the applied index if it came from a leader too late to be installed. */
START_TEST(core_learns_of_a_snapshot_once_its_entries_are_applied)
{
    hold_snapshot(LAST + 1);
    turn();
    ck_assert_uint_eq(context->view.snapshot.index, 0);
    apply_entries(1);
    turn();
    ck_assert_uint_eq(context->view.snapshot.index, LAST + 1);
}
END_TEST

START_TEST(peer_may_lag_by_eight_snapshot_intervals)
{
    ck_assert_uint_ge(compaction_lag_max(&snaps->env), 200000);
    fixture.options.snapshot_entries = 1000000;
    ck_assert_uint_eq(compaction_lag_max(&snaps->env), 8000000 + TRAILING);
}
END_TEST

/* A probe can wait behind other appends until the log is compacted past it. There is then nothing to
 * read for it, not even from the following entry. */
START_TEST(append_that_precedes_the_compacted_log_is_given_up)
{
    struct node_log *log = &fixture.node->log;
    const struct raft_message probe = {
        .type = RAFT_APPEND_REQUEST,
        .to = fixture_peer("n3")->id,
        .term = 1,
        .append_request = {.previous = {.term = 1, .index = 3}, .entries_last = 3}};

    log->base.id = (struct raft_entry_id){.term = 1, .index = 5};
    tail_done(&log->tail);
    tail_init(&log->tail, log->base.id, 9);
    fixture_peer("n3")->appends.queue.count = 0;
    messages_send(&fixture.node->transport, &probe);
    ck_assert_uint_eq(fixture.jobs_count, 0);
    ck_assert(appends_give_up(&fixture_peer("n3")->appends));
}
END_TEST

TEST_SUITE(compaction)
{
    tcase_add_checked_fixture(tcase, setup, fixture_close);
    tcase_add_test(tcase, log_is_compacted_only_after_the_snapshot_is_recorded);
    tcase_add_test(tcase, log_shorter_than_the_trailing_entries_is_kept);
    tcase_add_test(tcase, retained_entries_are_limited_in_bytes);
    tcase_add_test(tcase, tight_disk_keeps_no_trailing_entries);
    tcase_add_test(tcase, slow_slice_changes_neither_the_pause_nor_the_next_slice);
    tcase_add_test(tcase, slice_deletes_more_than_the_log_gained_since_the_previous_one);
    tcase_add_test(tcase, slice_fits_into_the_free_space);
    tcase_add_test(tcase, compaction_resumes_when_a_lagging_peer_has_caught_up);
    tcase_add_test(tcase, core_learns_of_a_snapshot_once_its_entries_are_applied);
    tcase_add_test(tcase, peer_may_lag_by_eight_snapshot_intervals);
    tcase_add_test(tcase, append_that_precedes_the_compacted_log_is_given_up);
}
