/* sse.h -- formats server-sent events whose data is one JSON object. All functions append to `chunk`.
 *
 * Thread: any; no state. */
#ifndef RK_API_KV_SSE_H
#define RK_API_KV_SSE_H

#include "base/text/json_write.h"
#include "statemachine/query.h"

/* The line "id: INDEX", or "id: INDEX.SEQUENCE". */
void sse_id(struct rk_buf *chunk, struct sm_event_place place);
/* The caller writes the object's fields to `json` between these two calls. */
void sse_begin(struct rk_buf *chunk, const char *event, struct rk_json *json);
void sse_end(struct rk_buf *chunk, struct rk_json *json);
/* Appends a complete event whose only field is `Index`. */
void sse_mark(struct rk_buf *chunk, const char *event, raft_index index);

#endif
