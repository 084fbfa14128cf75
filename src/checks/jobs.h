/* jobs.h -- what a member keeps in memory for each check that it runs; the definition stays in the registry.
 *
 * A job is at one place at a time: it waits for its next run here, or it is in one list of the runner's.
 * Thread: the runner's.
 */
#ifndef RK_CHECKS_JOBS_H
#define RK_CHECKS_JOBS_H

#include <sys/queue.h>

#include "base/deadlines.h"
#include "checks/roster.h"
#include "checks/rules.h"

enum { JOBS_BUCKETS = 1 << 14 };

/* By how long its last probe took. */
enum job_lane { JOB_PROMPT, JOB_UNTRIED, JOB_SLOW, JOB_LANES_COUNT };

/* What it has to report: a status with its output, or that it could not connect (confirm.h). */
enum job_news { JOB_NEWS_STATUS, JOB_NEWS_DOUBT };

struct job {
    struct deadline due;
    TAILQ_ENTRY(job) link;
    struct job *next_in_bucket;
    bool is_listed; /* in the table; else it is freed as soon as it would wait */
    struct rk_bytes node;
    struct rk_bytes id;
    uint64_t hash; /* roster_check_hash() */
    enum roster_duty duty;

    /* Of its row. */
    enum check_kind kind;
    uint64_t definition; /* check_definition_hash() */
    uint64_t interval_ms;
    enum registry_status replicated;

    /* Of its runs. */
    enum job_lane lane;
    uint64_t started_ms;
    raft_index modify_index; /* of the row at that time */
    bool is_hurried; /* the row has changed since: the next run does not wait for the interval */
    struct check_streak streak;
    uint32_t host_misses;
    uint16_t host_port;

    /* Of what it has found. */
    enum registry_status status;
    struct rk_buf output; /* until it is reported */
    enum job_news news;
    bool is_output_only;
    uint64_t output_due_ms; /* before, a change of the output alone is not reported */

    /* See confirm.h. */
    bool is_unreached;  /* enough probes in a row could not connect */
    bool is_confirming; /* the next result is the first since the owner's doubt */
    uint64_t unreached_since_ms;
    raft_index confirmed_index; /* of the owner's doubt that this member last acted on */

    uint8_t names[];
};

TAILQ_HEAD(job_list, job);

/* Zeroed: empty. */
struct jobs {
    struct deadlines waiting;
    struct job *buckets[JOBS_BUCKETS];
};

/* In no table and no list. */
struct job *job_new(const struct registry_item *check);
void job_free(struct job *job);

void job_list_push(struct job_list *list, struct job *job);
struct job *job_list_pop(struct job_list *list); /* NULL: empty */
/* Frees the jobs in the list, and those that wait; for the end, as the table is not kept up. */
void job_list_done(struct job_list *list);
void jobs_done(struct jobs *jobs);

struct job *jobs_find(const struct jobs *jobs, struct rk_bytes node,
                      struct rk_bytes id);                          /* or NULL */
struct job *jobs_find_hash(const struct jobs *jobs, uint64_t hash); /* or NULL */
void jobs_add(struct jobs *jobs, struct job *job);
/* Takes it out of the table, if it is there; one that waits is freed. */
void jobs_remove(struct jobs *jobs, struct job *job);

/* The job, which is in no list, forgets its output and waits; or is freed, if it is not in the table. */
void jobs_wait(struct jobs *jobs, struct job *job, uint64_t until_ms);
/* It waits no longer than this; if it does not wait now, it is marked as hurried. */
void jobs_hurry(struct jobs *jobs, struct job *job, uint64_t until_ms);
uint64_t jobs_due_ms(const struct jobs *jobs);                 /* UINT64_MAX: none waits */
struct job *jobs_take_due(struct jobs *jobs, uint64_t now_ms); /* NULL: none is due */

#endif
