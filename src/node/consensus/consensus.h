/* consensus.h -- drives the Raft core: passes it an event, appends its entries to the log and sends
 * its messages. No other module calls raft_step().
 *
 * Outputs that concern higher layers are collected in `results`, possibly over many steps. The event
 * loop delivers them (node_deliver_results()) before it applies an entry, handles the next request,
 * response or disk job, or sleeps.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_CONSENSUS_CONSENSUS_H
#define RK_NODE_CONSENSUS_CONSENSUS_H

#include "base/prng.h"
#include "network/wire.h"
#include "node/common/context.h"
#include "node/common/lease.h"
#include "node/log/block.h"
#include "node/log/disk_job.h"
#include "node/log/log.h"
#include "node/log/outbox.h"
#include "node/peer/transport.h"

struct snap_info;

enum {
    /* Between two deliveries, the core can confirm all its pending read batches and one new one. */
    CONSENSUS_READS_MAX = RAFT_READS_MAX + 1,
    CONSENSUS_OFFERS_MAX = 2 * RAFT_MEMBERS_MAX,
    CONSENSUS_SNAPSHOT_RESPONSES_MAX = 16,
};

/* A batch of reads that may be served once `read_index` is applied. */
struct confirmed_read {
    uint64_t number;
    raft_index read_index;
};

/* The core wants the snapshot `id` to be sent to a peer. */
struct snapshot_offer {
    raft_node_id to;
    raft_term term;
    uint64_t sequence;
    struct raft_entry_id id;
};

struct consensus_results {
    raft_index truncated_from; /* the entries from this index on were removed; 0: none */
    bool is_configuration_truncated;
    bool has_lost_leadership;
    uint32_t reads_count;
    uint32_t offers_count;
    uint32_t snapshot_responses_count;
    struct confirmed_read reads[CONSENSUS_READS_MAX];
    struct snapshot_offer offers[CONSENSUS_OFFERS_MAX];
    struct raft_message snapshot_responses[CONSENSUS_SNAPSHOT_RESPONSES_MAX];
};

struct consensus {
    struct node_context *context; /* borrowed, like the next three */
    struct node_log *log;
    struct transport *transport;
    struct rk_prng *prng;

    struct raft *raft;
    struct raft_outputs *outputs;    /* outputs of the latest step */
    struct raft_entry_id recover_to; /* the log has lost its entries up to this one; {0, 0}: none */
    uint64_t durable_write;          /* all writes up to this number are durable */
    struct outbox outbox;            /* messages that wait for a write to become durable */
    struct lease lease;              /* read by other threads */
    uint64_t contested_until_ms; /* until then, a new leader counts as elected without a transfer */
    raft_term transfer_term;     /* the latest term that is known to begin with a transfer */
    struct consensus_results results;
};

/* `consensus` is zeroed. */
void consensus_open(struct consensus *consensus, struct transport *transport, struct rk_prng *prng);
void consensus_close(struct consensus *consensus);

/* Initializes the core from persistent state. Bootstrap calls this again when the node's ID or its
 * initial configuration changes. */
void consensus_start(struct consensus *consensus, const struct raft_restored *restored);

/* Steps the core with an event that carries no entries. Sets the event's times.
 * Errors: those of raft_step(). */
RK_MUST_USE enum rk_status consensus_step(struct consensus *consensus,
                                          const struct raft_event *event);

/* Appends entries as leader and sets their IDs. blocks[i] holds the frame of entries[i].
 * Errors: those of raft_step(); nothing was appended. */
RK_MUST_USE enum rk_status consensus_propose(struct consensus *consensus,
                                             struct raft_entry *entries,
                                             struct block *const *blocks, uint32_t count);

/* Steps the core with a peer's message. `block` holds its frames, if it has any. */
void consensus_receive(struct consensus *consensus, const struct wire_message *decoded,
                       struct block *block);

/* Replaces the log with a received snapshot. Errors: RK_INVALID, it is no longer wanted. */
RK_MUST_USE enum rk_status consensus_install(struct consensus *consensus,
                                             const struct snap_info *info);

/* Takes the result of a DISK_WRITE. */
void consensus_persisted(struct consensus *consensus, const struct disk_job *job);

/* Runs the core's timers. */
void consensus_turn(struct consensus *consensus);
uint64_t consensus_deadline_ms(const struct consensus *consensus);

/* Tells the core about peers to which an append has failed. */
void consensus_report_unreachable(struct consensus *consensus);

#endif
