/* probe_rules.h -- what target_judge() needs to know of the world: where the cluster's own ports are.
 *
 * A member's name is looked up only when a check aims at that member's port number. If the lookup fails, the
 * last known addresses stand.
 *
 * Thread: the prober's. Zeroed, the rules allow origins only; nothing is allocated.
 */
#ifndef RK_CHECKS_PROBE_RULES_H
#define RK_CHECKS_PROBE_RULES_H

#include "base/net/resolver.h"
#include "checks/probe.h"

struct probe_listener {
    char host[TARGET_NAME_SIZE];
    uint16_t port; /* 0: it has none */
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

/* Asks for the names that a target at `port` cannot be judged without. True: wait for their answers. */
bool probe_rules_refresh(const struct probe_rules *rules, uint16_t port, struct resolver *resolver);
void probe_rules_learn(struct probe_rules *rules, const struct resolver_answer *answer);

/* Finds out target.is_local by itself. */
enum target_verdict probe_rules_judge(const struct probe_rules *rules, struct target target);

#endif
