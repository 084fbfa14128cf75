/* Writes that a follower sends to the leader: what travels together, and what becomes of each. */
#include "node/request/forward.h"

#include <check.h>
#include <string.h>

#include "base/frame.h"
#include "network/wire.h"
#include "node/peer/peers.h"
#include "node/propose/levels.h"
#include "node/request/writes.h"
#include "node/requests.h"
#include "support/run.h"

enum { SELF = 1, LEADER = 2, TIMEOUT_MS = 400, REQUESTS_MAX = 16, POSTS_MAX = 16 };

static struct options options = {.election_timeout_ms = TIMEOUT_MS};
static struct node_context context;
static struct client_list small;
static struct client_list large;
static struct forwards forwards;
static struct client_request requests[REQUESTS_MAX];
static uint32_t requests_count;
static uint32_t answers[REQUESTS_MAX];
static struct outgoing outgoings[POSTS_MAX];
static uint32_t posts_count;
static uint32_t timeout_ms; /* of the last post */
static enum rk_status post_status;
static const struct client_request *unreadable; /* to the leader */
static bool may_retry;

/* -- what the part asks of the others -- */

struct wire_envelope node_envelope(const struct node *node, raft_node_id to)
{
    (void)node;
    return (struct wire_envelope){
        .cluster_high = 1,
        .from = SELF,
        .to = to,
        .from_incarnation = 1,
        .protocol = RK_PROTOCOL_VERSION,
        .election_timeout_ms = TIMEOUT_MS,
    };
}

struct outgoing *node_outgoing_new(struct node *node, enum outgoing_type type, raft_node_id peer)
{
    (void)node;
    outgoings[posts_count] = (struct outgoing){.type = type, .peer = peer};
    return &outgoings[posts_count];
}

void node_outgoing_free(struct node *node, struct outgoing *freed)
{
    (void)node;
    ck_assert_uint_eq(freed->items.count, 0);
}

enum rk_status node_post(struct node *node, enum link_class class, const char *path,
                         struct rk_buf *body, uint32_t posted_timeout_ms, struct outgoing *posted)
{
    struct wire_forward decoded;
    const char *reason = NULL;

    (void)node;
    ck_assert_int_eq(class, LINK_BULK);
    ck_assert_str_eq(path, "/raft/forward");
    ck_assert_int_eq(wire_decode_forward(rk_buf_bytes(body), &decoded, &reason), RK_OK);
    ck_assert_uint_eq(decoded.envelope.to, LEADER);
    ck_assert_uint_eq(decoded.count, posted->items.count);
    rk_buf_done(body);
    timeout_ms = posted_timeout_ms;
    posts_count += post_status == RK_OK;
    return post_status;
}

void node_feature_fall_back(struct node *node, struct rk_buf *frame)
{
    (void)node;
    (void)frame;
}

bool node_feature_may_forward(struct node *node, struct rk_bytes command)
{
    (void)node;
    return unreadable == NULL ||
           command.data != rk_frame_body(rk_buf_bytes(&unreadable->frame)).data;
}

void node_complete(struct node *node, struct client_request *request, enum rk_status status)
{
    (void)node;
    request->status = status;
    answers[request - requests]++;
}

void node_refuse_behind(struct node *node, struct client_request *request)
{
    node_complete(node, request, RK_BEHIND);
}

bool node_may_retry(const struct node *node)
{
    (void)node;
    return may_retry;
}

void node_retry_later(struct node *node)
{
    (void)node;
    may_retry = false;
}

/* -- */

static void setup(void)
{
    context = (struct node_context){
        .options = &options,
        .id = SELF,
        .view = {.role = RAFT_FOLLOWER, .leader = LEADER},
    };
    may_retry = true;
    post_status = RK_OK;
    forwards_open(&forwards, &small, &large);
}

static void teardown(void)
{
    for (uint32_t i = 0; i < requests_count; i++) {
        rk_buf_done(&requests[i].frame);
        sm_result_done(&requests[i].result);
    }
}

static struct client_request *wait_in(struct client_list *list, size_t size)
{
    struct client_request *request = &requests[requests_count];

