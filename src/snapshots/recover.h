/* recover.h -- founds a new cluster on a surviving data directory, or on a backup.
 *
 * Recovery applies the whole log, including entries that never reached a majority, and replaces it with a snapshot
 * that has only this node and a new cluster ID. Its term is above every term that the node knows, and its index is
 * far above the log's, so that fencing tokens keep rising. Without room for the snapshot, it appends an entry instead.
 * Entries that it never received are lost. The node and its former
 * peers reject each other, because their cluster IDs differ.
 *
 * The node must be stopped: recovery locks the data directory. Thread: the main one. */
#ifndef RK_SNAPSHOTS_RECOVER_H
#define RK_SNAPSHOTS_RECOVER_H

#include <stddef.h>

#include "base/limits.h"
#include "base/status.h"
#include "raft/types.h"
#include "snapshots/backup_state.h"
#include "statemachine/membership.h"

enum { RECOVER_MESSAGE_SIZE = 1024 };

struct recovered {
    char node[RK_NODE_NAME_SIZE_MAX + 1];
    char peer_address[RK_ADDRESS_SIZE_MAX + 1];
    char former_cluster[CLUSTER_ID_TEXT_SIZE];
    char cluster[CLUSTER_ID_TEXT_SIZE];
    uint32_t members_lost;      /* other members of the old configuration */
    struct raft_entry_id last;  /* last log entry before the recovery */
    struct raft_entry_id entry; /* the position of the snapshot or appended entry */
    raft_index lost_index;      /* former last index, if the log has lost entries; else 0 */
    bool was_rebuilt; /* an earlier call has restored this backup here, and nothing was changed */
};

/* `cluster_id` must match the directory's, to guard against recovering the wrong one.
 * Errors: RK_BUSY (a node is using it), RK_CONFLICT (wrong cluster, or the node is not a member), RK_CORRUPT (log or
 * newest snapshot), RK_INVALID, RK_IO, RK_FULL. `message` gives the reason. Nothing changes until the snapshot is
 * durable; the message of a later error says that it was written. */
RK_MUST_USE enum rk_status recover(const char *data_dir, const char *cluster_id,
                                   struct recovered *ret, char *message, size_t message_size);

struct rebuild {
    struct backup_source backup;
    /* Only the names and peer addresses are used. The first is this node, and the others join it when they start. */
    struct member members[RAFT_VOTERS_MAX];
    uint32_t members_count;
};

/* Creates the data directory, or fills one that has no data, and encrypts it with the keyring's wanted key. After a
 * crash, the directory has all of the backup or no data, and the call can be repeated. It sets only `cluster`, `entry` and
 * `was_rebuilt` in *ret.
 * Errors: RK_CONFLICT (the directory has other data, or is another node's), and those of recover(). */
RK_MUST_USE enum rk_status recover_from_backup(const char *data_dir, const struct rebuild *rebuild,
                                               struct recovered *ret, char *message,
                                               size_t message_size);

#endif
