#include "api/agent/agent_check.h"

#include <string.h>

#include "api/access.h"
#include "api/answer.h"
#include "base/assert.h"
#include "base/equal.h"
#include "base/text/parse.h"
#include "registry/check.h"
#include "statemachine/apps/rollout.h"

enum { SEARCHED_HOSTS_MAX = 1024 }; /* no index leads from an ID to its hosts */

static bool has(const struct registry_record *check, uint8_t tag)
{
    return registry_text(check, tag).data != NULL;
}

static bool text_pick(const struct rk_json_value *body, const char *name, const char *other_name,
                      struct rk_json_value *ret)
{
    *ret = record_pick(body, name, other_name);
    return ret->kind != RK_JSON_NULL && ret->text.size > sizeof("\"\"") - 1;
}

static bool invalid(struct http_response *response, const char *why)
{
    answer_text_begin(response, 400);
    rk_buf_printf(&response->body, "Invalid check: %s", why);
    return false;
}

static bool script_admit(const struct registration *registration, struct registry_record *check)
{
    if (!registration->options->keeps_script_checks) {
        answer_text(registration->response, 500,
                    "Scripts are disabled on this agent from remote calls; to enable, configure "
                    "'enable_script_checks' to true");
        return false;
    }
    check->fields[REGISTRY_CHECK_STATUS] = (struct rk_bytes){.data = NULL};
    check->fields[REGISTRY_CHECK_OUTPUT] = REGISTRY_BYTES("Script and Docker checks are never run");
    return true;
}

static bool is_spoken_here(const struct registry_record *check, struct http_response *response)
{
    if (has(check, REGISTRY_CHECK_UDP) || has(check, REGISTRY_CHECK_H2PING) ||
        has(check, REGISTRY_CHECK_OS_SERVICE)) {
        return invalid(response, "only TTL, HTTP, TCP, GRPC and alias checks are supported");
    }
    return true;
}

static bool times_are_good(const struct registry_record *check, struct http_response *response)
{
    const bool has_interval = has(check, REGISTRY_CHECK_INTERVAL);
    const bool has_ttl = has(check, REGISTRY_CHECK_TTL);
    const bool is_alias =
        has(check, REGISTRY_CHECK_ALIAS_NODE) || has(check, REGISTRY_CHECK_ALIAS_SERVICE);
    const bool is_run = registry_check_connects(check) || registry_check_is_script(check) ||
                        has(check, REGISTRY_CHECK_UDP) || has(check, REGISTRY_CHECK_H2PING) ||
                        has(check, REGISTRY_CHECK_OS_SERVICE);

    if (has_interval && has_ttl) {
        return invalid(response, "Interval and TTL cannot both be specified");
    }
    if (is_run && !has_interval) {
        return invalid(response, "Interval must be > 0 for Script, HTTP, H2PING, TCP, UDP or "
                                 "OSService checks");
    }
    if (is_run && is_alias) {
        return invalid(response, "Interval cannot be set for Alias checks");
    }
    if (is_alias && has_ttl) {
        return invalid(response, "TTL must be not be set for Alias checks");
    }
    return is_run || is_alias || has_ttl || invalid(response, "TTL must be > 0 for TTL checks");
}

static bool check_admit(const struct registration *registration, struct registry_record *check)
{
    struct http_response *response = registration->response;

    if (!times_are_good(check, response)) {
        return false;
    }
    if (registry_number(check, REGISTRY_CHECK_FAILURES_BEFORE_WARNING) >
        registry_number(check, REGISTRY_CHECK_FAILURES_BEFORE_CRITICAL)) {
        return invalid(response,
                       "FailuresBeforeWarning can't be higher than FailuresBeforeCritical");
    }
    return registry_check_is_script(check) ? script_admit(registration, check)
                                           : is_spoken_here(check, response);
}

/* Whether the instance is registered with a passing check and no critical one, and stays where it is. During a rollout, a status
 * that no result has set would count as evidence for the new version. */
static bool is_known_healthy(const struct registration *registration, struct rk_bytes id)
{
    static const uint8_t place[] = {REGISTRY_SERVICE_NAME, REGISTRY_SERVICE_ADDRESS,
                                    REGISTRY_SERVICE_PORT};
    const struct registry_root *root = &registration->root->registry;
    struct registry_record service;
    struct registry_item instance;
    struct registry_walk walk;
    bool has_passing = false;

    if (!registry_get(root, REGISTRY_SERVICE, rk_buf_bytes(&registration->node), id, &instance) ||
        sm_app_instance_is_switching(registration->root, &instance)) {
        return false;
    }
    if (registration->service_id.size > 0 &&
        registry_record_read(REGISTRY_SERVICE, rk_buf_bytes(&registration->service_record),
                             &service)) {
        for (size_t i = 0; i < sizeof(place); i++) {
            if (!rk_bytes_equal(service.fields[place[i]], instance.record.fields[place[i]])) {
                return false;
            }
        }
    }
    registry_walk_checks(&walk, root, instance.node, id);
    for (struct registry_item check; registry_walk_next(&walk, &check);) {
        if (registry_check_is_vital(&check) && registry_check_status(&check) == REGISTRY_CRITICAL) {
            return false;
        }
        has_passing |= registry_check_status(&check) == REGISTRY_PASSING;
    }
    return has_passing;
}

