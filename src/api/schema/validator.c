#include "api/schema/validator.h"

#include "api/access.h"
#include "api/answer.h"
#include "api/propose.h"

void validator_init(struct validator *validator, const struct sm_root *root)
{
    *validator = (struct validator){.root = root, .budget = {SCHEMA_BUDGET_STEPS}};
}

void validator_done(struct validator *validator)
{
    for (uint32_t i = 0; i < VALIDATOR_COMPILED_MAX; i++) {
        schema_free(validator->compiled[i].schema);
    }
}

/* Returns NULL after a failure. */
static const struct schema *compiled_get(struct validator *validator, struct rk_bytes text)
{
    struct schema *schema = NULL;

    for (uint32_t i = 0; i < VALIDATOR_COMPILED_MAX; i++) {
        if (validator->compiled[i].text == text.data) {
            return validator->compiled[i].schema;
        }
    }
    const enum rk_status status =
        schema_compile(text, &validator->budget, &schema, &validator->violation);
    if (status != RK_OK) {
        validator->status = status == RK_TOO_LARGE ? status : RK_CORRUPT;
        return NULL;
    }
    const uint32_t at = validator->compiled_count++ % VALIDATOR_COMPILED_MAX;
    schema_free(validator->compiled[at].schema);
    validator->compiled[at].text = text.data;
    validator->compiled[at].schema = schema;
    return schema;
}

bool validator_check_against(struct validator *validator, const struct sm_schema *schema,
                             const struct sm_schema_value *value)
{
    const struct schema *compiled = compiled_get(validator, schema->text);

    validator->has_validated = true;
    validator->key = value->key;
    validator->prefix = schema->prefix;
    if (compiled != NULL) {
        validator->status =
            schema_validate(compiled, value->value, schema->is_yaml ? DOCUMENT_YAML : DOCUMENT_JSON,
                            &validator->budget, &validator->violation);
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

static bool value_visit(void *validator, const struct sm_schema_value *value)
{
    return validator_check(validator, value);
}

/* A violation would reveal the schema to a caller who may not write the key. */
static bool is_authorized(const struct api_call *call, const struct sm_command *command)
{
    if (access_may_do(call->access, call->root, command)) {
        return true;
    }
    call->access->why.size = 0; /* propose() gives the reason */
    return false;
}

enum api_action validator_propose(struct api_call *call, const struct sm_command *command,
                                  size_t bytes_size, struct http_response *response)
{
    struct validator validator;

    if (call->root == NULL || call->root->schemas == NULL || !is_authorized(call, command)) {
        return propose(call, command, bytes_size);
    }
    validator_init(&validator, call->root);
    const bool is_valid = sm_command_visit_values(call->root, command, value_visit, &validator);
    validator_done(&validator);
    if (is_valid && validator.has_validated) {
        call->validated_index = call->root->last_applied;
    }
    /* The retry of a completed write gets the recorded result, even if the schema has changed since. */
    if (is_valid || propose_is_retry(call)) {
        return propose(call, command, bytes_size);
    }
    /* This node may not have applied a change that relaxed or deleted the schema. */
    call->wants_refresh = !call->is_fresh;
    if (call->is_fresh) {
        validator_respond(&validator, call, response);
    }
    return API_RESPOND;
}
