#include "unit/api/apps/app_leader.h"

#include "apps/result.h"
#include "base/assert.h"
#include "base/le.h"
#include "rollouts/planner.h"

static void apply(struct sm *sm, struct sm_place *last, const struct sm_command *command)
{
    struct sm_result result;
    struct rk_buf bytes;

    rk_buf_init(&bytes, RK_COMMAND_SIZE_MAX);
    sm_command_encode(command, &bytes);
    last->index++;
    const enum rk_status status = sm_apply(sm, last, rk_buf_bytes(&bytes), &result);
    RK_ASSERT(status == RK_OK);
    sm_result_done(&result);
    rk_buf_done(&bytes);
}

void app_leader_merge(struct sm *sm, struct sm_place *last)
{
    const struct sm_root root = sm_publish(sm);
    struct sm_app app = {.create_index = 0};

    while (sm_app_next(&root, app.definition.name, &app)) {
        struct rk_uuid id = {.bytes = {0}};
        struct sm_app_merged merged;
        struct app_merge merge;
        struct rk_buf item;
        if (!sm_app_is_stale(&root, &app)) {
            continue;
        }
        rk_le_put_u64(id.bytes, last->index);
        rk_buf_init(&item, RK_COMMAND_SIZE_MAX);
        app_merge(&root, &app.definition, &merge);
        app_result_make(&root, &app, &merge, &id, 1, &merged);
        sm_app_merged_append(&merged, &item);
        apply(
            sm, last,
            &(struct sm_command){.type = SM_COMMAND_APP_MERGED, .app_merged = rk_buf_bytes(&item)});
        app_merge_done(&merge);
        rk_buf_done(&item);
    }
}

void app_leader_plan(struct sm *sm, struct sm_place *last)
{
    struct app_planner *planner = app_planner_new();

    for (const uint64_t end_ms = last->time_ms + 1000; last->time_ms < end_ms;
         last->time_ms += 50) {
        const struct sm_root root = sm_publish(sm);
        const struct rk_bytes plan = app_planner_run(planner, &root, last->time_ms, true);
        if (plan.size > 0) {
            apply(sm, last, &(struct sm_command){.type = SM_COMMAND_APP_PLAN, .app_plan = plan});
        }
    }
    app_planner_free(planner);
}
