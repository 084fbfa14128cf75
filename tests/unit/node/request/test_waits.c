/* Reads that wait for a change (contract 1.7, pitfalls 132, 137, 138). */
#include "node/request/waits.h"

#include <check.h>
#include <string.h>

#include "base/clock.h"
#include "statemachine/sm.h"
#include "support/run.h"

enum { WAITS_MAX = 5000, TIMEOUT_MS = 400, SELF = 1, OTHER = 2 };

static struct options options = {.election_timeout_ms = TIMEOUT_MS};
static struct node_context context;
static struct completions completions;
static struct waits waits;
static struct rk_meters *meters;
static struct sm *sm;
static struct client_request requests[WAITS_MAX];
static uint32_t answers[WAITS_MAX];
static bool is_more_due;

void http_server_complete_many(struct http_server *server, const struct http_completion *items,
                               uint32_t count)
{
    (void)server;
    for (uint32_t i = 0; i < count; i++) {
        answers[(struct client_request *)items[i].completion - requests]++;
    }
}

static struct rk_bytes bytes_of(const char *text)
{
    return (struct rk_bytes){.data = (const uint8_t *)text, .size = (uint32_t)strlen(text)};
}

/* A put that is applied and published. */
static void put(const char *key, const char *value)
{
    const struct sm_command command = {
        .type = SM_COMMAND_KV_PUT,
        .put = {.key = bytes_of(key), .value = bytes_of(value)},
    };
    const struct sm_place place = {.term = 1, .index = context.last_applied + 1};
    struct sm_result result;
    struct rk_buf encoded;

    rk_buf_init(&encoded, 4096);
    sm_command_encode(&command, &encoded);
    sm_result_init(&result);
    ck_assert_int_eq(sm_apply(sm, &place, rk_buf_bytes(&encoded), &result), RK_OK);
    sm_result_done(&result);
    rk_buf_done(&encoded);
    context.last_applied++;
    const struct sm_root root = sm_publish(sm);
    waits_published(&waits, &root);
}

static void turn(void)
{
    is_more_due = waits_turn(&waits, &context);
    completions_flush(&completions);
}

static struct client_request read_of(const char *key, uint64_t ms)
{
    return (struct client_request){
        .kind = CLIENT_READ,
        .wait = {.topic = {.kind = SM_TOPIC_KEY, .key = bytes_of(key)},
                 .after = context.last_applied,
                 .until_ms = context.now_ms + ms},
    };
}

static void add(uint32_t i)
{
    waits_add(&waits, &requests[i]);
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
        .now_ms = 1000,
        .id = SELF,
        .view = {.role = RAFT_FOLLOWER, .leader = OTHER},
    };
    meters = rk_meters_new(1, rk_monotonic_us());
    completions_init(&completions, rk_meter_of(meters, RK_METER_NODE, 0));
    waits_open(&waits, &completions);
    sm = sm_new();
    put("k", "1");
    turn();
}

static void teardown(void)
{
    waits_stop(&waits);
    waits_close(&waits);
    sm_free(sm);
    rk_meters_free(meters);
}

START_TEST(change_ends_the_wait_in_the_turn_that_applies_it)
{
    const struct client_request *request = wait_begin(0, "k", 1000, false);
    put("other", "1");
    turn();
    ck_assert_uint_eq(answers[0], 0);
    put("k", "2");
    turn();
    ck_assert_uint_eq(answers[0], 1);
    ck_assert_int_eq(request->status, RK_OK);
}
END_TEST

START_TEST(wait_ends_at_its_time_and_not_before)
{
    const struct client_request *request = wait_begin(0, "k", 100, false);

    ck_assert_uint_eq(waits_deadline_ms(&waits, &context), context.now_ms + 100);
    context.now_ms += 99;
    turn();
    ck_assert_uint_eq(answers[0], 0);
    context.now_ms += 1;
    turn();
    ck_assert_uint_eq(answers[0], 1);
    ck_assert_int_eq(request->status, RK_OK);
    ck_assert_uint_eq(waits_deadline_ms(&waits, &context), UINT64_MAX);
}
END_TEST

START_TEST(read_that_need_not_wait_is_answered_at_once)
{
    requests[0] = (struct client_request){.kind = CLIENT_READ};
    add(0);
    ck_assert_uint_eq(answers[0], 1);
}
END_TEST

