#include "node/propose/forward_response.h"

#include "base/heap.h"

struct forward_in {
    struct transport *transport;
    struct http_exchange *exchange;
    uint32_t references; /* the creator, and each write without an outcome */
    struct wire_forward_answer answer;
    struct rk_buf results; /* encoded */
    uint32_t result_offsets[RK_FORWARD_ITEMS_MAX];
};

struct forward_in *forward_response_new(struct transport *transport, struct http_exchange *exchange,
                                        raft_node_id from, uint32_t count)
{
    struct forward_in *response = rk_heap_zalloc(1, sizeof(*response));

    RK_ASSERT(count <= RK_FORWARD_ITEMS_MAX);
    response->transport = transport;
    response->exchange = exchange;
    response->references = count + 1;
    response->answer.envelope = transport_envelope(transport, from);
    response->answer.count = count;
    rk_buf_init(&response->results, FORWARDED_RESULTS_MAX);
    return response;
}

static void keep_result(struct forward_in *response, uint32_t item, const struct sm_result *result)
{
    struct wire_forward_item *answer = &response->answer.items[item];
    const size_t begin = response->results.size;

    sm_result_encode(result, &response->results);
    if (response->results.overflowed) {
        response->results.overflowed = false;
        response->results.size = begin;
        answer->status = RK_UNKNOWN;
    }
    answer->result.size = (uint32_t)(response->results.size - begin);
    response->result_offsets[item] = (uint32_t)begin;
}

void forward_response_set(struct forward_in *response, uint32_t item, enum rk_status status,
                          const struct sm_result *result)
{
    RK_ASSERT(item < response->answer.count);
    response->answer.items[item].status = status;
    if (result != NULL && (status == RK_OK || status == RK_BEHIND)) {
        keep_result(response, item, result);
    }
    forward_response_release(response);
}

void forward_response_release(struct forward_in *response)
{
    struct rk_buf body;

    RK_ASSERT(response->references > 0);
    if (--response->references > 0) {
        return;
    }
    for (uint32_t i = 0; i < response->answer.count; i++) {
        struct rk_bytes *result = &response->answer.items[i].result;
        result->data =
            result->size > 0 ? response->results.data + response->result_offsets[i] : NULL;
    }
    response->answer.term = response->transport->context->view.hard_state.term;
    rk_buf_init(&body, RK_PEER_BODY_SIZE_MAX);
    wire_encode_forward_answer(&response->answer, &body);
    transport_respond(response->transport, response->exchange, &body);
    rk_buf_done(&response->results);
    rk_heap_free(response);
}
