#include "api/apps/app_revert.h"

#include <inttypes.h>

#include "acl/secret_prefixes.h"
#include "api/apps/app_readable.h"
#include "apps/rollback.h"
#include "base/equal.h"
#include "statemachine/versions/versions.h"

enum {
    COMMAND_SIZE_MAX = 4 * RK_KEY_SIZE_MAX + 128,
    WRITES_MAX = 32, /* to a layer with secrets; with more, it gets no command */
    KEYS_MAX = 32,   /* that are examined of one write */
};

/* Writes one revert as an element of an array. */
typedef void step_render_fn(struct rk_json *json, struct sm_versions_scope scope, raft_index index);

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

static void command_render(struct rk_json *json, struct sm_versions_scope scope, raft_index index)
{
    struct rk_buf command;

    rk_buf_init(&command, COMMAND_SIZE_MAX);
    rk_buf_append_text(&command, "raftkv kv revert ");
    rk_buf_append_text(&command, scope.key.data[0] == '-' ? "/" : ""); /* or it would be a flag */
    shell_word_append(&command, scope.key);
    rk_buf_append_text(&command, scope.is_prefix ? " --recurse --to " : " --to ");
    rk_buf_append_u64(&command, index);
    (void)rk_json_bytes(json, rk_buf_bytes(&command));
    rk_buf_done(&command);
}

static void step_render(struct rk_json *json, struct sm_versions_scope scope, raft_index index)
{
    rk_json_object_begin(json);
    rk_json_member_bytes(json, "Key", "KeyBytes", scope.key);
    rk_json_member_bool(json, "Recurse", scope.is_prefix);
    rk_json_member_u64(json, "To", index);
    rk_json_object_end(json);
}

/* -- rotated secrets -- */

static struct rk_bytes secrets_of(const struct app_view *view)
{
    return secret_prefixes_get(view->root->registry.rows).rules;
}

static bool is_ordinary_setting(const struct app_view *view, struct rk_bytes key)
{
    const struct sm_app_layers *layers = &view->app.definition.layers;
    bool is_used = false;

    for (uint32_t i = 0; i < layers->count; i++) {
        const struct rk_bytes layer = layers->items[i].name;
        is_used |= sm_app_layer_has_key(layer, key);
    }
    return is_used && secret_prefixes_match(secrets_of(view), key) == 0;
}

/* Whether the write changed a secret, and none of the app's other keys. In doubt it did, because a revoked one does more harm.
 * With `keeps_secrets`, every write of a secret counts. */
static bool is_rotation(const struct app_view *view, const struct sm_version *write,
                        bool keeps_secrets)
{
    struct sm_version keys[KEYS_MAX];

    if (write->is_prefix ? !secret_prefixes_overlap(secrets_of(view), write->key)
                         : secret_prefixes_match(secrets_of(view), write->key) == 0) {
        return false;
    }
    if (keeps_secrets || write->index == 0 || write->cause == SM_CAUSE_NONE) {
        return true;
    }
    const struct sm_versions_query query = {
        .scope.is_prefix = true,
        .since_index = write->index - 1,
        .after_position = sm_versions_position_after(view->root, write->index)};
    const uint32_t count = sm_versions_log(view->root, &query, keys, KEYS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        if (is_ordinary_setting(view, keys[i].key)) {
            return false;
        }
    }
    return true;
}

/* If the layer has rotated secrets, writes a command for each of its other changed keys. Returns whether it has. */
static bool rotations_spare(struct rk_json *json, step_render_fn *render,
                            const struct app_view *view, struct sm_versions_scope scope,
                            raft_index index, bool keeps_secrets)
{
    const struct sm_versions_query query = {.scope = scope, .since_index = index};
    struct sm_version writes[WRITES_MAX + 1];
    bool is_rotated[WRITES_MAX];
    bool has_rotated = false;
    const uint32_t count = sm_versions_log(view->root, &query, writes, WRITES_MAX + 1);

    if (count > WRITES_MAX) {
        return true;
    }
    for (uint32_t i = 0; i < count; i++) {
        is_rotated[i] = is_rotation(view, &writes[i], keeps_secrets);
        has_rotated |= is_rotated[i];
    }
    for (uint32_t i = 0; has_rotated && i < count; i++) {
        bool is_omitted = writes[i].is_prefix;
        for (uint32_t k = 0; k < count; k++) {
            is_omitted |= rk_bytes_equal(writes[k].key, writes[i].key) && (is_rotated[k] || k < i);
        }
        if (!is_omitted) {
            render(json, (struct sm_versions_scope){.key = writes[i].key}, index);
        }
    }
    return has_rotated;
}

