/* disk_job.h -- a request to the disk thread, and its result. Thread: the node thread creates and frees
 * a job; the disk thread owns it from its submission until it is returned. */
#ifndef RK_NODE_LOG_DISK_JOB_H
#define RK_NODE_LOG_DISK_JOB_H

#include "base/buf.h"
#include "base/status.h"
#include "node/log/block.h"
#include "raft/types.h"
#include "storage/data_dir.h"
#include "storage/log_store.h"

enum disk_job_type {
    DISK_WRITE = 1,
    DISK_READ,
    DISK_SPACE,
    DISK_SNAPSHOT,
    DISK_COMPACT,
    DISK_MARK_ERASING,
    DISK_SCRUB,
};

struct disk_job {
    enum disk_job_type type;
    enum rk_status status; /* set by the disk thread */
    uint64_t cookie;       /* for the submitter's use */
    uint64_t submitted_us; /* DISK_WRITE; rk_monotonic_us() */
    uint64_t done_us;      /* DISK_WRITE; when it became durable */

    /* DISK_WRITE: returned once durable. The job holds references to the blocks of its entries. */
    uint64_t write_number;
    struct raft_write write;
    struct raft_snapshot installed; /* write.snapshot points here, or is NULL */
    struct raft_entry *entries;     /* write.entries points here */
    struct block **blocks;
    uint32_t blocks_count;

    uint64_t took_us; /* all but DISK_WRITE: how long the job occupied the disk thread */

    /* DISK_READ: reads the frames first .. read_last. It reads at least one, and stops at `last` or
     * after about bytes_max bytes. */
    raft_index first;
    raft_index last;
    size_t bytes_max;
    struct rk_buf frames;
    raft_index read_last;

    /* DISK_SPACE: returns the free space, and the recorded snapshots whose file is missing. */
    uint64_t reserved_bytes; /* the argument of data_dir_space() */
    struct data_dir_space space;
    raft_index missing[LOG_SNAPSHOTS_MAX];
    uint32_t missing_count;

    /* DISK_SNAPSHOT: records the snapshot `noted`, whose configuration is in `frames`, and removes the
     * records in `forgotten`. Those at or above its index are removed first. */
    struct log_snapshot noted;
    raft_index forgotten[LOG_SNAPSHOTS_MAX];
    uint32_t forgotten_count;

    /* DISK_COMPACT: deletes about `bytes_max` of the entries up to `last`, and returns the log's new base. */
    bool is_more;
    struct raft_entry_id base;
    uint64_t base_chain;

    bool is_erasing;      /* DISK_MARK_ERASING: see log_store_set_erasing() */
    enum log_scrub scrub; /* the result of a DISK_SCRUB */
};

struct disk_job *disk_job_new(enum disk_job_type type);
/* Returns a DISK_WRITE with a copy of `write`. The frames are not copied: the caller must store a
 * reference to each entry's block in `blocks`. */
struct disk_job *disk_job_of_write(const struct raft_write *write, uint64_t write_number);
void disk_job_free(struct disk_job *job); /* releases its blocks */

#endif
