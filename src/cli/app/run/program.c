/* Starts, reloads and restarts the program of `app run`. */
#include <string.h>

#include "cli/app/run/wrapper.h"
#include "cli/backoff.h"

enum {
    STARTUP_MS = 1000, /* time for a program to install its signal handlers, or to crash again */
    RESTART_MAX_MS = 30 * 1000,
    NOT_EXECUTABLE = 126,
    NOT_FOUND = 127,
    BY_SIGNAL = 128,
};

static const char restarting[] = "the program is restarting with a new version";

/* A failed candidate returns to the stable version before it. Until a version has worked, one that has not crashed is
 * better than none. */
void program_set_version(struct wrapper *wrapper, const struct version *version)
{
    const bool is_best_known =
        !version_exists(&wrapper->fallback) && wrapper->program.early_exits == 0;

    if (!version_is(version, &wrapper->current) && !wrapper->current.is_candidate &&
        (version->is_candidate || is_best_known)) {
        version_copy(&wrapper->fallback, &wrapper->current);
    }
    if (!version->is_candidate && version_has_settings_of(version, &wrapper->launched)) {
        version_copy(&wrapper->launched, version);
    }
    version_copy(&wrapper->current, version);
    presence_set_applied(&wrapper->presence, version->id);
}

/* Delivers the accepted version, or rejects it and returns false. */
static bool accepted_apply(struct wrapper *wrapper)
{
    const bool is_delivered = delivery_commit(&wrapper->delivery, &wrapper->accepted);

    if (is_delivered) {
        program_set_version(wrapper, &wrapper->accepted);
        wrapper->program.applied_ms = rk_boottime_ms();
        wrapper->program.early_exits = 0;
    } else {
        offer_reject(wrapper, &wrapper->accepted, "error", wrapper->delivery.failure);
        (void)delivery_restore(&wrapper->delivery, &wrapper->current);
    }
    version_clear(&wrapper->accepted);
    return is_delivered;
}

static void restart_schedule(struct wrapper *wrapper, const char *cause)
{
    struct program *program = &wrapper->program;

    presence_set_down(&wrapper->presence, cause);
    program->state = args_has(wrapper->args, ARGS_NO_RESTART) ? PROGRAM_ENDED : PROGRAM_DOWN;
    program->due_ms = rk_boottime_ms() + backoff_ms(++program->early_exits, RESTART_MAX_MS);
}

/* A program that keeps crashing must not enter discovery between its crashes. */
static uint64_t probation_ms(const struct wrapper *wrapper)
{
    const uint32_t exits = wrapper->program.early_exits;

    if (exits == 0) {
        return HEARTBEAT_FIRST_MS;
    }
    return rk_min_u64(wrapper->args->min_uptime_ms, exits == 1 ? STARTUP_MS : UINT64_MAX);
}

static void start(struct wrapper *wrapper)
{
    struct program *program = &wrapper->program;
    struct presence *presence = &wrapper->presence;
    const bool is_delivered = (version_exists(&wrapper->accepted) && accepted_apply(wrapper)) ||
                              delivery_commit(&wrapper->delivery, &wrapper->current);

    if (!is_delivered) {
        cli_note(wrapper->child.cli, "%s", wrapper->delivery.failure);
    }
    wrapper->child.command.environment = wrapper->delivery.environment;
    if (!is_delivered || !child_start(&wrapper->child)) {
        program->status = CLI_REFUSED;
        restart_schedule(wrapper, "the program cannot be started");
        return;
    }
    if (program->starts > 0) {
        presence_set_restarted(presence);
    }
    version_copy(&wrapper->launched, &wrapper->current);
    memcpy(presence->started, wrapper->current.id, sizeof(presence->started));
    program->starts++;
    program->state = PROGRAM_RUNNING;
    program->started_ms = rk_boottime_ms();
    program->applied_ms = program->started_ms;
    presence_set_applied(presence, wrapper->current.id);
    presence_set_up(presence, program->started_ms + probation_ms(wrapper));
}

