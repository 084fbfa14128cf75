/* api_schema.c -- the endpoints that manage schemas and check values against them. */
#include <string.h>

#include "api/access.h"
#include "api/answer.h"
#include "api/propose.h"
#include "api/router.h"
#include "api/schema/scan.h"
#include "api/schema/validator.h"

static const char prefix_missing[] = "Missing prefix";
static const char schema_missing[] = "No schema has this prefix";

/* -- reading -- */

enum detail { DETAIL_FORMAT, DETAIL_INDEXES, DETAIL_TEXT }; /* each includes the previous ones */

static void schema_render(struct rk_json *json, const struct sm_schema *schema, enum detail detail)
{
    rk_json_object_begin(json);
    rk_json_member_bytes(json, "Prefix", "PrefixBytes", schema->prefix);
    rk_json_member_text(json, "Format", sm_schema_format_name(schema->format));
    if (detail >= DETAIL_TEXT) {
        rk_json_name(json, "Schema");
        rk_json_bytes(json, schema->text);
    }
    if (detail >= DETAIL_INDEXES) {
        rk_json_member_u64(json, "CreateIndex", schema->create_index);
        rk_json_member_u64(json, "ModifyIndex", schema->modify_index);
    }
    rk_json_object_end(json);
}

/* Whether `prefix` has the first schema that is checked for `key`. */
static bool is_checked_first(const struct sm_root *root, struct rk_bytes prefix,
                             struct rk_bytes key)
{
    /* Use a non-empty dummy value: an empty one could denote a folder, which has no schema. */
    const struct sm_schema_value value = {.key = key, .value = key};
    struct sm_schema first;

    return sm_schema_first_of(root, &value, &first) && first.prefix.size == prefix.size;
}

/* Whether the schema of `prefix` is checked first for a readable key that a rule of the token names. The caller can
 * then learn the prefix and the format by checking a malformed value. access_shows_below() would also reveal a schema
 * whose violations are always preceded by those of a longer prefix. */
static bool is_discoverable(const struct api_access *access, const struct sm_root *root,
                            struct rk_bytes prefix)
{
    const struct acl_rights *rights = &access->token.rights;

    for (uint32_t i = 0; i < 2 * rights->count; i++) {
        const struct rk_bytes rules = rights->rules[i / 2];
        const struct acl_rule top = {.resource = ACL_KEY, .is_prefix = i % 2 != 0, .name = prefix};
        for (uint32_t at = acl_rules_rank(rules, &top); at < acl_rules_count(rules); at++) {
            const struct acl_rule rule = acl_rule_at(rules, at);
            if (rule.resource != ACL_KEY || !rk_bytes_has_prefix(rule.name, prefix)) {
                break;
            }
            if (is_checked_first(root, prefix, rule.name) &&
                access_shows(access, ACL_KEY, rule.name)) {
                return true;
            }
        }
    }
    return false;
}

static void list_finish(struct api_call *call, const struct sm_root *root,
                        const struct node_view *node, struct http_response *response,
                        bool *ret_streams)
{
    struct sm_schema schema = {.prefix = {.size = 0}};
    struct rk_json json;

    (void)ret_streams;
    answer_json_begin(call, response, &json);
    rk_json_array_begin(&json);
    while (sm_schema_next(root, schema.prefix, &schema)) {
        if (access_shows(call->access, ACL_KEY, schema.prefix)) {
            schema_render(&json, &schema, DETAIL_INDEXES);
        } else if (is_discoverable(call->access, root, schema.prefix)) {
            schema_render(&json, &schema, DETAIL_FORMAT);
        }
    }
    rk_json_array_end(&json);
    answer_standing_headers(response, node);
}

static void get_finish(struct api_call *call, const struct sm_root *root,
                       const struct node_view *node, struct http_response *response,
                       bool *ret_streams)
{
    struct sm_schema schema;
    struct rk_json json;

    (void)ret_streams;
    if (sm_schema_get(root, request_key(call), &schema)) {
        response->body.size_max += strlen("\\u0000") * schema.text.size; /* for escapes */
        answer_json_begin(call, response, &json);
        schema_render(&json, &schema, DETAIL_TEXT);
    } else {
        answer_text(response, 404, schema_missing);
    }
    answer_standing_headers(response, node);
}

/* -- changing -- */

static struct sm_command command_of(const struct api_call *call)
{
    return (struct sm_command){.type = SM_COMMAND_SCHEMA_EXTENDED,
                               .schema = {.prefix = request_key(call),
                                          .has_cas = (call->parameters.given & PARAMETER(cas)) != 0,
                                          .cas = call->parameters.cas}};
}

