/* node.h -- a member of the cluster: the thread that runs Raft, applies entries to the state machine,
 * tracks pending requests and talks to peers.
 *
 * Events come from the HTTP loops (node_submit), the disk and snapshot threads, and peers. Each
 * iteration of the event loop takes the waiting events, steps the Raft core, applies committed entries,
 * publishes the new state and completes requests. A storage error or a corrupt log ends the process
 * (common/fatal.h), because a node that is down does less harm than one that returns wrong data.
 *
 * Thread: node_start() and node_stop() on the main thread; node_submit() and the getters on any. */
#ifndef RK_NODE_NODE_H
#define RK_NODE_NODE_H

#include "api/node_port.h"
#include "base/status.h"
#include "node/common/client_request.h"
#include "node/common/root.h"
#include "options/options.h"

struct node;
struct log_store;
struct high_water;
struct data_dir;
struct snap_store;

struct node_start_options {
    const struct options *options;   /* borrowed for the node's life */
    struct log_store *store;         /* owned by the node, also on error */
    struct high_water *water;        /* likewise; NULL with a memory store */
    struct snap_store *snaps;        /* likewise */
    struct data_dir *dir;            /* borrowed; NULL with a memory store */
    const char *cluster_exists_path; /* borrowed, or NULL; see bootstrap/forming.h */
    struct root_board *board;        /* borrowed; the node publishes its state there */
    uint32_t peer_connections_max;   /* in each direction; 0: 1024 */
    struct rk_bytes acl_bootstrap;   /* borrowed; see leader/initial_token.h */
};

/* Loads the snapshot and the log, opens the peer listener and starts the thread. Errors: RK_IO,
 * RK_CORRUPT, RK_INVALID (listener); `message` then describes the error and *ret is unchanged. */
RK_MUST_USE enum rk_status node_start(const struct node_start_options *start, struct node **ret,
                                      char *message, size_t message_size);

/* A node stops in three steps. First it turns unready and transfers its leadership, but keeps serving. */
void node_begin_stop(struct node *node, uint32_t timeout_ms);
/* From then on, blocking queries return with the current state. This step is optional. */
void node_end_waits(struct node *node);
/* Finishes pending requests and joins the thread. A write that remains `timeout_ms` after the first step fails with an
 * unknown outcome, or as not applied if it never left this node. Afterwards node_submit() rejects all requests. */
void node_stop(struct node *node);
void node_free(struct node *node); /* after node_stop() and after the HTTP loops have stopped */

/* Requests a snapshot, followed by compaction, regardless of the length of the log. Does nothing if no
 * entry was applied since the last snapshot. Thread: any. */
void node_take_snapshot(struct node *node);

#ifdef RK_TEST_HOOKS
/* Injects a fault (hooks.c). Thread: any. */
void node_hook(struct node *node, int signal_number);
#endif

/* Submits all of the requests or none. Errors: RK_BUSY (the mailbox is full), RK_NO_LEADER (the node
 * has stopped). Thread: any. */
RK_MUST_USE enum rk_status node_submit(struct node *node, struct client_request *const *requests,
                                       uint32_t count);

/* Updates the names, the leader and the counters in *view, but not readiness and health. It is cheap
 * enough for every request. *version identifies the caller's copy, and is 0 at first. */
void node_view_refresh(struct node *node, struct node_view *view, uint64_t *version);

/* Whether the node has, at some time since its start, applied everything that a leader reported as
 * committed. Until then its state must not be served, even to stale reads. */
bool node_has_caught_up(const struct node *node);

/* The same, but also true on a diverged or removed node, which serves no reads. */
bool node_has_applied_committed(const struct node *node);

/* Whether the snapshot or the log on disk showed at the start that ACL tokens are in use. This is known before
 * the entries are applied, which takes a quorum. */
bool node_started_with_tokens(const struct node *node);

/* With default-read = lease: whether a read from the state at `last_applied` is linearizable. Call it
 * after the read (lease.h). */
bool node_lease_holds(const struct node *node, raft_index last_applied);

/* The configured limits and defaults of the API. Constant, and valid as long as the node. Thread: any. */
const struct api_options *node_api_options(const struct node *node);

/* The node's metrics, to which the HTTP loops add theirs. Valid as long as the node. */
struct rk_meters *node_meters(struct node *node);

/* The memory that the state machine used in the last iteration of the event loop. */
uint64_t node_state_bytes(const struct node *node);

/* Copies the whole view, including the current readiness and health. */
void node_view_copy(struct node *node, struct node_view *view);

#endif
