/* gateway_measure.c -- records request latencies, once per iteration of an HTTP loop, and the load of each client. */
#include "api/caller.h"
#include "base/clock.h"
#include "base/min.h"
#include "base/net/http_status.h"
#include "server/gateway_internal.h"

/* Rendering is done in short slices. A longer one means that the thread was not running, which is no client's fault. */
enum { SLICE_US_MAX = 5000 };

static bool is_measured(const struct client_request *request)
{
    return (request->kind == CLIENT_WRITE || request->kind == CLIENT_READ) &&
           request->wait.topic.kind == SM_TOPIC_NONE;
}

void gateway_measure_submitted(struct gateway_loop *loop, uint64_t now_us)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < loop->submitted_count; i++) {
        struct client_request *request = loop->submitted[i];
        if (is_measured(request)) {
            request->began_us = loop->meter->woke_us;
            request->passed_us = now_us;
            count++;
        }
    }
    if (count > 0) {
        rk_meter_since(loop->meter, RK_MEASURE_HTTP_IN, loop->meter->woke_us, now_us, count);
    }
}

void gateway_measure_sent(struct gateway_loop *loop, uint64_t now_us)
{
    for (uint32_t i = 0; i < loop->answered_count; i++) {
        const struct answered *one = &loop->answered[i];
        rk_meter_since(loop->meter, RK_MEASURE_ANSWER, one->passed_us, now_us, 1);
        rk_meter_since(loop->meter, one->total, one->began_us, now_us, 1);
    }
    loop->answered_count = 0;
    if (loop->local_count > 0) {
        rk_meter_since(loop->meter, RK_MEASURE_READ_LOCAL, loop->meter->woke_us, now_us,
                       loop->local_count);
        loop->local_count = 0;
    }
}

/* Queues a response of this iteration for measurement. Failed and cancelled requests are not measured. */
void gateway_note_answered(struct gateway_loop *loop, const struct client_request *request)
{
    if (request->passed_us == 0 || request->status != RK_OK) {
        return;
    }
    if (loop->answered_count == GATEWAY_ANSWERED_MAX) {
        gateway_measure_sent(loop, rk_monotonic_us());
    }
    loop->answered[loop->answered_count] = (struct answered){
        .total = request->kind == CLIENT_WRITE ? RK_MEASURE_WRITE : RK_MEASURE_READ,
        .began_us = request->began_us,
        .passed_us = request->passed_us,
    };
    loop->answered_count++;
}

struct client_load gateway_client_of(const struct call *call)
{
    const struct api_access *access = call->api.access;
    struct client_load client = {.route = call->api.route};

    caller_address(&call->api, client.identity.address);
    if (access != NULL && access->token.exists) {
        client.identity.token = CLIENT_TOKEN_VALID;
        client.identity.accessor = access->token.rights.accessor;
    } else if (access != NULL && access->secret != NULL) {
        client.identity.token = CLIENT_TOKEN_INVALID;
    }
    return client;
}

static void load_add(const struct gateway_loop *loop, const struct client_load *client)
{
    client_loads_add(loop->gateway->api_options.client_loads, loop->number, client,
                     loop->meter->woke_us);
}

void gateway_charge(const struct gateway_loop *loop, struct client_load client, size_t sent_bytes,
                    uint64_t render_us)
{
    client.usage = (struct client_usage){.sent_bytes = sent_bytes,
                                         .render_us = rk_min_u64(render_us, SLICE_US_MAX)};
    load_add(loop, &client);
}

void gateway_measure_response(const struct call *call, const struct http_response *response)
{
    struct client_load client = gateway_client_of(call);
    const bool sends_body = response->stream == NULL && call->api.request->method != HTTP_HEAD &&
                            response->status != HTTP_STATUS_NOT_MODIFIED;

    rk_meter_answered(call->loop->meter, call->api.route, response->status);
    client.usage = (struct client_usage){.requests = 1,
                                         .received_bytes = call->received_bytes,
                                         .sent_bytes = sends_body ? response->body.size : 0};
    load_add(call->loop, &client);
}
