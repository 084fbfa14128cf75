/* recover.h -- turns one node into a new single-node cluster after a permanent loss of quorum.
 *
 * Recovery appends a configuration entry with only this node and a new cluster ID, in a term above every
 * term that the node knows. At its next start, the node elects itself and commits its whole log, including
 * entries that never reached a majority. Entries that it never received are lost. The node and its former
 * peers reject each other, because their cluster IDs differ.
 *
 * The node must be stopped: recovery locks the data directory. Thread: the main one. */
#ifndef RK_BACKUP_RECOVER_H
#define RK_BACKUP_RECOVER_H

#include <stddef.h>

#include "base/limits.h"
#include "base/status.h"
#include "raft/types.h"
#include "statemachine/membership.h"

enum { RECOVER_MESSAGE_SIZE = 1024 };

struct recovered {
    char node[RK_NODE_NAME_SIZE_MAX + 1];
    char peer_address[RK_ADDRESS_SIZE_MAX + 1];
    char former_cluster[CLUSTER_ID_TEXT_SIZE];
    char cluster[CLUSTER_ID_TEXT_SIZE];
    uint32_t members_lost;      /* other members of the old configuration */
    struct raft_entry_id last;  /* last log entry before the recovery */
    struct raft_entry_id entry; /* the appended configuration entry */
    raft_index lost_index;      /* former last index, if the log has lost entries; else 0 */
};

/* `cluster_id` must match the directory's, to guard against recovering the wrong one. Errors: RK_BUSY (a
 * node is using it), RK_CONFLICT (wrong cluster, or the node is not a member), RK_CORRUPT (log or newest
 * snapshot), RK_INVALID, RK_IO, RK_FULL. `message` gives the reason. Nothing changes until the entry is
 * durable; the message of a later error says that it was written. */
RK_MUST_USE enum rk_status recover(const char *data_dir, const char *cluster_id,
                                   struct recovered *ret, char *message, size_t message_size);

#endif
