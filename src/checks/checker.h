/* checker.h -- the thread that runs health checks. It drives a runner (runner.h) with real probes and
 * time.
 *
 * Thread: start, stop and free on the main thread. The checker_port callbacks run on the checker thread. */
#ifndef RK_CHECKS_CHECKER_H
#define RK_CHECKS_CHECKER_H

#include "base/meter.h"
#include "checks/runner.h"

/* Callbacks through which the checker accesses its node. */
struct checker_port {
    void *context;
    /* Returns the latest state root, which is valid until release(). */
    const struct sm_root *(*hold)(void *context);
    void (*release)(void *context);
    /* Called several times a second to update the prober's rules. Returns `is_ready` for
     * runner_turn_begin(). */
    bool (*refresh)(void *context, struct prober *prober);
    /* Like runner_options.report. The outcome is passed to checker_reported(). */
    enum rk_status (*report)(void *context, struct rk_bytes items);
};

struct checker_options {
    const char *member;  /* borrowed */
    uint32_t probes_max; /* at least RUNNER_PROBES_MIN */
    uint32_t health_timeout_ms;
    struct rk_meters *meters; /* borrowed; receives check and probe metrics */
    struct tls_state *tls;    /* borrowed; CAs and client certificate for probes, or NULL */
    struct checker_port port;
};

struct checker;

/* Sets *ret before the first callback. Errors: RK_IO (out of file descriptors), RK_BUSY (cannot create the
 * thread); *ret is then NULL. */
RK_MUST_USE enum rk_status checker_start(const struct checker_options *options,
                                         struct checker **ret);
/* Thread: any, until checker_free(). */
void checker_reported(struct checker *checker, bool is_committed);
/* Stops the thread after its current iteration, without waiting for probes or reports in flight. */
void checker_stop(struct checker *checker);
/* Call checker_stop() first. */
void checker_free(struct checker *checker);

#endif
