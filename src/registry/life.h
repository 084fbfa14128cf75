/* life.h -- the evidence that an instance is running, or that it is gone.
 *
 * Besides the checks, it counts what has happened recently. A row's `stamp_ms` is the cluster time until which that holds:
 *
 *   - An instance has just registered. The stamp is 1 once its program has shown itself, and 0 if its host has failed since.
 *   - A host check has just recovered.
 *
 * A new stamp changes no index.
 *
 * Replicated commands depend on these results, so a change needs a new feature level.
 *
 * Thread: any thread that holds the root. */
#ifndef RK_REGISTRY_LIFE_H
#define RK_REGISTRY_LIFE_H

#include "registry/check.h"

enum {
    REGISTRY_RECENT_MS = 10 * 60 * 1000,
    /* For an instance that registers again while it answers. If its program has restarted, that answer is an old one. */
    REGISTRY_RESTART_MS = 30 * 1000,
};

/* What the checks of an instance show. Each field is true if it is for any of them. */
struct registry_life {
    bool answers;      /* a program answers a probe, with any status */
    bool has_ttl;      /* a TTL has not expired */
    bool has_failed;   /* a TTL has expired, or a probe finds a closed port or a silent machine */
    bool has_deadline; /* DeregisterCriticalServiceAfter is set */
};
struct registry_life registry_life_of(const struct registry_root *root,
                                      const struct registry_item *instance);

/* What it means for an instance that another one registers at its address and port. */
enum registry_fate {
    REGISTRY_STAYS,
    REGISTRY_GONE,
    REGISTRY_DOUBTFUL, /* its machine has died, so whatever is at its address now may be another one */
};
enum registry_fate registry_fate_of(const struct registry_root *root,
                                    const struct registry_item *instance, uint64_t time_ms);

#endif
