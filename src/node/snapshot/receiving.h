/* receiving.h -- the follower's side of InstallSnapshot (diss. 5).
 *
 * Every request carries the leader's offer and a chunk of the file. The offer goes through the Raft core,
 * which either wants the snapshot (view.installing) or ends the transfer with a final response. Only
 * chunks of a wanted snapshot reach the disk. A chunk is identified by its snapshot (last entry, size,
 * digest) and its offset, so late, duplicate and foreign chunks change nothing.
 *
 * The complete file is synced, renamed and read back into a second state machine, and is then recorded in
 * the log store. Finally the log, the configuration and the state are replaced together. The node is
 * unchanged until that last step, and acknowledges the snapshot only when the write that replaces the log
 * is durable. Thread: the node thread. */
#ifndef RK_NODE_SNAPSHOT_RECEIVING_H
#define RK_NODE_SNAPSHOT_RECEIVING_H

#include "node/snapshot/env.h"

enum receiving_state {
    RECEIVING_IDLE,
    RECEIVING_CHUNKS,
    RECEIVING_BUILDING, /* the file is complete; the snapshot thread builds the state */
    RECEIVING_BUILT,    /* waiting to be recorded */
    RECEIVING_RECORDING,
};

/* The latest request. An earlier one gets its response when the next arrives. */
struct receiving_request {
    struct http_exchange *exchange; /* NULL: it has had its response */
    raft_node_id from;
    raft_term term;
    uint64_t sequence;
};

struct node_receiving {
    const struct snapshot_env *env;
    enum receiving_state state;
    struct snap_ref ref;
    raft_index config_index; /* log index of the offered configuration */
    uint32_t config_checksum;
    uint64_t offset; /* bytes received */
    bool is_busy;    /* the snapshot thread is writing a chunk */
    bool is_logged;  /* the start of the transfer has been logged */
    struct sm *sm;   /* set from RECEIVING_BUILT on, as is `info` */
    struct snap_info info;
    struct receiving_request request;
    bool has_unused_file; /* the caller should delete the files that are not in use */
};

void receiving_close(struct node_receiving *receiving);

/* Handles POST /raft/snapshot. */
void receiving_request(struct node_receiving *receiving, struct http_exchange *exchange);

/* Takes the core's responses out of the consensus results, and sends the one for the latest request. */
void receiving_deliver(struct node_receiving *receiving);

/* Take the results of SNAP_RECEIVE and SNAP_BUILD. */
void receiving_written(struct node_receiving *receiving, const struct snap_job *job);
void receiving_built(struct node_receiving *receiving, struct snap_job *job);

/* Ends an abandoned transfer that this node's newest snapshot has overtaken. If it returns true, the caller must have
 * the snapshot thread delete the partial file. */
RK_MUST_USE bool receiving_drop_outdated(struct node_receiving *receiving);

/* Once the state of a received snapshot is built, records the snapshot in the log store as soon as possible. */
void receiving_turn(struct node_receiving *receiving);

/* The snapshot has been recorded: replaces the log with it. Returns its state, which the caller takes over, or
 * NULL if the core no longer wants it. receiving->info describes it. */
struct sm *receiving_install(struct node_receiving *receiving);

#endif
