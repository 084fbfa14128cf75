/* standby.h -- delayed replication to the followers outside the fastest quorum.
 *
 * A commit or a read needs only the fastest majority. The other followers are on standby: under load, each gets
 * one append and one heartbeat every STANDBY_PAUSE_MS, covering everything since the previous one. For most
 * batches that saves the leader a request and the follower a sync. A follower that overtakes another takes its
 * place, so a stalled or dead follower costs one pause. Messages are only delayed, as any network may delay
 * them, so Raft's safety does not depend on this module.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_PEER_STANDBY_H
#define RK_NODE_PEER_STANDBY_H

#include "node/common/context.h"

struct node_peers;

enum {
    STANDBY_PAUSE_MS = 5,
    STANDBY_BURST = 8, /* messages that pass without a pause, so a quiet cluster delays nothing */
    /* No standby for this long after a follower serves a linearizable read. */
    STANDBY_SERVING_MS = 1000,
};

enum standby_lane { STANDBY_APPENDS, STANDBY_HEARTBEATS, STANDBY_LANES };

/* The state of one peer. When zeroed, nothing is delayed. */
struct standby {
    /* Whether each lane is delayed. A nearby peer with a slow disk can be fast for heartbeats but not for appends. */
    bool is_on[STANDBY_LANES];
    raft_term term;
    /* Highest acknowledged index and heartbeat round in `term`. */
    uint64_t acknowledged[STANDBY_LANES];
    uint64_t serves_until_ms;
    uint64_t due_ms[STANDBY_LANES];
    bool holds[STANDBY_LANES];
};

/* Records a response from the peer. */
void standby_on_response(struct standby *standby, const struct raft_message *response);
/* Takes the peer off standby because its clients' reads wait for messages from the leader. */
void standby_on_read(struct standby *standby, uint64_t now_ms);
/* Decides which peers are on standby. */
void standby_choose(struct node_peers *peers, const struct node_context *context);

/* Returns true if a message may be sent now. Otherwise the caller holds it until standby_release(). */
RK_MUST_USE bool standby_may_send(struct standby *standby, enum standby_lane lane, uint64_t now_ms);
/* Returns true, once, when the held message should be offered again. */
RK_MUST_USE bool standby_release(struct standby *standby, enum standby_lane lane, uint64_t now_ms);
/* The time of the next release; UINT64_MAX if no message is held. */
uint64_t standby_deadline_ms(const struct node_peers *peers);

#endif