void program_reap(struct wrapper *wrapper)
{
    struct program *program = &wrapper->program;
    char cause[PRESENCE_OUTPUT_SIZE];

    if (!child_is_started(&wrapper->child) || !child_has_ended(&wrapper->child)) {
        return;
    }
    program->status = child_wait(&wrapper->child);
    reload_cancel(wrapper);
    /* A program without a handler for the reload signal has never seen the new settings. */
    const bool is_our_signal = wrapper->args->signal != 0 &&
                               program->applied_ms > program->started_ms &&
                               program->status == BY_SIGNAL + wrapper->args->signal;
    if (program->state == PROGRAM_STOPPING || is_our_signal) {
        presence_set_down(&wrapper->presence, restarting);
        program->state = PROGRAM_DOWN;
        program->due_ms = 0;
        return;
    }
    const bool is_early = rk_boottime_ms() < program->started_ms + wrapper->args->min_uptime_ms;
    (void)snprintf(cause, sizeof(cause), "the program exited with status %d", program->status);
    program->early_exits = is_early ? program->early_exits : 0;
    restart_schedule(wrapper, cause);
    if (is_early && program->starts == 1 &&
        (program->status == NOT_FOUND || program->status == NOT_EXECUTABLE) &&
        program->applied_ms == program->started_ms) {
        program->state = PROGRAM_ENDED; /* the command line is wrong */
        return;
    }
    presence_add_exit(&wrapper->presence);
    fallback_choose(wrapper, cause, is_early);
}

/* A reload shows only that a running process survives the version. */
static bool must_prove_start(const struct wrapper *wrapper)
{
    return args_has(wrapper->args, ARGS_RESTART_CANARY) && wrapper->accepted.is_candidate &&
           wrapper->feed.needs_start;
}

/* A program whose probes fail may hang, so it is restarted even with --signal. */
static uint64_t switch_begin(struct wrapper *wrapper)
{
    struct program *program = &wrapper->program;
    const int signal = wrapper->args->signal;
    const bool has_command = wrapper->args->reload_command != NULL;
    const char *reloading = has_command ? "reloading" : "signalling";
    const bool has_exited =
        wrapper->retry.has_exited && strcmp(wrapper->retry.id, wrapper->accepted.id) == 0;
    const bool may_reload = (has_command || (signal != 0 && signal != SIGTERM)) && !has_exited &&
                            !must_prove_start(wrapper);

    if (may_reload && rk_boottime_ms() < program->started_ms + STARTUP_MS) {
        return program->started_ms + STARTUP_MS;
    }
    const uint64_t turn_ms = offer_confirm(wrapper);
    if (turn_ms != 0) {
        return rk_min_u64(turn_ms, fallback_step(wrapper));
    }
    const bool reloads = may_reload && health_read(wrapper) != INSTANCE_PROBES_FAIL;
    if (child_has_ended(&wrapper->child)) {
        return 0; /* the new version is not to blame */
    }
    cli_note(wrapper->child.cli, "%s %s for version %s", reloads ? reloading : "restarting",
             wrapper->child.command.argv[0], wrapper->accepted.number);
    if (!reloads) {
        presence_set_down(&wrapper->presence, restarting);
        program->state = PROGRAM_LEAVING;
    } else if (has_command) {
        reload_begin(wrapper);
    } else if (accepted_apply(wrapper)) {
        child_send(&wrapper->child, signal);
    }
    if (reloads && !version_exists(&wrapper->started) && !wrapper->launched.is_candidate) {
        version_copy(&wrapper->started, &wrapper->launched); /* the best that is known so far */
    }
    return 0;
}

/* Stops the program after the instance has left discovery, unless the new version is withdrawn first. */
static uint64_t stop_step(struct wrapper *wrapper)
{
    struct program *program = &wrapper->program;

    if (!version_exists(&wrapper->accepted)) {
        presence_set_up(&wrapper->presence, program->started_ms + probation_ms(wrapper));
        program->state = PROGRAM_RUNNING;
        return 0;
    }
    if (program->state == PROGRAM_LEAVING) {
        if (!wrapper->presence.is_withdrawn && !outage_is_reverting(wrapper)) {
            return wrapper->presence.heartbeat.due_ms;
        }
        program->state = PROGRAM_DRAINING;
        program->due_ms = rk_boottime_ms() + wrapper->args->drain_ms;
    }
    if (rk_boottime_ms() < program->due_ms) {
        return program->due_ms;
    }
    child_send(&wrapper->child, SIGTERM);
    program->state = PROGRAM_STOPPING;
    return UINT64_MAX;
}

uint64_t program_step(struct wrapper *wrapper)
{
    const struct program *program = &wrapper->program;
    const bool has_new_version = version_exists(&wrapper->accepted);

    if (version_exists(&wrapper->offer.validating)) {
        return UINT64_MAX;
    }
    switch (program->state) {
    case PROGRAM_DOWN:
        if (!has_new_version && rk_boottime_ms() < program->due_ms) {
            return program->due_ms;
        }
        start(wrapper);
        return 0;
    case PROGRAM_RUNNING:
        return has_new_version ? switch_begin(wrapper) : fallback_step(wrapper);
    case PROGRAM_LEAVING:
    case PROGRAM_DRAINING:
        return stop_step(wrapper);
    case PROGRAM_STOPPING:
    case PROGRAM_ENDED:
        break;
    }
    return UINT64_MAX;
}
