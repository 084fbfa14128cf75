/* agent_service_checks.c -- the checks that come with a service's registration; see agent_check.h. */
#include <string.h>

#include "api/agent/agent_check.h"
#include "base/assert.h"
#include "registry/check.h"

#define DEFAULT_INTERVAL_NS UINT64_C(10000000000)

/* `{}` and `null` do not define a check. */
static bool defines_check(const struct rk_json_value *check)
{
    struct rk_json_walk walk;
    struct rk_json_value member;
    struct rk_bytes name;

    if (check->kind != RK_JSON_OBJECT) {
        return check->kind != RK_JSON_NULL;
    }
    rk_json_walk_begin(&walk, check);
    while (rk_json_walk_member(&walk, &name, &member)) {
        if (member.kind != RK_JSON_NULL) {
            return true;
        }
    }
    return false;
}

/* Writes "service:ID", or "service:ID:NUMBER" if the service has several checks. */
static void default_id(const struct registration *registration, uint32_t number, uint32_t count,
                       struct rk_buf *ret)
{
    rk_buf_reset(ret);
    rk_buf_append_text(ret, "service:");
    rk_buf_append(ret, registration->service_id.data, registration->service_id.size);
    if (count > 1) {
        rk_buf_append_byte(ret, ':');
        rk_buf_append_u64(ret, number);
    }
}

static struct registry_record service_of(const struct registration *registration)
{
    struct registry_record service;
    const bool is_legal = registry_record_read(
        REGISTRY_SERVICE, rk_buf_bytes(&registration->service_record), &service);

    RK_ASSERT(is_legal); /* validated during parsing */
    return service;
}

/* "Service 'NAME' check" */
static void default_name(const struct registration *registration, struct rk_buf *ret)
{
    const struct registry_record service = service_of(registration);
    const struct rk_bytes name = registry_text(&service, REGISTRY_SERVICE_NAME);

    rk_buf_append_text(ret, "Service '");
    rk_buf_append(ret, name.data, name.size);
    rk_buf_append_text(ret, "' check");
}

struct numbering {
    uint32_t number; /* the number of the latest check */
    uint32_t count;
    struct rk_buf id;
    struct rk_buf name;
};

static bool check_take(struct registration *registration, const struct rk_json_value *check,
                       struct numbering *numbering)
{
    if (check->kind != RK_JSON_OBJECT) {
        return record_fault(registration->response, "Check", "must be an object");
    }
    numbering->number++;
    default_id(registration, numbering->number, numbering->count, &numbering->id);
    const struct registration_check with = {
        .definition = check,
        .default_id = rk_buf_bytes(&numbering->id),
        .default_name = rk_buf_bytes(&numbering->name),
        .service_id = rk_buf_bytes(&registration->service_id),
    };
    return agent_check_take(registration, check, &with);
}

static bool checks_take(struct registration *registration, const struct rk_json_value *one,
                        const struct rk_json_value *many, struct numbering *numbering)
{
    struct rk_json_walk walk;
    struct rk_json_value check;

    if (defines_check(one) && !check_take(registration, one, numbering)) {
        return false;
    }
    if (many->kind == RK_JSON_NULL) {
        return true;
    }
    rk_json_walk_begin(&walk, many);
    while (rk_json_walk_element(&walk, &check)) {
        if (defines_check(&check) && !check_take(registration, &check, numbering)) {
            return false;
        }
    }
    return true;
}

void agent_check_target_write(const struct registry_record *service, struct rk_buf *ret)
{
    const struct rk_bytes own = registry_text(service, REGISTRY_SERVICE_ADDRESS);
    const struct rk_bytes address = own.size > 0 ? own : REGISTRY_BYTES("localhost");
    const bool needs_brackets =
        *address.data != '[' && memchr(address.data, ':', address.size) != NULL;

    rk_buf_append_text(ret, needs_brackets ? "[" : "");
    rk_buf_append(ret, address.data, address.size);
    rk_buf_append_text(ret, needs_brackets ? "]:" : ":");
    rk_buf_append_u64(ret, registry_number(service, REGISTRY_SERVICE_PORT));
}

static void tcp_check_add(struct registration *registration, const struct numbering *numbering,
                          struct rk_bytes target)
{
    struct registry_record check;
    struct rk_buf record;
    struct registry_writer writer = {.kind = REGISTRY_CHECK, .buf = &record};

    rk_buf_init(&record, REGISTRY_RECORD_SIZE_MAX);
    const bool fits =
        registry_put_text(&writer, REGISTRY_CHECK_NAME, rk_buf_bytes(&numbering->name)) &&
        registry_put_text(&writer, REGISTRY_CHECK_SERVICE_ID,
                          rk_buf_bytes(&registration->service_id)) &&
        registry_put_number(&writer, REGISTRY_CHECK_INTERVAL, DEFAULT_INTERVAL_NS) &&
        registry_put_text(&writer, REGISTRY_CHECK_TCP, target) &&
        registry_record_read(REGISTRY_CHECK, rk_buf_bytes(&record), &check);
    RK_ASSERT(fits);
    agent_check_presume(registration, &check);
    registration_add_check(registration, rk_buf_bytes(&numbering->id), &check);
    rk_buf_done(&record);
}

/* Adds the default TCP check, unless the service has no port. */
static void default_check_add(struct registration *registration, struct numbering *numbering)
{
    const struct registry_record service = service_of(registration);
    struct rk_buf target;

    if (registry_number(&service, REGISTRY_SERVICE_PORT) == 0) {
        return;
    }
    rk_buf_init(&target, REGISTRY_TEXT_SIZE_MAX);
    agent_check_target_write(&service, &target);
    default_id(registration, 1, 1, &numbering->id);
    tcp_check_add(registration, numbering, rk_buf_bytes(&target));
    rk_buf_done(&target);
}

bool agent_service_checks_take(struct registration *registration, const struct rk_json_value *body)
{
    enum { TEXT_SIZE_MAX = 1024 };
    const struct rk_json_value one = record_pick(body, "Check", NULL);
    const struct rk_json_value many = record_pick(body, "Checks", NULL);
    const uint32_t reserved = registration->has_heartbeat;
    struct numbering numbering = {.number = reserved, .count = reserved + defines_check(&one)};
    struct rk_json_walk walk;
    struct rk_json_value check;

    if (many.kind != RK_JSON_NULL && many.kind != RK_JSON_ARRAY) {
        return record_fault(registration->response, "Checks", "must be an array");
    }
    if (many.kind == RK_JSON_ARRAY) {
        rk_json_walk_begin(&walk, &many);
        while (rk_json_walk_element(&walk, &check)) {
            numbering.count += defines_check(&check);
        }
    }
    rk_buf_init(&numbering.id, TEXT_SIZE_MAX);
    rk_buf_init(&numbering.name, TEXT_SIZE_MAX);
    default_name(registration, &numbering.name);
    if (numbering.count == 0 && registration->options->check_by_default) {
        default_check_add(registration, &numbering);
    }
    const bool is_good = checks_take(registration, &one, &many, &numbering);
    rk_buf_done(&numbering.id);
    rk_buf_done(&numbering.name);
    return is_good;
}
