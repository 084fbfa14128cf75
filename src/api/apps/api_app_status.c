/* api_app_status.c -- lists the apps, and the instances and versions of one app.
 *
 * Each step of a listing handles one app, instance or version, so that a large service cannot stall the HTTP loop. */
#include <stdlib.h>

#include "api/answer.h"
#include "api/answer_list.h"
#include "api/app_names.h"
#include "api/app_warnings.h"
#include "api/apps/app_actions.h"
#include "api/apps/app_chain.h"
#include "api/apps/app_change.h"
#include "api/apps/app_freeze.h"
#include "api/apps/app_instance.h"
#include "api/apps/app_pacing.h"
#include "api/apps/app_readable.h"
#include "api/apps/app_request.h"
#include "api/apps/app_rollout.h"
#include "api/apps/app_runs.h"
#include "api/apps/app_unreported.h"
#include "api/apps/app_unserved.h"
#include "api/router.h"
#include "api/secret_reads.h"
#include "apps/held.h"
#include "base/equal.h"
#include "base/heap.h"
#include "base/text/parse.h"
#include "statemachine/apps/reporters.h"

enum {
    SLICE_STEPS = 512,       /* reading an instance takes a dozen lookups */
    SLICE_STEPS_MERGING = 4, /* with ?at, each app may have to be merged */
    /* With more users of ?key, all apps are examined, which can be done in slices. */
    USERS_MAX = 512,
};

struct listing {
    struct answer_list list; /* must be first */
    struct sm_root root;
    struct app_view view;          /* the current app */
    struct sm_app_version version; /* its stable version, or the last one that was listed */
    struct sm_rollout rollout;
    /* The app is the first of its service. The others walk only their reporters. */
    bool walks_service;
    struct registry_walk instances;
    struct sm_reporters reporters;
    struct app_unreported services;
    struct app_counts *unreported; /* of the app's service */
    struct app_counts counts;
    struct app_pacing pacing;
    bool is_of_one_app;
    bool is_counting;
    raft_index at_index; /* 0 without ?at */
    struct app_key_filter filter;
    bool has_users;
    uint32_t users_count;
    /* The apps that may use ?key and are yet to be listed, in reverse order and with repetitions. */
    struct rk_bytes *users;
    uint8_t key[];
};

/* Returns 0 if ?at is absent or invalid. */
static raft_index at_index_of(const struct api_call *call)
{
    raft_index index = 0;

    return call->parameters.at != NULL && rk_parse_u64(call->parameters.at, &index) == RK_OK ? index
                                                                                             : 0;
}

static enum api_action apps_begin(struct api_call *call, const struct node_view *node,
                                  struct http_response *response)
{
    (void)node;
    return call->parameters.at != NULL && at_index_of(call) == 0
               ? answer_text(response, 400, "Invalid value for ?at: expected a log index from 1")
               : API_READ;
}

static void listing_free(struct answer_list *list)
{
    struct listing *listing = (struct listing *)list;

    app_unreported_done(&listing->services);
    rk_heap_free(listing->users);
    rk_heap_free(list);
}

static struct listing *listing_new(const struct api_call *call, const struct sm_root *root,
                                   bool (*step)(struct answer_list *list),
                                   struct http_response *response)
{
    const struct rk_bytes key = request_strip_slashes(rk_bytes_of(call->parameters.used_key));
    struct listing *listing = rk_heap_zalloc(1, sizeof(*listing) + key.size);

    listing->list =
        (struct answer_list){.step = step, .free = listing_free, .steps_max = SLICE_STEPS};
    listing->root = *root;
    listing->view = (struct app_view){.access = call->access, .root = &listing->root};
    listing->at_index = at_index_of(call);
    listing->filter = (struct app_key_filter){.has_key = call->parameters.used_key != NULL,
                                              .is_prefix = call->parameters.recurse,
                                              .key = {listing->key, key.size}};
    rk_bytes_copy(listing->key, key);
    answer_list_begin(&listing->list, call, response);
    return listing;
}

static void at_header_add(const struct listing *listing, struct http_response *response)
{
    http_response_header_u64(response, "X-Raftkv-At",
                             listing->at_index > 0 ? listing->at_index
                                                   : listing->root.last_applied);
}

