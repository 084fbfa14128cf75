/* client_request.h -- a client's request as an HTTP loop passes it to the node, and its result.
 *
 * The HTTP loop owns the memory. The node borrows it from node_submit() until it completes the
 * request (completions.h), which it does exactly once for every accepted request. */
#ifndef RK_NODE_COMMON_CLIENT_REQUEST_H
#define RK_NODE_COMMON_CLIENT_REQUEST_H

#include <stdbool.h>
#include <stdint.h>

#include "api/api.h"
#include "base/buf.h"
#include "base/deadlines.h"
#include "base/meter.h"
#include "base/status.h"
#include "node/common/restore_undo.h"
#include "statemachine/result.h"
#include "statemachine/watch/watch.h"

struct api_token; /* api/access.h */
struct http_server;
struct http_exchange;
struct spool; /* storage/spool.h */

enum client_kind { CLIENT_WRITE = 1, CLIENT_READ, CLIENT_ADMIN, CLIENT_GIVE_UP, CLIENT_RESTORE };

/* CLIENT_ADMIN: a membership or leadership operation. The response is either built from `outcome`
 * or relayed from the leader. */
struct client_admin {
    struct api_call *call; /* owned by the HTTP loop; call->admin is the operation */
    struct admin_outcome outcome;
    bool is_relayed;
    bool is_json;
    bool is_unknown;
    uint32_t http_status;
    struct rk_buf body;
};

/* What a restore does with the ACL objects, or with the machines. The node resolves the first to one of the others. */
enum restore_choice { RESTORE_BY_ORIGIN, RESTORE_KEEP, RESTORE_REPLACE };

/* CLIENT_RESTORE: the backup to restore, and the result. */
struct client_restore {
    struct restore_undo *undo; /* borrowed; NULL: the present state is not stored */
    struct rk_bytes author;    /* borrowed; encoded */
    char undo_path[PATH_MAX];
    bool is_undo_behind; /* the file lacked the last writes when the restore went on */
    char cluster_id[33];
    enum restore_choice tokens;
    enum restore_choice services;
    bool backup_has_acls;
    raft_index backup_index;
    struct spool *spool; /* the node takes ownership and sets this to NULL */
    char why[512];       /* why the backup was rejected; if empty, see the status */
    raft_index index;    /* log index of the restore */
};

/* CLIENT_READ: the consistency mode, and the parameters of a blocking query. */
struct client_wait {
    struct sm_topic topic; /* borrowed; SM_TOPIC_NONE: the read only pauses until `until_ms` */
    raft_index after;
    uint64_t until_ms;             /* rk_monotonic_ms() */
    bool is_stale;                 /* served from local state, even without a leader */
    bool is_confirmed;             /* already has a read index; still fails without a leader */
    const struct api_token *token; /* borrowed, or NULL; a change of its rights ends the wait */
    struct rk_bytes app; /* borrowed, or empty; the read first waits until this app is merged */
    raft_index unmerged_index; /* set by the node: the change that awaits the merge, or 0 */

    /* Private to the node. */
    bool is_given_up;
    struct sm_watcher watcher;
    struct deadline deadline;
    struct deadline judged;          /* with a token: sorted by acl_index at its last ACL check */
    struct client_request *previous; /* in the list of the queries that need a leader */
    struct client_request *next;
};

struct client_request {
    enum client_kind kind;
    struct http_server *server; /* the HTTP loop that receives the completion */
    struct http_exchange *exchange;
    /* Replaces `server` and `exchange` if the request does not come from an HTTP loop. Called on the
     * node thread or in node_stop(); must not block. */
    void (*completed)(struct client_request *request);
    struct client_admin *admin;      /* CLIENT_ADMIN */
    struct client_restore *restore;  /* CLIENT_RESTORE */
    bool is_restore_part;            /* CLIENT_WRITE: made by this node for a restore */
    struct client_request *given_up; /* CLIENT_GIVE_UP: the blocking query to cancel */
    struct client_wait wait;         /* CLIENT_READ */
    bool is_strict;                  /* CLIENT_READ: needs a heartbeat round even under a lease */
    uint64_t sender;     /* CLIENT_WRITE with a body that is not small: a hash of the client */
    struct rk_buf frame; /* CLIENT_WRITE: one unsealed frame; the node takes ownership */

    /* The result. For a write, RK_OK means that `result` is valid; api/error.h lists the errors that
     * guarantee that it was not applied. For a read, RK_OK means that the published root is fresh enough. */
    enum rk_status status;
    struct sm_result result;

    /* Private to the node. */
    bool is_repeated; /* an earlier attempt at this write may have been applied */
    uint64_t give_up_ms;
    struct client_request *next;

    /* Latency metrics (base/meter.h). Times are rk_monotonic_us(); 0: not measured. */
    uint64_t began_us;        /* when the HTTP loop woke up for this request */
    uint64_t passed_us;       /* when the current stage began */
    enum rk_measure_id stage; /* the current stage; private to the node */
};

/* A FIFO queue, linked through `next`. */
struct client_list {
    struct client_request *first;
    struct client_request *last;
    uint32_t count;
};

static inline void client_list_push(struct client_list *list, struct client_request *request)
{
    request->next = NULL;
    if (list->last != NULL) {
        list->last->next = request;
    } else {
        list->first = request;
    }
    list->last = request;
    list->count++;
}

/* Returns NULL if the list is empty. */
static inline struct client_request *client_list_pop(struct client_list *list)
{
    struct client_request *request = list->first;

    if (request != NULL) {
        list->first = request->next;
        if (list->first == NULL) {
            list->last = NULL;
        }
        list->count--;
    }
    return request;
}

/* Appends all requests of `from` to `list`, and leaves `from` empty. */
static inline void client_list_move(struct client_list *list, struct client_list *from)
{
    if (from->first == NULL) {
        return;
    }
    if (list->last != NULL) {
        list->last->next = from->first;
    } else {
        list->first = from->first;
    }
    list->last = from->last;
    list->count += from->count;
    *from = (struct client_list){0};
}

#endif
