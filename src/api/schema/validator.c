#include "api/schema/validator.h"

#include <stdio.h>
#include <string.h>

#include "api/access.h"
#include "api/answer.h"
#include "api/app_access.h"
#include "api/app_names.h"
#include "api/app_warnings.h"
#include "api/key_format.h"
#include "api/propose.h"
#include "api/request.h"
#include "api/router.h"
#include "api/schema/line_breaks.h"
#include "api/warning.h"
#include "apps/write_check.h"

void validator_init(struct validator *validator, const struct sm_root *root)
{
    *validator = (struct validator){
        .root = root, .budget = {SCHEMA_BUDGET_STEPS}, .cache = schema_cache_begin()};
}

/* Returns NULL after a failure. Compiling has its own budget, so that the verdict on a value does not depend on the cache. */
static const struct schema *compiled_get(struct validator *validator,
                                         const struct sm_schema *stored)
{
    const struct schema *cached =
        schema_cache_find(validator->cache, stored->modify_index, stored->text);
    struct schema_budget budget = {SCHEMA_COMPILE_STEPS};
    struct schema *schema = NULL;

    if (cached != NULL) {
        return cached;
    }
    if (validator->compile_steps > 2 * SCHEMA_COMPILE_STEPS) {
        const bool can_retry = !schema_cache_has_overflowed(validator->cache);
        validator->status = can_retry ? RK_BUSY : RK_FULL;
        validator->violation = (struct schema_violation){.line = 1, .column = 1, .rule = "limit"};
        (void)snprintf(validator->violation.message, sizeof(validator->violation.message), "%s",
                       can_retry
                           ? "Too many large schemas to compile for one request. Retry the request"
                           : "the schemas of this key are too large to compile together");
        return NULL;
    }
    if (schema_compile(stored->text, NULL, &budget, &schema, &validator->violation) == RK_OK) {
        schema_cache_add(validator->cache, stored->modify_index, stored->text, schema);
    } else {
        validator->status = RK_CORRUPT;
    }
    validator->compile_steps += SCHEMA_COMPILE_STEPS - budget.steps;
    return schema;
}

static enum rk_status text_validate(struct validator *validator, const struct schema *schema,
                                    enum sm_schema_format format, struct rk_bytes text)
{
    struct schema_budget *budget = &validator->budget;
    struct settings_value value;

    if (format == SM_SCHEMA_JSON) { /* the schema may protect a program that rejects comments */
        return schema_validate(schema, text, DOCUMENT_JSON, budget, &validator->violation);
    }
    enum rk_status status = settings_value_read(text, key_format_of_schema(format),
                                                (struct settings_mode){.overlays = true}, budget,
                                                &value, &validator->violation);
    for (uint32_t i = 0; status == RK_OK && i < value.count; i++) {
        status = schema_validate_tree(schema, &value.documents[i], budget, &validator->violation);
    }
    settings_value_done(&value);
    return status;
}

bool validator_check_against(struct validator *validator, const struct sm_schema *schema,
                             const struct sm_schema_value *value)
{
    const struct schema *compiled = compiled_get(validator, schema);

    validator->has_validated = true;
    validator->key = value->key;
    validator->prefix = schema->prefix;
    if (compiled != NULL) {
        validator->status = text_validate(validator, compiled, schema->format, value->value);
    }
    return validator->status == RK_OK;
}

bool validator_check(struct validator *validator, const struct sm_schema_value *value)
{
    struct sm_schema schema;

    for (bool exists = sm_schema_first_of(validator->root, value, &schema); exists;
         exists = sm_schema_next_of(validator->root, value, &schema)) {
        if (!validator_check_against(validator, &schema, value)) {
            return false;
        }
    }
    return true;
}

void validator_render(const struct validator *validator, struct rk_json *json)
{
    const struct schema_violation *violation = &validator->violation;

    rk_json_object_begin(json);
    if (validator->key.size > 0) {
        rk_json_member_bytes(json, "Key", "KeyBytes", validator->key);
    }
    rk_json_member_u64(json, "Line", violation->line);
    rk_json_member_u64(json, "Column", violation->column);
    rk_json_member_text(json, "Path", violation->path);
    rk_json_member_text(json, "Rule", violation->rule);
    rk_json_member_text(json, "Message", violation->message);
    rk_json_member_bytes(json, "Prefix", "PrefixBytes", validator->prefix);
    rk_json_object_end(json);
}

