/* AppendEntries requests to one peer: from the log cache, from the disk, and flow control. */
#include "base/feature_levels.h"
#include "node/peer/appends.h"

#include "base/frame.h"
#include "support/run.h"
#include "unit/node/node_fixture.h"

enum {
    TERM = 3,
    LOG_LAST = 12,
    SMALL = 10,
    LARGE = 500 * 1000, /* three of them exceed the target size of a request */
    TOOK_US = 5000,
    PAUSE_MS = 11,
};

static struct node *node;
static struct node_context *context;
static struct peer *peer;
static struct rk_buf frames[LOG_LAST + 1];
static uint64_t chains[LOG_LAST + 1];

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
    tail_append(&node->log.tail, &entry);
    block_unref(block);
}

static void make_log(raft_index held_first, uint32_t entry_size)
{
    for (raft_index i = 1; i <= LOG_LAST; i++) {
        make_entry(i, entry_size);
    }
    tail_done(&node->log.tail);
    tail_init(&node->log.tail, (struct raft_entry_id){.term = TERM, .index = held_first - 1},
              chains[held_first - 1]);
    for (raft_index i = held_first; i <= LOG_LAST; i++) {
        hold(i);
    }
}

/* A leader whose log cache holds the entries from 8 on. */
static void setup(void)
{
    fixture_open();
    node = fixture.node;
    context = &node->context;
    context->view =
        (struct raft_view){.role = RAFT_LEADER, .hard_state = {.term = TERM}, .commit_index = 5};
    peer = fixture_peer("n2");
    peer->feature_level = fixture.others_level;
    make_log(8, SMALL);
}

static void teardown(void)
{
    for (raft_index i = 1; i <= LOG_LAST; i++) {
        rk_buf_done(&frames[i]);
    }
    fixture_close();
}

static void compact_to(raft_index index)
{
    node->log.base =
        (struct log_base){.id = {.term = TERM, .index = index}, .chain = chains[index]};
}

/* The read that the disk thread has been given. */
static struct disk_job *reading(void)
{
    ck_assert_uint_eq(fixture.jobs_count, 1);
    return fixture.jobs[0];
}

static void pump(void)
{
    appends_pump(&node->transport, peer);
}

/* Queues a request for the entries after `previous`, up to `last`. */
static void add(raft_index previous, raft_index last)
{
    const struct raft_message message = {
        .type = RAFT_APPEND_REQUEST,
        .from = context->id,
        .to = peer->id,
        .term = context->view.hard_state.term,
        .append_request = {.previous = {.term = previous > 0 ? TERM : 0, .index = previous},
                           .entries_last = last},
    };

    appends_add(&peer->appends, &message);
}

static void add_and_pump(raft_index previous, raft_index last)
{
    add(previous, last);
    pump();
}

static void finish_reading(enum rk_status status)
{
    struct disk_job *job = reading();

    fixture.jobs_count = 0;
    job->status = status;
    job->took_us = TOOK_US;
    rk_buf_init(&job->frames, job->bytes_max);
    for (raft_index i = job->first; status == RK_OK && i <= job->last; i++) {
        rk_buf_append(&job->frames, frames[i].data, frames[i].size);
    }
    messages_entries_read(&node->transport, job);
    node_log_finish(&node->log, job);
}

/* Decoding verifies that each entry follows the previous one. Returns the leader's commit index. */
static raft_index assert_post(uint32_t number, raft_index previous, raft_index last)
{
    static struct wire_message decoded;
    const struct raft_append_request *append = &decoded.message.append_request;
    const struct fixture_post *post = &fixture.posts[number];

    ck_assert_uint_gt(fixture.posts_count, number);
    fixture_decode(post, &decoded);
    ck_assert_uint_eq(append->previous.index, previous);
    ck_assert_uint_eq(append->entries_last, last);
    ck_assert_uint_eq(append->entries_count, last - previous);
    ck_assert_uint_eq(decoded.extra.previous_chain, chains[previous]);
    return append->leader_commit;
}

/* -- from the log cache -- */

START_TEST(cached_entries_are_sent_at_once)
{
    add_and_pump(7, 9);
    add_and_pump(9, 12);
    ck_assert_uint_eq(fixture.posts_count, 2);
    assert_post(0, 7, 9);
    assert_post(1, 9, 12);
    ck_assert(!appends_give_up(&peer->appends));
}
END_TEST

START_TEST(bytes_in_flight_are_limited)
{
    make_log(1, LARGE);
    add_and_pump(0, LOG_LAST);
    ck_assert_uint_eq(fixture.posts_count, 2); /* the second one reaches the limit */
    assert_post(0, 0, 3);
    assert_post(1, 3, 6);
    pump();
    ck_assert_uint_eq(fixture.posts_count, 2);
    appends_returned(&peer->appends, fixture.posts[0].body.size);
    pump();
    ck_assert_uint_eq(fixture.posts_count, 3);
    assert_post(2, 6, 9);
}
END_TEST

START_TEST(requests_of_an_earlier_term_are_dropped)
{
    add(7, 9);
    context->view.hard_state.term++;
    pump();
    add(7, 9);
    context->view.role = RAFT_FOLLOWER;
    pump();
    ck_assert_uint_eq(fixture.posts_count, 0);
    ck_assert_uint_eq(peer->appends.queue.count, 0);
}
END_TEST

/* -- from the disk -- */

START_TEST(evicted_entries_are_read_and_sent_in_order)
{
    add_and_pump(3, 6);
    add_and_pump(6, 9);
    ck_assert_uint_eq(fixture.posts_count, 0);
    ck_assert_uint_eq(reading()->first, 3); /* for its chain hash */
    ck_assert_uint_eq(reading()->last, 6);
    finish_reading(RK_OK);
    assert_post(0, 3, 6);
    ck_assert_uint_eq(reading()->first, 6);
    finish_reading(RK_OK);
    assert_post(1, 6, 9);
}
END_TEST

