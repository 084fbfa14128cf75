#include "api/schema/validator.h"

#include <stdio.h>

#include "api/access.h"
#include "api/answer.h"
#include "api/propose.h"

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

bool validator_check_against(struct validator *validator, const struct sm_schema *schema,
                             const struct sm_schema_value *value)
{
    const struct schema *compiled = compiled_get(validator, schema);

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

/* `raftkv kv import` and `kv sync --batches` recognize the first word, and retry with a smaller batch. */
static void too_large_respond(const struct sm_command *command, struct http_response *response)
{
    answer_text(response, 413,
                command->type == SM_COMMAND_KV_REVERT || command->type == SM_COMMAND_KV_REVERT_BATCH
                    ? "The revert is too large to validate. Revert a smaller prefix"
                    : "Transaction is too large to validate. Use smaller transactions");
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
    struct write_validation write;

    if (call->root->schemas == NULL || !is_authorized(call, command)) {
        return propose(call, command, bytes_size);
    }
    write.steps = WRITE_STEPS;
    validator_init(&write.validator, call->root);
    const bool is_valid = sm_command_visit_values(call->root, command, value_visit, &write);
    if (is_valid && write.validator.has_validated) {
        call->validated_index = call->root->last_applied;
    }
    /* The retry of a completed write gets the recorded result, even if the schema has changed since. */
    if (is_valid || propose_is_retry(call)) {
        return propose(call, command, bytes_size);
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
