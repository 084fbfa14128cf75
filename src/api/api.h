/* api.h -- the /v1 REST resources as pure functions: request -> what to do, outcome -> answer.
 *
 * api_begin() looks a request up in the route table, checks it, and says what it needs: nothing
 * (the response is made), a command to propose, or a state to read. The server does that and
 * calls the matching api_finish_*(). Nothing here blocks, knows a socket, a thread or the node:
 * unit tests drive it with structs.
 *
 * Thread: the HTTP loop that has the request. Memory: a struct api_call is the caller's; api_end()
 * frees what it holds. It borrows the request until then.
 */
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
    API_READ,    /* needs a root as fresh as call->consistency asks for */
    API_ADMIN,   /* the leader must do, or answer, call->admin */
    API_RESTORE, /* the backup in request->sink takes the place of the whole state */
};

enum api_consistency {
    API_DEFAULT,    /* linearizable, by ReadIndex or lease as configured */
    API_CONSISTENT, /* linearizable by ReadIndex, always */
    API_STALE,      /* what this node has */
};

struct api_options { /* limits and settings that answers depend on; see etc/raftkv.conf */
    uint32_t key_size_max;
    uint32_t value_size_max;
    uint32_t session_ttl_min_ms;
    uint32_t txn_ops_max;
    uint32_t election_timeout_ms;
    uint64_t idempotency_window_ms;
    char datacenter[65];
    char peer_advertise[RK_ADDRESS_SIZE_MAX + 1];
    struct rk_networks trusted_proxies;
    const char *client_listen; /* these five are borrowed; NULL is like "" */
    const char *client_advertise;
    const char *allowed_origins;
    const char *allowed_hosts;
    const char *dns_listen;
    bool check_by_default;
    bool keeps_script_checks;
    bool refuses_get_writes;
};

struct api_access; /* api/access.h */
struct api_route;  /* api/router.h */
struct api_events; /* api/kv/api_watch.h */
struct rk_json_usage;

enum { API_KEY_ROOM_SIZE = 128, API_QUERY_ROOM_SIZE = 64 };

struct kv_survey;
struct history_lookaheads; /* api/kv/history_lookahead.h */

struct api_call {
    const struct api_options *options;
    const struct http_request *request;
    const struct api_route *route;
    struct api_access *access; /* borrowed; NULL: nothing is judged */
    /* This node's latest state, which may lag behind the leader's. It is set only while the route's `begin`
     * function runs. api_begin() passes an empty state that is not fresh. */
    const struct sm_root *root;
    bool is_fresh;      /* `root` has everything that was committed before the request arrived */
    bool is_proposal;   /* `frame` holds one, even if it is refused */
    bool wants_refresh; /* API_READ: once the root is fresh, the request is to begin again */
    enum api_action action;
    enum api_consistency consistency;
    uint64_t cached_age_max_ms; /* cached.h: how old a hit may be; 0: no hit is allowed */
    bool is_cache_hit;
    struct sm_topic topic; /* API_READ: not before this has an index above `after` ... */
    raft_index after;      /* ... SM_TOPIC_NONE: at once */
    uint64_t wait_us;      /* ... or this much later */
    uint8_t
        *topic_key;    /* owned: the bytes of topic.key where the request has them not; else NULL */
    const char *token; /* Idempotency-Key of a write; NULL: none */
    struct rk_buf message; /* the decoded X-Raftkv-Message of a write; usually empty */
    /* If a handler sets this before propose(), the command carries it: see struct sm_command_annotated. */
    raft_index validated_index;
    struct admin_request *admin; /* API_ADMIN: owned; else NULL */
    bool is_backup;  /* the body is a backup of the root, for the server to write; set by
                                    api_finish_read() */
    bool is_monitor; /* API_RESPOND: the server streams the log at monitor_level as the body */
    enum rk_log_level monitor_level;
    struct api_events *events; /* owned; not NULL: the body goes on with these, for the server
                                    to render; made by api_finish_read() */
    void (*events_free)(struct api_events *events); /* set together with `events` */

    bool is_paused;                        /* see api_finish_read() */
    struct kv_survey *survey;              /* owned; the progress of a listing with ?at=, or NULL */
    struct history_lookaheads *lookaheads; /* borrowed; the server sets it for api_finish_read() */

    struct rk_buf frame;          /* API_PROPOSE: to be taken over by the proposer */
    struct rk_buf fallback_frame; /* see api_fall_back(); usually empty */
    const char *fallback_warning; /* static text; set together with `fallback_frame` */
    struct rk_buf prepared_body;  /* rendered by `begin` for the response to a successful write */
    struct rk_buf key;            /* decoded rest of the path */
    struct rk_buf query;          /* decoded query string, its fields point in here */
    uint8_t key_room[API_KEY_ROOM_SIZE]; /* theirs as long as they are small */
    uint8_t query_room[API_QUERY_ROOM_SIZE];
    struct http_field
        fields[RK_QUERY_PARAMETERS_MAX]; /* as the query has them; "" for a bare name */
    uint32_t fields_count;
    struct api_parameters parameters; /* what they say */
    struct rk_json_usage *body_usage; /* NULL except while the route's `begin` function runs */
    struct rk_buf warnings;           /* empty, or the NUL-terminated X-Raftkv-Warning value */
};