START_TEST(first_entry_follows_the_base_of_the_log)
{
    compact_to(4);
    add_and_pump(4, 6);
    ck_assert_uint_eq(reading()->first, 5);
    finish_reading(RK_OK);
    assert_post(0, 4, 6);
}
END_TEST

START_TEST(probe_at_the_base_needs_no_read)
{
    compact_to(4);
    add_and_pump(4, 4);
    assert_post(0, 4, 4);
    ck_assert_uint_eq(fixture.jobs_count, 0);
}
END_TEST

/* Another leader may have replaced the entries between the two terms. */
START_TEST(entries_read_in_an_earlier_term_are_read_again)
{
    add_and_pump(3, 6);
    context->view.hard_state.term++;
    add_and_pump(3, 5);
    finish_reading(RK_OK);
    ck_assert_uint_eq(fixture.posts_count, 0);
    ck_assert_uint_eq(reading()->last, 5);
}
END_TEST

/* Catch-up reads pause to leave disk time for writes, unless commits depend on this peer. */
START_TEST(next_read_waits_while_others_commit)
{
    add_and_pump(3, 4);
    add_and_pump(4, 5);
    context->view.commit_index++;
    finish_reading(RK_OK);
    ck_assert_uint_eq(fixture.jobs_count, 0);
    ck_assert_uint_eq(appends_deadline_ms(&node->peers), context->now_ms + PAUSE_MS);
    context->now_ms += PAUSE_MS - 1;
    appends_turn(&node->transport);
    ck_assert_uint_eq(fixture.jobs_count, 0);
    context->now_ms++;
    appends_turn(&node->transport);
    ck_assert_uint_eq(fixture.jobs_count, 1);
    ck_assert_uint_eq(appends_deadline_ms(&node->peers), UINT64_MAX);
}
END_TEST

/* -- failures -- */

static void assert_given_up(void)
{
    ck_assert(appends_give_up(&peer->appends));
    ck_assert(!appends_give_up(&peer->appends));
    ck_assert_uint_eq(peer->appends.queue.count, 0);
}

START_TEST(compacted_entries_are_reported_to_the_core)
{
    compact_to(4);
    add_and_pump(3, 6);
    assert_given_up();
    add_and_pump(5, 6);
    finish_reading(RK_COMPACTED);
    assert_given_up();
    ck_assert_uint_eq(fixture.posts_count, 0);
}
END_TEST

START_TEST(failed_post_is_reported_to_the_core)
{
    static struct peer unknown = {.id = 7, .feature_level = RK_FEATURE_LEVEL_MAX};

    peer = &unknown; /* transport_post() fails */
    add_and_pump(7, 8);
    add_and_pump(8, 9);
    ck_assert_uint_eq(peer->appends.queue.count, 1); /* the second was not attempted */
    ck_assert_uint_eq(peer->appends.bytes_in_flight, 0);
    assert_given_up();
}
END_TEST

START_TEST(backoff_is_reported_to_the_core)
{
    peer->health.retry_at_ms = context->now_ms + 1;
    add_and_pump(7, 8);
    assert_given_up();
    ck_assert_uint_eq(fixture.posts_count, 0);
}
END_TEST

/* The count restarts at zero when a peer is removed and added again. */
START_TEST(bytes_in_flight_do_not_underflow)
{
    add_and_pump(7, 8);
    appends_returned(&peer->appends, fixture.posts[0].body.size + 1);
    ck_assert_uint_eq(peer->appends.bytes_in_flight, 0);
}
END_TEST

START_TEST(follower_on_standby_gets_merged_requests)
{
    peer->standby = (struct standby){.is_on = {true}, .due_ms = {context->now_ms + 1}};
    add_and_pump(7, 9);
    add_and_pump(9, 12);
    ck_assert_uint_eq(fixture.posts_count, 0);
    context->now_ms++;
    context->view.commit_index = 12;
    pump();
    ck_assert_uint_eq(fixture.posts_count, 1);
    ck_assert_uint_eq(assert_post(0, 7, 12), 12);
}
END_TEST

START_TEST(large_entries_are_not_delayed_by_standby)
{
    make_log(8, LARGE);
    peer->standby = (struct standby){.is_on = {true}, .due_ms = {context->now_ms + 1}};
    add_and_pump(11, 12);
    assert_post(0, 11, 12);
}
END_TEST

TEST_SUITE(appends)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, cached_entries_are_sent_at_once);
    tcase_add_test(tcase, bytes_in_flight_are_limited);
    tcase_add_test(tcase, requests_of_an_earlier_term_are_dropped);
    tcase_add_test(tcase, evicted_entries_are_read_and_sent_in_order);
    tcase_add_test(tcase, first_entry_follows_the_base_of_the_log);
    tcase_add_test(tcase, probe_at_the_base_needs_no_read);
    tcase_add_test(tcase, entries_read_in_an_earlier_term_are_read_again);
    tcase_add_test(tcase, next_read_waits_while_others_commit);
    tcase_add_test(tcase, compacted_entries_are_reported_to_the_core);
    tcase_add_test(tcase, failed_post_is_reported_to_the_core);
    tcase_add_test(tcase, backoff_is_reported_to_the_core);
    tcase_add_test(tcase, bytes_in_flight_do_not_underflow);
    tcase_add_test(tcase, follower_on_standby_gets_merged_requests);
    tcase_add_test(tcase, large_entries_are_not_delayed_by_standby);
}
