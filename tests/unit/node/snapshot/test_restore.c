/* Tests of snapshot/restore.c: the node that drives a restore, and the leader that admits its writes. */
#include "base/feature_levels.h"
#include "base/frame.h"
#include "base/le.h"
#include "node/common/command_frame.h"
#include "support/sm_commands.h"
#include "unit/node/snapshot/snapshot_support.h"

enum { RECORDS = 3, DIGEST = 77, INDEX = 40, ID = 7, IDLE_MS = 5000 };

struct restore_client {
    struct http_exchange exchange;
    struct client_restore restore;
    struct client_request request;
};

static struct restore_client client;
static struct client_list *parts; /* the submitted writes, which the test completes */

static void setup(void)
{
    open_node();
    fixture_lead();
    parts = &fixture.node->writes.waiting;
}

static void teardown(void)
{
    writes_stop(&fixture.node->writes);
    fixture_close();
}

/* -- driving a restore -- */

static void begin_for(struct restore_client *sender, bool has_spool)
{
    *sender = (struct restore_client){.request = {.kind = CLIENT_RESTORE,
                                                  .exchange = &sender->exchange,
                                                  .restore = &sender->restore}};
    if (has_spool) {
        ck_assert_int_eq(spool_open("/tmp", &sender->restore.spool), RK_OK);
    }
    restore_begin(&snaps->restore, &sender->request);
    completions_flush(&fixture.node->completions);
}

/* Returns the backup, which waits to be verified. */
static struct restore_source *begin(void)
{
    begin_for(&client, true);
    struct restore_source *source = snap_job(SNAP_CHECK)->restore;
    source->summary.restored_count = RECORDS;
    source->summary.restored_digest = DIGEST;
    return source;
}

static void begin_verified(void)
{
    (void)begin();
    finish_snap_job(SNAP_CHECK, RK_OK);
}

static void read_records(uint32_t count)
{
    uint8_t record[] = {2, 0, 0, 0, 0, 'r'};

    rk_le_put_u32(&record[1], 1);
    for (uint32_t i = 0; i < count; i++) {
        rk_buf_append(&snap_job(SNAP_RECORDS)->bytes, record, sizeof(record));
    }
    finish_snap_job(SNAP_RECORDS, RK_OK);
}

static struct sm_command first_part(void)
{
    struct sm_command command;

    ck_assert_ptr_nonnull(parts->first);
    ck_assert_int_eq(sm_command_decode(rk_frame_body(rk_buf_bytes(&parts->first->frame)), &command),
                     RK_OK);
    return command;
}

static void complete_part(enum rk_status status, bool is_accepted)
{
    struct client_request *part = client_list_pop(parts);

    part->result.accepted = is_accepted;
    part->result.index = INDEX;
    completions_add(&fixture.node->completions, part, status);
    completions_flush(&fixture.node->completions);
    /* The event loop must not sleep when the restore can continue. */
    ck_assert_uint_eq(restore_deadline_ms(&snaps->restore),
                      parts->count == 0 ? context->now_ms : UINT64_MAX);
    restore_turn(&snaps->restore);
}

static void apply_parts(uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        complete_part(RK_OK, true);
    }
}

static void apply_all_but_the_end(void)
{
    begin_verified();
    apply_parts(1);
    read_records(RECORDS);
    apply_parts(RECORDS);
}

static bool is_completed(void)
{
    completions_flush(&fixture.node->completions);
    return client.exchange.answers > 0;
}

static void expect_completed(enum rk_status status)
{
    ck_assert(is_completed());
    ck_assert_uint_eq(client.exchange.answers, 1);
    ck_assert_int_eq(client.request.status, status);
}

static void expect_finished(enum rk_status status)
{
    expect_completed(status);
    ck_assert_uint_eq(parts->count, 0);
    ck_assert(snaps->restore.progress.request == NULL && snaps->restore.progress.source == NULL);
}

