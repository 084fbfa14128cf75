#include "apps/attempt.h"

#include <stdio.h>

#include "apps/compose.h"
#include "apps/held.h"
#include "apps/predecessors.h"
#include "base/assert.h"

enum { COMPOSITIONS_MAX = 8 };

static void fault_explain(struct app_merge *merge)
{
    char detail[SM_APP_DETAIL_SIZE_MAX];

    (void)snprintf(detail, sizeof(detail),
                   "without the settings that are held back, %.800s; change them, or release them "
                   "with `raftkv app retry`",
                   merge->detail);
    app_merge_fail(merge, merge->fault, detail);
}

void app_attempt_make(struct app_trial *trial, const struct sm_app *app, bool has_gate,
                      struct app_merge *merge, struct sm_app_layers *ret_layers)
{
    const struct sm_app_version merged = {.layers = app->definition.layers,
                                          .document = rk_buf_bytes(&merge->document),
                                          .sources = rk_buf_bytes(&merge->sources)};
    struct app_merge composed = {.fault = SM_APP_OK};
    struct app_paths taken = {.count = 0};
    struct sm_app_version served;
    struct app_content stable;
    struct app_content keys;
    struct app_held held;
    uint32_t count = 0;
    const bool exists =
        sm_app_version_get(trial->root, app->definition.name, app->stable_number, &served);

    RK_ASSERT(exists);
    app_content_open(&served, &stable);
    app_content_open(&merged, &keys);
    app_held_open(trial->root, app, stable.root, &held);
    app_held_follow(&held, keys.root);
    struct app_gate *gate =
        has_gate ? app_predecessors_new(trial, app, &stable, &keys, &held) : NULL;
    do {
        app_paths_done(&taken);
        app_held_paths(&held, &taken);
        if (taken.count == 0) {
            break;
        }
        app_merge_done(&composed);
        app_compose(&keys, &stable, &taken, &composed, ret_layers);
        app_merge_validate(trial, &app->definition, &composed);
    } while (composed.fault == SM_APP_SCHEMA && ++count < COMPOSITIONS_MAX && app_held_skip(&held));
    if (taken.count > 0) {
        app_merge_done(merge);
        *merge = composed;
    } else {
        app_merge_done(&composed);
        *ret_layers = merged.layers;
    }
    merge->held = taken;
    if (gate != NULL) {
        app_predecessors_finish(gate, merge);
    }
    if (merge->fault != SM_APP_OK) {
        fault_explain(merge);
    } else if (!app_held_encode(&held, &merge->record)) {
        app_merge_fail(merge, SM_APP_LIMIT,
                       "too many settings are held back; revert them, or release them with `raftkv "
                       "app retry`");
    }
    app_held_close(&held);
    app_content_close(&keys);
    app_content_close(&stable);
}
