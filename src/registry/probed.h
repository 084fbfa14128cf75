/* probed.h -- reads the target of an HTTP, TCP or gRPC check, and the cause of its last failure.
 *
 * Displacement depends on these results, so a change needs a new feature level.
 *
 * Thread: any thread that holds the root. */
#ifndef RK_REGISTRY_PROBED_H
#define RK_REGISTRY_PROBED_H

#include "registry/check.h"

#define REGISTRY_HIDDEN "<hidden>"

/* The texts point into the record. */
struct registry_target {
    uint8_t tag;          /* REGISTRY_CHECK_HTTP, REGISTRY_CHECK_TCP or REGISTRY_CHECK_GRPC */
    struct rk_bytes host; /* without brackets; empty for a path on an instance without an Address */
    uint32_t port;        /* 0: neither given nor implied by the scheme */
    struct rk_bytes path; /* after the first slash, with the query; or the gRPC service */
};

/* Returns false if the check connects nowhere. A bare path gets the Address and port of `service`, which is an empty record for
 * a node's check. The target is not validated. */
bool registry_target_read(const struct registry_record *check,
                          const struct registry_record *service, struct registry_target *ret);
/* Writes a target with REGISTRY_HIDDEN in place of its user information and its query, which can hold a password. Truncates
 * it to `size`, which includes the NUL. Returns `ret`. */
const char *registry_target_mask(struct rk_bytes target, char *ret, size_t size);
/* Whether a target with this host stands for the instance's own machine, as `localhost` does. */
bool registry_host_is_local(struct rk_bytes host);

/* Whether an instance with this Address, which may be empty, is known to run on the host whose serfHealth is `check`. */
bool registry_host_has_address(const struct registry_item *check, struct rk_bytes address);

/* Returns REGISTRY_CAUSE_OTHER if the check is not critical, or is not probed. */
enum registry_cause registry_check_cause(const struct registry_item *check);
/* Whether any check of the instance that `check` belongs to fails for this cause. False for a node's check. */
bool registry_instance_has_cause(const struct registry_root *root,
                                 const struct registry_item *check, enum registry_cause cause);

#endif
