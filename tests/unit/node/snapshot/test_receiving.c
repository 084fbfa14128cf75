/* A leader's snapshot on its way here: pieces, the state built of them, and what is said meanwhile. */
#include "node/snapshot/receiving.h"

#include <check.h>
#include <unistd.h>

#include "node/common/end.h"
#include "node/consensus/step.h"
#include "node/inbound.h"
#include "node/peer/peers.h"
#include "node/snapshot/snapshot_messages.h"
#include "node/snapshot/snapshots.h"
#include "node/status/status.h"
#include "support/run.h"

enum { SELF = 1, LEADER = 2, TERM = 7, INDEX = 50, SIZE = 3000, CONFIG_INDEX = 3, ENDED = 9 };

static struct options options;
static struct node_context context;
static struct noted_snapshots noted;
static struct node_receiving receiving;
static struct wire_snapshot question; /* the leader's next */
static struct membership membership;
static struct wire_snapshot_answer answer;
static uint32_t answers;
static struct snap_job *asked;  /* of the worker */
static struct disk_job *noting; /* of the disk */
static uint32_t retained;       /* times that files were looked through */
static struct sm *installed;
static bool is_over;              /* the core has an answer of its own, at once */
static enum raft_event_type told; /* the last that the core heard */

/* -- what the part asks of the others -- */

bool snapshot_question_read(struct http_exchange *exchange, struct wire_snapshot *ret,
                            struct membership *ret_membership, struct node *node)
{
    (void)exchange;
    (void)node;
    *ret = question;
    *ret_membership = membership;
    return true;
}

struct wire_envelope node_envelope(const struct node *node, raft_node_id to)
{
    (void)node;
    return (struct wire_envelope){
        .cluster_high = 1,
        .from = SELF,
        .to = to,
        .from_incarnation = 1,
        .protocol = RK_PROTOCOL_VERSION,
        .election_timeout_ms = 400,
    };
}

void node_answer_buf(struct node *node, struct http_exchange *exchange, struct rk_buf *body)
{
    const char *reason = NULL;

    (void)node;
    ck_assert_ptr_nonnull(exchange);
    ck_assert_int_eq(wire_decode_snapshot_answer(rk_buf_bytes(body), &answer, &reason), RK_OK);
    rk_buf_done(body);
    answers++;
}

void node_note_heard(struct node *node, const struct wire_envelope *envelope)
{
    (void)node;
    ck_assert_uint_eq(envelope->from, LEADER);
}

static const struct raft_message over = {
    .type = RAFT_SNAPSHOT_RESPONSE,
    .to = LEADER,
    .term = TERM,
    .snapshot_response = {.accepted = true, .match = INDEX, .sequence = 1},
};

enum rk_status node_step(struct node *node, const struct raft_event *event)
{
    told = event->type;
    if (event->type == RAFT_EVENT_RECEIVED && is_over) {
        receiving_over(&receiving, &over, node);
    } else if (event->type == RAFT_EVENT_RECEIVED) {
        context.view.installing = event->message->snapshot_request.snapshot->id;
    }
    return RK_OK;
}

void node_end(struct node *node, enum rk_status status, const char *event, raft_index index)
{
    (void)node;
    (void)event;
    ck_assert_int_eq(status, RK_IO);
    ck_assert_uint_eq(index, INDEX);
    _exit(ENDED);
}

void node_snap_submit(struct node *node, struct snap_job *job)
{
    (void)node;
    ck_assert_ptr_null(asked);
    asked = job;
}

void node_disk_submit(struct node *node, struct disk_job *job)
{
    (void)node;
    ck_assert_ptr_null(noting);
    noting = job;
}

void node_snapshot_retain(struct node *node)
{
    (void)node;
    retained++;
}

bool node_sending_uses(const struct node *node, struct raft_entry_id id)
{
    (void)node;
    (void)id;
    return true;
}

void node_status_changed(struct node *node)
{
    (void)node;
}

