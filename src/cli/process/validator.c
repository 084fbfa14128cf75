#include "cli/process/validator.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"

enum { KILL_DELAY_MS = 1000 };

/* On failure, errno is set. */
static bool shell_start(struct supervisor *supervisor, const struct child *child, const char *text,
                        uint64_t timeout_ms, char **environment)
{
    const char *argv[] = {"/bin/sh", "-c", text, NULL};
    const struct supervisor_command command = {.what = child->command.what,
                                               .argv = (char **)(uintptr_t)argv,
                                               .environment = environment,
                                               .input = open("/dev/null", O_RDONLY | O_CLOEXEC),
                                               .leftovers = SUPERVISOR_END};
    const uint64_t term_ms = rk_boottime_ms() + timeout_ms;
    const struct supervisor_order order = {.term_ms = term_ms, .kill_ms = term_ms + KILL_DELAY_MS};

    if (command.input < 0) {
        return false;
    }
    const enum rk_status status =
        supervisor_start(supervisor, &command, &child->signals.before, &order);
    (void)close(command.input);
    return status == RK_OK;
}

bool validator_start(struct supervisor *supervisor, const struct child *child,
                     const struct args *args, char **environment)
{
    return validator_start_as(supervisor, child, "validation", args->validate,
                              args->validate_timeout_ms, environment);
}

bool validator_start_as(struct supervisor *supervisor, const struct child *child,
                        const char *purpose, const char *text, uint64_t timeout_ms,
                        char **environment)
{
    const bool is_started = shell_start(supervisor, child, text, timeout_ms, environment);

    if (!is_started) {
        cli_note(child->cli, "cannot run the %s command: %s", purpose, strerror(errno));
    }
    return is_started;
}

void validator_stop(const struct supervisor *supervisor)
{
    const uint64_t now_ms = rk_boottime_ms();

    supervisor_send(supervisor, &(struct supervisor_order){.term_ms = now_ms,
                                                           .kill_ms = now_ms + KILL_DELAY_MS});
}

bool validator_end(struct supervisor *supervisor, char ret_failure[VALIDATOR_FAILURE_SIZE])
{
    return validator_end_as(supervisor, "validation", ret_failure);
}

bool validator_end_as(struct supervisor *supervisor, const char *purpose,
                      char ret_failure[VALIDATOR_FAILURE_SIZE])
{
    struct supervisor_report report;
    const bool is_killed = supervisor_end(supervisor, &report) != RK_OK;

    if (is_killed || report.was_cut) {
        (void)snprintf(ret_failure, VALIDATOR_FAILURE_SIZE, "the %s command %s", purpose,
                       is_killed ? "was killed" : "timed out");
        return false;
    }
    (void)snprintf(ret_failure, VALIDATOR_FAILURE_SIZE, "the %s command exited with status %d",
                   purpose, report.status);
    return report.status == 0;
}

static void validator_await(const struct supervisor *supervisor, struct child *child)
{
    const int interrupts[CLIENT_INTERRUPTS_MAX] = {child->signals.fd, supervisor->line};
    bool is_stopping = false;

    while (!supervisor_has_ended(supervisor)) {
        (void)client_rest(interrupts, UINT64_MAX);
        while (child_signal_take(child)) {
            if (child_is_started(child)) {
                child_signal_pass(child);
            }
        }
        if (child->stop_signal != 0 && !is_stopping) {
            validator_stop(supervisor);
            is_stopping = true;
        }
    }
}

bool validator_run(struct child *child, const struct args *args, char **environment)
{
    char failure[VALIDATOR_FAILURE_SIZE];
    struct supervisor supervisor;

    if (!validator_start(&supervisor, child, args, environment)) {
        return false;
    }
    validator_await(&supervisor, child);
    const bool is_valid = validator_end(&supervisor, failure);
    if (!is_valid && child->stop_signal == 0) {
        cli_note(child->cli, "%s", failure);
    }
    return is_valid && child->stop_signal == 0;
}
