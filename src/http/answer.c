#include "http/answer.h"

#include <microhttpd.h>
#include <string.h>

#include "base/assert.h"
#include "base/heap.h"
#include "base/net/http_status.h"

enum {
    STREAM_BLOCK_SIZE = 64 * 1024,
    IDLE_STREAM_BLOCK_SIZE = 1024,
    OWN_HEAD_SIZE_MAX =
        256, /* status line, Date, Connection and the length, which libmicrohttpd adds */
};

static ssize_t stream_read(void *context, uint64_t position, char *data, size_t size)
{
    struct http_stream *stream = context;
    const size_t filled = stream->read(stream, (uint8_t *)data, size);

    (void)position;
    if (filled == HTTP_STREAM_WAIT) {
        return 0; /* the connection is suspended */
    }
    if (filled == HTTP_STREAM_BROKEN) {
        return MHD_CONTENT_READER_END_WITH_ERROR;
    }
    return filled == 0 ? MHD_CONTENT_READER_END_OF_STREAM : (ssize_t)filled;
}

static void stream_close(void *context)
{
    struct http_stream *stream = context;

    stream->close(stream);
}

/* For a response of unknown length whose body is not sent. libmicrohttpd 0.9 would announce chunks and then send the
 * last chunk, which the client takes for the start of the next response. With this flag it closes the connection. */
static void omit_length(struct MHD_Response *mhd)
{
    const enum MHD_Result set =
        MHD_set_response_options(mhd, MHD_RF_HTTP_VERSION_1_0_ONLY, MHD_RO_END);
    RK_ASSERT(set == MHD_YES);
}

void http_answer_for_head(struct http_answer *answer)
{
    if (answer->is_stream) {
        omit_length(answer->mhd);
    }
}

bool http_answer_lacks_length(const struct http_response *response)
{
    return response->status == HTTP_STATUS_NOT_MODIFIED && response->body.size == 0;
}

/* NOLINTNEXTLINE(readability-non-const-parameter): the library defines the signature. */
static ssize_t nothing_read(void *context, uint64_t position, char *data, size_t size)
{
    (void)context;
    (void)position;
    (void)data;
    (void)size;
    return MHD_CONTENT_READER_END_OF_STREAM;
}

/* Takes body or stream out of *response. */
static struct MHD_Response *answer_of_body(struct http_response *response,
                                           struct http_answer *answer)
{
    static char nothing[1];
    struct http_stream *stream = response->stream;

    if (stream != NULL) {
        response->stream = NULL;
        return MHD_create_response_from_callback(
            MHD_SIZE_UNKNOWN, stream->is_mostly_idle ? IDLE_STREAM_BLOCK_SIZE : STREAM_BLOCK_SIZE,
            stream_read, stream, stream_close);
    }
    if (http_answer_lacks_length(response)) {
        struct MHD_Response *mhd =
            MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, 1, nothing_read, NULL, NULL);
        RK_ASSERT(mhd != NULL);
        omit_length(mhd);
        return mhd;
    }
    if (response->body.size == 0) {
        return MHD_create_response_from_buffer(0, nothing, MHD_RESPMEM_PERSISTENT);
    }
    struct rk_buf body = response->body;
    if (response->body_owner != NULL) {
        answer->body = rk_buf_bytes(&body);
        answer->body_owner = response->body_owner;
        response->body_owner = NULL;
        return MHD_create_response_from_buffer(body.size, body.data, MHD_RESPMEM_PERSISTENT);
    }
    if (body.is_lent) {
        body.data = memcpy(rk_heap_alloc(body.size), body.data, body.size);
    } else {
        rk_buf_init(&response->body, body.size_max);
    }
    answer->body = (struct rk_bytes){body.data, (uint32_t)body.size};
    return MHD_create_response_from_buffer_with_free_callback(body.size, body.data, rk_heap_free);
}

struct http_answer *http_answer_new(struct http_response *response, bool closes_connection)
{
    const bool is_stream = response->stream != NULL;
    struct http_answer *answer = rk_heap_alloc(sizeof(*answer));

    *answer = (struct http_answer){
        .status = response->status,
        .is_bulk = response->is_bulk,
        .is_stream = is_stream,
        .head_size = OWN_HEAD_SIZE_MAX,
    };
    answer->mhd = answer_of_body(response, answer);
    RK_ASSERT(answer->mhd != NULL);
    for (uint32_t i = 0; i < response->headers_count; i++) {
        answer->head_size += (uint32_t)(strlen(response->headers[i].name) +
                                        strlen(response->headers[i].value) + sizeof(": \r\n"));
        /* A value that cannot be a field is left out: the header says so. */
        const enum MHD_Result added = MHD_add_response_header(
            answer->mhd, response->headers[i].name, response->headers[i].value);
        RK_MAYBE(added == MHD_NO);
    }
    if (closes_connection) {
        const enum MHD_Result added = MHD_add_response_header(answer->mhd, "Connection", "close");
        RK_ASSERT(added == MHD_YES);
    }
    http_response_done(response);
    return answer;
}

void http_answer_drop(struct http_answer *answer)
{
    if (answer == NULL) {
        return;
    }
    MHD_destroy_response(answer->mhd);
    if (answer->body_owner != NULL) {
        answer->body_owner->release(answer->body_owner);
    }
    rk_heap_free(answer);
}

static void write_status(uint32_t status, struct rk_buf *buf)
{
    rk_buf_append_text(buf, "HTTP/1.1 ");
    rk_buf_append_u64(buf, status);
    rk_buf_append_byte(buf, ' ');
    rk_buf_append_text(buf, MHD_get_reason_phrase_for(status));
    rk_buf_append_text(buf, "\r\nConnection: close\r\n");
}

static enum MHD_Result write_field(void *buf, enum MHD_ValueKind kind, const char *name,
                                   const char *value)
{
    (void)kind;
    if (strcmp(name, "Connection") != 0) {
        rk_buf_append_text(buf, name);
        rk_buf_append_text(buf, ": ");
        rk_buf_append_text(buf, value);
        rk_buf_append_text(buf, "\r\n");
    }
    return MHD_YES;
}

static void write_length(size_t size, struct rk_buf *buf)
{
    rk_buf_append_text(buf, "Content-Length: ");
    rk_buf_append_u64(buf, size);
    rk_buf_append_text(buf, "\r\n\r\n");
}

void http_answer_write(const struct http_response *response, struct rk_buf *buf)
{
    RK_ASSERT(response->stream == NULL);
    write_status(response->status, buf);
    for (uint32_t i = 0; i < response->headers_count; i++) {
        (void)write_field(buf, MHD_HEADER_KIND, response->headers[i].name,
                          response->headers[i].value);
    }
    write_length(response->body.size, buf);
    rk_buf_append(buf, response->body.data, response->body.size);
    RK_ASSERT(rk_buf_status(buf) == RK_OK);
}

void http_answer_write_head(const struct http_answer *answer, struct rk_buf *buf)
{
    RK_ASSERT(!answer->is_stream);
    write_status(answer->status, buf);
    (void)MHD_get_response_headers(answer->mhd, write_field, buf);
    if (answer->status == HTTP_STATUS_NOT_MODIFIED) {
        rk_buf_append_text(buf, "\r\n"); /* a proxy does not know the length */
    } else {
        write_length(answer->body.size, buf);
    }
    RK_ASSERT(rk_buf_status(buf) == RK_OK);
}
