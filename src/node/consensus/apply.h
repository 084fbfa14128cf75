/* apply.h -- committed entries into the state machine, in order, answered as they go; and the state that
 * readers see. Thread: the node thread. */
#ifndef RK_NODE_CONSENSUS_APPLY_H
#define RK_NODE_CONSENSUS_APPLY_H

#include "base/frame.h"
#include "node/common/context.h"
#include "node/common/root.h"
#include "node/log/disk_work.h"
#include "node/log/tail.h"
#include "node/request/waits.h"
#include "raft/types.h"
#include "statemachine/sm.h"

struct node;
struct node_peers;

enum {
    NODE_APPLY_TURN_US = 5000, /* a turn applies no longer than this */
};

/* What it works with; all is borrowed. */
struct apply_surroundings {
    struct sm *const *sm; /* the state in force: another may take its place */
    struct tail *tail;
    struct root_board *board;
    struct waits *waits;
    const struct node_peers *peers;
};

struct node_applier {
    struct apply_surroundings around;
    raft_term term; /* of the last entry that was applied, and its chain */
    uint64_t chain;
    raft_index published; /* readers see the state up to there */
    uint64_t began_us;    /* when what is being applied was begun */
    bool is_reading;      /* the disk thread reads older entries */
    bool is_due;          /* more is committed than one turn applies */
    bool is_reclaim_due;  /* old versions are left to free */
};

/* Applies what is committed, for no longer than a turn may take, and publishes it. */
void apply_turn(struct node_applier *applier, struct node_context *context, struct node *node);
/* Entries that were older than memory have come, in this turn, which began at `turned_us`. */
void apply_read(struct node_applier *applier, struct node_context *context,
                const struct disk_job *job, uint64_t turned_us, struct node *node);
/* The core hears how far this node has come, and memory keeps what peers may need. */
void apply_report(struct node_applier *applier, const struct node_context *context,
                  struct node *node);
bool apply_is_due(const struct node_applier *applier); /* in the next turn, at once */

/* The state is that after this entry. */
void apply_set(struct node_applier *applier, struct node_context *context, struct raft_entry_id id,
               uint64_t chain);

/* What others ask of it. */
struct raft_entry_id node_applied_id(const struct node *node);
uint64_t node_applied_chain(const struct node *node);
raft_index node_published_index(const struct node *node); /* readers see the state up to there */
void node_reclaim_later(struct node *node);               /* versions that were held may be free */

/* What it asks of the others: this entry, committed by then, is applied. `result` may be taken over. */
void node_entry_applied(struct node *node, const struct rk_frame *frame, uint64_t committed_us,
                        struct sm_result *result);

#endif
