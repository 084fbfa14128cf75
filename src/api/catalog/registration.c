#include "api/catalog/registration.h"

#include <string.h>

#include "api/access.h"
#include "api/answer.h"
#include "api/catalog/replacement.h"
#include "api/propose.h"
#include "api/warning.h"
#include "base/array.h"
#include "base/assert.h"
#include "base/equal.h"
#include "base/log.h"
#include "base/net/http_status.h"
#include "base/net/local_proxy.h"
#include "base/net/origin.h"
#include "base/text/json_usage.h"
#include "registry/check.h"
#include "registry/local.h"
#include "registry/ports.h"
#include "registry/probed.h"

enum { PART_SIZE_MAX = 1 << 10, COMMAND_ROOM = 512, LAST_TAG = REGISTRY_FIELDS_MAX - 1 };

void registration_init(struct registration *registration, struct http_response *response)
{
    *registration = (struct registration){.response = response};
    rk_buf_init(&registration->node, PART_SIZE_MAX);
    rk_buf_init(&registration->node_record, REGISTRY_RECORD_SIZE_MAX);
    rk_buf_init(&registration->service_id, PART_SIZE_MAX);
    rk_buf_init(&registration->service_record, REGISTRY_RECORD_SIZE_MAX);
    rk_buf_init(&registration->checks, RK_COMMAND_SIZE_MAX);
    rk_buf_init(&registration->check_id, PART_SIZE_MAX);
    rk_buf_init(&registration->check_record, REGISTRY_RECORD_SIZE_MAX);
}

void registration_done(struct registration *registration)
{
    rk_buf_done(&registration->node);
    rk_buf_done(&registration->node_record);
    rk_buf_done(&registration->service_id);
    rk_buf_done(&registration->service_record);
    rk_buf_done(&registration->checks);
    rk_buf_done(&registration->check_id);
    rk_buf_done(&registration->check_record);
}

void registration_set_caller(struct registration *registration, const struct api_call *call,
                             const struct caller *caller)
{
    registration->options = call->options;
    registration->root = call->root;
    memcpy(registration->origin, caller->address, strlen(caller->address) + 1);
}

/* --- a node --- */

static bool is_hex(uint8_t byte)
{
    return (byte >= '0' && byte <= '9') || (byte >= 'a' && byte <= 'f') ||
           (byte >= 'A' && byte <= 'F');
}

/* Matches hexadecimal digits in groups of 8-4-4-4-12. */
static bool is_uuid(struct rk_bytes text)
{
    enum { SIZE = 36 };

    for (uint32_t i = 0; i < text.size && text.size == SIZE; i++) {
        const bool is_dash = i == 8 || i == 13 || i == 18 || i == 23;
        if (is_dash ? text.data[i] != '-' : !is_hex(text.data[i])) {
            return false;
        }
    }
    return text.size == SIZE;
}

bool registration_take_node(struct registration *registration, const struct rk_json_value *node,
                            bool is_skipped)
{
    struct registry_writer writer = {.kind = REGISTRY_NODE, .buf = &registration->node_record};
    struct http_response *response = registration->response;
    struct registry_record record;

    if (!record_take(node, 1, LAST_TAG, &writer, response)) {
        return false;
    }
    if (!registry_record_read(REGISTRY_NODE, rk_buf_bytes(&registration->node_record), &record)) {
        return record_fault(response, "the node", "is too long");
    }
    const struct rk_bytes id = registry_text(&record, REGISTRY_NODE_ID);
    if (id.size > 0 && !is_uuid(id)) {
        answer_text_begin(response, 500);
        rk_buf_append_text(&response->body, "Bad node ID: ");
        rk_buf_append(&response->body, id.data, id.size);
        return false;
    }
    if (!is_skipped && registry_text(&record, REGISTRY_NODE_ADDRESS).size == 0) {
        answer_text(response, 500, "Must provide address if SkipNodeUpdate is not set");
        return false;
    }
    return true;
}

/* --- a service --- */

static bool is_wildcard(struct rk_bytes address)
{
    return rk_bytes_equal_text(address, "0.0.0.0") || rk_bytes_equal_text(address, "::") ||
           rk_bytes_equal_text(address, "[::]");
}

