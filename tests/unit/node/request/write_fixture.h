/* write_fixture.h -- clients and peers for the tests of the write path, on top of node_fixture.h. */
#ifndef RK_TESTS_UNIT_NODE_REQUEST_WRITE_FIXTURE_H
#define RK_TESTS_UNIT_NODE_REQUEST_WRITE_FIXTURE_H

#include <check.h>
#include <string.h>

#include "node/common/command_frame.h"
#include "unit/node/node_fixture.h"

enum {
    CLIENTS_MAX = 128,
    BATCHES_MAX = 32,
    SMALL = 10, /* value sizes */
    HALF_MIB = 1 << 19,
    PENDING = -1, /* instead of a status */
};

/* A batch that n2 forwards to this node. */
struct batch {
    struct http_exchange exchange;
    struct rk_buf body;
};

static struct {
    struct client_request requests[CLIENTS_MAX];
    struct http_exchange exchanges[CLIENTS_MAX];
    uint32_t count;
    uint64_t sender; /* of the next writes */
    struct batch batches[BATCHES_MAX];
    uint32_t batches_count;
} clients;

static struct node_context *context;
static struct node_writes *writes;

static inline void write_fixture_open(void)
{
    fixture_open();
    context = &fixture.node->context;
    writes = &fixture.node->writes;
    memset(&clients, 0, sizeof(clients));
}

/* Verifies that every write and every batch has had exactly one response. */
static inline void write_fixture_close(void)
{
    for (uint32_t i = 0; i < fixture.posts_count; i++) {
        if (!fixture.posts[i].is_answered && strcmp(fixture.posts[i].path, "/raft/forward") == 0) {
            fixture_lose(&fixture.posts[i], RK_UNKNOWN);
        }
    }
    writes_stop(writes);
    ck_assert(writes_are_idle(writes));
    fixture_close();
    for (uint32_t i = 0; i < clients.count; i++) {
        ck_assert_uint_eq(clients.exchanges[i].answers, 1);
        rk_buf_done(&clients.requests[i].frame);
        sm_result_done(&clients.requests[i].result);
    }
    for (uint32_t i = 0; i < clients.batches_count; i++) {
        ck_assert_uint_eq(clients.batches[i].exchange.answers, 1);
        fixture_exchange_done(&clients.batches[i].exchange);
        rk_buf_done(&clients.batches[i].body);
    }
}

/* -- the node -- */

static inline raft_index last_index(void)
{
    return context->view.last.index;
}

/* The parts of an iteration of the event loop that concern writes. */
static inline void turn(void)
{
    struct node *node = fixture.node;

    writes_turn(writes);
    reads_turn(&node->reads);
    node_deliver_results(node);
    node_apply(node);
    reads_applied(&node->reads);
    write_router_turn(&writes->router);
    node_deliver_results(node);
}

/* -- peers -- */

/* The peer accepts all appends and heartbeats that were sent to it. */
static inline void acknowledge(const char *name)
{
    static struct wire_message sent;

    for (const struct fixture_post *post = fixture_post_to("/raft/append", name); post != NULL;
         post = fixture_post_to("/raft/append", name)) {
        fixture_decode(post, &sent);
        struct raft_message response = {.type = RAFT_APPEND_RESPONSE, .term = sent.message.term};
        if (sent.message.type == RAFT_HEARTBEAT_REQUEST) {
            response.type = RAFT_HEARTBEAT_RESPONSE;
            response.heartbeat_response = (struct raft_heartbeat_response){
                .round = sent.message.heartbeat_request.round, .last = last_index()};
        } else {
            const struct raft_append_request *append = &sent.message.append_request;
            response.append_response = (struct raft_append_response){
                .accepted = true,
                .match = append->previous.index + append->entries_count,
                .sequence = append->sequence};
        }
        fixture_reply("/raft/append", name, &response);
    }
}

/* Commits and applies the log, and ends the current heartbeat round. */
static inline void replicate(void)
{
    acknowledge("n2");
    acknowledge("n3");
    fixture_persist();
}

static inline void lead(void)
{
    fixture_lead();
    replicate();
}

/* n2 becomes the leader of term 2. */
static inline void depose(void)
{
    fixture_follow("n2", 2);
    ck_assert(context_has_leader(context));
}

/* -- local clients -- */

