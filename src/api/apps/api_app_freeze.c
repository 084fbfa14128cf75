/* api_app_freeze.c -- sets, lifts and lists the freezes of apps. */
#include "api/answer.h"
#include "api/apps/app_freeze.h"
#include "api/attribution.h"
#include "api/propose.h"
#include "api/router.h"
#include "api/timestamp.h"
#include "api/warning.h"
#include "base/equal.h"
#include "base/time_units.h"
#include "statemachine/apps/freeze.h"

enum { EXAMINED_APPS_MAX = 32 };

_Static_assert(SM_FREEZES_MAX == 64, "an error message states this limit");

/* -- reads -- */

static void members_render(struct rk_json *json, const struct sm_freeze *freeze)
{
    app_text_render(json, "Prefix", freeze->prefix);
    rk_json_member_u64(json, "Index", freeze->cause.index);
    attribution_time_render(json, freeze->cause.wall_ms);
    if (freeze->duration_ms > 0) {
        timestamp_render(json, "Until", freeze->cause.wall_ms + freeze->duration_ms);
    } else {
        rk_json_name(json, "Until");
        rk_json_null(json);
    }
    attribution_render(json, &freeze->cause.author);
}

void app_freeze_render(struct rk_json *json, const struct app_view *view)
{
    struct sm_freeze freeze;

    if (sm_freeze_of(view->root, view->app.definition.name, &freeze)) {
        rk_json_member_object_begin(json, "Freeze");
        members_render(json, &freeze);
        rk_json_member_bool(json, "Promoted", !sm_app_is_frozen(view->root, &view->app));
        rk_json_object_end(json);
    }
}

static bool first_covered(const struct sm_root *root, struct rk_bytes prefix, struct sm_app *ret)
{
    return (sm_app_get(root, prefix, ret) || sm_app_next(root, prefix, ret)) &&
           rk_bytes_has_prefix(ret->definition.name, prefix);
}

/* Key rules can also make an app visible. The search for such an app is bounded, and its status shows the freeze anyway. */
static bool is_shown(const struct api_access *access, const struct sm_root *root,
                     struct rk_bytes prefix)
{
    struct sm_app app;

    if (access == NULL || acl_allows_some(&access->token.rights, ACL_APP, prefix, ACL_READ)) {
        return true;
    }
    bool exists = first_covered(root, prefix, &app);
    for (uint32_t i = 0;
         i < EXAMINED_APPS_MAX && exists && rk_bytes_has_prefix(app.definition.name, prefix); i++) {
        if (app_access_shows(access, &app.definition)) {
            return true;
        }
        exists = sm_app_next(root, app.definition.name, &app);
    }
    return false;
}

static void list_finish(struct api_call *call, const struct sm_root *root,
                        const struct node_view *node, struct http_response *response,
                        bool *ret_streams)
{
    struct sm_freeze freeze = {.cause.index = 0};
    struct rk_json json;

    (void)ret_streams;
    answer_standing_headers(response, node);
    answer_json_begin(call, response, &json);
    rk_json_array_begin(&json);
    while (sm_freeze_next(root, &freeze)) {
        if (is_shown(call->access, root, freeze.prefix)) {
            rk_json_object_begin(&json);
            members_render(&json, &freeze);
            rk_json_object_end(&json);
        }
    }
    rk_json_array_end(&json);
}

/* -- writes -- */

/* People often share a token, so it does not identify a caller by itself. The steps of a job may run on different machines, but
 * they give the same reason. */
static bool is_own(const struct api_call *call, const struct sm_author *author)
{
    char address[RK_IP_TEXT_SIZE];
    const struct sm_author caller = attribution_author(call, SIZE_MAX, address);
    const bool has_token = call->access != NULL && call->access->secret != NULL;

    return caller.has_accessor == author->has_accessor &&
           (!caller.has_accessor || rk_uuid_equal(&caller.accessor, &author->accessor)) &&
           (rk_bytes_equal(caller.address, author->address) ||
            (has_token && rk_bytes_equal(caller.message, author->message)));
}

/* Returns the index of the caller's own freeze if `wanted` would shorten it, and otherwise 0. */
static raft_index own_longer_index(struct api_call *call,
                                   const struct sm_command_app_freeze *wanted)
{
    const struct sm_root *root = call->root;
    struct sm_freeze old = {.cause.index = 0};

    while (sm_freeze_next(root, &old)) {
        if (rk_bytes_equal(old.prefix, wanted->prefix) && is_own(call, &old.cause.author) &&
            (old.ends_ms == 0 || (old.duration_ms > wanted->duration_ms &&
                                  old.ends_ms > root->time_ms + wanted->duration_ms))) {
            if (!rk_bytes_equal(old.cause.author.message, rk_buf_bytes(&call->message))) {
                warning_add(
                    call,
                    "this replaces a longer freeze that the same caller set for another reason");
            }
            return old.cause.index;
        }
    }
    return 0;
}

