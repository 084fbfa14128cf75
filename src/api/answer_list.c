#include "api/answer_list.h"

#include "api/answer.h"

enum { SLICE_SIZE = 64 * 1024, STEPS_MAX = 4096 };

/* Limits the steps as well as the bytes, because a filter may skip most elements. */
static void slice_render(struct answer_list *list)
{
    const uint32_t steps_max = list->steps_max > 0 ? list->steps_max : STEPS_MAX;

    for (uint32_t i = 0; i < steps_max && !list->is_done && list->chunk.size < SLICE_SIZE; i++) {
        list->is_done = !list->step(list);
    }
}

/* If a whole slice was filtered out, sends a space, which JSON ignores. An empty read would end the
 * stream. */
static void slice_next(struct answer_list *list)
{
    rk_buf_reset(&list->chunk);
    list->chunk_sent = 0;
    slice_render(list);
    if (list->chunk.size == 0) {
        rk_buf_append_byte(&list->chunk, ' ');
    }
}

/* An oversized element aborts the response, so that the client notices the truncation. */
static size_t list_read(struct http_stream *stream, uint8_t *data, size_t size)
{
    struct answer_list *list = (struct answer_list *)stream;

    if (list->chunk.size == list->chunk_sent && !list->is_done) {
        slice_next(list);
    }
    return list->chunk.overflowed ? HTTP_STREAM_BROKEN
                                  : rk_buf_read(&list->chunk, &list->chunk_sent, data, size);
}

static void list_close(struct http_stream *stream)
{
    struct answer_list *list = (struct answer_list *)stream;

    rk_buf_done(&list->chunk);
    list->free(list);
}

void answer_list_begin(struct answer_list *list, const struct api_call *call,
                       struct http_response *response)
{
    list->stream = (struct http_stream){.read = list_read, .close = list_close};
    rk_buf_init(&list->chunk, ANSWER_ELEMENT_SIZE_MAX);
    answer_json_begin(call, response, &list->json);
    list->json.buf = &list->chunk;
}

void answer_list_finish(struct answer_list *list, struct http_response *response, bool *ret_streams)
{
    slice_render(list);
    if (!list->is_done || list->chunk.overflowed) {
        response->stream = &list->stream;
        *ret_streams = true;
        return;
    }
    rk_buf_done(&response->body);
    response->body = list->chunk; /* moves ownership */
    rk_buf_init(&list->chunk, ANSWER_ELEMENT_SIZE_MAX);
    list_close(&list->stream);
}