/* `service` may point into the old record. */
static void service_rewrite(struct registration *registration,
                            const struct registry_record *service)
{
    struct rk_buf record;

    rk_buf_init(&record, REGISTRY_RECORD_SIZE_MAX);
    registry_record_write(service, &record);
    rk_buf_done(&registration->service_record);
    registration->service_record = record;
}

/* Copies the default of the named ports into a missing Port, which DNS and most clients use. Returns whether it did. */
static bool port_fill(struct registry_record *service, uint8_t room[sizeof(uint16_t)])
{
    struct rk_bytes ports = registry_text(service, REGISTRY_SERVICE_PORTS);
    struct registry_port port;

    while (registry_port_next(&ports, &port)) {
        if (port.is_default && registry_number(service, REGISTRY_SERVICE_PORT) == 0) {
            rk_le_put_u16(room, port.number);
            service->fields[REGISTRY_SERVICE_PORT] =
                (struct rk_bytes){.data = room, .size = room[1] != 0 ? 2 : 1};
            return true;
        }
    }
    return false;
}

static bool service_check(struct registration *registration)
{
    const struct rk_bytes bytes = rk_buf_bytes(&registration->service_record);
    struct registry_record record;
    uint8_t port[sizeof(uint16_t)];

    if (!registry_record_read(REGISTRY_SERVICE, bytes, &record)) {
        return record_fault(registration->response, "Service", "is too long");
    }
    if (!record_name_check(REGISTRY_SERVICE, "the service's name",
                           registry_text(&record, REGISTRY_SERVICE_NAME), registration->response)) {
        return false;
    }
    if (is_wildcard(registry_text(&record, REGISTRY_SERVICE_ADDRESS))) {
        answer_text(registration->response, 400, "Invalid service address");
        return false;
    }
    const bool has_weights = registry_number(&record, REGISTRY_SERVICE_WEIGHT_PASSING) > 0;
    if (!has_weights && !registration->is_of_catalog) {
        answer_text(registration->response, 400, "Invalid Weights: Passing must be greater than 0");
        return false;
    }
    /* Consul's catalog replaces invalid weights with the defaults. Its Go client sends 0 and 0 if none are set. */
    if (!has_weights) {
        record.fields[REGISTRY_SERVICE_WEIGHT_PASSING] = (struct rk_bytes){.data = NULL};
        record.fields[REGISTRY_SERVICE_WEIGHT_WARNING] = (struct rk_bytes){.data = NULL};
    }
    if (port_fill(&record, port) || !has_weights) {
        service_rewrite(registration, &record);
    }
    return true;
}

bool registration_take_service(struct registration *registration,
                               const struct rk_json_value *service, const char *name)
{
    const struct registry_field name_field = {
        .tag = REGISTRY_SERVICE_NAME, .type = REGISTRY_TEXT, .name = name};
    const struct rk_json_value id = record_pick(service, "ID", NULL);
    struct registry_writer writer = {.kind = REGISTRY_SERVICE,
                                     .buf = &registration->service_record};
    struct rk_json_value id_or_name = id;

    if (id.kind == RK_JSON_NULL || id.text.size == sizeof("\"\"") - 1) {
        id_or_name = record_pick(service, name, NULL);
        registration->has_default_id = true;
    }
    if (!record_field_take(service, &name_field, &writer, registration->response) ||
        !record_text_take(&id_or_name, "ID", &registration->service_id, registration->response)) {
        return false;
    }
    return record_name_check(REGISTRY_SERVICE, "ID", rk_buf_bytes(&registration->service_id),
                             registration->response) &&
           record_take(service, 1, LAST_TAG, &writer, registration->response) &&
           service_check(registration);
}

bool registration_take_instance(struct registration *registration,
                                const struct rk_json_value *service, struct rk_bytes name,
                                struct rk_bytes id)
{
    struct registry_writer writer = {.kind = REGISTRY_SERVICE,
                                     .buf = &registration->service_record};
    const bool fits = registry_put_text(&writer, REGISTRY_SERVICE_NAME, name);

    RK_ASSERT(fits);
    rk_buf_append(&registration->service_id, id.data, id.size);
    return record_take(service, 1, LAST_TAG, &writer, registration->response) &&
           service_check(registration);
}

/* --- a check --- */

