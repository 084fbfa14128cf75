#include "cli/process/watch_handler.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/limits.h"

enum {
    NOT_EXECUTABLE = 126,
    NOT_FOUND = 127,
    /* Leaves room in the URL for a fully escaped name and the blocking parameters. */
    QUERY_SIZE_MAX = CLIENT_URL_SIZE_MAX - (3 * RK_KEY_SIZE_MAX) - 128,
};

/* A file in memory: a pipe would block on a command that does not read it. -1: none, which is said. */
static int input_open(const struct listing_watch *watch)
{
    const size_t size = watch->listing.size;
    const int input = memfd_create("raftkv-listing", MFD_CLOEXEC);

    if (input >= 0 && pwrite(input, watch->listing.data, size, 0) == (ssize_t)size &&
        pwrite(input, "\n", 1, (off_t)size) == 1) {
        return input;
    }
    fprintf(watch->child->cli->err, "raftkv: %s: cannot write the input of the command: %s\n",
            watch->child->command.what, strerror(errno));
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

static int handler_run(const struct listing_watch *watch)
{
    struct child *child = watch->child;

    index_export(watch->index);
    child->command.input = input_open(watch);
    if (child->command.input < 0) {
        return NOT_EXECUTABLE;
    }
    const bool is_started = child_start(child);
    (void)close(child->command.input);
    return is_started ? child_wait(child) : NOT_EXECUTABLE;
}

static void status_say(const struct child *child, int status)
{
    if (status != 0 && child->signal == 0) {
        fprintf(child->cli->err, "raftkv: %s: %s ended with status %d\n", child->command.what,
                child->command.argv[0], status);
    }
}

/* The instances without the fields that change while an instance stays the same. The output of a check
 * may differ in every run, which is no reason to reload a proxy. */
static json_t *instances_essence(const json_t *entries)
{
    json_t *instances = json_deep_copy(entries);

    for (size_t i = 0; i < json_array_size(instances); i++) {
        json_t *instance = json_array_get(instances, i);
        const json_t *checks = json_object_get(instance, "Checks");
        for (size_t j = 0; j < json_array_size(checks); j++) {
            (void)json_object_del(json_array_get(checks, j), "Output");
            (void)json_object_del(json_array_get(checks, j), "ModifyIndex");
        }
        (void)json_object_del(json_object_get(instance, "Node"), "ModifyIndex");
        (void)json_object_del(json_object_get(instance, "Service"), "ModifyIndex");
    }
    return instances;
}

/* Whether a changed listing needs a run. *handled is the essence of the instances of the last run. */
static bool needs_run(const struct listing_watch *watch, json_t **handled)
{
    if (!watch->source.is_of_service) {
        return true;
    }
    json_t *now = instances_essence(watch->entries);
    const bool differs = !json_equal(now, *handled);
    json_decref(*handled);
    *handled = now;
    return differs;
}

static int changes_follow(struct listing_watch *watch)
{
    struct child *child = watch->child;
    const int first = handler_run(watch);

    if (first == NOT_EXECUTABLE || first == NOT_FOUND) {
        return first;
    }
    status_say(child, first);
    json_t *handled = watch->source.is_of_service ? instances_essence(watch->entries) : NULL;
    watch->ends_at_denial = true;
    while (!watch->has_ended && child->signal == 0 && !child_signal_take(child)) {
        if (listing_watch_next(watch) && needs_run(watch, &handled)) {
            status_say(child, handler_run(watch));
        }
    }
    json_decref(handled);
    return watch->has_ended ? (int)cli_refused(child->cli, child->command.what, &watch->answer)
                            : child_signal_status(child);
}

static enum cli_exit watch_run(struct child *child, const struct args *args,
                               struct listing_source source)
{
    struct listing_watch watch;

    listing_watch_init(&watch, child, args, source);
    const int begun = listing_watch_begin(&watch);
    const int status = begun == CLI_DONE ? changes_follow(&watch) : begun;
    listing_watch_done(&watch);
    return child_close(child, status);
}

enum cli_exit watch_handler_run(struct cli *cli, const struct args *args,
                                struct listing_source source)
{
    const struct guard_command command = {.what =
                                              source.is_of_service ? "service watch" : "kv watch",
                                          .argv = args_command(args, 3),
                                          .leftovers = GUARD_LEAVE};
    struct child child;

    if (command.argv == NULL || (source.is_of_service && *source.name == '\0')) {
        return cli_usage(cli, args);
    }
    if (strlen(source.name) > RK_KEY_SIZE_MAX) {
        fprintf(cli->err, "raftkv: %s: the %s is too long\n", command.what,
                source.is_of_service ? "name" : "prefix");
        return CLI_USAGE;
    }
    if (source.is_of_service && strlen(source.query) > QUERY_SIZE_MAX) {
        fputs("raftkv: service watch: the tags are too long\n", cli->err);
        return CLI_USAGE;
    }
    return child_open(&child, cli, args, command) ? watch_run(&child, args, source) : CLI_REFUSED;
}