void node_install(struct node *node, const struct snap_info *info, struct sm *sm)
{
    (void)node;
    ck_assert_uint_eq(info->ref.id.index, INDEX);
    installed = sm;
}

/* -- */

static void setup(void)
{
    context = (struct node_context){.options = &options, .now_ms = 5000, .id = SELF};
    membership = (struct membership){
        .cluster = {.low = 1},
        .election_timeout_ms = 400,
        .members_count = 1,
        .members = {{.id = LEADER,
                     .incarnation = 1,
                     .name = "n2",
                     .peer_address = "h:1",
                     .is_voter = true}},
    };
    question = (struct wire_snapshot){
        .envelope = {.from = LEADER},
        .term = TERM,
        .last = {.term = 6, .index = INDEX},
        .config_index = CONFIG_INDEX,
        .sequence = 1,
        .size = SIZE,
        .digest = 9,
    };
    receiving_open(&receiving, &noted);
}

static void teardown(void)
{
    receiving_close(&receiving);
    if (asked != NULL) {
        snap_job_free(asked);
    }
    if (noting != NULL) {
        disk_job_free(noting);
    }
    sm_free(installed);
}

/* The leader sends `size` bytes from `offset` on; 0: it asks what is there. */
static void ask(uint64_t offset, uint32_t size)
{
    static const uint8_t bytes[SIZE];

    question.offset = offset;
    question.piece = (struct rk_bytes){.data = bytes, .size = size};
    receiving_asked(&receiving, &context, (struct http_exchange *)&question, NULL);
}

/* The worker has so much of the file. */
static void write_piece(enum rk_status status, uint64_t offset)
{
    struct snap_job *job = asked;

    ck_assert_int_eq(job->type, SNAP_RECEIVE);
    asked = NULL;
    job->status = status;
    job->offset = offset;
    receiving_written(&receiving, &context, job, NULL);
    snap_job_free(job);
}

static void receive_all(void)
{
    ask(0, SIZE);
    write_piece(RK_OK, SIZE);
}

static void build(enum rk_status status, raft_index config_index)
{
    struct snap_job *job = asked;

    ck_assert_int_eq(job->type, SNAP_BUILD);
    asked = NULL;
    job->status = status;
    job->info.config_index = config_index;
    job->info.membership = membership;
    job->sm = sm_new();
    receiving_built(&receiving, &context, job, NULL);
    snap_job_free(job);
}

static void turn(void)
{
    receiving_turn(&receiving, &context, NULL);
}

START_TEST(offer_is_answered_with_what_is_there)
{
    ask(0, 0);
    ck_assert_uint_eq(answers, 0);
    write_piece(RK_OK, 1200);
    ck_assert_uint_eq(answers, 1);
    ck_assert_uint_eq(answer.offset, 1200);
    ck_assert_uint_eq(answer.envelope.to, LEADER);
    ck_assert_uint_eq(answer.term, TERM);
    ck_assert(!answer.is_over);
}
END_TEST

START_TEST(offer_that_is_not_wanted_does_not_reach_the_disk)
{
    is_over = true;
    ask(0, 0);
    ck_assert_ptr_null(asked);
    ck_assert_uint_eq(answers, 1);
    ck_assert(answer.is_over && answer.accepted);
    ck_assert_uint_eq(answer.match, INDEX);
}
END_TEST

/* Pitfall 69. */
START_TEST(pitfall_69_question_while_a_piece_is_written_changes_nothing)
{
    ask(0, 1000);
    ask(0, 1000);
    ck_assert_uint_eq(answers, 2); /* the one before is over, and this one has to wait */
    write_piece(RK_OK, 1000);
    ck_assert_uint_eq(answers, 2);
    ck_assert_uint_eq(receiving.offset, 1000);
}
END_TEST

START_TEST(pieces_of_two_snapshots_are_told_apart)
{
    ask(0, 1000);
    question.digest++;
    write_piece(RK_OK, 1000);
    ask(1000, 1000);
    ck_assert_uint_eq(receiving.offset, 0);
    ck_assert_uint_eq(asked->info.ref.digest, question.digest);
}
END_TEST

