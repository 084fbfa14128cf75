/* A restore, as the node that was sent the backup drives it: the worker, the log and the client are played. */
#include "node/snapshot/restore_drive.h"

#include <check.h>
#include <string.h>

#include "base/le.h"
#include "support/run.h"

enum { RECORDS = 3, PARTS_MAX = 8, INDEX = 40, UNPACKED_MAX = 1 << 20 };

static struct restore_drive drive;
static struct rk_prng prng;
static struct client_restore restore;
static struct client_request request;
static uint32_t answers;
static enum rk_status answer;
static enum snap_job_type job; /* that the worker has; 0: none */
static struct restore_source *source;
static struct sm_command parts[PARTS_MAX]; /* that were sent */
static uint32_t parts_count;

void node_complete(struct node *node, struct client_request *completed, enum rk_status status)
{
    ck_assert_ptr_null(node);
    ck_assert_ptr_nonnull(completed->restore);
    answers++;
    answer = status;
}

void node_restore_work(struct node *node, enum snap_job_type type, struct restore_source *of)
{
    ck_assert_ptr_null(node);
    ck_assert_int_eq(job, 0);
    job = type;
    source = of;
}

void node_restore_send(struct node *node, const struct sm_command *part)
{
    ck_assert_ptr_null(node);
    ck_assert_uint_lt(parts_count, PARTS_MAX);
    parts[parts_count] = *part;
    parts_count++;
}

static struct client_request request_of(struct client_restore *of)
{
    ck_assert_int_eq(spool_open("/tmp", &of->spool), RK_OK);
    return (struct client_request){.kind = CLIENT_RESTORE, .restore = of};
}

static void setup(void)
{
    drive = (struct restore_drive){.request = NULL};
    rk_prng_seed(&prng, 1);
    request = request_of(&restore);
    restore_drive_begin(&drive, &request, UNPACKED_MAX, NULL);
}

static void teardown(void)
{
    restore_source_free(drive.source);
}

static void turn(void)
{
    restore_drive_turn(&drive, NULL);
}

/* The backup is whole, and has RECORDS of them. */
static void check(enum rk_status status)
{
    ck_assert_int_eq(job, SNAP_CHECK);
    job = 0;
    source->summary.restored_count = RECORDS;
    source->summary.restored_digest = 77;
    restore_drive_checked(&drive, status, &prng, NULL);
}

/* The worker has read the next records, so many. */
static void read_records(uint32_t count, enum rk_status status)
{
    struct snap_job done = {.status = status};

    ck_assert_int_eq(job, SNAP_RECORDS);
    job = 0;
    rk_buf_init(&done.bytes, 4096);
    for (uint32_t i = 0; i < count; i++) {
        uint8_t record[] = {2, 0, 0, 0, 0, 'r'};
        rk_le_put_u32(&record[1], 1);
        rk_buf_append(&done.bytes, record, sizeof(record));
    }
    restore_drive_read(&drive, &done, NULL);
    rk_buf_done(&done.bytes);
}

static void apply_parts(uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        restore_drive_answered(&drive, RK_OK, INDEX + parts_count);
    }
    turn();
}

/* All but the end is applied. */
static void send_all(void)
{
    check(RK_OK);
    apply_parts(1);
    read_records(RECORDS, RK_OK);
    apply_parts(RECORDS);
}

static void check_ended(enum rk_status status)
{
    ck_assert_uint_eq(answers, 1);
    ck_assert_int_eq(answer, status);
    ck_assert_ptr_null(drive.request);
    ck_assert_ptr_null(drive.source);
}

START_TEST(backup_is_sent_piece_by_piece_each_once_the_one_before_is_applied)
{
    ck_assert_uint_eq(parts_count, 0);
    check(RK_OK);
    ck_assert_uint_eq(parts_count, 1);
    ck_assert_int_eq(parts[0].type, SM_COMMAND_RESTORE_BEGIN);
    ck_assert_uint_eq(parts[0].restore.number, RECORDS);
    ck_assert_uint_eq(parts[0].restore.digest, 77);
    turn();
    ck_assert_int_eq(job, 0); /* nothing is read before it is applied */
    apply_parts(1);
    read_records(2, RK_OK);
    ck_assert_uint_eq(parts_count, 3);
    apply_parts(1);
    ck_assert_int_eq(job, 0);
    apply_parts(1);
    read_records(1, RK_OK);
    ck_assert_int_eq(parts[3].type, SM_COMMAND_RESTORE_RECORD);
    ck_assert_uint_eq(parts[3].restore.number, RECORDS);
    ck_assert_uint_eq(parts[3].restore.id, parts[0].restore.id);
    apply_parts(1);
    ck_assert_uint_eq(parts_count, 5);
    ck_assert_int_eq(parts[4].type, SM_COMMAND_RESTORE_END);
    ck_assert_uint_eq(answers, 0);
    apply_parts(1);
    check_ended(RK_OK);
    ck_assert_uint_eq(restore.index, INDEX + 5);
}
END_TEST

