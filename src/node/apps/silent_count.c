#include "node/apps/silent_count.h"

#include "statemachine/apps/reporters.h"
#include "statemachine/apps/rollout.h"

enum { SLICE = 256, INTERVAL_MS = 50 };

static struct rk_bytes recall(const struct outage_name *name)
{
    return (struct rk_bytes){name->bytes, name->size};
}

static void remember(struct outage_name *name, struct rk_bytes bytes)
{
    rk_bytes_copy(name->bytes, bytes);
    name->size = bytes.size;
}

/* Returns false if the current app has no more instances. */
static bool count_instance(struct silent_count *count, const struct sm_root *root)
{
    const struct sm_rollout rollout = sm_rollout_get(root, recall(&count->app));
    struct sm_app app;
    struct sm_reporters walk;
    struct registry_item item;
    struct sm_app_instance instance;

    if (!sm_rollout_is_active(&rollout) || !sm_app_get(root, recall(&count->app), &app)) {
        return false;
    }
    sm_reporters_begin(&walk, root, &app.definition);
    sm_reporters_seek(&walk, recall(&count->node), recall(&count->id));
    if (!sm_reporters_next(&walk, &item)) {
        return false;
    }
    sm_app_instance_read(root, &app, &rollout, &item, &instance);
    count->partial += instance.is_chosen && instance.own_health == SM_APP_CRITICAL;
    remember(&count->node, item.node);
    remember(&count->id, item.id);
    return true;
}

void silent_count_continue(struct silent_count *count, const struct sm_root *root, uint64_t now_ms)
{
    struct rk_bytes next;

    if (now_ms < count->due_ms) {
        return;
    }
    count->due_ms = now_ms + INTERVAL_MS;
    for (uint32_t i = 0; i < SLICE; i++) {
        if (count_instance(count, root)) {
            continue;
        }
        if (!sm_app_next_unsettled(root, recall(&count->app), &next)) {
            *count = (struct silent_count){.total = count->partial, .due_ms = count->due_ms};
            return;
        }
        remember(&count->app, next);
        count->node.size = 0;
        count->id.size = 0;
    }
}
