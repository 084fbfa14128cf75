#include "api/apps/app_rollout.h"

#include "api/app_names.h"
#include "api/apps/app_instance.h"
#include "api/apps/app_readable.h"
#include "api/apps/app_revert.h"
#include "api/apps/app_traffic.h"
#include "apps/held.h"

enum { HELD_NAMES_MAX = 1000 };

void app_rollout_render(struct rk_json *json, const struct app_view *view,
                        const struct sm_rollout *rollout)
{
    static const struct sm_rollout_failure hidden;

    rk_json_name(json, "Rollout");
    if (rollout->state == SM_ROLLOUT_NONE) {
        rk_json_null(json);
        return;
    }
    const struct sm_rollout_failure *failure =
        app_instance_is_shown(view, rollout->failure.node) ? &rollout->failure : &hidden;
    rk_json_object_begin(json);
    rk_json_member_text(json, "State", sm_rollout_state_text(rollout->state));
    rk_json_member_u64(json, "Version", rollout->number);
    app_id_render(json, "VersionID", &rollout->id);
    rk_json_member_u64(json, "CauseIndex", rollout->cause_index);
    rk_json_member_u64(json, "Step", rollout->steps.count > 0 ? rollout->step + 1 : 0);
    app_steps_render(json, &rollout->steps);
    rk_json_member_u64(json, "Chosen", rollout->chosen_count);
    rk_json_member_u64(json, "Ready", rollout->ready_count);
    rk_json_member_u64(json, "Failures", rollout->failures_count);
    rk_json_member_text(json, "Reason", sm_rollout_reason_text(rollout->reason));
    if (sm_traffic_has_failed(&rollout->traffic)) {
        app_traffic_message_render(json, &view->app.definition.policy, rollout);
    } else {
        rk_json_member_text(json, "Message", sm_rollout_message(rollout));
    }
    app_text_render(json, "Node", failure->node);
    app_text_render(json, "Instance", failure->service_id);
    rk_json_member_bool(json, "Held", sm_rollout_holds_back(rollout, &view->app));
    if (rollout->traffic.state != SM_TRAFFIC_NONE) {
        app_traffic_render(json, &view->app.definition.policy, rollout);
    }
    rk_json_object_end(json);
}

void app_names_render(struct rk_json *json, const char *member, const struct app_paths *paths)
{
    struct rk_buf name;

    rk_buf_init(&name, SM_APP_DOCUMENT_SIZE_MAX);
    rk_json_member_array_begin(json, member);
    for (size_t i = 0; i < paths->count && i < HELD_NAMES_MAX; i++) {
        rk_buf_reset(&name);
        app_path_print(&name, paths->at[i].path);
        (void)rk_json_bytes(json, rk_buf_bytes(&name));
    }
    rk_json_array_end(json);
    rk_buf_done(&name);
}

void app_held_render(struct rk_json *json, const struct app_view *view)
{
    struct app_paths held;

    app_held_list(view->root, &view->app, &held);
    if (!app_held_is_shown(view->access, view->root, &view->app)) {
        app_readable_filter_held(view, &held);
    }
    app_names_render(json, "HeldBack", &held);
    app_paths_done(&held);
}

uint64_t app_default_target(const struct app_view *view)
{
    const struct sm_app_definition *definition = &view->app.definition;

    return sm_app_has_policy(definition) &&
                   sm_rollout_get(view->root, definition->name).state == SM_ROLLOUT_FAILED
               ? 0
               : sm_app_previous_number(view->root, &view->app);
}

void app_recovery_render(struct rk_json *json, const struct app_view *view,
                         const struct sm_rollout *rollout)
{
    app_held_render(json, view);
    app_revert_render(json, view, rollout);
    rk_json_member_u64(json, "Previous", app_default_target(view));
}
