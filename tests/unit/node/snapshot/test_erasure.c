/* Tests of snapshot/erasure.c: the steps that remove forgotten values from a node's files. */
#include "encryption/keyring.h"
#include "node/peer/messages.h"
#include "unit/node/snapshot/snapshot_support.h"

enum { LAST = 20 };

static void measure_space(bool is_nearly_full)
{
    node_log_space_measured(&fixture.node->log,
                            &(struct disk_job){.space.is_nearly_full = is_nearly_full});
}

static void setup(void)
{
    open_leader();
    measure_space(false);
    compaction_open(&snaps->compaction, &(struct log_bounds){.base = {.index = 0}});
    fixture.options.snapshot_entries = 1000;
    fixture.options.trailing_entries = 1000;
    apply_entries(LAST - 1);
    hold_snapshot(1);
}

static void finish_job(struct disk_job *job)
{
    erasure_job_done(&snaps->erasure, job);
    node_log_finish(&fixture.node->log, job);
}

static void expect_mark(bool is_erasing)
{
    struct disk_job *job = take_disk_job(DISK_MARK_ERASING);

    ck_assert(job->is_erasing == is_erasing);
    finish_job(job);
}

static void finish_scrub(enum log_scrub result)
{
    turn();
    struct disk_job *job = take_disk_job(DISK_SCRUB);
    job->scrub = result;
    finish_job(job);
}

static void request(void)
{
    erasure_request(&snaps->erasure);
    expect_mark(true);
}

static void take_snapshot(void)
{
    write_snapshot();
    finish_recording();
    ck_assert_uint_eq(snaps->list.count, 1);
}

static void finish_compaction(raft_index base)
{
    turn();
    struct disk_job *job = take_disk_job(DISK_COMPACT);
    ck_assert_uint_eq(job->last, base);
    job->base = (struct raft_entry_id){.term = 1, .index = base};
    compaction_done(&snaps->compaction, job);
    node_log_finish(&fixture.node->log, job);
}

START_TEST(mark_is_removed_only_after_all_steps)
{
    request();
    finish_scrub(LOG_SCRUB_MORE);
    finish_scrub(LOG_SCRUB_REWRITTEN);
    take_snapshot();
    finish_compaction(LAST);
    finish_scrub(LOG_SCRUB_MORE);
    ck_assert_ptr_null(last_disk_job(DISK_MARK_ERASING));
    finish_scrub(LOG_SCRUB_DONE);
    expect_mark(false);
    ck_assert(!snaps->list.keeps_only_newest && snaps->compaction.urgency == COMPACTION_ROUTINE);
}
END_TEST

START_TEST(change_of_key_does_not_wait_for_the_last_of_consecutive_rounds)
{
    request();
    finish_scrub(LOG_SCRUB_REWRITTEN);
    take_snapshot();
    finish_compaction(LAST);
    finish_scrub(LOG_SCRUB_MORE);
    erasure_request(&snaps->erasure);
    if (_i == 0) { /* a change is due */
        keyring_set_stored(&(struct stored_keys){.count = 1, .ids = {{.number = 1}}});
    } else { /* this round completes one */
        snaps->erasure.changes_key = true;
    }
    finish_scrub(LOG_SCRUB_DONE);
    expect_mark(true);
}
END_TEST

START_TEST(scrubbing_waits_until_the_disk_is_known_to_have_room)
{
    request();
    if (_i == 0) {
        fixture.node->log.is_space_known = false;
    } else {
        measure_space(true);
    }
    turn();
    ck_assert_ptr_null(last_disk_job(DISK_SCRUB));
    ck_assert_uint_eq(erasure_deadline_ms(&snaps->erasure), UINT64_MAX);
    measure_space(false);
    finish_scrub(LOG_SCRUB_REWRITTEN);
}
END_TEST

START_TEST(entries_on_reused_pages_are_compacted_too)
{
    request();
    finish_scrub(LOG_SCRUB_MORE);
    apply_entries(3);
    finish_scrub(LOG_SCRUB_DONE);
    take_snapshot();
    finish_compaction(LAST + 3);
}
END_TEST

START_TEST(request_during_a_round_keeps_the_mark_for_a_later_round)
{
    request();
    finish_scrub(LOG_SCRUB_REWRITTEN);
    take_snapshot();
    finish_compaction(LAST);
    apply_entries(1);
    erasure_request(&snaps->erasure);
    finish_scrub(LOG_SCRUB_REWRITTEN);
    turn();
    ck_assert(last_disk_job(DISK_MARK_ERASING) == NULL && last_disk_job(DISK_SCRUB) == NULL);
    fixture_advance(ERASURE_INTERVAL_MS);
    finish_scrub(LOG_SCRUB_REWRITTEN);
    take_snapshot();
    finish_compaction(LAST + 1);
}
END_TEST

