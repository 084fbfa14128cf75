#include "node/log/log.h"

#include "base/clock.h"
#include "base/min.h"
#include "node/common/fatal.h"
#include "statemachine/size.h"

enum { MEASURE_INTERVAL_MS = 200, UNMEASURED_UNIT_BYTES = 64 << 20 };

void node_log_submit(struct node_log *log, struct disk_job *job)
{
    log->jobs_count++;
    job->submitted_us = rk_monotonic_us();
    disk_submit(log->disk, job);
}

void node_log_finish(struct node_log *log, struct disk_job *job)
{
    RK_ASSERT(log->jobs_count > 0);
    log->jobs_count--;
    disk_job_free(job);
}

void node_log_applied(struct node_log *log, uint64_t size)
{
    uint64_t mark = log->applied_bytes / LOG_MARK_BYTES;

    log->applied_bytes += size;
    while (++mark <= log->applied_bytes / LOG_MARK_BYTES) {
        log->marks[mark % LOG_MARKS_MAX] = log->context->last_applied;
        log->measure_due_ms = 0; /* large writes can use up the reserve within one interval */
    }
}

raft_index node_log_index_before(const struct node_log *log, uint64_t bytes)
{
    if (bytes > log->applied_bytes || bytes / LOG_MARK_BYTES >= LOG_MARKS_MAX - 1) {
        return 0;
    }
    return log->marks[((log->applied_bytes - bytes) / LOG_MARK_BYTES) % LOG_MARKS_MAX];
}

uint64_t node_log_unit_bytes(const struct node_log *log)
{
    const uint64_t limit = log->space.soft_limit_bytes;

    return limit == 0 ? UNMEASURED_UNIT_BYTES : rk_max_u64(limit, LOG_MARK_BYTES);
}

raft_index node_log_trailing_floor(const struct node_log *log)
{
    return log->space.is_tight ? UINT64_MAX : node_log_index_before(log, node_log_unit_bytes(log));
}

enum wire_disk node_log_disk(const struct node_log *log)
{
    const struct data_dir_space *space = &log->space;

    if (!log->is_nearly_full) {
        return log->is_space_known ? WIRE_DISK_HAS_ROOM : WIRE_DISK_UNKNOWN;
    }
    if (space->free_bytes > space->soft_limit_bytes / 2) {
        return WIRE_DISK_TAKES_UPKEEP;
    }
    return space->free_bytes > space->soft_limit_bytes / 8 ? WIRE_DISK_TAKES_DELETIONS
                                                           : WIRE_DISK_NEARLY_FULL;
}

void node_log_turn(struct node_log *log)
{
    if (log->context->now_ms >= node_log_deadline_ms(log)) {
        log->is_measuring_space = true;
        log->measure_due_ms = log->context->now_ms + MEASURE_INTERVAL_MS;
        struct disk_job *job = disk_job_new(DISK_SPACE);
        if (log->applied_bytes >= log->unreserved_until_bytes) {
            job->reserved_bytes = sm_size_on_disk(log->context->sm);
        }
        node_log_submit(log, job);
    }
}

void node_log_space_measured(struct node_log *log, const struct disk_job *job)
{
    log->is_measuring_space = false;
    log->is_space_known = true;
    if (job->status != RK_OK) { /* this is how an idle node learns of a failed checkpoint */
        node_fatal(log->context, job->status, "storage_failed", log->context->view.last.index);
    }
    if (job->space.is_tight && job->space.free_bytes > log->space.free_bytes) {
        log->measure_due_ms = 0; /* the database shrinks by one step after each job */
    }
    log->space = job->space;
    if (job->space.is_nearly_full != log->is_nearly_full) {
        log->is_nearly_full = job->space.is_nearly_full;
        log->context->is_status_stale = true;
        rk_log(RK_LOG_WARN, "disk", log->is_nearly_full ? "nearly_full" : "has_room_again",
               RK_U64("free_bytes", job->space.free_bytes),
               RK_U64("limit_bytes", job->space.soft_limit_bytes), RK_END);
    }
}

/* While a job is in flight, its result wakes the event loop. */
uint64_t node_log_deadline_ms(const struct node_log *log)
{
    return log->is_measuring_space ? UINT64_MAX : log->measure_due_ms;
}
