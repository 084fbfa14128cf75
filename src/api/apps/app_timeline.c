/* app_timeline.c -- serves the leader's timeline of an app's rollouts, and the cause of the current wait. */
#include "api/answer.h"
#include "api/apps/app_request.h"
#include "api/apps/app_response.h"
#include "api/apps/app_traffic.h"
#include "api/router.h"
#include "api/timestamp.h"

/* The leader responds without the caller's token, so it cannot omit the instances that the token may not see. */
static bool may_name_instances(struct api_access *access, const struct sm_app *app)
{
    static const struct rk_bytes all = {.size = 0};
    const struct acl_rights *rights = &access->token.rights;

    if (!access_shows(access, ACL_SERVICE, app->definition.service)) {
        return acl_refuse(rights, ACL_SERVICE, app->definition.service, ACL_READ, &access->why);
    }
    return acl_allows_all(rights, ACL_NODE, all, ACL_READ) ||
           acl_refuse(rights, ACL_NODE, all, ACL_READ, &access->why);
}

static enum api_action timeline_begin(struct api_call *call, const struct node_view *node,
                                      struct http_response *response)
{
    struct sm_app app;

    (void)node;
    if (!app_leader_authorize(call, response, &app) ||
        (call->access != NULL && call->parameters.expanded &&
         !may_name_instances(call->access, &app))) {
        return API_RESPOND;
    }
    return app_leader_look(call, response);
}

/* Adds the text as a member, and empties it. */
static void text_render(struct rk_json *json, const char *member, struct rk_buf *text)
{
    app_text_render(json, member, rk_buf_bytes(text));
    rk_buf_reset(text);
}

static void wait_render(struct rk_json *json, const struct timeline *timeline, struct rk_bytes app,
                        struct rk_buf *text)
{
    const struct rollout_wait *wait = &timeline->wait;

    rk_json_name(json, "Wait");
    if (wait->cause == WAIT_NONE) {
        rk_json_null(json);
        return;
    }
    rk_json_object_begin(json);
    rk_json_member_text(json, "Cause", wait_cause_text(wait->cause));
    rk_json_member_text(json, "Message", wait_message(wait));
    wait_advice_append(wait->cause, app, text);
    text_render(json, "Advice", text);
    rk_json_member_bool(json, "NeedsPerson", wait_needs_person(wait->cause));
    timestamp_render(json, "Since", timeline->waiting_since_ms);
    rk_json_member_bool(json, "MayBeOlder", timeline->may_be_older);
    if (wait->until_ms > 0) {
        timestamp_render(json, "Until", wait->until_ms);
    }
    rk_json_object_end(json);
}

static void event_render(struct rk_json *json, const struct timeline_event *event, bool has_names,
                         struct rk_buf *text)
{
    rk_json_object_begin(json);
    timestamp_render(json, "Time", event->time_ms);
    rk_json_member_text(json, "Kind", timeline_kind_text(event->kind));
    rk_json_member_u64(json, "Version", event->number);
    rk_json_member_u64(json, "Step", event->step);
    rk_json_member_text(json, "State", sm_rollout_state_text(event->state));
    rk_json_member_text(json, "Reason", sm_rollout_reason_text(event->reason));
    timeline_event_describe(event, has_names, text);
    text_render(json, "Message", text);
    rk_json_member_u64(json, "Count", event->instances_count);
    rk_json_member_array_begin(json, "Instances");
    for (uint32_t i = 0; has_names && i < event->names_count; i++) {
        const struct timeline_name name = timeline_event_name(event, i);
        rk_json_object_begin(json);
        app_text_render(json, "Node", name.node);
        app_text_render(json, "ID", name.service_id);
        rk_json_object_end(json);
    }
    rk_json_array_end(json);
    rk_json_object_end(json);
}

static void timeline_finish(struct api_call *call, const struct admin_outcome *outcome,
                            const struct node_view *node, struct http_response *response)
{
    const struct timeline *timeline = &call->admin->notes->timeline;
    struct rk_json json;
    struct rk_buf text;

    (void)node;
    if (outcome->is_app_missing) {
        app_answer_error(call, response, 404, "does not exist");
        return;
    }
    rk_buf_init(&text, TIMELINE_TEXT_SIZE_MAX);
    answer_json_begin(call, response, &json);
    rk_json_object_begin(&json);
    rk_json_member_u64(&json, "Version", timeline->number);
    wait_render(&json, timeline, request_key(call), &text);
    rk_json_member_text(&json, "Incomplete", timeline_gap_text(timeline->gap));
    rk_json_member_array_begin(&json, "Events");
    for (uint32_t i = 0; i < timeline->events_count; i++) {
        event_render(&json, &timeline->events[i], call->parameters.expanded, &text);
    }
    rk_json_array_end(&json);
    rk_json_object_end(&json);
    rk_buf_done(&text);
}

const struct api_route app_timeline_routes[] = {
    {.method = HTTP_GET,
     APP_PATH("/v1/apps/timeline/"),
     .needs = NEEDS_FOR_FOUND(APP),
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty) | PARAMETER(expanded),
     .begin = timeline_begin,
     .finish_admin = timeline_finish},
    {.path = NULL},
};
