/* The queue of unsent AppendEntries requests. */
#include "node/peer/append_queue.h"

#include <check.h>

#include "support/run.h"

static struct append_queue queue;

static void setup(void)
{
    queue = (struct append_queue){.count = 0};
}

static bool add(raft_index previous, raft_index last)
{
    const struct raft_message message = {
        .type = RAFT_APPEND_REQUEST,
        .append_request = {.previous = {.term = 1, .index = previous}, .entries_last = last},
    };

    return append_queue_add(&queue, &message);
}

static void assert_taken(raft_index up_to, raft_index previous, uint32_t count)
{
    const struct raft_message taken =
        append_queue_take(&queue, (struct raft_entry_id){.term = 2, .index = up_to});

    ck_assert_uint_eq(taken.append_request.previous.index, previous);
    ck_assert_uint_eq(taken.append_request.entries_last, up_to);
    ck_assert_uint_eq(taken.append_request.entries_count, count);
}

START_TEST(requests_leave_in_order)
{
    ck_assert(add(0, 3));
    ck_assert(add(3, 5));
    assert_taken(3, 0, 3);
    assert_taken(5, 3, 2);
    ck_assert_uint_eq(queue.count, 0);
}
END_TEST

START_TEST(remainder_of_a_split_request_stays_queued)
{
    ck_assert(add(0, 5));
    assert_taken(2, 0, 2);
    ck_assert_uint_eq(queue.count, 1);
    ck_assert_uint_eq(append_queue_first(&queue)->append_request.previous.term, 2);
    assert_taken(5, 2, 3);
    ck_assert_uint_eq(queue.count, 0);
}
END_TEST

/* The core has abandoned the earlier requests and restarts where the logs match. */
START_TEST(discontinuous_request_replaces_the_queue)
{
    ck_assert(add(0, 3));
    ck_assert(add(3, 5));
    ck_assert(add(1, 5));
    ck_assert_uint_eq(queue.count, 1);
    assert_taken(5, 1, 4);
}
END_TEST

START_TEST(full_queue_rejects_requests_and_wraps_around)
{
    for (raft_index i = 0; i < APPEND_QUEUE_MAX; i++) {
        ck_assert(add(i, i + 1));
    }
    ck_assert(!add(APPEND_QUEUE_MAX, APPEND_QUEUE_MAX + 1));
    append_queue_drop(&queue);
    ck_assert(add(APPEND_QUEUE_MAX, APPEND_QUEUE_MAX + 1));
    for (raft_index i = 1; i <= APPEND_QUEUE_MAX; i++) {
        assert_taken(i + 1, i, 1);
    }
    ck_assert_uint_eq(queue.count, 0);
}
END_TEST

START_TEST(requests_are_merged_up_to_the_entry_limit)
{
    ck_assert(add(0, 3) && add(3, RAFT_WRITE_ENTRIES_MAX));
    ck_assert(add(RAFT_WRITE_ENTRIES_MAX, RAFT_WRITE_ENTRIES_MAX + 1));
    append_queue_join(&queue);
    ck_assert_uint_eq(queue.count, 2);
    assert_taken(RAFT_WRITE_ENTRIES_MAX, 0, RAFT_WRITE_ENTRIES_MAX);
    ck_assert_uint_eq(queue.count, 1);
}
END_TEST

TEST_SUITE(append_queue)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, requests_leave_in_order);
    tcase_add_test(tcase, remainder_of_a_split_request_stays_queued);
    tcase_add_test(tcase, discontinuous_request_replaces_the_queue);
    tcase_add_test(tcase, full_queue_rejects_requests_and_wraps_around);
    tcase_add_test(tcase, requests_are_merged_up_to_the_entry_limit);
}
