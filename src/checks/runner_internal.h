/* runner_internal.h -- state shared by the runner's modules. The life cycle of a job is:
 *
 *    share.c creates it -> it waits (jobs.h) -> launch.c starts its probe -> results.c evaluates the result
 *    -> confirm.c turns a failure to connect into a doubt -> reports.c replicates a change -> it waits
 *
 * A function takes ownership of a job that is in no list. Thread: the runner's, during an iteration. */
#ifndef RK_CHECKS_RUNNER_INTERNAL_H
#define RK_CHECKS_RUNNER_INTERNAL_H

#include "base/prng.h"
#include "checks/confirm.h"
#include "checks/jobs.h"
#include "checks/roster.h"
#include "checks/runner.h"
#include "registry/changes.h"

struct share {
    struct roster roster;
    uint64_t roster_since_ms;
    struct registry_changes changes;
    raft_index last_applied; /* as of the previous iteration */
};

struct launch {
    struct job_list queued[JOB_LANES_COUNT]; /* due jobs, most overdue first */
    struct job_list running;
    uint32_t running_counts[JOB_LANES_COUNT];
};

struct reports {
    struct job_list queued;
    struct job_list sent;
    bool is_in_flight;
    uint64_t due_ms; /* earliest time for the next batch */
};

struct runner {
    struct runner_options options;
    struct rk_bytes member;
    struct rk_prng prng;

    const struct sm_root *root;
    bool is_ready;
    uint64_t now_ms;
    uint64_t next_turn_ms;
    uint64_t steady_since_ms; /* ready and free of process pauses since this time */
    uint64_t shortage_log_ms; /* earliest time to log a socket shortage again */

    struct share share;
    struct launch launch;
    struct confirm_scan scan;
    struct reports reports;
    struct jobs jobs;
};

/* runner.c */
void runner_wake_by(struct runner *runner, uint64_t at_ms);
/* Schedules the next run after the check's normal interval. */
void runner_schedule_next(struct runner *runner, struct job *job);
/* Schedules another run within seconds, regardless of the interval, after a run without a usable result. */
void runner_retry(struct runner *runner, struct job *job);

/* share.c: updates the set of jobs after changes to the catalog or the roster. */
void share_turn(struct runner *runner);
/* Looks up the job's check. Returns false if it was removed, redefined or reassigned. */
bool share_row(const struct runner *runner, const struct job *job, struct registry_item *ret);

/* launch.c */
void launch_turn(struct runner *runner);
/* Removes a job from the running list after its probe has ended. */
void launch_ended(struct runner *runner, struct job *job);

/* results.c: processes the result of a run, given as `status` and job->output. */
void results_take(struct runner *runner, struct job *job, const struct registry_item *check,
                  enum registry_status status, bool is_unreached);
/* Takes the place of a run if the check belongs to its machine's proxy (registry/local.h). */
void results_take_local(struct runner *runner, struct job *job, const struct registry_item *check,
                        bool is_proxy_gone);

/* reports.c: queues the job's result for replication. */
void reports_add(struct runner *runner, struct job *job, enum job_report_kind news);
void reports_turn(struct runner *runner);

#endif
