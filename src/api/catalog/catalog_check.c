/* catalog_check.c -- renders a health check as JSON. */
#include <string.h>

#include "api/catalog/catalog_render.h"
#include "base/array.h"
#include "base/text/parse.h"
#include "registry/probed.h"

enum { DURATION_SIZE = 32 };

/* A check's type is determined by the first of these fields that it has. */
static const struct {
    uint8_t tag;
    const char *type;
} types[] = {
    {REGISTRY_CHECK_GRPC, "grpc"},
    {REGISTRY_CHECK_HTTP, "http"},
    {REGISTRY_CHECK_TTL, "ttl"},
    {REGISTRY_CHECK_TCP, "tcp"},
    {REGISTRY_CHECK_UDP, "udp"},
    {REGISTRY_CHECK_ALIAS_NODE, "alias"},
    {REGISTRY_CHECK_ALIAS_SERVICE, "alias"},
    {REGISTRY_CHECK_DOCKER, "docker"},
    {REGISTRY_CHECK_SCRIPT_ARGS, "script"},
    {REGISTRY_CHECK_H2PING, "h2ping"},
    {REGISTRY_CHECK_OS_SERVICE, "os_service"},
};

static const char *type_of(const struct registry_item *check)
{
    for (size_t i = 0; i < RK_COUNT_OF(types); i++) {
        if (registry_text(&check->record, types[i].tag).data != NULL) {
            return types[i].type;
        }
    }
    return registry_check_is_maintenance(check) ? "maintenance" : "";
}

/* An unset duration is rendered as "". */
static void duration_render(struct rk_json *json, const char *name, uint64_t duration_ns)
{
    struct rk_buf text;

    rk_buf_init(&text, DURATION_SIZE);
    if (duration_ns > 0) {
        rk_duration_append_ns(duration_ns, &text);
    }
    catalog_member_bytes(json, name, rk_buf_bytes(&text));
    rk_buf_done(&text);
}

/* In `list`, a header with several values has one consecutive name-value pair per value. */
static void header_render(struct rk_json *json, struct rk_bytes list, bool is_masked)
{
    struct rk_bytes before = {.data = NULL, .size = 0};
    struct rk_bytes name;
    struct rk_bytes value;

    rk_json_member_object_begin(json, "Header");
    while (rk_list_next(&list, &name) && rk_list_next(&list, &value)) {
        const bool goes_on = before.data != NULL && before.size == name.size &&
                             memcmp(before.data, name.data, name.size) == 0;
        if (!goes_on && before.data != NULL) {
            rk_json_array_end(json);
        }
        if (!goes_on) {
            rk_json_name_bytes(json, name);
            rk_json_array_begin(json);
        }
        (void)rk_json_bytes(json, is_masked ? REGISTRY_BYTES(REGISTRY_HIDDEN) : value);
        before = name;
    }
    if (before.data != NULL) {
        rk_json_array_end(json);
    }
    rk_json_object_end(json);
}

/* The fields of a Definition, in the order of the response. */
/* clang-format off */
static const uint8_t shown[] = {
    REGISTRY_CHECK_HTTP, REGISTRY_CHECK_TLS_SERVER_NAME, REGISTRY_CHECK_TLS_SKIP_VERIFY,
    REGISTRY_CHECK_METHOD, REGISTRY_CHECK_BODY, REGISTRY_CHECK_DISABLE_REDIRECTS,
    REGISTRY_CHECK_TCP, REGISTRY_CHECK_TCP_USE_TLS, REGISTRY_CHECK_UDP, REGISTRY_CHECK_GRPC,
    REGISTRY_CHECK_GRPC_USE_TLS, REGISTRY_CHECK_H2PING, REGISTRY_CHECK_OS_SERVICE,
    REGISTRY_CHECK_INTERVAL, REGISTRY_CHECK_TIMEOUT, REGISTRY_CHECK_DEREGISTER_AFTER,
    REGISTRY_CHECK_TTL, REGISTRY_CHECK_SCRIPT_ARGS, REGISTRY_CHECK_DOCKER, REGISTRY_CHECK_SHELL,
    REGISTRY_CHECK_ALIAS_NODE, REGISTRY_CHECK_ALIAS_SERVICE, REGISTRY_CHECK_SUCCESS_BEFORE_PASSING,
    REGISTRY_CHECK_FAILURES_BEFORE_WARNING, REGISTRY_CHECK_FAILURES_BEFORE_CRITICAL,
    REGISTRY_CHECK_OUTPUT_SIZE_MAX,
};
/* clang-format on */

