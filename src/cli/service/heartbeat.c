#include "cli/service/heartbeat.h"

#include "base/clock.h"
#include "cli/backoff.h"
#include "cli/service/registration.h"

enum {
    TAKEOVER_MS = 5000, /* enough for a command to fail because its port is in use */
    RETRY_MS = 300,
    NAME_POLL_MS = 10000,    /* to notice that another machine has got the name */
    RELEASE_POLL_MS = 200,   /* while waiting to take over */
    REPLACED_POLL_MS = 1000, /* the replacement may stop first */
};

static void refusal_print(const struct heartbeat *heartbeat, const char *text)
{
    const struct cli *cli = heartbeat->child->cli;
    char what[COMMAND_NAME_SIZE + 128];

    (void)snprintf(what, sizeof(what), "%s%s%s", cli->what, *text != '\0' ? ": " : "", text);
    (void)cli_refused(cli, what, &heartbeat->instance.call.response);
}

static void failure_print(struct heartbeat *heartbeat, const char *text)
{
    struct client_response *response = &heartbeat->instance.call.response;

    response->outcome = CLIENT_OUTCOME_NONE; /* omit the advice to check or retry */
    refusal_print(heartbeat, text);
    heartbeat->is_failing = true;
    heartbeat->is_denied = response->is_denied;
}

static void loss_print(struct heartbeat *heartbeat)
{
    if (heartbeat->instance.was_lost && heartbeat->instance.is_registered) {
        cli_note(heartbeat->child->cli, "%s had been deregistered, and is registered again",
                 heartbeat->instance.id);
        heartbeat->instance.was_lost = false;
    }
}

static void address_follow(struct heartbeat *heartbeat)
{
    struct instance *instance = &heartbeat->instance;

    if (!source_address_has_changed(&instance->source, instance->call.response.source)) {
        return;
    }
    if (instance_move(instance)) {
        cli_note(heartbeat->child->cli, "this host's address changed, so %s is registered again",
                 instance->id);
        heartbeat->is_move_refused = false;
    } else if (!client_may_pass(&instance->call.response) && !heartbeat->is_move_refused) {
        refusal_print(heartbeat,
                      "this host's address changed, but the catalog node could not be updated");
        heartbeat->is_move_refused = true;
    }
}

/* An instance under the machine's address stays there when the proxy gets its name, unless that name is drained or the proxy moves it. */
static void name_follow(struct heartbeat *heartbeat)
{
    struct instance *instance = &heartbeat->instance;
    const char *name = registration_node(instance->args);
    const bool had_name = strcmp(instance->node, name) == 0;

    if (rk_boottime_ms() < heartbeat->name_due_ms || !(had_name || instance->is_registered)) {
        return;
    }
    heartbeat->name_due_ms = rk_boottime_ms() + NAME_POLL_MS;
    if (instance_locate(instance) && had_name != (strcmp(instance->node, name) == 0)) {
        cli_note(heartbeat->child->cli, "%s the name %s, so %s moves to node %s",
                 had_name ? "another machine has" : "this machine has", name, instance->id,
                 instance->node);
        heartbeat->due_ms = 0;
    }
}

static void replacement_report(const struct heartbeat *heartbeat)
{
    const struct cli *cli = heartbeat->child->cli;

    fprintf(
        cli->err,
        heartbeat->instance.is_replaced
            ? "raftkv: %s: %s was taken over by another `raftkv %s`; the command keeps running\n"
            : "raftkv: %s: %s was released by the other `raftkv %s` and is registered again\n",
        cli->what, heartbeat->instance.id, cli->what);
}

static bool is_waiting_to_take_over(struct heartbeat *heartbeat)
{
    if (heartbeat->takeover_ms != 0 && heartbeat->instance.failure != NULL) {
        heartbeat->takeover_ms = rk_boottime_ms() + TAKEOVER_MS; /* the command is not running */
    }
    if (rk_boottime_ms() >= heartbeat->takeover_ms || instance_is_released(&heartbeat->instance)) {
        heartbeat->takeover_ms = 0;
        return false;
    }
    heartbeat->due_ms = rk_boottime_ms() + RELEASE_POLL_MS;
    return true;
}

