/* api_app_causes.c -- GET /v1/apps/causes: the failing apps, grouped by the writes that caused their failures.
 *
 * The response has no values, so it reads no secrets. It is made in slices, which first examine the apps and then render the writes. */
#include <stdlib.h>

#include "api/answer.h"
#include "api/answer_list.h"
#include "api/apps/app_blame.h"
#include "api/apps/app_response.h"
#include "api/attribution.h"
#include "api/kv/api_kv.h"
#include "api/router.h"
#include "base/clock.h"
#include "base/equal.h"
#include "base/heap.h"
#include "statemachine/apps/reporters.h"
#include "statemachine/versions/versions.h"

enum { CAUSES_MAX = 20, KEYS_MAX = 256, SLICE_STEPS = 4, STEP_INSTANCES = 128 };

struct failure {
    struct app_blamed_write write;
    struct rk_bytes app_name; /* points into the root */
};

struct causes {
    struct answer_list list; /* must be first */
    struct sm_root root;
    struct app_view view; /* the app that is being examined */
    struct app_blame blame;
    struct sm_reporters instances;
    enum { NEXT_APP, NEXT_INSTANCES, NEXT_CAUSE } next;
    struct rk_buf failures; /* struct failure */
    size_t rendered_count;  /* of those */
    uint32_t causes_count;
    struct sm_version keys[KEYS_MAX + 1];
};

static int newest_first(const void *left, const void *right)
{
    const struct failure *a = left;
    const struct failure *b = right;

    if (a->write.index == b->write.index) {
        return rk_bytes_compare(a->app_name, b->app_name);
    }
    return a->write.index > b->write.index ? -1 : 1;
}

static void app_examine(struct causes *it)
{
    struct sm_app *app = &it->view.app;

    if (!sm_app_next(&it->root, app->definition.name, app)) {
        if (it->failures.size > 0) {
            qsort(it->failures.data, it->failures.size / sizeof(struct failure),
                  sizeof(struct failure), newest_first);
        }
        it->next = NEXT_CAUSE;
    } else if (app_access_shows(it->view.access, &app->definition)) {
        it->blame.count = 0;
        app_blame_settings(&it->root, app, &it->blame);
        sm_reporters_begin(&it->instances, &it->root, &app->definition);
        it->next = NEXT_INSTANCES;
    }
}

static void instances_examine(struct causes *it)
{
    const struct sm_app *app = &it->view.app;
    const struct sm_rollout rollout = sm_rollout_get(&it->root, app->definition.name);
    const uint64_t wall_ms = rk_wall_ms();
    struct sm_app_instance instance;
    struct registry_item item;

    for (uint32_t count = 1; sm_reporters_next(&it->instances, &item); count++) {
        sm_app_instance_read(&it->root, app, &rollout, &item, &instance);
        app_blame_instance(&it->root, app, &instance, wall_ms, &it->blame);
        if (count == STEP_INSTANCES) {
            return;
        }
    }
    for (uint32_t i = 0; i < it->blame.count; i++) {
        const struct failure failure = {it->blame.writes[i], app->definition.name};
        rk_buf_append(&it->failures, &failure, sizeof(failure));
    }
    it->next = NEXT_APP;
}

/* Apps record authors even without a key history. */
static void author_recall(const struct causes *it, const struct failure *failure,
                          struct sm_version *write)
{
    struct sm_app_version version = {.number = UINT64_MAX};
    struct sm_app app;

    if (!sm_app_get(&it->root, failure->app_name, &app)) {
        return;
    }
    struct sm_app_cause cause = sm_app_cause(&it->root, &app);
    version.layers = app.definition.layers;
    while (cause.index != failure->write.index &&
           sm_app_version_before(&it->root, failure->app_name, version.number, &version)) {
        cause = (struct sm_app_cause){version.cause_index, version.wall_ms, version.author};
    }
    if (cause.index == failure->write.index) {
        write->wall_ms = cause.wall_ms;
        if (app_access_reads(it->view.access, &version.layers)) {
            write->author = cause.author;
        }
    }
}

