#include "cli/app/run/separate.h"

#include "base/net/http_status.h"
#include "cli/app/run/report.h"

static bool report_update(struct presence *presence)
{
    const struct instance *instance = &presence->heartbeat.instance;

    presence->is_report_due = !report_send(presence);
    /* A rollout waits for a TTL update that follows the report, and only such an update can reset the probes. */
    if (!presence->is_report_due && (instance->failure == NULL || presence->stale_until_ms != 0)) {
        presence->heartbeat.due_ms = 0;
    }
    return !presence->is_report_due;
}

static bool registration_renew(struct presence *presence)
{
    struct instance *instance = &presence->heartbeat.instance;

    if (presence->is_registration_due && instance_move(instance)) {
        presence->is_registration_due = false;
        presence->is_report_due = true; /* a new service or a removal has erased the report */
    }
    return !presence->is_registration_due;
}

static bool updates_try(struct presence *presence)
{
    return registration_renew(presence) && (!presence->is_report_due || report_update(presence));
}

bool separate_send_updates(struct presence *presence)
{
    struct call *call = &presence->heartbeat.instance.call;
    const bool was_refused = presence->is_refused;
    bool is_sent = updates_try(presence);

    /* The program may have deregistered the instance, or registered its ID for another service. */
    if (!is_sent && call->response.status == HTTP_STATUS_NOT_FOUND) {
        presence->is_registration_due = true;
        is_sent = updates_try(presence);
    }
    presence->is_refused = !is_sent && !client_may_pass(&call->response);
    if (presence->is_refused && !was_refused) {
        call->response.outcome = CLIENT_OUTCOME_NONE; /* omit the advice to check or retry */
        (void)cli_refused(call->cli, "app run: cannot report the instance's state, retrying",
                          &call->response);
    }
    return is_sent;
}

bool separate_send_status(struct presence *presence)
{
    struct heartbeat *heartbeat = &presence->heartbeat;
    struct instance *instance = &heartbeat->instance;
    const uint64_t registered_ms = instance->registered_ms;

    if (presence->is_status_new || presence->stale_until_ms != 0) {
        instance->sequence++;
    }
    const bool is_sent = ttl_update_send(heartbeat);
    if (is_sent && instance->stored_sequence == instance->sequence) {
        presence->stale_until_ms = 0;
    }
    if (instance->registered_ms != registered_ms) {
        presence_report_again(presence);
    }
    return is_sent;
}
