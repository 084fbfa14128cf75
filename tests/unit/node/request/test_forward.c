/* Write forwarding, on the follower and on the leader. */
#include "unit/node/request/write_fixture.h"

#include "node/propose/forward_response.h"
#include "support/run.h"

/* -- on a follower -- */

static struct sent {
    enum rk_status link_status; /* what the link returns for a batch */
    uint32_t count;
    uint32_t writes_count; /* this and timeout_ms describe the latest batch */
    uint32_t timeout_ms;
} sent;

/* NOLINTNEXTLINE(bugprone-reserved-identifier): the linker prescribes the names */
__typeof__(link_post) __real_link_post, __wrap_link_post;

/* NOLINTNEXTLINE(readability-function-size): link_post() has these parameters */
enum rk_status __wrap_link_post(struct link *link, enum link_class class, const char *address,
                                const char *path, struct rk_buf *body, uint32_t timeout_ms,
                                uint64_t cookie)
{
    static struct wire_forward batch;
    const char *reason = NULL;

    if (strcmp(path, "/raft/forward") == 0) {
        if (sent.link_status != RK_OK) {
            rk_buf_done(body);
            return sent.link_status;
        }
        ck_assert_int_eq(class, LINK_BULK);
        ck_assert_int_eq(wire_decode_forward(rk_buf_bytes(body), &batch, &reason), RK_OK);
        ck_assert_uint_eq(batch.envelope.to, fixture_peer("n2")->id);
        sent.count++;
        sent.writes_count = batch.count;
        sent.timeout_ms = timeout_ms;
    }
    return __real_link_post(link, class, address, path, body, timeout_ms, cookie);
}

static void follow(void)
{
    sent = (struct sent){.link_status = RK_OK};
    lead();
    depose();
}

START_TEST(queued_writes_are_sent_in_one_batch)
{
    follow();
    (void)put(2, SMALL);
    turn();
    ck_assert_uint_eq(sent.count, 1);
    ck_assert_uint_eq(sent.writes_count, 2);
    ck_assert_uint_eq(sent.timeout_ms, NODE_FORWARD_TIMEOUT_MS);
    ck_assert_uint_eq(writes->waiting.count, 0);
    ck_assert(!forwards_are_idle(&writes->forwards));
}
END_TEST

START_TEST(large_writes_have_their_own_batch_with_a_longer_timeout)
{
    follow();
    (void)put(1, LARGE_SIZE);
    (void)put(1, SMALL);
    turn();
    ck_assert_uint_eq(sent.count, 2);
    ck_assert_uint_eq(sent.timeout_ms, NODE_FORWARD_TIMEOUT_MS + context_leader_wait_ms(context));
}
END_TEST

START_TEST(batches_in_flight_are_limited)
{
    follow();
    for (uint32_t i = 0; i <= FORWARDS_MAX; i++) {
        (void)put(1, SMALL);
        turn();
    }
    (void)put((FORWARDS_LARGE_MAX * FORWARD_BYTES_MAX / HALF_MIB) + 1, HALF_MIB);
    turn();
    ck_assert_uint_eq(sent.count, FORWARDS_MAX + FORWARDS_LARGE_MAX);
    ck_assert_uint_eq(writes->waiting.count, 1);
    ck_assert_uint_eq(writes->large.own.count, 1);
}
END_TEST

START_TEST(batch_that_cannot_be_sent_returns_to_the_front)
{
    follow();
    const struct client_request *first = put(3, HALF_MIB);
    sent.link_status = RK_BUSY;
    turn();
    ck_assert_uint_eq(writes->large.own.count, 3);
    ck_assert_ptr_eq(writes->large.own.first, first);
    ck_assert(forwards_are_idle(&writes->forwards));
}
END_TEST

/* Sends a batch of `count` writes, queues one more, and returns the first. */
static const struct client_request *forward_writes(uint32_t count, uint32_t value_size)
{
    follow();
    const struct client_request *first = put(count, value_size);
    turn();
    (void)put(1, value_size);
    return first;
}

