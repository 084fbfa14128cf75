/* raftkv env: runs a command with keys as its environment, and restarts or signals it when they change. */
#include <string.h>

#include "base/clock.h"
#include "base/heap.h"
#include "base/limits.h"
#include "cli/key_record.h"
#include "cli/kv/variables.h"
#include "cli/process/cache.h"
#include "cli/process/listing_watch.h"
#include "cli/process/validator.h"

static const struct cache_kind env_cache = {
    .what = "env",
    .magic = "RaftKVEnvCache",
    .source_field = "Prefix",
    .data_field = "Keys",
    .data_type = JSON_ARRAY,
    .data_noun = "keys",
    CACHE_FAILURES("env", "prefix"),
};

struct env {
    const struct args *args;
    char folders[RK_KEY_SIZE_MAX + 1];        /* the prefixes, each with its NUL */
    char source[RK_KEY_SIZE_MAX + 1];         /* the same, separated by spaces */
    const char *prefixes[ARGS_WORDS_MAX + 1]; /* in `folders`; ends with NULL */
    const char *listed[ARGS_WORDS_MAX + 1];   /* those that are not inside another */
    struct child child;
    struct listing_watch keys;
    struct variables latest;   /* from the last listing, valid or not */
    struct variables accepted; /* the variables that the command is started with */
    struct cache cache;        /* path is NULL without --cache */
};

static bool settings_validate(struct env *env)
{
    if (env->args->validate == NULL) {
        return true;
    }
    char **environment = variables_environment(&env->latest);
    const bool is_valid = validator_run(&env->child, env->args, environment);
    rk_heap_free((void *)environment);
    return is_valid;
}

/* There is no listing if the keys came from the cache. */
static void keys_cache(struct env *env)
{
    if (env->cache.path != NULL && env->keys.listing.size > 0) {
        cache_save(&env->cache, rk_buf_bytes(&env->keys.listing), env->keys.cluster);
    }
}

/* After a restore, the same settings come from another cluster. The cache must name that cluster, or else a
 * deletion there would look like a missing restore at the next start. */
static void cache_follow_cluster(struct env *env)
{
    if (strcmp(env->cache.cluster, env->keys.cluster) != 0 && env->keys.changes == 0 &&
        json_equal(env->latest.by_name, env->accepted.by_name)) {
        keys_cache(env);
    }
}

/* Makes the latest variables those of the command, if they pass validation. */
static bool settings_accept(struct env *env)
{
    const bool is_empty = json_array_size(listing_watch_entries(&env->keys)) == 0;
    const bool lacks_keys =
        !args_has(env->args, ARGS_NO_REQUIRE_KEYS) && json_object_size(env->latest.by_name) == 0;

    if (lacks_keys) {
        cli_note(env->child.cli,
                 "there are no %skeys under \"%s\"; to run the command without any, pass "
                 "--no-require-keys",
                 is_empty ? "" : "usable ", env->source);
    }
    if (lacks_keys || !settings_validate(env)) {
        return false;
    }
    json_decref(env->accepted.by_name);
    env->accepted.by_name = json_incref(env->latest.by_name);
    keys_cache(env);
    return true;
}

/* Whether the keys yield variables that are neither in use nor were just rejected. */
static bool settings_are_new(struct env *env)
{
    return variables_take(&env->latest, listing_watch_entries(&env->keys)) &&
           !json_equal(env->latest.by_name, env->accepted.by_name);
}

static bool command_start(struct env *env)
{
    env->child.command.environment = variables_environment(&env->accepted);
    const bool is_started = child_start(&env->child);
    rk_heap_free(env->child.command.environment);
    env->child.command.environment = NULL;
    return is_started;
}

/* Passes pending signals on. Returns false if the command has ended, or was told to stop. */
static bool command_continues(struct env *env)
{
    child_signals_pass(&env->child);
    return env->child.stop_signal == 0 && !child_has_ended(&env->child);
}

/* Waits for a random part of the splay time and then rereads the keys. A copy whose turn comes after a bad change
 * was reverted is thus never restarted. Returns whether the settings are still new. */
static bool splay_wait(struct env *env)
{
    if (env->args->splay_ms == 0) {
        return true;
    }
    const uint64_t until_ms = rk_boottime_ms() + (rk_random_u64() % env->args->splay_ms);
    for (uint64_t now_ms = rk_boottime_ms(); now_ms < until_ms && command_continues(env);
         now_ms = rk_boottime_ms()) {
        (void)client_rest(env->child.interrupts, until_ms - now_ms);
    }
    if (command_continues(env)) {
        listing_watch_refresh(&env->keys);
    }
    while (command_continues(env) && env->keys.changes > 0) { /* debounce a further change */
        (void)listing_watch_next(&env->keys);
    }
    (void)variables_take(&env->latest, listing_watch_entries(&env->keys));
    return command_continues(env) && !json_equal(env->latest.by_name, env->accepted.by_name);
}

/* Returns when new settings were accepted. False: the command has ended, or was told to stop. */
static bool change_await(struct env *env)
{
    while (command_continues(env)) {
        cache_follow_cluster(env);
        if (!listing_watch_next(&env->keys) || !settings_are_new(env) || !splay_wait(env)) {
            continue;
        }
        if (settings_accept(env)) {
            return command_continues(env);
        }
        if (command_continues(env)) {
            cli_note(
                env->child.cli,
                "the settings at index %llu were rejected; %s keeps running with the previous ones",
                (unsigned long long)env->keys.index, env->child.command.argv[0]);
        }
    }
    return false;
}

