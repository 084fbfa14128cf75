/* gateway_measure.c -- records request latencies, once per iteration of an HTTP loop. */
#include "base/clock.h"
#include "server/gateway_internal.h"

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
