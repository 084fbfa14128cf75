/* raftkv service run: registers a command as a service instance for as long as it runs. Once started, the
 * command is never stopped because of the cluster. */
#include "base/clock.h"
#include "cli/process/child.h"
#include "cli/service/instance.h"

enum {
    HEARTBEATS_IN_TTL = 3,
    FIRST_HEARTBEAT_MS = 100, /* a command that fails at once should never pass */
    TAKEOVER_MS = 5000,       /* enough for a command to fail because its port is in use */
    RETRY_MS = 300,
    RELEASE_POLL_MS = 200,   /* while waiting to take over */
    REPLACED_POLL_MS = 1000, /* the replacement may stop first */
};

struct running {
    struct child child;
    struct instance instance;
    bool is_move_refused; /* a rejected instance_move() has been reported */
    uint64_t due_ms;      /* time of the next TTL update */
    uint64_t takeover_ms; /* when to take the instance over from its owner; 0 if not waiting */
    bool is_failing;      /* a failure was reported */
    bool is_denied;       /* its cause was a rejected token or certificate */
};

static void failure_print(struct running *running, const char *what)
{
    running->instance.call.response.outcome =
        CLIENT_OUTCOME_NONE; /* omit the advice to check or retry */
    (void)cli_refused(running->child.cli, what, &running->instance.call.response);
    running->is_failing = true;
    running->is_denied = running->instance.call.response.is_denied;
}

static void loss_print(struct running *running)
{
    if (running->instance.was_lost && running->instance.is_registered) {
        fprintf(running->child.cli->err,
                "raftkv: service run: %s had been deregistered, and is registered again\n",
                running->instance.id);
        running->instance.was_lost = false;
    }
}

static void address_follow(struct running *running)
{
    struct instance *instance = &running->instance;

    if (!source_address_has_changed(&instance->source, instance->call.response.source)) {
        return;
    }
    if (instance_move(instance)) {
        fprintf(running->child.cli->err,
                "raftkv: service run: this host's address changed, so %s is registered again\n",
                instance->id);
        running->is_move_refused = false;
    } else if (!client_may_pass(&instance->call.response) && !running->is_move_refused) {
        (void)cli_refused(
            running->child.cli,
            "service run: this host's address changed, but the catalog node could not be updated",
            &instance->call.response);
        running->is_move_refused = true;
    }
}

static void replacement_report(const struct running *running)
{
    fprintf(running->child.cli->err, "raftkv: service run: %s %s\n", running->instance.id,
            running->instance.is_replaced
                ? "was taken over by another `raftkv service run`; the command keeps running"
                : "was released by the other `raftkv service run` and is registered again");
}

static bool is_waiting_to_take_over(struct running *running)
{
    if (rk_boottime_ms() >= running->takeover_ms || instance_is_released(&running->instance)) {
        running->takeover_ms = 0;
        return false;
    }
    running->due_ms = rk_boottime_ms() + RELEASE_POLL_MS;
    return true;
}

/* Sends a TTL update, and reports the start and end of an outage. An interrupted request is not an outage. */
static void heartbeat(struct running *running)
{
    const uint64_t sent_ms = rk_boottime_ms();
    const bool was_replaced = running->instance.is_replaced;
    const bool is_taken = instance_heartbeat(&running->instance);
    const bool is_news =
        !running->is_failing || (running->instance.call.response.is_denied && !running->is_denied);

    running->due_ms = is_taken ? sent_ms + running->instance.ttl_ms / HEARTBEATS_IN_TTL
                               : rk_boottime_ms() + RETRY_MS;
    loss_print(running);
    if (running->instance.is_replaced != was_replaced) {
        replacement_report(running);
    }
    if (running->instance.is_replaced) {
        running->due_ms = rk_boottime_ms() + REPLACED_POLL_MS;
    } else if (is_taken && running->is_failing) {
        fprintf(running->child.cli->err,
                "raftkv: service run: %s is registered, and TTL updates are succeeding\n",
                running->instance.id);
        running->is_failing = false;
    } else if (!is_taken && is_news && client_rest(running->child.interrupts, 0)) {
        failure_print(running, "service run: a TTL update failed, retrying");
    }
    if (is_taken && !running->instance.is_replaced) {
        address_follow(running);
    }
}

/* Sends TTL updates until the command exits or a stop signal arrives. The caller forwards that signal. */
static void heartbeats_send(struct running *running)
{
    struct child *child = &running->child;

    while (child->stop_signal == 0 && !child_has_ended(child)) {
        const uint64_t now_ms = rk_boottime_ms();
        if (client_rest(child->interrupts,
                        running->due_ms > now_ms ? running->due_ms - now_ms : 0)) {
            if (!is_waiting_to_take_over(running)) {
                heartbeat(running);
            }
        } else if (child_signal_take(child) && child->stop_signal == 0) {
            child_signal_pass(child);
        }
    }
}

static int command_run(struct running *running)
{
    if (!child_start(&running->child)) {
        return CLI_REFUSED;
    }
    running->due_ms = rk_boottime_ms() + FIRST_HEARTBEAT_MS;
    heartbeats_send(running);
    if (running->child.stop_signal != 0) { /* deregister first, to stop new traffic */
        (void)instance_deregister(&running->instance);
        child_signal_pass(&running->child);
    }
    return child_wait(&running->child);
}

/* Registers first, so that the command does not start if the registration is permanently rejected. */
static int register_and_run(struct running *running)
{
    const bool is_registered = instance_register(&running->instance);

    if (child_signal_take(&running->child)) {
        return child_signal_status(&running->child);
    }
    if (!is_registered && !client_may_pass(&running->instance.call.response)) {
        failure_print(running, "service run");
        return CLI_REFUSED;
    }
    if (!is_registered) {
        failure_print(running, "service run: not registered yet, retrying");
    }
    return command_run(running);
}

/* Another `service run` owns the instance, but may have just been killed. Failing would delay a restart,
 * so start the command, and take over when the owner stops or after TAKEOVER_MS. */
static int run_and_take_over(struct running *running)
{
    instance_announce(&running->instance);
    if (child_signal_take(&running->child)) {
        return child_signal_status(&running->child);
    }
    fprintf(running->child.cli->err,
            "raftkv: service run: %s is already registered and passing; this process takes it over "
            "if the command is still running in %d s, or when the other `raftkv service run` stops "
            "(use --id to register a separate instance)\n",
            running->instance.id, TAKEOVER_MS / 1000);
    running->takeover_ms = rk_boottime_ms() + TAKEOVER_MS;
    return command_run(running);
}

static enum cli_exit service_run(struct running *running)
{
    running->instance.interrupts = running->child.interrupts;
    const int status = instance_is_alive(&running->instance) ? run_and_take_over(running)
                                                             : register_and_run(running);

    if (!instance_deregister(&running->instance)) {
        failure_print(running, "service run: could not deregister the instance; it will expire");
    }
    return child_close(&running->child, status);
}

enum cli_exit cmd_service_run(struct cli *cli, const struct args *args)
{
    const struct guard_command command = {
        .what = "service run", .argv = args_command(args, 3), .leftovers = GUARD_END};
    struct running running = {.is_failing = false};
    enum cli_exit result = CLI_USAGE;

    if (command.argv == NULL) {
        return cli_usage(cli, args);
    }
    if (instance_init(&running.instance, cli, args)) {
        result =
            child_open(&running.child, cli, args, command) ? service_run(&running) : CLI_REFUSED;
    }
    instance_done(&running.instance);
    return result;
}