START_TEST(state_is_built_once_the_file_is_whole_and_then_noted_down)
{
    receive_all();
    build(RK_OK, CONFIG_INDEX);
    ck_assert_ptr_null(noting);
    turn();
    ck_assert_uint_eq(noting->noted.id.index, INDEX);
    ck_assert_ptr_null(installed);
    receiving_noted(&receiving, &context, NULL);
    ck_assert_int_eq(told, RAFT_EVENT_INSTALLED);
    ck_assert_ptr_nonnull(installed);
    ck_assert_int_eq(receiving.state, RECEIVING_NOTHING);
}
END_TEST

START_TEST(built_state_waits_while_another_snapshot_is_noted_down)
{
    receive_all();
    build(RK_OK, CONFIG_INDEX);
    noted.is_noting = true;
    turn();
    ck_assert_ptr_null(noting);
    noted.is_noting = false;
    turn();
    ck_assert_ptr_nonnull(noting);
}
END_TEST

START_TEST(built_state_that_is_not_wanted_any_more_goes)
{
    receive_all();
    build(RK_OK, CONFIG_INDEX);
    context.view.installing.index = 0;
    turn();
    ck_assert_ptr_null(noting);
    ck_assert_uint_eq(retained, 1);
    ck_assert_int_eq(receiving.state, RECEIVING_NOTHING);
}
END_TEST

static void expect_given_up(void)
{
    ck_assert_int_eq(told, RAFT_EVENT_INSTALL_FAILED);
    ck_assert_int_eq(receiving.state, RECEIVING_NOTHING);
    ck_assert_uint_eq(retained, 1);
}

START_TEST(file_that_is_not_what_was_said_is_given_up)
{
    receive_all();
    build(RK_CORRUPT, CONFIG_INDEX);
    expect_given_up();
}
END_TEST

START_TEST(file_with_another_configuration_is_given_up)
{
    receive_all();
    if (_i == 0) {
        build(RK_OK, CONFIG_INDEX + 1);
    } else {
        membership.members[0].incarnation++;
        build(RK_OK, CONFIG_INDEX);
    }
    expect_given_up();
}
END_TEST

START_TEST(snapshot_for_which_there_is_no_room_is_given_up)
{
    ask(0, 1000);
    write_piece(RK_FULL, 0);
    expect_given_up();
    ck_assert_uint_eq(answers, 1);
}
END_TEST

START_TEST(disk_that_fails_ends_the_node)
{
    ask(0, 1000);
    write_piece(RK_IO, 0);
}
END_TEST

/* An answer of the core that waited for its write. */
START_TEST(answer_to_the_offer_before_is_dropped)
{
    question.sequence = 2;
    ask(0, 1000);
    receiving_over(&receiving, &over, NULL);
    ck_assert_uint_eq(answers, 0);
}
END_TEST

TEST_SUITE(receiving)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, offer_is_answered_with_what_is_there);
    tcase_add_test(tcase, offer_that_is_not_wanted_does_not_reach_the_disk);
    tcase_add_test(tcase, pitfall_69_question_while_a_piece_is_written_changes_nothing);
    tcase_add_test(tcase, pieces_of_two_snapshots_are_told_apart);
    tcase_add_test(tcase, state_is_built_once_the_file_is_whole_and_then_noted_down);
    tcase_add_test(tcase, built_state_waits_while_another_snapshot_is_noted_down);
    tcase_add_test(tcase, built_state_that_is_not_wanted_any_more_goes);
    tcase_add_test(tcase, file_that_is_not_what_was_said_is_given_up);
    tcase_add_loop_test(tcase, file_with_another_configuration_is_given_up, 0, 2);
    tcase_add_test(tcase, snapshot_for_which_there_is_no_room_is_given_up);
    tcase_add_exit_test(tcase, disk_that_fails_ends_the_node, ENDED);
    tcase_add_test(tcase, answer_to_the_offer_before_is_dropped);
}
