/* jobs.h -- a job is the in-memory state of a check that this member runs. Its definition stays in the
 * catalog.
 *
 * A job is either waiting for its next run in the deadline heap, or in exactly one of the runner's lists.
 * Thread: the runner's. */
#ifndef RK_CHECKS_JOBS_H
#define RK_CHECKS_JOBS_H

#include <sys/queue.h>

#include "base/deadlines.h"
#include "checks/host.h"
#include "checks/roster.h"
#include "checks/rules.h"

enum { JOBS_BUCKETS = 1 << 14 };

/* Scheduling class of a job, based on the duration of its last probe. */
enum job_lane { JOB_PROMPT, JOB_UNTRIED, JOB_SLOW, JOB_LANES_COUNT };

/* A job reports either a status with its output, or that it could not connect (confirm.h). */
enum job_report_kind { JOB_REPORT_STATUS, JOB_REPORT_DOUBT };

struct job {
    struct deadline due;
    TAILQ_ENTRY(job) link;
    struct job *next_in_bucket;
    bool is_listed; /* in the hash table; if false, jobs_wait() frees the job */
    struct rk_bytes node;
    struct rk_bytes id;
    uint64_t hash; /* roster_check_hash() */
    enum roster_duty duty;

    /* Derived from the check's catalog row. */
    enum check_kind kind;
    uint64_t definition; /* check_definition_hash() */
    uint64_t interval_ms;
    enum registry_status replicated;

    /* State of the current and previous runs. */
    enum job_lane lane;
    uint64_t started_ms;
    raft_index modify_index; /* index of the catalog row when the run started */
    bool is_hurried;         /* the row changed during the run, so run again early */
    struct check_streak streak;
    struct host_probes host;
    bool is_relying; /* on evidence.h, and no probe has had a result since */

    /* The latest result. */
    enum registry_status status;
    struct rk_buf output; /* kept until it is reported */
    enum job_report_kind news;
    bool is_output_only;
    uint64_t output_due_ms; /* earliest time to report a change of only the output */

    /* See confirm.h. */
    bool is_unreached;  /* enough probes in a row could not connect */
    bool is_confirming; /* the next result is the first since the owner's doubt */
    uint64_t unreached_since_ms;
    raft_index confirmed_index; /* index of the owner's doubt that this member last acted on */

    uint8_t names[];
};

TAILQ_HEAD(job_list, job);

/* Initialize with zeros. */
struct jobs {
    struct deadlines waiting;
    struct job *buckets[JOBS_BUCKETS];
};

/* The new job is not yet in the table or in any list. */
struct job *job_new(const struct registry_item *check);
void job_free(struct job *job);

void job_list_push(struct job_list *list, struct job *job);
struct job *job_list_pop(struct job_list *list); /* NULL if the list is empty */
/* These free the jobs in a list and the waiting jobs. Only for shutdown: the table is not updated. */
void job_list_done(struct job_list *list);
void jobs_done(struct jobs *jobs);

/* Both return NULL if there is no such job. */
struct job *jobs_find(const struct jobs *jobs, struct rk_bytes node, struct rk_bytes id);
struct job *jobs_find_hash(const struct jobs *jobs, uint64_t hash);
void jobs_add(struct jobs *jobs, struct job *job);
/* Removes the job from the table, if present, and frees it if it is waiting. */
void jobs_remove(struct jobs *jobs, struct job *job);

/* Clears the output of a job that is in no list and schedules it. Frees a job that has left the table. */
void jobs_wait(struct jobs *jobs, struct job *job, uint64_t until_ms);
/* Makes a waiting job run by `until_ms` at the latest. Sets is_hurried on any other job. */
void jobs_hurry(struct jobs *jobs, struct job *job, uint64_t until_ms);
uint64_t jobs_due_ms(const struct jobs *jobs);                 /* UINT64_MAX if none */
struct job *jobs_take_due(struct jobs *jobs, uint64_t now_ms); /* NULL: none is due */

#endif
