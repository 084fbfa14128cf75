/* query_resolve.h -- finds the prepared query for a name or ID, and selects its instances. The HTTP API and the
 * DNS server both execute queries through this interface:
 *
 *     struct query query;
 *
 *     if (query_open(&query, root, access, name) == QUERY_FOUND) {
 *         catalog_instances_begin(&walk, root, query_service(&query));
 *         while (catalog_instances_next(&walk, root, &instance)) {
 *             if (query_selects(&query, root, &instance)) ...
 *         }
 *     }
 *     query_close(&query);
 *
 * The caller runs the loop, so that it can limit its length or divide it into steps.
 *
 * Thread: any thread that holds `root`. A query borrows from the root and from `access` until it is closed.
 */
#ifndef RK_API_CATALOG_QUERY_RESOLVE_H
#define RK_API_CATALOG_QUERY_RESOLVE_H

#include "api/access.h"
#include "api/catalog/catalog_view.h"
#include "registry/extra.h"

enum query_outcome {
    QUERY_FOUND,
    QUERY_MISSING,       /* no query matches the name, or the caller may not use it */
    QUERY_TOKEN_INVALID, /* the query's own token is unknown, deleted or expired */
    QUERY_FAILED,        /* the template cannot be expanded; `error` has the reason */
};

struct query {
    struct registry_extra definition; /* with the variables of a template expanded */
    const struct api_access *access;  /* filters the instances; NULL without ACLs */
    struct rk_bytes service;          /* see query_service() */
    const char *error;                /* static text */
    struct api_access *token_access;  /* owned; the rights of the query's own token, or NULL */
    struct rk_buf expanded;
};

/* Looks for a query with this ID, then with this name in any letter case, and then for the template with the
 * longest matching prefix. `access` holds the caller's rights, or is NULL if ACLs are not enforced. A query that
 * has a token runs with the rights of that token instead. Call query_close() after every outcome. */
enum query_outcome query_open(struct query *query, const struct sm_root *root,
                              const struct api_access *access, struct rk_bytes name);
/* Like query_open(), but only to show the definition. The caller needs read permission on the query. */
enum query_outcome query_explain(struct query *query, const struct sm_root *root,
                                 const struct api_access *access, struct rk_bytes name);
void query_close(struct query *query);

/* Returns whether the caller has read permission on a stored query. */
bool query_is_readable(const struct api_access *access, const struct registry_extra *definition);

/* Returns the name of the service in the catalog, whose letter case may differ from that in the definition. */
static inline struct rk_bytes query_service(const struct query *query)
{
    return query->service;
}

/* Returns whether an instance of query_service() passes the query's filters, health rules and ACL rules. */
bool query_selects(const struct query *query, const struct sm_root *root,
                   const struct catalog_instance *instance);

/* Stores DNS.TTL in whole seconds. Returns false if the query does not set a TTL. */
bool query_dns_ttl(const struct query *query, uint32_t *ret_seconds);

/* The client that executes a query. */
struct query_client {
    struct rk_bytes near;    /* overrides the query's Near field unless it is empty */
    struct rk_bytes node;    /* the node that `_agent` refers to */
    struct rk_bytes address; /* the node address that `_ip` refers to */
};

/* Returns whether the instance runs on the node that Near names. Such instances come first in the result. */
bool query_prefers(const struct query *query, const struct query_client *client,
                   const struct catalog_instance *instance);

#endif