    requests_count++;
    *request = (struct client_request){.kind = CLIENT_WRITE};
    sm_result_init(&request->result);
    rk_buf_init(&request->frame, RK_FRAME_SIZE_MAX);
    const size_t begin = rk_frame_begin(&request->frame, RAFT_ENTRY_COMMAND);
    memset(rk_buf_extend(&request->frame, size), 'x', size);
    rk_frame_end(&request->frame, begin);
    client_list_push(list, request);
    return request;
}

static void turn(void)
{
    forwards_turn(&forwards, &context, NULL);
}

START_TEST(all_that_wait_travel_together)
{
    (void)wait_in(&small, 10);
    (void)wait_in(&small, 10);
    turn();
    ck_assert_uint_eq(posts_count, 1);
    ck_assert_uint_eq(small.count, 0);
    ck_assert_int_eq(outgoings[0].type, OUTGOING_FORWARD);
    ck_assert_uint_eq(outgoings[0].peer, LEADER);
    ck_assert_ptr_eq(outgoings[0].items.first, &requests[0]);
    ck_assert(!forwards_are_idle(&forwards));
}
END_TEST

START_TEST(large_ones_travel_alone_and_have_time_to_wait_at_the_leader)
{
    (void)wait_in(&small, 10);
    turn();
    ck_assert_uint_eq(timeout_ms, FORWARD_ANSWER_MS);
    (void)wait_in(&large, 10);
    turn();
    ck_assert_uint_eq(timeout_ms, FORWARD_ANSWER_MS + context_patience_ms(&context));
}
END_TEST

START_TEST(only_so_many_batches_are_under_way)
{
    for (uint32_t i = 0; i <= FORWARDS_MAX; i++) {
        (void)wait_in(&small, FORWARD_BYTES_MAX);
    }
    for (uint32_t i = 0; i <= FORWARDS_LARGE_MAX; i++) {
        (void)wait_in(&large, FORWARD_BYTES_MAX);
    }
    turn();
    ck_assert_uint_eq(posts_count, FORWARDS_MAX + FORWARDS_LARGE_MAX);
    ck_assert_uint_eq(small.count, 1);
    ck_assert_uint_eq(large.count, 1);
}
END_TEST

START_TEST(what_cannot_be_sent_waits_in_its_place)
{
    (void)wait_in(&small, FORWARD_BYTES_MAX);
    (void)wait_in(&small, 10);
    post_status = RK_BUSY;
    turn();
    ck_assert_uint_eq(small.count, 2);
    ck_assert_ptr_eq(small.first, &requests[0]);
    ck_assert(forwards_are_idle(&forwards));
}
END_TEST

START_TEST(what_the_leader_cannot_read_is_refused_and_nothing_else)
{
    (void)wait_in(&small, 10);
    unreadable = wait_in(&small, 10);
    turn();
    ck_assert_int_eq(unreadable->status, RK_BEHIND);
    ck_assert_uint_eq(outgoings[0].items.count, 1);
    unreadable = wait_in(&small, 10);
    turn();
    ck_assert_int_eq(unreadable->status, RK_BEHIND);
    ck_assert_uint_eq(posts_count, 1); /* of nothing no batch is made */
}
END_TEST

/* -- what comes back for the first batch -- */

static void come_back(enum rk_status status, uint32_t http_status, struct rk_bytes body)
{
    const struct link_result result = {.status = status, .http_status = http_status, .body = body};

    forwards_answered(&forwards, &outgoings[0], &result, NULL);
}

/* The leader says that of two writes, and `index` of those that it did. */
static void answer(enum rk_status first, enum rk_status second, raft_index index)
{
    static struct wire_forward_answer answer;
    struct sm_result done;
    struct rk_buf result;
    struct rk_buf body;

    sm_result_init(&done);
    done.index = index;
    rk_buf_init(&result, SM_RESULT_SIZE_MAX);
    sm_result_encode(&done, &result);
    answer = (struct wire_forward_answer){
        .envelope = node_envelope(NULL, SELF),
        .term = 1,
        .count = 2,
        .items = {{.status = first}, {.status = second}},
    };
    for (uint32_t i = 0; i < 2; i++) {
        if (answer.items[i].status == RK_OK) {
            answer.items[i].result = rk_buf_bytes(&result);
        }
    }
    rk_buf_init(&body, RK_PEER_BODY_SIZE_MAX);
    wire_encode_forward_answer(&answer, &body);
    come_back(RK_OK, 200, rk_buf_bytes(&body));
    rk_buf_done(&body);
    rk_buf_done(&result);
}