/* -- the fields -- */

/* Writes commands only if the layer has changed since `index`, and the key history can undo that. */
static void layer_render(struct rk_json *json, step_render_fn *render, const struct app_view *view,
                         struct rk_bytes layer, raft_index index, bool keeps_secrets)
{
    const struct sm_versions_scope scope = {.key = layer,
                                            .is_prefix = sm_app_layer_is_folder(layer)};
    struct sm_versions_point oldest;

    if (index == 0 || !app_access_reads_layer(view->access, layer) ||
        sm_app_layer_index(view->root, layer) <= index ||
        sm_versions_check(view->root, scope, index, &oldest) != SM_VERSIONS_AVAILABLE) {
        return;
    }
    if (!secret_prefixes_overlap(secrets_of(view), layer) ||
        !rotations_spare(json, render, view, scope, index, keeps_secrets)) {
        render(json, scope, index);
    }
}

/* A candidate that was withdrawn has never been stable, so no rollback leads to it. */
static void undo_render(struct rk_json *json, const struct app_view *view,
                        const struct sm_rollout *rollout, const struct sm_app_version *stable)
{
    const struct rk_bytes name = view->app.definition.name;
    const char *end_of_flags = name.data[0] == '-' ? "-- " : "";
    struct sm_app_version undone;
    struct rk_buf command;

    if (rollout->state != SM_ROLLOUT_ROLLED_BACK ||
        !sm_app_version_get(view->root, name, rollout->number, &undone) ||
        !app_readable_is_of_secrets(view, &undone, stable)) {
        return;
    }
    rk_buf_init(&command, COMMAND_SIZE_MAX);
    if (undone.standing == SM_APP_UNPROMOTED) {
        rk_buf_append_text(&command, "raftkv app retry ");
    } else {
        rk_buf_printf(&command, "raftkv app rollback --to %" PRIu64 " --secrets restore ",
                      undone.number);
    }
    rk_buf_printf(&command, "%s%.*s", end_of_flags, (int)name.size, (const char *)name.data);
    app_text_render(json, "Undo", rk_buf_bytes(&command));
    rk_buf_done(&command);
}

/* The keys never had the content of such a version. */
static bool is_mixed(const struct sm_app_version *version)
{
    bool has_mixed = false;

    for (uint32_t i = 0; i < version->layers.count; i++) {
        has_mixed |= version->layers.items[i].is_mixed;
    }
    return has_mixed;
}

/* Whether a rollback made the stable version from an unmixed one and newer secrets. It then has the cause of that version, and
 * its other settings are those of the keys at stable_index. */
static bool has_kept_secrets(const struct app_view *view, const struct sm_app_version *stable)
{
    struct sm_app_version target = *stable;

    while (stable->cause_index == view->app.stable_index &&
           sm_app_version_before(view->root, view->app.definition.name, target.number, &target)) {
        if (target.cause_index == stable->cause_index && target.standing != SM_APP_UNPROMOTED &&
            !is_mixed(&target)) {
            return app_rollback_is_of_secrets(view->root, &target, stable);
        }
    }
    return false;
}

static void steps_render(struct rk_json *json, step_render_fn *render, const struct app_view *view,
                         const struct sm_app_version *stable, bool keeps_secrets)
{
    const struct sm_app *app = &view->app;

    for (uint32_t i = 0; i < app->definition.layers.count; i++) {
        const struct rk_bytes layer = app->definition.layers.items[i].name;
        /* Reverting a new layer would delete it. */
        if (sm_app_layers_have(&stable->layers, layer)) {
            layer_render(json, render, view, layer, app->stable_index, keeps_secrets);
        }
    }
}

void app_revert_render(struct rk_json *json, const struct app_view *view,
                       const struct sm_rollout *rollout)
{
    const struct sm_app *app = &view->app;
    struct sm_app_version stable = {.number = 0};
    bool can_revert =
        sm_rollout_holds_back(rollout, app) &&
        sm_app_version_get(view->root, app->definition.name, app->stable_number, &stable);

    if (can_revert) {
        undo_render(json, view, rollout, &stable);
    }
    const bool keeps_secrets = is_mixed(&stable) && has_kept_secrets(view, &stable);
    can_revert &= keeps_secrets || !is_mixed(&stable);
    rk_json_member_array_begin(json, "Revert");
    if (can_revert) {
        steps_render(json, command_render, view, &stable, keeps_secrets);
        rk_json_array_end(json);
        rk_json_member_array_begin(json, "RevertSteps");
        steps_render(json, step_render, view, &stable, keeps_secrets);
    }
    rk_json_array_end(json);
}
