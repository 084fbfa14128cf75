/* member_clocks.h -- compares the members' wall clocks, which heartbeat responses report to the leader.
 *
 * Consensus, sessions and TTLs do not depend on wall clocks, but ACL tokens and the times in the key history do.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_PEER_MEMBER_CLOCKS_H
#define RK_NODE_PEER_MEMBER_CLOCKS_H

#include "node/common/context.h"

struct node_peers;
struct peer;

/* Another clock. It is kept relative to this node's monotonic clock, so a jump of this node's wall clock does not
 * affect it. */
struct clock_reading {
    int64_t base_ms;   /* its Unix time minus this node's monotonic time */
    uint64_t taken_ms; /* monotonic; 0: never */
};

struct member_clock {
    struct clock_reading reading;
    int64_t offset_ms; /* by how much it is ahead of this node's; 0: the two agree */

    /* The fastest heartbeat of a window measures the link, since load and pauses only add to a round trip. */
    uint64_t round_trip_ms; /* of the last complete window */
    struct round_trips {
        uint64_t began_ms;
        uint64_t fastest_ms;
        uint32_t count;
    } window;
};

/* Takes the time in the response to a heartbeat that was sent at `sent_ms`. Logs when the
 * member's clock begins or ceases to differ from this node's. */
void member_clocks_on_response(struct node_peers *peers, struct node_context *context,
                               struct peer *peer, uint64_t sent_ms, uint64_t wall_ms);

/* Returns the Unix time with which the leader dates writes. This is the time of its own clock, unless a majority of
 * the voters agree on a different one. */
uint64_t member_clocks_wall_ms(const struct node_peers *peers, const struct node_context *context);

/* Returns the Unix time by which the leader may delete what has expired: a time that its own clock and those of a
 * quorum have reached. Only clocks that were reported recently and agree with the leader's count towards the quorum.
 * Returns 0 if there are too few of them. */
uint64_t member_clocks_confirmed_ms(const struct node_peers *peers,
                                    const struct node_context *context);

/* Returns the reachable member whose clock differs most from the leader's. NULL: all agree, or this node is not the
 * leader. */
const struct peer *member_clocks_furthest(const struct node_peers *peers,
                                          const struct node_context *context);

/* The shortest recent round trip to the member, or 0. Unlike round_trip_ms, it is known soon after an election. */
uint64_t member_clock_distance_ms(const struct member_clock *clock);

#endif