void validator_respond(const struct validator *validator, const struct api_call *call,
                       struct http_response *response)
{
    struct rk_json json;

    if (validator->status == RK_BUSY) {
        answer_text(response, 429, validator->violation.message);
        return;
    }
    if (validator->status == RK_CORRUPT) {
        answer_text_begin(response, 500);
        rk_buf_append_text(&response->body, "This node cannot read the schema of ");
        rk_buf_append(&response->body, validator->prefix.data, validator->prefix.size);
        rk_buf_append_text(&response->body, ": ");
        rk_buf_append_text(&response->body, validator->violation.message);
        return;
    }
    response->status = 422;
    answer_json_begin(call, response, &json);
    validator_render(validator, &json);
}

/* The largest transaction is twice the size of the largest value. */
enum { WRITE_STEPS = 2 * SCHEMA_BUDGET_STEPS };

struct write_validation {
    struct validator validator;
    int64_t steps;     /* remaining for all values of the write */
    bool is_too_large; /* the last value was not at fault: earlier ones used up its budget */
};

static bool value_visit(void *context, const struct sm_schema_value *value)
{
    struct write_validation *write = context;
    struct schema_budget *budget = &write->validator.budget;
    const int64_t granted = write->steps < SCHEMA_BUDGET_STEPS ? write->steps : SCHEMA_BUDGET_STEPS;
    const bool is_first = !write->validator.has_validated;

    budget->steps = granted;
    const bool is_valid = validator_check(&write->validator, value);
    write->steps -= granted - budget->steps;
    write->is_too_large = (budget->steps < 0 && granted < SCHEMA_BUDGET_STEPS) ||
                          (write->validator.status == RK_FULL && !is_first);
    return is_valid;
}

static void too_large_respond(const struct sm_command *command, struct http_response *response)
{
    if (command->type == SM_COMMAND_KV_REVERT || command->type == SM_COMMAND_KV_REVERT_BATCH) {
        answer_text(response, 413, "The revert is too large to validate. Revert a smaller prefix");
    } else {
        answer_error(response, 413, ERROR_TRANSACTION_TOO_LARGE,
                     "Transaction is too large to validate. Use smaller transactions");
    }
}

/* ---- apps ---- */

/* A caller who may not read all layers learns only of a fault that is confined to a key that it writes. */
static bool may_see_fault(const struct api_call *call, const struct app_verdict *verdict,
                          bool is_of_changed_key)
{
    const struct sm_app_layers *layers = &verdict->app.definition.layers;
    const uint32_t index = verdict->merge.layer;

    return app_access_reads(call->access, layers) ||
           (is_of_changed_key && index < layers->count &&
            app_access_reads_layer(call->access, layers->items[index].name));
}

/* An app's name is printable, and has no quote or semicolon. */
static void app_describe(const struct api_call *call, const struct sm_app_definition *app,
                         char *text, size_t size)
{
    if (app_access_shows(call->access, app)) {
        (void)snprintf(text, size, "the app \"%.*s\"", (int)app->name.size, app->name.data);
    } else {
        (void)snprintf(text, size, "an app");
    }
}

static void refusal_respond(const struct api_call *call, const struct app_changes *changes,
                            const struct app_verdict *verdict, bool is_confirmable,
                            struct http_response *response)
{
    static const char way_out[] = " (to proceed anyway, pass --no-strict or ?strict=false)";
    const struct app_merge *merge = &verdict->merge;
    const struct rk_bytes fault_key = rk_buf_bytes(&merge->key);
    const bool is_of_changed_key =
        fault_key.size > 0 && app_changes_find(changes, fault_key) != NULL;
    const bool is_shown = may_see_fault(call, verdict, is_of_changed_key);
    const bool has_position = is_shown && is_of_changed_key;
    char app[SM_APP_NAME_SIZE_MAX + 16];
    char message[sizeof(app) + sizeof(merge->detail) + sizeof(way_out) + 40];
    struct rk_json json;

