/* gateway_gzip.c -- decides which responses are compressed, and compresses those that are too large for the cache. */
#include <stdio.h>
#include <string.h>

#include "api/conditions.h"
#include "api/router.h"
#include "backup/gzip.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/min.h"
#include "base/net/http_status.h"
#include "server/accept_encoding.h"
#include "server/gateway_internal.h"

enum {
    GZIPS_MAX = 4, /* at once, for each budget */
    /* Compression costs more than rendering, and is wasted on data that is about to change again. Each budget has
     * one part in GZIP_SHARE of the loop's time, averaged over GZIP_WINDOW_US. */
    GZIP_SHARE = 20,
    GZIP_WINDOW_US = 2000000,
    CHARGE_US_MAX = 2000, /* keeps a pause of the whole process from counting as work */
    STREAM_STEP_SIZE = 64 << 10,
};

/* ACL objects contain secrets, which the compressed size could reveal (BREACH). The body of an error may still be
 * converted (http/error_response.h). */
bool gateway_gzip_is_wanted(const struct call *call, uint32_t status)
{
    return !call->api.route->is_of_acl && status < HTTP_STATUS_BAD_REQUEST &&
           accept_encoding_has_gzip(call->api.request);
}

struct gzip_packer *gateway_gzip_begin(struct gzip_budget *budget)
{
    if (budget->count == GZIPS_MAX || budget->paid_us >= rk_monotonic_us() + GZIP_WINDOW_US) {
        return NULL;
    }
    budget->count++;
    return gzip_packer_new();
}

void gateway_gzip_end(struct gzip_budget *budget, struct gzip_packer *packer)
{
    gzip_packer_free(packer);
    budget->count--;
}

void gateway_gzip_charge(struct gzip_budget *budget, uint64_t began_us)
{
    budget->paid_us = rk_max_u64(budget->paid_us, began_us) +
                      GZIP_SHARE * rk_min_u64(rk_monotonic_us() - began_us, CHARGE_US_MAX);
}

void gateway_gzip_mark(struct http_response *response)
{
    char etag[128];

    /* A cache would apply the headers of a 304 to its stored body, which may be uncompressed. */
    if (response->status != HTTP_STATUS_NOT_MODIFIED) {
        http_response_header_static(response, "Content-Encoding", "gzip");
    }
    /* A strong ETag promises equal bytes, so the compressed body needs its own. */
    for (uint32_t i = 0; i < response->headers_count; i++) {
        const struct http_field header = response->headers[i];
        if (strcmp(header.name, "ETag") == 0 && *header.value == '"') {
            (void)snprintf(etag, sizeof(etag), "%.*s" CONDITIONS_GZIP_SUFFIX "\"",
                           (int)strlen(header.value) - 1, header.value);
            response->headers[i] = response->headers[--response->headers_count];
            http_response_header(response, "ETag", etag);
            return;
        }
    }
}

struct gzip_stream {
    struct http_stream stream; /* must be first */
    struct http_stream *inner;
    struct gzip_budget *budget;
    struct gzip_packer *packer;
    struct rk_bytes input; /* the part of `block` that is not yet compressed */
    bool has_more_output;  /* the last step filled the reader's buffer */
    bool is_last_input;
    bool is_over;
    uint8_t block[STREAM_STEP_SIZE];
};

/* Each block is flushed, because a read must return some bytes and may take only a moment. */
static size_t stream_read(struct http_stream *stream, uint8_t *data, size_t size)
{
    struct gzip_stream *gzip = (struct gzip_stream *)(void *)stream;
    size_t filled = 0;

    while (filled == 0 && !gzip->is_over) {
        if (!gzip->has_more_output && !gzip->is_last_input) {
            const size_t read = gzip->inner->read(gzip->inner, gzip->block, sizeof(gzip->block));
            RK_ASSERT(read != HTTP_STREAM_WAIT);
            if (read == HTTP_STREAM_BROKEN) {
                return read;
            }
            gzip->input = (struct rk_bytes){gzip->block, (uint32_t)read};
            gzip->is_last_input = read == 0;
        }
        const uint64_t began_us = rk_monotonic_us();
        filled = gzip_pack(gzip->packer, &gzip->input, gzip->is_last_input ? GZIP_END : GZIP_PUSH,
                           data, size, &gzip->is_over);
        gzip->has_more_output = filled == size;
        gateway_gzip_charge(gzip->budget, began_us);
    }
    return filled;
}

static void stream_close(struct http_stream *stream)
{
    struct gzip_stream *gzip = (struct gzip_stream *)(void *)stream;

    gzip->inner->close(gzip->inner);
    gateway_gzip_end(gzip->budget, gzip->packer);
    rk_heap_free(gzip);
}

void gateway_gzip_stream(const struct call *call, struct http_response *response)
{
    struct gzip_budget *budget = &call->loop->stream_gzips;
    struct gzip_packer *packer =
        gateway_gzip_is_wanted(call, response->status) ? gateway_gzip_begin(budget) : NULL;

    if (packer == NULL) {
        return;
    }
    struct gzip_stream *gzip = rk_heap_zalloc(1, sizeof(*gzip));
    gzip->stream = (struct http_stream){.read = stream_read, .close = stream_close};
    gzip->inner = response->stream;
    gzip->budget = budget;
    gzip->packer = packer;
    response->stream = &gzip->stream;
    gateway_gzip_mark(response);
}
