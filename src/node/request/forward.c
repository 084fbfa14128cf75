#include "node/request/forward.h"

#include "base/frame.h"
#include "base/heap.h"
#include "base/min.h"
#include "node/common/command_frame.h"
#include "node/common/completions.h"
#include "node/propose/forward_response.h"

/* -- the follower's request -- */

/* The commit waits for the disks of other members, which may be slow although this node's is not. */
static uint32_t batch_timeout_ms(const struct node_context *context, uint64_t bytes)
{
    enum { COMMIT_TIMEOUTS = 12 };
    const uint64_t commit_ms = (uint64_t)COMMIT_TIMEOUTS * context->options->election_timeout_ms;

    return transport_timeout_ms(context, bytes,
                                (uint32_t)rk_max_u64(commit_ms, NODE_FORWARD_TIMEOUT_MS));
}

static struct client_list *queue_of(struct forwards *forwards, bool is_large)
{
    return is_large ? &forwards->large->own : forwards->small;
}

/* Moves `writes` to the front of `queue`, which keeps the queue in order of arrival. */
static void put_back(struct client_list *queue, struct client_list *writes)
{
    client_list_move(writes, queue);
    client_list_move(queue, writes);
}

/* Moves writes from `queue` to `outgoing` until the batch is full. */
static void fill_batch(struct client_list *queue, struct wire_forward *batch,
                       struct outgoing *outgoing)
{
    size_t bytes = 0;

    while (queue->first != NULL && batch->count < RK_FORWARD_ITEMS_MAX &&
           bytes < FORWARD_BYTES_MAX) {
        struct client_request *request = client_list_pop(queue);
        batch->payloads[batch->count++] = command_frame_payload(&request->frame);
        bytes += request->frame.size;
        outgoing->is_repeated |= request->is_repeated;
        client_list_push(&outgoing->items, request);
    }
}

/* Returns false if the batch could not be sent; its writes are then queued again. */
static bool send_batch(struct forwards *forwards, struct client_list *queue, bool is_large)
{
    const struct node_context *context = forwards->proposals->context;
    struct transport *transport = forwards->proposals->consensus->transport;
    /* The leader may hold large writes for the request timeout. */
    const uint32_t held_ms = is_large ? (uint32_t)context_leader_wait_ms(context) : 0;
    struct outgoing request = {
        .type = OUTGOING_FORWARD, .peer = context->view.leader, .is_large = is_large};
    struct wire_forward *batch = rk_heap_zalloc(1, sizeof(*batch));
    struct rk_buf body;

    batch->envelope = transport_envelope(transport, request.peer);
    fill_batch(queue, batch, &request);
    rk_buf_init(&body, RK_PEER_BODY_SIZE_MAX);
    wire_encode_forward(batch, &body);
    const uint32_t timeout_ms = batch_timeout_ms(context, body.size) + held_ms;
    const enum rk_status status =
        transport_post(transport, &request, LINK_BULK, "/raft/forward", &body, timeout_ms);
    if (status == RK_OK) {
        forwards->in_flight[is_large]++;
    } else {
        put_back(queue, &request.items);
    }
    rk_heap_free(batch);
    return status == RK_OK;
}

static bool send_batches(struct forwards *forwards, struct client_list *queue, bool is_large)
{
    const uint32_t in_flight_max = is_large ? FORWARDS_LARGE_MAX : FORWARDS_MAX;

    while (queue->count > 0 && forwards->in_flight[is_large] < in_flight_max) {
        if (!send_batch(forwards, queue, is_large)) {
            return false;
        }
    }
    return true;
}

/* While other writes are held, those must go on without which health checks would freeze, and sessions and instances expire. */
static void send_vital_writes(struct forwards *forwards)
{
    struct client_list vital = {0};

    for (uint32_t count = forwards->small->count; count > 0; count--) {
        struct client_request *request = client_list_pop(forwards->small);
        const bool is_vital = command_frame_is_member_report(&request->frame) ||
                              command_frame_is_renewal(&request->frame);
        client_list_push(is_vital ? &vital : forwards->small, request);
    }
    (void)send_batches(forwards, &vital, false);
    put_back(forwards->small, &vital);
}

void forwards_turn(struct forwards *forwards)
{
    const struct node_context *context = forwards->proposals->context;

    if (!context_may_retry(context)) {
        return;
    }
    if (context_is_below_serving_level(context)) {
        send_vital_writes(forwards);
    } else if (send_batches(forwards, queue_of(forwards, false), false)) {
        (void)send_batches(forwards, queue_of(forwards, true), true);
    }
}

bool forwards_are_idle(const struct forwards *forwards)
{
    return forwards->in_flight[false] == 0 && forwards->in_flight[true] == 0;
}

/* -- the leader's response -- */

/* Returns the status of a write, and stores its result in the request. */
static enum rk_status take_result(struct client_request *request,
                                  const struct wire_forward_item *item)
{
    const bool has_result = item->status == RK_OK || item->status == RK_BEHIND;

    return has_result && sm_result_decode(item->result, &request->result) != RK_OK ? RK_UNKNOWN
                                                                                   : item->status;
}

/* The batch never reached the leader, or the leader refused it before submitting any write. */
static bool is_certainly_not_appended(const struct link_result *result)
{
    return result->status == RK_NOT_FOUND ||
           (result->status == RK_OK && result->http_status != 200);
}

