/* gateway_render.c -- fills a cache entry and sends it.
 *
 * Rendering and compression run in slices of about a millisecond, one in each iteration of the loop. The
 * request that started the work drives it, and other requests wait in the entry's queue. Rendering never waits
 * for a client, so slow readers do not hold a root. */
#include "api/answer.h"
#include "backup/gzip.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/min.h"
#include "server/gateway_internal.h"

enum {
    SLICE_US = 1000,
    READ_SIZE = 64 << 10,
    TOO_LARGE_MS = 1000, /* until the next attempt to cache a response that did not fit */

    GZIP_SIZE_MIN = 32 << 10,
    GZIP_STEP_SIZE = 16 << 10,
};

static void buf_shrink(struct rk_buf *buf)
{
    if (buf->size < buf->capacity) {
        buf->data = rk_heap_realloc(buf->data, buf->size);
        buf->capacity = buf->size;
    }
}

/* --- sending --- */

static void send_entry(struct call *call, bool is_compressed)
{
    struct gateway_loop *loop = call->loop;
    struct cached_response *entry = call->read.entry;
    struct http_response response;

    call->read.entry = NULL;
    http_response_init(&response, 0);
    answer_copy_head(&response, &entry->head, &loop->view);
    if (is_compressed) {
        gateway_gzip_mark(&response);
    }
    http_response_share_body(&response, is_compressed ? &entry->compressed : &entry->body,
                             &entry->owner);
    gateway_respond(call, &response);
}

/* --- compression --- */

static bool wants_gzip(const struct call *call)
{
    return call->read.entry->body.size >= GZIP_SIZE_MIN &&
           gateway_gzip_is_wanted(call, call->read.entry->head.status);
}

static void compression_stop(struct call *call)
{
    gateway_gzip_end(&call->loop->cached_gzips, call->read.gzip);
    call->read.gzip = NULL;
}

/* Returns whether there is more to do. */
static bool compress_step(struct call *call)
{
    struct cached_response *entry = call->read.entry;
    const size_t left = entry->body.size - call->read.gzip_offset;
    struct rk_bytes input = {.data = entry->body.data + call->read.gzip_offset,
                             .size = (uint32_t)rk_min_u64(left, GZIP_STEP_SIZE)};
    uint8_t block[GZIP_STEP_SIZE];
    bool is_over = false;

    const size_t size =
        gzip_pack(call->read.gzip, &input, input.size == left ? GZIP_END : GZIP_MORE, block,
                  sizeof(block), &is_over);
    call->read.gzip_offset = (uint32_t)(input.data - entry->body.data);
    rk_buf_append(&entry->compressed, block, size);
    return !is_over && !entry->compressed.overflowed;
}

static void compress_slice(struct call *call)
{
    struct cached_response *entry = call->read.entry;
    const uint64_t began_us = rk_monotonic_us();
    bool has_more = true;

    do {
        has_more = compress_step(call);
    } while (has_more && rk_monotonic_us() - began_us < SLICE_US);
    gateway_gzip_charge(&call->loop->cached_gzips, began_us);
    if (has_more) {
        gateway_wait(call, NULL);
        return;
    }
    compression_stop(call);
    buf_shrink(&entry->compressed);
    if (entry->compressed.overflowed || !response_cache_fit(entry)) {
        rk_buf_done(&entry->compressed);
        (void)response_cache_fit(entry);
    }
    entry->state = CACHED_COMPRESSED;
    gateway_wake_all(&entry->waiters);
    send_entry(call, entry->compressed.size > 0);
}

/* Returns false if the loop cannot afford it. */
static bool compression_begin(struct call *call)
{
    struct cached_response *entry = call->read.entry;

    call->read.gzip = gateway_gzip_begin(&call->loop->cached_gzips);
    if (call->read.gzip == NULL) {
        return false;
    }
    entry->state = CACHED_COMPRESSING;
    rk_buf_init(&entry->compressed, entry->body.size / 10 * 9); /* must save at least 10% */
    call->read.gzip_offset = 0;
    return true;
}