static inline struct rk_buf put_frame(uint32_t value_size)
{
    static const uint8_t value[HALF_MIB];

    return command_frame(&(struct sm_command){
        .type = SM_COMMAND_KV_PUT,
        .put = {.key = {(const uint8_t *)"k", 1}, .value = {value, value_size}}});
}

/* Wraps the command in `frame` for the anonymous ACL token. Takes over the frame. */
static inline struct rk_buf guarded(struct rk_buf frame, bool allows_by_default)
{
    const struct sm_command command = {.type = SM_COMMAND_GUARDED,
                                       .guarded = {.accessor = acl_anonymous_id,
                                                   .allows_by_default = allows_by_default,
                                                   .command = rk_frame_body(rk_buf_bytes(&frame))}};

    command_frame_replace(&frame, &command);
    return frame;
}

/* Takes over the frame. */
static inline struct client_request *submit_waiting(struct rk_buf frame, uint64_t until_ms)
{
    ck_assert_uint_lt(clients.count, CLIENTS_MAX);
    struct client_request *request = &clients.requests[clients.count];

    *request =
        (struct client_request){.kind = CLIENT_WRITE,
                                .exchange = &clients.exchanges[clients.count++],
                                .frame = frame,
                                .sender = clients.sender,
                                .wait.until_ms = until_ms,
                                .give_up_ms = context->now_ms + context_leader_wait_ms(context)};
    sm_result_init(&request->result);
    writes_take(writes, request);
    return request;
}

static inline struct client_request *submit(struct rk_buf frame)
{
    return submit_waiting(frame, 0);
}

/* Submits `count` writes, and returns the first. */
static inline struct client_request *put(uint32_t count, uint32_t value_size)
{
    for (uint32_t i = 0; i < count; i++) {
        (void)submit(put_frame(value_size));
    }
    return &clients.requests[clients.count - count];
}

/* Returns the status of a write, or PENDING. */
static inline int status_of(const struct client_request *request)
{
    completions_flush(&fixture.node->completions);
    return request->exchange->answers > 0 ? (int)request->status : PENDING;
}

/* Submits a write, and runs a healthy cluster until the write is complete. */
static inline struct client_request *execute(struct rk_buf frame)
{
    enum { ROUNDS_MAX = 20 };
    struct client_request *request = submit(frame);

    for (uint32_t i = 0; status_of(request) == PENDING; i++) {
        ck_assert_uint_lt(i, ROUNDS_MAX);
        turn();
        replicate();
        fixture_advance(NODE_RETRY_MS);
    }
    return request;
}

/* Sets max-state-size so low that a put is rejected. */
static inline void fill_state(void)
{
    ck_assert_int_eq(execute(put_frame(SMALL))->status, RK_OK);
    context->state_limit = 1;
    ck_assert_int_eq(execute(put_frame(LARGE_SIZE / 2))->status, RK_QUOTA);
}

/* -- forwarded writes -- */

/* Takes over the frames. */
static inline struct batch *receive_batch(struct rk_buf *frames, uint32_t count)
{
    ck_assert_uint_lt(clients.batches_count, BATCHES_MAX);
    struct batch *batch = &clients.batches[clients.batches_count++];

    fixture_forward(&batch->exchange, frames, count, &batch->body);
    for (uint32_t i = 0; i < count; i++) {
        rk_buf_done(&frames[i]);
    }
    return batch;
}

static inline struct batch *receive_one(struct rk_buf frame)
{
    return receive_batch(&frame, 1);
}

/* The result is valid until the next call. */
static inline const struct wire_forward_answer *response_to(const struct batch *batch)
{
    static struct wire_forward_answer response;
    const char *reason = NULL;

    ck_assert_uint_eq(batch->exchange.answers, 1);
    ck_assert_int_eq(
        wire_decode_forward_answer(rk_buf_bytes(&batch->exchange.body), &response, &reason), RK_OK);
    return &response;
}

/* Returns the status of the first write of a batch, or PENDING. */
static inline int batch_status(const struct batch *batch)
{
    return batch->exchange.answers > 0 ? (int)response_to(batch)->items[0].status : PENDING;
}

/* Proposes large writes until the leader has its limit in flight. */
static inline void saturate(void)
{
    (void)put(LARGE_BYTES_MAX / HALF_MIB, HALF_MIB);
    while (writes_are_due(writes)) {
        turn();
    }
    ck_assert_uint_eq(writes->large.own.count, 0);
}

#endif
