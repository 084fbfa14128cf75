#include "checks/target.h"

#include <string.h>
#include <strings.h>

#define V4(...) {[10] = 0xff, 0xff, __VA_ARGS__}

enum { V4_AT = 12, V4_BITS = 8 * V4_AT };

static const struct target_addresses localhost = {.count = 2,
                                                  .at = {{V4(127, 0, 0, 1)}, {{[15] = 1}}}};

static const struct rk_networks reserved = {
    .count = 12,
    .network =
        {
            {V4(0), V4_BITS + 8},            /* unspecified: reaches this machine */
            {V4(169, 254), V4_BITS + 16},    /* link-local, with most clouds' metadata */
            {V4(224), V4_BITS + 4},          /* multicast */
            {V4(255, 255, 255, 255), 128},   /* broadcast */
            {V4(100, 100, 100, 200), 128},   /* metadata: Alibaba */
            {V4(168, 63, 129, 16), 128},     /* Azure */
            {V4(192, 0, 0, 192), 128},       /* Oracle */
            {{0xfd, 0x00, 0x0e, 0xc2}, 112}, /* AWS */
            {{0xfd, 0x20, 0x00, 0xce, [14] = 0x02, 0x54}, 128}, /* Google */
            {{0}, 96},                                          /* unspecified, IPv4-compatible */
            {{0xfe, 0x80}, 10},                                 /* link-local */
            {{0xff}, 8},                                        /* multicast */
        },
};

static bool are_equal(const struct target_address *one, const struct target_address *other)
{
    return memcmp(one->bytes, other->bytes, RK_IP_SIZE) == 0;
}

static bool is_localhost(const struct target_address *address)
{
    return are_equal(address, &localhost.at[0]) || are_equal(address, &localhost.at[1]);
}

bool target_is_loopback(const struct target_address *address)
{
    return is_localhost(address) || memcmp(address->bytes, localhost.at[0].bytes, V4_AT + 1) == 0;
}

/* A NAT64 gateway translates 64:ff9b::a.b.c.d to a.b.c.d. */
static bool is_reserved(struct target_address address)
{
    static const uint8_t nat64[V4_AT] = {0x00, 0x64, 0xff, 0x9b};

    if (memcmp(address.bytes, nat64, V4_AT) == 0) {
        memcpy(address.bytes, localhost.at[0].bytes, V4_AT);
    }
    return !target_is_loopback(&address) && rk_networks_have(&reserved, address.bytes);
}

static bool is_origin(const struct target *target)
{
    return target->origin != NULL &&
           (are_equal(target->origin, &target->address) ||
            (target_is_loopback(target->origin) && is_localhost(&target->address)));
}

static enum target_verdict validate_port(const struct target_own_port *own,
                                         const struct target *target)
{
    if (own->port != target->port || (own->is_client && target->is_health_request)) {
        return TARGET_ALLOWED;
    }
    if (own->is_unresolved) {
        return TARGET_MAYBE_OWN_PORT;
    }
    const bool is_there =
        are_equal(&own->address, &target->address) || (own->is_local && target->is_local);
    return is_there ? TARGET_OWN_PORT : TARGET_ALLOWED;
}

enum target_verdict target_validate(const struct target_rules *rules, const struct target *target)
{
    if (is_reserved(target->address)) {
        return TARGET_RESERVED;
    }
    for (uint32_t i = 0; i < rules->own_count; i++) {
        const enum target_verdict verdict = validate_port(&rules->own[i], target);
        if (verdict != TARGET_ALLOWED) {
            return verdict;
        }
    }
    const bool is_listed = rk_networks_have(&rules->allowed, target->address.bytes);
    return is_listed || is_origin(target) ? TARGET_ALLOWED : TARGET_NOT_LISTED;
}

const char *target_verdict_text(enum target_verdict verdict)
{
    static const char *const texts[] = {
        [TARGET_ALLOWED] = "",
        [TARGET_NOT_LISTED] =
            "the registration did not come from this address, and check-targets does not list it",
        [TARGET_RESERVED] = "link-local, metadata, unspecified and multicast addresses are never "
                            "checked, whatever check-targets lists",
        [TARGET_OWN_PORT] = "the cluster's own ports are never checked, whatever check-targets "
                            "lists, except by GET /, /healthz or /readyz of a client port",
        [TARGET_MAYBE_OWN_PORT] =
            "a member whose name does not resolve uses this port, and the cluster's own ports are "
            "never checked, whatever check-targets lists",
    };

    return texts[verdict];
}

bool target_is_health_request(const char *method, const char *path, const char *query)
{
    return strcmp(method, "GET") == 0 && query == NULL &&
           (strcmp(path, "/") == 0 || strcmp(path, "/healthz") == 0 ||
            strcmp(path, "/readyz") == 0);
}

bool target_host_parse(const char *host, struct target_addresses *ret)
{
    if (strcasecmp(host, "localhost") == 0 || strcasecmp(host, "localhost.") == 0) {
        *ret = localhost;
        return true;
    }
    ret->count = rk_ip_parse(host, strlen(host), ret->at[0].bytes) ? 1 : 0;
    return ret->count > 0;
}

bool target_host_is_wildcard(const char *host)
{
    static const struct target_address any_v4 = {V4(0)};
    static const struct target_address any_v6 = {{0}};
    struct target_address address;

    return rk_ip_parse(host, strlen(host), address.bytes) &&
           (are_equal(&address, &any_v4) || are_equal(&address, &any_v6));
}

bool target_host_is_loopback(const char *host)
{
    struct target_addresses addresses;

    return target_host_parse(host, &addresses) && target_is_loopback(&addresses.at[0]);
}
