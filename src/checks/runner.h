/* runner.h -- schedules the health checks assigned to this member and reports their results.
 *
 * The runner has no clock and does no I/O. In each loop iteration, the owner calls runner_turn_begin(),
 * then runner_probed() and runner_reported() for completions, then runner_turn_end(). Work per iteration
 * is bounded.
 *
 * Thread: one at a time. */
#ifndef RK_CHECKS_RUNNER_H
#define RK_CHECKS_RUNNER_H

#include "checks/probe.h"
#include "statemachine/query.h"

enum {
    RUNNER_POLL_MS = 250, /* longest time between iterations, which poll for state changes */
    RUNNER_PROBES_MIN = 4,
};

/* The callbacks must not call the runner. Their arguments are valid only during the call. */
struct runner_options {
    const char *member;       /* this member's name; borrowed */
    uint32_t probes_max;      /* concurrent probes; at least RUNNER_PROBES_MIN */
    uint64_t confirm_wait_ms; /* see confirm.h */
    uint64_t seed;
    void *context;
    /* Starts a probe. After RK_OK, the owner must call runner_probed() once. */
    enum rk_status (*probe)(void *context, const struct probe_request *request);
    /* Proposes report items (registry/report.h). After RK_OK, the owner must call runner_reported() once.
     * Only one report is in flight at a time. */
    enum rk_status (*report)(void *context, struct rk_bytes items);
};

struct runner;

struct runner *runner_new(const struct runner_options *options);
/* Abandons probes in flight, whose cookies become invalid. NULL is allowed. */
void runner_free(struct runner *runner);

/* `root` must stay valid until runner_turn_end(). `is_ready` means that this node is a member, has a
 * leader and has caught up; otherwise nothing is run or reported. `now_ms` is monotonic. */
void runner_turn_begin(struct runner *runner, const struct sm_root *root, bool is_ready,
                       uint64_t now_ms);
void runner_probed(struct runner *runner, void *cookie, const struct probe_result *result);
/* `is_committed` is false if the proposal failed or its outcome is unknown. */
void runner_reported(struct runner *runner, bool is_committed);
/* Returns when the next iteration is due if nothing completes earlier. The time may be in the past. */
uint64_t runner_turn_end(struct runner *runner);

#endif
