#include "node/common/completions.h"

#include "base/assert.h"
#include "base/clock.h"

void completions_init(struct completions *completions, struct rk_meter *meter)
{
    completions->meter = meter;
}

static struct completion_batch *batch_for(struct completions *completions,
                                          struct http_server *server)
{
    for (uint32_t i = 0; i < completions->batches_count; i++) {
        if (completions->batches[i].server == server) {
            return &completions->batches[i];
        }
    }
    RK_ASSERT(completions->batches_count < COMPLETIONS_LOOPS_MAX);
    struct completion_batch *batch = &completions->batches[completions->batches_count];
    completions->batches_count++;
    batch->server = server;
    batch->count = 0;
    return batch;
}

/* Failed requests are left out, because they skip stages. */
static void measure(struct rk_meter *meter, const struct completion_batch *batch, uint64_t now_us)
{
    for (uint32_t i = 0; i < batch->count; i++) {
        struct client_request *request = batch->items[i].completion;
        if (request->passed_us != 0 && request->status == RK_OK) {
            rk_meter_since(meter, request->stage, request->passed_us, now_us, 1);
        }
        request->passed_us = request->passed_us != 0 ? now_us : 0;
    }
}

static void flush_batch(struct rk_meter *meter, struct completion_batch *batch)
{
    if (batch->count > 0) {
        measure(meter, batch, rk_monotonic_us());
        http_server_complete_many(batch->server, batch->items, batch->count);
        batch->count = 0;
    }
}

/* Whether the result is the one that the cluster remembers under the write's idempotency key. Any other says nothing about an
 * earlier attempt. */
static bool is_remembered(const struct sm_result *result, enum rk_status status)
{
    return status == RK_OK && result->reason != SM_DENIED && result->reason != SM_TOO_MANY_TOKENS &&
           result->reason != SM_VALIDATION_OUTDATED;
}

void completions_add(struct completions *completions, struct client_request *request,
                     enum rk_status status)
{
    request->status =
        request->is_repeated && !is_remembered(&request->result, status) ? RK_UNKNOWN : status;
    if (request->completed != NULL) {
        client_list_push(&completions->callbacks, request);
        return;
    }
    struct completion_batch *batch = batch_for(completions, request->server);
    if (batch->count == COMPLETIONS_MAX) {
        flush_batch(completions->meter, batch);
    }
    batch->items[batch->count] = (struct http_completion){
        .exchange = request->exchange,
        .completion = request,
    };
    batch->count++;
}

void completions_flush(struct completions *completions)
{
    for (uint32_t i = 0; i < completions->batches_count; i++) {
        flush_batch(completions->meter, &completions->batches[i]);
    }
    while (completions->callbacks.first != NULL) {
        struct client_request *request = client_list_pop(&completions->callbacks);
        request->completed(request);
    }
}