/* Fills *call and returns call->action. With API_RESPOND *response is complete; else it is
 * initialised and empty: api_finish_*() may be given it, or another one that is both. `node`
 * answers what needs no root (status, health). */
enum api_action api_begin(struct api_call *call, const struct api_options *options,
                          const struct http_request *request, const struct node_view *node,
                          struct http_response *response);

/* The same with a root, which writes to keys need. The caller holds `root` until this returns. */
enum api_action api_begin_at(struct api_call *call, const struct sm_root *root, bool is_fresh,
                             const struct api_options *options, const struct http_request *request,
                             const struct node_view *node, struct http_response *response);

/* The same, judged by the request's token. A root that is not fresh refuses nothing, for it may lag behind a
 * new token, and lets nothing pass that changes the cluster without being judged again: see wants_refresh.
 * api_begin() is for acl = off, and for what another member has judged and relayed. */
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

/* After api_begin() on a node that cannot know yet whether ACLs are enforced: a request that would go to the
 * leader becomes an API_READ with wants_refresh. */
void api_refresh_before_forwarding(struct api_call *call);
/* The same for a read, after api_begin_as(). */
void api_refresh_before_reading(struct api_call *call);

/* Authorizes a read that api_begin() admitted before ACLs were enforced. api_finish_read() reports a refusal. */
void api_authorize_late(struct api_call *call, struct api_access *access,
                        const struct node_view *node);

/* Whether a read may be answered at this root; if not, api_finish_read() says why. Its rights are then
 * those of this root. */
bool api_is_still_allowed(struct api_call *call, const struct sm_root *root,
                          const struct node_view *node);

/* A finished answer says that acl-default-policy is deny. */
void api_say_default_deny(struct http_response *response);

/* Adds X-Raftkv-Cluster, by which a watcher tells a deletion from a new cluster that is not yet restored. */
void api_name_cluster(struct http_response *response, const struct node_view *node);

/* The write was applied (status RK_OK, *result set), or was not, or nobody knows (RK_UNKNOWN):
 * status, text and X-Raftkv-Outcome follow from `status` (api/error.c). */
void api_finish_write(struct api_call *call, enum rk_status status, const struct sm_result *result,
                      const struct node_view *node, struct http_response *response);
/* After a write failed with RK_BEHIND: replaces `frame` by a reduced command that older members can read, and adds a
 * warning. The server then proposes `frame` again. Returns false if the request has no such command. */
bool api_fall_back(struct api_call *call);
/* After a write ended with SM_VALIDATION_OUTDATED: turns the call into an API_READ with wants_refresh. */
void api_validate_again(struct api_call *call);

/* The root is as fresh as asked for. For a large answer the response gets a stream that goes on
 * reading `root` after this returns; then *ret_streams is true, and the caller keeps the root's
 * version held until response->stream is closed. If call->is_paused is set afterwards, the read
 * needs more time: discard the response, and call again later with the same root or a newer one. */
void api_finish_read(struct api_call *call, const struct sm_root *root,
                     const struct node_view *node, struct http_response *response,
                     bool *ret_streams);

/* Whether the read blocks by the content of its answer (a hash) and not by an index. Such an answer depends on
 * the caller, and is shared with nobody. */
bool api_waits_by_content(const struct api_call *call);
/* Such a read's wait has ended. True: its topic has changed and its answer has not; call->topic and call->after
 * say what to wait for next. */
bool api_waits_again(struct api_call *call, const struct sm_root *root,
                     const struct node_view *node);

/* The read could not be served: RK_NO_LEADER, RK_UNKNOWN (leadership lost while confirming),
 * RK_BUSY, ... */
void api_fail_read(struct api_call *call, enum rk_status status, const struct node_view *node,
                   struct http_response *response);

/* For an answer to a request that was refused before api_begin() saw it: the headers that every
 * answer has. */
void api_seal_refusal(enum http_method method, struct http_response *response);

/* API_ADMIN, on the leader: it was done, refused, or nobody knows. `node` is the leader's view. */
void api_finish_admin(struct api_call *call, const struct admin_outcome *outcome,
                      const struct node_view *node, struct http_response *response);

/* API_RESTORE: it was done, with the entry at `index`, or why not. `why` (static, NULL: see the status)
 * says what is wrong with the backup. */
void api_finish_restore(struct api_call *call, enum rk_status status, const char *why,
                        raft_index index, struct http_response *response);

/* API_ADMIN, on another node: the leader's answer, passed on. */
struct api_relayed {
    uint32_t http_status;
    bool is_json;
    bool is_unknown; /* X-Raftkv-Outcome */
    struct rk_bytes body;
};
void api_finish_relayed(struct api_call *call, const struct api_relayed *relayed,
                        struct http_response *response);

/* Appends what the answer of a read depends on, beside the state and the moment: two reads with the
 * same have the same answer at one root. That does not hold for ACL routes. See also api/data_index.h. */
void api_append_identity(const struct api_call *call, struct rk_buf *buf);

void api_end(struct api_call *call);

#endif
