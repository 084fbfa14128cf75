/* router.h -- everything this API answers: one row per path and method.
 *
 * Each resource has its rows in a table of its own, beside the functions that they name; router.c gathers
 * the tables. Lookup, 405 and Allow, the parameters that a request may have, and the test that holds
 * openapi.yaml equal to them (tests/unit/api/test_api_openapi.c) all read the rows.
 *
 * Thread: any; the tables are constant.
 */
#ifndef RK_API_ROUTER_H
#define RK_API_ROUTER_H

#include <stdbool.h>
#include <stdint.h>

#include "api/api.h"
#include "api/data_index.h"
#include "api/needs.h"
#include "base/buf.h"
#include "base/net/http.h"

/* What is not said is not there. */
struct api_route {
    enum http_method method;
    bool takes_get;   /* a write that clients for Consul before 1.0 send as GET */
    const char *path; /* whole; or, with `rest`, up to and with the slash before the rest */
    struct api_needs needs;
    bool is_of_acl;     /* 401 with acl = off; else a write begins at a fresh root */
    bool has_raw_body;  /* the body is used without body_read(): api/warning.h */
    bool takes_message; /* a write that can change keys: api/attribution.h */
    bool is_rescue;     /* ?stale accepts a token however long the node has been without a leader */
    const char *rest;   /* the name of the rest of the path: any bytes, may be empty */
    const char *rest_missing; /* what is answered, with 400, where the rest is empty */
    bool rest_is_key;         /* decode the rest into call->key; slashes before it are left out */
    bool rest_is_name;        /* the same of a name, which is all of the rest */
    enum sm_topic_kind topic; /* what a read with ?index waits for, where that is no key */
    enum api_data data;       /* what a cached response depends on */
    parameter_set parameters; /* those that mean something here; checked before `begin` */
    parameter_set
        ignored; /* those of `parameters` that are validated but have no effect: api/warning.h */
    const char *filter; /* what ?filter= may ask of the items: one of api/catalog/filter_shapes.h */
    /* Says what the request needs; without it that is a root to read. */
    enum api_action (*begin)(struct api_call *call, const struct node_view *node,
                             struct http_response *response);
    /* For a read that blocks by the content of its answer: whether that is still what the client has. It may
     * narrow call->topic. `begin` sets call->after to 0, so that this is asked before anybody waits. */
    bool (*is_unchanged)(struct api_call *call, const struct sm_root *root,
                         const struct node_view *node);
    /* What was asked for is there. One for each action that `begin` may return. */
    void (*finish_write)(struct api_call *call, const struct sm_result *result,
                         struct http_response *response);
    void (*finish_read)(struct api_call *call, const struct sm_root *root,
                        const struct node_view *node, struct http_response *response,
                        bool *ret_streams);
    void (*finish_admin)(struct api_call *call, const struct admin_outcome *outcome,
                         const struct node_view *node, struct http_response *response);
    void (*finish_restore)(enum rk_status status, const char *why, raft_index index,
                           struct http_response *response);
};

/* One table a resource, in the file of that name; a row without a path ends it. */
extern const struct api_route absent_routes[];
extern const struct api_route acl_routes[];
extern const struct api_route acl_read_routes[];
extern const struct api_route agent_routes[];
extern const struct api_route agent_check_routes[];
extern const struct api_route agent_cluster_routes[];
extern const struct api_route agent_health_routes[];
extern const struct api_route agent_maintenance_routes[];
extern const struct api_route agent_monitor_routes[];
extern const struct api_route agent_service_routes[];
extern const struct api_route autopilot_routes[];
extern const struct api_route catalog_routes[];
extern const struct api_route catalog_health_routes[];
extern const struct api_route coordinate_routes[];
extern const struct api_route event_routes[];
extern const struct api_route health_routes[];
extern const struct api_route history_routes[];
extern const struct api_route inventory_routes[];
extern const struct api_route kv_routes[];
extern const struct api_route members_routes[];
extern const struct api_route metrics_routes[];
extern const struct api_route operator_routes[];
extern const struct api_route query_routes[];
extern const struct api_route register_routes[];
extern const struct api_route revert_routes[];
extern const struct api_route schema_routes[];
extern const struct api_route session_routes[];
extern const struct api_route session_read_routes[];
extern const struct api_route snapshot_routes[];
extern const struct api_route stages_routes[];
extern const struct api_route status_routes[];
extern const struct api_route txn_routes[];
extern const struct api_route ui_routes[];
extern const struct api_route usage_routes[];
extern const struct api_route watch_routes[];

/* The row at this place of all, or NULL behind the last one. */
const struct api_route *route_at(uint32_t place);

enum route_match {
    ROUTE_FOUND,         /* *ret is the row */
    ROUTE_OTHER_METHODS, /* the path is known, the method is not allowed; *ret is a row of the path */
    ROUTE_UNKNOWN,       /* no such path; *ret is untouched */
};

/* Looks up a still escaped path. With ROUTE_FOUND, *ret_rest is what `rest` names. */
enum route_match route_find(struct rk_bytes path, enum http_method method,
                            const struct api_route **ret, struct rk_bytes *ret_rest);

/* Appends the Allow value of the row's path: "OPTIONS," and the methods, no blanks. */
void route_append_allow(const struct api_route *route, struct rk_buf *buf);

/* "GET", "PUT", ...; for the methods that rows have. */
const char *route_method_name(enum http_method method);

#endif
