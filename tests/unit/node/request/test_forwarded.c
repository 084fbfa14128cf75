/* A follower's batch at the leader: each write on its own, one answer for all. */
#include "node/request/forwarded.h"

#include <check.h>
#include <string.h>

#include "base/frame.h"
#include "http/server.h"
#include "network/wire.h"
#include "node/inbound.h"
#include "node/propose/levels.h"
#include "node/propose/quota.h"
#include "node/request/propose.h"
#include "support/run.h"

enum { SELF = 1, FOLLOWER = 2, TERM = 7, TIMEOUT_MS = 400, PUT_SIZE = 10 };

struct http_exchange {
    struct http_request request;
    struct rk_buf body; /* of the request */
};

static struct options options = {.election_timeout_ms = TIMEOUT_MS};
static struct node_context context;
static struct large_writes large;
static struct tail tail;
static struct node_peers peers;
static struct http_exchange exchange;
static struct wire_forward batch; /* that comes in */
static struct rk_buf frames[RK_FORWARD_ITEMS_MAX];
static struct origin origins[RK_FORWARD_ITEMS_MAX]; /* what was proposed */
static uint32_t proposed_count;
static enum rk_status propose_status;
static struct rk_buf answer_body;
static struct wire_forward_answer answer;
static uint32_t answers;
static uint32_t refused; /* the HTTP status; 0: it was not */
static const char *refusal;

/* -- what the part asks of the others -- */

struct wire_envelope node_envelope(const struct node *node, raft_node_id to)
{
    (void)node;
    return (struct wire_envelope){
        .cluster_high = 1,
        .from = to == SELF ? FOLLOWER : SELF,
        .to = to,
        .from_incarnation = 1,
        .protocol = RK_PROTOCOL_VERSION,
        .election_timeout_ms = TIMEOUT_MS,
    };
}

const char *node_envelope_refusal(struct node *node, const struct wire_envelope *envelope)
{
    (void)node;
    (void)envelope;
    return refusal;
}

const char *node_quota_reason(struct node *node)
{
    (void)node;
    return "the state is full";
}

const char *node_feature_reason(const struct node *node)
{
    (void)node;
    return "n3 is too old";
}

enum rk_status node_propose(struct node *node, struct rk_buf *frame, struct origin origin)
{
    (void)node;
    if (propose_status == RK_OK) {
        origins[proposed_count] = origin;
        proposed_count++;
        rk_buf_done(frame);
    }
    return propose_status;
}

void node_answer_buf(struct node *node, struct http_exchange *answered, struct rk_buf *body)
{
    const char *reason = NULL;

    (void)node;
    ck_assert_ptr_eq(answered, &exchange);
    answer_body = *body;
    answers++;
    ck_assert_int_eq(wire_decode_forward_answer(rk_buf_bytes(body), &answer, &reason), RK_OK);
}

void node_refuse(struct node *node, struct http_exchange *answered, uint32_t http_status,
                 const char *reason)
{
    (void)node;
    ck_assert_ptr_eq(answered, &exchange);
    ck_assert_ptr_nonnull(reason);
    refused = http_status;
}

const struct http_request *http_exchange_request(const struct http_exchange *asked)
{
    return &asked->request;
}

enum rk_status node_progress(const struct node *node, raft_node_id id, struct raft_peer_view *ret)
{
    (void)node;
    (void)id;
    (void)ret;
    return RK_NOT_FOUND;
}

/* -- */

static void setup(void)
{
    context = (struct node_context){
        .options = &options,
        .id = SELF,
        .membership = {.members_count = 3},
        .view = {.role = RAFT_LEADER, .is_term_committed = true, .hard_state = {.term = TERM}},
    };
    tail_init(&tail, (struct raft_entry_id){.index = 0}, 0);
    large_open(&large, &tail, &peers);
    rk_buf_init(&answer_body, 0);
    rk_buf_init(&exchange.body, RK_PEER_BODY_SIZE_MAX);
    propose_status = RK_OK;
}

static void teardown(void)
{
    for (uint32_t i = 0; i < batch.count; i++) {
        rk_buf_done(&frames[i]);
    }
    rk_buf_done(&exchange.body);
    rk_buf_done(&answer_body);
    tail_done(&tail);
}

