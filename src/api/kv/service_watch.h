/* service_watch.h -- GET /v1/watch-service/NAME: streams added, changed and removed instances.
 *
 * An event ID is "INDEX.DIGEST": the client has all changes up to INDEX, and DIGEST identifies its set of
 * instances and checks. To resume, any node computes the digest of its items created up to INDEX. If they
 * match, nothing was deleted, and only later changes are sent. Otherwise the client gets `reset`, a
 * listing and `listed`. An ID without a digest can be resumed only if the service has not changed.
 *
 * api_watch.h documents and calls these functions. Thread: the HTTP loop that owns the request. */
#ifndef RK_API_KV_SERVICE_WATCH_H
#define RK_API_KV_SERVICE_WATCH_H

#include "api/kv/api_watch.h"

struct service_watch;

/* Borrows the call's key and options. `since` is the client's last event ID, or has index 0 if there is
 * none. */
struct service_watch *service_watch_new(const struct api_call *call, struct sm_event_place since);
void service_watch_free(struct service_watch *watch); /* NULL is allowed */

enum api_events_status service_watch_render(struct service_watch *watch, const struct sm_root *root,
                                            struct rk_buf *chunk);
struct sm_topic service_watch_topic(const struct service_watch *watch, raft_index *ret_after);
/* Appends an "id:" line with the client's current position, if it has one. */
void service_watch_append_id(const struct service_watch *watch, struct rk_buf *chunk);
size_t service_watch_memory(const struct service_watch *watch);

#endif
