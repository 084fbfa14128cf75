/* raftkv app run: runs a program as an instance of an app. This file has the startup, the event loop and the shutdown. */
#include <errno.h>
#include <string.h>

#include "base/clock.h"
#include "base/min.h"
#include "cli/app/run/wrapper.h"
#include "cli/process/validator.h"
#include "statemachine/apps/apps.h"

enum { VALIDATOR_POLL_MS = 20 };

static const char predecessor_exited[] = "the instance's previous process exited";

static void turn(struct wrapper *wrapper)
{
    struct presence *presence = &wrapper->presence;
    struct feed *feed = &wrapper->feed;

    presence_set_service(presence, feed->offered.service);
    if (presence->heartbeat.instance.is_replaced) { /* possibly by a worker in another container */
        worker_claim(&wrapper->worker, &presence->heartbeat.instance, &feed->offered);
    }
    if (feed->may_lack_report) {
        feed->may_lack_report = false;
        presence_refresh(presence);
    }
    uint64_t due_ms = UINT64_MAX;
    if (!reload_step(wrapper)) {
        due_ms = outage_step(wrapper);
        due_ms = rk_min_u64(due_ms, offer_step(wrapper));
        due_ms = rk_min_u64(due_ms, program_step(wrapper));
    }
    due_ms = rk_min_u64(due_ms, health_step(wrapper));
    scraper_follow(presence->scraper,
                   child_is_started(&wrapper->child) ? wrapper->program.applied_ms : 0);
    due_ms = rk_min_u64(due_ms, presence_step(presence));
    /* An instance that cannot report gets no turn, and a program that keeps crashing has nothing to lose. */
    feed->skips_turn = wrapper->program.state == PROGRAM_DOWN && wrapper->program.early_exits > 2;
    if (version_exists(&wrapper->offer.validating) || wrapper->reload.is_running) {
        (void)client_rest(wrapper->child.interrupts, VALIDATOR_POLL_MS);
    } else if (due_ms != 0) {
        presence_wait(presence, due_ms);
    }
}

/* Deregisters first, to stop new traffic. The instance never turns critical, so a rollout does not count a failure. */
static int shut_down(struct wrapper *wrapper)
{
    struct child *child = &wrapper->child;
    int status = child_signal_status(child);

    /* A node that hangs must not use up the time that the program has to stop. */
    wrapper->presence.heartbeat.instance.call.request.handshake_ms = 0;
    health_suspend(wrapper);
    scraper_follow(wrapper->presence.scraper, 0);
    worker_release(&wrapper->worker); /* a successor may start before the program has exited */
    if (child_is_started(child)) {
        (void)instance_deregister(&wrapper->presence.heartbeat.instance);
        child_stop(child, wrapper->args);
        status = child_wait(child);
    }
    heartbeat_end(&wrapper->presence.heartbeat);
    return status;
}

/* If the instance is assigned a candidate before its first report, an earlier process died with that candidate. An
 * orderly shutdown would have removed the assignment. */
static void predecessor_judge(struct wrapper *wrapper)
{
    const struct instance *instance = &wrapper->presence.heartbeat.instance;

    if (instance->is_registered) {
        feed_wait(&wrapper->feed, instance, 0);
    }
    if (wrapper->feed.offered.is_candidate) {
        offer_reject(wrapper, &wrapper->feed.offered, "exited", predecessor_exited);
    }
}

static int supervise(struct wrapper *wrapper)
{
    struct heartbeat *heartbeat = &wrapper->presence.heartbeat;

    predecessor_judge(wrapper);
    presence_begin(&wrapper->presence);
    while (child_continues(&wrapper->child)) {
        program_reap(wrapper);
        if (wrapper->child.stop_signal != 0) {
            break;
        }
        if (wrapper->program.state == PROGRAM_ENDED) {
            health_suspend(wrapper);
            fallback_save(wrapper);
            /* The instance stays listed, because a deregistration would hide the crash from a rollout. */
            presence_flush(&wrapper->presence);
            if (!heartbeat->instance.has_owned) {
                heartbeat_end(heartbeat);
            }
            return wrapper->program.status;
        }
        turn(wrapper);
    }
    return shut_down(wrapper);
}

