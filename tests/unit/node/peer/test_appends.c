/* Entries on their way to one peer: from the tail, from the disk, and as much as the line takes. */
#include "node/peer/appends.h"

#include <check.h>
#include <string.h>

#include "base/frame.h"
#include "node/consensus/step.h"
#include "node/log/disk_job.h"
#include "node/log/tail.h"
#include "node/peer/messages.h"
#include "node/peer/peers.h"
#include "node/snapshot/snapshots.h"
#include "support/run.h"

enum {
    SELF = 1,
    PEER = 2,
    TERM = 3,
    LOG_LAST = 12,
    POSTS_MAX = 32,
    SMALL = 10,
    LARGE = 500 * 1000, /* three of them are more than an append aims at */
    TOOK_US = 5000,
    PAUSE_MS = 11,
};

static struct node_context context;
static struct node_peers peers;
static struct peer *const peer = &peers.items[0];
static struct tail tail;
static struct log_base base;
static struct rk_buf frames[LOG_LAST + 1];
static uint64_t chains[LOG_LAST + 1];

static struct disk_job *reading;
static enum rk_status post_status;
static struct {
    raft_index previous;
    raft_index last;
    raft_index commit;
    uint64_t bytes;
} posts[POSTS_MAX];
static uint32_t posts_count;

/* -- those who post and read -- */

struct wire_envelope node_envelope(const struct node *node, raft_node_id to)
{
    (void)node;
    return (struct wire_envelope){.from = SELF,
                                  .to = to,
                                  .from_incarnation = 1,
                                  .protocol = RK_PROTOCOL_VERSION,
                                  .election_timeout_ms = 400};
}

const struct log_base *node_log_base(const struct node *node)
{
    (void)node;
    return &base;
}

void node_disk_submit(struct node *node, struct disk_job *job)
{
    (void)node;
    ck_assert_ptr_null(reading);
    reading = job;
}

/* The receiver's own check is that every entry follows the one before. */
enum rk_status node_post_message(struct node *node, const struct peer *to,
                                 const struct raft_message *message, struct rk_buf *body)
{
    static struct wire_message decoded;
    const char *reason = NULL;

    (void)node;
    ck_assert_ptr_eq(to, peer);
    ck_assert_int_eq(
        wire_decode_message(rk_buf_bytes(body), wire_path(message->type), true, &decoded, &reason),
        RK_OK);
    const struct raft_append_request *append = &decoded.message.append_request;
    ck_assert_uint_eq(append->entries_last, append->previous.index + append->entries_count);
    ck_assert_uint_eq(decoded.extra.previous_chain, chains[append->previous.index]);
    posts[posts_count].previous = append->previous.index;
    posts[posts_count].last = append->entries_last;
    posts[posts_count].commit = append->leader_commit;
    posts[posts_count].bytes = body->size;
    posts_count++;
    rk_buf_done(body);
    return post_status;
}

/* -- a log, the end of which is in the tail -- */

static void make_entry(raft_index index, uint32_t size)
{
    static const uint8_t value[LARGE];
    struct rk_buf *frame = &frames[index];
    const struct rk_frame_place place = {
        .term = TERM, .index = index, .time_ms = 1, .chain_previous = chains[index - 1]};

    rk_buf_done(frame);
    rk_buf_init(frame, RK_FRAME_SIZE_MAX);
    const size_t begin = rk_frame_begin(frame, RAFT_ENTRY_COMMAND);
    rk_buf_append(frame, value, size);
    rk_frame_end(frame, begin);
    chains[index] = rk_frame_seal(frame->data, (uint32_t)frame->size, &place);
}

static void hold(raft_index index)
{
    struct rk_buf copy;

    rk_buf_init(&copy, RK_FRAME_SIZE_MAX);
    rk_buf_append(&copy, frames[index].data, frames[index].size);
    struct block *block = block_take(&copy);
    const struct tail_entry entry = {
        .term = TERM,
        .chain = chains[index],
        .frame = {.data = block->data, .size = (uint32_t)block->size},
        .block = block,
    };
    tail_append(&tail, &entry);
    block_unref(block);
}

static void make_log(raft_index held_first, uint32_t entry_size)
{
    for (raft_index i = 1; i <= LOG_LAST; i++) {
        make_entry(i, entry_size);
    }
    tail_done(&tail);
    tail_init(&tail, (struct raft_entry_id){.term = TERM, .index = held_first - 1},
              chains[held_first - 1]);
    for (raft_index i = held_first; i <= LOG_LAST; i++) {
        hold(i);
    }
}

