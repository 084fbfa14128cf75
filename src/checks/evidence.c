#include "checks/evidence.h"

#include "base/equal.h"
#include "base/net/local_proxy.h"
#include "base/time_units.h"
#include "checks/host.h"
#include "registry/probed.h"

enum { CHECKS_MAX = 64 }; /* further checks of a host are not examined */

/* Only the leader sees the updates. It keeps the host passing for as long as this holds (node/leader/host_liveness.h). */
static bool is_updated(const struct registry_item *check)
{
    const uint64_t ttl_ms = registry_number(&check->record, REGISTRY_CHECK_TTL) / NS_PER_MS;

    return registry_check_has_unexpired_ttl(&check->record) &&
           (ttl_ms <= REGISTRY_HOST_EVIDENCE_MS_MAX || rk_bytes_equal_text(check->id, PROXY_CHECK));
}

static bool connects_to_host(const struct registry_root *root, const struct registry_item *check,
                             const struct registry_item *host)
{
    const struct rk_bytes id = registry_text(&check->record, REGISTRY_CHECK_SERVICE_ID);
    struct registry_target target;
    struct registry_item instance = {.record = {.kind = REGISTRY_SERVICE}};
    const bool has_target = registry_target_read(&check->record, &instance.record, &target);

    if (target.host.size == 0 && registry_get(root, REGISTRY_SERVICE, check->node, id, &instance)) {
        (void)registry_target_read(&check->record, &instance.record, &target);
    }
    return has_target && registry_host_has_address(host, target.host);
}

static bool is_answered(const struct runner *runner, const struct registry_item *check,
                        const struct registry_item *host)
{
    const uint64_t hash = roster_check_hash(check->node, check->id);

    return check_kind_of(check) == CHECK_PROBED && !check_is_new(check) &&
           !registry_check_is_declined(&check->record) &&
           (registry_check_status(check) == REGISTRY_PASSING ||
            registry_check_cause(check) == REGISTRY_CAUSE_STANDBY) &&
           check_interval_ms(check) * check_failures_needed(check) <= check_interval_ms(host) &&
           check_timeout_ms(check) * check_failures_needed(check) <= PROBE_TIMEOUT_DEFAULT_MS &&
           connects_to_host(&runner->root->registry, check, host) &&
           !confirm_is_doubted(runner, hash);
}

bool evidence_shows_alive(const struct runner *runner, const struct registry_item *check)
{
    const struct registry_root *root = &runner->root->registry;
    struct registry_walk walk;
    struct registry_item other;

    if (registry_output_kind(registry_check_output(&check->record)) != REGISTRY_OUTPUT_HOST_ALIVE) {
        return false;
    }
    registry_walk_all(&walk, root, REGISTRY_CHECK, check->node);
    for (uint32_t i = 0; i < CHECKS_MAX && registry_walk_next(&walk, &other); i++) {
        if (is_updated(&other) || is_answered(runner, &other, check)) {
            return host_known_port(root, check) != 0;
        }
    }
    return false;
}