START_TEST(restart_waits_until_the_whole_log_is_applied)
{
    const struct log_store store = {.is_erasing = true, .bounds.last.index = LAST + 1};

    (void)proposals_add_own(&fixture.node->proposals,
                            &(struct sm_command){.type = SM_COMMAND_KV_DELETE_PREFIX});
    erasure_open(&snaps->erasure, &store);
    finish_scrub(LOG_SCRUB_REWRITTEN);
    turn();
    ck_assert_uint_eq(snap_jobs(SNAP_TAKE), 0);
    apply_entries(1);
    take_snapshot();
    finish_compaction(LAST + 1);
}
END_TEST

START_TEST(lagging_peer_delays_the_compaction_only_for_a_while)
{
    const struct wire_message acknowledgement = {
        .message = {.type = RAFT_APPEND_RESPONSE,
                    .from = fixture_peer("n3")->id,
                    .to = context->id,
                    .term = 1,
                    .append_response = {.accepted = true, .match = 1, .sequence = 1}}};

    consensus_receive(&fixture.node->consensus, &acknowledgement, NULL);
    request();
    finish_scrub(LOG_SCRUB_REWRITTEN);
    take_snapshot();
    finish_compaction(1);
    fixture_advance(ERASURE_PEER_WAIT_MS);
    finish_compaction(LAST);
}
END_TEST

START_TEST(transfer_of_an_old_snapshot_delays_the_new_one_only_for_a_while)
{
    fixture.node->peers.items[_i].sending = (struct node_sending){
        .is_active = true, .is_asked = true, .is_busy = true, .ref = snaps->list.items[0].ref};
    request();
    finish_scrub(LOG_SCRUB_REWRITTEN);
    turn();
    ck_assert_uint_eq(snap_jobs(SNAP_TAKE), 0);
    fixture_advance(ERASURE_PEER_WAIT_MS);
    take_snapshot();
}
END_TEST

START_TEST(partial_file_of_an_abandoned_transfer_is_deleted)
{
    snaps->receiving.state = RECEIVING_CHUNKS;
    snaps->receiving.ref = snapshot_at(LAST - 1).ref;
    request();
    finish_scrub(LOG_SCRUB_REWRITTEN);
    take_snapshot();
    ck_assert(snap_job(SNAP_RETAIN)->drops_received);
}
END_TEST

START_TEST(forget_is_recognized_inside_its_wrappers)
{
    struct sm_command command = {.type = SM_COMMAND_KV_FORGET, .forget.is_prefix = true};
    struct rk_buf inner;
    struct rk_buf body;

    rk_buf_init(&inner, BODY_MAX);
    rk_buf_init(&body, BODY_MAX);
    if (_i == 1) {
        sm_command_encode(&command, &inner);
        command = (struct sm_command){.type = SM_COMMAND_ONCE,
                                      .once = {.token = {.data = inner.data, .size = 1},
                                               .window_ms = 1000,
                                               .command = rk_buf_bytes(&inner)}};
    }
    sm_command_encode(&(struct sm_command){.type = SM_COMMAND_ANNOTATED}, &body);
    sm_command_encode(&command, &body);
    ck_assert(!snaps->erasure.is_requested);
    snapshots_applied(snaps,
                      &(struct rk_frame){.type = RAFT_ENTRY_COMMAND, .body = rk_buf_bytes(&body)});
    expect_mark(true);
    rk_buf_done(&body);
    rk_buf_done(&inner);
}
END_TEST

TEST_SUITE(node_erasure)
{
    tcase_add_checked_fixture(tcase, setup, fixture_close);
    tcase_add_loop_test(tcase, change_of_key_does_not_wait_for_the_last_of_consecutive_rounds, 0,
                        2);
    tcase_add_test(tcase, mark_is_removed_only_after_all_steps);
    tcase_add_loop_test(tcase, scrubbing_waits_until_the_disk_is_known_to_have_room, 0, 2);
    tcase_add_test(tcase, entries_on_reused_pages_are_compacted_too);
    tcase_add_test(tcase, request_during_a_round_keeps_the_mark_for_a_later_round);
    tcase_add_test(tcase, restart_waits_until_the_whole_log_is_applied);
    tcase_add_test(tcase, lagging_peer_delays_the_compaction_only_for_a_while);
    tcase_add_loop_test(tcase, transfer_of_an_old_snapshot_delays_the_new_one_only_for_a_while, 0,
                        2);
    tcase_add_test(tcase, partial_file_of_an_abandoned_transfer_is_deleted);
    tcase_add_loop_test(tcase, forget_is_recognized_inside_its_wrappers, 0, 2);
}
