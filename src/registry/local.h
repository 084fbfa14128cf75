/* local.h -- decides whether the members or a machine's own proxy run a check. See "Local checks" in docs/internals/proxy.md.
 *
 * Only the proxy's check and the marks of a dead machine record the choice, in REGISTRY_CHECK_LOCAL_TO. The other checks are stored
 * in the same way on every machine, so they change hands without a registration.
 *
 * Thread: any thread that holds the root. */
#ifndef RK_REGISTRY_LOCAL_H
#define RK_REGISTRY_LOCAL_H

#include "registry/check.h"

enum { REGISTRY_LOCAL_CHECKS_MAX = 1024 }; /* the members check a host that has more checks */

enum registry_runner {
    REGISTRY_RUN_BY_MEMBERS,
    REGISTRY_RUN_BY_PROXY,
    REGISTRY_RUN_BY_NOBODY, /* the proxy that ran it is gone */
};

/* Returns the address of the host's proxy if that runs local checks, and otherwise nothing. */
struct rk_bytes registry_local_address(const struct registry_root *root, struct rk_bytes node);
/* Whether a proxy with this address runs the check, which must have been registered from there. */
bool registry_check_is_local_to(const struct registry_record *check, struct rk_bytes address);
/* `check` is an HTTP, TCP or gRPC check, or a host's serfHealth, for which the proxy's own check stands in. */
enum registry_runner registry_check_runner(const struct registry_root *root,
                                           const struct registry_item *check);

/* A check as a member lists it for the proxy. The encoding is not stored. */
struct registry_local_check {
    struct registry_item item; /* without its node */
    struct rk_bytes url;       /* replaces an HTTP target that is only a path; otherwise empty */
    bool is_awaited;           /* a rollout waits for a success, even if it changes nothing */
};

void registry_local_check_put(struct rk_buf *listing, const struct registry_local_check *check);
/* Consumes one check, which points into `listing`. Returns false at the end or if it is invalid. */
bool registry_local_check_next(struct rk_bytes *listing, struct registry_local_check *ret);

#endif
