/* runner.h -- one member's share of the health checks: which they are, when each is run, and what is reported.
 *
 * It has no clock and no socket. Its owner calls, for each turn: runner_turn_begin(); runner_probed() and
 * runner_reported() for what has come back; runner_turn_end(). A turn does a bounded share of the work.
 *
 * Thread: one at a time.
 */
#ifndef RK_CHECKS_RUNNER_H
#define RK_CHECKS_RUNNER_H

#include "checks/probe.h"
#include "statemachine/query.h"

enum {
    RUNNER_LOOK_MS = 250, /* at most between two turns: nobody tells the runner of a new root */
    RUNNER_PROBES_MIN = 4,
};

/* Neither function calls the runner; what they are given is lent for the call. */
struct runner_options {
    const char *member;       /* this one's name; borrowed */
    uint32_t probes_max;      /* under way at once; at least RUNNER_PROBES_MIN */
    uint64_t confirm_wait_ms; /* see confirm.h */
    uint64_t seed;
    void *context;
    /* After RK_OK, one runner_probed() follows. */
    enum rk_status (*probe)(void *context, const struct probe_request *request);
    /* Proposes items of registry/report.h. After RK_OK, one runner_reported() follows; no other report is made
     * until then. */
    enum rk_status (*report)(void *context, struct rk_bytes items);
};

struct runner;

struct runner *runner_new(const struct runner_options *options);
/* Forgets what is under way: its cookies are void. NULL is allowed. */
void runner_free(struct runner *runner);

/* `root` is lent until the turn ends. `is_ready`: this is a member, hears a leader and has caught up; else
 * nothing is run or reported. `now_ms` is monotonic. */
void runner_turn_begin(struct runner *runner, const struct sm_root *root, bool is_ready,
                       uint64_t now_ms);
void runner_probed(struct runner *runner, void *cookie, const struct probe_result *result);
/* `is_committed` false: it is not, or nobody knows. */
void runner_reported(struct runner *runner, bool is_committed);
/* When the next turn is due, unless something comes back before; that may be now or past. */
uint64_t runner_turn_end(struct runner *runner);

#endif
