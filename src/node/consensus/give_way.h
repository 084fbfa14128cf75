/* give_way.h -- makes a leader step down if its heartbeats arrive but it cannot serve.
 *
 * Heartbeats are small, and use connections that the leader opens. They keep the others from electing a new leader even
 * if larger packets vanish, or if nobody can connect to it. A follower counts as cut off if no entries reach it although
 * its disk works, or if it reports that its requests get no response. The leader gives way if no majority is left without those
 * followers, and the other members form one without the leader.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_CONSENSUS_GIVE_WAY_H
#define RK_NODE_CONSENSUS_GIVE_WAY_H

#include "node/consensus/consensus.h"
#include "node/peer/transport.h"

/* Consecutive requests to the leader that got no response. Zeroed if the latest got one. */
struct failure_run {
    uint64_t began_ms;
    uint64_t ended_ms;
};

/* Starts zeroed, except for `consensus`. */
struct give_way {
    struct consensus *consensus; /* borrowed */
    uint64_t due_ms;
    raft_term term;

    /* On a follower. Reads and writes use different connections. */
    struct failure_run reads;
    struct failure_run writes;
    uint64_t slow_response_ms; /* when the leader last showed that it is merely slow */

    /* On the leader. */
    uint64_t useful_ms; /* when it last had no reason to give way */
    uint64_t gave_way_ms;
    uint32_t doublings; /* of the time for which a reason must last */
};

/* Takes the result of an OUTGOING_READ_INDEX or an OUTGOING_FORWARD. */
void give_way_note_result(struct give_way *way, const struct outgoing *sent,
                          const struct link_result *result);

/* Records that a request is still arriving at its peer. A thin link is no reason to give way. */
void give_way_note_progress(struct give_way *way, const struct outgoing *sent);

/* It needs no deadline, because heartbeats wake the event loop. */
void give_way_turn(struct give_way *way);

#endif
