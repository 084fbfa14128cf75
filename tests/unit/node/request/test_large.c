/* Large writes that wait for their turn. */
#include "node/request/large.h"

#include <check.h>

#include "support/run.h"

enum { TIMEOUT_MS = 400, SELF = 1, NEAR = 2, FAR = 3, TERM = 5, MIB = 1 << 20 };

static struct options options = {.election_timeout_ms = TIMEOUT_MS};
static struct node_context context;
static struct tail tail;
static struct node_peers peers;
static struct large_writes large;
static raft_index match_of[FAR + 1];
static struct client_request waiting; /* if one does */

enum rk_status node_progress(const struct node *node, raft_node_id id, struct raft_peer_view *ret)
{
    (void)node;
    ret->match_index = match_of[id];
    return RK_OK;
}

/* Entries of 1 MiB each, on their way or further. */
static void append(uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        struct rk_buf buf;
        rk_buf_init(&buf, MIB);
        (void)rk_buf_extend(&buf, MIB);
        struct block *block = block_take(&buf);
        const struct tail_entry entry = {
            .term = TERM, .frame = {.data = block->data, .size = MIB}, .block = block};
        tail_append(&tail, &entry);
        block_unref(block);
    }
}

static void setup(void)
{
    context = (struct node_context){
        .options = &options,
        .now_ms = 1000,
        .id = SELF,
        .membership = {.members_count = 3},
        .view = {.role = RAFT_LEADER, .is_term_committed = true},
    };
    tail_init(&tail, (struct raft_entry_id){.index = 0}, 0);
    peers = (struct node_peers){.count = 2, .items = {{.id = NEAR}, {.id = FAR}}};
    match_of[NEAR] = match_of[FAR] = 0;
    large = (struct large_writes){.held_count = 0};
    large_open(&large, &tail, &peers);
}

static void teardown(void)
{
    tail_done(&tail);
}

/* Never looked into. */
static struct http_exchange *exchange(uintptr_t number)
{
    return (struct http_exchange *)number;
}

static struct client_request write_of(size_t size)
{
    return (struct client_request){.kind = CLIENT_WRITE, .frame = {.size = size}};
}

static void wait_one(void)
{
    waiting = write_of(MIB);
    client_list_push(&large.own, &waiting);
}

static bool is_due(void)
{
    return large_is_due(&large, &context, NULL);
}

START_TEST(write_is_large_from_its_size_on_unless_it_is_a_part_of_a_restore)
{
    struct client_request request = write_of(LARGE_SIZE);

    ck_assert(large_is(&request));
    request.is_restore_part = true;
    ck_assert(!large_is(&request));
    request = write_of(LARGE_SIZE - 1);
    ck_assert(!large_is(&request));
}
END_TEST

START_TEST(clients_writes_wait_up_to_a_bound)
{
    static struct client_request requests[LARGE_WAITING_MAX / MIB];

    for (uint32_t i = 0; i < LARGE_WAITING_MAX / MIB; i++) {
        ck_assert(!large_is_full(&large));
        requests[i] = write_of(MIB);
        client_list_push(&large.own, &requests[i]);
    }
    ck_assert(large_is_full(&large));
}
END_TEST

START_TEST(only_a_leader_whose_term_has_committed_proposes)
{
    ck_assert(!is_due()); /* nothing waits */
    wait_one();
    ck_assert(is_due());
    context.view.is_term_committed = false;
    ck_assert(!is_due());
    context.view = (struct raft_view){.role = RAFT_FOLLOWER, .is_term_committed = true};
    ck_assert(!is_due());
}
END_TEST

START_TEST(what_is_not_applied_yet_is_waited_for)
{
    wait_one();
    append(LARGE_BYTES_MAX / MIB - 1);
    ck_assert(is_due());
    append(1);
    match_of[NEAR] = match_of[FAR] = tail.last;
    ck_assert(!is_due());
    context.last_applied = 1;
    ck_assert(is_due());
}
END_TEST

/* All is applied, and NEAR has it too; FAR has the first entry. */
static void leave_behind(void)
{
    wait_one();
    append(LARGE_BYTES_MAX / MIB + 2);
    context.last_applied = match_of[NEAR] = tail.last;
    match_of[FAR] = 1;
}

