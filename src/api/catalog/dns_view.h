/* dns_view.h -- the catalog as DNS shows it to one token, at one version of the state.
 *
 * A member's DNS server answers from it, and so does the route from which proxies get their DNS data.
 *
 * Thread: any thread that holds `root`. */
#ifndef RK_API_CATALOG_DNS_VIEW_H
#define RK_API_CATALOG_DNS_VIEW_H

#include "api/catalog/query_resolve.h"
#include "dns/catalog.h"

struct dns_view {
    /* The owner sets these. All are borrowed. */
    const struct sm_root *root;
    const struct api_access *access; /* NULL without ACLs */
    const char *datacenter;
    const char *own_node; /* for a prepared query whose Near is _agent */
    bool only_passing;
    uint32_t secret_generation; /* must change when `access` gets another token */

    struct catalog_node found; /* valid until the next node lookup */
    struct query query;        /* the last prepared query, while has_query is set */
    bool has_query;
};

/* Returns the lookups of services, prepared queries and nodes. The other functions are NULL. */
struct dns_catalog dns_view_catalog(struct dns_view *view);
/* Call before releasing the root. */
void dns_view_close(struct dns_view *view);

#endif