static void key_render(struct causes *it, const struct sm_version *key)
{
    const struct sm_versions_query later = {.scope = {.key = key->key}, .since_index = key->index};
    struct rk_json *json = &it->list.json;
    struct sm_version version;
    const bool is_rewritten = sm_versions_log(&it->root, &later, &version, 1) > 0;

    rk_json_object_begin(json);
    kv_key_render(json, key->key);
    rk_json_member_bool(json, "ChangedSince", is_rewritten);
    if (is_rewritten && version.has_value && key->has_value && version.flags == key->flags &&
        rk_bytes_equal(version.value, key->value)) {
        rk_json_member_u64(json, "SameAt", version.index);
    }
    rk_json_object_end(json);
}

static void write_render(struct causes *it, const struct failure *failure)
{
    const raft_index index = failure->write.index;
    const struct sm_versions_query query = {
        .scope = {rk_bytes_of(""), true},
        .reader = it->view.access != NULL ? &it->view.access->token.rights : NULL,
        .since_index = index - 1,
        .after_position = sm_versions_position_after(&it->root, index)};
    const uint32_t count = sm_versions_log(&it->root, &query, it->keys, KEYS_MAX + 1);
    struct rk_json *json = &it->list.json;
    bool is_truncated = false;

    if (count == 0) {
        it->keys[0] = (struct sm_version){.wall_ms = 0};
        author_recall(it, failure, &it->keys[0]);
    }
    rk_json_member_u64(json, "Index", index);
    attribution_time_render(json, it->keys[0].wall_ms);
    attribution_render(json, &it->keys[0].author);
    rk_json_member_array_begin(json, "Keys");
    for (uint32_t i = 0; i < count; i++) {
        if (i == KEYS_MAX || it->keys[i].is_prefix) {
            is_truncated = true;
        } else {
            key_render(it, &it->keys[i]);
        }
    }
    rk_json_array_end(json);
    rk_json_member_bool(json, "Truncated", is_truncated);
}

static bool cause_render(struct causes *it)
{
    const struct failure *failures = (const void *)it->failures.data;
    const size_t count = it->failures.size / sizeof(*failures);
    struct rk_json *json = &it->list.json;
    bool is_certain = false;

    if (it->rendered_count == count || it->causes_count++ == CAUSES_MAX) {
        rk_json_array_end(json);
        return false;
    }
    const struct failure *first = &failures[it->rendered_count];
    rk_json_object_begin(json);
    write_render(it, first);
    rk_json_member_array_begin(json, "Apps");
    for (const struct failure *one = first;
         one < failures + count && one->write.index == first->write.index; one++) {
        (void)rk_json_bytes(json, one->app_name);
        is_certain |= one->write.is_certain;
        it->rendered_count++;
    }
    rk_json_array_end(json);
    rk_json_member_bool(json, "Certain", is_certain);
    rk_json_object_end(json);
    return true;
}

static bool causes_step(struct answer_list *list)
{
    struct causes *it = (struct causes *)list;

    if (it->next == NEXT_APP) {
        app_examine(it);
    }
    if (it->next == NEXT_INSTANCES) {
        instances_examine(it);
    }
    return it->next != NEXT_CAUSE || cause_render(it);
}

static void causes_free(struct answer_list *list)
{
    rk_buf_done(&((struct causes *)list)->failures);
    rk_heap_free(list);
}

static void causes_finish(struct api_call *call, const struct sm_root *root,
                          const struct node_view *node, struct http_response *response,
                          bool *ret_streams)
{
    struct causes *it = rk_heap_zalloc(1, sizeof(*it));

    it->list =
        (struct answer_list){.step = causes_step, .free = causes_free, .steps_max = SLICE_STEPS};
    it->root = *root;
    it->view = (struct app_view){.access = call->access, .root = &it->root};
    rk_buf_init(&it->failures, sizeof(struct failure) * SM_APPS_MAX * APP_BLAME_WRITES_MAX);
    access_note_prefix(call->access, ACL_KEY, rk_bytes_of(""));
    answer_standing_headers(response, node);
    answer_list_begin(&it->list, call, response);
    rk_json_array_begin(&it->list.json);
    answer_list_finish(&it->list, response, ret_streams);
}

const struct api_route app_causes_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/apps/causes",
     .needs = NEEDS_FOR_EACH(APP),
     .parameters = PARAMETERS_UNBLOCKED_READ,
     .finish_read = causes_finish},
    {.path = NULL},
};