/* -- the summary of an app -- */

/* `substitute` is the version that ?version names, or NULL. */
static void summary_open(struct listing *listing, const struct sm_app_version *substitute)
{
    const struct app_view *view = &listing->view;
    const struct sm_app *app = &view->app;
    struct rk_json *json = &listing->list.json;

    listing->version.id = (struct rk_uuid){.bytes = {0}};
    (void)sm_app_version_get(view->root, app->definition.name, app->stable_number,
                             &listing->version);
    listing->unreported =
        app_unreported_of(&listing->services, app->definition.service, &listing->walks_service);
    listing->counts = *listing->unreported;
    listing->pacing = (struct app_pacing){.view = view, .rollout = &listing->rollout};
    listing->is_counting = true;
    listing->rollout = sm_rollout_get(view->root, app->definition.name);
    if (listing->walks_service) {
        registry_walk_service(&listing->instances, &view->root->registry, app->definition.service);
    } else {
        sm_reporters_begin(&listing->reporters, view->root, &app->definition);
    }

    rk_json_object_begin(json);
    app_outline_render(json, view->access, &app->definition);
    rk_json_member_u64(json, "Version", app->stable_number);
    app_id_render(json, "VersionID", &listing->version.id);
    rk_json_member_bool(json, "Pending", sm_app_is_stale(view->root, app));
    rk_json_member_bool(json, "Deferred", app->hold.is_deferred);
    app_freeze_render(json, view);
    if (app_held_is_only_inherited(app)) {
        rk_json_member_bool(json, "OnlyInherited", true);
    }
    rk_json_member_text(json, "Fault", sm_app_fault_text(app->fault));
    app_readable_fault_render(json, view, listing->is_of_one_app);
    if (listing->is_of_one_app) {
        rk_json_member_bool(json, "Partial", !app_held_is_shown(view->access, view->root, app));
    }
    rk_json_member_bool(json, "HasSecrets", secret_reads_app_has_any(view->root, &app->definition));
    app_runs_render(json, view);
    app_gate_render(json, view, listing->is_of_one_app);
    app_rollout_render(json, view, &listing->rollout);
    if (listing->at_index > 0) {
        app_unserved_render(json, view, &listing->filter, listing->at_index, substitute);
    }
}

/* Whether to omit an instance of the app's service. It may run another app. A definition can also name any service, and must
 * not reveal a hidden one. */
static bool is_foreign(const struct app_view *view, const struct registry_item *item)
{
    struct sm_app_report report;

    return sm_app_report_get(view->root, item->node, item->id, &report)
               ? !rk_bytes_equal(report.app, view->app.definition.name)
               : !access_shows_service(view->access, item);
}

/* Counts the next instance, even a hidden one, so that a failing app never looks healthy. Returns false at the end. */
static bool instance_step(struct listing *listing, bool is_rendered)
{
    const struct app_view *view = &listing->view;
    struct sm_app_instance instance;
    struct registry_item item;

    if (listing->walks_service ? !registry_walk_next(&listing->instances, &item)
                               : !sm_reporters_next(&listing->reporters, &item)) {
        return false;
    }
    if (listing->walks_service && is_foreign(view, &item)) {
        return true;
    }
    sm_app_instance_read(view->root, &view->app, &listing->rollout, &item, &instance);
    if (!instance.is_reporting) {
        app_counts_add(listing->unreported, &instance, view->app.stable_number);
    }
    app_counts_add(&listing->counts, &instance, view->app.stable_number);
    app_pacing_add(&listing->pacing, &instance);
    if (is_rendered && app_instance_is_shown(view, item.node)) {
        app_instance_render(&listing->list.json, view, &instance);
        app_pacing_add_holder(&listing->pacing, &instance);
    }
    return true;
}

static void summary_close(struct listing *listing)
{
    app_counts_render(&listing->list.json, &listing->counts);
    app_pacing_render(&listing->list.json, &listing->pacing, listing->is_of_one_app);
    rk_json_object_end(&listing->list.json);
    listing->is_counting = false;
}

/* -- all apps -- */