enum { RESULT_INDEX = 42 };

/* The leader reports two writes: the first was applied, the second has this status. */
static void respond(enum rk_status status)
{
    static struct wire_forward_answer response;
    struct sm_result result;
    struct rk_buf encoded;
    struct rk_buf body;

    sm_result_init(&result);
    result.index = RESULT_INDEX;
    rk_buf_init(&encoded, SM_RESULT_SIZE_MAX);
    sm_result_encode(&result, &encoded);
    response = (struct wire_forward_answer){
        .envelope = fixture_envelope(fixture_peer("n2")),
        .term = 2,
        .count = 2,
        .items = {{.status = RK_OK, .result = rk_buf_bytes(&encoded)}, {.status = status}},
    };
    rk_buf_init(&body, RK_PEER_BODY_SIZE_MAX);
    wire_encode_forward_answer(&response, &body);
    fixture_answer(fixture_post_to("/raft/forward", "n2"), &body);
    rk_buf_done(&encoded);
}

static void respond_with_garbage(enum rk_status status, uint32_t http_status)
{
    struct fixture_post *post = fixture_post_to("/raft/forward", "n2");

    post->is_answered = true;
    node_link_result(fixture.node, &(struct link_result){.cookie = post->cookie,
                                                         .status = status,
                                                         .http_status = http_status,
                                                         .body = {(const uint8_t *)"{}", 2}});
    ck_assert(forwards_are_idle(&writes->forwards));
}

START_TEST(each_write_gets_its_own_result)
{
    const struct client_request *requests = forward_writes(2, SMALL);

    respond(RK_BUSY);
    ck_assert_int_eq(status_of(&requests[0]), RK_OK);
    ck_assert_uint_eq(requests[0].result.index, RESULT_INDEX);
    ck_assert_int_eq(status_of(&requests[1]), RK_BUSY);
    ck_assert(forwards_are_idle(&writes->forwards));
}
END_TEST

START_TEST(write_that_was_not_appended_is_retried_first_after_a_delay)
{
    const struct client_request *requests = forward_writes(2, SMALL);

    respond(RK_NOT_LEADER);
    ck_assert_int_eq(status_of(&requests[1]), PENDING);
    ck_assert_ptr_eq(writes->waiting.first, &requests[1]);
    ck_assert_ptr_eq(writes->waiting.last, &requests[2]);
    turn();
    ck_assert_uint_eq(sent.count, 1);
    fixture_advance(NODE_RETRY_MS);
    turn();
    ck_assert_uint_eq(sent.count, 2);
}
END_TEST

START_TEST(batch_that_never_arrived_is_retried)
{
    const struct client_request *first = forward_writes(2, SMALL);

    respond_with_garbage(RK_NOT_FOUND, 0);
    ck_assert_uint_eq(writes->waiting.count, 3);
    ck_assert_ptr_eq(writes->waiting.first, first);
    ck_assert(!context_may_retry(context));
}
END_TEST

START_TEST(batch_that_was_refused_is_retried)
{
    const struct client_request *first = forward_writes(2, LARGE_SIZE);

    respond_with_garbage(RK_OK, 403);
    ck_assert_uint_eq(writes->large.own.count, 3);
    ck_assert_ptr_eq(writes->large.own.first, first);
    ck_assert(!context_may_retry(context));
}
END_TEST

/* A retry could apply the writes twice. */
START_TEST(pitfall_113_batch_without_a_valid_response_has_an_unknown_outcome)
{
    const struct client_request *requests = forward_writes(3, SMALL);

    if (_i == 0) {
        respond_with_garbage(RK_UNKNOWN, 0);
    } else if (_i == 1) {
        respond_with_garbage(RK_OK, 200);
    } else {
        respond(RK_BUSY); /* one result is missing */
    }
    ck_assert_int_eq(status_of(&requests[0]), RK_UNKNOWN);
    ck_assert_int_eq(status_of(&requests[2]), RK_UNKNOWN);
    ck_assert_uint_eq(writes->waiting.count, 1);
}
END_TEST

