/* completions.c -- see completions.h. */
#include "node/common/completions.h"

#include "base/assert.h"
#include "base/clock.h"

void completions_init(struct completions *completions, struct rk_meter *meter)
{
    completions->meter = meter;
}

static struct completions_of_loop *of_loop(struct completions *completions,
                                           struct http_server *server)
{
    for (uint32_t i = 0; i < completions->loops_count; i++) {
        if (completions->loops[i].server == server) {
            return &completions->loops[i];
        }
    }
    RK_ASSERT(completions->loops_count < COMPLETIONS_LOOPS_MAX);
    struct completions_of_loop *loop = &completions->loops[completions->loops_count];
    completions->loops_count++;
    loop->server = server;
    loop->count = 0;
    return loop;
}

/* What was refused or given up took another way. */
static void measure(struct rk_meter *meter, const struct completions_of_loop *loop, uint64_t now_us)
{
    for (uint32_t i = 0; i < loop->count; i++) {
        struct client_request *request = loop->items[i].completion;
        if (request->passed_us != 0 && request->status == RK_OK) {
            rk_meter_since(meter, request->stage, request->passed_us, now_us, 1);
        }
        request->passed_us = request->passed_us != 0 ? now_us : 0;
    }
}

static void flush_loop(struct rk_meter *meter, struct completions_of_loop *loop)
{
    if (loop->count > 0) {
        measure(meter, loop, rk_monotonic_us());
        http_server_complete_many(loop->server, loop->items, loop->count);
        loop->count = 0;
    }
}

void completions_add(struct completions *completions, struct client_request *request,
                     enum rk_status status)
{
    request->status = status;
    if (request->completed != NULL) {
        client_list_push(&completions->of_no_loop, request);
        return;
    }
    struct completions_of_loop *loop = of_loop(completions, request->server);
    if (loop->count == COMPLETIONS_MAX) {
        flush_loop(completions->meter, loop);
    }
    loop->items[loop->count] = (struct http_completion){
        .exchange = request->exchange,
        .completion = request,
    };
    loop->count++;
}

void completions_flush(struct completions *completions)
{
    for (uint32_t i = 0; i < completions->loops_count; i++) {
        flush_loop(completions->meter, &completions->loops[i]);
    }
    while (completions->of_no_loop.first != NULL) {
        struct client_request *request = client_list_pop(&completions->of_no_loop);
        request->completed(request);
    }
}
