/* restore_drive.h -- a restore that this node drives, whoever leads: the backup is checked whole, and then its
 * parts are sent as writes, a piece at a time, each piece once the one before is applied.
 * Thread: the node thread. */
#ifndef RK_NODE_SNAPSHOT_RESTORE_DRIVE_H
#define RK_NODE_SNAPSHOT_RESTORE_DRIVE_H

#include "base/prng.h"
#include "node/common/client_request.h"
#include "node/requests.h"
#include "snapshots/work.h"

struct node;

/* Zeroed: none is under way. */
struct restore_drive {
    struct client_request *request; /* whose; NULL: none is under way */
    struct restore_source *source;
    bool is_with_worker; /* a job has the source */
    uint64_t id;
    uint64_t records_count;
    uint64_t sent_count;   /* of them */
    uint32_t parts_open;   /* sent and not answered */
    enum rk_status status; /* the first that was not well */
    bool is_ending;        /* the end is sent */
    raft_index end_index;  /* of the last part that was applied */
};

/* Takes a client's backup over; the request comes back when it is in force, or why it is not: RK_RESTORING,
 * another one is under way; RK_IO; RK_INVALID, RK_CORRUPT, RK_TOO_LARGE: what the backup is; RK_CONFLICT,
 * something came between its parts; RK_UNKNOWN: it may be in force; or why a part was not written. */
void restore_drive_begin(struct restore_drive *drive, struct client_request *request,
                         uint64_t unpacked_max, struct node *node);
/* The worker is back: it has looked the backup through, or read its next records. */
void restore_drive_checked(struct restore_drive *drive, enum rk_status status, struct rk_prng *prng,
                           struct node *node);
void restore_drive_read(struct restore_drive *drive, const struct snap_job *job, struct node *node);
/* What became of a part; RK_OK: it is applied, as the entry at `index`. */
void restore_drive_answered(struct restore_drive *drive, enum rk_status status, raft_index index);
/* Goes on where every part of a piece has been answered. */
void restore_drive_turn(struct restore_drive *drive, struct node *node);
/* The parts that were under way have been answered. */
void restore_drive_stop(struct restore_drive *drive, struct node *node);

/* What it asks of the others (restore.c). */
void node_restore_work(struct node *node, enum snap_job_type type, struct restore_source *source);
void node_restore_send(struct node *node, const struct sm_command *part);

#endif
