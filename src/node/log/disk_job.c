#include "node/log/disk_job.h"

#include "base/heap.h"
#include "base/limits.h"

enum { READ_SIZE_MAX = RK_APPEND_BYTES_TARGET + 2 * RK_FRAME_SIZE_MAX };

struct disk_job *disk_job_new(enum disk_job_type type)
{
    /* Not zeroed by the allocator, because glibc's calloc() bypasses its per-thread cache. */
    struct disk_job *job = rk_heap_alloc(sizeof(*job));

    *job = (struct disk_job){.type = type};
    rk_buf_init(&job->frames, READ_SIZE_MAX);
    return job;
}

struct disk_job *disk_job_of_write(const struct raft_write *write, uint64_t write_number)
{
    const uint32_t count = write->entries_count;
    struct disk_job *job = disk_job_new(DISK_WRITE);

    job->write_number = write_number;
    job->blocks = rk_heap_alloc(count * sizeof(struct block *));
    job->blocks_count = count;
    job->entries = rk_heap_alloc(count * sizeof(struct raft_entry));
    for (uint32_t i = 0; i < count; i++) {
        job->blocks[i] = NULL;
        job->entries[i] = write->entries[i];
        job->entries[i].config = NULL; /* only the core needs the decoded form */
    }
    job->write = *write;
    job->write.entries = job->entries;
    if (write->snapshot != NULL) {
        job->installed = *write->snapshot;
        job->write.snapshot = &job->installed;
    }
    return job;
}

void disk_job_free(struct disk_job *job)
{
    for (uint32_t i = 0; i < job->blocks_count; i++) {
        block_unref(job->blocks[i]);
    }
    rk_heap_free(job->blocks);
    rk_heap_free(job->entries);
    rk_buf_done(&job->frames);
    rk_heap_free(job);
}