/* The first result of a check counts at once, whatever its thresholds. A check that exists keeps its status. */
void agent_check_presume(const struct registration *registration, struct registry_record *check)
{
    static const uint8_t passing = REGISTRY_PASSING;

    if (registry_check_connects(check) && !registry_check_is_script(check) &&
        is_known_healthy(registration, registry_text(check, REGISTRY_CHECK_SERVICE_ID))) {
        check->fields[REGISTRY_CHECK_STATUS] = (struct rk_bytes){&passing, 1};
    }
}

bool agent_check_take(struct registration *registration, const struct rk_json_value *check,
                      const struct registration_check *with)
{
    struct registry_record record;
    struct rk_json_value status;

    if (!registration_parse_check(registration, check, with, &record) ||
        !check_admit(registration, &record)) {
        return false;
    }
    if (!text_pick(check, "Status", NULL, &status)) {
        agent_check_presume(registration, &record);
    }
    registration_add_check(registration, rk_buf_bytes(&registration->check_id), &record);
    return true;
}

/* --- the host --- */

void agent_host_take(struct registration *registration, const struct host *host)
{
    const struct rk_bytes address = rk_bytes_of(host->address);
    struct registry_writer writer = {.kind = REGISTRY_NODE, .buf = &registration->node_record};

    rk_buf_append_text(&registration->node, host->name);
    const bool fits = registry_put_text(&writer, REGISTRY_NODE_ADDRESS, address) &&
                      registry_put_number(&writer, REGISTRY_NODE_IS_HOST, 1);
    RK_ASSERT(fits);
}

void agent_other_host_hint(const struct api_call *call, const struct sm_root *root,
                           enum registry_kind kind, struct rk_bytes id, const char *separator,
                           struct rk_buf *hint)
{
    struct registry_walk walk;
    struct registry_item host;
    struct registry_item item;

    registry_walk_nodes(&walk, &root->registry, REGISTRY_BYTES(""));
    for (uint32_t i = 0; i < SEARCHED_HOSTS_MAX && registry_walk_next(&walk, &host); i++) {
        if (registry_get(&root->registry, kind, host.node, id, &item) &&
            access_shows(call->access, ACL_NODE, host.node) &&
            (kind == REGISTRY_CHECK ? access_shows_check(call->access, root, &item)
                                    : access_shows_service(call->access, &item))) {
            rk_buf_printf(hint, "%sAnother host has this ID. To address it, add ?node=", separator);
            rk_percent_encode(host.node, ":", hint);
            return;
        }
    }
}

static void locate(struct api_call *call, struct caller *caller, enum registry_kind kind,
                   struct rk_bytes id)
{
    machine_locate(caller, call->root, kind, id);
    if (!caller->is_own && caller->given_name != NULL) {
        access_set_node_alias(call->access, rk_bytes_of(caller->given_name));
    }
}

void agent_locate(struct api_call *call, struct caller *caller, enum registry_kind kind,
                  struct rk_bytes id)
{
    struct registry_item item;

    locate(call, caller, kind, id);
    if (id.size > 0 &&
        !registry_get(&call->root->registry, kind, host_name(&caller->host), id, &item)) {
        agent_other_host_hint(call, call->root, kind, id, " ", &call->prepared_body);
    }
}

void agent_machine_take(struct api_call *call, struct caller *caller,
                        struct registration *registration, enum registry_kind kind,
                        const struct rk_json_value *body)
{
    struct rk_json_value id = {.kind = RK_JSON_NULL};
    struct rk_buf text;

    const bool must_exist =
        kind == REGISTRY_CHECK && text_pick(body, "ServiceID", "service_id", &id);
    if (must_exist) {
        kind = REGISTRY_SERVICE;
    } else if (!(kind == REGISTRY_CHECK && text_pick(body, "CheckID", NULL, &id)) &&
               !text_pick(body, "ID", NULL, &id)) {
        (void)text_pick(body, "Name", NULL, &id);
    }
    rk_buf_init(&text, REGISTRY_CHECK_ID_SIZE_MAX);
    const bool has_id = rk_json_read_text(&id, &text) == RK_OK;
    if (has_id && must_exist) {
        agent_locate(call, caller, kind, rk_buf_bytes(&text));
    } else if (has_id) {
        locate(call, caller, kind, rk_buf_bytes(&text));
    }
    rk_buf_done(&text);
    machine_check_address(call, caller);
    agent_host_take(registration, &caller->host);
}

static void unknown(const struct api_call *call, const char *what, struct http_response *response)
{
    const struct rk_bytes id = request_key(call);

    answer_text_begin(response, 404);
    rk_buf_printf(&response->body,
                  "Unknown %s ID \"%.*s\". Ensure that the %s ID is passed, not the %s name.", what,
                  (int)id.size, (const char *)id.data, what, what);
    rk_buf_append(&response->body, call->prepared_body.data, call->prepared_body.size);
}

void agent_service_unknown(const struct api_call *call, struct http_response *response)
{
    unknown(call, "service", response);
}

void agent_check_unknown(const struct api_call *call, struct http_response *response)
{
    unknown(call, "check", response);
}