static bool check_id_take(struct registration *registration, const struct rk_json_value *check,
                          const struct registration_check *with)
{
    static const char *const names[] = {"CheckID", "ID", "Name"};
    struct rk_buf *id = &registration->check_id;

    rk_buf_reset(id);
    for (size_t i = 0; i < RK_COUNT_OF(names) && id->size == 0; i++) {
        const struct rk_json_value value = record_pick(check, names[i], i == 0 ? "check_id" : NULL);
        if (i == 2 && with->default_id.size > 0) {
            rk_buf_append(id, with->default_id.data, with->default_id.size);
        } else if (!record_text_take(&value, names[i], id, registration->response)) {
            return false;
        }
    }
    return record_name_check(REGISTRY_CHECK, "CheckID", rk_buf_bytes(id), registration->response);
}

/* Appends a string field of the check, or `fallback` if the check lacks it. */
static bool text_or(const struct rk_json_value *check, uint8_t tag, struct rk_bytes fallback,
                    struct registry_writer *writer, struct http_response *response)
{
    const size_t begin = writer->buf->size;

    return record_take(check, tag, tag, writer, response) &&
           (writer->buf->size > begin || registry_put_text(writer, tag, fallback) ||
            record_fault(response, registry_fields[REGISTRY_CHECK][tag].name, "is too long"));
}

static bool check_write(const struct rk_json_value *check, const struct registration_check *with,
                        struct registry_writer *writer, struct http_response *response)
{
    const struct rk_json_value nothing = {.kind = RK_JSON_NULL};
    bool is_good =
        text_or(check, REGISTRY_CHECK_NAME, with->default_name, writer, response) &&
        record_take(check, REGISTRY_CHECK_STATUS, REGISTRY_CHECK_OUTPUT, writer, response) &&
        text_or(with->service_id.size > 0 ? &nothing : check, REGISTRY_CHECK_SERVICE_ID,
                with->service_id, writer, response) &&
        registry_put_number(writer, REGISTRY_CHECK_SHOWS_DEFINITION, with->shows_definition);

    for (uint32_t tag = REGISTRY_CHECK_SHOWS_DEFINITION + 1; is_good && tag <= LAST_TAG; tag++) {
        const struct registry_field *field = &registry_fields[REGISTRY_CHECK][tag];
        is_good = record_field_take(field->parent != NULL ? with->definition : check, field, writer,
                                    response);
    }
    return is_good;
}

void registration_add_check(struct registration *registration, struct rk_bytes id,
                            const struct registry_record *check)
{
    const size_t origin_size = strlen(registration->origin);
    struct registry_record whole = *check;
    struct rk_buf record;

    if (registry_check_connects(check) && origin_size > 0 &&
        origin_size <= REGISTRY_NAME_SIZE_MAX) {
        whole.fields[REGISTRY_CHECK_ORIGIN] = (struct rk_bytes){
            .data = (const uint8_t *)registration->origin, .size = (uint32_t)origin_size};
    }
    if (registration->is_local && rk_bytes_equal_text(id, PROXY_CHECK)) {
        whole.fields[REGISTRY_CHECK_LOCAL_TO] = rk_bytes_of(registration->origin);
    }
    rk_buf_init(&record, REGISTRY_RECORD_SIZE_MAX);
    registry_record_write(&whole, &record);
    registry_check_put(&registration->checks, id, rk_buf_bytes(&record));
    rk_buf_done(&record);
}

static struct rk_json_value field_pick(const struct rk_json_value *definition, uint8_t tag)
{
    const struct registry_field *field = &registry_fields[REGISTRY_CHECK][tag];

    return record_pick(definition, field->name, field->alias);
}

static void field_mark(const struct rk_json_value *definition, uint8_t tag)
{
    const struct rk_json_value field = field_pick(definition, tag);

    rk_json_mark_ignored(&field);
}

/* A check probes only one of its targets. OutputMaxSize limits only the output of probes, and cannot raise the
 * general limit. */
