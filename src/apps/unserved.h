/* unserved.h -- finds the settings of a merged document that an app does not serve, and the reason for each.
 *
 * Thread: any, on a held root.
 */
#ifndef RK_APPS_UNSERVED_H
#define RK_APPS_UNSERVED_H

#include "statemachine/apps/apps.h"

enum app_unserved_state {
    APP_UNSERVED_CANDIDATE,   /* the running rollout has the wanted value */
    APP_UNSERVED_HELD,        /* only the keys have it */
    APP_UNSERVED_OVERWRITTEN, /* the keys no longer have it either */
};
enum { APP_UNSERVED_STATES = APP_UNSERVED_OVERWRITTEN + 1 };

struct app_unserved_query {
    raft_index index;
    /* What the keys held after `index`. Only its document, sources and layers are used. */
    const struct sm_app_version *wanted;
    /* A bit for each layer that was merged into `wanted` with its current content, because the former is unknown. */
    uint32_t newer_layers;
    /* The document that the keys hold now; empty if they cannot be merged. */
    struct rk_bytes current;
    /* Whether to compare the settings of a key. `key` is valid during the call, and is empty if it is unknown. */
    bool (*selects)(void *context, struct rk_bytes key);
    /* May be called repeatedly for one key. */
    void (*visit)(void *context, struct rk_bytes key, enum app_unserved_state state);
    void *context;
};

/* Visits the selected keys whose values or removals differ from the stable version or from the candidate. Settings that were
 * added after the index, or that other keys overrode at the index, are ignored. Returns false if the result is unknown. */
RK_MUST_USE bool app_unserved_visit(const struct sm_root *root, const struct sm_app *app,
                                    const struct app_unserved_query *query);

#endif
