#include "api/apps/app_rollout.h"

#include "api/app_names.h"
#include "api/apps/app_instance.h"
#include "api/apps/app_readable.h"
#include "api/apps/app_traffic.h"
#include "apps/held.h"
#include "statemachine/versions/versions.h"

enum { HELD_NAMES_MAX = 1000, COMMAND_SIZE_MAX = 4 * SM_APP_LAYER_SIZE_MAX + 128 };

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
    rk_json_name(json, member);
    rk_json_array_begin(json);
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

static void shell_word_append(struct rk_buf *command, struct rk_bytes word)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./";
    const char *quote = "";

    for (uint32_t i = 0; i < word.size; i++) {
        quote = strchr(plain, word.data[i]) == NULL ? "'" : quote;
    }
    rk_buf_append_text(command, quote);
    for (uint32_t i = 0; i < word.size; i++) {
        rk_buf_append_text(command, word.data[i] == '\'' ? "'\\'" : "");
        rk_buf_append_byte(command, word.data[i]);
    }
    rk_buf_append_text(command, quote);
}

/* Writes the command only if the layer has changed since `index`, and the key history can undo that. */
static void revert_render(struct rk_json *json, const struct app_view *view, struct rk_bytes layer,
                          raft_index index)
{
    const struct sm_versions_scope scope = {.key = layer,
                                            .is_prefix = sm_app_layer_is_folder(layer)};
    struct sm_versions_point oldest;
    struct rk_buf command;

    if (index == 0 || !app_access_reads_layer(view->access, layer) ||
        sm_app_layer_index(view->root, layer) <= index ||
        sm_versions_check(view->root, scope, index, &oldest) != SM_VERSIONS_AVAILABLE) {
        return;
    }
    rk_buf_init(&command, COMMAND_SIZE_MAX);
    rk_buf_append_text(&command, "raftkv kv revert ");
    rk_buf_append_text(&command, layer.data[0] == '-' ? "/" : ""); /* or it would be a flag */
    shell_word_append(&command, layer);
    rk_buf_append_text(&command, scope.is_prefix ? " --recurse --to " : " --to ");
    rk_buf_append_u64(&command, index);
    (void)rk_json_bytes(json, rk_buf_bytes(&command));
    rk_buf_done(&command);
}

void app_recovery_render(struct rk_json *json, const struct app_view *view,
                         const struct sm_rollout *rollout)
{
    const struct sm_app *app = &view->app;
    struct sm_app_version stable = {.number = 0};
    bool can_revert =
        sm_rollout_holds_back(rollout, app) &&
        sm_app_version_get(view->root, app->definition.name, app->stable_number, &stable);

    for (uint32_t i = 0; i < stable.layers.count; i++) {
        can_revert &= !stable.layers.items[i].is_mixed; /* the keys never had that content */
    }
    app_held_render(json, view);
    rk_json_name(json, "Revert");
    rk_json_array_begin(json);
    for (uint32_t i = 0; can_revert && i < app->definition.layers.count; i++) {
        const struct rk_bytes layer = app->definition.layers.items[i].name;
        if (sm_app_layers_have(&stable.layers, layer)) { /* reverting a new layer would delete it */
            revert_render(json, view, layer, app->stable_index);
        }
    }
    rk_json_array_end(json);
    rk_json_member_u64(json, "Previous", app_default_target(view));
}
