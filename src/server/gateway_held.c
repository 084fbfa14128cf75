/* gateway_held.c -- responses that are streamed from a held root: large listings and backups.
 *
 * Nothing that is replaced can be freed while an older root is held, and max-state-size does not
 * count that memory. A stream is therefore aborted before a slow reader can exhaust the memory. */
#include "base/heap.h"
#include "base/log.h"
#include "options/memory.h"
#include "server/gateway_internal.h"

struct held_stream {
    struct http_stream stream; /* first */
    struct http_stream *inner; /* NULL: aborted */
    struct gateway_loop *loop;
    uint32_t slot;
    uint64_t memory_at_start;
};

static size_t held_read(struct http_stream *stream, uint8_t *data, size_t size)
{
    struct held_stream *held = (struct held_stream *)(void *)stream;

    return held->inner != NULL ? held->inner->read(held->inner, data, size) : HTTP_STREAM_BROKEN;
}

static void held_release(struct held_stream *held)
{
    struct gateway_loop *loop = held->loop;

    held->inner->close(held->inner);
    held->inner = NULL;
    root_release(loop->gateway->board, loop->slots_first + held->slot);
    loop->slots_used &= ~(UINT32_C(1) << held->slot);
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

void gateway_held_begin(struct gateway_loop *loop, uint32_t slot, struct http_response *response)
{
    struct held_stream *held = rk_heap_zalloc(1, sizeof(*held));

    held->stream = (struct http_stream){.read = held_read, .close = held_close};
    held->inner = response->stream;
    held->loop = loop;
    held->slot = slot;
    held->memory_at_start = node_state_bytes(loop->gateway->node);
    loop->slots_used |= UINT32_C(1) << slot;
    loop->held[slot] = held;
    response->stream = &held->stream;
}

/* A low max-state-size on a large machine is no reason to abort a backup. */
uint64_t gateway_held_memory_share(const struct options *options)
{
    const uint64_t derived = options_state_size_for(options_memory_usable(options->http_threads));

    return derived > options->max_state_size ? derived : options->max_state_size;
}

/* The growth since a stream began counts too, so that a state far above the limit can be backed up. */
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