void heartbeat_take_over(struct heartbeat *heartbeat)
{
    if (heartbeat->takeover_ms != 0 && !is_waiting_to_take_over(heartbeat)) {
        (void)instance_register(&heartbeat->instance); /* the first TTL update retries */
    }
}

/* An interrupted request is not an outage. */
void heartbeat_record(struct heartbeat *heartbeat, uint64_t sent_ms, bool is_taken)
{
    const bool is_news = !heartbeat->is_failing ||
                         (heartbeat->instance.call.response.is_denied && !heartbeat->is_denied);

    heartbeat->due_ms = is_taken ? sent_ms + heartbeat->instance.ttl_ms / HEARTBEATS_IN_TTL
                                 : rk_boottime_ms() + jitter_ms(RETRY_MS);
    if (heartbeat->instance.is_replaced) {
        heartbeat->due_ms = rk_boottime_ms() + REPLACED_POLL_MS;
    } else if (is_taken && heartbeat->is_failing) {
        cli_note(heartbeat->child->cli, "%s is registered, and TTL updates are succeeding",
                 heartbeat->instance.id);
        heartbeat->is_failing = false;
    } else if (!is_taken && is_news && client_rest(heartbeat->child->interrupts, 0)) {
        failure_print(heartbeat, "a TTL update failed, retrying");
    }
    if (is_taken && !heartbeat->instance.is_replaced) {
        address_follow(heartbeat);
    }
    if (is_taken) {
        name_follow(heartbeat);
    }
}

bool ttl_update_send(struct heartbeat *heartbeat)
{
    if (is_waiting_to_take_over(heartbeat)) {
        return true;
    }
    const uint64_t sent_ms = rk_boottime_ms();
    const bool was_replaced = heartbeat->instance.is_replaced;
    const bool is_taken = instance_heartbeat(&heartbeat->instance);

    loss_print(heartbeat);
    if (heartbeat->instance.is_replaced != was_replaced) {
        replacement_report(heartbeat);
    }
    heartbeat_record(heartbeat, sent_ms, is_taken);
    return is_taken;
}

static int registration_begin(struct heartbeat *heartbeat)
{
    const bool is_registered = instance_register(&heartbeat->instance);

    if (child_signal_take(heartbeat->child)) {
        return child_signal_status(heartbeat->child);
    }
    if (!is_registered && !heartbeat->outlasts_refusal &&
        !client_may_pass(&heartbeat->instance.call.response)) {
        failure_print(heartbeat, "");
        return CLI_REFUSED;
    }
    if (!is_registered) {
        failure_print(heartbeat, "not registered yet, retrying");
    }
    return CLI_DONE;
}

/* Another process owns the instance, but may have just been killed. Failing would delay a restart,
 * so start the command, and take over when the owner stops or after TAKEOVER_MS. */
static int takeover_begin(struct heartbeat *heartbeat)
{
    const struct cli *cli = heartbeat->child->cli;

    instance_announce(&heartbeat->instance);
    if (child_signal_take(heartbeat->child)) {
        return child_signal_status(heartbeat->child);
    }
    cli_note(cli,
             "%s is already registered and passing; this process takes it over if the command is "
             "still running in %d s, or when the other `raftkv %s` stops (use --id to register a "
             "separate instance)",
             heartbeat->instance.id, TAKEOVER_MS / 1000, cli->what);
    heartbeat->takeover_ms = rk_boottime_ms() + TAKEOVER_MS;
    return CLI_DONE;
}

int heartbeat_begin(struct heartbeat *heartbeat, struct child *child)
{
    heartbeat->child = child;
    heartbeat->instance.interrupts = child->interrupts;
    return instance_is_alive(&heartbeat->instance) ? takeover_begin(heartbeat)
                                                   : registration_begin(heartbeat);
}

void heartbeat_end(struct heartbeat *heartbeat)
{
    if (!instance_deregister(&heartbeat->instance)) {
        failure_print(heartbeat, "could not deregister the instance; it will expire");
    }
}
