/* api.h -- the /v1 REST API as pure functions that map a request to an action, and its outcome to a
 * response.
 *
 * api_begin() routes and validates a request and returns the action that it needs, such as proposing a
 * command or reading a root (an immutable version of the state). The server performs the action and calls
 * the matching api_finish_*(). This module never blocks and has no access to sockets, threads or the node,
 * so unit tests can drive it with plain structs.
 *
 * Thread: the HTTP loop that owns the request, or the worker after api_defers().
 * Memory: the caller owns struct api_call, and api_end()
 * frees its contents. The call borrows the request until then. */
#ifndef RK_API_API_H
#define RK_API_API_H

#include <stdbool.h>
#include <stdint.h>

#include "api/member_port.h"
#include "api/node_port.h"
#include "api/parameters.h"
#include "base/buf.h"
#include "base/log.h"
#include "base/net/http.h"
#include "base/net/network.h"
#include "statemachine/query.h"
#include "statemachine/result.h"

enum api_action {
    API_RESPOND, /* the response is ready */
    API_PROPOSE, /* call->frame holds one unsealed frame (base/frame.h); propose it */
    API_READ,    /* needs a root that satisfies call->consistency */
    API_ADMIN,   /* the leader must handle call->admin */
    API_RESTORE, /* replace the whole state with the backup in request->sink */
};

enum api_consistency {
    API_DEFAULT,    /* linearizable, by ReadIndex or lease as configured */
    API_CONSISTENT, /* linearizable by ReadIndex, always */
    API_STALE,      /* this node's local state */
};

struct client_loads; /* api/cluster/client_load.h */
struct rk_json;

struct api_options { /* limits and settings that affect responses; see etc/raftkv.conf */
    uint32_t key_size_max;
    uint32_t value_size_max;
    uint32_t session_ttl_min_ms;
    uint32_t txn_ops_max;
    uint32_t election_timeout_ms;
    uint64_t idempotency_window_ms;
    char datacenter[65];
    char peer_advertise[RK_ADDRESS_SIZE_MAX + 1];
    struct rk_networks trusted_proxies;
    struct rk_networks check_targets;
    const char *client_listen; /* these five are borrowed; NULL is like "" */
    const char *client_advertise;
    const char *allowed_origins;
    const char *allowed_hosts;
    const char *dns_listen;
    struct rk_ip_ports dns_recursors;
    uint32_t dns_ttl_s;
    bool dns_only_passing;
    bool check_by_default;
    bool keeps_script_checks;
    bool refuses_get_writes;
    bool defers_parsing; /* see api_defers() */
    /* Set only by the server, for the routes in api/cluster/api_diagnostics.c. */
    struct client_loads *client_loads;
    const void *settings;
    void (*settings_render)(const void *settings, struct rk_json *json);
};

struct api_access; /* api/access.h */
struct api_route;  /* api/router.h */
struct api_events; /* api/kv/api_watch.h */
struct rk_json_usage;

enum { API_KEY_ROOM_SIZE = 128, API_QUERY_ROOM_SIZE = 64 };

struct kv_survey;
struct value_cache;        /* api/value_cache.h */
struct history_lookaheads; /* api/kv/history_lookahead.h */

/* An Idempotency-Key that a proxy has added. */
struct proxy_key {
    struct rk_bytes id;   /* points into the text */
    uint64_t deadline_ms; /* cluster time */
    bool is_first;
};

