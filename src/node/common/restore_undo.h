/* restore_undo.h -- the node thread's request to the backup thread to store the state that a restore will replace. */
#ifndef RK_NODE_COMMON_RESTORE_UNDO_H
#define RK_NODE_COMMON_RESTORE_UNDO_H

#include <limits.h>
#include <semaphore.h>
#include <stdbool.h>
#include <stdint.h>

struct restore_undo {
    sem_t wake; /* posted after each change of `wanted` */

    /* Written by the node thread. */
    _Atomic uint64_t wanted; /* identifies the request that waits, or 0 */
    /* 0: store a new file. Otherwise store the last one again, from the state in which the restore began at this index. */
    _Atomic uint64_t begin_index;
    _Atomic bool undoes_tokens; /* see struct backup_about */
    _Atomic bool undoes_services;

    /* Written by the backup thread. */
    _Atomic uint64_t progress; /* rises while the disk responds */
    _Atomic uint64_t done;     /* the request that the next fields describe */
    int error;                 /* 0 or an errno */
    uint64_t index;            /* of the stored state */
    char path[PATH_MAX];
};

#endif