/* The cluster must still remember the first attempt when the last one arrives. */
static bool may_repeat(const struct node_context *context, const struct client_request *request)
{
    const uint64_t attempts_ms =
        2 * context_leader_wait_ms(context) + batch_timeout_ms(context, request->frame.size);

    return command_frame_type(&request->frame) == SM_COMMAND_ONCE &&
           context->now_ms < request->give_up_ms &&
           context->options->idempotency_window_ms > attempts_ms;
}

void forwards_answered(struct forwards *forwards, struct outgoing *outgoing,
                       const struct link_result *result)
{
    struct node_context *context = forwards->proposals->context;
    struct wire_forward_answer *response = rk_heap_alloc(sizeof(*response));
    struct client_list retries = {0};
    const char *reason = NULL;

    RK_ASSERT(forwards->in_flight[outgoing->is_large] > 0);
    forwards->in_flight[outgoing->is_large]--;
    if (is_certainly_not_appended(result)) {
        client_list_move(&retries, &outgoing->items);
    }
    const bool is_valid = outgoing->items.count > 0 && result->status == RK_OK &&
                          wire_decode_forward_answer(result->body, response, &reason) == RK_OK &&
                          response->count == outgoing->items.count;
    for (uint32_t i = 0; outgoing->items.first != NULL; i++) {
        struct client_request *request = client_list_pop(&outgoing->items);
        const enum rk_status status =
            is_valid ? take_result(request, &response->items[i]) : RK_UNKNOWN;
        if (status == RK_NOT_LEADER) {
            client_list_push(&retries, request);
        } else if (status == RK_UNKNOWN && may_repeat(context, request)) {
            request->is_repeated = true;
            client_list_push(&retries, request);
        } else {
            completions_add(context->completions, request, status);
        }
    }
    if (retries.count > 0) {
        context_retry_later(context);
        put_back(queue_of(forwards, outgoing->is_large), &retries);
    }
    rk_heap_free(response);
}

/* -- on the leader -- */

/* Every member applies every entry, so a command that this version cannot decode must not enter the log. */
static bool is_valid_command(struct rk_bytes payload)
{
    struct rk_frame frame;
    struct sm_command command;

    return payload.size <= RK_COMMAND_SIZE_MAX && rk_frame_read_payload(payload, &frame) == RK_OK &&
           frame.type == RAFT_ENTRY_COMMAND && sm_command_decode(frame.body, &command) == RK_OK &&
           command.type != SM_COMMAND_FEATURE_LEVEL;
}

static void submit(struct write_router *router, struct rk_bytes payload, struct origin origin)
{
    struct rk_buf frame;

    rk_buf_init(&frame, RK_FRAME_SIZE_MAX);
    (void)rk_buf_extend(&frame, RK_FRAME_HEADER_SIZE);
    rk_buf_append(&frame, payload.data, payload.size);
    write_router_submit(router, &frame, origin);
    rk_buf_done(&frame);
}

static void submit_batch(struct forwards *forwards, struct http_exchange *exchange,
                         const struct wire_forward *batch, enum rk_status status)
{
    const struct node_context *context = forwards->proposals->context;
    struct forward_in *response = forward_response_new(
        forwards->proposals->consensus->transport, exchange, batch->envelope.from, batch->count);

    if (!context_is_leader(context) || !context->view.is_term_committed) {
        status = RK_NOT_LEADER;
    }
    for (uint32_t i = 0; i < batch->count; i++) {
        if (status != RK_OK) {
            forward_response_set(response, i, status, NULL);
        } else if (!is_valid_command(batch->payloads[i])) {
            forward_response_set(response, i, RK_INVALID, NULL);
        } else {
            submit(forwards->router, batch->payloads[i],
                   (struct origin){.type = ORIGIN_FORWARD, .forward = response, .item = i});
        }
    }
    forward_response_release(response);
}

/* Returns NULL if the request was refused. The caller frees the batch, which points into the exchange. */
static struct wire_forward *decode_batch(struct forwards *forwards, struct http_exchange *exchange)
{
    struct transport *transport = forwards->proposals->consensus->transport;
    struct wire_forward *batch = rk_heap_alloc(sizeof(*batch));
    const char *reason = NULL;

    if (wire_decode_forward(http_exchange_request(exchange)->body, batch, &reason) != RK_OK) {
        transport_refuse(transport, exchange, 400, reason);
    } else if ((reason = transport_refusal(transport, &batch->envelope)) != NULL) {
        transport_refuse(transport, exchange, 403, reason);
    } else {
        return batch;
    }
    rk_heap_free(batch);
    return NULL;
}

static bool has_large_write(const struct wire_forward *batch)
{
    for (uint32_t i = 0; i < batch->count; i++) {
        if (batch->payloads[i].size >= LARGE_SIZE) {
            return true;
        }
    }
    return false;
}

void forwards_received(struct forwards *forwards, struct http_exchange *exchange)
{
    struct wire_forward *batch = decode_batch(forwards, exchange);

    if (batch == NULL) {
        return;
    }
    if (!has_large_write(batch) || !large_must_wait(forwards->large)) {
        submit_batch(forwards, exchange, batch, RK_OK);
    } else if (!large_hold(forwards->large, exchange)) {
        submit_batch(forwards, exchange, batch, RK_BUSY);
    }
    rk_heap_free(batch);
}

void forwards_resume(struct forwards *forwards, struct http_exchange *exchange,
                     enum rk_status status)
{
    struct wire_forward *batch = decode_batch(forwards, exchange);

    if (batch != NULL) {
        submit_batch(forwards, exchange, batch, status);
        rk_heap_free(batch);
    }
}
