/* sse.h -- the lines of server-sent events whose data is one JSON object. All append to `chunk`.
 *
 * Thread: any; no state.
 */
#ifndef RK_API_KV_SSE_H
#define RK_API_KV_SSE_H

#include "base/text/json_write.h"
#include "statemachine/query.h"

/* The line "id: INDEX", or "id: INDEX.SEQUENCE". */
void sse_id(struct rk_buf *chunk, struct sm_event_place place);
/* Between the two the caller writes the object's members into `json`. */
void sse_begin(struct rk_buf *chunk, const char *event, struct rk_json *json);
void sse_end(struct rk_buf *chunk, struct rk_json *json);
/* A whole event that has nothing but an `Index`. */
void sse_mark(struct rk_buf *chunk, const char *event, raft_index index);

#endif
