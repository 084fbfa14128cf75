/* catalog_wants.h -- filters nodes and instances by ?tag, ?node-meta and ?passing.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_CATALOG_CATALOG_WANTS_H
#define RK_API_CATALOG_CATALOG_WANTS_H

#include "api/access.h"
#include "api/catalog/catalog_view.h"

struct catalog_wants {
    struct rk_buf tags;      /* a list (registry/record.h) */
    struct rk_buf node_meta; /* a list of "key:value" */
    bool is_passing;
    bool is_expanded;
    struct api_access *access; /* borrowed from the call; hidden items never match */
};

/* Copies the filter parameters from the call. */
void catalog_wants_init(struct catalog_wants *wants, const struct api_call *call);
void catalog_wants_done(struct catalog_wants *wants);

bool catalog_wants_node(const struct catalog_wants *wants, const struct catalog_node *node);
bool catalog_wants_instance(const struct catalog_wants *wants, const struct sm_root *root,
                            const struct catalog_instance *instance);
/* The same without ?passing. */
bool catalog_wants_in_any_state(const struct catalog_wants *wants,
                                const struct catalog_instance *instance);

/* Whether the list has the tag, in any letter case. */
bool catalog_has_tag(struct rk_bytes tags, struct rk_bytes wanted);

#endif
