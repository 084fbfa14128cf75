/* Schedules the local checks of `app run`, and passes their result to the TTL check and to --probe-listen. */
#include <string.h>

#include "base/clock.h"
#include "base/heap.h"
#include "base/min.h"
#include "cli/app/run/wrapper.h"
#include "cli/service/health_check.h"

enum {
    STARTING_INTERVAL_MS = 500,
    RELOAD_MS = 500, /* time for the program to act on a reload */
    POLL_MS = 200,
};

/* Returns the first local check from *position on, or NULL. Probes must work without the cluster, so with --probe-listen
 * every check is a local one. */
static const char *check_find(const struct args *args, uint32_t *position)
{
    const bool has_probes = args_has(args, ARGS_PROBE_LISTEN);

    for (; *position < args->checks.count; (*position)++) {
        const char *text = args->checks.values[*position];
        if (has_probes || health_check_command(text) != NULL) {
            return text;
        }
    }
    return has_probes && *position == 0 && args->port != 0 ? "tcp" : NULL;
}

/* The delivery reuses its environment for the next validation, so the checks need a copy. */
static void environment_set(struct health *health, char **environment)
{
    size_t count = 0;

    for (char **entry = health->environment; entry != NULL && *entry != NULL; entry++) {
        rk_heap_free(*entry);
    }
    rk_heap_free(health->environment);
    health->environment = NULL;
    if (environment == NULL) {
        return;
    }
    while (environment[count] != NULL) {
        count++;
    }
    health->environment = rk_heap_zalloc(count + 1, sizeof(char *));
    for (size_t i = 0; i < count; i++) {
        const size_t size = strlen(environment[i]) + 1;
        health->environment[i] = memcpy(rk_heap_zalloc(size, 1), environment[i], size);
    }
}

static void round_schedule(struct health *health, uint64_t due_ms)
{
    local_check_cancel(&health->check);
    health->is_checking = false;
    health->is_reload_unchecked = false;
    health->position = 0;
    health->due_ms = due_ms;
}

/* A result says nothing about a later process, or about settings that were loaded later. */
static void program_follow(struct wrapper *wrapper)
{
    const struct program *program = &wrapper->program;
    struct health *health = &wrapper->health;
    const bool has_checks = check_find(wrapper->args, &(uint32_t){0}) != NULL;

    if (health->starts != program->starts) {
        health->starts = program->starts;
        health->port = has_checks ? (struct port_wait){0} : port_wait_begin(wrapper->args);
        const bool waits = has_checks || health->port.until_ms != 0;
        health->state = waits ? HEALTH_STARTING : HEALTH_PASSING;
        health->failure[0] = '\0';
        health->ready_ms = wrapper->presence.up_ms;
        environment_set(health, has_checks ? wrapper->child.command.environment : NULL);
        round_schedule(health, waits ? program->started_ms + HEARTBEAT_FIRST_MS : UINT64_MAX);
    } else if (has_checks && health->applied_ms != program->applied_ms) {
        round_schedule(health, program->applied_ms + RELOAD_MS);
        health->is_reload_unchecked = true;
    }
    health->applied_ms = program->applied_ms;
}

/* Failures are normal while a program starts, so they are not announced before --min-uptime. */
static void failure_record(struct wrapper *wrapper)
{
    struct health *health = &wrapper->health;

    if (health->state == HEALTH_PASSING) {
        health->state = HEALTH_FAILING;
    } else if (health->state == HEALTH_STARTING &&
               rk_boottime_ms() >= wrapper->program.started_ms + wrapper->args->min_uptime_ms) {
        health->state = HEALTH_OVERDUE;
    } else {
        return;
    }
    (void)snprintf(health->failure, sizeof(health->failure), "check %u %s",
                   (unsigned)health->position + 1, health->check.failure);
    cli_note(wrapper->child.cli, "%s", health->failure);
}