/* -- on the leader -- */

static raft_index index_of(const struct batch *batch, uint32_t item)
{
    struct sm_result result;

    sm_result_init(&result);
    ck_assert_int_eq(sm_result_decode(response_to(batch)->items[item].result, &result), RK_OK);
    const raft_index index = result.index;
    sm_result_done(&result);
    return index;
}

/* Proposes a batch of `count` writes, and returns the origin of the first. The test reports their outcomes. */
static struct origin intercept_batch(uint32_t count, const struct batch **ret)
{
    struct proposals *proposals = &fixture.node->proposals;
    struct rk_buf frames[4];

    lead();
    for (uint32_t i = 0; i < count; i++) {
        frames[i] = put_frame(SMALL);
    }
    *ret = receive_batch(frames, count);
    ck_assert_uint_eq(proposals->count, count);
    const struct origin first = proposals->origins[0];
    for (uint32_t i = 0; i < count; i++) {
        ck_assert_uint_eq(proposals->origins[i].item, i);
        proposals->origins[i].type = ORIGIN_NOBODY;
    }
    return first;
}

static void report_applied(struct origin origin, uint32_t item, size_t body_size)
{
    struct sm_result result;

    sm_result_init(&result);
    result.index = RESULT_INDEX + item;
    if (body_size > 0) {
        memset(rk_buf_extend(&result.body, body_size), 0, body_size);
    }
    origin.item = item;
    origin_done(context, origin, RK_OK, &result);
    sm_result_done(&result);
}

START_TEST(response_waits_for_the_last_write_of_the_batch)
{
    const struct batch *batch = NULL;
    const struct origin origin = intercept_batch(2, &batch);

    report_applied(origin, 1, 0);
    ck_assert_int_eq(batch_status(batch), PENDING);
    report_applied(origin, 0, 0);
    ck_assert_uint_eq(response_to(batch)->envelope.to, fixture_peer("n2")->id);
    ck_assert_uint_eq(response_to(batch)->term, 1);
    ck_assert_uint_eq(response_to(batch)->count, 2);
    ck_assert_uint_eq(index_of(batch, 0), RESULT_INDEX);
    ck_assert_uint_eq(index_of(batch, 1), RESULT_INDEX + 1);
}
END_TEST

START_TEST(result_that_does_not_fit_the_response_is_unknown)
{
    const struct batch *batch = NULL;
    const struct origin origin = intercept_batch(4, &batch);

    for (uint32_t i = 0; i < 4; i++) {
        report_applied(origin, i, i < 3 ? FORWARDED_RESULTS_MAX / 3 : 0);
    }
    ck_assert_int_eq(response_to(batch)->items[1].status, RK_OK);
    ck_assert_int_eq(response_to(batch)->items[2].status, RK_UNKNOWN);
    ck_assert_int_eq(response_to(batch)->items[3].status, RK_OK);
    ck_assert_uint_eq(index_of(batch, 3), RESULT_INDEX + 3);
}
END_TEST

START_TEST(only_a_leader_with_a_committed_term_accepts_writes)
{
    lead();
    if (_i == 0) {
        context->view.role = RAFT_FOLLOWER;
    } else {
        context->view.is_term_committed = false;
    }
    ck_assert_int_eq(batch_status(receive_one(put_frame(SMALL))), RK_NOT_LEADER);
    ck_assert_uint_eq(fixture.node->proposals.count, 0);
}
END_TEST

