/* raftkv app watch: follows the list of apps, and prints each event of a rollout or passes it to a command. */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/text/parse.h"
#include "cli/app/rollout_events.h"
#include "cli/backoff.h"
#include "cli/call.h"
#include "cli/first_read.h"
#include "cli/process/watch_handler.h"
#include "cli/readable.h"

enum {
    /* The cause of a wait is not replicated, so it wakes no blocking query and must be polled. */
    WAIT_MS = 5000,
    ANSWER_MS = 10 * 1000,
    TURN_MS = 250, /* between queries, because every health check in the cluster can wake them */
    RETRY_MS = 1000,
    ATTEMPTS_MAX = 5,
    BACKOFF_MAX_MS = 8000,
};

struct watch {
    struct child child;
    const struct args *args;
    const char *prefix;
    struct call call;
    json_t *apps;        /* by name; NULL before the first read */
    uint64_t index;      /* 0: the next read does not block */
    uint64_t checked_ms; /* when the leader was last asked about all waits */
    uint64_t denied_since_ms;
    bool is_failing;
};

static bool list_read(struct watch *watch)
{
    struct call *call = &watch->call;

    call_next(call, "GET", "/v1/apps", NULL);
    call->request.is_blocking = watch->index > 0;
    call->request.timeout_ms = ANSWER_MS + WAIT_MS;
    memcpy(call->request.interrupts, watch->child.interrupts, sizeof(call->request.interrupts));
    if (watch->index > 0) {
        url_number(&call->url, "index", watch->index);
        url_query(&call->url, "wait=");
        rk_duration_append(WAIT_MS, &call->url);
    }
    const bool is_read = call_send(call) && readable_require(call->cli, "", &call->response) &&
                         json_is_array(call_json(call));
    watch->index = is_read ? call->response.index : 0;
    return is_read;
}

/* Returns the events since the previous list. In the first list, only the rollouts that wait for a person are events. */
static json_t *list_compare(struct watch *watch)
{
    const bool checks_waits =
        watch->apps == NULL || rk_monotonic_ms() >= watch->checked_ms + WAIT_MS;
    json_t *events = json_array();
    json_t *apps = json_object();

    watch->checked_ms = checks_waits ? rk_monotonic_ms() : watch->checked_ms;
    for (size_t i = 0; i < json_array_size(watch->call.json); i++) {
        json_t *app = json_array_get(watch->call.json, i);
        const char *name = json_string_value(json_object_get(app, "Name"));
        if (name != NULL && strncmp(name, watch->prefix, strlen(watch->prefix)) == 0 &&
            client_rest(watch->child.interrupts, 0)) {
            rollout_events_find(watch->call.cli,
                                watch->apps != NULL ? json_object_get(watch->apps, name) : app, app,
                                checks_waits, events);
            (void)json_object_set(apps, name, app);
        }
    }
    json_decref(watch->apps);
    watch->apps = apps;
    return events;
}

/* Returns CLI_DONE, unless the command cannot be started. It gives up in the end, so that an event that the receiver
 * always rejects does not block the later ones. */
static int command_notify(struct watch *watch, const char *line)
{
    struct child *child = &watch->child;

    for (uint32_t attempt = 1; child->signal == 0 && !child_signal_take(child); attempt++) {
        const int status =
            watch_command_run(child, rk_bytes_of(line), watch->args->command_timeout_ms);
        if (status == WATCH_NOT_EXECUTABLE || status == WATCH_NOT_FOUND) {
            return status;
        }
        if (status == 0 || child->signal != 0) {
            break;
        }
        if (attempt == ATTEMPTS_MAX) {
            cli_note(child->cli, "%s failed %d times; dropping the event %s",
                     child->command.argv[0], ATTEMPTS_MAX, line);
            break;
        }
        cli_note(child->cli, "%s %s; retrying", child->command.argv[0],
                 status == WATCH_TIMED_OUT ? "timed out" : "failed");
        (void)client_rest(child->interrupts, backoff_ms(attempt + 1, BACKOFF_MAX_MS));
    }
    return CLI_DONE;
}

