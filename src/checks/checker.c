#include "checks/checker.h"

#include <poll.h>
#include <stdatomic.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/thread.h"
#include "checks/census.h"

enum {
    REFRESH_MS = 100,
    /* Time for a new confirmer (confirm.h) to respond, after health-timeout has replaced a dead one. */
    CONFIRM_MARGIN_MS = 10000,
};
enum outcome { OUTCOME_NONE, OUTCOME_COMMITTED, OUTCOME_FAILED };

struct checker {
    struct checker_port port;
    struct runner *runner;
    struct prober *prober;
    struct rk_meters *meters;
    struct census census;
    pthread_t thread;
    bool is_ready;
    uint64_t refresh_ms; /* time of the next port.refresh() */

    int wake; /* eventfd that signals a change of the next two fields */
    _Atomic bool is_stopping;
    _Atomic enum outcome outcome; /* outcome of the report in flight */
};

static enum rk_status probe(void *context, const struct probe_request *request)
{
    const struct checker *checker = context;

    return prober_start(checker->prober, request);
}

static enum rk_figure figure_of(enum registry_status status)
{
    if (status == REGISTRY_PASSING) {
        return RK_FIGURE_PROBES_PASSING;
    }
    return status == REGISTRY_WARNING ? RK_FIGURE_PROBES_WARNING : RK_FIGURE_PROBES_CRITICAL;
}

static void probed(void *context, void *cookie, const struct probe_result *result)
{
    const struct checker *checker = context;

    rk_figure_raise(checker->meters, figure_of(result->status));
    runner_probed(checker->runner, cookie, result);
}

static enum rk_status report(void *context, struct rk_bytes items)
{
    const struct checker *checker = context;

    return checker->port.report(checker->port.context, items);
}

/* --- the loop --- */

static bool is_ready(struct checker *checker, uint64_t now_ms)
{
    if (now_ms >= checker->refresh_ms) {
        checker->is_ready = checker->port.refresh(checker->port.context, checker->prober);
        checker->refresh_ms = now_ms + REFRESH_MS;
    }
    return checker->is_ready;
}

/* Runs one iteration and returns when the next is due. The root is acquired last, so that it is at least
 * as recent as `outcome` and `may_run`. */
static uint64_t turn(struct checker *checker)
{
    const uint64_t now_ms = rk_monotonic_ms();
    const enum outcome outcome = atomic_exchange(&checker->outcome, OUTCOME_NONE);
    const bool may_run = is_ready(checker, now_ms);
    const struct sm_root *root = checker->port.hold(checker->port.context);

    runner_turn_begin(checker->runner, root, may_run, now_ms);
    if (outcome != OUTCOME_NONE) {
        runner_reported(checker->runner, outcome == OUTCOME_COMMITTED);
    }
    prober_run(checker->prober);
    const uint64_t next_ms = runner_turn_end(checker->runner);
    census_turn(&checker->census, root, now_ms, checker->meters);
    checker->port.release(checker->port.context);
    return next_ms;
}

static int timeout_ms(const struct checker *checker, uint64_t until_ms)
{
    const uint64_t now_ms = rk_monotonic_ms();
    const int runner_ms = until_ms > now_ms ? (int)(until_ms - now_ms) : 0;
    const int prober_ms = prober_timeout_ms(checker->prober);

    return prober_ms >= 0 && prober_ms < runner_ms ? prober_ms : runner_ms;
}

static void *run(void *context)
{
    struct checker *checker = context;
    struct pollfd polled[] = {{.fd = checker->wake, .events = POLLIN},
                              {.fd = prober_fd(checker->prober), .events = POLLIN}};
    eventfd_t count = 0;

    while (!atomic_load(&checker->is_stopping)) {
        const uint64_t next_ms = turn(checker);
        if (poll(polled, 2, timeout_ms(checker, next_ms)) > 0 && polled[0].revents != 0) {
            (void)eventfd_read(checker->wake, &count);
        }
    }
    return NULL;
}

/* --- called from other threads --- */

static enum rk_status parts_open(struct checker *checker, const struct checker_options *options)
{
    const struct prober_options prober = {
        .probes_max = options->probes_max, .done = probed, .context = checker, .tls = options->tls};
    const struct runner_options runner = {
        .member = options->member,
        .probes_max = options->probes_max,
        .confirm_wait_ms = (uint64_t)options->health_timeout_ms + CONFIRM_MARGIN_MS,
        .seed = rk_random_u64(),
        .context = checker,
        .probe = probe,
        .report = report,
    };

    checker->port = options->port;
    checker->meters = options->meters;
    checker->runner = runner_new(&runner);
    checker->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    return checker->wake < 0 ? RK_IO : prober_new(&prober, &checker->prober);
}

enum rk_status checker_start(const struct checker_options *options, struct checker **ret)
{
    struct checker *checker = rk_heap_zalloc(1, sizeof(*checker));
    enum rk_status status = parts_open(checker, options);

    *ret = checker;
    if (status == RK_OK) {
        status = rk_thread_start(&checker->thread, "rk-checks", run, checker);
    }
    if (status != RK_OK) {
        checker_free(checker);
        *ret = NULL;
    }
    return status;
}

static void wake(const struct checker *checker)
{
    const int failed = eventfd_write(checker->wake, 1);

    RK_ASSERT(failed == 0);
}

void checker_reported(struct checker *checker, bool is_committed)
{
    atomic_store(&checker->outcome, is_committed ? OUTCOME_COMMITTED : OUTCOME_FAILED);
    wake(checker);
}

void checker_stop(struct checker *checker)
{
    atomic_store(&checker->is_stopping, true);
    wake(checker);
    (void)pthread_join(checker->thread, NULL);
}

void checker_free(struct checker *checker)
{
    prober_free(checker->prober);
    runner_free(checker->runner);
    if (checker->wake >= 0) {
        (void)close(checker->wake);
    }
    rk_heap_free(checker);
}
