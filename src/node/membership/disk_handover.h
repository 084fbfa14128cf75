/* disk_handover.h -- a leader whose disk is nearly full transfers its leadership to a voter that has room.
 *
 * Such a leader proposes little (node/propose/disk_room.h), so it would stop writes in the whole cluster. The target
 * must have the whole log and must have reported room recently. Leadership
 * therefore stays where it is if all other disks are known to be full.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_MEMBERSHIP_DISK_HANDOVER_H
#define RK_NODE_MEMBERSHIP_DISK_HANDOVER_H

#include "node/consensus/consensus.h"

/* Starts zeroed. */
struct disk_handover {
    uint64_t full_since_ms; /* 0: the disk has room, or this node does not lead */
    uint64_t retry_ms;      /* the earliest time of the next attempt */
    uint32_t next_position; /* the search for a target begins at this member */
};

/* Call it in every iteration, in any role. It needs no timer, because heartbeat responses wake the event loop. */
void disk_handover_turn(struct disk_handover *handover, struct consensus *consensus);

#endif
