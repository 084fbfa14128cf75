/* api_watch.h -- GET /v1/watch/PREFIX: streams every change to keys under the prefix as server-sent
 * events.
 *
 * Resumable events have an ID: "INDEX" for the last event of a log entry, "INDEX.N" for its Nth. A client
 * that reconnects with an ID (Last-Event-ID or ?since=) gets all later events without gaps or duplicates.
 * If some are no longer buffered, it gets `reset`, all keys under the prefix, `listed`, and then new
 * events.
 *
 * The same functions serve GET /v1/watch-service/NAME; see service_watch.h.
 *
 * This module only renders the events available at a given root and reports whether more remain. The
 * server waits, supplies the next root and decides when to stop.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_KV_API_WATCH_H
#define RK_API_KV_API_WATCH_H

#include "api/answer_list.h"
#include "api/api.h"
#include "base/buf.h"
#include "statemachine/query.h"

/* The state of an open event stream. */
struct api_events;

/* Output limits of one api_events_render(): the target size, and the maximum including the last event. */
enum {
    API_EVENTS_SLICE_SIZE = 64 * 1024,
    API_EVENTS_SIZE_MAX = ANSWER_ELEMENT_SIZE_MAX + 2 * API_EVENTS_SLICE_SIZE
};

enum api_events_status {
    API_EVENTS_MORE, /* there is more at this root; the chunk may be empty */
    API_EVENTS_DONE, /* caught up; wait for api_events_topic() to change */
    API_EVENTS_CUT,  /* the stream must close; its `end` event has the reason */
};

/* Appends to the empty `chunk` (API_EVENTS_SIZE_MAX). */
enum api_events_status api_events_render(struct api_events *events, const struct sm_root *root,
                                         struct rk_buf *chunk);

/* Returns the topic to watch until its index exceeds *ret_after. The topic borrows from `events`. */
struct sm_topic api_events_topic(const struct api_events *events, raft_index *ret_after);

/* Appends a keep-alive comment and the current position, so that a client of an idle prefix can resume
 * without a reset. The position never runs ahead of the rendered events. */
void api_events_keep_alive(const struct api_events *events, struct rk_buf *chunk);
/* Appends the final `end` event. */
void api_events_end(const char *reason, struct rk_buf *chunk);

/* Returns the bytes used to track what the client has received. */
size_t api_events_memory(const struct api_events *events);

#endif
