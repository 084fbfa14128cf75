/* A snapshot on its way to a peer: the messages are another part's, and so is the file. */
#include "node/snapshot/sending.h"

#include <check.h>

#include "base/log.h"
#include "node/consensus/step.h"
#include "node/peer/peers.h"
#include "node/snapshot/snapshot_messages.h"
#include "node/snapshot/snapshots.h"
#include "node/status/status.h"
#include "support/run.h"

enum { SELF = 1, PEER = 2, TERM = 7, INDEX = 50, SIZE = 3000, LAG_MAX = 900, RATE = 100 * 1000 };

static struct options options = {.snapshot_rate = RATE};
static struct node_context context;
static struct node_peers peers;
static struct peer *peer;
static struct snap_info held;
static bool is_held;
static struct raft_snapshot offered;
static struct snap_job *asked;   /* of the worker: a piece */
static struct outgoing outgoing; /* the last that was sent */
static uint32_t posts;           /* under way */
static enum rk_status post_status;
static struct rk_bytes piece; /* that was sent with it */
static struct wire_snapshot_answer answer;
static bool is_answered;          /* else nothing that counts has come back */
static enum raft_event_type told; /* the last that the core heard */

/* -- what the part asks of the others -- */

struct peer *node_peer(struct node *node, raft_node_id id)
{
    (void)node;
    return id == PEER ? peer : NULL;
}

const struct snap_info *node_snapshot_find(const struct node *node, struct raft_entry_id id)
{
    (void)node;
    return is_held && id.index == INDEX ? &held : NULL;
}

void node_snap_submit(struct node *node, struct snap_job *job)
{
    (void)node;
    ck_assert_ptr_null(asked);
    ck_assert_int_eq(job->type, SNAP_PIECE);
    asked = job;
}

void snapshot_question_make(const struct node_sending *sending, const struct snap_info *info,
                            raft_node_id to, struct rk_bytes made_piece, struct rk_buf *ret,
                            struct node *node)
{
    (void)sending;
    (void)node;
    ck_assert_ptr_eq(info, &held);
    ck_assert_uint_eq(to, PEER);
    piece = made_piece;
    rk_buf_init(ret, 0);
}

bool snapshot_answer_read(const struct link_result *result, raft_node_id from,
                          struct wire_snapshot_answer *ret, struct node *node)
{
    (void)result;
    (void)node;
    ck_assert_uint_eq(from, PEER);
    *ret = answer;
    return is_answered;
}

struct outgoing *node_outgoing_new(struct node *node, enum outgoing_type type, raft_node_id id)
{
    (void)node;
    outgoing = (struct outgoing){.type = type, .peer = id};
    return &outgoing;
}

void node_outgoing_free(struct node *node, struct outgoing *freed)
{
    (void)node;
    (void)freed;
}

enum rk_status node_post(struct node *node, enum link_class class, const char *path,
                         struct rk_buf *body, uint32_t timeout_ms, struct outgoing *posted)
{
    (void)node;
    (void)body;
    (void)posted;
    ck_assert_int_eq(class, LINK_SNAPSHOT);
    ck_assert_str_eq(path, "/raft/snapshot");
    ck_assert_uint_eq(timeout_ms, SENDING_TIMEOUT_MS);
    posts += post_status == RK_OK;
    return post_status;
}

enum rk_status node_step(struct node *node, const struct raft_event *event)
{
    (void)node;
    told = event->type;
    return RK_OK;
}

uint64_t log_cut_lag_max(const struct node_context *unused)
{
    (void)unused;
    return LAG_MAX;
}

void node_status_changed(struct node *node)
{
    (void)node;
}

/* -- */

static void setup(void)
{
    context = (struct node_context){
        .options = &options,
        .now_ms = 5000,
        .id = SELF,
        .view = {.role = RAFT_LEADER, .hard_state = {.term = TERM}, .last = {.index = INDEX}},
    };
    peers = (struct node_peers){.count = 1, .items = {{.id = PEER, .name = "n2"}}};
    peer = &peers.items[0];
    held = (struct snap_info){.ref = {.id = {.term = 6, .index = INDEX}, .size = SIZE}};
    offered = (struct raft_snapshot){.id = held.ref.id};
    is_held = true;
}

