/* Runs the --reload-command. The version stays in `accepted` until the command has succeeded. */
#include "base/clock.h"
#include "cli/app/run/wrapper.h"
#include "cli/process/validator.h"

static const char purpose[] = "reload";

static bool command_start(struct wrapper *wrapper)
{
    wrapper->reload.is_running = validator_start_as(
        &wrapper->reload.supervisor, &wrapper->child, purpose, wrapper->args->reload_command,
        wrapper->args->validate_timeout_ms, wrapper->delivery.environment);
    return wrapper->reload.is_running;
}

static bool command_end(struct reload *reload, char ret_failure[VALIDATOR_FAILURE_SIZE])
{
    reload->is_running = false;
    return validator_end_as(&reload->supervisor, purpose, ret_failure);
}

/* Returns whether the files of the current version are back. */
static bool accepted_reject(struct wrapper *wrapper, const char *detail)
{
    offer_reject(wrapper, &wrapper->accepted, "error", detail);
    version_clear(&wrapper->accepted);
    return delivery_restore(&wrapper->delivery, &wrapper->current);
}

static void accepted_record(struct wrapper *wrapper)
{
    if (version_exists(&wrapper->accepted)) {
        program_set_version(wrapper, &wrapper->accepted);
        wrapper->program.applied_ms = rk_boottime_ms();
        wrapper->program.early_exits = 0;
        version_clear(&wrapper->accepted);
    }
}

void reload_begin(struct wrapper *wrapper)
{
    if (!delivery_commit(&wrapper->delivery, &wrapper->accepted)) {
        (void)accepted_reject(wrapper, wrapper->delivery.failure);
    } else if (!command_start(wrapper)) {
        (void)accepted_reject(wrapper, "the reload command cannot be started");
    }
}

bool reload_step(struct wrapper *wrapper)
{
    struct reload *reload = &wrapper->reload;
    char failure[VALIDATOR_FAILURE_SIZE];

    if (!reload->is_running || !supervisor_has_ended(&reload->supervisor)) {
        return reload->is_running;
    }
    if (command_end(reload, failure)) {
        accepted_record(wrapper);
    } else if (!version_exists(&wrapper->accepted)) {
        cli_note(wrapper->child.cli, "version %s is not reloaded: %s", wrapper->current.number,
                 failure);
    } else if (accepted_reject(wrapper, failure)) {
        /* The program may have loaded some of the rejected files before the command failed. */
        (void)command_start(wrapper);
    }
    return reload->is_running;
}

void reload_cancel(struct wrapper *wrapper)
{
    char failure[VALIDATOR_FAILURE_SIZE];

    if (wrapper->reload.is_running) {
        validator_stop(&wrapper->reload.supervisor);
        (void)command_end(&wrapper->reload, failure);
        accepted_record(wrapper);
    }
}
