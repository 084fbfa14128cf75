#include "base/assert.h"
#include "base/heap.h"
#include "checks/evidence.h"
#include "checks/runner_internal.h"

enum {
    RETRY_MS = 3000,
    HOST_TICK_MS = 250,
    STALL_MS = 1000, /* an iteration this late means that the process was paused */
};

static void each_list(struct runner *runner, void (*visit)(struct job_list *list))
{
    for (uint32_t lane = 0; lane < JOB_LANES_COUNT; lane++) {
        visit(&runner->launch.queued[lane]);
    }
    visit(&runner->launch.running);
    visit(&runner->reports.queued);
    visit(&runner->reports.sent);
}

static void list_init(struct job_list *list)
{
    TAILQ_INIT(list);
}

struct runner *runner_new(const struct runner_options *options)
{
    struct runner *runner = rk_heap_zalloc(1, sizeof(*runner));

    RK_ASSERT(options->probes_max >= RUNNER_PROBES_MIN);
    runner->options = *options;
    runner->member = rk_bytes_of(options->member);
    rk_prng_seed(&runner->prng, options->seed);
    each_list(runner, list_init);
    return runner;
}

void runner_free(struct runner *runner)
{
    if (runner != NULL) {
        each_list(runner, job_list_done);
        jobs_done(&runner->jobs);
        rk_heap_free(runner);
    }
}

void runner_turn_begin(struct runner *runner, const struct sm_root *root, bool is_ready,
                       uint64_t now_ms)
{
    if (!is_ready || !runner->is_ready || now_ms > runner->now_ms + RUNNER_POLL_MS + STALL_MS) {
        runner->steady_since_ms = now_ms;
    }
    runner->root = root;
    runner->is_ready = is_ready;
    runner->now_ms = now_ms;
    runner->next_turn_ms = now_ms + RUNNER_POLL_MS;
    if (is_ready) {
        share_turn(runner);
    }
}

uint64_t runner_turn_end(struct runner *runner)
{
    if (runner->is_ready && roster_has(&runner->share.roster, runner->share.roster.self)) {
        launch_turn(runner);
        reports_turn(runner);
        runner_wake_by(runner, jobs_due_ms(&runner->jobs));
    }
    runner->root = NULL;
    return runner->next_turn_ms;
}

void runner_wake_by(struct runner *runner, uint64_t at_ms)
{
    if (at_ms < runner->next_turn_ms) {
        runner->next_turn_ms = at_ms;
    }
}

/* If a probe took longer than the interval, the target gets a full interval to recover. The probes of hosts are
 * many and cheap, so they share their wake-ups. */
void runner_schedule_next(struct runner *runner, struct job *job)
{
    const uint64_t early_ms = job->kind == CHECK_HOST ? job->started_ms % HOST_TICK_MS : 0;
    const uint64_t on_time_ms = job->started_ms - early_ms + job->interval_ms;

    if (job->is_relying) {
        const uint64_t tick_ms = runner->now_ms - runner->now_ms % HOST_TICK_MS;
        jobs_wait(&runner->jobs, job,
                  job->host.misses > 0 ? runner->now_ms : tick_ms + EVIDENCE_POLL_MS);
    } else if (job->is_hurried) {
        runner_retry(runner, job);
    } else {
        jobs_wait(&runner->jobs, job,
                  on_time_ms > runner->now_ms ? on_time_ms : runner->now_ms + job->interval_ms);
    }
}

void runner_retry(struct runner *runner, struct job *job)
{
    jobs_wait(&runner->jobs, job,
              runner->now_ms + (job->interval_ms < RETRY_MS ? job->interval_ms : RETRY_MS));
}