static void add_bytes(struct rk_bytes command)
{
    struct rk_buf *frame = &frames[batch.count];

    rk_buf_init(frame, RK_FRAME_SIZE_MAX);
    const size_t begin = rk_frame_begin(frame, RAFT_ENTRY_COMMAND);
    rk_buf_append(frame, command.data, command.size);
    rk_frame_end(frame, begin);
    batch.payloads[batch.count] = (struct rk_bytes){
        .data = frame->data + RK_FRAME_HEADER_SIZE,
        .size = (uint32_t)frame->size - RK_FRAME_HEADER_SIZE,
    };
    batch.count++;
}

static void add(const struct sm_command *command)
{
    struct rk_buf encoded;

    rk_buf_init(&encoded, RK_COMMAND_SIZE_MAX);
    sm_command_encode(command, &encoded);
    add_bytes(rk_buf_bytes(&encoded));
    rk_buf_done(&encoded);
}

static void add_put(uint32_t value_size)
{
    static const uint8_t value[LARGE_SIZE];

    add(&(struct sm_command){
        .type = SM_COMMAND_KV_PUT,
        .put = {.key = {.data = (const uint8_t *)"k", .size = 1},
                .value = {.data = value, .size = value_size}},
    });
}

static void receive(void)
{
    batch.envelope = node_envelope(NULL, SELF);
    wire_encode_forward(&batch, &exchange.body);
    exchange.request = (struct http_request){.body = rk_buf_bytes(&exchange.body)};
    forwarded_received(&large, &context, &exchange, NULL);
}

static void expect_refused(uint32_t item, enum rk_status status)
{
    ck_assert_uint_eq(answers, 1);
    ck_assert_int_eq(answer.items[item].status, status);
}

/* Write `item` was applied, with a body of that size. */
static void apply(uint32_t item, size_t body_size)
{
    struct sm_result result;

    sm_result_init(&result);
    result.index = 40 + item;
    (void)rk_buf_extend(&result.body, body_size);
    forwarded_done(origins[item].forward, origins[item].item, RK_OK, &result);
    sm_result_done(&result);
}

static raft_index index_of(uint32_t item)
{
    struct sm_result result;

    sm_result_init(&result);
    ck_assert_int_eq(sm_result_decode(answer.items[item].result, &result), RK_OK);
    sm_result_done(&result);
    return result.index;
}

START_TEST(batch_is_answered_once_the_last_of_its_writes_is_done)
{
    add_put(PUT_SIZE);
    add_put(PUT_SIZE);
    receive();
    ck_assert_uint_eq(proposed_count, 2);
    apply(1, 0);
    ck_assert_uint_eq(answers, 0);
    apply(0, 0);
    ck_assert_uint_eq(answers, 1);
    ck_assert_uint_eq(answer.envelope.to, FOLLOWER);
    ck_assert_uint_eq(answer.term, TERM);
    ck_assert_uint_eq(answer.count, 2);
    ck_assert_uint_eq(index_of(0), 40);
    ck_assert_uint_eq(index_of(1), 41);
}
END_TEST

START_TEST(results_that_do_not_fit_an_answer_are_unknown)
{
    for (uint32_t i = 0; i < 4; i++) {
        add_put(PUT_SIZE);
    }
    receive();
    for (uint32_t i = 0; i < 3; i++) {
        apply(i, FORWARDED_RESULTS_MAX / 3);
    }
    apply(3, 0);
    ck_assert_int_eq(answer.items[1].status, RK_OK);
    ck_assert_int_eq(answer.items[2].status, RK_UNKNOWN);
    ck_assert_int_eq(answer.items[3].status, RK_OK);
    ck_assert_uint_eq(index_of(3), 43);
}
END_TEST

START_TEST(who_does_not_lead_takes_nothing)
{
    context.view.role = RAFT_FOLLOWER;
    add_put(PUT_SIZE);
    receive();
    expect_refused(0, RK_NOT_LEADER);
    ck_assert_uint_eq(proposed_count, 0);
}
END_TEST

START_TEST(leader_takes_nothing_before_its_term_has_committed)
{
    context.view.is_term_committed = false;
    add_put(PUT_SIZE);
    receive();
    expect_refused(0, RK_NOT_LEADER);
}
END_TEST

