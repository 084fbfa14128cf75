/* The handling of a stop signal. It is separate from child.c, whose functions the model test of `app run` replaces. */
#include "base/clock.h"
#include "cli/process/child.h"

bool child_continues(struct child *child)
{
    while (child->stop_signal == 0 && child_signal_take(child)) {
        if (child->stop_signal == 0 && child_is_started(child)) {
            child_signal_pass(child);
        }
    }
    return child->stop_signal == 0;
}

/* A second stop signal ends the wait. The first one stays in child->signal otherwise. */
static void drain(struct child *child, uint64_t until_ms)
{
    const int first = child->stop_signal;

    child->stop_signal = 0;
    for (uint64_t now_ms = rk_boottime_ms();
         now_ms < until_ms && child_continues(child) && !child_has_ended(child);
         now_ms = rk_boottime_ms()) {
        (void)client_rest(child->interrupts, until_ms - now_ms);
    }
    if (child->stop_signal == 0) {
        child->stop_signal = first;
        child->signal = first;
        child->is_typed = false;
    }
}

void child_stop(struct child *child, const struct args *args)
{
    if (args_has(args, ARGS_DRAIN) && !child->is_typed) {
        drain(child, rk_boottime_ms() + args->drain_ms);
    }
    child_signal_pass(child);
}
