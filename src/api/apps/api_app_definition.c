/* api_app_definition.c -- /v1/apps/definition/{app}: reads, replaces and deletes the definition of an app. */
#include <inttypes.h>

#include "api/answer.h"
#include "api/app_warnings.h"
#include "api/apps/app_chain.h"
#include "api/apps/app_form.h"
#include "api/apps/app_preview.h"
#include "api/apps/app_redefinition.h"
#include "api/apps/app_request.h"
#include "api/apps/app_response.h"
#include "api/propose.h"
#include "api/router.h"
#include "api/secret_reads.h"
#include "api/warning.h"
#include "apps/merge.h"
#include "apps/spring/spring.h"
#include "base/equal.h"
#include "base/heap.h"
#include "schema/schema.h"
#include "statemachine/access/app_identity.h"

/* An escaped byte takes up to six, and a dry run adds its preview. */
enum { DEFINITION_JSON_SIZE_MAX = 12 * SM_APP_RECORD_SIZE_MAX };

_Static_assert(SM_APPS_MAX == 10000 && SM_APP_DISTINCT_LAYERS_MAX == 65536,
               "an error message states these limits");

/* Leaves the object open. A schema names settings, so it is as secret as they are. */
static void definition_open(struct rk_json *json, const struct api_access *access,
                            const struct sm_root *root, const struct sm_app_definition *definition)
{
    const bool is_readable = app_access_reads(access, &definition->layers);

    json->buf->size_max = DEFINITION_JSON_SIZE_MAX;
    rk_json_object_begin(json);
    app_outline_render(json, access, definition);
    app_text_render(json, "Profile", definition->profile);
    if (definition->is_spring) {
        rk_json_member_text(json, "Merge", "spring");
    }
    if (definition->keeps_order) {
        rk_json_member_bool(json, "KeepOrder", true);
    }
    app_after_render(json, access, root, definition);
    app_text_render(json, "Schema",
                    is_readable ? definition->schema : (struct rk_bytes){.size = 0});
}

static void definition_close(struct rk_json *json, raft_index create_index, raft_index modify_index)
{
    rk_json_member_u64(json, "CreateIndex", create_index);
    rk_json_member_u64(json, "ModifyIndex", modify_index);
    rk_json_object_end(json);
}

static void get_finish(struct api_call *call, const struct sm_root *root,
                       const struct node_view *node, struct http_response *response,
                       bool *ret_streams)
{
    struct sm_app app;
    struct rk_json json;

    (void)ret_streams;
    if (app_find(call, root, response, &app)) {
        answer_json_begin(call, response, &json);
        definition_open(&json, call->access, root, &app.definition);
        if (!sm_app_service_is_allowed(&app.definition)) {
            rk_json_member_bool(&json, "ServiceDenied", true);
        }
        definition_close(&json, app.create_index, app.modify_index);
    }
    answer_standing_headers(response, node);
}

/* -- changing -- */

static struct sm_command command_of(const struct api_call *call, struct rk_bytes record)
{
    return (struct sm_command){
        .type = SM_COMMAND_APP_SET,
        .app_set = {.name = request_key(call),
                    .record = record,
                    .has_cas = (call->parameters.given & PARAMETER(app_cas)) != 0,
                    .cas = call->parameters.app_cas}};
}

static void rejection_respond(const struct api_call *call, enum sm_reason reason,
                              struct http_response *response)
{
    if (reason == SM_STALE_INDEX) {
        app_answer_error(call, response, 409,
                         (call->parameters.given & PARAMETER(app_cas)) != 0
                             ? "has changed: its modify index differs from ?cas"
                             : "has changed during the request");
    } else if (reason == SM_KEY_MISSING) {
        app_answer_error(call, response, 404, "does not exist");
    } else if (reason == SM_INVALID_CHAIN) {
        app_chain_refuse(call, response);
    } else { /* not 429, because retrying does not help */
        answer_text(response, 413,
                    "A cluster can have at most 10,000 apps, with 65,536 distinct layers");
    }
}

static const char *fault_detail(const struct api_call *call,
                                const struct sm_app_definition *definition,
                                const struct app_merge *merge)
{
    return app_access_reads(call->access, &definition->layers) ? merge->detail
                                                               : sm_app_fault_text(merge->fault);
}

/* The response to a PUT, which lacks only the outcome. It is kept in call->memo. */
struct draft {
    struct rk_json json;     /* writes to call->prepared_body */
    raft_index create_index; /* 0 for a new app */
};

