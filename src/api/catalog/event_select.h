/* event_select.h -- selects the user events that are visible to a host. An event's filters must match the
 * host's name, one of its current services, and a tag of that service.
 *
 * Thread: any. Results borrow from the root, which must stay held. */
#ifndef RK_API_CATALOG_EVENT_SELECT_H
#define RK_API_CATALOG_EVENT_SELECT_H

#include "api/access.h"
#include "registry/extra.h"

struct event_selection {
    uint32_t count;
    struct rk_bytes rows[REGISTRY_EVENTS_MAX]; /* row names, newest first */
    uint64_t index; /* X-Consul-Index: XOR of the halves of the newest event's ID, or 1 if none */
};

/* Selects the events called `name`, or all if it is empty, except those that `access` hides. To bound the
 * work, older events that have filters are omitted after a few thousand names and tags have been matched. */
void event_select(const struct registry_root *root, const struct api_access *access,
                  struct rk_bytes host, struct rk_bytes name, struct event_selection *ret);

#endif
