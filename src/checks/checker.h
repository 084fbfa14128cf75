/* checker.h -- the thread that runs health checks: a runner (runner.h) with real probes and the real clock.
 *
 * Thread: start, stop and free on the main one; the port is called on the checker's.
 */
#ifndef RK_CHECKS_CHECKER_H
#define RK_CHECKS_CHECKER_H

#include "base/meter.h"
#include "checks/runner.h"

/* All that it knows of the node it runs in. */
struct checker_port {
    void *context;
    /* Lends the newest root until release(). */
    const struct sm_root *(*hold)(void *context);
    void (*release)(void *context);
    /* Some times a second: brings the prober's rules up to date, and says whether the node is ready, as
     * runner_turn_begin() means it. */
    bool (*refresh)(void *context, struct prober *prober);
    /* As that of runner_options; checker_reported() follows. */
    enum rk_status (*report)(void *context, struct rk_bytes items);
};

struct checker_options {
    const char *member;  /* borrowed */
    uint32_t probes_max; /* at least RUNNER_PROBES_MIN */
    uint32_t health_timeout_ms;
    struct rk_meters *meters; /* borrowed: gets the figures of checks and probes */
    struct tls_state *tls;    /* as that of prober_options */
    struct checker_port port;
};

struct checker;

/* *ret is set before the port is first called. Errors: RK_IO (no descriptors), RK_BUSY (no thread); *ret is
 * then NULL. */
RK_MUST_USE enum rk_status checker_start(const struct checker_options *options,
                                         struct checker **ret);
/* Thread: any, until checker_free(). */
void checker_reported(struct checker *checker, bool is_committed);
/* Ends the thread after its turn, without waiting for a probe or a report. */
void checker_stop(struct checker *checker);
/* After checker_stop(). */
void checker_free(struct checker *checker);

#endif
