/* step.h -- the core, and one event through it, its outputs performed in order. A part of internal.h, for this
 * folder alone. Thread: the node thread. */
#ifndef RK_NODE_CONSENSUS_STEP_H
#define RK_NODE_CONSENSUS_STEP_H

#include "network/wire.h"
#include "node/log/block.h"
#include "node/log/disk_work.h"
#include "node/log/outbox.h"
#include "raft/raft.h"

struct node;

struct node_core {
    struct raft *raft;
    struct raft_outputs *outputs;    /* of the latest step */
    struct raft_entry_id recover_to; /* the log once held it and does not now; {0, 0}: none */
    uint64_t durable_write;          /* every write up to this number is durable */
    struct outbox outbox;
    struct wire_message *decoded; /* the message being looked at: too large for the stack */
    struct block *received;       /* holds the frames of the append being stepped */
};

void node_core_open(struct node *node);
void node_core_close(struct node *node);
void node_core_turn(struct node *node); /* its deadline */
uint64_t node_core_deadline_ms(const struct node *node);
bool node_lacks_entries(const struct node *node); /* the log once held more than it does */

void node_disk_submit(struct node *node, struct disk_job *job);
RK_MUST_USE enum rk_status node_step(struct node *node, const struct raft_event *event);
void node_persisted(struct node *node, struct disk_job *job);
void node_restart_core(struct node *node, const struct raft_restored *restored);

#endif
