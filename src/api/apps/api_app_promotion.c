/* api_app_promotion.c -- GET /v1/apps/promote/APP: the writes whose settings a full promotion would make stable. */
#include "api/answer.h"
#include "api/app_names.h"
#include "api/apps/app_preview.h"
#include "api/apps/app_request.h"
#include "api/apps/app_response.h"
#include "api/attribution.h"
#include "api/kv/api_kv.h"
#include "api/router.h"
#include "apps/compose.h"
#include "base/equal.h"
#include "statemachine/apps/rollout.h"
#include "statemachine/versions/versions.h"

enum { KEYS_MAX = 100, KEY_WRITES_MAX = 16 };

static void key_add(const struct app_content *content, struct rk_bytes path, struct app_paths *keys)
{
    const struct app_path *found = app_paths_above(&content->sources, path);

    found = found != NULL ? found : app_paths_below(&content->sources, path);
    if (found != NULL) {
        app_paths_add(keys, ((const struct app_source *)found->item)->key, NULL, 0);
    }
}

/* Initializes *ret with the keys that supply the differing settings to either version. A key may be repeated. */
static void keys_find(const struct sm_app_version *stable, const struct sm_app_version *candidate,
                      struct app_paths *ret)
{
    struct app_content before;
    struct app_content after;
    struct app_paths different;

    app_content_open(stable, &before);
    app_content_open(candidate, &after);
    app_paths_compare(before.root, after.root, &different);
    app_paths_init(ret);
    for (size_t i = 0; i < different.count; i++) {
        key_add(&before, different.at[i].path, ret);
        key_add(&after, different.at[i].path, ret);
    }
    app_paths_sort(ret);
    app_paths_done(&different);
    app_content_close(&after);
    app_content_close(&before);
}

static void write_render(struct rk_json *json, const struct sm_version *write)
{
    rk_json_object_begin(json);
    kv_key_render(json, write->key);
    rk_json_member_u64(json, "Index", write->index);
    attribution_time_render(json, write->wall_ms);
    attribution_render(json, &write->author);
    rk_json_object_end(json);
}

/* Returns whether writes were omitted. */
static bool writes_render(struct rk_json *json, const struct app_view *view,
                          const struct sm_app_version *stable,
                          const struct sm_app_version *candidate)
{
    struct sm_version writes[KEY_WRITES_MAX + 1];
    struct app_paths keys;
    uint32_t keys_count = 0;
    bool has_any = false;
    bool is_truncated = false;

    keys_find(stable, candidate, &keys);
    for (size_t i = 0; i < keys.count; i++) {
        const struct rk_bytes key = keys.at[i].path;
        if (key.size == 0 || (i > 0 && rk_bytes_equal(key, keys.at[i - 1].path))) {
            continue;
        }
        if (++keys_count > KEYS_MAX) {
            is_truncated = true;
            break;
        }
        const struct sm_versions_query query = {.scope.key = key,
                                                .since_index = view->app.stable_index};
        const uint32_t count = sm_versions_log(view->root, &query, writes, KEY_WRITES_MAX + 1);
        is_truncated |= count > KEY_WRITES_MAX;
        for (uint32_t k = 0; k < count && k < KEY_WRITES_MAX; k++) {
            if (writes[k].wall_ms > 0 && writes[k].index <= candidate->cause_index) {
                write_render(json, &writes[k]);
                has_any = true;
            }
        }
    }
    if (!has_any) { /* without a key history, only the last author is known */
        write_render(json, &(struct sm_version){.index = candidate->cause_index,
                                                .wall_ms = candidate->wall_ms,
                                                .author = candidate->author});
    }
    app_paths_done(&keys);
    return is_truncated;
}

static void promotion_finish(struct api_call *call, const struct sm_root *root,
                             const struct node_view *node, struct http_response *response,
                             bool *ret_streams)
{
    struct app_view view = {.access = call->access, .root = root};
    const struct rk_bytes name = request_key(call);
    const struct sm_rollout rollout = sm_rollout_get(root, name);
    struct sm_app_version stable;
    struct sm_app_version candidate;
    struct rk_json json;

    (void)ret_streams;
    answer_standing_headers(response, node);
    if (!app_find(call, root, response, &view.app)) {
        return;
    }
    const bool is_active = sm_rollout_is_active(&rollout) &&
                           sm_app_version_get(root, name, view.app.stable_number, &stable) &&
                           sm_app_version_get(root, name, rollout.number, &candidate);
    answer_json_begin(call, response, &json);
    rk_json_object_begin(&json);
    rk_json_member_u64(&json, "Version", is_active ? rollout.number : 0);
    rk_json_member_array_begin(&json, "Writes");
    const bool is_truncated = is_active && (!app_access_reads(call->access, &stable.layers) ||
                                            !app_access_reads(call->access, &candidate.layers) ||
                                            writes_render(&json, &view, &stable, &candidate));
    rk_json_array_end(&json);
    rk_json_member_bool(&json, "Truncated", is_truncated);
    if (!is_active && view.app.hold.is_deferred &&
        app_held_is_shown(call->access, root, &view.app)) {
        app_preview_deferred_render(&json, root, &view.app);
    }
    rk_json_object_end(&json);
}

const struct api_route app_promotion_routes[] = {
    {.method = HTTP_GET,
     APP_PATH("/v1/apps/promote/"),
     .needs = NEEDS_FOR_FOUND(APP),
     .topic = SM_TOPIC_APP,
     .parameters = PARAMETERS_UNBLOCKED_READ,
     .begin = app_read_begin,
     .finish_read = promotion_finish},
    {.path = NULL},
};
