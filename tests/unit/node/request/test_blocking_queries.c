/* Blocking queries: wake-ups, timeouts and large numbers of waiters. */
#include "node/request/blocking_queries.h"

#include "node/common/completions.h"
#include "statemachine/history.h"
#include "statemachine/image/restore.h"
#include "support/run.h"
#include "support/sm_commands.h"

enum { WAITS_MAX = 5000, TIMEOUT_MS = 400, SELF = 1, OTHER = 2 };

static struct options options = {.election_timeout_ms = TIMEOUT_MS};
static struct node_context context;
static struct completions completions;
static struct blocking_queries queries;
static struct sm *sm;
static struct client_request requests[WAITS_MAX];
static uint32_t responses[WAITS_MAX];
static bool is_more_due;

static void completed(struct client_request *request)
{
    responses[request - requests]++;
}

/* Applies a put and publishes the root. */
static void put(const char *key, const char *value)
{
    const struct sm_command_put command = {.key = bytes_of(key), .value = bytes_of(value)};

    (void)sm_do_put(sm, ++context.last_applied, &command);
    const struct sm_root root = sm_publish(sm);
    blocking_queries_published(&queries, &root);
}

static void turn(void)
{
    is_more_due = blocking_queries_turn(&queries);
    completions_flush(&completions);
}

static struct client_request read_of(const char *key, uint64_t ms)
{
    return (struct client_request){
        .kind = CLIENT_READ,
        .completed = completed,
        .wait = {.topic = {.kind = SM_TOPIC_KEY, .key = bytes_of(key)},
                 .after = context.last_applied,
                 .until_ms = context.now_ms + ms},
    };
}

static void add(uint32_t i)
{
    blocking_queries_add(&queries, &requests[i]);
    completions_flush(&completions);
}

/* Waits up to `ms` for a change of `key` after the last entry. */
static struct client_request *wait_begin(uint32_t i, const char *key, uint64_t ms, bool is_stale)
{
    requests[i] = read_of(key, ms);
    requests[i].wait.is_stale = is_stale;
    add(i);
    return &requests[i];
}

static void setup(void)
{
    context = (struct node_context){
        .options = &options,
        .completions = &completions,
        .now_ms = 1000,
        .id = SELF,
        .view = {.role = RAFT_FOLLOWER, .leader = OTHER},
    };
    memset(responses, 0, sizeof(responses));
    blocking_queries_open(&queries, &context);
    sm = sm_new();
    put("k", "1");
    turn();
}

static void teardown(void)
{
    blocking_queries_stop(&queries);
    blocking_queries_close(&queries);
    sm_free(sm);
}

START_TEST(change_ends_the_wait_in_the_turn_that_applies_it)
{
    const struct client_request *request = wait_begin(0, "k", 1000, false);
    put("other", "1");
    turn();
    ck_assert_uint_eq(responses[0], 0);
    put("k", "2");
    turn();
    ck_assert_uint_eq(responses[0], 1);
    ck_assert_int_eq(request->status, RK_OK);
}
END_TEST

START_TEST(wait_ends_at_its_time_and_not_before)
{
    const struct client_request *request = wait_begin(0, "k", 100, false);

    ck_assert_uint_eq(blocking_queries_deadline_ms(&queries), context.now_ms + 100);
    context.now_ms += 99;
    turn();
    ck_assert_uint_eq(responses[0], 0);
    context.now_ms += 1;
    turn();
    ck_assert_uint_eq(responses[0], 1);
    ck_assert_int_eq(request->status, RK_OK);
    ck_assert_uint_eq(blocking_queries_deadline_ms(&queries), UINT64_MAX);
}
END_TEST

START_TEST(read_that_need_not_wait_is_answered_at_once)
{
    requests[0] = (struct client_request){.kind = CLIENT_READ, .completed = completed};
    add(0);
    ck_assert_uint_eq(responses[0], 1);
}
END_TEST