static bool uses_key(const struct listing *listing)
{
    const struct sm_app_layers *layers = &listing->view.app.definition.layers;

    for (uint32_t i = 0; i < layers->count; i++) {
        if (app_key_filter_matches(&listing->filter, listing->view.access, layers->items[i].name)) {
            return true;
        }
    }
    return false;
}

static bool user_add(void *context, struct rk_bytes name)
{
    struct listing *listing = context;

    listing->users[listing->users_count++] = name;
    return listing->users_count < USERS_MAX;
}

static int last_first(const void *a, const void *b)
{
    return rk_bytes_compare(*(const struct rk_bytes *)b, *(const struct rk_bytes *)a);
}

static void users_find(struct listing *listing)
{
    const struct app_key_filter *filter = &listing->filter;

    if (!filter->has_key) {
        return;
    }
    listing->users = rk_heap_alloc(USERS_MAX * sizeof(listing->users[0]));
    listing->has_users =
        sm_apps_visit_users(&listing->root, filter->key, filter->is_prefix, user_add, listing);
    qsort(listing->users, listing->users_count, sizeof(listing->users[0]), last_first);
}

static bool app_advance(struct listing *listing)
{
    struct sm_app *app = &listing->view.app;

    if (!listing->has_users) {
        return sm_app_next(&listing->root, app->definition.name, app);
    }
    while (listing->users_count > 0) {
        const struct rk_bytes name = listing->users[--listing->users_count];
        if (!rk_bytes_equal(name, app->definition.name) && sm_app_get(&listing->root, name, app)) {
            return true;
        }
    }
    return false;
}

static bool apps_step(struct answer_list *list)
{
    struct listing *listing = (struct listing *)list;
    const struct sm_app *app = &listing->view.app;

    if (listing->is_counting) {
        if (!instance_step(listing, false)) {
            summary_close(listing);
        }
        return true;
    }
    if (!app_advance(listing)) {
        rk_json_array_end(&list->json);
        return false;
    }
    if (uses_key(listing) && app_access_shows(listing->view.access, &app->definition)) {
        summary_open(listing, NULL);
    }
    return true;
}

static void apps_finish(struct api_call *call, const struct sm_root *root,
                        const struct node_view *node, struct http_response *response,
                        bool *ret_streams)
{
    struct listing *listing = listing_new(call, root, apps_step, response);

    answer_read_headers(response, node, sm_apps_index(root));
    at_header_add(listing, response);
    users_find(listing);
    listing->list.steps_max = listing->at_index > 0 ? SLICE_STEPS_MERGING : SLICE_STEPS;
    rk_json_array_begin(&listing->list.json);
    answer_list_finish(&listing->list, response, ret_streams);
}

/* -- one app -- */

/* Returns NULL if the app is missing or hidden. */
static struct listing *listing_of_app(const struct api_call *call, const struct sm_root *root,
                                      bool (*step)(struct answer_list *list),
                                      struct http_response *response)
{
    struct sm_app app;

    if (!app_find(call, root, response, &app)) {
        return NULL;
    }
    struct listing *listing = listing_new(call, root, step, response);
    listing->view.app = app;
    listing->is_of_one_app = true;
    return listing;
}

static bool status_step(struct answer_list *list)
{
    if (instance_step((struct listing *)list, true)) {
        return true;
    }
    rk_json_array_end(&list->json);
    summary_close((struct listing *)list);
    return false;
}

static enum api_action status_begin(struct api_call *call, const struct node_view *node,
                                    struct http_response *response)
{
    call->memo = rk_heap_alloc(sizeof(struct app_version_name));
    return app_name_check(call, response) && app_version_parse(call, response, call->memo)
               ? apps_begin(call, node, response)
               : API_RESPOND;
}