/* A schema that a request wants to store. */
struct candidate {
    struct sm_schema schema;
    struct validator validator;
    struct rk_json report;
    struct rk_buf minified;
};

static void warning_render(void *context, const struct schema_violation *warning)
{
    struct candidate *candidate = context;

    validator_render(&(struct validator){.prefix = candidate->schema.prefix, .violation = *warning},
                     &candidate->report);
}

/* Compiles the text, and minifies it if it is too large to store. */
static enum rk_status candidate_compile(struct candidate *candidate,
                                        const struct schema_options *options)
{
    const struct rk_bytes text = candidate->schema.text;
    struct schema_violation *violation = &candidate->validator.violation;
    struct schema_budget budget = {SCHEMA_COMPILE_STEPS};
    struct schema *compiled = NULL;
    enum rk_status status = schema_compile(text, options, &budget, &compiled, violation);

    if (status != RK_OK) {
        return status;
    }
    if (text.size > SM_SCHEMA_SIZE_MAX) {
        status = schema_bundle(compiled, &candidate->minified, violation);
    }
    schema_free(compiled);
    return status;
}

/* Adds the warnings to the report. Returns false after making an error response. */
static bool candidate_check(struct candidate *candidate, const struct api_call *call,
                            struct http_response *response)
{
    struct validator *validator = &candidate->validator;

    validator->prefix = candidate->schema.prefix;
    rk_json_member_array_begin(&candidate->report, "Warnings");
    validator->status = candidate_compile(
        candidate, &(struct schema_options){
                       .refuses_typos = true, .context = candidate, .warn = warning_render});
    rk_json_array_end(&candidate->report);
    if (candidate->minified.overflowed) {
        answer_text(response, 413, "A schema is limited to 768 KiB after minifying");
        return false;
    }
    if (validator->status == RK_OK && candidate->minified.size > 0) {
        /* The stored text must compile too, and expanding YAML aliases can make that more expensive. */
        candidate->schema.text = rk_buf_bytes(&candidate->minified);
        validator->status = candidate_compile(candidate, NULL);
    }
    if (validator->status != RK_OK) {
        validator_respond(validator, call, response);
    }
    return validator->status == RK_OK;
}

static enum api_action candidate_propose(struct candidate *candidate, struct api_call *call,
                                         struct http_response *response)
{
    const struct sm_schema *schema = &candidate->schema;
    struct sm_command command = command_of(call);
    struct rk_json json;

    rk_json_init(&candidate->report, &call->prepared_body, call->parameters.pretty);
    rk_json_object_begin(&candidate->report);
    if (!candidate_check(candidate, call, response)) {
        return API_RESPOND;
    }
    scan_render(call, call->root, schema, &candidate->report);
    rk_json_object_end(&candidate->report);
    if (call->parameters.dry_run) {
        answer_json_begin(call, response, &json);
        rk_buf_append(&response->body, call->prepared_body.data, call->prepared_body.size);
        return API_RESPOND;
    }
    command.schema.text = schema->text;
    command.schema.format = (uint8_t)schema->format;
    return propose(call, &command, (size_t)schema->prefix.size + schema->text.size);
}

static enum api_action set_begin(struct api_call *call, const struct node_view *node,
                                 struct http_response *response)
{
    const char *format = call->parameters.format != NULL ? call->parameters.format : "json";
    struct candidate candidate = {.schema = {.prefix = request_key(call),
                                             .text = call->request->body,
                                             .format = sm_schema_format_parse(format)}};

    (void)node;
    /* The report must cover all acknowledged writes. */
    if (api_waits_for_refresh(call)) {
        return API_RESPOND;
    }
    if (candidate.schema.format == SM_SCHEMA_FORMATS_COUNT) {
        return answer_text(response, 400,
                           "Invalid format: expected json, jsonc, yaml, properties or env");
    }
    if (candidate.schema.prefix.size > SM_SCHEMA_PREFIX_SIZE_MAX) {
        return answer_text(response, 413, "The prefix of a schema is limited to 512 bytes");
    }
    if (candidate.schema.text.size == 0) {
        return answer_text(response, 400,
                           "Missing schema; use {} to require only well-formed values");
    }
    rk_buf_init(&candidate.minified, SM_SCHEMA_SIZE_MAX);
    const enum api_action action = candidate_propose(&candidate, call, response);
    rk_buf_done(&candidate.minified);
    return action;
}