static void unused_fields_mark(const struct rk_json_value *definition,
                               const struct registry_record *check)
{
    const uint64_t size_max = registry_number(check, REGISTRY_CHECK_OUTPUT_SIZE_MAX);
    const bool has_grpc = registry_text(check, REGISTRY_CHECK_GRPC).size > 0;
    const bool has_http = !has_grpc && registry_text(check, REGISTRY_CHECK_HTTP).size > 0;

    if (!has_grpc) {
        field_mark(definition, REGISTRY_CHECK_GRPC_USE_TLS);
    }
    if (!has_http) {
        field_mark(definition, REGISTRY_CHECK_HTTP);
        field_mark(definition, REGISTRY_CHECK_METHOD);
        field_mark(definition, REGISTRY_CHECK_HEADER);
        field_mark(definition, REGISTRY_CHECK_BODY);
        field_mark(definition, REGISTRY_CHECK_DISABLE_REDIRECTS);
    }
    if (has_grpc || has_http || registry_text(check, REGISTRY_CHECK_TCP).size == 0) {
        field_mark(definition, REGISTRY_CHECK_TCP);
        field_mark(definition, REGISTRY_CHECK_TCP_USE_TLS);
    }
    if (size_max > REGISTRY_TEXT_SIZE_MAX ||
        (size_max < REGISTRY_TEXT_SIZE_MAX && !registry_check_connects(check))) {
        field_mark(definition, REGISTRY_CHECK_OUTPUT_SIZE_MAX);
    }
}

static bool is_masked(const struct registry_record *check)
{
    static const uint8_t tags[] = {REGISTRY_CHECK_HTTP, REGISTRY_CHECK_HEADER, REGISTRY_CHECK_BODY};

    for (size_t i = 0; i < sizeof(tags); i++) {
        const struct rk_bytes text = registry_text(check, tags[i]);
        if (text.size > 0 &&
            memmem(text.data, text.size, REGISTRY_HIDDEN, strlen(REGISTRY_HIDDEN)) != NULL) {
            return true;
        }
    }
    return false;
}

bool registration_parse_check(struct registration *registration, const struct rk_json_value *check,
                              const struct registration_check *with, struct registry_record *ret)
{
    struct registry_writer writer = {.kind = REGISTRY_CHECK, .buf = &registration->check_record};
    struct http_response *response = registration->response;

    rk_buf_reset(writer.buf);
    if (!check_id_take(registration, check, with) || !check_write(check, with, &writer, response)) {
        return false;
    }
    if (!registry_record_read(REGISTRY_CHECK, rk_buf_bytes(writer.buf), ret)) {
        return record_fault(response, "Check", "is too long");
    }
    if (is_masked(ret)) {
        return record_fault(response, "Check",
                            "has " REGISTRY_HIDDEN
                            " in place of a value: read it with a token that may write it");
    }
    /* Otherwise the right to register a service would suffice to take a machine's name, or to end its sessions. */
    if (rk_bytes_equal_text(rk_buf_bytes(&registration->check_id), PROXY_CHECK) &&
        registry_text(ret, REGISTRY_CHECK_SERVICE_ID).size > 0) {
        return record_fault(response, "CheckID", "is reserved for the local proxy");
    }
    /* H2PingUseTLS defaults to false in the catalog API. Store that, as an absent field means true. */
    if (with->shows_definition && registry_text(ret, REGISTRY_CHECK_H2PING).size > 0 &&
        field_pick(with->definition, REGISTRY_CHECK_H2PING_USE_TLS).kind == RK_JSON_NULL) {
        ret->fields[REGISTRY_CHECK_H2PING_USE_TLS] = REGISTRY_BYTES("");
    }
    unused_fields_mark(with->definition, ret);
    return true;
}

bool registration_take_check(struct registration *registration, const struct rk_json_value *check,
                             const struct registration_check *with)
{
    struct registry_record record;

    if (!registration_parse_check(registration, check, with, &record)) {
        return false;
    }
    registration_add_check(registration, rk_buf_bytes(&registration->check_id), &record);
    return true;
}

/* --- the command --- */

static bool has_node_id(const struct registration *registration)
{
    struct registry_record node;

    return registry_record_read(REGISTRY_NODE, rk_buf_bytes(&registration->node_record), &node) &&
           registry_text(&node, REGISTRY_NODE_ID).size > 0;
}