static void round_end(struct wrapper *wrapper, bool has_passed)
{
    struct health *health = &wrapper->health;

    if (has_passed) {
        if (health->state == HEALTH_FAILING || health->state == HEALTH_OVERDUE) {
            cli_note(wrapper->child.cli, "the checks are passing");
        }
        health->state = HEALTH_PASSING;
    } else {
        failure_record(wrapper);
    }
    const uint64_t limit_ms = health->state == HEALTH_STARTING ? STARTING_INTERVAL_MS : UINT64_MAX;
    round_schedule(health, rk_boottime_ms() + rk_min_u64(wrapper->args->interval_ms, limit_ms));
}

/* A round runs the checks in order, up to the first failure. */
static void round_step(struct wrapper *wrapper)
{
    struct health *health = &wrapper->health;
    const char *text = check_find(wrapper->args, &health->position);

    while (text != NULL) {
        if (!health->is_checking) {
            local_check_start(&health->check, &wrapper->child, wrapper->args, text,
                              health->environment);
        }
        health->is_checking = !local_check_poll(&health->check);
        if (health->is_checking) {
            health->due_ms = rk_boottime_ms() + POLL_MS;
            return;
        }
        if (health->check.failure[0] != '\0') {
            break;
        }
        health->position++;
        text = check_find(wrapper->args, &health->position);
    }
    round_end(wrapper, text == NULL);
}

static void port_step(struct wrapper *wrapper)
{
    struct health *health = &wrapper->health;
    const bool is_over = port_wait_is_over(&health->port, wrapper->child.cli);

    health->state = is_over ? HEALTH_PASSING : HEALTH_STARTING;
    health->due_ms = is_over ? UINT64_MAX : rk_boottime_ms() + PORT_WAIT_POLL_MS;
}

/* Also runs during requests, because silent nodes can block the event loop for longer than a check or a probe may take.
 * It must therefore leave the presence alone, whose update may be in flight. */
static void checks_advance(void *context)
{
    struct wrapper *wrapper = context;
    const struct health *health = &wrapper->health;

    if (!child_is_started(&wrapper->child)) {
        probe_server_set(health->server, true, UINT64_MAX);
        return;
    }
    if (rk_boottime_ms() >= health->due_ms) {
        if (health->port.until_ms != 0) {
            port_step(wrapper);
        } else {
            round_step(wrapper);
        }
    }
    probe_server_set(health->server, health->state != HEALTH_FAILING,
                     health->state == HEALTH_PASSING ? health->ready_ms : UINT64_MAX);
}

void health_suspend(struct wrapper *wrapper)
{
    client_set_ticker(NULL, NULL);
    probe_server_set(wrapper->health.server, true, UINT64_MAX);
    round_schedule(&wrapper->health, wrapper->health.due_ms);
    wrapper->presence.holds_report = false;
}

uint64_t health_step(struct wrapper *wrapper)
{
    const enum program_state state = wrapper->program.state;
    struct health *health = &wrapper->health;

    /* A program that is leaving stays ready, because that state lasts as long as an outage of the cluster. */
    if (!child_is_started(&wrapper->child) || state == PROGRAM_DRAINING ||
        state == PROGRAM_STOPPING) {
        health_suspend(wrapper);
        return UINT64_MAX;
    }
    program_follow(wrapper);
    checks_advance(wrapper);
    client_set_ticker(checks_advance, wrapper);
    if (health->failure[0] != '\0') {
        presence_set_failing(&wrapper->presence, health->failure);
        health->failure[0] = '\0';
    }
    wrapper->presence.awaits_checks = health->state != HEALTH_PASSING;
    wrapper->presence.holds_report = health->is_reload_unchecked;
    return health->due_ms;
}

enum instance_probes health_read(struct wrapper *wrapper)
{
    if (wrapper->health.state != HEALTH_PASSING) {
        return INSTANCE_PROBES_FAIL;
    }
    const enum instance_probes remote = instance_probes_read(&wrapper->presence.heartbeat.instance);
    return remote == INSTANCE_PROBES_PASS && wrapper->presence.holds_report
               ? INSTANCE_PROBES_UNKNOWN
               : remote;
}

void health_done(struct health *health)
{
    local_check_cancel(&health->check);
    environment_set(health, NULL);
    probe_server_close(health->server);
}
