/* The /v1/query routes. A prepared query is a stored filter over the instances of one service. */
#include <string.h>

#include "api/acl/acl_secrets.h"
#include "api/answer.h"
#include "api/catalog/catalog_list.h"
#include "api/catalog/query_execute.h"
#include "api/catalog/query_json.h"
#include "api/router.h"

/* --- writes --- */

static enum api_action record_propose(struct api_call *call, struct rk_bytes id,
                                      const struct registry_record *query)
{
    const enum sm_command_type type = call->request->method == HTTP_PUT
                                          ? SM_COMMAND_QUERY_UPDATE_EXTENDED
                                          : SM_COMMAND_QUERY_CREATE_EXTENDED;
    struct rk_buf record;

    rk_buf_init(&record, REGISTRY_RECORD_SIZE_MAX);
    registry_record_write(query, &record);
    const enum api_action action = extra_propose(call, type, id, rk_buf_bytes(&record));
    rk_buf_done(&record);
    return action;
}

static enum api_action definition_propose(struct api_call *call, const struct rk_json_value *body,
                                          struct rk_bytes id, struct http_response *response)
{
    enum api_action action = API_RESPOND;
    struct registry_record query;
    struct rk_buf record;

    rk_buf_init(&record, REGISTRY_RECORD_SIZE_MAX);
    if (query_take(body, &record, &query, response)) {
        action = record_propose(call, id, &query);
    }
    rk_buf_done(&record);
    return action;
}

static bool id_take(const struct rk_json_value *body, char text[RK_UUID_TEXT_SIZE],
                    struct http_response *response)
{
    const struct rk_json_value value = record_pick(body, "ID", NULL);
    struct rk_buf given;
    struct rk_uuid id;

    rk_buf_init(&given, RK_UUID_TEXT_SIZE);
    const bool is_text = rk_json_read_text(&value, &given) == RK_OK;
    rk_buf_append_byte(&given, '\0');
    const bool is_uuid = is_text && rk_buf_status(&given) == RK_OK &&
                         rk_uuid_parse((const char *)given.data, &id) == RK_OK;
    rk_buf_done(&given);
    if (!is_uuid) {
        return record_fault(response, "ID", "must be a UUID when keep-id is set");
    }
    rk_uuid_format(&id, text);
    return true;
}

static enum api_action create_begin(struct api_call *call, const struct node_view *node,
                                    struct http_response *response)
{
    char id[RK_UUID_TEXT_SIZE];
    struct rk_json_value body;

    (void)node;
    (void)extra_id_generate(id);
    if (!extra_body_take(call, response, &body) ||
        (call->parameters.keep_id && !id_take(&body, id, response))) {
        return API_RESPOND;
    }
    return definition_propose(call, &body, rk_bytes_of(id), response);
}

static void respond_missing(struct rk_bytes id, struct http_response *response)
{
    answer_text_begin(response, 500);
    rk_buf_printf(&response->body, "Cannot modify non-existent prepared query: '%.*s'",
                  (int)id.size, (const char *)id.data);
}

static enum api_action change_begin(struct api_call *call, const struct node_view *node,
                                    struct http_response *response)
{
    struct rk_json_value body;

    (void)node;
    if (!registry_name_is_legal(request_key(call))) {
        respond_missing(request_key(call), response);
        return API_RESPOND;
    }
    if (call->request->method == HTTP_DELETE) {
        return extra_propose(call, SM_COMMAND_QUERY_DELETE, request_key(call), rk_bytes_of(NULL));
    }
    if (!extra_body_take(call, response, &body)) {
        return API_RESPOND;
    }
    (void)record_pick(&body, "ID", NULL); /* clients repeat the ID of the path: no warning */
    return definition_propose(call, &body, request_key(call), response);
}

