/* event_select.h -- the user events that a host sees: those whose filters take its name, one of its services,
 * and a tag of that service, as these are now.
 *
 * Thread: any, on a root that somebody holds; what is lent lives as long.
 */
#ifndef RK_API_CATALOG_EVENT_SELECT_H
#define RK_API_CATALOG_EVENT_SELECT_H

#include "api/access.h"
#include "registry/extra.h"

struct event_selection {
    uint32_t count;
    struct rk_bytes rows[REGISTRY_EVENTS_MAX]; /* their names in the table, the newest first */
    uint64_t
        index; /* X-Consul-Index: the xor of the halves of the newest one's ID; without any 1 */
};

/* `name`: only events that are called so; empty: all. The work is bounded: once the filters have looked at some
 * thousands of names and tags, older events with filters are left out. So are those that `access` hides. */
void event_select(const struct registry_root *root, const struct api_access *access,
                  struct rk_bytes host, struct rk_bytes name, struct event_selection *ret);

#endif
