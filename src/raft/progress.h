/* progress.h -- the replication state of one peer, and all its transitions.
 *
 *    PROBE       searching for the last matching entry: one append in flight, next_index does not advance
 *    REPLICATE   the logs match up to match_index: appends are pipelined up to the window size
 *    SNAPSHOT    the next entry has been compacted: a snapshot is being sent instead of appends
 *
 *         accepted: PROBE -> REPLICATE
 *         refused, lost, unreachable: REPLICATE -> PROBE at match_index + 1
 *         next_index <= base: PROBE, REPLICATE -> SNAPSHOT
 *         installed, failed, timed out: SNAPSHOT -> PROBE at match_index + 1
 *
 * Window slots are freed by index, not by message, because the transport may split an append into several
 * requests, and each response advances match_index (10.2.1). */
#ifndef RK_RAFT_PROGRESS_H
#define RK_RAFT_PROGRESS_H

#include <stdbool.h>

#include "base/limits.h"
#include "raft/raft.h"
#include "raft/types.h"

enum progress_state { PROGRESS_PROBE = 1, PROGRESS_REPLICATE, PROGRESS_SNAPSHOT };

enum progress_vote { PROGRESS_VOTE_NONE = 0, PROGRESS_VOTE_GRANTED, PROGRESS_VOTE_REFUSED };

struct progress {
    raft_node_id id;
    enum progress_vote vote; /* in the current campaign */

    enum progress_state state;
    raft_index match_index; /* durable on the peer; decreases only if the peer loses data */
    raft_index next_index;  /* next entry to send; always > match_index */
    uint64_t sequence;      /* number of the latest append or snapshot offer */

    uint64_t probe_sequence;    /* sequence of the probe in flight, or 0 */
    raft_index probe_last;      /* last entry of that probe */
    bool is_paused;             /* unreachable; no appends until the peer responds */
    uint64_t pipeline_sequence; /* rejections up to this sequence are stale */
    uint64_t loss_sequence;     /* acks up to this sequence predate a data loss */
    raft_index snapshot_index;  /* SNAPSHOT: the last entry it covers; else 0 */
    /* Last time that match_index or a transfer advanced, or that sending began with an empty window. */
    uint64_t moved_ms;
    uint64_t ack_took_ms; /* how long the recent increases of match_index took */

    uint64_t contact_ms;  /* time of the last response in this term, or 0 */
    uint64_t round_acked; /* highest heartbeat round acknowledged (6.4) */
    /* A heartbeat round (0: none), and match_index when it was sent. If the response reports a shorter
     * log, the peer has lost entries. */
    uint64_t anchor_round;
    raft_index anchor_match;
    raft_index commit_index; /* as last reported by the peer */
    raft_index last_applied;
    bool is_recovering; /* as last reported; such a peer does not vote */

    uint32_t inflight_first;
    uint32_t inflight_count;
    raft_index inflight[RK_INFLIGHT_MAX]; /* ring: last index of each append in flight */
};

void progress_init(struct progress *progress, raft_node_id id);

/* Resets the state for a new leader, which starts probing at `next_index`. */
void progress_reset(struct progress *progress, raft_index next_index, uint64_t now_ms);

/* Whether an append may be sent now. */
bool progress_may_send(const struct progress *progress, uint32_t inflight_max);

/* Whether the last matching entry is still unknown. */
bool progress_is_unsure(const struct progress *progress);

/* Records sending an append up to `entries_last` (next_index - 1 if it is empty), and returns its
 * sequence. Requires progress_may_send(). */
uint64_t progress_sent(struct progress *progress, raft_index entries_last, uint64_t now_ms);

/* Records offering a snapshot, and returns the offer's sequence. Appends in flight are abandoned. Requires
 * progress_may_send(). */
uint64_t progress_snapshot(struct progress *progress, raft_index snapshot_index, uint64_t now_ms);

/* Restarts the timeout of the snapshot transfer. */
void progress_snapshot_moved(struct progress *progress, uint64_t now_ms);

/* Handles a failed transfer. Once the peer responds, probing resumes and offers a snapshot again. */
void progress_snapshot_failed(struct progress *progress);

/* Handles the acknowledgment of append `sequence` up to `match`. Returns true if match_index increased. */
bool progress_accepted(struct progress *progress, uint64_t sequence, raft_index match,
                       uint64_t now_ms);

/* Handles the rejection of append `sequence`, which followed entry `previous`. `next_index` comes from the
 * conflict hint. Only the probe in flight and appends of the current pipeline count; the latter restart
 * probing at match_index + 1. next_index always stays above match_index. If the hint gives no new
 * position, the probe is resent after its timeout. */
void progress_refused(struct progress *progress, uint64_t sequence, raft_index previous,
                      raft_index next_index);

/* Abandons the appends in flight and restarts probing at match_index + 1. */
void progress_probe(struct progress *progress);

/* Handles a lost message: pauses sending until the peer responds, and falls back from REPLICATE to PROBE.
 * A snapshot transfer is not affected. */
void progress_unreachable(struct progress *progress);

/* Called when the peer responds. Treats appends as lost after `patience_ms` without progress, and a
 * snapshot after four times as long, so that they are resent. */
void progress_expire(struct progress *progress, uint64_t now_ms, uint64_t patience_ms);

/* Handles a peer that lost acknowledged entries after `last_index`. The entries are resent, and the peer
 * no longer counts toward their quorum. */
void progress_lost(struct progress *progress, raft_index last_index, uint64_t now_ms);

#endif