static void change_finish(struct api_call *call, const struct sm_result *result,
                          struct http_response *response)
{
    if (result->reason == SM_KEY_MISSING) {
        respond_missing(request_key(call), response);
    } else if (result->reason == SM_KEY_EXISTS) {
        answer_text(response, 500, "Invalid prepared query: its name aliases an existing query");
    } else if (result->reason == SM_SESSION_UNKNOWN) {
        answer_text(response, 500, "Invalid prepared query: invalid session");
    } else if (result->reason == SM_STALE_INDEX) {
        answer_text(response, 409, "Invalid prepared query: its ID is already in use");
    } else if (result->reason == SM_NOT_HOLDER) {
        answer_text(response, 500,
                    "Invalid prepared query: Bad Token '" REGISTRY_QUERY_TOKEN_HIDDEN
                    "', it looks like a query definition with a redacted token was submitted");
    } else if (!result->accepted) {
        answer_text(response, 429, "Too many prepared queries: at most 1024");
    }
}

static void create_finish(struct api_call *call, const struct sm_result *result,
                          struct http_response *response)
{
    struct rk_json json;

    if (!result->accepted) {
        change_finish(call, result, response);
        return;
    }
    answer_json_begin(call, response, &json);
    rk_json_object_begin(&json);
    catalog_member_bytes(&json, "ID", rk_buf_bytes(&result->body));
    rk_json_object_end(&json);
}

/* --- reads --- */

static void hidden_token_warn(struct api_call *call, const struct sm_root *root,
                              const struct registry_extra *query)
{
    const struct rk_bytes digest = registry_text(&query->record, REGISTRY_QUERY_TOKEN);

    if (digest.size > 0 && query_is_readable(call->access, query)) {
        acl_secret_warn(call, root->registry.rows, digest);
    }
}

static bool list_step(struct answer_list *base)
{
    struct catalog_list *list = (struct catalog_list *)base;
    struct registry_extra query;

    if (!registry_extra_next(&list->root.registry, REGISTRY_QUERY, list->after, &query)) {
        rk_json_array_end(&base->json);
        return false;
    }
    list->after = query.name;
    if (query_is_readable(list->wants.access, &query)) {
        query_render(&base->json, &query, &list->root, list->wants.access);
    }
    return true;
}

static void list_finish(struct api_call *call, const struct sm_root *root,
                        const struct node_view *node, struct http_response *response,
                        bool *ret_streams)
{
    struct catalog_list *list = catalog_list_new(call, root, response, list_step);
    struct registry_extra query = {.name = rk_bytes_of(NULL)};

    while (registry_extra_next(&root->registry, REGISTRY_QUERY, query.name, &query)) {
        hidden_token_warn(call, root, &query);
    }
    rk_json_array_begin(&list->list.json);
    catalog_list_finish(list, call, node, extra_index(root, SM_TOPIC_QUERIES), response,
                        ret_streams);
}

enum verb { VERB_GET, VERB_EXECUTE, VERB_EXPLAIN };

static bool suffix_take(struct rk_bytes *path, const char *suffix)
{
    const uint32_t size = (uint32_t)strlen(suffix);
    const bool has =
        path->size >= size && memcmp(path->data + path->size - size, suffix, size) == 0;

    path->size -= has ? size : 0;
    return has;
}

static enum verb verb_of(const struct api_call *call, struct rk_bytes *ret_name)
{
    *ret_name = request_key(call);
    if (suffix_take(ret_name, "/execute")) {
        return VERB_EXECUTE;
    }
    return suffix_take(ret_name, "/explain") ? VERB_EXPLAIN : VERB_GET;
}

static void failure_respond(const struct query *query, enum query_outcome outcome,
                            struct http_response *response)
{
    if (outcome == QUERY_FAILED) {
        answer_text(response, 500, query->error);
    } else if (outcome == QUERY_TOKEN_INVALID) {
        answer_error(response, 403, ERROR_TOKEN_NOT_FOUND, ACL_NOT_FOUND);
    } else {
        answer_text(response, 404, "Query not found");
    }
}

static void get_respond(struct api_call *call, const struct sm_root *root, struct rk_bytes id,
                        struct http_response *response)
{
    struct registry_extra definition;
    struct rk_json json;

    if (!registry_extra_get(&root->registry, REGISTRY_QUERY, id, &definition) ||
        !query_is_readable(call->access, &definition)) {
        answer_text(response, 404, "Query not found");
        return;
    }
    answer_json_begin(call, response, &json);
    rk_json_array_begin(&json);
    hidden_token_warn(call, root, &definition);
    query_render(&json, &definition, root, call->access);
    rk_json_array_end(&json);
}