/* Handles key changes. Returns true if the command was sent SIGTERM for a restart. */
static bool changes_follow(struct env *env)
{
    while (!args_has(env->args, ARGS_ONCE) && change_await(env)) {
        const bool is_restart = env->args->signal == 0;
        cli_note(env->child.cli, "the keys have changed; %s %s",
                 is_restart ? "restarting" : "signalling", env->child.command.argv[0]);
        child_send(&env->child, is_restart ? SIGTERM : env->args->signal);
        if (is_restart) {
            return true;
        }
    }
    return false;
}

/* Picks up changes made while the command shut down, to avoid a second restart, unless they must wait for
 * validation or a splay. Returns false if a stop signal has arrived. */
static bool restart_prepare(struct env *env)
{
    if (env->child.stop_signal == 0 && !args_has(env->args, ARGS_VALIDATE) &&
        env->args->splay_ms == 0) {
        listing_watch_refresh(&env->keys);
        if (settings_are_new(env)) {
            (void)settings_accept(env);
        }
    }
    while (child_signal_take(&env->child)) { /* no child to forward signals to */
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

/* Reads the keys. The cache replaces them only during an outage, or if a different cluster has none of its keys.
 * Returns CLI_DONE, or the status to exit with. */
static int keys_begin(struct env *env)
{
    const int status = listing_watch_begin(&env->keys);

    if (env->cache.path == NULL || (status != CLI_DONE && status != CLI_REFUSED)) {
        return status;
    }
    json_t *cached = cache_load(&env->cache);
    const bool is_outage = status == CLI_REFUSED && listing_watch_is_outage(&env->keys);
    const bool uses_cache =
        cached != NULL &&
        (is_outage || listing_watch_is_foreign(&env->keys, cached, env->cache.cluster));
    if (uses_cache) {
        listing_watch_assume(&env->keys, cached, env->cache.cluster);
    }
    if (uses_cache || is_outage) {
        cache_report(&env->cache);
    }
    json_decref(cached);
    return uses_cache ? CLI_DONE : status;
}

static int first_settings_run(struct env *env)
{
    (void)variables_take(&env->latest, listing_watch_entries(&env->keys));
    if (settings_accept(env)) {
        return command_keep(env);
    }
    if (env->child.stop_signal != 0) {
        return child_signal_status(&env->child);
    }
    return (int)cli_fail(env->child.cli, CLI_REFUSED,
                         "the settings were rejected; %s was not started",
                         env->child.command.argv[0]);
}

static enum cli_exit env_run(struct env *env)
{
    listing_watch_init(
        &env->keys, &env->child, env->args,
        (struct listing_source){.name = env->listed[0],
                                .others = env->listed[1] != NULL ? env->listed + 1 : NULL});
    const int begun = keys_begin(env);
    const int status = begun == CLI_DONE ? first_settings_run(env) : begun;

    variables_done(&env->latest);
    variables_done(&env->accepted);
    listing_watch_done(&env->keys);
    return child_close(&env->child, status);
}

/* Of equal prefixes, only the first is listed. */
static bool is_inside_another(const char *const *prefixes, const char *const *prefix)
{
    for (const char *const *other = prefixes; *other != NULL; other++) {
        if (rk_bytes_has_prefix(rk_bytes_of(*prefix), rk_bytes_of(*other)) &&
            (other < prefix || strlen(*other) < strlen(*prefix))) {
            return true;
        }
    }
    return false;
}

static bool prefixes_read(struct env *env, const struct cli *cli, uint32_t count)
{
    char folder[RK_KEY_SIZE_MAX + 1];
    size_t size = 0;

    for (uint32_t i = 0; i < count; i++) {
        if (!listing_prefix_check(cli, env->args, env->args->words[1 + i])) {
            return false;
        }
        if (!key_folder_prefix(env->args->words[1 + i], folder) ||
            size + strlen(folder) > RK_KEY_SIZE_MAX) {
            cli_note(cli, "the %s too long", count == 1 ? "prefix is" : "prefixes are");
            return false;
        }
        const size_t folder_size = strlen(folder) + 1;
        env->prefixes[i] = memcpy(env->folders + size, folder, folder_size);
        memcpy(env->source + size, folder, folder_size);
        size += folder_size;
        env->source[size - 1] = i + 1 < count ? ' ' : '\0';
    }
    for (uint32_t i = 0, listed_count = 0; i < count; i++) {
        if (!is_inside_another(env->prefixes, &env->prefixes[i])) {
            env->listed[listed_count++] = env->prefixes[i];
        }
    }
    return true;
}

enum cli_exit cmd_env(struct cli *cli, const struct args *args)
{
    const bool is_once = args_has(args, ARGS_ONCE);
    const uint32_t words_before = args->words_count - args->words_behind;
    const struct supervisor_command command = {.what = "env",
                                               .argv = args_command(args, words_before),
                                               .leftovers =
                                                   is_once ? SUPERVISOR_LEAVE : SUPERVISOR_END};
    struct env env = {
        .args = args,
        .latest = {.err = cli->err, .args = args, .prefixes = env.prefixes},
        .accepted = {.args = args},
        .cache = {.kind = &env_cache, .err = cli->err, .path = args->cache, .source = env.source}};

    if (command.argv == NULL || words_before < 2) {
        return cli_usage(cli, args);
    }
    if (args_has(args, ARGS_VALIDATE_TIMEOUT) && args->validate == NULL) {
        return cli_fail(cli, CLI_USAGE, "--validate-timeout requires --validate");
    }
    if (!prefixes_read(&env, cli, words_before - 1)) {
        return CLI_USAGE;
    }
    return child_open(&env.child, cli, args, command) ? env_run(&env) : CLI_REFUSED;
}
