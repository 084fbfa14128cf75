/* gateway_held.c -- responses that are streamed from a held root: large listings and backups.
 *
 * Nothing that is replaced can be freed while an older root is held, and max-state-size does not
 * count that memory. A stream is therefore aborted before a slow reader can exhaust the memory. */
#include "base/assert.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/log.h"
#include "base/min.h"
#include "options/memory.h"
#include "server/gateway_internal.h"

enum { STALLED_MS = 3000 };

_Static_assert(GATEWAY_SLOTS_PER_LOOP <= 64, "slots_used has a bit for each");

uint32_t gateway_slot_choose(const struct gateway_loop *loop)
{
    for (uint32_t i = 1; i < GATEWAY_SLOTS_PER_LOOP; i++) {
        if ((loop->slots_used & (UINT64_C(1) << i)) == 0) {
            return i;
        }
    }
    return 0;
}

void gateway_slot_hold(struct gateway_loop *loop, uint32_t slot)
{
    RK_ASSERT(slot != 0);
    loop->slots_used |= UINT64_C(1) << slot;
}

void gateway_slot_release(struct gateway_loop *loop, uint32_t slot)
{
    root_release(loop->gateway->board, loop->slots_first + slot);
    loop->slots_used &= ~(UINT64_C(1) << slot);
}

struct held_stream {
    struct http_stream stream; /* must be first */
    struct http_stream *inner; /* NULL: aborted */
    struct gateway_loop *loop;
    struct http_exchange *exchange; /* NULL: it has ended */
    struct client_load client;
    uint32_t slot;
    uint64_t memory_at_start;
    uint64_t read_ms; /* when its connection last took data */
    bool is_backup;
};

static size_t held_read(struct http_stream *stream, uint8_t *data, size_t size)
{
    struct held_stream *held = (struct held_stream *)(void *)stream;

    if (held->inner == NULL) {
        return HTTP_STREAM_BROKEN;
    }
    const uint64_t began_us = rk_monotonic_us();
    const size_t filled = held->inner->read(held->inner, data, size);
    held->read_ms = began_us / 1000;
    gateway_charge(held->loop, held->client, filled <= size ? filled : 0,
                   rk_monotonic_us() - began_us);
    return filled;
}

static void held_release(struct held_stream *held)
{
    struct gateway_loop *loop = held->loop;

    held->inner->close(held->inner);
    held->inner = NULL;
    gateway_slot_release(loop, held->slot);
    loop->streams.free_count++;
    loop->held[held->slot] = NULL;
}

static void held_close(struct http_stream *stream)
{
    struct held_stream *held = (struct held_stream *)(void *)stream;

    if (held->inner != NULL) {
        held_release(held);
    }
    rk_heap_free(held);
}

void gateway_held_begin(struct call *call, uint32_t slot, struct http_response *response)
{
    struct gateway_loop *loop = call->loop;
    struct held_stream *held = rk_heap_zalloc(1, sizeof(*held));

    held->stream = (struct http_stream){.read = held_read, .close = held_close};
    held->inner = response->stream;
    held->loop = loop;
    held->exchange = call->request.exchange;
    held->client = gateway_client_of(call);
    held->slot = slot;
    held->memory_at_start = node_state_bytes(loop->gateway->node);
    held->read_ms = rk_monotonic_ms();
    held->is_backup = call->api.is_backup;
    call->read.turn = NULL; /* the stream may outlive the call */
    call->read.slot = slot;
    gateway_slot_hold(loop, slot);
    loop->held[slot] = held;
    response->stream = &held->stream;
}

void gateway_held_end(const struct call *call)
{
    struct held_stream *held = call->loop->held[call->read.slot];

    if (held != NULL && held->exchange == call->request.exchange) {
        held->exchange = NULL;
    }
}

/* The socket's buffer holds megabytes, so a slow client can read for many seconds before the stream is read again. */
static void progress_refresh(struct held_stream *held, uint64_t now_ms)
{
    if (held->exchange != NULL && now_ms - held->read_ms >= STALLED_MS) {
        held->read_ms =
            now_ms - rk_min_u64(now_ms - held->read_ms, http_exchange_stalled_ms(held->exchange));
    }
}

/* Backups are exempt, because the HTTP server enforces a minimum rate for them. */
void gateway_held_make_room(struct gateway_loop *loop)
{
    struct held_stream *slowest = NULL;

    if (TAILQ_EMPTY(&loop->streams.waiters) || loop->streams.free_count > 0) {
        return;
    }
    const uint64_t now_ms = rk_monotonic_ms();
    for (uint32_t slot = 0; slot < GATEWAY_SLOTS_PER_LOOP; slot++) {
        struct held_stream *held = loop->held[slot];
        if (held != NULL && !held->is_backup) {
            progress_refresh(held, now_ms);
            slowest = slowest == NULL || held->read_ms < slowest->read_ms ? held : slowest;
        }
    }
    const uint64_t stalled_ms = slowest == NULL ? 0 : now_ms - slowest->read_ms;
    if (stalled_ms >= STALLED_MS) {
        rk_log(RK_LOG_WARN, "quota", "stalled_response_aborted", RK_U64("stalled_ms", stalled_ms),
               RK_END);
        held_release(slowest);
    }
}

/* Uses at least the size derived from available memory, so a low max-state-size does not abort backups. */
uint64_t gateway_held_memory_share(const struct options *options)
{
    const uint64_t derived = options_state_size_for(options_memory_usable(options->http_threads));

    return derived > options->max_state_size ? derived : options->max_state_size;
}

/* Aborts a stream only if memory also grew since it began, so an oversized state can still be backed up. */
void gateway_held_limit_memory(struct gateway_loop *loop)
{
    const uint64_t share = loop->gateway->memory_share;
    const uint64_t memory = node_state_bytes(loop->gateway->node);

    for (uint32_t slot = 0; memory > 2 * share && slot < GATEWAY_SLOTS_PER_LOOP; slot++) {
        struct held_stream *held = loop->held[slot];
        if (held != NULL && memory > held->memory_at_start + share / 2) {
            rk_log(RK_LOG_WARN, "quota", "response_aborted", RK_U64("memory_bytes", memory),
                   RK_U64("limit_bytes", 2 * share), RK_END);
            held_release(held);
        }
    }
}