/* The change arrives while the read is waiting for its read index. */
START_TEST(change_before_the_wait_begins_ends_it_at_once)
{
    requests[0] = read_of("k", 1000);
    put("k", "2");
    add(0);
    ck_assert_uint_eq(responses[0], 1);
}
END_TEST

/* An election does not disturb a waiting client. */
START_TEST(wait_outlives_a_change_of_the_leader)
{
    (void)wait_begin(0, "k", 100000, false);
    context.view.leader = 0;
    turn();
    context.view.leader = OTHER;
    turn();
    context.now_ms += context_leader_wait_ms(&context);
    turn();
    ck_assert_uint_eq(responses[0], 0);
    put("k", "2");
    turn();
    ck_assert_uint_eq(responses[0], 1);
}
END_TEST

START_TEST(query_without_a_leader_fails_at_the_request_timeout)
{
    const struct client_request *request = wait_begin(0, "k", 100000, false);

    context.view.leader = 0;
    turn();
    context.now_ms += context_leader_wait_ms(&context) - 1;
    turn();
    ck_assert_uint_eq(responses[0], 0);
    context.now_ms++;
    ck_assert_uint_eq(blocking_queries_deadline_ms(&queries), context.now_ms);
    turn();
    ck_assert_uint_eq(responses[0], 1);
    ck_assert_int_eq(request->status, RK_NO_LEADER);
}
END_TEST

START_TEST(stale_wait_needs_no_leader)
{
    (void)wait_begin(0, "k", 100000, true);
    context.view.leader = 0;
    turn();
    context.now_ms += context_leader_wait_ms(&context);
    turn();
    ck_assert_uint_eq(responses[0], 0);
}
END_TEST

/* Both the query and its cancellation must complete. */
static void give_up(struct client_request *request)
{
    requests[1] = (struct client_request){
        .kind = CLIENT_GIVE_UP, .given_up = request, .completed = completed};
    blocking_queries_give_up(&queries, &requests[1]);
    completions_flush(&completions);
}

START_TEST(cancelled_query_completes)
{
    give_up(wait_begin(0, "k", 1000, false));
    ck_assert_uint_eq(responses[0], 1);
    ck_assert_uint_eq(responses[1], 1);
}
END_TEST

/* The cancellation overtakes a query that still waits for its read index. */
START_TEST(query_cancelled_early_never_waits)
{
    requests[0] = read_of("k", 1000);
    give_up(&requests[0]);
    ck_assert_uint_eq(responses[0], 0);
    ck_assert_uint_eq(responses[1], 1);
    add(0);
    ck_assert_uint_eq(responses[0], 1);
}
END_TEST

static uint32_t responses_count(void)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < WAITS_MAX; i++) {
        count += responses[i];
    }
    return count;
}

/* The node thread must keep applying entries while it completes many queries. */
START_TEST(many_queries_complete_over_several_iterations)
{
    uint32_t turns = 0;

    for (uint32_t i = 0; i < WAITS_MAX; i++) {
        (void)wait_begin(i, "k", 100000, false);
    }
    put("k", "2");
    do {
        turn();
        turns++;
    } while (is_more_due);
    ck_assert_uint_eq(responses_count(), WAITS_MAX);
    ck_assert_uint_ge(turns, 3);
}
END_TEST

START_TEST(stop_completes_every_query_successfully)
{
    const struct client_request *strict = wait_begin(0, "k", 100000, false);
    const struct client_request *stale = wait_begin(1, "k", 100000, true);

    blocking_queries_stop(&queries);
    ck_assert_uint_eq(responses[0], 1);
    ck_assert_uint_eq(responses[1], 1);
    ck_assert_int_eq(strict->status, RK_OK);
    ck_assert_int_eq(stale->status, RK_OK);
}
END_TEST

/* -- indexes that are ahead of the node -- */

static void ahead_begin(uint32_t i, raft_index distance, bool is_stale)
{
    requests[i] = read_of("k", 600000);
    requests[i].wait.after += distance;
    requests[i].wait.is_stale = is_stale;
    add(i);
}

static struct client_request *probe_send(void)
{
    struct client_request *probe = blocking_queries_probe(&queries);

