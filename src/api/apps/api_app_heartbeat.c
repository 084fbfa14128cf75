/* api_app_heartbeat.c -- PUT /v1/apps/heartbeat/{app}: stores the state of an instance, and waits for its next version. */
#include "api/answer.h"
#include "api/answer_list.h"
#include "api/apps/app_request.h"
#include "api/apps/app_runs.h"
#include "api/apps/heartbeat_form.h"
#include "api/caller.h"
#include "api/catalog/kept_maintenance.h"
#include "api/catalog/registration.h"
#include "api/propose.h"
#include "api/router.h"
#include "base/heap.h"
#include "base/le.h"
#include "base/min.h"
#include "statemachine/apps/heartbeat.h"
#include "statemachine/apps/revert.h"
#include "statemachine/apps/rollout.h"

enum {
    TRAFFIC_WAIT_MS = 5000,
    CRITICAL_WAIT_MS = 20000, /* a critical instance is removed a minute after its last heartbeat */
    COMMAND_FIXED_SIZE = 256,
};

/* What one state means for a heartbeat. Each stage of the request needs it, and an idle cluster stays in that state. */
struct outlook {
    uint64_t lineage;
    raft_index index; /* of the state; 0 if there is no outlook yet */
    bool may_wait;
    uint64_t offer; /* see sm_heartbeat_offer() */
    uint64_t revert_after_ms;
};

/* What the request keeps while it waits, in call->memo. */
struct waiter {
    struct sm_command_heartbeat beat; /* without its output and registration */
    struct sm_topic_instance watched;
    uint64_t stable_number; /* when the request arrived */
    bool registers;
    struct outlook outlook;
    uint8_t texts[];
};

static bool is_promoted(const struct waiter *waiter, const struct sm_root *root,
                        const struct sm_app *app)
{
    struct sm_app_version stable;

    return app->stable_number != waiter->stable_number &&
           sm_app_version_get(root, waiter->beat.report.app, app->stable_number, &stable) &&
           rk_uuid_equal(&stable.id, &waiter->beat.report.applied);
}

/* A client that sends Check reads its documents itself, and needs to know of a promotion to judge a crash. */
static bool is_managed(const struct waiter *waiter)
{
    return waiter->beat.notes.size == 0;
}

static void outlook_store(struct waiter *waiter, const struct sm_root *root,
                          const struct sm_heartbeat_match *match)
{
    const struct sm_command_heartbeat *beat = &waiter->beat;
    const uint64_t offer = sm_heartbeat_offer(root, beat, match);

    waiter->outlook = (struct outlook){
        .lineage = root->lineage,
        .index = root->last_applied,
        .may_wait = match->is_stored && match->app.stable_number != 0 && offer == 0 &&
                    (is_managed(waiter) || !is_promoted(waiter, root, &match->app)) &&
                    !sm_heartbeat_is_awaited(root, beat, match),
        .offer = offer,
        .revert_after_ms = match->assignment.number != 0
                               ? sm_app_revert_after_ms(root, &match->app, &beat->report)
                               : 0};
}

/* -- the write -- */

/* Returns the size of the texts that it has copied. */
static size_t waiter_keep(struct api_call *call, struct sm_command_heartbeat beat,
                          const struct sm_heartbeat_match *match)
{
    struct rk_bytes *const texts[] = {&beat.report.node,   &beat.report.service_id,
                                      &beat.report.detail, &beat.check_id,
                                      &beat.notes,         NULL};
    size_t size = 0;

    for (uint32_t i = 0; texts[i] != NULL; i++) {
        size += texts[i]->size;
    }
    struct waiter *waiter = rk_heap_alloc(sizeof(*waiter) + size);
    uint8_t *at = waiter->texts;
    for (uint32_t i = 0; texts[i] != NULL; i++) {
        rk_bytes_copy(at, *texts[i]);
        texts[i]->data = at;
        at += texts[i]->size;
    }
    beat.output = (struct rk_bytes){.size = 0};
    waiter->beat = beat;
    waiter->stable_number = match->app.stable_number;
    waiter->registers = match->needs_registration;
    waiter->outlook.index = 0;
    if (match->is_stored) { /* otherwise the write changes the state */
        outlook_store(waiter, call->root, match);
    }
    waiter->watched =
        (struct sm_topic_instance){.node = beat.report.node, .id = beat.report.service_id};
    call->memo = waiter;
    call->topic = (struct sm_topic){
        .kind = SM_TOPIC_APP, .key = beat.report.app, .instance = &waiter->watched};
    return size;
}

static uint64_t wait_ms_of(const struct heartbeat_form *form)
{
    const struct api_parameters *given = &form->base.call->parameters;
    uint64_t wait_ms = form->ttl_ms / 3;

    if (form->beat.has_traffic) {
        wait_ms = rk_min_u64(wait_ms, TRAFFIC_WAIT_MS);
    }
    if (form->beat.status == REGISTRY_CRITICAL) {
        wait_ms = rk_min_u64(wait_ms, CRITICAL_WAIT_MS);
    }
    if ((given->given & PARAMETER(wait_ns)) != 0) {
        wait_ms = rk_min_u64(wait_ms, given->wait_ns > 0 ? (uint64_t)given->wait_ns / 1000000 : 0);
    }
    return wait_ms;
}