static enum api_action freeze_propose(struct api_call *call, struct sm_command_app_freeze freeze,
                                      struct http_response *response)
{
    struct sm_command command = {.type = SM_COMMAND_APP_FREEZE, .app_freeze = freeze};
    struct sm_app app;

    command.app_freeze.prefix = request_key(call);
    if (!sm_freeze_prefix_is_valid(command.app_freeze.prefix)) {
        return answer_text(response, 400, "Invalid prefix: the name of an app has " APP_NAME_RULE);
    }
    const bool will_set = !freeze.is_lifted && propose_is_authorized(call, &command);
    if (will_set && call->message.size == 0) {
        return answer_text(response, 400,
                           "A freeze needs a reason: send it in the header X-Raftkv-Message");
    }
    if (will_set && call->root != NULL && freeze.duration_ms > 0 && freeze.index == 0) {
        if (api_waits_for_refresh(call)) {
            return API_READ;
        }
        command.app_freeze.index = own_longer_index(call, &command.app_freeze);
    }
    if (will_set && call->root != NULL &&
        !first_covered(call->root, command.app_freeze.prefix, &app)) {
        /* This node may not have applied the definition of an app. */
        if (api_waits_for_refresh(call)) {
            return API_READ;
        }
        warning_add(call,
                    "no app has a name that begins with this prefix, so nothing is frozen yet");
    }
    return propose(call, &command, command.app_freeze.prefix.size);
}

static enum api_action set_begin(struct api_call *call, const struct node_view *node,
                                 struct http_response *response)
{
    const uint64_t duration_ms = ((uint64_t)call->parameters.ttl_ns + NS_PER_MS - 1) / NS_PER_MS;

    (void)node;
    if (duration_ms > SM_FREEZE_DURATION_MS_MAX) {
        return answer_text(response, 400, "Invalid value for ?ttl: expected at most 8760h");
    }
    if ((call->parameters.given & PARAMETER(app_cas)) != 0 && call->parameters.app_cas == 0) {
        return answer_text(response, 400, "Invalid value for ?cas: expected the Index of a freeze");
    }
    return freeze_propose(call,
                          (struct sm_command_app_freeze){.duration_ms = duration_ms,
                                                         .index = call->parameters.app_cas},
                          response);
}

static enum api_action lift_begin(struct api_call *call, const struct node_view *node,
                                  struct http_response *response)
{
    (void)node;
    return freeze_propose(call, (struct sm_command_app_freeze){.is_lifted = true}, response);
}

static void write_finish(struct api_call *call, const struct sm_result *result,
                         struct http_response *response)
{
    if (result->accepted) {
        http_response_header_u64(response, "X-Consul-Index", result->index);
        answer_true(call, response);
    } else if (result->reason == SM_KEY_MISSING) {
        answer_text(response, 404,
                    "No freeze has exactly this prefix; `raftkv app freezes` lists them");
    } else if (result->reason == SM_KEY_EXISTS) {
        answer_text(response, 409,
                    "These apps are already frozen for longer, and that freeze stays; to shorten "
                    "it, use --overwrite (?cas=INDEX)");
    } else if (result->reason == SM_STALE_INDEX) {
        answer_text(response, 409,
                    "The freeze to replace has changed or ended; check the freezes and try again");
    } else {
        answer_text(response, 409,
                    "There are already 64 freezes; replace some with one for a shorter prefix");
    }
}

#define FREEZE_WRITE                                                        \
    .path = "/v1/apps/freeze/", .rest = "app-prefix", .rest_is_name = true, \
    .body_limit = BODY_IGNORED, .finish_write = write_finish

const struct api_route app_freeze_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/apps/freezes",
     .needs = NEEDS_FOR_EACH(APP),
     .parameters = PARAMETERS_UNBLOCKED_READ,
     .finish_read = list_finish},
    {.method = HTTP_PUT,
     FREEZE_WRITE,
     .needs = NEEDS_TO_WRITE(APP),
     .takes_message = true,
     .stops_harm = true,
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty) | PARAMETER(ttl_ns) | PARAMETER(app_cas),
     .begin = set_begin},
    {.method = HTTP_DELETE,
     FREEZE_WRITE,
     .takes_message = true,
     .needs = NEEDS_TO_WRITE(APP),
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty),
     .begin = lift_begin},
    {.path = NULL},
};
