/* runner_internal.h -- what the parts of the runner share. A job goes round:
 *
 *   share.c makes it -> it waits (jobs.h) -> launch.c starts its probe -> results.c judges the result
 *   -> confirm.c turns a failure to connect into a doubt -> reports.c replicates a change -> it waits
 *
 * A function that is given a job in no list takes it over. Thread: the runner's, within a turn.
 */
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
    raft_index last_applied; /* at the last turn */
};

struct launch {
    struct job_list queued[JOB_LANES_COUNT]; /* due, the longest first */
    struct job_list running;
    uint32_t running_counts[JOB_LANES_COUNT];
};

struct reports {
    struct job_list queued;
    struct job_list sent;
    bool is_under_way;
    uint64_t due_ms; /* of the next one, at the earliest */
};

struct runner {
    struct runner_options options;
    struct rk_bytes member;
    struct rk_prng prng;

    const struct sm_root *root;
    bool is_ready;
    uint64_t now_ms;
    uint64_t next_turn_ms;
    uint64_t steady_since_ms; /* it has been ready and has not stood still */
    uint64_t shortage_log_ms; /* before, a lack of sockets is not logged again */

    struct share share;
    struct launch launch;
    struct confirm_scan scan;
    struct reports reports;
    struct jobs jobs;
};

/* runner.c */
void runner_wake_by(struct runner *runner, uint64_t at_ms);
/* The run is over: the next follows by the interval. */
void runner_rest(struct runner *runner, struct job *job);
/* The run has come to nothing: the next follows within seconds, however long the interval. */
void runner_retry(struct runner *runner, struct job *job);

/* share.c: the jobs follow the registry and the roster. */
void share_turn(struct runner *runner);
/* The job's row. False: it is gone, is defined otherwise, or is no longer this member's to run. */
bool share_row(const struct runner *runner, const struct job *job, struct registry_item *ret);

/* launch.c */
void launch_turn(struct runner *runner);
/* Its probe has ended: the job is in no list. */
void launch_ended(struct runner *runner, struct job *job);

/* results.c: a run has found `status` and job->output. */
void results_take(struct runner *runner, struct job *job, const struct registry_item *check,
                  enum registry_status status, bool is_unreached);

/* reports.c: the job's news are to be replicated. */
void reports_add(struct runner *runner, struct job *job, enum job_news news);
void reports_turn(struct runner *runner);

#endif