/* Pitfall 141: it would be applied by every node, at every start. */
START_TEST(pitfall_141_what_is_no_command_does_not_get_into_the_log)
{
    add(&(struct sm_command){.type = SM_COMMAND_FEATURE_LEVEL, .feature_level = {.level = 2}});
    add_bytes((struct rk_bytes){.data = (const uint8_t *)"\xff", .size = 1});
    receive();
    expect_refused(0, RK_INVALID);
    expect_refused(1, RK_INVALID);
    ck_assert_uint_eq(proposed_count, 0);
}
END_TEST

START_TEST(refused_write_says_why)
{
    struct sm_result why;

    propose_status = RK_BEHIND;
    add_put(PUT_SIZE);
    receive();
    expect_refused(0, RK_BEHIND);
    sm_result_init(&why);
    ck_assert_int_eq(sm_result_decode(answer.items[0].result, &why), RK_OK);
    ck_assert_uint_eq(why.body.size, strlen(node_feature_reason(NULL)));
    sm_result_done(&why);
}
END_TEST

START_TEST(batch_of_a_stranger_is_refused)
{
    refusal = "of another cluster";
    add_put(PUT_SIZE);
    receive();
    ck_assert_uint_eq(refused, 403);
    ck_assert_uint_eq(proposed_count, 0);
}
END_TEST

START_TEST(bytes_that_are_no_batch_are_refused)
{
    exchange.request = (struct http_request){.body = {.data = (const uint8_t *)"{}", .size = 2}};
    forwarded_received(&large, &context, &exchange, NULL);
    ck_assert_uint_eq(refused, 400);
}
END_TEST

/* Another batch of large ones waits already. */
static void receive_behind_another(void)
{
    ck_assert(large_hold(&large, &context, NULL));
    receive();
}

START_TEST(large_writes_wait_for_their_turn_and_small_ones_do_not)
{
    add_put(PUT_SIZE);
    receive_behind_another();
    ck_assert_uint_eq(proposed_count, 1);
    apply(0, 0);

    add_put(LARGE_SIZE);
    exchange.body.size = 0;
    receive();
    ck_assert_uint_eq(proposed_count, 1);
    ck_assert_uint_eq(large.held_count, 2);
    forwarded_take(&context, &exchange, RK_OK, NULL);
    ck_assert_uint_eq(proposed_count, 3);
    rk_buf_done(&answer_body);
    apply(1, 0);
    apply(2, 0);
}
END_TEST

START_TEST(large_writes_that_waited_in_vain_are_not_done)
{
    add_put(LARGE_SIZE);
    receive_behind_another();
    ck_assert_uint_eq(answers, 0);
    forwarded_take(&context, &exchange, RK_BUSY, NULL);
    expect_refused(0, RK_BUSY);
    ck_assert_uint_eq(proposed_count, 0);
}
END_TEST

START_TEST(large_writes_that_have_no_place_to_wait_are_not_done)
{
    while (large_hold(&large, &context, NULL)) {
    }
    add_put(LARGE_SIZE);
    receive();
    expect_refused(0, RK_BUSY);
}
END_TEST

TEST_SUITE(forwarded)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, batch_is_answered_once_the_last_of_its_writes_is_done);
    tcase_add_test(tcase, results_that_do_not_fit_an_answer_are_unknown);
    tcase_add_test(tcase, who_does_not_lead_takes_nothing);
    tcase_add_test(tcase, leader_takes_nothing_before_its_term_has_committed);
    tcase_add_test(tcase, pitfall_141_what_is_no_command_does_not_get_into_the_log);
    tcase_add_test(tcase, refused_write_says_why);
    tcase_add_test(tcase, batch_of_a_stranger_is_refused);
    tcase_add_test(tcase, bytes_that_are_no_batch_are_refused);
    tcase_add_test(tcase, large_writes_wait_for_their_turn_and_small_ones_do_not);
    tcase_add_test(tcase, large_writes_that_waited_in_vain_are_not_done);
    tcase_add_test(tcase, large_writes_that_have_no_place_to_wait_are_not_done);
}