static bool is_readable(const struct api_call *call, const struct sm_app_layers *layers)
{
    return app_access_is_instance(call->access, request_key(call)) ||
           app_access_reads(call->access, layers);
}

/* Denies the request if it returns false. */
static bool may_read(const struct api_call *call, const struct sm_app_layers *layers)
{
    if (is_readable(call, layers)) {
        return true;
    }
    rk_buf_append_text(&call->access->why,
                       "Permission denied: the token lacks 'key:read' on a layer of this version");
    return false;
}

/* Denies the request now if the version that follows the registration would be denied. */
static void offer_authorize(const struct api_call *call, const struct sm_command_heartbeat *beat,
                            const struct sm_app *app)
{
    const struct sm_app_target target =
        sm_app_target(call->root, app, beat->report.node, beat->report.service_id);
    struct sm_app_version version;

    if (!sm_app_version_get(call->root, request_key(call), target.number, &version)) {
        (void)may_read(call, &app->definition.layers);
    } else if (!rk_uuid_equal(&version.id, &beat->received)) {
        (void)may_read(call, &version.layers);
    }
}

/* A running instance keeps its registration without the permission to read. Otherwise adding a layer that its token may
 * not read would take a whole fleet out of service discovery. */
static void heartbeat_authorize(struct api_call *call, const struct sm_command_heartbeat *beat,
                                const struct sm_heartbeat_match *match)
{
    if (call->access == NULL) {
        return;
    }
    if (call->access->why.size == 0 && match->needs_registration) {
        offer_authorize(call, beat, &match->app);
    }
    if (call->access->why.size > 0 || (!match->has_app && match->refusal != SM_DONE)) {
        app_deny_if_hidden(call);
    }
}

/* If this node's state was too old to see that a registration is needed, the leader makes the request begin again. */
static enum api_action form_propose(const struct heartbeat_form *form, const struct node_view *node,
                                    struct rk_buf *registration)
{
    struct sm_command command = {.type = SM_COMMAND_APP_HEARTBEAT, .heartbeat = form->beat};
    const struct sm_command_heartbeat *beat = &form->beat;
    struct api_call *call = form->base.call;
    struct sm_heartbeat_match match;

    sm_heartbeat_match(call->root, beat, &match);
    if (match.needs_registration && propose_is_authorized(call, &command) &&
        !heartbeat_registration_encode(form, node, match.app.definition.service, registration)) {
        return API_RESPOND;
    }
    if (match.has_app && (match.needs_registration || !sm_app_id_is_set(&beat->report.applied))) {
        kept_maintenance_warn(call, beat->report.node, beat->report.service_id,
                              match.app.definition.service);
    }
    command.heartbeat.registration = rk_buf_bytes(registration);
    call->token = NULL; /* a retry must also renew the TTL */
    call->wait_us = 1000 * wait_ms_of(form);
    call->waits_after_write = !beat->is_stopped;
    /* A slow merge must not delay the next heartbeat of a running instance. */
    call->awaits_merge = !sm_app_id_is_set(&beat->report.applied);
    call->is_newcomer = call->awaits_merge && !match.has_check && !beat->is_stopped;
    (void)propose(call, &command,
                  COMMAND_FIXED_SIZE + waiter_keep(call, *beat, &match) + beat->report.app.size +
                      beat->output.size + registration->size);
    heartbeat_authorize(call, beat, &match);
    return API_PROPOSE;
}

static enum api_action heartbeat_begin(struct api_call *call, const struct node_view *node,
                                       struct http_response *response)
{
    struct heartbeat_form form = {.ttl_ms = 0};
    struct rk_buf registration;

    app_form_init(&form.base, call, response);
    rk_buf_init(&registration, SM_HEARTBEAT_REGISTRATION_SIZE_MAX);
    const enum api_action action =
        heartbeat_form_parse(&form) && app_process_parse(call, response, &form.beat)
            ? form_propose(&form, node, &registration)
            : API_RESPOND;
    rk_buf_done(&registration);
    app_form_done(&form.base);
    return action;
}

static void write_finish(struct api_call *call, const struct sm_result *result,
                         struct http_response *response)
{
    static const char *const conflicts[SM_REASONS_COUNT] = {
        [SM_STALE_INDEX] = "A heartbeat with a higher sequence number has already arrived",
        [SM_NOT_HOLDER] =
            "This incarnation has stopped, or another process has taken its instance ID",
        [SM_CHECK_UNKNOWN] =
            "The instance is not registered for the app's service with this check"};
    struct rk_json json;

