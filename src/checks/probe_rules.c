#include "checks/probe_rules.h"

#include <stdio.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/net/origin.h"
#include "checks/connector.h"

enum { NAMES_KEPT_MS = 5000 };

static struct probe_listener listener_parse(const struct probe_own_port *own)
{
    struct probe_listener ret = {.host = "0.0.0.0", .is_client = own->is_client};
    const struct rk_address_parts parts = rk_address_split(own->address);

    if (parts.port < 0) {
        return ret;
    }
    if (parts.bare_host.size > 0) {
        (void)snprintf(ret.host, sizeof ret.host, "%.*s", (int)parts.bare_host.size,
                       (const char *)parts.bare_host.data);
        ret.host[strcspn(ret.host, "%")] = '\0'; /* the zone */
    }
    ret.port = (uint16_t)parts.port;
    ret.stale_at_ms = target_host_parse(ret.host, &ret.addresses) ? UINT64_MAX : 0;
    return ret;
}

static void recall(const struct probe_rules *rules, struct probe_listener *listener)
{
    for (uint32_t i = 0; i < rules->listeners_count && listener->stale_at_ms == 0; i++) {
        if (strcmp(rules->listeners[i].host, listener->host) == 0) {
            listener->addresses = rules->listeners[i].addresses;
            listener->stale_at_ms = rules->listeners[i].stale_at_ms;
        }
    }
}

void probe_rules_set(struct probe_rules *rules, const struct rk_networks *allowed,
                     const struct probe_own_port *own, uint32_t own_count)
{
    struct probe_rules next = {.allowed = *allowed, .listeners_count = own_count};

    RK_ASSERT(own_count <= PROBE_OWN_PORTS_MAX);
    for (uint32_t i = 0; i < own_count; i++) {
        next.listeners[i] = listener_parse(&own[i]);
        recall(rules, &next.listeners[i]);
    }
    *rules = next;
}

bool probe_rules_refresh(const struct probe_rules *rules, uint16_t port, struct resolver *resolver)
{
    bool is_asked = false;

    for (uint32_t i = 0; i < rules->listeners_count; i++) {
        const struct probe_listener *listener = &rules->listeners[i];
        if (listener->port == port && listener->stale_at_ms <= rk_monotonic_ms()) {
            is_asked |= resolver_start_lookup(resolver, listener->host);
        }
    }
    return is_asked;
}

void probe_rules_learn(struct probe_rules *rules, const struct resolver_answer *answer)
{
    for (uint32_t i = 0; i < rules->listeners_count; i++) {
        struct probe_listener *listener = &rules->listeners[i];
        if (strcmp(listener->host, answer->name) != 0) {
            continue;
        }
        listener->stale_at_ms = rk_monotonic_ms() + NAMES_KEPT_MS;
        if (answer->count > 0) {
            listener->addresses = resolver_first_addresses(answer);
        }
    }
}

/* Stores one entry per address of the listener, or one unresolved entry. Returns their number. */
static uint32_t own_ports_of(const struct probe_listener *listener, struct target_own_port *ret)
{
    const uint32_t count = listener->addresses.count;

    ret[0] = (struct target_own_port){
        .port = listener->port, .is_client = listener->is_client, .is_unresolved = count == 0};
    for (uint32_t i = 0; i < count; i++) {
        ret[i] = ret[0];
        ret[i].address = listener->addresses.at[i];
        ret[i].is_local = connector_is_local(&ret[i].address);
    }
    return count > 0 ? count : 1;
}

enum target_verdict probe_rules_validate(const struct probe_rules *rules, struct target target)
{
    struct target_own_port own[PROBE_OWN_PORTS_MAX * TARGET_ADDRESSES_MAX];
    struct target_rules known = {.allowed = rules->allowed, .own = own};

    for (uint32_t i = 0; i < rules->listeners_count; i++) {
        if (rules->listeners[i].port == target.port) {
            known.own_count += own_ports_of(&rules->listeners[i], own + known.own_count);
        }
    }
    target.is_local = known.own_count > 0 && connector_is_local(&target.address);
    return target_validate(&known, &target);
}
