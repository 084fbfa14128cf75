#include "cli/process/watch_handler.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/equal.h"
#include "base/limits.h"
#include "base/min.h"
#include "base/text/json_read.h"
#include "base/text/slice.h"

enum {
    BACKOFF_MIN_MS = 1000,
    BACKOFF_MAX_MS = 30 * 1000,
    /* Leaves room in the URL for a fully escaped name and the blocking parameters. */
    QUERY_SIZE_MAX = CLIENT_URL_SIZE_MAX - (3 * RK_KEY_SIZE_MAX) - 128,
};

struct handler {
    struct listing_watch *watch;
    uint64_t timeout_ms;   /* timeout of one run; 0: none */
    struct rk_buf handled; /* essence_take() of the last run's listing */
    uint64_t backoff_ms;   /* 0: the last run succeeded */
    uint64_t retry_ms;     /* when a failed run is repeated; UINT64_MAX: never */
};

/* Uses a memfd, as a pipe would block if the command did not read it. Reports errors and returns -1. */
static int input_open(const struct child *child, struct rk_bytes text)
{
    const size_t size = text.size;
    const int input = memfd_create("raftkv-listing", MFD_CLOEXEC);

    if (input >= 0 && pwrite(input, text.data, size, 0) == (ssize_t)size &&
        pwrite(input, "\n", 1, (off_t)size) == 1) {
        return input;
    }
    cli_note(child->cli, "cannot write the input of the command: %s", strerror(errno));
    if (input >= 0) {
        (void)close(input);
    }
    return -1;
}

static void index_export(uint64_t index)
{
    char text[RK_U64_DIGITS_MAX + 1] = "";

    (void)rk_u64_write(index, text);
    (void)setenv("RAFTKV_INDEX", text, 1);
}

/* Appends the fields of a node, a service or a check that stay the same while the instance does. The output of a check
 * may differ in every run, which is no reason to reload a proxy. */
static void stable_append(const struct rk_json_value *object, bool is_check, struct rk_buf *ret)
{
    struct rk_json_value value;
    struct rk_json_walk walk;
    struct rk_bytes name;

    if (object->kind != RK_JSON_OBJECT) {
        rk_buf_append(ret, object->text.data, object->text.size);
        return;
    }
    for (rk_json_walk_begin(&walk, object); rk_json_walk_member(&walk, &name, &value);) {
        if (!rk_bytes_equal(name, rk_bytes_of("\"ModifyIndex\"")) &&
            !(is_check && rk_bytes_equal(name, rk_bytes_of("\"Output\"")))) {
            rk_buf_append(ret, name.data, (size_t)(value.text.data - name.data) + value.text.size);
        }
    }
    rk_buf_append_byte(ret, '}');
}

static void instance_append(const struct rk_json_value *instance, struct rk_buf *ret)
{
    struct rk_json_value value;
    struct rk_json_walk parts;
    struct rk_json_walk checks;
    struct rk_bytes name;

    for (rk_json_walk_begin(&parts, instance); rk_json_walk_member(&parts, &name, &value);) {
        rk_buf_append(ret, name.data, name.size);
        if (value.kind != RK_JSON_ARRAY) {
            stable_append(&value, false, ret);
            continue;
        }
        for (rk_json_walk_begin(&checks, &value); rk_json_walk_element(&checks, &value);) {
            stable_append(&value, true, ret);
        }
    }
}

/* Initializes `ret` with a text that changes only if the instances of a service do. */
static void essence_take(const struct listing_watch *watch, struct rk_buf *ret)
{
    struct rk_json_value value = {.kind = RK_JSON_ARRAY};
    struct rk_json_walk walk;

    rk_buf_init(ret, watch->listing.size);
    if (!watch->source.is_of_service) {
        return;
    }
    value.text = text_trim(rk_buf_bytes(&watch->listing));
    for (rk_json_walk_begin(&walk, &value); rk_json_walk_element(&walk, &value);) {
        if (value.kind == RK_JSON_OBJECT) {
            instance_append(&value, ret);
        }
    }
}

int watch_command_run(struct child *child, struct rk_bytes input, uint64_t timeout_ms)
{
    child->command.input = input_open(child, input);
    if (child->command.input < 0) {
        return WATCH_NOT_EXECUTABLE;
    }
    const bool is_started = child_start(child);
    (void)close(child->command.input);
    if (!is_started) {
        return WATCH_NOT_EXECUTABLE;
    }
    /* After SIGTERM, --kill-timeout applies instead of --command-timeout. */
    if (timeout_ms == 0 || child_wait_until(child, rk_boottime_ms() + timeout_ms) ||
        child->stop_signal == SIGTERM) {
        return child_wait(child);
    }
    child_send(child, SIGTERM);
    (void)child_wait(child);
    return WATCH_TIMED_OUT;
}

