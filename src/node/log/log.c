#include "node/log/log.h"

#include "base/clock.h"
#include "node/common/fatal.h"

enum { MEASURE_INTERVAL_MS = 200 };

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

enum rk_status node_log_admit(const struct node_log *log)
{
    if (log->is_nearly_full) {
        return RK_FULL;
    }
    return log->jobs_count < NODE_DISK_JOBS_MAX ? RK_OK : RK_BUSY;
}

void node_log_turn(struct node_log *log)
{
    if (log->context->now_ms >= node_log_deadline_ms(log)) {
        log->is_measuring_space = true;
        log->measure_due_ms = log->context->now_ms + MEASURE_INTERVAL_MS;
        node_log_submit(log, disk_job_new(DISK_SPACE));
    }
}

void node_log_space_measured(struct node_log *log, const struct disk_job *job)
{
    log->is_measuring_space = false;
    log->is_space_known = true;
    if (job->status != RK_OK) { /* this is how an idle node learns of a failed checkpoint */
        node_fatal(log->context, job->status, "storage_failed", log->context->view.last.index);
    }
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
