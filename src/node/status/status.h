/* status.h -- what other threads may know of the node: a few numbers as atomics, the rest as a copy under a
 * lock that is taken only when something in it changed. Thread: the node thread, except where it says
 * otherwise. */
#ifndef RK_NODE_STATUS_STATUS_H
#define RK_NODE_STATUS_STATUS_H

#include <pthread.h>
#include <stdatomic.h>

#include "api/api.h"
#include "base/meter.h"
#include "node/common/context.h"
#include "statemachine/sm.h"

struct node;
struct node_peers;

/* What node_view_refresh() reads without a lock. */
struct node_numbers {
    _Atomic uint64_t commit_index;
    _Atomic uint64_t last_applied;
    _Atomic uint64_t last_index;
    _Atomic uint64_t durable_index;
    _Atomic uint64_t leader_contact_ms; /* UINT64_MAX: this node leads; 0: never */
    _Atomic uint64_t turned_at_ms;
    _Atomic uint64_t state_bytes;
    _Atomic uint64_t state_size;
    _Atomic uint64_t behind_since_ms; /* lag.c; UINT64_MAX: it is not */
    _Atomic bool is_listed;           /* the catalog has had this node, or will not have it */
    _Atomic bool has_caught_up;       /* since the start */
    _Atomic bool has_applied_committed;
    _Atomic uint64_t version; /* of the view */
};

/* How far this node is behind what it knows to be committed: lag.c. */
struct node_lag {
    raft_index heard;      /* committed, as the leader said */
    raft_index awaited;    /* a read that came at since_ms would wait for this entry */
    uint64_t since_ms;     /* UINT64_MAX: it would wait for nothing */
    uint64_t listed_by_ms; /* the catalog is waited for no longer; 0: not caught up yet */
};

struct node_status {
    struct rk_meters *meters;       /* any thread */
    struct api_options api_options; /* any thread: it never changes */
    struct node_numbers numbers;    /* any thread */
    struct node_lag lag;
    raft_index log_end_at_start; /* of what was on disk */
    bool started_with_tokens;    /* any thread: it never changes after the start */
    uint64_t started_wall_ms;    /* Unix time, to show */
    bool is_stale;               /* the view is */
    raft_term led_term;          /* the last in which a leader was seen */
    uint64_t quorum_contact_ms;  /* when a quorum last answered this node as leader; 0: never */
    uint64_t copied_ms;
    pthread_mutex_t lock;
    struct node_view view; /* under the lock */
};

void status_open(struct node_status *status, const struct options *options);
void status_close(struct node_status *status);
/* `differs`: where this node's state was found to differ; 0: it was not. */
void status_turn(struct node_status *status, const struct node_context *context,
                 struct node_peers *peers, const struct sm *sm, raft_index differs,
                 struct node *node);

/* Something that others are shown has changed: they see it after this turn. */
void node_status_changed(struct node *node);
void node_status_turn(struct node *node); /* status_turn(), where the node is a name */

/* lag.c: whether a read would be served here, and soon. */
void lag_heard(struct node_lag *lag, raft_index committed); /* by the leader */
void lag_turn(struct node_status *status, const struct node_context *context, const struct sm *sm,
              bool is_differing); /* this node's state was found to differ */
/* False: why not goes to `reason`. Thread: any. */
bool lag_is_small(const struct node_status *status, uint64_t now_ms, char *reason,
                  size_t reason_size);
/* lag_heard() for those to whom the node is a name. */
void node_lag_heard(struct node *node, raft_index committed);

/* view.c: what another thread sees. Thread: any. */
/* The view's numbers are those of this moment; the rest is copied if it has another version than *version. */
void view_refresh(struct node_status *status, struct node_view *view, uint64_t *version);
/* All of it, and whether the node is ready and alive. `disk_busy_since_ms`: 0, the disk has nothing to do. */
void view_copy(struct node_status *status, struct node_view *view, bool is_stopping,
               uint64_t disk_busy_since_ms);

#endif