static void teardown(void)
{
    if (asked != NULL) {
        snap_job_free(asked);
    }
}

static void offer(uint64_t sequence)
{
    const struct raft_message message = {
        .type = RAFT_SNAPSHOT_REQUEST,
        .term = TERM,
        .snapshot_request = {.snapshot = &offered, .sequence = sequence},
    };

    sending_begin(peer, &context, &message, NULL);
}

static void come_back(void)
{
    const struct link_result result = {.status = RK_OK};

    posts--;
    sending_answered(&context, &outgoing, &result, NULL);
}

/* The peer has so much. */
static void say(uint64_t offset)
{
    is_answered = true;
    answer = (struct wire_snapshot_answer){.term = TERM, .offset = offset};
    come_back();
}

static void read_piece(enum rk_status status, size_t size)
{
    struct snap_job *job = asked;

    asked = NULL;
    job->status = status;
    rk_buf_init(&job->bytes, SNAP_PIECE_SIZE);
    (void)rk_buf_extend(&job->bytes, size);
    sending_read(&context, job, NULL);
    snap_job_free(job);
}

static void turn(void)
{
    sending_turn(&peers, &context, NULL);
}

START_TEST(peer_is_asked_first_what_it_has)
{
    offer(1);
    ck_assert_uint_eq(posts, 1);
    ck_assert_uint_eq(piece.size, 0);
    ck_assert(sending_uses(&peers, held.ref.id));
    say(1000);
    ck_assert_int_eq(told, RAFT_EVENT_SNAPSHOT_PROGRESS);
    ck_assert_uint_eq(asked->offset, 1000);
    read_piece(RK_OK, 500);
    ck_assert_uint_eq(posts, 1);
    ck_assert_uint_eq(piece.size, 500);
}
END_TEST

START_TEST(pieces_leave_at_the_rate_asked_for)
{
    offer(1);
    say(0);
    read_piece(RK_OK, 1000);
    say(1000);
    ck_assert_ptr_null(asked);
    ck_assert_uint_eq(sending_deadline_ms(&peers, &context), context.now_ms + 10);
    context.now_ms += 10;
    turn();
    ck_assert_uint_eq(asked->offset, 1000);
}
END_TEST

/* The peer builds the state, and is asked whether it has. */
START_TEST(peer_that_has_all_is_asked_until_it_is_over)
{
    offer(1);
    say(SIZE);
    ck_assert_uint_eq(posts, 1);
    say(SIZE);
    ck_assert_uint_eq(posts, 0);
    context.now_ms += SENDING_POLL_MS;
    turn();
    ck_assert_uint_eq(posts, 1);
    answer = (struct wire_snapshot_answer){.term = TERM, .is_over = true, .accepted = true};
    come_back();
    ck_assert_int_eq(told, RAFT_EVENT_RECEIVED);
    ck_assert(!sending_uses(&peers, held.ref.id));
    ck_assert_uint_eq(sending_deadline_ms(&peers, &context), UINT64_MAX);
}
END_TEST

/* Not at once: a step may not be entered from inside another. */
static void expect_failure(void)
{
    ck_assert(!sending_uses(&peers, held.ref.id));
    ck_assert_int_ne(told, RAFT_EVENT_SNAPSHOT_FAILED);
    ck_assert_uint_eq(sending_deadline_ms(&peers, &context), context.now_ms);
    turn();
    ck_assert_int_eq(told, RAFT_EVENT_SNAPSHOT_FAILED);
}

START_TEST(piece_without_an_answer_ends_the_transfer)
{
    offer(1);
    is_answered = false;
    come_back();
    expect_failure();
}
END_TEST

START_TEST(piece_that_cannot_be_sent_ends_the_transfer)
{
    post_status = RK_BUSY;
    offer(1);
    expect_failure();
}
END_TEST