struct api_call {
    const struct api_options *options;
    const struct http_request *request;
    const struct api_route *route;
    struct api_access *access; /* borrowed; NULL disables ACL checks */
    /* This node's latest state, which may lag behind the leader's. It is set only while the route's `begin`
     * function runs. api_begin() passes an empty state that is not fresh. */
    const struct sm_root *root;
    bool is_fresh;       /* `root` has everything that was committed before the request arrived */
    bool is_proposal;    /* `frame` holds a proposal, even if it is then denied */
    bool has_conditions; /* the request has If-Match or If-None-Match: api/conditions.h */
    bool is_derived;     /* the proposal depends on the value in `root`: api/kv/kv_derived.h */
    bool is_partial_hotfix; /* the app will not serve all of its values */
    bool wants_refresh;     /* API_READ: restart the request once the root is up to date */
    bool waits_after_write; /* API_PROPOSE: see api_continue_as_read() */
    bool awaits_merge;      /* and that read needs the latest change of its app */
    bool is_newcomer;       /* a heartbeat of an unregistered instance that runs nothing */
    enum api_action action;
    bool is_queued;         /* an acquire with ?queue: see kv/kv_queue.h */
    raft_index queue_fence; /* if is_queued: of the session's lock in `root`, or 0 */
    raft_index queue_after; /* if is_queued: for struct sm_command_queue */
    enum api_consistency consistency;
    uint64_t cached_age_max_ms; /* ?cached: staleness limit; 0 forbids stale reads */
    bool is_cache_hit;
    bool has_proxy_key;    /* api/idempotency_key.h */
    struct sm_topic topic; /* API_READ: what a blocking query watches, or SM_TOPIC_NONE */
    raft_index after;      /* block until the topic's index exceeds this */
    uint64_t wait_us;      /* the longest time to block */
    uint8_t *topic_key;    /* owned storage for topic.key, or NULL if it is in the request */
    const char *token;     /* Idempotency-Key of a write; NULL: none */
    struct rk_buf message; /* the decoded X-Raftkv-Message of a write; usually empty */
    struct rk_buf author;  /* API_ADMIN and API_RESTORE: see attribution_keep() */
    /* If a handler sets this before propose(), the command carries it: see struct sm_command_annotated. */
    raft_index validated_index;
    uint64_t written_hash;       /* kv_etag_hash() of the value that a write stores; 0 if unknown */
    struct proxy_key proxy_key;  /* the parsed `token`, if has_proxy_key */
    struct admin_request *admin; /* API_ADMIN: owned; else NULL */
    bool is_backup;  /* set by api_finish_read(): the server sends a backup of the root */
    bool is_monitor; /* API_RESPOND: the server streams the log at monitor_level as the body */
    enum rk_log_level monitor_level;
    /* Owned; set by api_finish_read(). If not NULL, the server streams these events as the rest of the
     * body. */
    struct api_events *events;
    void (*events_free)(struct api_events *events); /* set together with `events` */

    void
        *memo; /* owned; what the route's `begin` function keeps for its other functions, or NULL */
    uint64_t variant; /* part of the cache key; see `data_index` in api/router.h */

    bool is_deferred;           /* see api_defers() */
    struct value_cache *values; /* borrowed; NULL except on the worker */

    bool is_paused;                        /* see api_finish_read() */
    struct kv_survey *survey;              /* owned; the progress of a listing with ?at=, or NULL */
    struct history_lookaheads *lookaheads; /* borrowed; the server sets it for api_finish_read() */

    struct rk_buf frame;                 /* API_PROPOSE: the proposer takes ownership */
    struct rk_buf fallback_frame;        /* see api_fall_back(); usually empty */
    const char *fallback_warning;        /* static text; set together with `fallback_frame` */
    struct rk_buf prepared_body;         /* rendered by `begin` for the response to a write */
    struct rk_buf key;                   /* decoded rest of the path */
    struct rk_buf query;                 /* decoded query string; `fields` point into it */
    uint8_t key_room[API_KEY_ROOM_SIZE]; /* inline storage while `key` is small */
    uint8_t query_room[API_QUERY_ROOM_SIZE];
    /* In query order; a bare name has the value "". */
    struct http_field fields[RK_QUERY_PARAMETERS_MAX];
    uint32_t fields_count;
    struct api_parameters parameters; /* parsed from `fields` */
    struct rk_json_usage *body_usage; /* NULL except while the route's `begin` function runs */
    struct rk_buf warnings;           /* empty, or the NUL-terminated X-Raftkv-Warning value */
};

/* Initializes *call and returns call->action. With API_RESPOND, *response is complete. Otherwise it is
 * initialized and empty; pass it, or another such response, to api_finish_*(). `node` serves the routes
 * that need no root (status, health). */
enum api_action api_begin(struct api_call *call, const struct api_options *options,
                          const struct http_request *request, const struct node_view *node,
                          struct http_response *response);

/* The same with a root, which writes to keys need. The caller holds `root` until this returns. */
enum api_action api_begin_at(struct api_call *call, const struct sm_root *root, bool is_fresh,
                             const struct api_options *options, const struct http_request *request,
                             const struct node_view *node, struct http_response *response);

/* The same, but authorizes the request by its ACL token. A stale root may lack a new token, so it never
 * causes a denial, nor does it admit a change that is not authorized again later; wants_refresh is set
 * instead. Use api_begin() with acl = off, and for requests that another member has authorized and
 * forwarded. */
enum api_action api_begin_as(struct api_call *call, struct api_access *access, bool is_fresh,
                             const struct api_options *options, const struct http_request *request,
                             const struct node_view *node, struct http_response *response);

/* For a route's `begin` function that must not decide on an outdated root. Returns true if the root is not fresh. The
 * function's result is then ignored, and the request begins again on a fresh root. */
static inline bool api_waits_for_refresh(struct api_call *call)
{
    call->wants_refresh = !call->is_fresh;
    return call->wants_refresh;
}

/* For a route's `begin` or `finish_read` function that is about to parse for long. If it returns true, the function's result is
 * ignored, and the server calls it again on its worker thread. A read may defer only if it has ?pointer or a body, or its route has may_defer. */
