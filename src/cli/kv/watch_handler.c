#include "cli/kv/watch_handler.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/limits.h"
#include "cli/kv/key_watch.h"

enum { NOT_EXECUTABLE = 126, NOT_FOUND = 127 };

/* A file in memory: a pipe would block on a command that does not read it. -1: none, which is said. */
static int input_open(const struct key_watch *keys)
{
    const size_t size = keys->listing.size;
    const int input = memfd_create("raftkv-keys", MFD_CLOEXEC);

    if (input >= 0 && pwrite(input, keys->listing.data, size, 0) == (ssize_t)size &&
        pwrite(input, "\n", 1, (off_t)size) == 1) {
        return input;
    }
    fprintf(keys->child->cli->err, "raftkv: kv watch: cannot pass the keys to the command: %s\n",
            strerror(errno));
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

static int handler_run(const struct key_watch *keys)
{
    struct child *child = keys->child;

    index_export(keys->index);
    child->command.input = input_open(keys);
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
        fprintf(child->cli->err, "raftkv: kv watch: %s ended with status %d\n",
                child->command.argv[0], status);
    }
}

static int changes_follow(struct key_watch *keys)
{
    struct child *child = keys->child;
    const int first = handler_run(keys);

    if (first == NOT_EXECUTABLE || first == NOT_FOUND) {
        return first;
    }
    status_say(child, first);
    keys->ends_at_denial = true;
    while (child->signal == 0 && !child_signal_take(child)) {
        if (key_watch_next(keys)) {
            status_say(child, handler_run(keys));
        } else if (keys->has_ended) {
            return (int)cli_refused(child->cli, "kv watch", &keys->answer);
        }
    }
    return child_signal_status(child);
}

static enum cli_exit keys_watch(struct child *child, const struct args *args)
{
    struct key_watch keys;

    key_watch_init(&keys, child, args, args->words[2]);
    const int begun = key_watch_begin(&keys);
    const int status = begun == CLI_DONE ? changes_follow(&keys) : begun;
    key_watch_done(&keys);
    return child_close(child, status);
}

enum cli_exit watch_handler_run(struct cli *cli, const struct args *args)
{
    const struct guard_command command = {
        .what = "kv watch", .argv = args_command(args, 3), .leftovers = GUARD_LEAVE};
    struct child child;

    if (command.argv == NULL) {
        return cli_usage(cli, args);
    }
    if (strlen(args->words[2]) > RK_KEY_SIZE_MAX) {
        fputs("raftkv: kv watch: the prefix is too long\n", cli->err);
        return CLI_USAGE;
    }
    return child_open(&child, cli, args, command) ? keys_watch(&child, args) : CLI_REFUSED;
}
