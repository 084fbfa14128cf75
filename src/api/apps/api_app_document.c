/* api_app_document.c -- GET /v1/app/{app}: the merged document of an app. */
#include <stdio.h>

#include "api/answer.h"
#include "api/answer_list.h"
#include "api/apps/app_body.h"
#include "api/apps/app_readable.h"
#include "api/apps/app_request.h"
#include "api/apps/app_response.h"
#include "api/apps/app_rollout.h"
#include "api/catalog/host.h"
#include "api/conditions.h"
#include "api/name.h"
#include "api/router.h"
#include "api/setting.h"
#include "api/warning.h"
#include "apps/explain.h"
#include "apps/render.h"
#include "base/heap.h"
#include "statemachine/apps/rollout.h"
#include "statemachine/apps/runs.h"

#define WEAK_PREFIX "W/" /* gzip changes the bytes, but not the ETag */

enum { ETAG_SIZE = 64 };

/* The parsed request, in call->memo. */
struct wanted {
    enum app_format format;
    struct app_version_name version;  /* with ?version */
    struct host host;                 /* with ?instance */
    struct sm_topic_instance watched; /* with ?instance and ?index */
};

enum turn { TURN_UNPACED, TURN_NOW, TURN_WAIT, TURNS_COUNT };

struct selection {
    struct app_view view;
    struct sm_app_version version;
    enum turn turn;
    bool is_offered; /* it is the stable version, or the one that ?instance is to run */
};

static bool shows_instances(const struct api_call *call, const struct sm_app *app)
{
    return access_shows(call->access, ACL_SERVICE, app->definition.service) ||
           app_access_is_instance(call->access, app->definition.name);
}

/* Finds the version to serve, whether or not the caller may read it. */
static bool version_select(const struct api_call *call, const struct sm_root *root,
                           struct selection *ret)
{
    const struct wanted *wanted = call->memo;
    const struct rk_bytes name = request_key(call);
    struct sm_app *app = &ret->view.app;

    ret->view.access = call->access;
    ret->view.root = root;
    ret->turn = TURN_UNPACED;
    ret->is_offered = call->parameters.version == NULL;
    if (!sm_app_get(root, name, app)) {
        return false;
    }
    /* The instances of a hidden service count as unknown, or their IDs could be guessed during a rollout. */
    const struct rk_bytes id = rk_bytes_of(call->parameters.instance);
    const bool is_of_instance = id.size > 0 && shows_instances(call, app);
    const struct sm_app_target target = is_of_instance
                                            ? sm_app_target(root, app, host_name(&wanted->host), id)
                                            : (struct sm_app_target){.number = app->stable_number};
    if (call->parameters.version != NULL) {
        const bool exists = app_version_look_up(root, name, &wanted->version, &ret->version);
        ret->is_offered = exists && (ret->version.number == target.number ||
                                     ret->version.number == app->stable_number);
        return exists;
    }
    if (is_of_instance && sm_app_has_policy(&app->definition)) {
        ret->turn = target.must_wait ? TURN_WAIT : TURN_NOW;
    }
    return sm_app_version_get(root, name, target.number, &ret->version);
}

/* Returns false after it has denied the request or responded with 404. A readable version is served even if the
 * definition has since gained a layer that hides the app. */
static bool version_find(const struct api_call *call, const struct sm_root *root,
                         struct http_response *response, struct selection *ret)
{
    const bool exists = version_select(call, root, ret);
    const bool is_instance = ret->is_offered && !call->parameters.explain &&
                             app_access_is_instance(call->access, request_key(call));

    if (is_instance && exists) {
        return true;
    }
    if (is_instance && !sm_app_get(root, request_key(call), &ret->view.app)) {
        app_answer_error(call, response, 404, "does not exist");
        return false;
    }
    if (exists && app_access_reads(call->access, &ret->version.layers)) {
        return true;
    }
    if (!is_instance && !app_find(call, root, response, &ret->view.app)) {
        return false;
    }
    if (exists && call->parameters.partial) {
        return true;
    }
    if (exists) {
        rk_buf_append_text(
            &call->access->why,
            "Permission denied: the token lacks 'key:read' on a layer of this version");
    } else if (call->parameters.version != NULL) {
        app_answer_error(call, response, 404, "has no such version");
    } else {
        app_answer_no_version(call, &ret->view.app, response);
    }
    return false;
}

/* A denied request must not block, because the time of its response would reveal when a hidden app changes. */
static void authorize_before_blocking(const struct api_call *call)
{
    struct http_response unused;
    struct selection selection;

    http_response_init(&unused, ANSWER_BODY_SIZE_MAX);
    (void)version_find(call, call->root, &unused, &selection);
    http_response_done(&unused);
}

