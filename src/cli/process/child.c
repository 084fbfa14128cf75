#include "cli/process/child.h"

#include <errno.h>
#include <string.h>

#include "base/clock.h"

enum { BY_SIGNAL = 128 };

static void failure_print(const struct child *child, const char *why)
{
    cli_note(child->cli, "cannot supervise the command: %s", why);
}

bool child_open(struct child *child, struct cli *cli, const struct args *args,
                struct supervisor_command command)
{
    *child = (struct child){.cli = cli, .command = command};
    child->command.stop_signal = args->stop_signal;
    child->command.forwards_signals = true;
    child->kill_timeout_ms = args->kill_timeout_ms;
    if (signals_take_with_user(&child->signals) != RK_OK) {
        failure_print(child, strerror(errno));
        return false;
    }
    child->interrupts[0] = child->signals.fd;
    return true;
}

enum cli_exit child_close(struct child *child, int status)
{
    while (child_signal_take(child)) { /* drain late signals, which would change the exit status */
    }
    signals_give_back(&child->signals);
    if (status == child_signal_status(child) && status != BY_SIGNAL + SIGQUIT) {
        /* Raising SIGQUIT would dump core. */
        child->cli->signal = status - BY_SIGNAL;
    }
    return (enum cli_exit)status;
}

bool child_start(struct child *child)
{
    const struct supervisor_order order = {.term_ms = UINT64_MAX, .kill_ms = UINT64_MAX};

    if (supervisor_start(&child->supervisor, &child->command, &child->signals.before, &order) !=
        RK_OK) {
        failure_print(child, strerror(errno));
        return false;
    }
    child->kill_ms = UINT64_MAX;
    child->interrupts[1] = child->supervisor.line;
    return true;
}

bool child_is_started(const struct child *child)
{
    return child->interrupts[1] != 0;
}

bool child_has_ended(const struct child *child)
{
    return supervisor_has_ended(&child->supervisor);
}

bool child_wait_until(struct child *child, uint64_t until_ms)
{
    for (uint64_t now_ms = rk_boottime_ms(); now_ms < until_ms; now_ms = rk_boottime_ms()) {
        (void)client_rest(child->interrupts, until_ms - now_ms);
        child_signals_pass(child);
        if (child_has_ended(child)) {
            return true;
        }
    }
    return child_has_ended(child);
}

int child_wait(struct child *child)
{
    struct supervisor_report report;

    (void)child_wait_until(child, UINT64_MAX);
    child->interrupts[1] = 0;
    if (supervisor_end(&child->supervisor, &report) != RK_OK) {
        failure_print(child, "the supervisor process was killed");
        return CLI_REFUSED;
    }
    return report.status;
}

static bool is_stop(int signal)
{
    return signal == SIGINT || signal == SIGQUIT || signal == SIGTERM;
}

/* Only stop signals go to descendants: a server's reload signal would kill its worker processes. */
static void tell(struct child *child, int signal, bool is_forwarded)
{
    if (signal == SIGTERM && child->kill_ms == UINT64_MAX) {
        child->kill_ms = rk_boottime_ms() + child->kill_timeout_ms;
    }
    supervisor_send(&child->supervisor,
                    &(struct supervisor_order){.signal = signal,
                                               .is_typed = is_forwarded && child->is_typed,
                                               .is_forwarded = is_forwarded,
                                               .is_for_command = !is_stop(signal),
                                               .term_ms = UINT64_MAX,
                                               .kill_ms = child->kill_ms});
}

bool child_signal_take(struct child *child)
{
    const int signal = signals_next(&child->signals, &child->is_typed);

    child->signal = signal != 0 ? signal : child->signal;
    child->stop_signal = is_stop(signal) ? signal : child->stop_signal;
    return signal != 0;
}

void child_signal_pass(struct child *child)
{
    const bool uses_stop_signal =
        child->command.stop_signal != 0 && is_stop(child->signal) && !child->is_typed;

    tell(child, uses_stop_signal ? SIGTERM : child->signal, true);
}

void child_signals_pass(struct child *child)
{
    while (child_signal_take(child)) {
        child_signal_pass(child);
    }
}

int child_signal_status(const struct child *child)
{
    return BY_SIGNAL + (child->stop_signal != 0 ? child->stop_signal : child->signal);
}

void child_send(struct child *child, int signal)
{
    tell(child, signal, false);
}
