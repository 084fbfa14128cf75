#include "api/kv/session_ties.h"

#include "api/catalog/machine.h"
#include "api/propose.h"
#include "api/warning.h"
#include "base/array.h"
#include "base/equal.h"
#include "base/net/local_proxy.h"
#include "registry/check.h"

static const char unwatched_warning[] =
    "the cluster cannot watch this machine, so the session may outlive it, or end when a member "
    "fails: give the session a TTL, or use a proxy with a name";

struct creation {
    struct api_call *call;
    const struct caller *caller;
    struct sm_command_session *session;
    bool names_node;
    struct session_names *names;
};

static bool is_node_health(const struct session_record *record, uint32_t i)
{
    return !session_set_has(record->of_services, i) &&
           strcmp((const char *)record->checks[i].data, REGISTRY_HOST_CHECK) == 0;
}

/* Consul's clients name serfHealth, explicitly or by default, and mean the agent on their own machine. The health of a
 * member elsewhere says nothing about them. The check is kept only if nothing else would ever end the session. */
static void member_check_drop(struct session_record *record)
{
    struct session_record kept = *record;

    kept.checks_count = 0;
    kept.of_services = 0;
    for (uint32_t i = 0; i < record->checks_count; i++) {
        if (!is_node_health(record, i)) {
            kept.of_services |=
                (uint16_t)(session_set_has(record->of_services, i) << kept.checks_count);
            kept.checks[kept.checks_count++] = record->checks[i];
        }
    }
    if (kept.ttl_ms > 0 || kept.checks_count > 0) {
        *record = kept;
    }
}

/* A session that has nothing but a member's serfHealth stays a command that every version reads. */
static enum sm_command_type ties_settle(const struct creation *creation, const struct host *host)
{
    struct session_record *record = &creation->session->record;
    const bool is_detached =
        !creation->names_node && host_is_remote(creation->call, creation->caller);

    /* record->node remains the member's name, because ACL rules for sessions refer to it. */
    if (is_detached) {
        member_check_drop(record);
    }
    for (uint32_t i = 0; i < record->checks_count; i++) {
        if (creation->session->needs_node || !is_node_health(record, i)) {
            record->in_registry |= (uint16_t)(1U << i);
        }
    }
    if (record->in_registry == 0 && !creation->session->needs_node) {
        return SM_COMMAND_SESSION_CREATE;
    }
    record->host = host_name(host);
    return is_detached ? SM_COMMAND_SESSION_CREATE_REMOTE : SM_COMMAND_SESSION_CREATE_TIED;
}

static bool has_node_health(const struct session_record *record)
{
    for (uint32_t i = 0; i < record->checks_count; i++) {
        if (is_node_health(record, i)) {
            return true;
        }
    }
    return false;
}

/* Makes the command for a session of the proxy's machine, in which the proxy's check takes the place of serfHealth. Its node
 * decides the ACL rule, so that is the first of the possible ones that the token may use. */
static void machine_tie(const struct creation *creation, const struct host *host, const char *apart,
                        struct sm_command *command)
{
    const char *const nodes[] = {host->name, creation->caller->node->node_name, apart, host->name};
    struct session_record *record = &command->session.record;

    if (record->ttl_ms > 0 && !creation->names_node) {
        member_check_drop(record);
    }
    for (uint32_t i = 0; i < record->checks_count; i++) {
        record->checks[i] =
            is_node_health(record, i) ? REGISTRY_BYTES(PROXY_CHECK) : record->checks[i];
        record->in_registry |= (uint16_t)(1U << i);
        record->host = host_name(host);
        command->type = SM_COMMAND_SESSION_CREATE_REMOTE;
    }
    command->session.needs_node = false;
    for (size_t i = 0; i < RK_COUNT_OF(nodes); i++) {
        record->node = rk_bytes_of(nodes[i]);
        if (propose_is_authorized(creation->call, command)) {
            break;
        }
    }
}

/* If the proxy's check is missing or full, or a named check is on the machine's other host, the session is created as if the
 * proxy had no name. */
static void machine_settle(struct creation *creation, struct sm_command *unnamed,
                           const struct host *host)
{
    struct api_call *call = creation->call;
    struct sm_command command = *unnamed;
    char *apart = creation->names->apart;
    struct registry_item check;
    struct caller other = *creation->caller;

    host_name_apart(host->name, apart);
    machine_tie(creation, host, apart, &command);
    if (!propose_is_authorized(call, unnamed) ||
        !registry_host_check_get(&call->root->registry, host_name(host), &check)) {
        unnamed->session.record.node = rk_bytes_of(creation->caller->node->node_name);
        unnamed->session.needs_node = creation->names_node = false;
    }
    for (uint32_t i = 0; i < command.session.record.checks_count; i++) {
        machine_locate(&other, call->root, REGISTRY_CHECK, command.session.record.checks[i]);
    }
    unnamed->type = ties_settle(creation, &other.host);
    if (command.type != SM_COMMAND_SESSION_CREATE && propose_is_authorized(call, unnamed)) {
        propose_fallback(call, unnamed, SESSION_RECORD_SIZE_MAX, unwatched_warning);
    }
    *unnamed = command;
}

void session_ties_settle(struct api_call *call, const struct node_view *node,
                         struct sm_command *command, bool names_node, struct session_names *names)
{
    struct caller *caller = &names->caller;
    struct creation creation = {call, caller, &command->session, names_node, names};
    const struct session_record *record = &command->session.record;
    const struct host *host = &caller->host;

    host_caller_of(call, node, caller);
    if (caller->proxy_name != NULL &&
        (!names_node || rk_bytes_equal_text(record->node, host->name))) {
        machine_settle(&creation, command, host);
        return;
    }
    command->type = ties_settle(&creation, host);
    if (!names_node && has_node_health(record) && host_is_remote(call, caller)) {
        warning_add(call, unwatched_warning);
    }
}