struct sm_command registration_command(const struct registration *registration,
                                       const struct registry_registration *options)
{
    struct sm_command command = {.type = SM_COMMAND_REGISTER, .registration = *options};

    if (registration->is_of_catalog && (!options->has_node || has_node_id(registration))) {
        command.type = SM_COMMAND_CATALOG_REGISTER;
    } else if (registration->service_id.size > 0) {
        command.type = SM_COMMAND_REGISTER_DISPLACING;
    } else if (registration->is_kept) {
        command.type = SM_COMMAND_REGISTER_KEPT;
    }
    command.registration.node = rk_buf_bytes(&registration->node);
    command.registration.node_record = rk_buf_bytes(&registration->node_record);
    command.registration.service_id = rk_buf_bytes(&registration->service_id);
    command.registration.service_record = rk_buf_bytes(&registration->service_record);
    command.registration.checks = rk_buf_bytes(&registration->checks);
    return command;
}

/* Predicts the verdict of checks/target.h. A name cannot be resolved here, so any check-targets may cover it. */
static bool may_be_unlisted(const struct api_call *call, const struct registration *registration,
                            struct rk_bytes host)
{
    static const struct rk_networks wildcards = {2, {{.bits = 128}, {{[10] = 0xff, 0xff}, 128}}};
    const struct rk_networks *listed = &call->options->check_targets;
    uint8_t address[RK_IP_SIZE];

    if (rk_host_is_loopback(host) || rk_host_equal(host, rk_bytes_of(registration->origin))) {
        return false;
    }
    return rk_ip_parse((const char *)host.data, host.size, address)
               ? !rk_networks_have(listed, address) && !rk_networks_have(&wildcards, address)
               : listed->count == 0 && !rk_host_equal(host, rk_buf_bytes(&registration->node));
}

/* A check from the catalog API keeps its status if it is not run. */
static void targets_warn(struct api_call *call, const struct registration *registration)
{
    struct rk_bytes rest = rk_buf_bytes(&registration->checks);
    struct rk_bytes id;
    struct rk_bytes record;
    struct registry_record check;
    struct registry_record service = {.kind = REGISTRY_SERVICE};
    struct registry_target target;

    (void)registry_record_read(REGISTRY_SERVICE, rk_buf_bytes(&registration->service_record),
                               &service);
    while (!registration->is_of_catalog && registry_check_next(&rest, &id, &record)) {
        if (registry_record_read(REGISTRY_CHECK, record, &check) &&
            registry_target_read(&check, &service, &target) && target.host.size > 0 &&
            may_be_unlisted(call, registration, target.host) &&
            !registry_check_is_local_to(
                &check,
                registry_local_address(&call->root->registry, rk_buf_bytes(&registration->node)))) {
            warning_add(
                call, "a check stays critical unless its target has the address that this request "
                      "came from: otherwise register from the target, or add it to check-targets");
        }
    }
}

/* A host that runs instances of its own takes all of its instances with it when it fails (checks/host.h). With local checks,
 * another address is expected to be a container's, and the proxy itself declines to check another machine. */
static void foreign_address_warn(struct api_call *call, const struct registration *registration)
{
    enum { INSTANCES_MAX = 64 };
    const struct registry_root *root = &call->root->registry;
    const struct rk_bytes id = rk_buf_bytes(&registration->service_id);
    struct registry_item host;
    struct registry_item other;
    struct registry_record service;
    struct registry_walk walk;

    if (id.size == 0 || !registry_host_check_get(root, rk_buf_bytes(&registration->node), &host) ||
        registry_local_address(root, host.node).size > 0 ||
        !registry_record_read(REGISTRY_SERVICE, rk_buf_bytes(&registration->service_record),
                              &service)) {
        return;
    }
    const struct rk_bytes address = registry_text(&service, REGISTRY_SERVICE_ADDRESS);
    const bool is_own = registry_host_has_address(&host, address) ||
                        rk_host_equal(address, rk_bytes_of(registration->origin));
    bool has_own = false;
    bool has_foreign = false;
    registry_walk_all(&walk, root, REGISTRY_SERVICE, host.node);
    for (uint32_t i = 0; i < INSTANCES_MAX && !has_own && registry_walk_next(&walk, &other); i++) {
        const struct rk_bytes at = registry_text(&other.record, REGISTRY_SERVICE_ADDRESS);
        if ((is_own || !rk_bytes_equal(other.id, id)) &&
            access_shows_service(call->access, &other)) {
            has_own |= registry_host_has_address(&host, at);
            has_foreign |= !registry_host_has_address(&host, at) && !rk_host_equal(at, host.node);
        }
    }
    /* The host's name is probably its own address, although that is too uncertain for the host check. */
    if (is_own ? has_foreign && !has_own : has_own && !rk_host_equal(address, host.node)) {
        warning_add(call, REGISTRY_MIXED_HOST_WARNING);
    }
}

