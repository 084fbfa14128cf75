/* reports.c -- proposes check results to the Raft log, one batch at a time. A failed batch is not resent.
 * Its checks run again instead, so that stale results are never replicated. */
#include "checks/runner_internal.h"
#include "registry/report.h"

enum {
    BATCH_PAUSE_MS = 20, /* pause between batches, unless more jobs are queued */
    BACKOFF_MS = 250,
    JOB_ITEMS_MAX = 2, /* a doubt and a status */
    /* Report items per batch for job results; the rest is reserved for confirm_scan(). */
    JOBS_BATCH_MAX = REGISTRY_REPORT_ITEMS_MAX - 16,
};

void reports_add(struct runner *runner, struct job *job, enum job_report_kind news)
{
    job->news = news;
    job_list_push(&runner->reports.queued, job);
}

static bool may_report(const struct runner *runner, const struct job *job)
{
    return job->is_listed && job->started_ms >= runner->steady_since_ms &&
           job->duty == roster_duty(&runner->share.roster, job->hash) &&
           !confirm_is_idle(runner, job);
}

/* Returns the number of items appended. An owner that connects again withdraws its doubt in the same entry as its
 * result, so that the confirmer cannot overwrite that result. */
static uint32_t job_put(struct runner *runner, struct job *job, struct rk_buf *items)
{
    const struct registry_report report = {
        .verb = REGISTRY_REPORT_STATUS,
        .node = job->node,
        .id = job->id,
        .modify_index = job->modify_index,
        .status = job->status,
        .output = rk_buf_bytes(&job->output),
    };

    if (!may_report(runner, job)) {
        runner_retry(runner, job);
        return 0;
    }
    uint32_t count = confirm_put(runner, job, items);
    if (job->news == JOB_REPORT_STATUS) {
        registry_report_put(items, &report);
        count++;
    } else if (count == 0) {
        runner_retry(runner, job);
        return 0;
    }
    job_list_push(&runner->reports.sent, job);
    return count;
}

static void batch_fill(struct runner *runner, struct rk_buf *items)
{
    struct reports *reports = &runner->reports;
    uint32_t count = 0;

    for (uint32_t i = 0; i < JOBS_BATCH_MAX && count + JOB_ITEMS_MAX <= JOBS_BATCH_MAX &&
                         !TAILQ_EMPTY(&reports->queued);
         i++) {
        count += job_put(runner, job_list_pop(&reports->queued), items);
    }
    confirm_scan(runner, items, REGISTRY_REPORT_ITEMS_MAX - count);
}

static void batch_send(struct runner *runner)
{
    struct reports *reports = &runner->reports;
    struct rk_buf items;

    rk_buf_init(&items, REGISTRY_REPORT_SIZE_MAX);
    batch_fill(runner, &items);
    if (items.size > 0) {
        reports->is_in_flight = true;
        reports->due_ms = runner->now_ms + (TAILQ_EMPTY(&reports->queued) ? BATCH_PAUSE_MS : 0);
        if (runner->options.report(runner->options.context, rk_buf_bytes(&items)) != RK_OK) {
            runner_reported(runner, false);
        }
    }
    rk_buf_done(&items);
}

void reports_turn(struct runner *runner)
{
    const struct reports *reports = &runner->reports;

    if (!reports->is_in_flight && runner->now_ms >= reports->due_ms) {
        batch_send(runner);
    }
    if (!reports->is_in_flight &&
        (!TAILQ_EMPTY(&reports->queued) || runner->now_ms < reports->due_ms)) {
        runner_wake_by(runner, reports->due_ms);
    }
}

static void job_committed(struct runner *runner, struct job *job)
{
    if (job->news == JOB_REPORT_DOUBT) {
        confirm_await(runner, job);
        return;
    }
    if (job->is_output_only) {
        job->output_due_ms = runner->now_ms + CHECK_OUTPUT_EVERY_MS;
    }
    runner_schedule_next(runner, job);
}

void runner_reported(struct runner *runner, bool is_committed)
{
    struct reports *reports = &runner->reports;

    reports->is_in_flight = false;
    if (!is_committed) {
        reports->due_ms = runner->now_ms + BACKOFF_MS;
    }
    while (!TAILQ_EMPTY(&reports->sent)) {
        (is_committed ? job_committed : runner_retry)(runner, job_list_pop(&reports->sent));
    }
}