/* Two are under way, and a third has come since. */
static void send_two(struct client_list *list)
{
    (void)wait_in(list, 10);
    (void)wait_in(list, 10);
    turn();
    (void)wait_in(list, 10);
}

START_TEST(each_write_has_its_own_answer)
{
    send_two(&small);
    answer(RK_OK, RK_BUSY, 42);
    ck_assert_int_eq(requests[0].status, RK_OK);
    ck_assert_uint_eq(requests[0].result.index, 42);
    ck_assert_int_eq(requests[1].status, RK_BUSY);
    ck_assert_uint_eq(answers[0] + answers[1], 2);
    ck_assert(forwards_are_idle(&forwards));
}
END_TEST

START_TEST(write_that_was_not_appended_waits_in_its_old_place)
{
    send_two(&small);
    answer(RK_OK, RK_NOT_LEADER, 42);
    ck_assert_uint_eq(answers[1], 0);
    ck_assert_ptr_eq(small.first, &requests[1]);
    ck_assert_ptr_eq(small.last, &requests[2]);
    turn(); /* not at once */
    ck_assert_uint_eq(posts_count, 1);
    may_retry = true;
    turn();
    ck_assert_uint_eq(posts_count, 2);
}
END_TEST

static void expect_all_wait(const struct client_list *list)
{
    ck_assert_uint_eq(list->count, 3);
    ck_assert_ptr_eq(list->first, &requests[0]);
    ck_assert(!may_retry);
    ck_assert(forwards_are_idle(&forwards));
}

START_TEST(batch_that_never_got_there_waits_again)
{
    send_two(&small);
    come_back(RK_NOT_FOUND, 0, (struct rk_bytes){0});
    expect_all_wait(&small);
}
END_TEST

START_TEST(batch_that_was_refused_whole_waits_again)
{
    send_two(&large);
    come_back(RK_OK, 403, (struct rk_bytes){0});
    expect_all_wait(&large);
}
END_TEST

static void expect_unknown(void)
{
    ck_assert_int_eq(requests[0].status, RK_UNKNOWN);
    ck_assert_int_eq(requests[1].status, RK_UNKNOWN);
    ck_assert_uint_eq(answers[0] + answers[1], 2);
    ck_assert_uint_eq(small.count, 1);
}

/* Sent again it might be done twice. */
START_TEST(pitfall_113_batch_without_an_answer_has_an_unknown_outcome)
{
    send_two(&small);
    come_back(RK_UNKNOWN, 0, (struct rk_bytes){0});
    expect_unknown();
}
END_TEST

START_TEST(answer_that_cannot_be_read_tells_nothing)
{
    send_two(&small);
    come_back(RK_OK, 200, (struct rk_bytes){.data = (const uint8_t *)"{}", .size = 2});
    expect_unknown();
}
END_TEST

START_TEST(answer_to_another_number_of_writes_tells_nothing)
{
    (void)wait_in(&small, 10);
    turn();
    answer(RK_OK, RK_OK, 42);
    ck_assert_int_eq(requests[0].status, RK_UNKNOWN);
}
END_TEST

TEST_SUITE(forward)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, all_that_wait_travel_together);
    tcase_add_test(tcase, large_ones_travel_alone_and_have_time_to_wait_at_the_leader);
    tcase_add_test(tcase, only_so_many_batches_are_under_way);
    tcase_add_test(tcase, what_cannot_be_sent_waits_in_its_place);
    tcase_add_test(tcase, what_the_leader_cannot_read_is_refused_and_nothing_else);
    tcase_add_test(tcase, each_write_has_its_own_answer);
    tcase_add_test(tcase, write_that_was_not_appended_waits_in_its_old_place);
    tcase_add_test(tcase, batch_that_never_got_there_waits_again);
    tcase_add_test(tcase, batch_that_was_refused_whole_waits_again);
    tcase_add_test(tcase, pitfall_113_batch_without_an_answer_has_an_unknown_outcome);
    tcase_add_test(tcase, answer_that_cannot_be_read_tells_nothing);
    tcase_add_test(tcase, answer_to_another_number_of_writes_tells_nothing);
}