static void shown_render(struct rk_json *json, const struct registry_record *record,
                         const struct registry_field *field, bool is_masked)
{
    char masked[REGISTRY_TEXT_SIZE_MAX];

    if (is_masked && field->tag == REGISTRY_CHECK_HTTP) {
        rk_json_member_text(
            json, field->name,
            registry_target_mask(registry_text(record, field->tag), masked, sizeof(masked)));
    } else if (is_masked && field->tag == REGISTRY_CHECK_BODY) {
        rk_json_member_text(json, field->name, REGISTRY_HIDDEN);
    } else if (field->type == REGISTRY_TEXT) {
        catalog_member_bytes(json, field->name, registry_text(record, field->tag));
    } else if (field->type == REGISTRY_LIST) {
        rk_json_name(json, field->name);
        catalog_list_render(json, registry_text(record, field->tag));
    } else if (field->type == REGISTRY_NUMBER || field->tag == REGISTRY_CHECK_TTL) {
        /* Consul shows the TTL in nanoseconds. */
        rk_json_member_u64(json, field->name, registry_number(record, field->tag));
    } else if (field->type == REGISTRY_FLAG) {
        rk_json_member_bool(json, field->name, registry_number(record, field->tag) != 0);
    } else {
        duration_render(json, field->name, registry_number(record, field->tag));
    }
}

/* The definition is empty unless it was registered as visible, because an agent check may contain a
 * password. */
static void definition_render(struct rk_json *json, const struct registry_record *record,
                              bool is_masked)
{
    const bool is_shown = registry_number(record, REGISTRY_CHECK_SHOWS_DEFINITION) != 0;

    rk_json_member_object_begin(json, "Definition");
    for (size_t i = 0; is_shown && i < RK_COUNT_OF(shown); i++) {
        if (registry_text(record, shown[i]).data != NULL) {
            shown_render(json, record, &registry_fields[REGISTRY_CHECK][shown[i]], is_masked);
        }
    }
    if (is_shown && registry_text(record, REGISTRY_CHECK_H2PING).size > 0 &&
        registry_number(record, REGISTRY_CHECK_H2PING_USE_TLS) != 0) {
        rk_json_member_bool(json, "H2PingUseTLS", true);
    }
    if (is_shown && registry_text(record, REGISTRY_CHECK_HEADER).size > 0) {
        header_render(json, registry_text(record, REGISTRY_CHECK_HEADER), is_masked);
    }
    rk_json_object_end(json);
}

void catalog_check_render(struct rk_json *json, const struct registry_item *check,
                          const struct registry_item *service, bool is_masked)
{
    static const struct rk_bytes none = {.data = NULL, .size = 0};
    const struct registry_record *record = &check->record;

    rk_json_object_begin(json);
    catalog_member_bytes(json, "Node", check->node);
    catalog_member_bytes(json, "CheckID", check->id);
    catalog_member_bytes(json, "Name", registry_text(record, REGISTRY_CHECK_NAME));
    rk_json_member_text(json, "Status", catalog_status_text(catalog_check_status(check)));
    catalog_member_bytes(json, "Notes", registry_text(record, REGISTRY_CHECK_NOTES));
    catalog_member_bytes(json, "Output", registry_text(record, REGISTRY_CHECK_OUTPUT));
    catalog_member_bytes(json, "ServiceID", registry_text(record, REGISTRY_CHECK_SERVICE_ID));
    catalog_member_bytes(json, "ServiceName",
                         service == NULL ? none
                                         : registry_text(&service->record, REGISTRY_SERVICE_NAME));
    rk_json_name(json, "ServiceTags");
    catalog_list_render(
        json, service == NULL ? none : registry_text(&service->record, REGISTRY_SERVICE_TAGS));
    rk_json_member_text(json, "Type", type_of(check));
    duration_render(json, "Interval", registry_number(record, REGISTRY_CHECK_INTERVAL));
    duration_render(json, "Timeout", registry_number(record, REGISTRY_CHECK_TIMEOUT));
    rk_json_member_u64(json, "ExposedPort", 0);
    definition_render(json, record, is_masked);
    rk_json_member_u64(json, "CreateIndex", check->create_index);
    rk_json_member_u64(json, "ModifyIndex", check->modify_index);
    rk_json_object_end(json);
}
