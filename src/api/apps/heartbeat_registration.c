/* heartbeat_registration.c -- turns the Service of a heartbeat into a registration, by the rules of the agent API. */
#include "api/agent/agent_address.h"
#include "api/agent/agent_check.h"
#include "api/answer.h"
#include "api/apps/heartbeat_form.h"
#include "base/assert.h"
#include "base/equal.h"
#include "base/time_units.h"
#include "registry/check.h"

#define REMOVAL_NS UINT64_C(60000000000)

/* Copies the pairs whose keys sort before `key` if `sign` is -1, or after it if it is 1. */
static void pairs_copy(struct rk_bytes map, struct rk_bytes key, int sign, struct rk_buf *ret)
{
    struct rk_bytes name;
    struct rk_bytes value;

    while (rk_list_next(&map, &name) && rk_list_next(&map, &value)) {
        if (sign * rk_bytes_compare(name, key) > 0) {
            rk_list_put(ret, name);
            rk_list_put(ret, value);
        }
    }
}

/* This metadata lets the app's identity move the instance to a new service. */
static bool app_name_add(struct registration *registration, struct rk_bytes app)
{
    const struct rk_bytes key = REGISTRY_BYTES("raftkv-app");
    struct registry_record service;
    struct rk_buf meta;
    const bool is_legal = registry_record_read(
        REGISTRY_SERVICE, rk_buf_bytes(&registration->service_record), &service);

    RK_ASSERT(is_legal); /* validated during parsing */
    rk_buf_init(&meta, REGISTRY_RECORD_SIZE_MAX);
    pairs_copy(service.fields[REGISTRY_SERVICE_META], key, -1, &meta);
    rk_list_put(&meta, key);
    rk_list_put(&meta, app);
    pairs_copy(service.fields[REGISTRY_SERVICE_META], key, 1, &meta);
    service.fields[REGISTRY_SERVICE_META] = rk_buf_bytes(&meta);
    const bool fits = agent_service_replace(registration, &service, "Meta");
    rk_buf_done(&meta);
    return fits;
}

static bool ttl_check_add(struct registration *registration, const struct heartbeat_form *form)
{
    struct registry_writer writer = {.kind = REGISTRY_CHECK, .buf = &registration->check_record};
    struct rk_bytes others = rk_buf_bytes(&registration->checks);
    struct rk_bytes record;
    struct rk_bytes id;

    while (registry_check_next(&others, &id, &record)) {
        if (rk_bytes_equal(id, form->beat.check_id)) {
            return record_fault(registration->response, "CheckID",
                                "is that of the heartbeat's own check");
        }
    }
    rk_buf_reset(writer.buf);
    const bool fits =
        registry_put_text(&writer, REGISTRY_CHECK_NAME, REGISTRY_BYTES("Heartbeat")) &&
        registry_put_text(&writer, REGISTRY_CHECK_SERVICE_ID, form->beat.report.service_id) &&
        registry_put_number(&writer, REGISTRY_CHECK_TTL, form->ttl_ms * NS_PER_MS) &&
        registry_put_number(&writer, REGISTRY_CHECK_DEREGISTER_AFTER, REMOVAL_NS);
    RK_ASSERT(fits);
    registry_check_put(&registration->checks, form->beat.check_id, rk_buf_bytes(writer.buf));
    return true;
}

static bool command_encode(const struct registration *registration, struct rk_buf *ret)
{
    const struct registry_registration options = {
        .has_node = true, .keeps_status = true, .replaces_checks = true};
    const struct sm_command command = registration_command(registration, &options);

    sm_command_encode(&command, ret);
    if (registration->checks.overflowed || ret->overflowed) {
        answer_text(registration->response, 413, "Request body too large");
        return false;
    }
    return true;
}

bool heartbeat_registration_encode(const struct heartbeat_form *form, const struct node_view *node,
                                   struct rk_bytes service, struct rk_buf *ret)
{
    const struct sm_app_report *report = &form->beat.report;
    const struct api_call *call = form->base.call;
    char name[REGISTRY_NAME_SIZE_MAX + 1] = "";
    struct registration registration;
    struct caller caller;

    rk_bytes_copy(name, report->node);
    host_caller_of(call, node, &caller);
    host_named(&caller, name, &caller.host);
    registration_init(&registration, form->base.response);
    registration_set_caller(&registration, call, &caller);
    registration.has_heartbeat = true;
    agent_host_take(&registration, &caller.host);
    const bool is_valid =
        registration_take_instance(&registration, &form->service, service, report->service_id) &&
        app_name_add(&registration, report->app) && agent_address_default(call, &registration) &&
        agent_addresses_take(&registration) &&
        agent_service_checks_take(&registration, &form->service) &&
        ttl_check_add(&registration, form) && command_encode(&registration, ret);
    registration_done(&registration);
    return is_valid;
}