static enum api_action delete_begin(struct api_call *call, const struct node_view *node,
                                    struct http_response *response)
{
    const struct sm_command command = command_of(call);

    (void)node;
    if (command.schema.prefix.size > SM_SCHEMA_PREFIX_SIZE_MAX) {
        return answer_text(response, 404, schema_missing);
    }
    return propose(call, &command, command.schema.prefix.size);
}

static void write_finish(struct api_call *call, const struct sm_result *result,
                         struct http_response *response)
{
    struct rk_json json;

    if (result->reason == SM_STALE_INDEX) {
        answer_text(response, 409, "The schema's modify index differs from ?cas");
    } else if (result->reason == SM_KEY_MISSING) {
        answer_text(response, 404, schema_missing);
    } else if (result->reason == SM_TOO_MANY_SERVICES) {
        answer_text(response, 429, "A cluster can have at most 256 schemas");
    } else {
        http_response_header_u64(response, "X-Consul-Index", result->index);
        answer_json_begin(call, response, &json);
        if (call->prepared_body.size > 0) {
            rk_buf_append(&response->body, call->prepared_body.data, call->prepared_body.size);
        } else {
            rk_json_bool(&json, true);
        }
    }
}

/* -- checking -- */

static void check_keys_finish(struct api_call *call, const struct sm_root *root,
                              const struct node_view *node, struct http_response *response,
                              bool *ret_streams)
{
    struct rk_json json;

    (void)ret_streams;
    answer_json_begin(call, response, &json);
    rk_json_object_begin(&json);
    scan_render(call, root, NULL, &json);
    rk_json_object_end(&json);
    answer_standing_headers(response, node);
}

static void check_value_finish(struct api_call *call, const struct sm_root *root,
                               const struct node_view *node, struct http_response *response,
                               bool *ret_streams)
{
    const struct sm_schema_value value = {.key = request_key(call), .value = call->request->body};
    struct validator validator;
    struct rk_json json;

    (void)ret_streams;
    validator_init(&validator, root);
    if (validator_check(&validator, &value)) {
        answer_json_begin(call, response, &json);
        rk_json_object_begin(&json);
        rk_json_member_bool(&json, "HasSchema", validator.has_validated);
        rk_json_object_end(&json);
    } else {
        validator_respond(&validator, call, response);
    }
    answer_standing_headers(response, node);
}

const struct api_route schema_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/schemas",
     .needs = NEEDS_FOR_EACH(KEY),
     .parameters = PARAMETERS_UNBLOCKED_READ,
     .finish_read = list_finish},
    {.method = HTTP_GET,
     .path = "/v1/schema/",
     .needs = NEEDS_TO_READ(KEY),
     .rest = "prefix",
     .rest_is_key = true,
     .rest_missing = prefix_missing,
     .parameters = PARAMETERS_UNBLOCKED_READ,
     .finish_read = get_finish},
    {.method = HTTP_PUT,
     .path = "/v1/schema/",
     .takes_message = true,
     .needs = NEEDS(OPERATOR, WRITE),
     .rest = "prefix",
     .rest_is_key = true,
     .rest_missing = prefix_missing,
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty) | PARAMETER(format) | PARAMETER(cas) |
                   PARAMETER(dry_run) | PARAMETER(start_after),
     .has_raw_body = true,
     .begin = set_begin,
     .finish_write = write_finish},
    {.method = HTTP_DELETE,
     .path = "/v1/schema/",
     .takes_message = true,
     .needs = NEEDS(OPERATOR, WRITE),
     .rest = "prefix",
     .rest_is_key = true,
     .rest_missing = prefix_missing,
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty) | PARAMETER(cas),
     .begin = delete_begin,
     .finish_write = write_finish},
    {.method = HTTP_GET,
     .path = "/v1/schema-check/",
     .needs = NEEDS_FOR_EACH(KEY),
     .rest = "key",
     .rest_is_key = true,
     .parameters = PARAMETERS_UNBLOCKED_READ | PARAMETER(start_after),
     .finish_read = check_keys_finish},
    {.method = HTTP_POST,
     .path = "/v1/schema-check/",
     .needs = NEEDS_TO_READ(KEY),
     .rest = "key",
     .rest_is_key = true,
     .rest_missing = "Missing key name",
     .parameters = PARAMETERS_UNBLOCKED_READ,
     .has_raw_body = true,
     .finish_read = check_value_finish},
    {.path = NULL},
};