    app_describe(call, &verdict->app.definition, app, sizeof(app));
    (void)snprintf(message, sizeof(message), "the write would break %s: %s%s", app,
                   has_position ? merge->violation.message
                   : is_shown   ? merge->detail
                                : "the cause is shown only with read permission on all its layers",
                   is_confirmable ? way_out : "");
    response->status = 422;
    answer_json_begin(call, response, &json);
    response->code = is_confirmable ? ERROR_BREAKS_APP : ERROR_NONE;
    rk_json_object_begin(&json);
    rk_json_member_bytes(&json, "Key", "KeyBytes", has_position ? fault_key : verdict->key);
    rk_json_member_u64(&json, "Line", has_position ? merge->violation.line : 0);
    rk_json_member_u64(&json, "Column", has_position ? merge->violation.column : 0);
    rk_json_member_text(&json, "Path", has_position ? merge->violation.path : "");
    rk_json_member_text(&json, "Rule", is_shown ? merge->violation.rule : "app");
    rk_json_member_text(&json, "Message", message);
    rk_json_member_text(&json, "Prefix", "");
    if (app_access_shows(call->access, &verdict->app.definition)) {
        rk_json_name(&json, "App");
        (void)rk_json_bytes(&json, verdict->app.definition.name);
    }
    rk_json_object_end(&json);
}

/* The list leaves room for other warnings. */
static void others_warn(struct api_call *call, const struct app_set *others)
{
    struct sm_app app;
    struct rk_buf text;

    rk_buf_init(&text, WARNINGS_SIZE_MAX);
    for (uint32_t i = 0; i < others->count; i++) {
        const struct rk_bytes name = others->names[i];
        if (!sm_app_get(call->root, name, &app) ||
            !app_access_shows(call->access, &app.definition)) {
            continue;
        }
        if (text.size > WARNINGS_SIZE_MAX / 4) {
            rk_buf_append_text(&text, " and more");
            break;
        }
        rk_buf_printf(&text, "%s \"%.*s\"", text.size == 0 ? "it also breaks" : ",", (int)name.size,
                      name.data);
    }
    if (text.size > 0) {
        rk_buf_append_byte(&text, '\0');
        warning_add(call, (const char *)text.data);
    }
    rk_buf_done(&text);
}

static void verdict_warn(struct api_call *call, const struct app_verdict *verdict)
{
    char app[SM_APP_NAME_SIZE_MAX + 16];
    char text[WARNINGS_SIZE_MAX];

    if (verdict->outcome == APP_UNCHECKED) {
        warning_add(call,
                    "the apps that use these keys are too many or too large to check them all");
    } else if (verdict->outcome == APP_HELD) {
        char names[APP_NAMES_TEXT_SIZE] = "";
        if (app_held_is_shown(call->access, call->root, &verdict->app)) {
            app_names_format(&verdict->merge.held, names);
        }
        app_describe(call, &verdict->app.definition, app, sizeof(app));
        (void)snprintf(text, sizeof(text), "settings of %s stay held back%s", app, names);
        warning_add(call, text);
    } else if (verdict->outcome == APP_STILL_BROKEN) {
        app_describe(call, &verdict->app.definition, app, sizeof(app));
        (void)snprintf(text, sizeof(text),
                       "%s is broken, and will not serve this change until it is repaired (see "
                       "`raftkv app status`)",
                       app);
        warning_add(call, text);
    } else if (verdict->outcome == APP_HARMED) {
        app_describe(call, &verdict->app.definition, app, sizeof(app));
        (void)snprintf(text, sizeof(text), "the write breaks %s, which keeps its last good version",
                       app);
        warning_add(call, text);
        others_warn(call, &verdict->others);
    }
}

/* Returns whether the verdict is a refusal that ?strict=false would lift. A route without that parameter, such as the end of
 * a session, refuses no deletion. */
