/* raftkv env: runs a command with keys as its environment, and restarts or signals it when they change. */
#include <string.h>

#include "base/heap.h"
#include "base/limits.h"
#include "cli/kv/key_watch.h"
#include "cli/kv/variables.h"

struct env {
    const struct args *args;
    char prefix[RK_KEY_SIZE_MAX + 1];
    struct child child;
    struct key_watch keys;
    struct variables variables;
};

/* The prefix is a folder: `app` does not mean the keys of `apple`. False: it is too long. */
static bool prefix_take(struct env *env, const char *typed)
{
    const char *path = typed + strspn(typed, "/");
    const bool lacks_slash = path[0] != '\0' && path[strlen(path) - 1] != '/';
    const int size =
        snprintf(env->prefix, sizeof(env->prefix), "%s%s", path, lacks_slash ? "/" : "");

    env->variables.prefix_size = (size_t)size;
    return (size_t)size < sizeof(env->prefix);
}

static bool command_start(struct env *env)
{
    if (json_array_size(env->keys.entries) == 0) {
        fprintf(env->child.cli->err, "raftkv: env: there are no keys under \"%s\"\n", env->prefix);
    }
    (void)variables_take(&env->variables, env->keys.entries);
    env->child.command.environment = variables_environment(&env->variables);
    const bool is_started = child_start(&env->child);
    rk_heap_free(env->child.command.environment);
    env->child.command.environment = NULL;
    return is_started;
}

/* False: the command has ended, or was told to stop. */
static bool change_await(struct env *env)
{
    struct child *child = &env->child;
    bool has_changed = false;

    while (child->stop_signal == 0 && !child_has_ended(child)) {
        if (has_changed) {
            return true;
        }
        has_changed =
            key_watch_next(&env->keys) && variables_take(&env->variables, env->keys.entries);
        child_signals_pass(child);
    }
    return false;
}

/* Returns whether the command was told to end so that it can be started again. */
static bool changes_follow(struct env *env)
{
    while (!args_has(env->args, ARGS_ONCE) && change_await(env)) {
        const bool is_restart = env->args->signal == 0;
        fprintf(env->child.cli->err, "raftkv: env: the keys have changed; %s %s\n",
                is_restart ? "restarting" : "signalling", env->child.command.argv[0]);
        child_send(&env->child, is_restart ? SIGTERM : env->args->signal);
        if (is_restart) {
            return true;
        }
    }
    return false;
}

/* What has changed while the command shut down needs no second restart. False: a stop has come. */
static bool restart_prepare(struct env *env)
{
    if (env->child.stop_signal == 0) {
        key_watch_refresh(&env->keys);
    }
    while (child_signal_take(&env->child)) { /* there is nobody to pass it to */
    }
    return env->child.stop_signal == 0;
}

static int command_keep(struct env *env)
{
    while (command_start(env)) {
        const bool is_restart = changes_follow(env);
        const int status = child_wait(&env->child);
        if (!is_restart || !restart_prepare(env)) {
            return status;
        }
    }
    return CLI_REFUSED;
}

static enum cli_exit env_run(struct env *env)
{
    key_watch_init(&env->keys, &env->child, env->args, env->prefix);
    const int begun = key_watch_begin(&env->keys);
    const int status = begun == CLI_DONE ? command_keep(env) : begun;

    variables_done(&env->variables);
    key_watch_done(&env->keys);
    return child_close(&env->child, status);
}

enum cli_exit cmd_env(struct cli *cli, const struct args *args)
{
    const bool is_once = args_has(args, ARGS_ONCE);
    const struct guard_command command = {.what = "env",
                                          .argv = args_command(args, 2),
                                          .leftovers = is_once ? GUARD_LEAVE : GUARD_END};
    struct env env = {.args = args, .variables = {.err = cli->err, .args = args}};

    if (command.argv == NULL) {
        return cli_usage(cli, args);
    }
    if (!prefix_take(&env, args->words[1])) {
        fputs("raftkv: env: the prefix is too long\n", cli->err);
        return CLI_USAGE;
    }
    return child_open(&env.child, cli, args, command) ? env_run(&env) : CLI_REFUSED;
}