static void explain_respond(struct api_call *call, const struct sm_root *root, struct rk_bytes name,
                            struct http_response *response)
{
    struct query query;
    struct rk_json json;
    const enum query_outcome outcome = query_explain(&query, root, call->access, name);

    if (outcome == QUERY_FOUND) {
        answer_json_begin(call, response, &json);
        rk_json_object_begin(&json);
        rk_json_name(&json, "Query");
        hidden_token_warn(call, root, &query.definition);
        query_render(&json, &query.definition, root, call->access);
        rk_json_object_end(&json);
    } else {
        failure_respond(&query, outcome, response);
    }
    query_close(&query);
}

static void execute_respond(const struct api_call *call, const struct sm_root *root,
                            const struct node_view *node, struct rk_bytes name,
                            struct http_response *response, bool *ret_streams)
{
    struct query query;
    const enum query_outcome outcome = query_open(&query, root, call->access, name);

    if (outcome == QUERY_FOUND &&
        access_may_find_service(call->access, query.access, root, query_service(&query))) {
        query_execute(call, root, node, &query, response, ret_streams);
    } else {
        failure_respond(&query, outcome, response);
        query_close(&query);
    }
}

/* Executing a query never blocks, because its index tracks the definitions and not the instances. */
static enum api_action read_begin(struct api_call *call, const struct node_view *node,
                                  struct http_response *response)
{
    struct rk_bytes name;

    (void)node;
    (void)response;
    if (verb_of(call, &name) == VERB_EXECUTE) {
        call->topic.kind = SM_TOPIC_NONE;
    }
    return API_READ;
}

static void read_finish(struct api_call *call, const struct sm_root *root,
                        const struct node_view *node, struct http_response *response,
                        bool *ret_streams)
{
    struct rk_bytes name;
    const enum verb verb = verb_of(call, &name);

    if (verb != VERB_EXECUTE && !access_may_look_up(call->access, ACL_QUERY, name)) {
        return;
    }
    if (verb == VERB_EXECUTE) {
        execute_respond(call, root, node, name, response, ret_streams);
    } else if (verb == VERB_EXPLAIN) {
        explain_respond(call, root, name, response);
    } else {
        get_respond(call, root, name, response);
    }
    catalog_headers(call, node, extra_index(root, SM_TOPIC_QUERIES), response);
}

#define ONE_QUERY \
    .path = "/v1/query/", .rest = "query", .rest_is_key = true, .rest_missing = "Missing query ID"

const struct api_route query_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/query",
     .needs = NEEDS_FOR_EACH(QUERY),
     .parameters = PARAMETERS_READ,
     .topic = SM_TOPIC_QUERIES,
     .finish_read = list_finish},
    {.method = HTTP_POST,
     .path = "/v1/query",
     .needs = NEEDS_TO_WRITE(QUERY),
     .body_limit = 32 << 10,
     .parameters = PARAMETERS_LOCAL | PARAMETER(keep_id),
     .begin = create_begin,
     .finish_write = create_finish},
    {.method = HTTP_GET,
     ONE_QUERY,
     .needs = NEEDS_FOR_FOUND(QUERY),
     .parameters = PARAMETERS_READ | PARAMETER(query_limit) | PARAMETER(near) | PARAMETER(connect),
     .topic = SM_TOPIC_QUERIES,
     .begin = read_begin,
     .finish_read = read_finish},
    {.method = HTTP_PUT,
     ONE_QUERY,
     .needs = NEEDS_TO_WRITE(QUERY),
     .body_limit = 32 << 10,
     .parameters = PARAMETERS_LOCAL,
     .begin = change_begin,
     .finish_write = change_finish},
    {.method = HTTP_DELETE,
     ONE_QUERY,
     .needs = NEEDS_TO_WRITE(QUERY),
     .parameters = PARAMETERS_LOCAL,
     .begin = change_begin,
     .finish_write = change_finish},
    {.path = NULL},
};