static int register_and_supervise(struct wrapper *wrapper)
{
    struct heartbeat *heartbeat = &wrapper->presence.heartbeat;
    const char *service = wrapper->feed.offered.service;
    int status = CLI_USAGE;

    memcpy(wrapper->presence.service, service, sizeof(wrapper->presence.service));
    if (instance_init(&heartbeat->instance, wrapper->child.cli, wrapper->args, service)) {
        presence_init(&wrapper->presence, &wrapper->feed);
        worker_claim(&wrapper->worker, &heartbeat->instance, &wrapper->feed.offered);
        if (!heartbeat->outlasts_refusal) { /* a start from the cache has waited already */
            presence_await_admission(&wrapper->presence);
        }
        status = heartbeat_begin(heartbeat, &wrapper->child);
    }
    if (status == CLI_DONE) {
        status = supervise(wrapper);
        offer_cancel(wrapper);
        reload_cancel(wrapper);
    } else {
        heartbeat_end(heartbeat);
    }
    instance_done(&heartbeat->instance);
    worker_release(&wrapper->worker);
    return status;
}

bool first_version_try(struct wrapper *wrapper, const struct version *version)
{
    struct delivery *delivery = &wrapper->delivery;

    if (!delivery_stage(delivery, version)) {
        offer_reject(wrapper, version, "error", delivery->failure);
    } else if (wrapper->args->validate == NULL ||
               validator_run(&wrapper->child, wrapper->args, delivery->environment)) {
        version_copy(&wrapper->current, version);
    } else if (wrapper->child.stop_signal == 0) {
        offer_reject(wrapper, version, "invalid", "the validation command failed");
    }
    delivery_unstage(delivery);
    return version_exists(&wrapper->current);
}

/* Something else replaces the cluster's offer only during an outage, or if a different cluster responds. */
static int first_offer_read(struct wrapper *wrapper)
{
    const int status = feed_begin(&wrapper->feed);

    if (wrapper->cache.path != NULL) {
        fallback_load(wrapper);
    }
    if (status != CLI_REFUSED || !feed_is_cut_off(&wrapper->feed, wrapper->worked.cluster)) {
        return status;
    }
    /* A new cluster does not know the token yet. */
    wrapper->presence.heartbeat.outlasts_refusal = true;
    const bool has_offer = outage_start(wrapper);
    if (child_signal_take(&wrapper->child)) {
        return child_signal_status(&wrapper->child);
    }
    return has_offer ? CLI_DONE : status;
}

static void cached_version_try(struct wrapper *wrapper, const struct version *version)
{
    if (!version_exists(&wrapper->current) && wrapper->child.stop_signal == 0 &&
        version_exists(version) && !version_is(version, &wrapper->feed.offered)) {
        cache_report(&wrapper->cache);
        (void)first_version_try(wrapper, version);
    }
}

static void older_version_try(struct wrapper *wrapper)
{
    struct version older = {.document = NULL};

    if (!version_exists(&wrapper->current) && wrapper->child.stop_signal == 0 &&
        outage_find_older(wrapper, &older)) {
        (void)first_version_try(wrapper, &older);
    }
    version_clear(&older);
}

int first_version_choose(struct wrapper *wrapper)
{
    const struct child *child = &wrapper->child;
    const struct version *offered = &wrapper->feed.offered;

    if (strcmp(wrapper->retry.id, offered->id) == 0) {
        cached_version_try(wrapper, &wrapper->started);
    }
    if (version_exists(&wrapper->current)) {
        offer_reject(wrapper, offered, "exited", predecessor_exited);
    } else if (wrapper->child.stop_signal == 0 && !first_version_try(wrapper, offered)) {
        cached_version_try(wrapper, &wrapper->worked);
        if (!version_is(&wrapper->started, &wrapper->worked)) {
            cached_version_try(wrapper, &wrapper->started);
        }
        older_version_try(wrapper);
    }
    if (child->stop_signal != 0) {
        return child_signal_status(child);
    }
    if (!version_exists(&wrapper->current)) {
        return (int)cli_fail(child->cli, CLI_REFUSED, "%s was not started", child->command.argv[0]);
    }
    return CLI_DONE;
}

static bool probes_open(struct wrapper *wrapper)
{
    const struct rk_ip_port *address = &wrapper->args->probe_listen;

    if (!args_has(wrapper->args, ARGS_PROBE_LISTEN)) {
        return true;
    }
    wrapper->health.server = probe_server_open(address);
    if (wrapper->health.server == NULL) {
        cli_note(wrapper->child.cli, "--probe-listen: cannot listen on port %u: %s",
                 (unsigned)address->port, strerror(errno));
    }
    return wrapper->health.server != NULL;
}

static int app_run(struct wrapper *wrapper)
{
    int status = probes_open(wrapper) ? first_offer_read(wrapper) : CLI_REFUSED;

    if (status != CLI_DONE) {
        return status;
    }
    if (args_has(wrapper->args, ARGS_JOB)) {
        return job_run(wrapper);
    }
    status = first_version_choose(wrapper);
    return status == CLI_DONE ? register_and_supervise(wrapper) : status;
}