/* A member that does not know services refuses it, and not the first record of one. */
START_TEST(backup_with_services_begins_with_a_command_that_says_so)
{
    source->summary.has_registry = true;
    check(RK_OK);
    ck_assert_int_eq(parts[0].type, SM_COMMAND_RESTORE_BEGIN_REGISTRY);
}
END_TEST

START_TEST(nothing_is_sent_of_a_backup_that_is_not_whole)
{
    source->why = "its end is missing";
    check(RK_CORRUPT);
    check_ended(RK_CORRUPT);
    ck_assert_str_eq(restore.why, "its end is missing");
    ck_assert_uint_eq(parts_count, 0);
}
END_TEST

START_TEST(second_restore_is_refused_and_does_not_disturb_the_first)
{
    struct client_restore other = {.spool = NULL};
    struct client_request second = request_of(&other);

    restore_drive_begin(&drive, &second, UNPACKED_MAX, NULL);
    ck_assert_uint_eq(answers, 1);
    ck_assert_int_eq(answer, RK_RESTORING);
    ck_assert_ptr_nonnull(other.spool); /* still its owner's */
    spool_close(other.spool);
    send_all();
    apply_parts(1);
    ck_assert_int_eq(answer, RK_OK);
}
END_TEST

/* The others are under way: nothing more is sent, and the client hears when all are over. */
START_TEST(part_that_fails_ends_the_restore_once_the_others_are_answered)
{
    check(RK_OK);
    apply_parts(1);
    read_records(2, RK_OK);
    restore_drive_answered(&drive, RK_CONFLICT, 0);
    turn();
    ck_assert_uint_eq(answers, 0);
    restore_drive_answered(&drive, RK_BUSY, 0);
    turn();
    check_ended(RK_CONFLICT);
    ck_assert_uint_eq(parts_count, 3);
}
END_TEST

/* Without its end nothing has happened. */
START_TEST(unknown_fate_of_a_part_is_a_restore_that_was_not_done)
{
    check(RK_OK);
    restore_drive_answered(&drive, RK_UNKNOWN, 0);
    turn();
    check_ended(RK_CONFLICT);
}
END_TEST

START_TEST(unknown_fate_of_the_end_is_that_of_the_restore)
{
    send_all();
    restore_drive_answered(&drive, RK_UNKNOWN, 0);
    turn();
    check_ended(RK_UNKNOWN);
}
END_TEST

START_TEST(backup_that_cannot_be_read_again_ends_the_restore)
{
    check(RK_OK);
    apply_parts(1);
    read_records(0, RK_IO);
    check_ended(RK_IO);
}
END_TEST

START_TEST(client_of_a_node_that_stops_hears_whether_it_may_have_happened)
{
    check(RK_OK);
    restore_drive_stop(&drive, NULL);
    ck_assert_int_eq(answer, RK_NO_LEADER);
    restore_drive_stop(&drive, NULL);
    ck_assert_uint_eq(answers, 1);
}
END_TEST

START_TEST(stop_after_the_end_was_sent_leaves_it_open)
{
    send_all();
    restore_drive_stop(&drive, NULL);
    ck_assert_int_eq(answer, RK_UNKNOWN);
}
END_TEST

TEST_SUITE(restore_drive)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, backup_is_sent_piece_by_piece_each_once_the_one_before_is_applied);
    tcase_add_test(tcase, backup_with_services_begins_with_a_command_that_says_so);
    tcase_add_test(tcase, nothing_is_sent_of_a_backup_that_is_not_whole);
    tcase_add_test(tcase, second_restore_is_refused_and_does_not_disturb_the_first);
    tcase_add_test(tcase, part_that_fails_ends_the_restore_once_the_others_are_answered);
    tcase_add_test(tcase, unknown_fate_of_a_part_is_a_restore_that_was_not_done);
    tcase_add_test(tcase, unknown_fate_of_the_end_is_that_of_the_restore);
    tcase_add_test(tcase, backup_that_cannot_be_read_again_ends_the_restore);
    tcase_add_test(tcase, client_of_a_node_that_stops_hears_whether_it_may_have_happened);
    tcase_add_test(tcase, stop_after_the_end_was_sent_leaves_it_open);
}
