/* probe_rules.h -- tracks the addresses of the cluster's own ports, for target_validate().
 *
 * A member's host name is resolved only when a check targets that member's port number. If the lookup
 * fails, the last known addresses stay in use.
 *
 * Thread: the prober's. Zeroed rules allow only a registration's source address. Nothing is allocated. */
#ifndef RK_CHECKS_PROBE_RULES_H
#define RK_CHECKS_PROBE_RULES_H

#include "base/net/resolver.h"
#include "checks/probe.h"

struct probe_listener {
    char host[TARGET_NAME_SIZE];
    uint16_t port; /* 0 if the address has no port */
    bool is_client;
    struct target_addresses addresses;
    uint64_t stale_at_ms;
};

struct probe_rules {
    struct rk_networks allowed;
    struct probe_listener listeners[PROBE_OWN_PORTS_MAX];
    uint32_t listeners_count;
};

void probe_rules_set(struct probe_rules *rules, const struct rk_networks *allowed,
                     const struct probe_own_port *own, uint32_t own_count);

/* Starts the lookups needed to validate a target on `port`. Returns true if the caller must wait for them. */
bool probe_rules_refresh(const struct probe_rules *rules, uint16_t port, struct resolver *resolver);
void probe_rules_learn(struct probe_rules *rules, const struct resolver_answer *answer);

/* Fills in target.is_local and calls target_validate(). */
enum target_verdict probe_rules_validate(const struct probe_rules *rules, struct target target);

#endif
