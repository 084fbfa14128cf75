/* receiving.h -- the follower's side of InstallSnapshot (diss. 5).
 *
 * Every request is the leader's offer with a piece of the file, and goes through the core, which
 * says whether the snapshot is wanted (view.installing), not wanted any more, or already known. Only
 * what is wanted reaches the disk. Pieces are told apart by what they are of (entry, size, digest)
 * and where they stand, so late ones, duplicates and those of another snapshot change nothing
 * (pitfalls 69, 70).
 *
 *   pieces -> the file is whole: it is synced, renamed, read back, and a state built of it, beside the
 *   one in force -> noted down -> the core's INSTALLED -> log and configuration give way in one
 *   write, the state is swapped
 *
 * Until the last step nothing of the node has changed (pitfall 73); the answer that promises the
 * snapshot leaves when that write is durable (68). Thread: the node thread. */
#ifndef RK_NODE_SNAPSHOT_RECEIVING_H
#define RK_NODE_SNAPSHOT_RECEIVING_H

#include "node/common/context.h"
#include "node/snapshot/noted.h"
#include "node/snapshot/owed.h"
#include "raft/raft.h"
#include "snapshots/work.h"

struct http_exchange;
struct node;

enum receiving_state {
    RECEIVING_NOTHING,
    RECEIVING_PIECES,
    RECEIVING_BUILD, /* the file is whole; the worker builds the state */
    RECEIVING_BUILT, /* waits to be noted down */
    RECEIVING_NOTED, /* is being noted down */
};

struct node_receiving {
    struct noted_snapshots *noted; /* borrowed */
    enum receiving_state state;
    struct snap_ref ref;
    raft_index config_index; /* as offered, and the check of its bytes */
    uint32_t config_check;
    uint64_t offset;       /* so much of it is there */
    bool is_busy;          /* a piece is with the worker */
    bool is_said;          /* the log has said that it comes */
    struct sm *sm;         /* BUILT, NOTED */
    struct snap_info info; /* BUILT, NOTED */
    struct owed_answer owed;
};

/* `receiving` is zeroed. */
void receiving_open(struct node_receiving *receiving, struct noted_snapshots *noted);
void receiving_close(struct node_receiving *receiving);

/* The leader's offer, with a piece. */
void receiving_asked(struct node_receiving *receiving, const struct node_context *context,
                     struct http_exchange *exchange, struct node *node);
/* The core's answer to an offer: it is over, one way or the other. */
void receiving_over(struct node_receiving *receiving, const struct raft_message *message,
                    struct node *node);
/* A SNAP_RECEIVE, a SNAP_BUILD has come back. */
void receiving_written(struct node_receiving *receiving, const struct node_context *context,
                       const struct snap_job *job, struct node *node);
void receiving_built(struct node_receiving *receiving, const struct node_context *context,
                     struct snap_job *job, struct node *node);
/* What is built is noted down, as soon as it can be. */
void receiving_turn(struct node_receiving *receiving, const struct node_context *context,
                    struct node *node);
/* It is: the core is told, and the state gives way. */
void receiving_noted(struct node_receiving *receiving, const struct node_context *context,
                     struct node *node);

/* What it asks of the others, once the core has put the snapshot in the place of the log: the state of the
 * snapshot, which is taken over, is the one in force from now on. */
void node_install(struct node *node, const struct snap_info *info, struct sm *sm);

#endif
