/* disk_job.h -- what the disk is asked for, and its answer. Thread: the node thread, which makes and frees jobs;
 * in between they are whose turn it is. */
#ifndef RK_NODE_LOG_DISK_JOB_H
#define RK_NODE_LOG_DISK_JOB_H

#include "base/buf.h"
#include "base/status.h"
#include "node/log/block.h"
#include "raft/types.h"
#include "storage/data_dir.h"
#include "storage/log_store.h"

enum disk_job_type { DISK_WRITE = 1, DISK_READ, DISK_SPACE, DISK_SNAPSHOT, DISK_COMPACT };

struct disk_job {
    enum disk_job_type type;
    enum rk_status status; /* set when it comes back */
    uint64_t cookie;       /* the submitter's */
    uint64_t submitted_us; /* DISK_WRITE; rk_monotonic_us() */
    uint64_t done_us;      /* the same: it became durable */

    /* DISK_WRITE: done when durable. The job holds the blocks that its entries point into. */
    uint64_t write_number;
    struct raft_write write;
    struct raft_snapshot installed; /* write.snapshot points here, or to nothing */
    struct raft_entry *entries;     /* write.entries points here */
    struct block **blocks;
    uint32_t blocks_count;

    uint64_t took_us; /* DISK_READ, DISK_COMPACT: the disk thread did nothing else for so long */

    /* DISK_READ: frames of first .. last, at least one, at most about bytes_max bytes. */
    raft_index first;
    raft_index last;
    size_t bytes_max;
    struct rk_buf frames;
    raft_index read_last;

    /* DISK_SPACE: room on the file system; and the snapshots noted down whose file is not there. */
    struct data_dir_space space;
    raft_index missing[LOG_SNAPSHOTS_MAX];
    uint32_t missing_count;

    /* DISK_SNAPSHOT: notes `noted` down, its configuration in `frames`, and forgets those of
     * `forgotten`; those at and above its index first. */
    struct log_snapshot noted;
    raft_index forgotten[LOG_SNAPSHOTS_MAX];
    uint32_t forgotten_count;

    /* DISK_COMPACT: at most `entries_max` entries up to `last` go; `base` is then the log's. */
    uint32_t entries_max;
    bool is_more;
    struct raft_entry_id base;
    uint64_t base_chain;
};

struct disk_job *disk_job_new(enum disk_job_type type);
/* A DISK_WRITE with a copy of `write`, whose frames are lent still: the blocks that hold them, one for each entry,
 * are the caller's to put in. */
struct disk_job *disk_job_of_write(const struct raft_write *write, uint64_t write_number);
void disk_job_free(struct disk_job *job); /* releases its blocks; on the node thread */

#endif