static void setup(void)
{
    context = (struct node_context){
        .now_ms = 1000,
        .view = {.role = RAFT_LEADER, .hard_state = {.term = TERM}, .commit_index = 5},
    };
    memset(&peers, 0, sizeof(peers));
    peers.count = 1;
    peer->id = PEER;
    base = (struct log_base){.chain = 0};
    posts_count = 0;
    post_status = RK_OK;
    make_log(8, SMALL);
}

static void teardown(void)
{
    tail_done(&tail);
    for (raft_index i = 1; i <= LOG_LAST; i++) {
        rk_buf_done(&frames[i]);
    }
    if (reading != NULL) {
        disk_job_free(reading);
        reading = NULL;
    }
}

static void pump(void)
{
    appends_pump(peer, &context, &tail, NULL);
}

/* The core wants the peer to have what follows `previous`, up to `last`. */
static void add(raft_index previous, raft_index last)
{
    const struct raft_message message = {
        .type = RAFT_APPEND_REQUEST,
        .from = SELF,
        .to = PEER,
        .term = context.view.hard_state.term,
        .append_request = {.previous = {.term = previous > 0 ? TERM : 0, .index = previous},
                           .entries_last = last},
    };

    appends_add(&peer->appends, &message);
}

static void send(raft_index previous, raft_index last)
{
    add(previous, last);
    pump();
}

/* The disk thread has read what it was asked for. */
static void finish_reading(enum rk_status status)
{
    struct disk_job *job = reading;

    ck_assert_ptr_nonnull(job);
    reading = NULL;
    job->status = status;
    job->took_us = TOOK_US;
    rk_buf_init(&job->frames, job->bytes_max);
    for (raft_index i = job->first; status == RK_OK && i <= job->last; i++) {
        rk_buf_append(&job->frames, frames[i].data, frames[i].size);
    }
    appends_read(peer, &context, NULL, job);
    pump();
    disk_job_free(job);
}

static void assert_post(uint32_t number, raft_index previous, raft_index last)
{
    ck_assert_uint_gt(posts_count, number);
    ck_assert_uint_eq(posts[number].previous, previous);
    ck_assert_uint_eq(posts[number].last, last);
}

/* -- from the tail -- */

START_TEST(entries_in_the_tail_leave_at_once)
{
    send(7, 9);
    send(9, 12);
    ck_assert_uint_eq(posts_count, 2);
    assert_post(0, 7, 9);
    assert_post(1, 9, 12);
    ck_assert(!appends_give_up(&peer->appends));
}
END_TEST

START_TEST(many_large_entries_leave_as_the_line_takes_them)
{
    make_log(1, LARGE);
    send(0, LOG_LAST);
    ck_assert_uint_eq(posts_count, 2); /* with the second it is full */
    assert_post(0, 0, 3);
    assert_post(1, 3, 6);
    pump();
    ck_assert_uint_eq(posts_count, 2);
    appends_returned(&peer->appends, posts[0].bytes);
    pump();
    ck_assert_uint_eq(posts_count, 3);
    assert_post(2, 6, 9);
}
END_TEST

START_TEST(appends_of_a_former_term_do_not_leave)
{
    add(7, 9);
    context.view.hard_state.term++;
    pump();
    add(7, 9);
    context.view.role = RAFT_FOLLOWER;
    pump();
    ck_assert_uint_eq(posts_count, 0);
    ck_assert_uint_eq(peer->appends.queue.count, 0);
}
END_TEST

/* -- from the disk -- */

START_TEST(older_entries_are_read_and_sent_in_their_order)
{
    send(3, 6);
    send(6, 9);
    ck_assert_uint_eq(posts_count, 0);
    ck_assert_uint_eq(reading->first, 3); /* for its chain */
    ck_assert_uint_eq(reading->last, 6);
    finish_reading(RK_OK);
    assert_post(0, 3, 6);
    ck_assert_uint_eq(reading->first, 6);
    finish_reading(RK_OK);
    assert_post(1, 6, 9);
}
END_TEST

START_TEST(first_entry_of_the_log_follows_what_was_compacted)
{
    base = (struct log_base){.id = {.term = TERM, .index = 4}, .chain = chains[4]};
    send(4, 6);
    ck_assert_uint_eq(reading->first, 5);
    finish_reading(RK_OK);
    assert_post(0, 4, 6);
}
END_TEST

START_TEST(question_for_the_end_of_what_was_compacted_needs_no_disk)
{
    base = (struct log_base){.id = {.term = TERM, .index = 4}, .chain = chains[4]};
    send(4, 4);
    assert_post(0, 4, 4);
    ck_assert_ptr_null(reading);
}
END_TEST