static inline bool api_defers(struct api_call *call)
{
    call->is_deferred = call->options->defers_parsing;
    call->wants_refresh = call->is_deferred && call->root != NULL;
    return call->is_deferred;
}

/* After api_begin() on a node that cannot know yet whether ACLs are enforced: a request that would go to the
 * leader becomes an API_READ with wants_refresh. */
void api_refresh_before_forwarding(struct api_call *call);
/* Turns a read into one with wants_refresh. Call it after api_begin_as(). */
void api_refresh_before_reading(struct api_call *call);

/* Authorizes a read that api_begin() admitted before ACLs were enforced. api_finish_read() reports a refusal. */
void api_authorize_late(struct api_call *call, struct api_access *access,
                        const struct node_view *node);

/* Authorizes a read again, using the token's permissions at `root`. Also returns false if the state is
 * too stale for the read. api_finish_read() then reports the error. */
bool api_is_still_allowed(struct api_call *call, const struct sm_root *root,
                          const struct node_view *node);

/* Marks a finished response to show that acl-default-policy is deny. */
void api_say_default_deny(struct http_response *response);

/* Adds X-Raftkv-Cluster, so that a watcher does not mistake a new, empty cluster for deleted data. */
void api_name_cluster(struct http_response *response, const struct node_view *node);

/* Builds the response to a write. With RK_OK it was applied and *result is set; with RK_UNKNOWN it may
 * have been. `status` determines the HTTP status, the text and X-Raftkv-Outcome (api/error.c). */
void api_finish_write(struct api_call *call, enum rk_status status, const struct sm_result *result,
                      const struct node_view *node, struct http_response *response);
/* After the state machine has refused a write: replaces `frame` by the reduced command from propose_fallback(), and adds its
 * warning. The server then proposes `frame` again. Returns false if the request has no such command. */
bool api_fall_back(struct api_call *call);
/* After an accepted write with waits_after_write: turns the call into an API_READ that blocks on its content. */
void api_continue_as_read(struct api_call *call, const struct sm_result *result);
/* Whether a write was rejected only because its key changed after the request had read it. It must then begin again. */
static inline bool api_write_lost_race(const struct api_call *call, const struct sm_result *result)
{
    return call->is_derived && sm_reason_is_conflict(result->reason);
}
/* After a write lost a race or ended with SM_VALIDATION_OUTDATED: turns the call into an API_READ with wants_refresh. */
void api_validate_again(struct api_call *call);

/* Builds the response to a read from a root that satisfies call->consistency. A large response is a stream
 * that keeps reading `root`; then *ret_streams is true, and the caller must hold the root until
 * response->stream is closed. If call->is_paused is set afterwards, the read needs more time: discard the
 * response, and call again later with the same root or a newer one. */
void api_finish_read(struct api_call *call, const struct sm_root *root,
                     const struct node_view *node, struct http_response *response,
                     bool *ret_streams);

/* Returns true if the read blocks on a content hash instead of an index. Such a response depends on the
 * caller and is never shared. */
bool api_waits_by_content(const struct api_call *call);
/* Call this when a hash-based read wakes up. Returns true if the topic changed but the response did not;
 * the read then waits again for call->topic and call->after. */
bool api_waits_again(struct api_call *call, const struct sm_root *root,
                     const struct node_view *node);

/* The read could not be served: RK_NO_LEADER, RK_UNKNOWN (leadership lost while confirming),
 * RK_BUSY, ... */
void api_fail_read(struct api_call *call, enum rk_status status, const struct node_view *node,
                   struct http_response *response);

/* Adds the common headers to the response for a request that was rejected before api_begin(). */
void api_seal_refusal(enum http_method method, struct http_response *response);

/* Builds the response to API_ADMIN on the leader. `node` is the leader's view. */
void api_finish_admin(struct api_call *call, const struct admin_outcome *outcome,
                      const struct node_view *node, struct http_response *response);

/* Builds the response to API_RESTORE. On success, `index` is that of the restore's log entry. `why` is a
 * description of what is wrong with the backup, or NULL. */
void api_finish_restore(struct api_call *call, enum rk_status status, const char *why,
                        raft_index index, struct http_response *response);

/* The leader's response to an API_ADMIN request that this node forwarded. */
struct api_relayed {
    uint32_t http_status;
    bool is_json;
    bool is_unknown; /* X-Raftkv-Outcome */
    struct rk_bytes body;
};
void api_finish_relayed(struct api_call *call, const struct api_relayed *relayed,
                        struct http_response *response);

/* Appends a cache key for a read: two reads with equal keys get the same response at the same root and
 * time. This does not hold for ACL routes. See also api/data_index.h. */
void api_append_identity(const struct api_call *call, struct rk_buf *buf);

void api_end(struct api_call *call);

#endif
