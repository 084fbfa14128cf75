#include "api/kv/sse.h"

void sse_id(struct rk_buf *chunk, struct sm_event_place place)
{
    rk_buf_append_text(chunk, "id: ");
    rk_buf_append_u64(chunk, place.index);
    if (place.sequence != SM_EVENT_SEQUENCE_LAST) {
        rk_buf_append_byte(chunk, '.');
        rk_buf_append_u64(chunk, place.sequence);
    }
    rk_buf_append_byte(chunk, '\n');
}

void sse_begin(struct rk_buf *chunk, const char *event, struct rk_json *json)
{
    rk_buf_append_text(chunk, "event: ");
    rk_buf_append_text(chunk, event);
    rk_buf_append_text(chunk, "\ndata: ");
    rk_json_init(json, chunk, false);
    rk_json_object_begin(json);
}

void sse_end(struct rk_buf *chunk, struct rk_json *json)
{
    rk_json_object_end(json);
    rk_buf_append_text(chunk, "\n\n");
}

void sse_mark(struct rk_buf *chunk, const char *event, raft_index index)
{
    struct rk_json json;

    sse_begin(chunk, event, &json);
    rk_json_member_u64(&json, "Index", index);
    sse_end(chunk, &json);
}
