/* mark.h -- critical checks that keep the instances of a machine that is gone out of lookups.
 *
 * Whatever gets the machine's address would otherwise make their checks pass again. A mark is an expired TTL check, so its
 * instance is deregistered like any other of a dead machine. REGISTRY_MARK_UNCHECKED is one only if the instance had failed
 * before, because losing a check is no evidence of that. Registering the instance again removes the mark.
 *
 * Thread: any thread that holds the root. */
#ifndef RK_REGISTRY_MARK_H
#define RK_REGISTRY_MARK_H

#include "registry/check.h"

enum registry_mark {
    REGISTRY_MARK_DEAD,     /* the machine may still return, and then the leader removes the mark */
    REGISTRY_MARK_REPLACED, /* another machine has its name, or its address and port */
    REGISTRY_MARK_UNCHECKED, /* another instance has taken one of its checks, and it may still be running */
};

/* A registration takes further marks while its checks are smaller than this. */
enum { REGISTRY_MARKS_SIZE_MAX = 256 * 1024 };

/* Finds the check that exists while the host's named proxy is alive. */
bool registry_proxy_check_get(const struct registry_root *root, struct rk_bytes node,
                              struct registry_item *ret);

bool registry_check_is_mark(const struct registry_item *check, enum registry_mark mark);
bool registry_has_mark(const struct registry_root *root, struct rk_bytes node,
                       struct rk_bytes instance, enum registry_mark mark);

/* Whether the host has instances, and all of them are marked as dead. */
bool registry_is_all_dead(const struct registry_root *root, struct rk_bytes node);

/* Appends the mark to the `checks` of a registration, unless the instance has it or has no room for another check.
 * `local_to` is the address of a machine with local checks (local.h), and otherwise empty. */
void registry_mark_put(struct rk_buf *checks, const struct registry_root *root,
                       const struct registry_item *instance, enum registry_mark mark,
                       struct rk_bytes local_to);

#endif