START_TEST(pitfall_141_invalid_commands_do_not_enter_the_log)
{
    struct rk_buf frames[2] = {command_frame(
        &(struct sm_command){.type = SM_COMMAND_FEATURE_LEVEL, .feature_level.level = 2})};

    rk_buf_init(&frames[1], RK_FRAME_SIZE_MAX);
    const size_t begin = rk_frame_begin(&frames[1], RAFT_ENTRY_COMMAND);
    rk_buf_append_text(&frames[1], "\xff");
    rk_frame_end(&frames[1], begin);
    lead();
    const struct wire_forward_answer *response = response_to(receive_batch(frames, 2));
    ck_assert_int_eq(response->items[0].status, RK_INVALID);
    ck_assert_int_eq(response->items[1].status, RK_INVALID);
    ck_assert_uint_eq(fixture.node->proposals.count, 0);
}
END_TEST

START_TEST(rejected_write_carries_the_reason)
{
    lead();
    fill_state();
    const struct batch *batch = receive_one(put_frame(LARGE_SIZE / 2));
    const struct rk_bytes result = response_to(batch)->items[0].result;
    ck_assert_int_eq(batch_status(batch), RK_BEHIND);
    ck_assert_ptr_nonnull(memmem(result.data, result.size, "max-state-size", 14));
}
END_TEST

START_TEST(batch_from_another_cluster_is_refused)
{
    static struct wire_forward forward;
    struct rk_buf frame = put_frame(SMALL);
    struct batch *batch = &clients.batches[clients.batches_count++];

    lead();
    forward.envelope = fixture_envelope(fixture_peer("n2"));
    forward.envelope.cluster_low++;
    forward.count = 1;
    forward.payloads[0] = command_frame_payload(&frame);
    rk_buf_init(&batch->body, RK_PEER_BODY_SIZE_MAX);
    wire_encode_forward(&forward, &batch->body);
    fixture_request(&batch->exchange, "/raft/forward", &batch->body);
    ck_assert_uint_eq(batch->exchange.status, 403);
    ck_assert_uint_eq(fixture.node->proposals.count, 0);
    rk_buf_done(&frame);
}
END_TEST

START_TEST(malformed_batch_is_refused)
{
    struct batch *batch = &clients.batches[clients.batches_count++];

    lead();
    rk_buf_init(&batch->body, RK_PEER_BODY_SIZE_MAX);
    rk_buf_append_text(&batch->body, "{}");
    fixture_request(&batch->exchange, "/raft/forward", &batch->body);
    ck_assert_uint_eq(batch->exchange.status, 400);
}
END_TEST

START_TEST(timeout_grows_with_the_election_timeout)
{
    follow();
    fixture.options.election_timeout_ms = 3000;
    (void)put(1, SMALL);
    turn();
    ck_assert_uint_eq(sent.timeout_ms, 36000);
}
END_TEST

/* -- a change of leader -- */

START_TEST(former_leader_is_awaited_only_if_it_was_heard_recently)
{
    const bool is_silent = _i == 1;

    (void)forward_writes(1, SMALL);
    fixture_advance(is_silent ? 400 : 50);
    fixture_follow("n3", 3);
    ck_assert_uint_eq(fixture_post_to("/raft/forward", "n2")->expires_ms,
                      fixture.now_ms + (is_silent ? 0 : 800));
}
END_TEST

START_TEST(former_leader_is_awaited_after_a_slow_transfer)
{
    struct http_exchange vote;

    (void)forward_writes(1, SMALL);
    fixture_receive(
        &vote, "n3",
        &(struct raft_message){.type = RAFT_VOTE_REQUEST,
                               .term = 3,
                               .vote_request = {.transfer = true, .last = context->view.last}});
    fixture_advance(1500);
    fixture_persist();
    fixture_follow("n3", 3);
    ck_assert_uint_eq(fixture_post_to("/raft/forward", "n2")->expires_ms, fixture.now_ms + 7200);
    fixture_exchange_done(&vote);
}
END_TEST