START_TEST(each_group_of_records_is_sent_after_the_previous_one_is_applied)
{
    begin_verified();
    const struct sm_command first = first_part();
    ck_assert_int_eq(first.type, SM_COMMAND_RESTORE_BEGIN_N);
    ck_assert(first.restore.number == RECORDS && first.restore.digest == DIGEST);
    restore_turn(&snaps->restore);
    ck_assert_uint_eq(snap_jobs(SNAP_RECORDS), 0);
    apply_parts(1);
    read_records(2);
    apply_parts(1);
    ck_assert_uint_eq(snap_jobs(SNAP_RECORDS), 0);
    apply_parts(1);
    read_records(1);
    const struct sm_command last = first_part();
    ck_assert_int_eq(last.type, SM_COMMAND_RESTORE_RECORD);
    ck_assert(last.restore.number == RECORDS && last.restore.id == first.restore.id);
    apply_parts(1);
    ck_assert_int_eq(first_part().type, SM_COMMAND_RESTORE_END);
    ck_assert(!is_completed());
    parts->first->result.accepted = true;
    parts->first->result.index = INDEX + 1;
    completions_add(&fixture.node->completions, client_list_pop(parts), RK_OK);
    completions_flush(&fixture.node->completions);
    restore_turn(&snaps->restore);
    expect_finished(RK_OK);
    ck_assert_uint_eq(client.restore.index, INDEX + 1);
}
END_TEST

START_TEST(backup_above_the_level_of_the_cluster_is_not_sent)
{
    fixture_set_level(RK_FEATURE_LEVEL_MIN);
    begin()->summary.feature_level = RK_FEATURE_LEVEL_MAX;
    finish_snap_job(SNAP_CHECK, RK_OK);
    expect_finished(RK_BEHIND);
    ck_assert_ptr_nonnull(strstr(client.restore.why, "feature-level-max"));
}
END_TEST

START_TEST(corrupt_backup_is_not_sent)
{
    begin()->why = "it is truncated";
    finish_snap_job(SNAP_CHECK, RK_CORRUPT);
    expect_finished(RK_CORRUPT);
    ck_assert_str_eq(client.restore.why, "it is truncated");
}
END_TEST

/* This happens with an empty chunked body while no file descriptor is available. */
START_TEST(request_without_a_spool_file_fails)
{
    begin_for(&client, false);
    expect_finished(RK_IO);
    ck_assert_uint_eq(fixture.snap_jobs_count, 0);
}
END_TEST

START_TEST(concurrent_restore_is_rejected)
{
    static struct restore_client second;

    apply_all_but_the_end();
    begin_for(&second, true);
    ck_assert(second.exchange.answers == 1 && second.request.status == RK_RESTORING);
    ck_assert_ptr_nonnull(second.restore.spool); /* it still belongs to the request */
    spool_close(second.restore.spool);
    apply_parts(1);
    expect_finished(RK_OK);
}
END_TEST

START_TEST(first_failure_is_reported_after_all_writes_have_completed)
{
    begin_verified();
    apply_parts(1);
    read_records(2);
    complete_part(RK_OK, false); /* rejected by the state machine */
    ck_assert(!is_completed());
    complete_part(RK_BUSY, false);
    expect_finished(RK_CONFLICT);
}
END_TEST

START_TEST(unknown_outcome_before_the_end_is_a_conflict)
{
    begin_verified();
    complete_part(RK_UNKNOWN, false);
    expect_finished(RK_CONFLICT);
}
END_TEST

START_TEST(unknown_outcome_of_the_end_is_reported)
{
    apply_all_but_the_end();
    complete_part(RK_UNKNOWN, false);
    expect_finished(RK_UNKNOWN);
}
END_TEST

START_TEST(read_error_fails_the_restore)
{
    begin_verified();
    apply_parts(1);
    finish_snap_job(SNAP_RECORDS, RK_IO);
    expect_finished(RK_IO);
}
END_TEST

START_TEST(stop_before_the_end_reports_that_nothing_changed)
{
    begin_verified();
    restore_stop(&snaps->restore);
    restore_stop(&snaps->restore);
    expect_completed(RK_NO_LEADER);
}
END_TEST

START_TEST(stop_after_the_end_reports_an_unknown_outcome)
{
    apply_all_but_the_end();
    restore_stop(&snaps->restore);
    expect_completed(RK_UNKNOWN);
}
END_TEST

/* -- on the leader -- */

