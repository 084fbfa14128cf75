/* gateway_turns.c -- reads that wait within their HTTP loop: for a turn to render or stream, or for another
 * request's rendering.
 *
 * A waiting read holds neither a root nor a buffer, so its cost is that of its connection. Each connection has
 * at most one request, which bounds the queues. */
#include "base/assert.h"
#include "server/gateway_internal.h"

static void resume(struct call *call)
{
    const struct http_completion completion = {
        .exchange = call->request.exchange,
        .completion = &call->request,
        .is_urgent = call->read.turn != NULL || call->read.gzip != NULL,
    };

    http_server_complete_many(call->request.server, &completion, 1);
}

void gateway_wait(struct call *call, struct call_queue *queue)
{
    RK_ASSERT(call->read.queue == NULL);
    call->read.is_waiting = true;
    call->completions_due++;
    http_exchange_suspend(call->request.exchange);
    if (queue == NULL) {
        resume(call);
        return;
    }
    call->read.queue = queue;
    TAILQ_INSERT_TAIL(queue, call, read.in_queue);
}

void gateway_wait_cancel(struct call *call)
{
    if (call->read.queue != NULL) {
        TAILQ_REMOVE(call->read.queue, call, read.in_queue);
        call->read.queue = NULL;
    }
}

static void wake(struct call *call)
{
    gateway_wait_cancel(call);
    resume(call);
}

void gateway_wake_all(struct call_queue *queue)
{
    while (!TAILQ_EMPTY(queue)) {
        wake(TAILQ_FIRST(queue));
    }
}

void gateway_turns_init(struct gateway_turns *turns, uint32_t count)
{
    *turns = (struct gateway_turns){.free_count = count};
    TAILQ_INIT(&turns->waiters);
}

bool gateway_turn_take(struct call *call, struct gateway_turns *turns)
{
    if (call->read.turn == turns) {
        return true;
    }
    gateway_turn_end(call);
    if (turns->free_count == 0 || turns->is_paused || !TAILQ_EMPTY(&turns->waiters)) {
        gateway_wait(call, &turns->waiters);
        return false;
    }
    turns->free_count--;
    call->read.turn = turns;
    return true;
}

void gateway_turn_end(struct call *call)
{
    if (call->read.turn != NULL) {
        call->read.turn->free_count++;
        call->read.turn = NULL;
    }
}

/* The turn is reserved before the read wakes, so that a later request cannot take it. */
void gateway_turns_grant(struct gateway_turns *turns)
{
    turns->is_paused = false;
    while (turns->free_count > 0 && !TAILQ_EMPTY(&turns->waiters)) {
        struct call *call = TAILQ_FIRST(&turns->waiters);
        turns->free_count--;
        call->read.turn = turns;
        wake(call);
    }
}