enum api_action registration_propose(struct api_call *call, const struct registration *registration,
                                     const struct registry_registration *options)
{
    const struct sm_command command = registration_command(registration, options);
    const size_t size = registration->node.size + registration->node_record.size +
                        registration->service_id.size + registration->service_record.size +
                        registration->checks.size + options->sidecar.id.size +
                        options->sidecar.record.size + options->sidecar.checks.size + COMMAND_ROOM;

    if (registration->checks.overflowed || size > RK_COMMAND_SIZE_MAX) {
        return answer_text(registration->response, 413, "Request body too large");
    }
    targets_warn(call, registration);
    foreign_address_warn(call, registration);
    return replacement_warn(call, registration, &command) ? propose(call, &command, size)
                                                          : API_READ;
}

/* Takes a NUL-terminated string off the front. Returns NULL at the end. */
static const char *string_take(struct rk_bytes *rest)
{
    const uint8_t *begin = rest->data;
    const uint8_t *end = rest->size > 0 ? memchr(begin, 0, rest->size) : NULL;

    if (end == NULL) {
        return NULL;
    }
    rest->size -= (uint32_t)(end + 1 - begin);
    rest->data = end + 1;
    return (const char *)begin;
}

void registration_report(struct api_call *call, const struct sm_result *result)
{
    struct rk_bytes rest = rk_buf_bytes(&result->body);
    const char *node = string_take(&rest);
    const char *id = string_take(&rest);
    const char *from = string_take(&rest);
    const char *to = string_take(&rest);

    /* Warn, because two machines that share a source address would overwrite each other's instances. */
    if (to != NULL && *to != '\0') {
        rk_log(RK_LOG_WARN, "registry", "address_replaced", RK_TEXT("node", node),
               RK_TEXT("service", id), RK_TEXT("from", from), RK_TEXT("to", to), RK_END);
    }
    while ((node = string_take(&rest)) != NULL && (id = string_take(&rest)) != NULL) {
        rk_log(RK_LOG_INFO, "registry", "instance_displaced", RK_TEXT("node", node),
               RK_TEXT("service", id), RK_END);
        replacement_warn_displaced(call, node, id);
    }
}

static void check_refused(const struct sm_result *result, struct http_response *response)
{
    const struct rk_bytes body = rk_buf_bytes(&result->body);
    const uint8_t *end = body.size == 0 ? NULL : memchr(body.data, 0, body.size);

    RK_ASSERT(end != NULL);
    const char *instance = (const char *)body.data;
    const char *check = (const char *)end + 1;
    const int check_size = (int)(body.data + body.size - end - 1);
    if (result->reason == SM_SERVICE_UNKNOWN) {
        answer_text_begin(response, 500);
        rk_buf_printf(&response->body, "Unknown service ID '%s' for check ID '%.*s'", instance,
                      check_size, check);
        return;
    }
    answer_text_begin(response, HTTP_STATUS_CONFLICT);
    if (*instance == '\0') {
        rk_buf_printf(&response->body,
                      "Check ID '%.*s' belongs to the host itself. Choose another ID, or "
                      "deregister that check first",
                      check_size, check);
    } else {
        rk_buf_printf(&response->body,
                      "Check ID '%.*s' belongs to the instance '%s', which would lose its check. "
                      "Choose another ID, or omit it. To replace that instance, deregister the "
                      "instance first",
                      check_size, check, instance);
    }
}

void registration_refused(const struct sm_result *result, struct http_response *response)
{
    if (result->reason == SM_SERVICE_UNKNOWN || result->reason == SM_CHECK_TAKEN) {
        check_refused(result, response);
    } else if (result->reason == SM_NODE_UNKNOWN) {
        answer_text(response, 500, "Missing node registration");
    } else if (result->reason == SM_KEY_EXISTS) {
        answer_text(response, 500, REGISTRATION_NAME_RESERVED);
    } else {
        RK_ASSERT(result->reason == SM_TOO_MANY_SERVICES);
        answer_text(response, 429, "Too many services or checks");
    }
}
