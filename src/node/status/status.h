/* status.h -- the node status that other threads read. Frequently changing numbers are atomics; the rest
 * is a struct node_view under a lock, rewritten only when it changes.
 * Thread: the node thread, unless noted otherwise. */
#ifndef RK_NODE_STATUS_STATUS_H
#define RK_NODE_STATUS_STATUS_H

#include <pthread.h>
#include <stdatomic.h>

#include "api/api.h"
#include "base/meter.h"
#include "node/common/context.h"
#include "node/status/vitals.h"
#include "statemachine/sm.h"

struct findings;
struct transport;

/* The part of the status that is read without a lock. */
struct node_numbers {
    _Atomic uint64_t commit_index;
    _Atomic uint64_t last_applied;
    _Atomic uint64_t last_index;
    _Atomic uint64_t durable_index;
    _Atomic uint64_t leader_contact_ms; /* UINT64_MAX: this node leads; 0: never */
    _Atomic uint64_t turned_at_ms;
    _Atomic uint64_t state_bytes;
    _Atomic uint64_t state_size;
    _Atomic uint64_t time_offset_ms;   /* cluster time minus monotonic time, modulo 2^64 */
    _Atomic uint64_t time_set_back_ms; /* when that last fell noticeably, or 0 */
    _Atomic uint64_t current_as_of_ms;
    _Atomic bool is_listed;     /* this node has appeared in the catalog, or timed out */
    _Atomic bool has_caught_up; /* since startup; false if diverged or removed */
    _Atomic bool has_applied_committed;
    _Atomic uint64_t version; /* version of the view */
};

struct node_status {
    struct transport *transport;        /* borrowed, like the next */
    const _Atomic uint64_t *stop_by_ms; /* any thread; 0 unless the node is stopping */
    struct rk_meters *meters;           /* any thread */
    struct api_options api_options;     /* any thread; constant */
    struct node_numbers numbers;        /* any thread */
    uint64_t listed_by_ms;       /* end of the wait for the catalog entry; 0: not caught up yet */
    raft_index log_end_at_start; /* the last index on disk at startup */
    bool started_with_tokens;    /* any thread; constant after startup */
    uint64_t started_wall_ms;    /* Unix time, for display only */
    raft_term led_term;          /* the latest term with a known leader */
    uint64_t quorum_contact_ms;  /* when a quorum last answered this node as leader; 0: never */
    uint64_t copied_ms;          /* when `view` was last written */
    struct vitals_sampler sampler;
    uint64_t sample_due_ms;
    struct findings *findings; /* owned; working space for the summary in heartbeat responses */
    pthread_mutex_t lock;
    struct node_view view; /* under the lock */
};

void status_open(struct node_status *status, struct transport *transport,
                 const _Atomic uint64_t *stop_by_ms);
void status_close(struct node_status *status);
/* Publishes the numbers, and the view if context->is_status_stale is set. */
void status_turn(struct node_status *status);
/* Publishes the cluster time that applies at the monotonic time `now_ms`. */
void status_set_time(struct node_status *status, uint64_t cluster_ms, uint64_t now_ms);

/* Updates the numbers in *view, and the rest only if *version is out of date. Thread: any. */
void view_refresh(struct node_status *status, struct node_view *view, uint64_t *version);
/* Copies the whole status, including readiness and liveness. Thread: any. */
void view_copy(struct node_status *status, struct node_view *view);

#endif