static void draft_prepare(struct api_call *call, const struct sm_app_definition *definition,
                          const struct app_merge *merge, raft_index create_index)
{
    struct draft *draft = rk_heap_alloc(sizeof(*draft));

    call->memo = draft;
    draft->create_index = create_index;
    rk_json_init(&draft->json, &call->prepared_body, call->parameters.pretty);
    definition_open(&draft->json, call->access, call->root, definition);
    app_warnings_report(&draft->json, call->access, call->root, definition);
    rk_json_member_text(&draft->json, "Fault", sm_app_fault_text(merge->fault));
    rk_json_member_text(&draft->json, "FaultDetail", fault_detail(call, definition, merge));
    rk_json_member_bool(&draft->json, "HasSecrets",
                        secret_reads_app_has_any(call->root, definition));
    if (call->parameters.dry_run) {
        rk_json_name(&draft->json, "Preview");
        struct app_unreported services = {.first = NULL};
        app_preview_render(&draft->json, call->access, call->root, definition, NULL,
                           app_preview_count(call->access, call->root, definition, &services));
        app_unreported_done(&services);
    }
}

static void draft_respond(struct api_call *call, bool is_changed, raft_index modify_index,
                          struct http_response *response)
{
    struct draft *draft = call->memo;

    rk_json_member_bool(&draft->json, "Changed", is_changed);
    definition_close(&draft->json, draft->create_index > 0 ? draft->create_index : modify_index,
                     modify_index);
    http_response_header_static(response, "Content-Type", "application/json");
    response->body.size_max = DEFINITION_JSON_SIZE_MAX;
    rk_buf_append(&response->body, call->prepared_body.data, call->prepared_body.size);
}

static bool schema_check(const struct sm_app_definition *definition, bool is_changed,
                         struct http_response *response)
{
    const struct rk_bytes text = definition->schema;
    struct schema_budget budget = {SCHEMA_COMPILE_STEPS};
    struct schema_violation violation;
    struct schema *schema = NULL;

    if (text.size == 0) {
        return true;
    }
    const bool is_valid =
        schema_compile(text, &(struct schema_options){.refuses_typos = is_changed}, &budget,
                       &schema, &violation) == RK_OK &&
        (!definition->is_spring || spring_schema_check(schema, &budget, &violation));
    schema_free(schema);
    if (is_valid) {
        return true;
    }
    answer_text_begin(response, 422);
    rk_buf_printf(&response->body, "Invalid schema: line %" PRIu32 ", column %" PRIu32 ": %s",
                  violation.line, violation.column, violation.message);
    return false;
}

static bool is_working(const struct sm_root *root, const struct sm_app *app)
{
    struct app_merge merge;

    if (!sm_app_is_stale(root, app)) {
        return app->fault == SM_APP_OK;
    }
    app_merge(root, &app->definition, &merge);
    const bool is_merged = merge.fault == SM_APP_OK;
    app_merge_done(&merge);
    return is_merged;
}

/* `old` is zeroed for a new app. A new or broken app may have a fault that keys can repair, but no invalid schema. */
static bool change_check(const struct api_call *call, const struct sm_app *old,
                         const struct sm_app_definition *definition, const struct app_merge *merge,
                         struct http_response *response)
{
    const bool is_new = old->create_index == 0;
    /* A typo in the stored schema must not block other changes. */
    const bool has_new_schema = !rk_bytes_equal(old->definition.schema, definition->schema);

    if ((call->parameters.given & PARAMETER(app_cas)) != 0 &&
        call->parameters.app_cas != old->modify_index) {
        rejection_respond(call, SM_STALE_INDEX, response);
    } else if (is_new && sm_apps_count(call->root) >= SM_APPS_MAX) {
        rejection_respond(call, SM_TOO_MANY_SERVICES, response);
    } else if ((has_new_schema || merge->fault != SM_APP_OK) &&
               schema_check(definition, has_new_schema, response) && merge->fault != SM_APP_OK &&
               !is_new && is_working(call->root, old)) {
        app_answer_error(call, response, 422, "would break with this definition: ");
        rk_buf_append_text(&response->body, fault_detail(call, definition, merge));
    }
    return response->status == 200 && app_chain_check(call, &old->definition, definition, response);
}

static bool is_stored(const struct sm_app *app, const struct sm_app_definition *definition)
{
    struct rk_buf stored;
    struct rk_buf record;

    rk_buf_init(&stored, SM_APP_RECORD_SIZE_MAX);
    rk_buf_init(&record, SM_APP_RECORD_SIZE_MAX);
    sm_app_definition_encode(&app->definition, &stored);
    sm_app_definition_encode(definition, &record);
    const bool is_equal = rk_bytes_equal(rk_buf_bytes(&stored), rk_buf_bytes(&record));
    rk_buf_done(&record);
    rk_buf_done(&stored);
    return is_equal;
}