/* As in version_select(), an instance of a hidden service counts as unknown. */
static void instance_watch(struct api_call *call)
{
    struct wanted *wanted = call->memo;
    struct sm_app app;

    wanted->watched = (struct sm_topic_instance){.node = host_name(&wanted->host)};
    if (call->access == NULL ||
        (sm_app_get(call->root, request_key(call), &app) && shows_instances(call, &app))) {
        wanted->watched.id = rk_bytes_of(call->parameters.instance);
    }
    call->topic.instance = &wanted->watched;
}

static bool instance_check(const struct api_call *call, struct http_response *response)
{
    const char *fault = name_fault(REGISTRY_SERVICE, rk_bytes_of(call->parameters.instance));

    if (fault != NULL) {
        answer_text(response, 400, "Invalid value for ?instance: an ID ");
        rk_buf_append_text(&response->body, fault);
    }
    return fault == NULL;
}

static enum api_action document_begin(struct api_call *call, const struct node_view *node,
                                      struct http_response *response)
{
    const struct api_parameters *given = &call->parameters;
    struct wanted *wanted = rk_heap_alloc(sizeof(*wanted));

    call->memo = wanted;
    wanted->format = APP_FORMAT_JSON;
    if (!app_name_check(call, response) || !app_version_parse(call, response, &wanted->version)) {
        return API_RESPOND;
    }
    if (given->instance != NULL) {
        struct caller caller;
        if (!instance_check(call, response) || !host_caller_find(call, node, response, &caller)) {
            return API_RESPOND;
        }
        wanted->host = caller.host;
    }
    if (given->format != NULL && !app_format_parse(rk_bytes_of(given->format), &wanted->format)) {
        return answer_text(response, 400, "Invalid format: expected json, yaml, env or properties");
    }
    const char *fault = app_body_fault(call, wanted->format);
    if (fault != NULL) {
        return answer_text(response, 400, fault);
    }
    if (given->explain && wanted->format != APP_FORMAT_JSON) {
        return answer_text(response, 400, "?explain is available only in the json format");
    }
    if (given->partial && !given->explain) {
        return answer_text(response, 400, "?partial needs ?explain: a document is never partial");
    }
    if (given->pointer != NULL && (given->explain || wanted->format != APP_FORMAT_JSON)) {
        return answer_text(response, 400,
                           "?pointer is available only in the json format, and without ?explain");
    }
    if (!setting_pointer_check(call, response)) {
        return API_RESPOND;
    }
    if (given->pretty && !given->explain) {
        warning_ignored_parameter(call, "pretty");
    }
    if (call->access != NULL && given->index > 0) {
        authorize_before_blocking(call);
    }
    if (given->instance != NULL && given->index > 0) {
        instance_watch(call);
    }
    return API_READ;
}

/* Builds the version's ETag, and returns whether the client has it. */
static bool etag_compare(const struct api_call *call, const struct sm_app_version *version,
                         char etag[ETAG_SIZE])
{
    const bool is_json = ((const struct wanted *)call->memo)->format == APP_FORMAT_JSON;
    char id[RK_UUID_TEXT_SIZE];

    rk_uuid_format(&version->id, id);
    (void)snprintf(etag, ETAG_SIZE, WEAK_PREFIX "\"%s%s%.10s\"", id, is_json ? "" : ".",
                   is_json ? "" : call->parameters.format);
    return conditions_client_has(call, etag + strlen(WEAK_PREFIX));
}

/* Whether the version is a candidate in its first step, with which no instance has started yet. */
static bool needs_start(const struct selection *selection)
{
    const struct rk_bytes name = selection->view.app.definition.name;
    const struct sm_root *root = selection->view.root;

    if (selection->version.standing != SM_APP_UNPROMOTED) {
        return false;
    }
    const struct sm_rollout rollout = sm_rollout_get(root, name);
    return sm_rollout_is_in_first_step(&rollout) &&
           sm_app_runs_get(root, name, &selection->version.id).start != SM_APP_STARTED;
}

/* All instances that get the same version share a cache entry. An explanation is not cached, because it counts the
 * running instances. */
static raft_index document_data_index(struct api_call *call, const struct sm_root *root)
{
    const bool is_conditional = http_request_header(call->request, "If-None-Match") != NULL;
    struct selection selection;
    char etag[ETAG_SIZE];

    call->variant = 0;
    if ((is_conditional || call->parameters.instance != NULL) &&
        version_select(call, root, &selection)) {
        const bool is_unchanged = is_conditional && etag_compare(call, &selection.version, etag);
        call->variant = 8 * (TURNS_COUNT * selection.version.number + selection.turn) +
                        (needs_start(&selection) ? 4 : 0) + (selection.is_offered ? 2 : 0) +
                        is_unchanged;
    }
    return call->parameters.explain ? 0 : sm_app_document_index(root, request_key(call));
}

