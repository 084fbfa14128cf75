/* validator.h -- validates the values of one request against the schemas of their keys.
 *
 * Thread: the HTTP loop that has the request. The root must be held while the validator is in use.
 */
#ifndef RK_API_SCHEMA_VALIDATOR_H
#define RK_API_SCHEMA_VALIDATOR_H

#include "api/api.h"
#include "schema/cache.h"
#include "statemachine/schemas.h"

struct validator {
    const struct sm_root *root;
    struct schema_budget budget;
    struct schema_cache *cache;
    int64_t compile_steps; /* spent on schemas that were not in the cache */
    bool has_validated;    /* a schema applied to some value */
    /* These describe the last failure. */
    enum rk_status status;
    struct rk_bytes key;
    struct rk_bytes prefix;
    struct schema_violation violation;
};

void validator_init(struct validator *validator, const struct sm_root *root);

/* Validates a value against all stored schemas that apply to it, or against one schema, which need not be stored.
 * After false, validator->status is RK_INVALID, RK_TOO_LARGE (the budget is exhausted), RK_CORRUPT (this node cannot
 * compile the schema), RK_BUSY (the request has compiled too many schemas; a retry finds them in the cache) or RK_FULL
 * (the same, but they do not fit in the cache). */
bool validator_check(struct validator *validator, const struct sm_schema_value *value);
bool validator_check_against(struct validator *validator, const struct sm_schema *schema,
                             const struct sm_schema_value *value);

/* Renders the last failure as a JSON object, or as a whole error response. */
void validator_render(const struct validator *validator, struct rk_json *json);
void validator_respond(const struct validator *validator, const struct api_call *call,
                       struct http_response *response);

/* Like propose(), for a command that changes keys. If a value violates a schema, or an app refuses the command
 * (apps/write_check.h), the request is rejected instead. If an app breaks without refusing it, the response has a warning. */
enum api_action validator_propose(struct api_call *call, const struct sm_command *command,
                                  size_t bytes_size, struct http_response *response);

#endif
