/* raftkv service run: registers a command as a service instance for as long as it runs. Once started, the
 * command is never stopped because of the cluster. */
#include "base/clock.h"
#include "cli/service/heartbeat.h"
#include "cli/service/port_wait.h"

static int command_run(struct heartbeat *heartbeat, struct child *child)
{
    if (!child_start(child)) {
        return CLI_REFUSED;
    }
    struct port_wait port = port_wait_begin(heartbeat->instance.args);
    heartbeat->due_ms = rk_boottime_ms() + HEARTBEAT_FIRST_MS;
    while (child->stop_signal == 0 && !child_has_ended(child)) {
        const uint64_t now_ms = rk_boottime_ms();
        if (client_rest(child->interrupts,
                        heartbeat->due_ms > now_ms ? heartbeat->due_ms - now_ms : 0)) {
            if (port_wait_is_over(&port, child->cli)) {
                (void)ttl_update_send(heartbeat);
            } else {
                heartbeat_take_over(heartbeat);
                heartbeat->due_ms = rk_boottime_ms() + PORT_WAIT_POLL_MS;
            }
        } else if (child_signal_take(child) && child->stop_signal == 0) {
            child_signal_pass(child);
        }
    }
    if (child->stop_signal != 0) { /* deregister first, to stop new traffic */
        (void)instance_deregister(&heartbeat->instance);
        child_stop(child, heartbeat->instance.args);
    }
    return child_wait(child);
}

/* Registers first, so that the command does not start if the registration is permanently rejected. */
static enum cli_exit service_run(struct heartbeat *heartbeat, struct child *child)
{
    const int begun = heartbeat_begin(heartbeat, child);
    const int status = begun == CLI_DONE ? command_run(heartbeat, child) : begun;

    heartbeat_end(heartbeat);
    return child_close(child, status);
}

enum cli_exit cmd_service_run(struct cli *cli, const struct args *args)
{
    const struct supervisor_command command = {
        .what = "service run", .argv = args_command(args, 3), .leftovers = SUPERVISOR_END};
    struct heartbeat heartbeat = {.is_failing = false};
    struct child child;
    enum cli_exit result = CLI_USAGE;

    if (command.argv == NULL) {
        return cli_usage(cli, args);
    }
    if (instance_init(&heartbeat.instance, cli, args, args->words[2])) {
        result =
            child_open(&child, cli, args, command) ? service_run(&heartbeat, &child) : CLI_REFUSED;
    }
    instance_done(&heartbeat.instance);
    return result;
}
