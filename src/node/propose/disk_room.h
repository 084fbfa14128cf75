/* disk_room.h -- keeps commands out of the log that would fill the disks of a quorum.
 *
 * A member exits when it cannot store an entry. The leader therefore proposes a command only if it and a quorum of the
 * voters have room for it. The reserve of a nearly full disk goes first to upkeep and deletions, and its last part only
 * to deletions, which lead out of the shortage. Thread: the node thread. */
#ifndef RK_NODE_PROPOSE_DISK_ROOM_H
#define RK_NODE_PROPOSE_DISK_ROOM_H

#include "node/log/log.h"
#include "node/peer/peers.h"

/* Each value includes the ones before it. */
enum disk_room {
    DISK_ROOM_NONE,
    DISK_ROOM_DELETIONS,
    DISK_ROOM_UPKEEP, /* sessions, locks, expiry and health */
    DISK_ROOM_ALL,
};

enum disk_room disk_room_available(const struct node_log *log, const struct node_peers *peers);

/* `command` must be valid. */
enum disk_room disk_room_needed(const struct sm *sm, struct rk_bytes command);

#endif
