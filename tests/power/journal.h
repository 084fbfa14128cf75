/* journal.h -- the journal in which the preloaded shim records each node's disk operations. journal.py
 * reads it.
 *
 * All nodes of a cluster and the runner map one file. Offsets serve as logical time: when the journal ends
 * at X, every call recorded before X has been requested. A record is written before its call is made, and
 * `done` is set to the journal's end when the call returns. */
#ifndef RK_TESTS_POWER_JOURNAL_H
#define RK_TESTS_POWER_JOURNAL_H

#include <stdatomic.h>
#include <stdint.h>

/* Records are aligned to JOURNAL_ALIGNMENT; the first is at offset 64. */
enum { JOURNAL_ALIGNMENT = 64, JOURNAL_NODES_MAX = 8 };

static const uint64_t journal_magic = 0x706f776572637574; /* "tucrewop": starts each record */

struct journal_head {
    _Atomic uint64_t end;
    uint64_t size;            /* of the file */
    _Atomic uint64_t halted;  /* one bit per node that may start no more calls */
    _Atomic uint32_t busy[8]; /* calls in progress, per node */
};

enum journal_op {
    JOURNAL_OPEN = 1, /* name; flags: of open(2) */
    JOURNAL_WRITE,    /* handle, offset, data */
    JOURNAL_TRUNCATE, /* handle, offset: the new size */
    JOURNAL_SYNC,     /* handle: of a file or a directory */
    JOURNAL_RENAME,   /* name: both names, separated by a NUL */
    JOURNAL_UNLINK,   /* name */
    JOURNAL_MKDIR,    /* name */
    JOURNAL_SENT,     /* data: the line of a message that implies durability */
};

struct journal_record {
    uint64_t magic;
    _Atomic uint64_t done; /* 0 if the call never returned */
    uint32_t size;         /* of the record, with its padding */
    uint16_t op;
    uint8_t node;
    uint8_t has_failed; /* valid once `done` is set */
    uint32_t handle;    /* offset of the file's OPEN record / JOURNAL_ALIGNMENT */
    uint32_t flags;
    uint64_t offset;
    uint32_t name_size; /* the name follows, then the data */
    uint32_t data_size;
};

#endif
