/* router.h -- the route table, with one row per path and method.
 *
 * Each resource defines its table next to its handlers, and router.c combines them. The rows drive lookup,
 * 405 and Allow, parameter validation, and the comparison with openapi.yaml
 * (tests/unit/api/test_api_openapi.c).
 *
 * Thread: any; the tables are constant. */
#ifndef RK_API_ROUTER_H
#define RK_API_ROUTER_H

#include <stdbool.h>
#include <stdint.h>

#include "api/api.h"
#include "api/data_index.h"
#include "api/needs.h"
#include "base/buf.h"
#include "base/net/http.h"

/* Values of `body_limit` other than a size. */
enum {
    BODY_IGNORED = -1,  /* the handler does not use the body, so the server may discard it */
    BODY_OF_VALUE = -2, /* max-value-size */
};

/* A field that is left zero disables its feature. */
struct api_route {
    enum http_method method;
    bool takes_get;   /* a write that clients for Consul before 1.0 send as GET */
    const char *path; /* the full path or, with `rest`, its prefix including the final slash */
    struct api_needs needs;
    bool is_of_acl;        /* an ACL route: 401 with acl = off; writes need an up-to-date root */
    bool has_raw_body;     /* the body is used without body_read(): api/input.h */
    bool takes_message;    /* a write whose author may be recorded: api/attribution.h */
    bool takes_conditions; /* evaluates If-Match and If-None-Match: api/conditions.h */
    bool is_rescue;    /* ?stale accepts a token however long the node has been without a leader */
    bool is_heartbeat; /* the server names the protocol and the cluster in every response */
    bool keeps_alive;  /* a renewal or a heartbeat, whose unknown input only causes a warning */
    bool stops_harm;   /* an alert's webhook may call it, so a body only causes a warning */
    bool may_defer;    /* a read that may need the worker: see api_defers() */
    bool is_self;      /* an explicit `agent` rule for PROXY_SELF_AGENT suffices too */
    /* The largest request body, in bytes. The default is BODY_IGNORED for GET, DELETE and `takes_get`. Otherwise it is
     * max-request-size with `has_raw_body`, 64 KiB with `finish_admin`, 256 KiB with `is_of_acl`, or 512 KiB. */
    int32_t body_limit;
    const char *rest;         /* the name of the path's variable suffix, which may be empty */
    const char *rest_missing; /* if set, the text of the 400 for an empty suffix */
    bool rest_is_key;         /* decode the suffix into call->key, without leading slashes */
    bool rest_is_name;        /* the same, but keep leading slashes */
    enum sm_topic_kind topic; /* the data that a blocking query watches, unless it is a key */
    enum api_data data;       /* the data on which a cached response depends */
    parameter_set parameters; /* the supported parameters; validated before `begin` */
    /* Those of `parameters` that are validated but have no effect: api/input.h. */
    parameter_set ignored;
    parameter_set selectors; /* those of `parameters` that affect only call->variant */
    const char *filter;      /* the fields that ?filter= may use (api/catalog/filter_shapes.h) */
    /* Returns the action that the request needs. If NULL, the action is API_READ. */
    enum api_action (*begin)(struct api_call *call, const struct node_view *node,
                             struct http_response *response);
    /* For a read that blocks on its content: returns true if the client's copy is still current. May
     * narrow call->topic. `begin` sets call->after to 0, so that this runs before the first wait. */
    bool (*is_unchanged)(struct api_call *call, const struct sm_root *root,
                         const struct node_view *node);
    /* Replaces `data` if the response also depends on the caller or on request headers. Returns the data index, and sets
     * call->variant to a number that distinguishes the possible responses. */
    raft_index (*data_index)(struct api_call *call, const struct sm_root *root);
    /* Build the response once the action has completed. Set one for each action that `begin` may return. */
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

/* One table per resource, defined in the resource's file and terminated by a row without a path. */
extern const struct api_route absent_routes[];
extern const struct api_route acl_routes[];
extern const struct api_route acl_read_routes[];
extern const struct api_route acl_machine_routes[];
extern const struct api_route agent_routes[];
extern const struct api_route agent_check_routes[];
extern const struct api_route agent_cluster_routes[];
extern const struct api_route agent_health_routes[];
extern const struct api_route agent_maintenance_routes[];
extern const struct api_route agent_monitor_routes[];
extern const struct api_route agent_service_routes[];
extern const struct api_route app_control_routes[];
extern const struct api_route app_definition_routes[];
extern const struct api_route app_document_routes[];
extern const struct api_route app_freeze_routes[];
extern const struct api_route app_heartbeat_routes[];
extern const struct api_route app_hotfix_routes[];
extern const struct api_route app_preview_routes[];
extern const struct api_route app_promotion_routes[];
extern const struct api_route app_report_routes[];
extern const struct api_route app_status_routes[];
extern const struct api_route app_timeline_routes[];
extern const struct api_route app_traffic_routes[];
extern const struct api_route app_causes_routes[];
extern const struct api_route app_settings_routes[];
extern const struct api_route autopilot_routes[];
extern const struct api_route catalog_routes[];
extern const struct api_route catalog_health_routes[];
extern const struct api_route coordinate_routes[];
extern const struct api_route diagnostics_routes[];
extern const struct api_route dns_routes[];
extern const struct api_route du_routes[];
extern const struct api_route event_routes[];
extern const struct api_route findings_routes[];
extern const struct api_route health_routes[];
extern const struct api_route history_routes[];
extern const struct api_route inventory_routes[];
extern const struct api_route kv_routes[];
extern const struct api_route log_routes[];
extern const struct api_route members_routes[];
extern const struct api_route metrics_routes[];
extern const struct api_route operator_routes[];
extern const struct api_route query_routes[];
extern const struct api_route quota_routes[];
extern const struct api_route register_routes[];
extern const struct api_route revert_routes[];
extern const struct api_route schema_routes[];
extern const struct api_route secret_prefix_routes[];
extern const struct api_route session_routes[];
extern const struct api_route session_read_routes[];
extern const struct api_route snapshot_routes[];
extern const struct api_route stages_routes[];
extern const struct api_route status_routes[];
extern const struct api_route txn_routes[];
extern const struct api_route ui_routes[];
extern const struct api_route usage_routes[];
extern const struct api_route watch_routes[];

/* Returns the row at this position across all tables, or NULL past the end. */
const struct api_route *route_at(uint32_t place);

enum route_match {
    ROUTE_FOUND,         /* *ret is the row */
    ROUTE_OTHER_METHODS, /* the path is known, the method is not allowed; *ret is a row of the path */
    ROUTE_UNKNOWN,       /* no such path; *ret is untouched */
};

/* Looks up a percent-encoded path. With ROUTE_FOUND, *ret_rest is the path's variable suffix. HEAD finds the
 * row for GET, unless that row writes. */
enum route_match route_find(struct rk_bytes path, enum http_method method,
                            const struct api_route **ret, struct rk_bytes *ret_rest);

/* Returns "GET", "PUT", etc. Supports HEAD and the methods that routes use. */
const char *route_method_name(enum http_method method);

#endif
