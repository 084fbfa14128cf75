/* differs.h -- a marker file that records, across restarts, that this replica has diverged.
 *
 * The file is replaced atomically by rename. A file with invalid content counts as DIFFERS_FOUND.
 * Thread: the node thread, or the thread that starts it. */
#ifndef RK_STORAGE_DIFFERS_H
#define RK_STORAGE_DIFFERS_H

#include "base/status.h"
#include "raft/types.h"

enum differs {
    DIFFERS_NOT,
    DIFFERS_FOUND,      /* the node neither serves nor votes */
    DIFFERS_REPAIR,     /* an operator requested repair: the next start discards log and state */
    DIFFERS_UNREADABLE, /* an I/O error, which is in errno; the file may or may not exist */
};

/* Reads the marker. *ret_index is the index at which the divergence was detected, or 0 if unknown. */
enum differs differs_read(const char *path, raft_index *ret_index);

/* Durable when this returns RK_OK. Errors: RK_IO, RK_FULL. */
RK_MUST_USE enum rk_status differs_write(const char *path, enum differs what, raft_index index);

/* Errors: RK_IO. */
RK_MUST_USE enum rk_status differs_remove(const char *path);

#endif