/* Forwards a plain write and two with idempotency keys, and loses the response. Returns the first of those two. */
static const struct client_request *lose_writes_with_keys(uint32_t window_ms)
{
    fixture.options.idempotency_window_ms = window_ms;
    follow();
    const struct client_request *plain = put(1, SMALL);
    for (uint32_t size = 1; size <= 2; size++) {
        struct rk_buf frame = put_frame(SMALL);
        const struct sm_command once = {.type = SM_COMMAND_ONCE,
                                        .once = {.token = {(const uint8_t *)"ab", size},
                                                 .window_ms = window_ms,
                                                 .command = rk_frame_body(rk_buf_bytes(&frame))}};
        command_frame_replace(&frame, &once);
        (void)submit(frame);
    }
    turn();
    respond_with_garbage(RK_UNKNOWN, 0);
    ck_assert_int_eq(status_of(plain), RK_UNKNOWN);
    return plain + 1;
}

START_TEST(write_with_a_key_is_repeated_and_a_refusal_leaves_it_unknown)
{
    const struct client_request *requests = lose_writes_with_keys(60000);

    fixture_advance(NODE_RETRY_MS);
    turn();
    respond(RK_BUSY);
    ck_assert_int_eq(status_of(&requests[0]), RK_OK);
    ck_assert_int_eq(status_of(&requests[1]), RK_UNKNOWN);
}
END_TEST

START_TEST(repeated_write_that_times_out_is_unknown)
{
    const struct client_request *request = lose_writes_with_keys(60000);

    ck_assert_int_eq(status_of(request), PENDING);
    fixture_advance(context_leader_wait_ms(context));
    turn();
    ck_assert_int_eq(status_of(request), RK_UNKNOWN);
}
END_TEST

START_TEST(write_is_not_repeated_if_its_key_could_be_forgotten)
{
    ck_assert_int_eq(status_of(lose_writes_with_keys(2000)), RK_UNKNOWN);
}
END_TEST

TEST_SUITE(forward)
{
    tcase_add_checked_fixture(tcase, write_fixture_open, write_fixture_close);
    tcase_add_test(tcase, queued_writes_are_sent_in_one_batch);
    tcase_add_test(tcase, large_writes_have_their_own_batch_with_a_longer_timeout);
    tcase_add_test(tcase, batches_in_flight_are_limited);
    tcase_add_test(tcase, batch_that_cannot_be_sent_returns_to_the_front);
    tcase_add_test(tcase, each_write_gets_its_own_result);
    tcase_add_test(tcase, write_that_was_not_appended_is_retried_first_after_a_delay);
    tcase_add_test(tcase, batch_that_never_arrived_is_retried);
    tcase_add_test(tcase, batch_that_was_refused_is_retried);
    tcase_add_loop_test(tcase, pitfall_113_batch_without_a_valid_response_has_an_unknown_outcome, 0,
                        3);
    tcase_add_test(tcase, response_waits_for_the_last_write_of_the_batch);
    tcase_add_test(tcase, result_that_does_not_fit_the_response_is_unknown);
    tcase_add_loop_test(tcase, only_a_leader_with_a_committed_term_accepts_writes, 0, 2);
    tcase_add_test(tcase, pitfall_141_invalid_commands_do_not_enter_the_log);
    tcase_add_test(tcase, rejected_write_carries_the_reason);
    tcase_add_test(tcase, batch_from_another_cluster_is_refused);
    tcase_add_test(tcase, malformed_batch_is_refused);
    tcase_add_test(tcase, timeout_grows_with_the_election_timeout);
    tcase_add_test(tcase, former_leader_is_awaited_after_a_slow_transfer);
    tcase_add_loop_test(tcase, former_leader_is_awaited_only_if_it_was_heard_recently, 0, 2);
    tcase_add_test(tcase, write_with_a_key_is_repeated_and_a_refusal_leaves_it_unknown);
    tcase_add_test(tcase, repeated_write_that_times_out_is_unknown);
    tcase_add_test(tcase, write_is_not_repeated_if_its_key_could_be_forgotten);
}