static void version_headers_add(const struct selection *selection, struct http_response *response)
{
    const struct sm_app_version *version = &selection->version;
    char service[REGISTRY_NAME_SIZE_MAX + 1] = "";
    char id[RK_UUID_TEXT_SIZE];

    rk_uuid_format(&version->id, id);
    rk_bytes_copy(service, selection->view.app.definition.service);
    http_response_header_u64(response, "X-Raftkv-App-Version", version->number);
    http_response_header(response, "X-Raftkv-App-Version-Id", id);
    http_response_header_u64(response, "X-Raftkv-App-Version-Index", version->index);
    http_response_header(response, "X-Raftkv-App-Service", service);
    http_response_header_static(
        response, "X-Raftkv-App-Stage",
        sm_app_stage_text(selection->view.root, &selection->view.app, version->number));
    const struct sm_rollout rollout =
        sm_rollout_get(selection->view.root, selection->view.app.definition.name);
    if (sm_rollout_is_active(&rollout)) {
        http_response_header_u64(response, "X-Raftkv-App-Candidate", rollout.number);
    }
    if (selection->turn != TURN_UNPACED && version->standing == SM_APP_UNPROMOTED) {
        http_response_header_static(response, "X-Raftkv-App-Needs-Start",
                                    needs_start(selection) ? "true" : "false");
    }
    if (selection->turn != TURN_UNPACED) {
        http_response_header_static(response, "X-Raftkv-App-Turn",
                                    selection->turn == TURN_WAIT ? "wait" : "now");
    }
}

static void explanation_render(const struct api_call *call, const struct selection *selection,
                               struct http_response *response)
{
    const struct app_partial readable = app_readable_part(call->access, &selection->version);
    struct rk_json json;

    answer_json_begin(call, response, &json);
    rk_json_object_begin(&json);
    rk_json_name(&json, "Version");
    app_version_render(&json, &selection->view, &selection->version);
    app_held_render(&json, &selection->view);
    rk_json_member_bool(&json, "Partial", readable.hidden != 0);
    rk_json_name(&json, "Settings");
    if (readable.hidden != 0) {
        app_explain_partial(readable, &json);
    } else {
        app_explain(&selection->version, &json);
    }
    rk_json_object_end(&json);
}

static void document_render(struct api_call *call, const struct selection *selection,
                            struct http_response *response)
{
    char etag[ETAG_SIZE];

    /* A 304 response needs the body for its length. */
    if (call->parameters.pointer != NULL) {
        setting_render(call,
                       &(struct settings_source){.key = rk_bytes_of("app.json"),
                                                 .text = selection->version.document},
                       response);
    } else {
        app_body_render(call, &selection->view, &selection->version,
                        ((const struct wanted *)call->memo)->format, response);
    }
    if (response->status < 400) {
        if (etag_compare(call, &selection->version, etag)) {
            response->status = 304;
        }
        http_response_header(response, "ETag", etag);
    }
}

static void document_finish(struct api_call *call, const struct sm_root *root,
                            const struct node_view *node, struct http_response *response,
                            bool *ret_streams)
{
    struct selection selection;

    (void)ret_streams;
    if (version_find(call, root, response, &selection)) {
        /* Flat formats repeat the names of objects. */
        response->body.size_max = ANSWER_ELEMENT_SIZE_MAX;
        if (call->parameters.explain) {
            explanation_render(call, &selection, response);
        } else {
            document_render(call, &selection, response);
        }
        version_headers_add(&selection, response);
    }
    answer_read_headers(response, node, sm_app_document_index(root, request_key(call)));
    api_name_cluster(response, node);
}

const struct api_route app_document_routes[] = {
    {.method = HTTP_GET,
     APP_PATH("/v1/app/"),
     .needs = NEEDS_FOR_FOUND(APP),
     .topic = SM_TOPIC_APP,
     .parameters = PARAMETERS_UNBLOCKED_READ | PARAMETER(index) | PARAMETER(wait_ns) |
                   PARAMETER(format) | PARAMETER(version) | PARAMETER(explain) |
                   PARAMETER(partial) | PARAMETER(instance) | PARAMETER(host) |
                   PARAMETER(env_separator) | PARAMETER(variables) | PARAMETER(pointer) |
                   PARAMETER(raw),
     .selectors = PARAMETER(instance) | PARAMETER(host),
     .begin = document_begin,
     .data_index = document_data_index,
     .finish_read = document_finish},
    {.path = NULL},
};
