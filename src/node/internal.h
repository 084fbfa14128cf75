/* internal.h -- the node, made of parts, for this folder alone. Thread: the node thread, except where a field
 * says otherwise.
 *
 * A part has a struct, a header of its own, and, where it needs them, a turn, a deadline, a question whether
 * it is idle, and a stop: turn.c and stop.c are lists of these. Its fields are its own; others ask its
 * functions. What all of them read is the context, which a part that can stand alone is given const: such a
 * part does not include this header, and its test makes no node. */
#ifndef RK_NODE_INTERNAL_H
#define RK_NODE_INTERNAL_H

#include <pthread.h>
#include <stdatomic.h>

#include "api/api.h"
#include "base/frame.h"
#include "base/meter.h"
#include "base/prng.h"
#include "http/server.h"
#include "network/link.h"
#include "network/peer.h"
#include "network/wire.h"
#include "node/bootstrap/identity.h"
#include "node/common/completions.h"
#include "node/common/context.h"
#include "node/common/end.h"
#include "node/common/lease.h"
#include "node/consensus/apply.h"
#include "node/consensus/step.h"
#include "node/inbound.h"
#include "node/leader/announce.h"
#include "node/leader/expire.h"
#include "node/leader/health.h"
#include "node/log/disk_thread.h"
#include "node/log/space.h"
#include "node/log/tail.h"
#include "node/membership/members.h"
#include "node/node.h"
#include "node/peer/catch_up.h"
#include "node/peer/contacts.h"
#include "node/peer/member_facts.h"
#include "node/peer/messages.h"
#include "node/peer/peer_reports.h"
#include "node/peer/peers.h"
#include "node/peer/replica_check.h"
#include "node/propose/feature.h"
#include "node/propose/leader.h"
#include "node/propose/levels.h"
#include "node/propose/quota.h"
#include "node/request/propose.h"
#include "node/request/reads.h"
#include "node/request/renewals.h"
#include "node/request/waits.h"
#include "node/request/writes.h"
#include "node/requests.h"
#include "node/snapshot/restore.h"
#include "node/snapshot/snapshots.h"
#include "node/sockets.h"
#include "node/status/status.h"
#include "raft/raft.h"
#include "snapshots/thread.h"
#include "statemachine/cluster_time.h"
#include "statemachine/membership.h"
#include "statemachine/sm.h"

enum {
    NODE_DISK_JOBS_MAX = DISK_JOBS_MAX / 4, /* with more under way nothing is proposed */
};

/* The parts that have work while this node leads. */
struct node_duties {
    struct node_expiry expiry;
    struct announcement_state announced;
    struct renewals renewals;
    struct check_expiry check_expiry;
    struct node_health health;
    struct node_feature feature;
};

struct node {
    struct node_context context; /* what every part reads */
    struct data_dir *dir;
    struct root_board *board;
    struct disk_thread *disk;
    struct snap_thread *snap_thread;

    struct node_identity identity;
    struct node_peers peers;

    /* consensus */
    struct node_core core;
    struct tail tail;
    struct cluster_time time;
    uint64_t turned_us; /* when this turn began; 0: none yet */
    struct lease lease; /* any thread looks */

    /* state machine */
    struct sm *sm;
    struct node_applier applier;
    struct node_snapshots snaps;
    struct node_restore restore;
    struct node_check check;

    /* requests */
    struct rk_queue *mailbox; /* struct client_request * */
    struct node_writes writes;
    struct node_reads reads;
    struct node_duties duties;
    uint64_t acl_warning_ms; /* when acl = off in a cluster with tokens is logged next */
    uint64_t retry_at_ms;    /* nothing is sent to a leader before, after it took nothing */
    struct waits waits;
    struct completions completions;
    uint32_t disk_jobs; /* submitted and not come back */
    struct node_members members;
    struct node_space space;
    struct node_quota quota;

    /* peers */
    struct node_sockets sockets;
    struct node_inbound inbound;
    struct rk_prng prng;

    /* the loop */
    int epoll;
    bool is_turn_due; /* something came in after this turn's work was done */
    pthread_t thread;
    _Atomic uint64_t stop_by_ms; /* 0: running */
    _Atomic bool is_closed;      /* no turn takes requests any more */

#ifdef RK_TEST_HOOKS
    _Atomic int hook_signal;
    struct rk_buf hook_command;
#endif

    struct node_status status; /* for other threads */
};

/* make.c: a node without its surroundings, of which the options and the board count. */
struct node *node_new(const struct node_start_options *start);
void node_delete(struct node *node); /* nobody waits any more (asserted) */

/* open.c: all of node_start() but the thread and what wakes it; errors as there. */
RK_MUST_USE enum rk_status node_open(const struct node_start_options *start, struct node **ret,
                                     char *message, size_t message_size);

/* turn.c: one turn of the loop, and when, at the latest, the next one is due (on
 * rk_monotonic_ms(); it may have passed). Disk, peers and clients may want one sooner. */
void node_turn(struct node *node);
uint64_t node_deadline_ms(struct node *node);

/* stop.c: after each turn; true: the node was told to stop, and the loop may end. */
bool node_stop_turn(struct node *node);

/* startup.c: what the log says at start. */
RK_MUST_USE enum rk_status node_startup(struct node *node, const struct node_start_options *start,
                                        char *message, size_t message_size);

/* heal.c: damage found at start. Whoever gives anything up has begun before. */
/* Makes durable what the log had come to. Errors: RK_CORRUPT (no other voter could refill it), those of
 * high_water_raise(). */
RK_MUST_USE enum rk_status node_heal_begin(const struct node *node,
                                           const struct node_start_options *start, const char *what,
                                           raft_index index);
/* The log ends before `bad_index`, what stands there being whole. Errors: those of a write. */
RK_MUST_USE enum rk_status node_heal_cut(const struct node_start_options *start,
                                         raft_index bad_index);
/* Where no snapshot can be read: who the members were. */
void node_heal_membership(struct node *node, const struct log_store *store);
/* Gives the log and the list of snapshots up. Errors: those of a write. */
RK_MUST_USE enum rk_status node_heal_forget(struct node *node,
                                            const struct node_start_options *start);

/* For a node whose state is wrong although its disk is whole (member repair): to be called first of all
 * in node_startup(), which then finds log and snapshots gone and makes the node recover as from damage.
 * When this has returned RK_OK, what asked for it may go: the directory says the rest. Errors: RK_CORRUPT
 * (no other voter; nothing was changed), RK_IO, RK_FULL. */
RK_MUST_USE enum rk_status node_heal_anew(struct node *node,
                                          const struct node_start_options *start);

/* Who leads. */
static inline bool node_has_leader(const struct node *node)
{
    return context_has_leader(&node->context);
}

static inline bool node_is_leader(const struct node *node)
{
    return context_is_leader(&node->context);
}

/* Where this node's state was found to differ; 0: it was not. */
static inline raft_index node_differs(const struct node *node)
{
    return node->check.differs;
}

#endif