/* Merges the layers on trial. Returns false if the response is complete, and nothing is to be proposed. */
static bool definition_try(struct api_call *call, const struct sm_app_definition *definition,
                           struct http_response *response)
{
    struct sm_app old = {.create_index = 0};
    const bool exists = sm_app_get(call->root, definition->name, &old);
    const bool is_dry_run = call->parameters.dry_run;
    const bool chooses_service = definition->is_service_granted ||
                                 !rk_bytes_equal(old.definition.service, definition->service);
    struct sm_app_definition applied = *definition;
    struct app_merge merge;

    sm_app_service_record(call->root, call->access != NULL ? &call->access->token.rights : NULL,
                          &applied);
    if (chooses_service && !sm_app_service_is_allowed(&applied)) {
        warning_add(call, "the app's identity cannot register instances, because this token lacks "
                          "'service:write' on the app's service");
    }
    app_merge(call->root, definition, &merge);
    draft_prepare(call, definition, &merge, old.create_index);
    /* The retry of a completed write gets the recorded result. */
    const bool is_accepted = (!is_dry_run && propose_is_retry(call)) ||
                             change_check(call, &old, definition, &merge, response);
    app_merge_done(&merge);
    if (is_accepted && is_dry_run) {
        draft_respond(call, !exists || !is_stored(&old, &applied), old.modify_index, response);
    }
    return is_accepted && !is_dry_run;
}

static enum api_action definition_propose(struct api_call *call,
                                          const struct sm_app_definition *definition,
                                          struct rk_bytes record, struct http_response *response)
{
    struct sm_command command = command_of(call, record);
    struct sm_app old;

    /* The hidden layers may have been copied from the stored definition, so the command is valid only for that one. */
    if (!app_access_reads(call->access, &definition->layers)) {
        command.app_set.has_cas = true;
        command.app_set.cas = sm_app_get(call->root, definition->name, &old) ? old.modify_index : 0;
    }
    if (call->parameters.dry_run && !app_redefinition_may_try(call, definition)) {
        return API_RESPOND;
    }
    if ((call->parameters.dry_run || propose_is_authorized(call, &command)) &&
        !definition_try(call, definition, response)) {
        return API_RESPOND;
    }
    return propose(call, &command, (size_t)definition->name.size + record.size);
}

static enum api_action set_begin(struct api_call *call, const struct node_view *node,
                                 struct http_response *response)
{
    enum api_action action = API_RESPOND;
    struct sm_app_definition definition;
    struct app_form form;
    struct rk_buf record;

    (void)node;
    app_form_init(&form, call, response);
    rk_buf_init(&record, SM_APP_RECORD_SIZE_MAX);
    /* The trial merge must see all acknowledged writes. */
    if (app_form_definition(&form, &definition) && !api_waits_for_refresh(call) &&
        app_redefinition_complete(call, &definition, response)) {
        sm_app_definition_encode(&definition, &record);
        action = definition_propose(call, &definition, rk_buf_bytes(&record), response);
    }
    rk_buf_done(&record);
    app_form_done(&form);
    return action;
}

static enum api_action delete_begin(struct api_call *call, const struct node_view *node,
                                    struct http_response *response)
{
    const struct sm_command command = command_of(call, (struct rk_bytes){.size = 0});

    (void)node;
    return app_name_check(call, response)
               ? app_propose(call, &command, command.app_set.name.size, response)
               : API_RESPOND;
}

static void write_finish(struct api_call *call, const struct sm_result *result,
                         struct http_response *response)
{
    if (!result->accepted) {
        rejection_respond(call, result->reason, response);
        return;
    }
    http_response_header_u64(response, "X-Consul-Index", result->index);
    if (call->route->method == HTTP_PUT) {
        draft_respond(call, result->modify_index == result->index, result->modify_index, response);
    } else {
        answer_true(call, response);
    }
}

const struct api_route app_definition_routes[] = {
    {.method = HTTP_GET,
     APP_PATH("/v1/apps/definition/"),
     .needs = NEEDS_FOR_FOUND(APP),
     .parameters = PARAMETERS_UNBLOCKED_READ,
     .begin = app_read_begin,
     .finish_read = get_finish},
    {.method = HTTP_PUT,
     APP_PATH("/v1/apps/definition/"),
     .needs = NEEDS_TO_WRITE(APP),
     .body_limit = RK_REQUEST_SIZE_MAX,
     .takes_message = true,
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty) | PARAMETER(app_cas) | PARAMETER(dry_run),
     .begin = set_begin,
     .finish_write = write_finish},
    {.method = HTTP_DELETE,
     APP_PATH("/v1/apps/definition/"),
     .takes_message = true,
     .needs = NEEDS_TO_WRITE(APP),
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty) | PARAMETER(app_cas),
     .begin = delete_begin,
     .finish_write = write_finish},
    {.path = NULL},
};