/* Frees `events`. */
static int events_deliver(struct watch *watch, json_t *events)
{
    const struct cli *cli = watch->child.cli;
    int status = CLI_DONE;

    for (size_t i = 0; status == CLI_DONE && i < json_array_size(events); i++) {
        char *line = json_dumps(json_array_get(events, i), JSON_COMPACT | JSON_ENSURE_ASCII);
        if (watch->child.command.argv != NULL) {
            status = command_notify(watch, line);
        } else if (fprintf(cli->out, "%s\n", line) < 0 || fflush(cli->out) != 0) {
            status = CLI_REFUSED;
        }
        free(line);
    }
    json_decref(events);
    return status;
}

static bool first_read(struct watch *watch)
{
    const uint64_t until_ms = first_read_begin(watch->args->timeout_ms);
    bool is_read = list_read(watch);

    while (!is_read && first_read_may_retry(until_ms, &watch->call.response) &&
           first_read_pause(until_ms, watch->child.interrupts)) {
        is_read = list_read(watch);
    }
    client_clear_deadline();
    return is_read;
}

/* Returns CLI_DONE if the watch goes on. An interrupted request is not an outage. */
static int list_follow(struct watch *watch)
{
    const struct cli *cli = watch->child.cli;
    const struct client_response *response = &watch->call.response;

    if (!client_rest(watch->child.interrupts, watch->index > 0 ? TURN_MS : jitter_ms(RETRY_MS))) {
        return CLI_DONE;
    }
    if (list_read(watch)) {
        if (watch->is_failing) {
            cli_note(cli, "the apps can be read again");
        }
        watch->is_failing = false;
        watch->denied_since_ms = 0;
        return events_deliver(watch, list_compare(watch));
    }
    if (response->is_denied && !response->lacks_right &&
        !credentials_may_be_rotating(&cli->credentials, &watch->denied_since_ms)) {
        return (int)call_refused(&watch->call);
    }
    if (!watch->is_failing && client_rest(watch->child.interrupts, 0)) {
        (void)cli_refused(cli, "app watch: cannot read the apps, retrying", response);
        watch->is_failing = true;
    }
    return CLI_DONE;
}

static int watch_run(struct watch *watch)
{
    struct child *child = &watch->child;

    if (!first_read(watch)) {
        return child_signal_take(child) ? child_signal_status(child)
                                        : (int)call_refused(&watch->call);
    }
    json_t *events = list_compare(watch);
    cli_note(child->cli, "watching %zu app%s", json_object_size(watch->apps),
             json_object_size(watch->apps) == 1 ? "" : "s");
    int status = events_deliver(watch, events);
    while (status == CLI_DONE && child->signal == 0 && !child_signal_take(child)) {
        status = list_follow(watch);
    }
    return status != CLI_DONE ? status : child_signal_status(child);
}

enum cli_exit cmd_app_watch(struct cli *cli, const struct args *args)
{
    const uint32_t words_before = args->words_count - args->words_behind;
    const struct supervisor_command command = {
        .what = cli->what, .argv = args_command(args, words_before), .leftovers = SUPERVISOR_LEAVE};
    struct watch watch = {.args = args, .prefix = words_before > 2 ? args->words[2] : ""};

    if (words_before < 2 || words_before > 3 ||
        (command.argv == NULL && args_has(args, ARGS_COMMAND_TIMEOUT, ARGS_KILL_TIMEOUT))) {
        return cli_usage(cli, args);
    }
    if (!child_open(&watch.child, cli, args, command)) {
        return CLI_REFUSED;
    }
    watch.call = call_begin(cli, "GET", "", NULL);
    const int status = watch_run(&watch);
    call_done(&watch.call);
    json_decref(watch.apps);
    return child_close(&watch.child, status);
}
