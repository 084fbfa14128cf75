/* check.h -- of which kind a check is, and how many instances fail theirs.
 *
 * Thread: any, on a root that somebody holds.
 */
#ifndef RK_REGISTRY_CHECK_H
#define RK_REGISTRY_CHECK_H

#include "registry/read.h"

/* IDs that Consul's clients know. That of an instance's maintenance goes on with ":" and its ID. */
#define REGISTRY_HOST_CHECK          "serfHealth"
#define REGISTRY_NODE_MAINTENANCE    "_node_maintenance"
#define REGISTRY_SERVICE_MAINTENANCE "_service_maintenance"

/* Parts of outputs from which outage.h tells why a check fails. */
#define REGISTRY_TTL_EXPIRED_TEXT  "TTL expired"
#define REGISTRY_NOT_ACCEPTED_TEXT "timeout: the connection was not accepted"
#define REGISTRY_UNRESOLVED_TEXT   "cannot resolve "
#define REGISTRY_RESPONSE_TEXT     " Output: "
#define REGISTRY_HOST_PORT_TEXT    ": last answer on port "

/* Begins the output of a check that its member declined to run. */
#define REGISTRY_NOT_RUN_TEXT "This check is not run: "

/* Of a string literal. */
#define REGISTRY_BYTES(text) \
    ((struct rk_bytes){.data = (const uint8_t *)(text), .size = sizeof(text) - 1})

enum registry_status registry_check_status(const struct registry_item *check);

/* HTTP, TCP or gRPC: a member connects to what it names. */
bool registry_check_connects(const struct registry_record *check);
/* A script or Docker check, which nobody runs. */
bool registry_check_is_script(const struct registry_record *check);
/* Whether RaftKV declines to run the check because of its type, its target or an invalid definition. Its status then
 * says nothing about the instance. Displacement depends on this result, so a change needs a new feature level. */
bool registry_check_is_declined(const struct registry_record *check);
bool registry_check_is_maintenance(const struct registry_item *check);
/* The serfHealth that the registry gives a host which is no member; its origin is the host's address. A
 * check that a client calls so is none. */
bool registry_check_is_of_host(const struct registry_item *check);
/* Finds that check of the catalog node `node`. Returns false if the node has none. */
bool registry_host_check_get(const struct registry_root *root, struct rk_bytes node,
                             struct registry_item *ret);
/* Instances are removed if it is critical for long: one of an instance but its maintenance, or a host's. */
bool registry_check_is_vital(const struct registry_item *check);

/* Of instances (REGISTRY_SERVICE) or hosts (REGISTRY_NODE), by their vital checks. O(log n). */
struct registry_tally {
    uint64_t checked;  /* with a check */
    uint64_t critical; /* of these, with a critical one */
};
struct registry_tally registry_tally(const struct registry_root *root, enum registry_kind of);

#endif