static void deliver(struct call *call)
{
    struct cached_response *entry = call->read.entry;
    const bool is_wanted = wants_gzip(call);

    if (entry->state == CACHED_RENDERING || (is_wanted && entry->state == CACHED_COMPRESSING)) {
        gateway_wait(call, &entry->waiters);
    } else if (entry->state == CACHED_TOO_LARGE) {
        response_cache_release(entry);
        call->read.entry = NULL;
        call->read.must_stream = true;
        gateway_wait(call, NULL);
    } else if (is_wanted && entry->state == CACHED_READY && compression_begin(call)) {
        compress_slice(call);
    } else {
        send_entry(call, is_wanted && entry->compressed.size > 0);
    }
}

/* --- rendering --- */

static void rendering_stop(struct call *call)
{
    call->read.source->close(call->read.source);
    call->read.source = NULL;
    gateway_slot_release(call->loop, call->read.slot);
}

/* Returns the result of the stream's read(), or HTTP_STREAM_BROKEN if the body does not fit. */
static size_t render_step(struct call *call)
{
    struct cached_response *entry = call->read.entry;
    uint8_t *place = rk_buf_extend(&entry->body, READ_SIZE);

    if (place == NULL || !response_cache_fit(entry)) {
        return HTTP_STREAM_BROKEN;
    }
    const size_t size = call->read.source->read(call->read.source, place, READ_SIZE);
    RK_ASSERT(size != HTTP_STREAM_WAIT);
    entry->body.size -= READ_SIZE - (size == HTTP_STREAM_BROKEN ? 0 : size);
    return size;
}

static void render_slice(struct call *call)
{
    struct cached_response *entry = call->read.entry;
    const uint64_t began_us = rk_monotonic_us();
    size_t size = 0;

    do {
        size = render_step(call);
        if (size > 0 && size != HTTP_STREAM_BROKEN && rk_monotonic_us() - began_us >= SLICE_US) {
            gateway_wait(call, NULL);
            return;
        }
    } while (size > 0 && size != HTTP_STREAM_BROKEN);
    rendering_stop(call);
    gateway_turn_end(call);
    if (size == HTTP_STREAM_BROKEN) {
        rk_buf_done(&entry->body);
        entry->state = CACHED_TOO_LARGE;
        entry->expires_ms = rk_monotonic_ms() + TOO_LARGE_MS;
    } else {
        buf_shrink(&entry->body);
        entry->state = CACHED_READY;
    }
    (void)response_cache_fit(entry);
    gateway_wake_all(&entry->waiters);
    deliver(call);
}

void gateway_render_begin(struct call *call, uint32_t slot, struct http_response *response)
{
    answer_copy_head(&call->read.entry->head, response, &call->loop->view);
    gateway_slot_hold(call->loop, slot);
    call->read.slot = slot;
    call->read.source = response->stream;
    response->stream = NULL;
    http_response_done(response);
    render_slice(call);
}

void gateway_render_keep(struct call *call, struct http_response *response)
{
    struct cached_response *entry = call->read.entry;

    answer_copy_head(&entry->head, response, &call->loop->view);
    rk_buf_append(&entry->body, response->body.data, response->body.size);
    if (rk_buf_status(&entry->body) != RK_OK || !response_cache_fit(entry)) {
        response_cache_remove(entry);
        response_cache_release(entry);
        call->read.entry = NULL;
        gateway_respond(call, response);
        return;
    }
    http_response_done(response);
    entry->state = CACHED_READY;
    deliver(call);
}

void gateway_render_continue(struct call *call)
{
    if (call->read.source != NULL) {
        render_slice(call);
    } else if (call->read.gzip != NULL) {
        compress_slice(call);
    } else {
        deliver(call);
    }
}

/* A call ends during rendering or compression only at shutdown, so its waiters need not be woken. */
void gateway_render_end(struct call *call)
{
    struct cached_response *entry = call->read.entry;

    if (call->read.source != NULL || call->read.gzip != NULL) {
        response_cache_remove(entry);
        while (!TAILQ_EMPTY(&entry->waiters)) {
            gateway_wait_cancel(TAILQ_FIRST(&entry->waiters));
        }
    }
    if (call->read.source != NULL) {
        rendering_stop(call);
    }
    if (call->read.gzip != NULL) {
        compression_stop(call);
    }
    response_cache_release(entry);
}
