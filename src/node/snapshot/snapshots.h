/* snapshots.h -- snapshots that are taken, sent and received: a part of internal.h, for
 * this folder alone. Thread: the node thread. */
#ifndef RK_NODE_SNAPSHOT_SNAPSHOTS_H
#define RK_NODE_SNAPSHOT_SNAPSHOTS_H

#include "node/snapshot/log_cut.h"
#include "node/snapshot/noted.h"
#include "node/snapshot/receiving.h"
#include "node/snapshot/replaced_states.h"
#include "node/snapshot/sending.h"
#include "node/snapshot/taking.h"
#include "raft/raft.h"
#include "snapshots/thread.h"
#include "statemachine/sm.h"

struct node;
struct peer;

struct node_snapshots {
    struct taking taking;
    struct noted_snapshots noted;
    struct log_cut cut;
    struct node_receiving receiving;
    struct replaced_sm *former; /* states that another has taken the place of */
};

/* -- snapshot.c: how these work together -- */

void node_snapshot_turn(struct node *node);
uint64_t node_snapshot_deadline_ms(const struct node *node);
void node_snapshot_done(struct node *node); /* frees what is left */
void node_snapshot_noted(struct node *node, const struct disk_job *job);
void node_snapshot_missed(struct node *node,
                          const struct disk_job *job); /* a DISK_SPACE that is done */

/* What others ask of them. */
const struct log_base *node_log_base(const struct node *node);
uint64_t node_snapshot_oldest_version(const struct node *node); /* held; UINT64_MAX: none */
/* The state machine is freed by the worker, once no root older than `version` is held. */
void node_snapshot_free_later(struct node *node, struct sm *sm, uint64_t version);
/* It takes the place of the one in force, whose roots readers keep; its versions go on. */
void node_snapshot_succeed(struct node *node, struct sm *sm);

/* What they ask of each other, and of the worker. */
void node_snap_submit(struct node *node, struct snap_job *job);
/* Files that do not count, and are not on their way to, are removed. */
void node_snapshot_retain(struct node *node);
/* NULL: it does not count. */
const struct snap_info *node_snapshot_find(const struct node *node, struct raft_entry_id id);

/* A peer is being sent it. */
bool node_sending_uses(const struct node *node, struct raft_entry_id id);
/* The core offers the peer a snapshot; it answers a leader that offered one. */
void node_sending_begin(struct node *node, struct peer *peer, const struct raft_message *offer);
void node_receiving_answer(struct node *node, const struct raft_message *message);

/* -- install.c -- */

/* The core's write puts the snapshot that was received in the place of the log. */
void node_install_log(struct node *node, const struct raft_snapshot *snapshot);

#endif