static void status_finish(struct api_call *call, const struct sm_root *root,
                          const struct node_view *node, struct http_response *response,
                          bool *ret_streams)
{
    struct listing *listing = listing_of_app(call, root, status_step, response);
    struct sm_app_version substitute;

    answer_standing_headers(response, node);
    if (listing == NULL) {
        return;
    }
    access_note_name(call->access, ACL_SERVICE, listing->view.app.definition.service);
    access_note_prefix(call->access, ACL_NODE, rk_bytes_of(""));
    at_header_add(listing, response);
    const bool has_substitute =
        call->parameters.version != NULL &&
        app_version_look_up(root, request_key(call), call->memo, &substitute);
    summary_open(listing, has_substitute ? &substitute : NULL);
    app_recovery_render(&listing->list.json, &listing->view, &listing->rollout);
    app_last_action_render(&listing->list.json, &listing->view);
    if (call->parameters.warnings) { /* optional, because they take a merge */
        app_warnings_report(&listing->list.json, call->access, root, &listing->view.app.definition);
    }
    rk_json_member_array_begin(&listing->list.json, "Instances");
    answer_list_finish(&listing->list, response, ret_streams);
}

static bool versions_step(struct answer_list *list)
{
    struct listing *listing = (struct listing *)list;

    if (!sm_app_version_before(&listing->root, listing->view.app.definition.name,
                               listing->version.number, &listing->version)) {
        rk_json_array_end(&list->json);
        return false;
    }
    app_version_render(&list->json, &listing->view, &listing->version);
    return true;
}

static void versions_finish(struct api_call *call, const struct sm_root *root,
                            const struct node_view *node, struct http_response *response,
                            bool *ret_streams)
{
    struct listing *listing = listing_of_app(call, root, versions_step, response);

    answer_standing_headers(response, node);
    if (listing != NULL) {
        listing->version.number = UINT64_MAX;
        rk_json_array_begin(&listing->list.json);
        answer_list_finish(&listing->list, response, ret_streams);
    }
}

static void change_finish(struct api_call *call, const struct sm_root *root,
                          const struct node_view *node, struct http_response *response,
                          bool *ret_streams)
{
    struct app_view view = {.access = call->access, .root = root};
    struct sm_app_version version = {.number = 0};
    struct rk_json json;

    (void)ret_streams;
    answer_standing_headers(response, node);
    if (!app_find(call, root, response, &view.app)) {
        return;
    }
    if (call->parameters.version != NULL
            ? !app_version_look_up(root, request_key(call), call->memo, &version)
            : !sm_app_version_before(root, request_key(call), UINT64_MAX, &version)) {
        app_answer_error(call, response, 404, "has no such version");
        return;
    }
    response->body.size_max = ANSWER_ELEMENT_SIZE_MAX;
    answer_json_begin(call, response, &json);
    app_change_render(&json, &view, &version);
}

/* The routes of one app do not block. Their topic makes them wait for a pending merge. */
const struct api_route app_status_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/apps",
     .needs = NEEDS_FOR_EACH(APP),
     .topic = SM_TOPIC_APPS,
     .parameters = PARAMETERS_UNBLOCKED_READ | PARAMETER(index) | PARAMETER(wait_ns) |
                   PARAMETER(used_key) | PARAMETER(recurse) | PARAMETER(at),
     .begin = apps_begin,
     .finish_read = apps_finish},
    {.method = HTTP_GET,
     APP_PATH("/v1/apps/status/"),
     .needs = NEEDS_FOR_FOUND(APP),
     .topic = SM_TOPIC_APP,
     .parameters = PARAMETERS_UNBLOCKED_READ | PARAMETER(used_key) | PARAMETER(recurse) |
                   PARAMETER(at) | PARAMETER(version) | PARAMETER(warnings),
     .begin = status_begin,
     .finish_read = status_finish},
    {.method = HTTP_GET,
     APP_PATH("/v1/apps/versions/"),
     .needs = NEEDS_FOR_FOUND(APP),
     .topic = SM_TOPIC_APP,
     .parameters = PARAMETERS_UNBLOCKED_READ,
     .begin = app_read_begin,
     .finish_read = versions_finish},
    {.method = HTTP_GET,
     APP_PATH("/v1/apps/change/"),
     .needs = NEEDS_FOR_FOUND(APP),
     .topic = SM_TOPIC_APP,
     .parameters = PARAMETERS_UNBLOCKED_READ | PARAMETER(version),
     .begin = status_begin,
     .finish_read = change_finish},
    {.path = NULL},
};