    ck_assert_ptr_nonnull(probe);
    ck_assert_ptr_null(blocking_queries_probe(&queries));
    return probe;
}

/* What reads.h does once this node has applied the read index. */
static void probe_confirm(struct client_request *probe)
{
    blocking_queries_add(&queries, probe);
    completions_flush(&completions);
    ck_assert_uint_le(blocking_queries_deadline_ms(&queries), context.now_ms);
    turn();
}

START_TEST(foreign_index_wakes_at_the_next_change_and_not_before)
{
    /* The log passes the first two indexes while the queries wait, or with the change itself. */
    const raft_index distances[] = {1, 2, 3, 1000, UINT64_MAX - 1};

    for (uint32_t i = 0; i < 5; i++) {
        ahead_begin(i, distances[i], false);
    }
    put("other", "1");
    turn();
    ck_assert_uint_eq(queries.deadlines.count, 5);
    put("k", "2");
    turn();
    for (uint32_t i = 0; i < 5; i++) {
        ck_assert_uint_eq(responses[i], 1);
    }
    ck_assert_ptr_null(blocking_queries_probe(&queries));
}
END_TEST

START_TEST(foreign_index_shortens_the_wait_but_does_not_end_it)
{
    ahead_begin(0, 1000, false);
    (void)wait_begin(1, "k", 600000, false);
    context.now_ms += FOREIGN_INDEX_WAIT_MS - 1;
    turn();
    ck_assert_uint_eq(responses[0], 0);
    context.now_ms += 1;
    turn();
    ck_assert_uint_eq(responses[0], 1);
    ck_assert_uint_eq(responses[1], 0);
}
END_TEST

START_TEST(probe_tells_a_foreign_index_from_one_that_the_node_has_not_reached)
{
    ahead_begin(0, 2, true);
    ahead_begin(1, 1000, true);
    struct client_request *probe = probe_send();
    put("k", "2");
    turn();
    put("k", "3");
    turn();
    ck_assert_uint_eq(responses[0] + responses[1], 0);
    probe_confirm(probe);
    ck_assert_uint_eq(responses[0], 0);
    ck_assert_uint_eq(responses[1], 1); /* the key has changed since it arrived */
    ck_assert_ptr_null(blocking_queries_probe(&queries));
    put("k", "4");
    turn();
    ck_assert_uint_eq(responses[0], 1);
}
END_TEST

/* Its index may have been committed after the probe's read index. */
START_TEST(probe_does_not_decide_a_query_that_arrived_after_it)
{
    ahead_begin(0, 1000, true);
    struct client_request *probe = probe_send();
    ahead_begin(1, 1, true);
    probe_confirm(probe);
    ck_assert(is_more_due);
    probe = probe_send();
    put("k", "2");
    turn();
    probe_confirm(probe);
    ck_assert_uint_eq(responses[0], 1);
    ck_assert_uint_eq(responses[1], 0);
}
END_TEST

START_TEST(stale_query_that_is_ahead_outlasts_a_missing_leader_and_a_failed_probe)
{
    context.view.leader = 0;
    for (uint32_t i = 0; i < WAITS_MAX; i++) {
        ahead_begin(i, 1000, true);
    }
    ck_assert_ptr_null(blocking_queries_probe(&queries));
    context.view.leader = OTHER;
    completions_add(&completions, probe_send(), RK_NO_LEADER);
    turn();
    turn();
    put("k", "2");
    do {
        turn();
    } while (is_more_due);
    ck_assert_uint_eq(queries.deadlines.count, WAITS_MAX);
    probe_confirm(probe_send());
    ck_assert_uint_gt(queries.deadlines.count, 0);
    while (is_more_due) {
        turn();
    }
    for (uint32_t i = 0; i < WAITS_MAX; i++) {
        ck_assert(responses[i] == 1 && requests[i].status == RK_OK);
    }
}
END_TEST

