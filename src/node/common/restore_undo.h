/* restore_undo.h -- the node thread's request to the backup thread to store the state that a restore will replace. */
#ifndef RK_NODE_COMMON_RESTORE_UNDO_H
#define RK_NODE_COMMON_RESTORE_UNDO_H

#include <stdint.h>

enum { RESTORE_UNDO_NAME_SIZE = 128 };

struct restore_undo {
    _Atomic uint64_t wanted; /* the ID of the restore that waits, or 0 */

    /* Written by the backup thread. */
    _Atomic uint64_t progress; /* rises while the disk responds */
    _Atomic uint64_t done;     /* the ID of the restore that the next two fields describe */
    int error;                 /* 0 or an errno */
    char file[RESTORE_UNDO_NAME_SIZE];
};

#endif