/* Between the two terms another leader may have put others in their place. */
START_TEST(entries_read_in_a_former_term_are_read_again)
{
    send(3, 6);
    context.view.hard_state.term++;
    send(3, 5);
    finish_reading(RK_OK);
    ck_assert_uint_eq(posts_count, 0);
    ck_assert_uint_eq(reading->last, 5);
}
END_TEST

/* The disk is the writes' for a moment, unless it is this peer that they wait for. */
START_TEST(next_read_waits_while_others_commit)
{
    send(3, 4);
    send(4, 5);
    context.view.commit_index++;
    finish_reading(RK_OK);
    ck_assert_ptr_null(reading);
    ck_assert_uint_eq(appends_deadline_ms(&peers), context.now_ms + PAUSE_MS);
    context.now_ms += PAUSE_MS - 1;
    appends_turn(&peers, &context, &tail, NULL);
    ck_assert_ptr_null(reading);
    context.now_ms++;
    appends_turn(&peers, &context, &tail, NULL);
    ck_assert_ptr_nonnull(reading);
    ck_assert_uint_eq(appends_deadline_ms(&peers), UINT64_MAX);
}
END_TEST

/* -- what the core hears -- */

static void assert_given_up(void)
{
    ck_assert(appends_give_up(&peer->appends));
    ck_assert(!appends_give_up(&peer->appends));
    ck_assert_uint_eq(peer->appends.queue.count, 0);
}

START_TEST(core_hears_that_entries_are_gone_from_the_log)
{
    base = (struct log_base){.id = {.term = TERM, .index = 4}, .chain = chains[4]};
    send(3, 6);
    assert_given_up();
    send(5, 6);
    finish_reading(RK_COMPACTED);
    assert_given_up();
    ck_assert_uint_eq(posts_count, 0);
}
END_TEST

START_TEST(core_hears_that_nothing_can_be_posted)
{
    post_status = RK_BUSY;
    send(7, 8);
    send(8, 9);
    ck_assert_uint_eq(posts_count, 1);
    ck_assert_uint_eq(peer->appends.bytes_in_flight, 0);
    assert_given_up();
}
END_TEST

START_TEST(core_hears_that_the_peer_is_given_a_moment)
{
    peer->health.retry_at_ms = context.now_ms + 1;
    send(7, 8);
    assert_given_up();
    ck_assert_uint_eq(posts_count, 0);
}
END_TEST

/* A peer that left and came back began to count anew. */
START_TEST(more_may_come_back_than_is_under_way)
{
    send(7, 8);
    appends_returned(&peer->appends, posts[0].bytes + 1);
    ck_assert_uint_eq(peer->appends.bytes_in_flight, 0);
}
END_TEST

START_TEST(follower_that_stands_by_gets_several_appends_as_one)
{
    peer->standby = (struct standby){.is_on = {true}, .due_ms = {context.now_ms + 1}};
    send(7, 9);
    send(9, 12);
    ck_assert_uint_eq(posts_count, 0);
    context.now_ms++;
    context.view.commit_index = 12;
    pump();
    ck_assert_uint_eq(posts_count, 1);
    assert_post(0, 7, 12);
    ck_assert_uint_eq(posts[0].commit, 12);
}
END_TEST

START_TEST(large_entries_wait_for_no_pause)
{
    make_log(8, LARGE);
    peer->standby = (struct standby){.is_on = {true}, .due_ms = {context.now_ms + 1}};
    send(11, 12);
    assert_post(0, 11, 12);
}
END_TEST

TEST_SUITE(appends)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, entries_in_the_tail_leave_at_once);
    tcase_add_test(tcase, many_large_entries_leave_as_the_line_takes_them);
    tcase_add_test(tcase, appends_of_a_former_term_do_not_leave);
    tcase_add_test(tcase, older_entries_are_read_and_sent_in_their_order);
    tcase_add_test(tcase, first_entry_of_the_log_follows_what_was_compacted);
    tcase_add_test(tcase, question_for_the_end_of_what_was_compacted_needs_no_disk);
    tcase_add_test(tcase, entries_read_in_a_former_term_are_read_again);
    tcase_add_test(tcase, next_read_waits_while_others_commit);
    tcase_add_test(tcase, core_hears_that_entries_are_gone_from_the_log);
    tcase_add_test(tcase, core_hears_that_nothing_can_be_posted);
    tcase_add_test(tcase, core_hears_that_the_peer_is_given_a_moment);
    tcase_add_test(tcase, more_may_come_back_than_is_under_way);
    tcase_add_test(tcase, follower_that_stands_by_gets_several_appends_as_one);
    tcase_add_test(tcase, large_entries_wait_for_no_pause);
}
