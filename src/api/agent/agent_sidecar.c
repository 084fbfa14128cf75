#include "api/agent/agent_sidecar.h"

#include "api/agent/agent_check.h"
#include "base/assert.h"
#include "registry/check.h"
#include "registry/sidecar.h"

/* The address, tags and metadata default to those of the parent. */
static bool members_take(struct registry_writer *writer, const struct registry_record *parent,
                         const struct rk_json_value *given, struct http_response *response)
{
    for (uint8_t tag = REGISTRY_SERVICE_ADDRESS; tag <= (uint8_t)REGISTRY_SERVICE_META; tag++) {
        const size_t before = writer->buf->size;
        if (!record_take(given, tag, tag, writer, response)) {
            return false;
        }
        if (writer->buf->size == before && tag != REGISTRY_SERVICE_PORT) {
            (void)registry_put_text(writer, tag, registry_text(parent, tag));
        }
    }
    return registry_put_text(writer, REGISTRY_SERVICE_KIND, REGISTRY_BYTES(REGISTRY_SIDECAR_KIND));
}

static bool name_make(struct rk_bytes of_parent, struct rk_buf *ret, struct http_response *response)
{
    rk_buf_append(ret, of_parent.data, of_parent.size);
    rk_buf_append_text(ret, REGISTRY_SIDECAR_SUFFIX);
    return record_name_check(REGISTRY_SERVICE, "the sidecar's name and ID", rk_buf_bytes(ret),
                             response);
}

static bool service_take(struct registration *sidecar, const struct registration *parent,
                         const struct rk_json_value *given)
{
    struct registry_writer writer = {.kind = REGISTRY_SERVICE, .buf = &sidecar->service_record};
    struct registry_record service;
    struct rk_buf name;

    const bool is_legal =
        registry_record_read(REGISTRY_SERVICE, rk_buf_bytes(&parent->service_record), &service);
    RK_ASSERT(is_legal); /* validated during parsing */
    rk_buf_init(&name, REGISTRY_TEXT_SIZE_MAX);
    const bool is_good =
        name_make(rk_buf_bytes(&parent->service_id), &sidecar->service_id, sidecar->response) &&
        name_make(registry_text(&service, REGISTRY_SERVICE_NAME), &name, sidecar->response) &&
        registry_put_text(&writer, REGISTRY_SERVICE_NAME, rk_buf_bytes(&name)) &&
        members_take(&writer, &service, given, sidecar->response);
    rk_buf_done(&name);
    return is_good;
}

/* Adds an alias check, so that the sidecar fails with its parent and is reaped if it is orphaned. */
static void alias_add(struct registration *sidecar, const struct registration *parent)
{
    const struct registry_record check = {
        .kind = REGISTRY_CHECK,
        .fields = {[REGISTRY_CHECK_NAME] = REGISTRY_BYTES("Connect Sidecar Aliasing"),
                   [REGISTRY_CHECK_SERVICE_ID] = rk_buf_bytes(&sidecar->service_id),
                   [REGISTRY_CHECK_ALIAS_SERVICE] = rk_buf_bytes(&parent->service_id)}};
    struct rk_buf *id = &sidecar->check_id;

    rk_buf_reset(id);
    rk_buf_append_text(id, "service:");
    rk_buf_append(id, sidecar->service_id.data, sidecar->service_id.size);
    rk_buf_append_text(id, ":alias");
    registration_add_check(sidecar, rk_buf_bytes(id), &check);
}

static bool has_text(const struct rk_json_value *object, const char *name)
{
    const struct rk_json_value value = record_pick(object, name, NULL);

    return value.kind != RK_JSON_NULL && value.text.size > sizeof("\"\"") - 1;
}

static bool sidecar_take(struct registration *sidecar, const struct registration *parent,
                         const struct rk_json_value *given)
{
    if (given->kind != RK_JSON_OBJECT || has_text(given, "ID") || has_text(given, "Name")) {
        return record_fault(sidecar->response, "SidecarService",
                            "must be an object without ID and Name");
    }
    sidecar->root = parent->root;
    sidecar->options = parent->options;
    memcpy(sidecar->origin, parent->origin, sizeof(sidecar->origin));
    if (!service_take(sidecar, parent, given) || !agent_service_checks_take(sidecar, given)) {
        return false;
    }
    alias_add(sidecar, parent);
    return !sidecar->checks.overflowed ||
           record_fault(sidecar->response, "SidecarService", "is too long");
}

enum api_action agent_sidecar_propose(struct api_call *call, const struct registration *parent,
                                      const struct rk_json_value *given,
                                      const struct registry_registration *options)
{
    struct registry_registration both = *options;
    enum api_action action = API_RESPOND;
    struct registration sidecar;

    registration_init(&sidecar, parent->response);
    if (sidecar_take(&sidecar, parent, given)) {
        both.sidecar = (struct registry_sidecar){.id = rk_buf_bytes(&sidecar.service_id),
                                                 .record = rk_buf_bytes(&sidecar.service_record),
                                                 .checks = rk_buf_bytes(&sidecar.checks)};
        action = registration_propose(call, parent, &both);
    }
    registration_done(&sidecar);
    return action;
}