    if (result->reason == SM_KEY_MISSING) {
        app_answer_error(call, response, 404, "does not exist");
    } else if (result->reason == SM_DONE && call->waits_after_write) {
        registration_report(call, result);
    } else if (result->reason != SM_DONE && conflicts[result->reason] == NULL) {
        registration_refused(result, response);
    } else {
        answer_json_begin(call, response, &json);
        rk_json_object_begin(&json);
        if (result->reason != SM_DONE) {
            response->status = 409;
            rk_json_member_text(&json, "Error", conflicts[result->reason]);
        }
        if (result->body.size == sizeof(uint64_t)) {
            rk_json_member_u64(&json, "NextIncarnation", rk_le_u64(result->body.data));
        }
        rk_json_object_end(&json);
    }
}

/* -- the wait -- */

static const struct outlook *outlook_of(const struct api_call *call, const struct sm_root *root)
{
    struct waiter *waiter = call->memo;
    struct sm_heartbeat_match match;

    if (waiter->outlook.index == 0 || waiter->outlook.index != root->last_applied ||
        waiter->outlook.lineage != root->lineage) {
        sm_heartbeat_match(root, &waiter->beat, &match);
        outlook_store(waiter, root, &match);
    }
    return &waiter->outlook;
}

static bool heartbeat_is_unchanged(struct api_call *call, const struct sm_root *root,
                                   const struct node_view *node)
{
    (void)node;
    return outlook_of(call, root)->may_wait;
}

static uint64_t offer_of(const struct api_call *call, const struct sm_root *root)
{
    const struct waiter *waiter = call->memo;
    const uint64_t number = outlook_of(call, root)->offer;
    struct sm_app_version version;
    /* The version or the token has changed since the registration. The next heartbeat gets the denial. */
    const bool is_withheld = waiter->registers &&
                             sm_app_version_get(root, request_key(call), number, &version) &&
                             !is_readable(call, &version.layers);

    return is_withheld ? 0 : number;
}

/* All instances that are offered the same version share a response, except for canaries. */
static raft_index heartbeat_data_index(struct api_call *call, const struct sm_root *root)
{
    const bool is_shared = is_managed(call->memo) && outlook_of(call, root)->revert_after_ms == 0;

    call->variant = is_shared ? offer_of(call, root) : 0;
    return call->variant != 0 ? sm_app_document_index(root, request_key(call)) : 0;
}

static void id_render(struct rk_json *json, const char *name, const struct rk_uuid *id)
{
    char text[RK_UUID_TEXT_SIZE];

    rk_uuid_format(id, text);
    rk_json_member_text(json, name, text);
}

static void offer_render(struct rk_json *json, const struct sm_root *root, const struct sm_app *app,
                         const struct sm_app_version *version)
{
    rk_json_member_object_begin(json, "Version");
    id_render(json, "ID", &version->id);
    rk_json_member_u64(json, "Number", version->number);
    rk_json_member_text(json, "Stage", sm_app_stage_text(root, app, version->number));
    rk_json_object_end(json);
    rk_json_name(json, "Service");
    (void)rk_json_bytes(json, app->definition.service);
}

static void read_finish(struct api_call *call, const struct sm_root *root,
                        const struct node_view *node, struct http_response *response,
                        bool *ret_streams)
{
    const struct rk_bytes name = request_key(call);
    struct sm_app_version version;
    char source[RK_IP_TEXT_SIZE];
    struct rk_json json;
    struct sm_app app;

    (void)node;
    (void)ret_streams;
    if (!sm_app_get(root, name, &app)) {
        app_answer_error(call, response, 404, "does not exist");
        return;
    }
    if (!sm_app_version_get(root, name, app.stable_number, &version)) {
        app_answer_no_version(call, &app, response);
        return;
    }
    response->body.size_max = ANSWER_ELEMENT_SIZE_MAX;
    answer_json_begin(call, response, &json);
    rk_json_object_begin(&json);
    id_render(&json, "Stable", &version.id);
    const uint64_t revert_ms = outlook_of(call, root)->revert_after_ms;
    if (revert_ms > 0) {
        rk_json_member_u64(&json, "RevertAfterMs", revert_ms);
    }
    if (!sm_app_version_get(root, name, offer_of(call, root), &version)) {
        caller_text(call, source);
        http_response_header(response, "X-Raftkv-Source", source);
    } else if (may_read(call, &version.layers)) {
        offer_render(&json, root, &app, &version);
        if (is_managed(call->memo)) {
            rk_json_name(&json, "Document");
            rk_json_number(&json, version.document); /* copies any JSON text */
        }
    }
    rk_json_object_end(&json);
}

const struct api_route app_heartbeat_routes[] = {
    {.method = HTTP_PUT,
     APP_PATH("/v1/apps/heartbeat/"),
     .needs = NEEDS_TO_WRITE(SERVICE),
     .body_limit = RK_REQUEST_SIZE_MAX, /* long texts are truncated, not rejected */
     .is_heartbeat = true,
     .keeps_alive = true,
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty) | PARAMETER(wait_ns),
     .begin = heartbeat_begin,
     .finish_write = write_finish,
     .is_unchanged = heartbeat_is_unchanged,
     .data_index = heartbeat_data_index,
     .finish_read = read_finish},
    {.path = NULL},
};