static bool apps_judge(const struct api_call *call, struct app_changes *changes,
                       const struct app_set *merged, int64_t steps, struct app_verdict *ret)
{
    const bool is_strict = (call->parameters.given & PARAMETER(strict)) != 0
                               ? call->parameters.strict
                               : (call->route->parameters & PARAMETER(strict)) != 0;
    const bool has_deletions = app_changes_mark_deletions(changes, is_strict);
    struct app_verdict confirmed;

    app_write_check_judge(call->root, changes, merged, steps, ret);
    if (ret->outcome != APP_REFUSED || !is_strict || !has_deletions) {
        return false;
    }
    (void)app_changes_mark_deletions(changes, false);
    app_write_check_judge(call->root, changes, merged, steps, &confirmed);
    if (confirmed.outcome != APP_REFUSED) {
        app_merge_done(&confirmed.merge);
        return true;
    }
    app_merge_done(&ret->merge);
    *ret = confirmed;
    return false;
}

/* Proposes the command unless an app refuses it. `steps` remain of the write's budget. */
static enum api_action apps_propose(struct api_call *call, const struct sm_command *command,
                                    size_t bytes_size, int64_t steps,
                                    struct http_response *response)
{
    enum api_action action = API_RESPOND;
    struct app_changes changes;
    struct app_prediction prediction;
    struct app_verdict verdict;

    app_write_check_collect(call->root, command, &changes);
    if (changes.count == 0 || propose_is_retry(call) || !propose_is_authorized(call, command)) {
        app_changes_done(&changes);
        return propose(call, command, bytes_size);
    }
    app_warnings_predict(call, &changes, &prediction);
    const bool is_confirmable = apps_judge(call, &changes, &prediction.merged, steps, &verdict);
    /* This node may not have applied a change of the app or of its other layers. */
    if (verdict.outcome == APP_REFUSED && api_waits_for_refresh(call)) {
        action = API_READ;
    } else if (verdict.outcome == APP_REFUSED) {
        refusal_respond(call, &changes, &verdict, is_confirmable, response);
    } else {
        /* The hotfix that follows such a write passes freezes and releases its settings. */
        const bool is_hotfix = http_request_header(call->request, "X-Raftkv-Hotfix") != NULL;
        if (!is_hotfix) {
            app_warnings_send_freeze(call, &changes);
        }
        if (!is_hotfix || verdict.outcome != APP_HELD) {
            verdict_warn(call, &verdict);
        }
        app_warnings_send(call, &prediction.warnings);
        action = propose(call, command, bytes_size);
    }
    app_warnings_done(&prediction.warnings);
    app_merge_done(&verdict.merge);
    app_changes_done(&changes);
    return action;
}

/* ---- writes ---- */

enum api_action validator_propose(struct api_call *call, const struct sm_command *command,
                                  size_t bytes_size, struct http_response *response)
{
    struct write_validation write;
    struct schema_violation violation;
    const enum line_breaks_verdict lines = line_breaks_judge(call, &violation);

    if (lines != LINE_BREAKS_KEPT && !propose_is_retry(call) &&
        propose_is_authorized(call, command)) {
        /* This node may not have applied the last change of the key or of its format. */
        if (api_waits_for_refresh(call)) {
            return API_READ;
        }
        if (lines == LINE_BREAKS_LOST) {
            validator_respond(&(struct validator){.status = RK_INVALID,
                                                  .key = request_key(call),
                                                  .violation = violation},
                              call, response);
            return API_RESPOND;
        }
    }
    /* A violation would reveal the schema to a caller who may not write the key. */
    if (call->root->schemas == NULL || !propose_is_authorized(call, command)) {
        return apps_propose(call, command, bytes_size, WRITE_STEPS, response);
    }
    write.steps = WRITE_STEPS;
    validator_init(&write.validator, call->root);
    const bool is_valid = sm_command_visit_values(call->root, command, value_visit, &write);
    if (is_valid && write.validator.has_validated) {
        call->validated_index = call->root->last_applied;
    }
    /* The retry of a completed write gets the recorded result, even if the schema has changed since. */
    if (is_valid || propose_is_retry(call)) {
        return apps_propose(call, command, bytes_size, write.steps, response);
    }
    /* This node may not have applied a change that relaxed or deleted the schema. */
    if (api_waits_for_refresh(call)) {
        return API_READ;
    }
    if (write.is_too_large) {
        too_large_respond(command, response);
    } else {
        validator_respond(&write.validator, call, response);
    }
    return API_RESPOND;
}