/* Pitfall 132: the change came while the read waited for its read index. */
START_TEST(change_before_the_wait_begins_ends_it_at_once)
{
    requests[0] = read_of("k", 1000);
    put("k", "2");
    add(0);
    ck_assert_uint_eq(answers[0], 1);
}
END_TEST

/* An election is nothing to a client that waits for a change. */
START_TEST(wait_outlives_a_change_of_the_leader)
{
    (void)wait_begin(0, "k", 100000, false);
    context.view.leader = 0;
    turn();
    context.view.leader = OTHER;
    turn();
    context.now_ms += context_patience_ms(&context);
    turn();
    ck_assert_uint_eq(answers[0], 0);
    put("k", "2");
    turn();
    ck_assert_uint_eq(answers[0], 1);
}
END_TEST

START_TEST(wait_without_a_leader_ends_as_any_request_does)
{
    const struct client_request *request = wait_begin(0, "k", 100000, false);

    context.view.leader = 0;
    turn();
    context.now_ms += context_patience_ms(&context) - 1;
    turn();
    ck_assert_uint_eq(answers[0], 0);
    context.now_ms++;
    ck_assert_uint_eq(waits_deadline_ms(&waits, &context), context.now_ms);
    turn();
    ck_assert_uint_eq(answers[0], 1);
    ck_assert_int_eq(request->status, RK_NO_LEADER);
}
END_TEST

START_TEST(stale_wait_needs_no_leader)
{
    (void)wait_begin(0, "k", 100000, true);
    context.view.leader = 0;
    turn();
    context.now_ms += context_patience_ms(&context);
    turn();
    ck_assert_uint_eq(answers[0], 0);
}
END_TEST

/* Two come back: the read, and the word that it shall wait no more. */
static void give_up(struct client_request *request)
{
    requests[1] = (struct client_request){.kind = CLIENT_GIVE_UP, .given_up = request};
    waits_give_up(&waits, &requests[1]);
    completions_flush(&completions);
}

START_TEST(wait_of_a_client_that_went_ends)
{
    give_up(wait_begin(0, "k", 1000, false));
    ck_assert_uint_eq(answers[0], 1);
    ck_assert_uint_eq(answers[1], 1);
}
END_TEST

/* The word overtakes the read, which waits for its read index still. */
START_TEST(wait_of_a_client_that_went_before_it_began_never_begins)
{
    requests[0] = read_of("k", 1000);
    give_up(&requests[0]);
    ck_assert_uint_eq(answers[0], 0);
    ck_assert_uint_eq(answers[1], 1);
    add(0);
    ck_assert_uint_eq(answers[0], 1);
}
END_TEST

static uint32_t answered_count(void)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < WAITS_MAX; i++) {
        count += answers[i];
    }
    return count;
}

/* Pitfall 137: the thread that applies must go on while a crowd is woken. */
START_TEST(crowd_is_woken_over_several_turns)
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
    ck_assert_uint_eq(answered_count(), WAITS_MAX);
    ck_assert_uint_ge(turns, 3);
}
END_TEST

START_TEST(stop_answers_every_wait_with_what_is_there)
{
    const struct client_request *strict = wait_begin(0, "k", 100000, false);
    const struct client_request *stale = wait_begin(1, "k", 100000, true);

    waits_stop(&waits);
    ck_assert_uint_eq(answers[0], 1);
    ck_assert_uint_eq(answers[1], 1);
    ck_assert_int_eq(strict->status, RK_OK);
    ck_assert_int_eq(stale->status, RK_OK);
}
END_TEST

TEST_SUITE(waits)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, change_ends_the_wait_in_the_turn_that_applies_it);
    tcase_add_test(tcase, wait_ends_at_its_time_and_not_before);
    tcase_add_test(tcase, read_that_need_not_wait_is_answered_at_once);
    tcase_add_test(tcase, change_before_the_wait_begins_ends_it_at_once);
    tcase_add_test(tcase, wait_outlives_a_change_of_the_leader);
    tcase_add_test(tcase, wait_without_a_leader_ends_as_any_request_does);
    tcase_add_test(tcase, stale_wait_needs_no_leader);
    tcase_add_test(tcase, wait_of_a_client_that_went_ends);
    tcase_add_test(tcase, wait_of_a_client_that_went_before_it_began_never_begins);
    tcase_add_test(tcase, crowd_is_woken_over_several_turns);
    tcase_add_test(tcase, stop_answers_every_wait_with_what_is_there);
}