START_TEST(follower_is_waited_for_while_it_comes_nearer)
{
    leave_behind();
    ck_assert(!is_due());
    context.now_ms += TIMEOUT_MS - 1;
    ck_assert(!is_due());
    match_of[FAR] = 2;
    context.now_ms++;
    ck_assert(!is_due()); /* its time counts from there */
    context.now_ms += TIMEOUT_MS;
    ck_assert(is_due());
}
END_TEST

START_TEST(follower_that_needs_what_has_left_memory_is_not_waited_for)
{
    leave_behind();
    append(TAIL_BYTES_KEPT / MIB);
    context.last_applied = match_of[NEAR] = tail.last;
    ck_assert(!is_due());
    tail_trim(&tail, tail.last, 0);
    ck_assert_uint_gt(tail.first, match_of[FAR] + 1);
    ck_assert(is_due());
}
END_TEST

START_TEST(batch_waits_while_much_is_on_its_way_and_behind_those_that_wait)
{
    ck_assert(!large_must_wait(&large, &context, NULL));
    append(LARGE_BYTES_MAX / MIB);
    ck_assert(large_must_wait(&large, &context, NULL));
    context.last_applied = match_of[NEAR] = match_of[FAR] = tail.last;
    ck_assert(!large_must_wait(&large, &context, NULL));
    ck_assert(large_hold(&large, &context, exchange(1)));
    ck_assert(large_must_wait(&large, &context, NULL));
    context.view.role = RAFT_FOLLOWER; /* it is to be told so at once */
    ck_assert(!large_must_wait(&large, &context, NULL));
}
END_TEST

START_TEST(batches_come_back_oldest_first_each_at_its_time)
{
    const uint64_t patience_ms = context_patience_ms(&context);

    ck_assert(large_hold(&large, &context, exchange(1)));
    context.now_ms += 10;
    ck_assert(large_hold(&large, &context, exchange(2)));
    ck_assert_ptr_null(large_release(&large, 1000 + patience_ms - 1));
    ck_assert_ptr_eq(large_release(&large, 1000 + patience_ms), exchange(1));
    ck_assert_ptr_null(large_release(&large, 1000 + patience_ms));
    ck_assert_ptr_eq(large_release(&large, UINT64_MAX), exchange(2));
    ck_assert_ptr_null(large_release(&large, UINT64_MAX));
}
END_TEST

START_TEST(one_batch_too_many_is_not_held)
{
    for (uint32_t i = 0; i < LARGE_HELD_MAX; i++) {
        ck_assert(large_hold(&large, &context, exchange(i + 1)));
    }
    ck_assert(!large_hold(&large, &context, exchange(LARGE_HELD_MAX + 1)));
}
END_TEST

/* Own clients and those of others wait in one line. */
START_TEST(who_waits_longest_is_next)
{
    struct client_request early = write_of(MIB);
    struct client_request late = write_of(MIB);

    ck_assert(large_hold(&large, &context, exchange(1)));
    early.give_up_ms = large.held[0].give_up_ms - 1;
    late.give_up_ms = large.held[0].give_up_ms + 1;
    client_list_push(&large.own, &early);
    client_list_push(&large.own, &late);
    ck_assert_ptr_eq(large_take(&large).request, &early);
    ck_assert_ptr_eq(large_take(&large).exchange, exchange(1));
    ck_assert_ptr_eq(large_take(&large).request, &late);
    ck_assert(!is_due());
}
END_TEST

TEST_SUITE(large)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, write_is_large_from_its_size_on_unless_it_is_a_part_of_a_restore);
    tcase_add_test(tcase, clients_writes_wait_up_to_a_bound);
    tcase_add_test(tcase, only_a_leader_whose_term_has_committed_proposes);
    tcase_add_test(tcase, what_is_not_applied_yet_is_waited_for);
    tcase_add_test(tcase, follower_is_waited_for_while_it_comes_nearer);
    tcase_add_test(tcase, follower_that_needs_what_has_left_memory_is_not_waited_for);
    tcase_add_test(tcase, batch_waits_while_much_is_on_its_way_and_behind_those_that_wait);
    tcase_add_test(tcase, batches_come_back_oldest_first_each_at_its_time);
    tcase_add_test(tcase, one_batch_too_many_is_not_held);
    tcase_add_test(tcase, who_waits_longest_is_next);
}
