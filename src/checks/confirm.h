/* confirm.h -- confirmation of unreachable targets by a second member.
 *
 * A failure to connect may be the fault of the member that runs the check, so the check's owner does not report
 * it. The owner records a doubt instead (registry/report.h). While that doubt exists, the next member in the
 * check's order (roster.h), the confirmer, runs the check too and reports its results, whatever they are. The
 * owner keeps probing, and withdraws the doubt when it connects again.
 *
 * The confirmer acknowledges a doubt with a later one of its own. Without an acknowledgement within
 * confirm_wait_ms the owner reports its failures itself: the confirmer may be unable
 * to run checks. A member that is alone reports at once.
 *
 * Thread: the runner's, within a turn.
 */
#ifndef RK_CHECKS_CONFIRM_H
#define RK_CHECKS_CONFIRM_H

#include "checks/jobs.h"

/* Limits the confirmer's first probe, as the owner has already waited for the whole timeout. TCP sends its third
 * SYN after 3 s. */
enum { CONFIRM_TIMEOUT_MS = 3500 };

/* A pass over all recorded doubts, which may take several turns. */
struct confirm_scan {
    uint64_t due_ms; /* time of the next pass */
    uint32_t rows_count;
    uint32_t refuted_count; /* checks that pass although this member cannot connect */
    bool was_refuted;       /* refuted_count was nonzero in the previous pass */
    uint32_t last_size;     /* 0: no pass is in progress */
    uint8_t last[REGISTRY_NAME_SIZE_MAX];
};

struct runner;

/* Whether the owner of the check with this roster_check_hash() cannot connect to its target. */
bool confirm_is_doubted(const struct runner *runner, uint64_t check);
/* Returns true for a confirmer's job while the owner has no doubt. Such a job runs no probes. */
bool confirm_is_idle(const struct runner *runner, const struct job *job);
/* Returns true if this member may report a connection failure without waiting for confirmation. */
bool confirm_is_decisive(const struct runner *runner, const struct job *job);

/* Requests confirmation of a connection failure by recording a doubt, if none exists. Takes the job. */
void confirm_request(struct runner *runner, struct job *job);
/* Reschedules a job that awaits confirmation, for its next interval or the end of the wait if earlier. */
void confirm_await(struct runner *runner, struct job *job);
/* Appends the report item that records or withdraws this member's doubt about the job's check, if the registry
 * does not agree with job->is_unreached. Returns the number of items appended. */
uint32_t confirm_put(const struct runner *runner, const struct job *job, struct rk_buf *items);

/* Continues the scan: starts the jobs that this member has to confirm, and appends at most `max` report items
 * that acknowledge doubts or withdraw obsolete ones. Items that are lost are produced again by the next pass. */
void confirm_scan(struct runner *runner, struct rk_buf *items, uint32_t max);

#endif
