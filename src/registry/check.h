/* check.h -- classifies health checks, and counts failing instances and hosts.
 *
 * Thread: any thread that holds the root. */
#ifndef RK_REGISTRY_CHECK_H
#define RK_REGISTRY_CHECK_H

#include "registry/output.h"
#include "registry/read.h"

/* Consul's well-known check IDs. An instance's maintenance check appends ":" and the instance ID. */
#define REGISTRY_HOST_CHECK          "serfHealth"
#define REGISTRY_NODE_MAINTENANCE    "_node_maintenance"
#define REGISTRY_SERVICE_MAINTENANCE "_service_maintenance"

/* A TTL update shows for one TTL that its host is alive, but no longer than this, so that a daily job cannot hide a dead
 * host for a day. */
enum { REGISTRY_HOST_EVIDENCE_MS_MAX = 60 * 1000 };

#define REGISTRY_MIXED_HOST_WARNING                                                             \
    "this host has instances at its own address and at another, and all leave lookups when it " \
    "stops: register those of another machine with /v1/catalog/register"

/* Converts a string literal to rk_bytes. */
#define REGISTRY_BYTES(text) \
    ((struct rk_bytes){.data = (const uint8_t *)(text), .size = sizeof(text) - 1})

enum registry_status registry_check_status(const struct registry_item *check);

static inline struct rk_bytes registry_check_output(const struct registry_record *check)
{
    return registry_text(check, REGISTRY_CHECK_OUTPUT);
}

/* Returns true for HTTP, TCP and gRPC checks, for which a member connects to the target. */
bool registry_check_connects(const struct registry_record *check);
/* Returns true for script and Docker checks, which RaftKV never runs. */
bool registry_check_is_script(const struct registry_record *check);
/* Whether RaftKV declines to run the check because of its type, its target or an invalid definition. Its status then
 * says nothing about the instance. Displacement depends on this result, so a change needs a new feature level. */
bool registry_check_is_declined(const struct registry_record *check);
/* Whether the check has a TTL that has not expired. Its status may be critical. */
bool registry_check_has_unexpired_ttl(const struct registry_record *check);
bool registry_check_is_maintenance(const struct registry_item *check);
/* Returns true for the serfHealth check that the registry creates for a non-member host; its origin is the
 * host's address. A client's own check with that ID does not qualify. */
bool registry_check_is_of_host(const struct registry_item *check);
/* Finds that check of the catalog node `node`. Returns false if the node has none. */
bool registry_host_check_get(const struct registry_root *root, struct rk_bytes node,
                             struct registry_item *ret);
/* A vital check removes instances if it stays critical: a host's serfHealth, or an instance's
 * non-maintenance check. */
bool registry_check_is_vital(const struct registry_item *check);

/* Counts instances (REGISTRY_SERVICE) or hosts (REGISTRY_NODE) by their vital checks. O(log n). */
struct registry_tally {
    uint64_t checked;  /* those with at least one check */
    uint64_t critical; /* those with at least one critical check */
};
struct registry_tally registry_tally(const struct registry_root *root, enum registry_kind of);
/* Returns the Unix time since which a critical check, or any of its instance, has been critical. Returns 0 if that is unknown,
 * as after a snapshot, or if the clock has been stepped since. `epoch_ms` is the current value of registry.epoch_ms. */
uint64_t registry_failing_since_ms(const struct registry_root *root,
                                   const struct registry_item *check, uint64_t epoch_ms);

#endif