static int command_run(const struct handler *handler)
{
    index_export(handler->watch->index);
    return watch_command_run(handler->watch->child, rk_buf_bytes(&handler->watch->listing),
                             handler->timeout_ms);
}

/* Records the outcome of a run, and schedules a retry if it failed. */
static void run_record(struct handler *handler, int status)
{
    const struct listing_watch *watch = handler->watch;
    const struct child *child = watch->child;
    char outcome[32] = "timed out";

    rk_buf_done(&handler->handled);
    essence_take(watch, &handler->handled);
    if (status == 0 || child->signal != 0) {
        handler->backoff_ms = 0;
        handler->retry_ms = UINT64_MAX;
        return;
    }
    handler->backoff_ms = handler->backoff_ms == 0
                              ? BACKOFF_MIN_MS
                              : rk_min_u64(2 * handler->backoff_ms, BACKOFF_MAX_MS);
    handler->retry_ms = rk_boottime_ms() + handler->backoff_ms;
    if (status != WATCH_TIMED_OUT) {
        (void)snprintf(outcome, sizeof(outcome), "ended with status %d", status);
    }
    cli_note(child->cli, "%s %s; retrying in %llus", child->command.argv[0], outcome,
             (unsigned long long)(handler->backoff_ms / 1000));
}

/* Whether a changed listing needs a run. */
static bool needs_run(const struct handler *handler)
{
    if (!handler->watch->source.is_of_service) {
        return true;
    }
    struct rk_buf now;
    essence_take(handler->watch, &now);
    const bool differs = !rk_bytes_equal(rk_buf_bytes(&now), rk_buf_bytes(&handler->handled));
    rk_buf_done(&now);
    return differs;
}

/* Waits for a while. Returns whether the command must run. A retry does not cut a debounce short, but it does
 * happen during an outage: the last listing is still newer than what the command last handled. */
static bool run_await(const struct handler *handler)
{
    struct listing_watch *watch = handler->watch;
    const uint64_t now_ms = rk_boottime_ms();
    const uint64_t wait_ms = handler->retry_ms > now_ms ? handler->retry_ms - now_ms : 0;

    if (listing_watch_next_within(watch, wait_ms) && needs_run(handler)) {
        return true;
    }
    return rk_boottime_ms() >= handler->retry_ms && (watch->changes == 0 || watch->is_failing) &&
           !watch->has_ended && client_rest(watch->child->interrupts, 0);
}

static int changes_follow(struct listing_watch *watch, const struct args *args)
{
    struct child *child = watch->child;
    struct handler handler = {.watch = watch, .timeout_ms = args->command_timeout_ms};
    const int first = command_run(&handler);

    if (first == WATCH_NOT_EXECUTABLE || first == WATCH_NOT_FOUND) {
        return first;
    }
    run_record(&handler, first);
    watch->ends_at_denial = true;
    while (!watch->has_ended && child->signal == 0 && !child_signal_take(child)) {
        if (run_await(&handler)) {
            run_record(&handler, command_run(&handler));
        }
    }
    rk_buf_done(&handler.handled);
    return watch->has_ended ? (int)cli_refused(child->cli, child->command.what, &watch->answer)
                            : child_signal_status(child);
}

static enum cli_exit watch_run(struct child *child, const struct args *args,
                               struct listing_source source)
{
    struct listing_watch watch;

    listing_watch_init(&watch, child, args, source);
    const int begun = listing_watch_begin(&watch);
    const int status = begun == CLI_DONE ? changes_follow(&watch, args) : begun;
    listing_watch_done(&watch);
    return child_close(child, status);
}

enum cli_exit watch_handler_run(struct cli *cli, const struct args *args,
                                struct listing_source source)
{
    const struct supervisor_command command = {.what = source.is_of_service ? "service watch"
                                                                            : "kv watch",
                                               .argv = args_command(args, 3),
                                               .leftovers = SUPERVISOR_LEAVE};
    struct child child;

    if (command.argv == NULL || (source.is_of_service && *source.name == '\0')) {
        return cli_usage(cli, args);
    }
    if (!source.is_of_service && !listing_prefix_check(cli, args, source.name)) {
        return CLI_USAGE;
    }
    if (strlen(source.name) > RK_KEY_SIZE_MAX) {
        return cli_fail(cli, CLI_USAGE, "the %s is too long",
                        source.is_of_service ? "name" : "prefix");
    }
    if (source.is_of_service && strlen(source.query) > QUERY_SIZE_MAX) {
        fputs("raftkv: service watch: the tags are too long\n", cli->err);
        return CLI_USAGE;
    }
    return child_open(&child, cli, args, command) ? watch_run(&child, args, source) : CLI_REFUSED;
}
