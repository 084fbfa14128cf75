/* Tests of the log's hash chain on a leader and a follower. */
#include "node/log/chain.h"

#include <check.h>

#include "base/frame.h"
#include "support/run.h"

enum { TERM = 3, BASE = 10, BASE_CHAIN = 77, NOW_MS = 5000, ENTRIES = 3 };

static struct tail leader;
static struct tail follower;
static struct cluster_time leader_time;
static struct cluster_time follower_time;
static struct rk_buf frames[ENTRIES];
static struct wire_message received;

static void setup(void)
{
    const struct raft_entry_id last = {.term = TERM, .index = BASE};

    tail_init(&leader, last, BASE_CHAIN);
    tail_init(&follower, last, BASE_CHAIN);
    leader_time = (struct cluster_time){.stamp_ms = 900, .at_ms = NOW_MS, .is_running = true};
    follower_time = (struct cluster_time){.stamp_ms = 0};
}

static void teardown(void)
{
    tail_done(&leader);
    tail_done(&follower);
    for (uint32_t i = 0; i < ENTRIES; i++) {
        rk_buf_done(&frames[i]);
    }
}

/* Returns an entry whose header is not written yet. */
static struct raft_entry propose(struct rk_buf *frame, raft_index index, const char *body)
{
    rk_buf_init(frame, 1024);
    const size_t begin = rk_frame_begin(frame, RAFT_ENTRY_COMMAND);
    rk_buf_append_text(frame, body);
    rk_frame_end(frame, begin);
    return (struct raft_entry){.id = {.term = TERM, .index = index}, .frame = rk_buf_bytes(frame)};
}

static void hold(struct tail *tail, const struct raft_entry *entry, uint64_t chain)
{
    struct rk_buf copy;

    rk_buf_init(&copy, 1024);
    rk_buf_append(&copy, entry->frame.data, entry->frame.size);
    struct block *block = block_take(&copy);
    tail_append(tail, &(struct tail_entry){.term = entry->id.term, .chain = chain, .block = block});
    block_unref(block);
}

/* Appends the leader's next entry and writes its frame header. */
static struct raft_entry lead(uint32_t number, const char *body)
{
    const struct raft_entry entry = propose(&frames[number], leader.last + 1, body);

    hold(&leader, &entry, chain_seal(&leader, &leader_time, NOW_MS, &entry));
    return entry;
}

static bool follow(const struct raft_entry *entry)
{
    uint64_t chain = 0;

    if (!chain_follows(&follower, &follower_time, NOW_MS, entry, &chain)) {
        return false;
    }
    hold(&follower, entry, chain);
    return true;
}

START_TEST(follower_reaches_the_chain_hash_of_the_leader)
{
    uint64_t chains[2] = {0, 0};

    for (uint32_t i = 0; i < ENTRIES; i++) {
        const struct raft_entry entry = lead(i, "x");
        ck_assert(follow(&entry));
    }
    ck_assert(tail_chain(&leader, leader.last, &chains[0]));
    ck_assert(tail_chain(&follower, follower.last, &chains[1]));
    ck_assert_uint_eq(chains[0], chains[1]);
    ck_assert_uint_eq(cluster_time_ms(&follower_time, NOW_MS), 900);
}
END_TEST

/* The terms and indexes of both logs match, so only the chain hash shows the divergence. */
START_TEST(entry_of_a_diverged_log_is_rejected)
{
    const struct raft_entry first = lead(0, "x");
    const struct raft_entry second = lead(1, "y");
    const struct raft_entry other = propose(&frames[2], BASE + 1, "z");

    hold(&follower, &other, chain_seal(&follower, &follower_time, NOW_MS, &other));
    ck_assert(!follow(&second));
    ck_assert_uint_eq(first.id.index, other.id.index);
}
END_TEST

START_TEST(entry_with_a_wrong_term_or_body_is_rejected)
{
    struct raft_entry entry = lead(0, "x");

    entry.id.term++;
    ck_assert(!follow(&entry));
    entry.id.term--;
    frames[0].data[frames[0].size - 1] ^= 1;
    ck_assert(!follow(&entry));
    frames[0].data[frames[0].size - 1] ^= 1;
    ck_assert(follow(&entry));
}
END_TEST

/* Builds an append of the leader's entries after BASE. */
static void receive(void)
{
    for (uint32_t i = 0; i < ENTRIES; i++) {
        received.entries[i] = lead(i, "x");
    }
    received.extra.previous_chain = BASE_CHAIN;
    received.message.append_request = (struct raft_append_request){
        .previous = {.term = TERM, .index = BASE},
        .entries_last = BASE + ENTRIES,
        .entries = received.entries,
        .entries_count = ENTRIES,
    };
}

static void assert_end(raft_index last, uint64_t expected)
{
    uint64_t chain = 0;

    ck_assert_uint_eq(follower.last, last);
    ck_assert(tail_chain(&follower, last, &chain));
    ck_assert_uint_eq(chain, expected);
}

START_TEST(entries_in_memory_are_truncated)
{
    receive();
    ck_assert(follow(&received.entries[0]));
    ck_assert(follow(&received.entries[1]));
    chain_truncate(&follower, BASE + 1, &received);
    assert_end(BASE, BASE_CHAIN);
}
END_TEST

/* After a restart the entries are only on disk, so the chain hash comes from the append. */
START_TEST(truncation_before_the_tail_restarts_it)
{
    const struct raft_entry_id last = {.term = 1, .index = BASE + 50};
    uint64_t chain = 0;

    receive();
    tail_done(&follower);
    tail_init(&follower, last, 1);
    chain_truncate(&follower, BASE + 3, &received);
    ck_assert(tail_chain(&leader, BASE + 2, &chain));
    assert_end(BASE + 2, chain);
    ck_assert(follow(&received.entries[2]));

    tail_done(&follower);
    tail_init(&follower, last, 1);
    chain_truncate(&follower, BASE + 1, &received);
    assert_end(BASE, BASE_CHAIN);
}
END_TEST

TEST_SUITE(chain)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, follower_reaches_the_chain_hash_of_the_leader);
    tcase_add_test(tcase, entry_of_a_diverged_log_is_rejected);
    tcase_add_test(tcase, entry_with_a_wrong_term_or_body_is_rejected);
    tcase_add_test(tcase, entries_in_memory_are_truncated);
    tcase_add_test(tcase, truncation_before_the_tail_restarts_it);
}
