/* standby.h -- followers that no majority waits for are sent to in larger steps.
 *
 * A commit or a read needs the quickest majority only. The other followers stand by: under load each gets
 * one append and one heartbeat every STANDBY_PAUSE_MS, which cover all since the last. That saves a request here and
 * a sync there for most batches. One that overtakes another takes its place, so a follower that stalls or dies
 * costs one pause. Messages are only delayed, as any network may: nothing of Raft's safety depends on this.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_PEER_STANDBY_H
#define RK_NODE_PEER_STANDBY_H

#include "node/common/context.h"

struct node_peers;

enum {
    STANDBY_PAUSE_MS = 5,
    STANDBY_BURST = 8,         /* so many pass at once: a quiet cluster delays nothing */
    STANDBY_SERVING_MS = 1000, /* after a linearizable read there, a follower does not stand by */
};

enum standby_lane { STANDBY_APPENDS, STANDBY_HEARTBEATS, STANDBY_LANES };

/* Of one peer. Zeroed: it is sent to at once. */
struct standby {
    bool is_on[STANDBY_LANES]; /* the quickest disk need not be the nearest */
    raft_term term;
    uint64_t answered[STANDBY_LANES]; /* the greatest index, and round, in that term */
    uint64_t serves_until_ms;
    uint64_t due_ms[STANDBY_LANES];
    bool holds[STANDBY_LANES];
};

/* The peer has answered so. */
void standby_heard(struct standby *standby, const struct raft_message *answer);
/* The peer has readers, who wait for what it is told. */
void standby_serves(struct standby *standby, uint64_t now_ms);
/* Decides anew who stands by. */
void standby_choose(struct node_peers *peers, const struct node_context *context);

/* True: a message of that lane leaves now. False: the caller keeps it until standby_release(). */
RK_MUST_USE bool standby_lets_pass(struct standby *standby, enum standby_lane lane,
                                   uint64_t now_ms);
/* True, once: what was kept is to be offered again. */
RK_MUST_USE bool standby_release(struct standby *standby, enum standby_lane lane, uint64_t now_ms);
/* Of the next release; UINT64_MAX: nothing is kept. */
uint64_t standby_deadline_ms(const struct node_peers *peers);

#endif
