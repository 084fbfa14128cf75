/* restore.h -- PUT /v1/snapshot: replaces the whole state with a backup, through the log.
 *
 * The node that received the backup verifies it and submits its records as ordinary writes, one group at
 * a time, so a backup may be of any size and this node need not be the leader. The records take effect only
 * if they are consecutive in the log (statemachine/image/restore.h), which restore_gate.h ensures.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_SNAPSHOT_RESTORE_H
#define RK_NODE_SNAPSHOT_RESTORE_H

#include "node/common/client_request.h"
#include "node/request/writes.h"
#include "node/snapshot/env.h"
#include "snapshots/work.h"

struct restore_progress {
    struct client_request *request; /* NULL: no restore is in progress */
    struct restore_source *source;
    bool is_job_running; /* a job of the snapshot thread is using `source` */
    uint64_t id;
    uint64_t undo_until_ms; /* when the wait for restore_undo.h ends; 0: it does not wait */
    uint64_t undo_progress;
    raft_index undo_index; /* of the stored state, until it is known to be the latest; or 0 */
    uint16_t options;      /* enum sm_restore_option */
    uint64_t records_count;
    uint64_t sent_count;
    uint32_t parts_pending; /* submitted writes that have not completed */
    enum rk_status status;  /* status of the first write that failed */
    bool is_ending;         /* the final write has been submitted */
    raft_index end_index;   /* index of the last write that was applied */
};

struct node_restore {
    const struct snapshot_env *env; /* borrowed, like the next */
    struct node_writes *writes;
    struct restore_progress progress;
};

/* Takes over the request's backup. The request completes with RK_OK when the backup is in force.
 * Errors: RK_RESTORING (another restore is in progress), RK_IO, RK_FULL (the present state was not stored), RK_NOT_FOUND (the backup's encryption key);
 * RK_INVALID, RK_CORRUPT, RK_TOO_LARGE (a bad backup); RK_CONFLICT (another entry interrupted it);
 * RK_UNKNOWN (it may be in force); those of a write. */
void restore_begin(struct node_restore *restore, struct client_request *request);

/* Take the results of SNAP_CHECK and SNAP_RECORDS. */
void restore_checked(struct node_restore *restore, const struct snap_job *job);
void restore_read(struct node_restore *restore, const struct snap_job *job);

/* Continues this node's restore. On the leader, also ends a restore that the sending node has abandoned. */
void restore_turn(struct node_restore *restore);
uint64_t restore_deadline_ms(const struct node_restore *restore);

void restore_stop(struct node_restore *restore);  /* after writes_stop() */
void restore_close(struct node_restore *restore); /* after the snapshot thread has stopped */

#endif