static enum rk_status propose(const struct sm_command *command)
{
    struct rk_buf frame = command_frame(command);
    const enum rk_status status =
        proposals_add(&fixture.node->proposals, &frame, (struct origin){.type = ORIGIN_NOBODY});

    proposals_flush(&fixture.node->proposals);
    rk_buf_done(&frame);
    return status;
}

static void propose_part(enum sm_command_type type)
{
    const struct sm_command command = {
        .type = type,
        .restore = {
            .id = ID, .number = 1, .record_type = type == SM_COMMAND_RESTORE_RECORD ? 2 : 0}};

    ck_assert_int_eq(propose(&command), RK_OK);
}

static enum rk_status propose_other(void)
{
    return propose(&(struct sm_command){.type = SM_COMMAND_KV_DELETE_PREFIX});
}

/* Returns the number of entries that the leader appends after that time. */
static uint64_t appended_after(uint64_t ms)
{
    const raft_index before = context->view.last.index;

    fixture_advance(ms);
    restore_turn(&snaps->restore);
    return context->view.last.index - before;
}

START_TEST(other_entries_are_rejected_during_a_restore)
{
    const struct membership membership = context->membership;

    ck_assert_int_eq(propose_other(), RK_OK);
    propose_part(SM_COMMAND_RESTORE_BEGIN);
    ck_assert_int_eq(propose_other(), RK_RESTORING);
    ck_assert_int_eq(proposals_add_membership(&fixture.node->proposals, &membership), RK_RESTORING);
    propose_part(SM_COMMAND_RESTORE_RECORD);
    ck_assert_int_eq(propose_other(), RK_RESTORING);
    propose_part(SM_COMMAND_RESTORE_END);
    ck_assert_int_eq(propose_other(), RK_OK);
}
END_TEST

START_TEST(abandoned_restore_is_ended)
{
    propose_part(SM_COMMAND_RESTORE_BEGIN);
    ck_assert_uint_eq(appended_after(IDLE_MS - 1), 0);
    propose_part(SM_COMMAND_RESTORE_RECORD);
    ck_assert_uint_eq(restore_deadline_ms(&snaps->restore), context->now_ms + IDLE_MS);
    ck_assert_uint_eq(appended_after(IDLE_MS - 1), 0);
    ck_assert_int_eq(propose_other(), RK_RESTORING);
    ck_assert_uint_eq(appended_after(1), 1);
    ck_assert_int_eq(propose_other(), RK_OK);
}
END_TEST

START_TEST(end_of_an_abandoned_restore_is_retried_after_another_timeout)
{
    propose_part(SM_COMMAND_RESTORE_BEGIN);
    fixture.node->log.is_nearly_full = true;
    ck_assert_uint_eq(appended_after(IDLE_MS), 0);
    fixture.node->log.is_nearly_full = false;
    ck_assert_uint_eq(appended_after(IDLE_MS - 1), 0);
    ck_assert_int_eq(propose_other(), RK_RESTORING);
    ck_assert_uint_eq(appended_after(1), 1);
}
END_TEST

TEST_SUITE(restore)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, each_group_of_records_is_sent_after_the_previous_one_is_applied);
    tcase_add_test(tcase, backup_above_the_level_of_the_cluster_is_not_sent);
    tcase_add_test(tcase, corrupt_backup_is_not_sent);
    tcase_add_test(tcase, request_without_a_spool_file_fails);
    tcase_add_test(tcase, concurrent_restore_is_rejected);
    tcase_add_test(tcase, first_failure_is_reported_after_all_writes_have_completed);
    tcase_add_test(tcase, unknown_outcome_before_the_end_is_a_conflict);
    tcase_add_test(tcase, unknown_outcome_of_the_end_is_reported);
    tcase_add_test(tcase, read_error_fails_the_restore);
    tcase_add_test(tcase, stop_before_the_end_reports_that_nothing_changed);
    tcase_add_test(tcase, stop_after_the_end_reports_an_unknown_outcome);
    tcase_add_test(tcase, other_entries_are_rejected_during_a_restore);
    tcase_add_test(tcase, abandoned_restore_is_ended);
    tcase_add_test(tcase, end_of_an_abandoned_restore_is_retried_after_another_timeout);
}