START_TEST(query_that_ends_during_the_probe_is_forgotten)
{
    ahead_begin(0, 1000, true);
    struct client_request *probe = probe_send();
    ahead_begin(1, 1000, true);
    context.now_ms += 600000;
    turn();
    probe_confirm(probe);
    ck_assert_ptr_null(blocking_queries_probe(&queries));
    ck_assert(responses[0] == 1 && responses[1] == 1);
}
END_TEST

/* -- indexes that a recovery has skipped -- */

/* The key "k" has the index 1, and the event buffer begins after `floor`. */
static const struct {
    raft_index floor;
    const char *key;
    raft_index after;
    bool is_short;
} skips[] = {
    {SM_RECOVERY_INDEX_MIN, "k", 2, true},
    {SM_RECOVERY_INDEX_MIN, "k", SM_RECOVERY_INDEX_MIN - 1, true},
    {SM_RECOVERY_INDEX_MIN, "created in the lost history", 2, true},
    {2 * SM_RECOVERY_INDEX_MIN, "k", SM_RECOVERY_INDEX_MIN + 2, true}, /* a second recovery */
    {SM_RECOVERY_INDEX_MIN, "k", 1, false},
    {SM_RECOVERY_INDEX_MIN, "k", SM_RECOVERY_INDEX_MIN, false},
    {1000, "k", 2, false}, /* no recovery, but evicted events */
};

START_TEST(only_an_index_that_a_recovery_may_have_lost_shortens_the_wait)
{
    context.last_applied = skips[_i].floor;
    sm_restart_at(sm, &(struct sm_place){.term = 2, .index = context.last_applied});
    const struct sm_root root = sm_publish(sm);
    blocking_queries_published(&queries, &root);
    for (uint32_t i = 0; i < 2; i++) {
        requests[i] = read_of(skips[_i].key, 600000);
        requests[i].wait.after = skips[_i].after;
        requests[i].wait.is_stale = i == 1;
        add(i);
    }
    context.now_ms += FOREIGN_INDEX_WAIT_MS - 1;
    turn();
    ck_assert_uint_eq(responses[0] + responses[1], 0);
    context.now_ms += 1;
    turn();
    ck_assert_uint_eq(responses[0] + responses[1], skips[_i].is_short ? 2 : 0);
    put(skips[_i].key, "changed");
    turn();
    ck_assert(responses[0] == 1 && responses[1] == 1);
}
END_TEST

TEST_SUITE(blocking_queries)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, change_ends_the_wait_in_the_turn_that_applies_it);
    tcase_add_test(tcase, wait_ends_at_its_time_and_not_before);
    tcase_add_test(tcase, read_that_need_not_wait_is_answered_at_once);
    tcase_add_test(tcase, change_before_the_wait_begins_ends_it_at_once);
    tcase_add_test(tcase, wait_outlives_a_change_of_the_leader);
    tcase_add_test(tcase, query_without_a_leader_fails_at_the_request_timeout);
    tcase_add_test(tcase, stale_wait_needs_no_leader);
    tcase_add_test(tcase, cancelled_query_completes);
    tcase_add_test(tcase, query_cancelled_early_never_waits);
    tcase_add_test(tcase, many_queries_complete_over_several_iterations);
    tcase_add_test(tcase, stop_completes_every_query_successfully);
    tcase_add_test(tcase, foreign_index_wakes_at_the_next_change_and_not_before);
    tcase_add_test(tcase, foreign_index_shortens_the_wait_but_does_not_end_it);
    tcase_add_test(tcase, probe_tells_a_foreign_index_from_one_that_the_node_has_not_reached);
    tcase_add_test(tcase, probe_does_not_decide_a_query_that_arrived_after_it);
    tcase_add_test(tcase, stale_query_that_is_ahead_outlasts_a_missing_leader_and_a_failed_probe);
    tcase_add_test(tcase, query_that_ends_during_the_probe_is_forgotten);
    tcase_add_loop_test(tcase, only_an_index_that_a_recovery_may_have_lost_shortens_the_wait, 0,
                        sizeof(skips) / sizeof(skips[0]));
}
