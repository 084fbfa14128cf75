/* service_watch.h -- the events of GET /v1/watch-service/NAME: instances that come, change and go.
 *
 * An id is "INDEX.DIGEST": the reader has all changes up to the index, and the digest says which instances and
 * checks it has. Any node can compute the digest of those that it has itself and that are as old as the index.
 * If the two are equal, nothing went, and what was modified since is sent; else `reset`, a listing, `listed`.
 * A bare index is gone on from if the service has not changed since.
 *
 * The functions are those of api_watch.h, which calls them. Thread: the HTTP loop that has the request.
 */
#ifndef RK_API_KV_SERVICE_WATCH_H
#define RK_API_KV_SERVICE_WATCH_H

#include "api/kv/api_watch.h"

struct service_watch;

/* Borrows the call's key and options. `since`: the reader's id; with index 0 it has none. */
struct service_watch *service_watch_new(const struct api_call *call, struct sm_event_place since);
void service_watch_free(struct service_watch *watch); /* NULL is allowed */

enum api_events_status service_watch_render(struct service_watch *watch, const struct sm_root *root,
                                            struct rk_buf *chunk);
struct sm_topic service_watch_topic(const struct service_watch *watch, raft_index *ret_after);
/* Appends the line with the id that the reader has reached, if it has reached one. */
void service_watch_append_id(const struct service_watch *watch, struct rk_buf *chunk);
size_t service_watch_memory(const struct service_watch *watch);

#endif