START_TEST(file_that_cannot_be_read_ends_the_transfer)
{
    offer(1);
    say(0);
    read_piece(RK_IO, 0);
    expect_failure();
}
END_TEST

START_TEST(unreadable_file_is_an_error_unless_a_newer_snapshot_replaced_it)
{
    offer(1);
    say(0);
    is_held = _i == 1;
    const uint64_t errors = rk_log_count(RK_LOG_ERROR);
    read_piece(RK_NOT_FOUND, 0);
    expect_failure();
    ck_assert_uint_eq(rk_log_count(RK_LOG_ERROR) - errors, is_held ? 1 : 0);
}
END_TEST

START_TEST(offer_of_one_that_is_gone_fails)
{
    is_held = false;
    offer(1);
    expect_failure();
}
END_TEST

START_TEST(peer_that_says_more_than_there_is_ends_the_transfer)
{
    offer(1);
    say(SIZE + 1);
    expect_failure();
}
END_TEST

/* Pitfall 71: what the peer needs afterwards is kept in the log. */
START_TEST(pitfall_71_transfer_that_holds_much_of_the_log_back_is_given_up)
{
    offer(1);
    context.view.last.index = INDEX + LAG_MAX + 1;
    say(0);
    expect_failure();
}
END_TEST

START_TEST(answer_to_the_offer_before_says_nothing)
{
    offer(1);
    offer(2);
    ck_assert_uint_eq(posts, 1); /* one piece at a time */
    say(1000);
    ck_assert_ptr_null(asked);
    ck_assert_uint_eq(posts, 1); /* the new offer */
    ck_assert_uint_eq(outgoing.sequence, 2);
}
END_TEST

START_TEST(who_leads_no_more_sends_no_more)
{
    offer(1);
    context.view.role = RAFT_FOLLOWER;
    say(0);
    ck_assert_ptr_null(asked);
    ck_assert(!sending_uses(&peers, held.ref.id));
}
END_TEST

static void refuse(void)
{
    is_answered = true;
    answer = (struct wire_snapshot_answer){.term = TERM, .is_over = true};
    come_back();
}

/* Its disk may be full. */
START_TEST(peer_that_cannot_take_one_is_left_alone_for_longer_each_time)
{
    offer(1);
    for (uint64_t wait_ms = SENDING_REFUSED_MS; wait_ms < 4 * SENDING_REFUSED_MAX_MS;
         wait_ms *= 2) {
        const uint64_t least_ms =
            wait_ms < SENDING_REFUSED_MAX_MS ? wait_ms : SENDING_REFUSED_MAX_MS;
        refuse();
        offer(1);
        ck_assert_uint_eq(posts, 0);
        ck_assert_uint_eq(sending_deadline_ms(&peers, &context), context.now_ms + least_ms);
        context.now_ms += least_ms;
        turn();
        ck_assert_uint_eq(posts, 1);
    }
}
END_TEST

TEST_SUITE(sending)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, peer_is_asked_first_what_it_has);
    tcase_add_test(tcase, pieces_leave_at_the_rate_asked_for);
    tcase_add_test(tcase, peer_that_has_all_is_asked_until_it_is_over);
    tcase_add_test(tcase, piece_without_an_answer_ends_the_transfer);
    tcase_add_test(tcase, piece_that_cannot_be_sent_ends_the_transfer);
    tcase_add_test(tcase, file_that_cannot_be_read_ends_the_transfer);
    tcase_add_loop_test(tcase, unreadable_file_is_an_error_unless_a_newer_snapshot_replaced_it, 0,
                        2);
    tcase_add_test(tcase, offer_of_one_that_is_gone_fails);
    tcase_add_test(tcase, peer_that_says_more_than_there_is_ends_the_transfer);
    tcase_add_test(tcase, pitfall_71_transfer_that_holds_much_of_the_log_back_is_given_up);
    tcase_add_test(tcase, answer_to_the_offer_before_says_nothing);
    tcase_add_test(tcase, who_leads_no_more_sends_no_more);
    tcase_add_test(tcase, peer_that_cannot_take_one_is_left_alone_for_longer_each_time);
}