/* Returns an error message, or NULL. */
static const char *args_fault(const struct args *args)
{
    if (!sm_app_name_is_valid(rk_bytes_of(args->words[2]))) {
        return "an app's name has up to 128 letters, digits, '-', '_' and '.', in segments "
               "separated by '/'";
    }
    if (args_has(args, ARGS_JOB) &&
        (args->port != 0 || args->id != NULL || args->checks.count > 0 || args->signal != 0)) {
        return "a job runs once and serves nothing, so --job excludes a port, --id, --check and "
               "--signal";
    }
    if (args_has(args, ARGS_JOB) &&
        (args_has(args, ARGS_PROBE_LISTEN) || args_has(args, ARGS_DRAIN))) {
        return "a job serves nothing, so --job excludes --probe-listen and --drain";
    }
    if (args_has(args, ARGS_PROBE_LISTEN) && args->probe_listen.port == args->port) {
        return "--probe-listen and --port must be different ports";
    }
    if (args_has(args, ARGS_VALIDATE_TIMEOUT) && args->validate == NULL &&
        args->reload_command == NULL) {
        return "--validate-timeout requires --validate or --reload-command";
    }
    if (args->env_separator != NULL && delivery_format(args) != APP_FORMAT_ENV) {
        return "--env-separator applies only to variables and to the env format";
    }
    if (args->app_file != NULL && args->cache != NULL && strcmp(args->cache, args->app_file) == 0) {
        return "--file and --cache must be different files";
    }
    if (args->signal != 0 && !file_set_is_requested(args)) {
        return "--signal requires --file or --write, because the variables of a running program "
               "cannot change";
    }
    if (args->reload_command != NULL && !file_set_is_requested(args)) {
        return "--reload-command requires --file or --write";
    }
    if (args_has(args, ARGS_RESTART_CANARY) && args->signal == 0 && args->reload_command == NULL) {
        return "--restart-canary requires --signal or --reload-command, because every instance "
               "is restarted without them";
    }
    if (args_has(args, ARGS_APP_FORMAT) && args->app_file == NULL) {
        return "--format requires --file";
    }
    return file_set_args_fault(args);
}

/* Checks the flags of the instance before the first request, which supplies the real name of the service. */
static bool instance_args_are_valid(const struct cli *cli, const struct args *args)
{
    struct instance trial;
    const bool is_valid = instance_init(&trial, cli, args, "app");

    instance_done(&trial);
    return is_valid;
}

enum cli_exit cmd_app_run(struct cli *cli, const struct args *args)
{
    const struct supervisor_command command = {
        .what = "app run", .argv = args_command(args, 3), .leftovers = SUPERVISOR_END};
    struct wrapper wrapper = {.args = args,
                              .cache = {.kind = &version_cache_kind,
                                        .err = cli->err,
                                        .path = args->cache,
                                        .source = args->words[2]}};

    if (command.argv == NULL) {
        return cli_usage(cli, args);
    }
    const char *fault = args_fault(args);
    if (fault != NULL) {
        return cli_fail(cli, CLI_USAGE, "%s", fault);
    }
    supervisor_hide_later_sockets();
    if (!instance_args_are_valid(cli, args) ||
        !scraper_open(args, cli->err, &wrapper.presence.scraper)) {
        return CLI_USAGE;
    }
    if (((args->signal != 0 && args->signal != SIGTERM) || args->reload_command != NULL) &&
        args->validate == NULL) {
        cli_note(cli,
                 "warning: %s without --validate cannot detect settings that the program refuses "
                 "to reload",
                 args->signal != 0 ? "--signal" : "--reload-command");
    }
    if (!child_open(&wrapper.child, cli, args, command)) {
        scraper_close(wrapper.presence.scraper);
        return CLI_REFUSED;
    }
    delivery_init(&wrapper.delivery, args);
    feed_init(&wrapper.feed, &wrapper.child, args);
    const int status = delivery_open(&wrapper.delivery, cli->err) ? app_run(&wrapper) : CLI_REFUSED;
    scraper_close(wrapper.presence.scraper);
    health_done(&wrapper.health);
    version_clear(&wrapper.accepted);
    version_clear(&wrapper.current);
    version_clear(&wrapper.fallback);
    version_clear(&wrapper.worked);
    version_clear(&wrapper.launched);
    version_clear(&wrapper.started);
    delivery_done(&wrapper.delivery);
    feed_done(&wrapper.feed);
    return child_close(&wrapper.child, status);
}
