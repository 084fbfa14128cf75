/* Prepared queries: a stored choice among the instances of one service. */
#include <string.h>

#include "api/answer.h"
#include "api/catalog/catalog_list.h"
#include "api/catalog/query_execute.h"
#include "api/catalog/query_json.h"
#include "api/router.h"

/* --- writes --- */

static enum api_action query_propose(struct api_call *call, enum sm_command_type type,
                                     struct rk_bytes id, struct http_response *response)
{
    enum api_action action = API_RESPOND;
    struct rk_json_value body;
    struct rk_buf record;

    rk_buf_init(&record, REGISTRY_RECORD_SIZE_MAX);
    if (type == SM_COMMAND_QUERY_DELETE ||
        (extra_body_take(call, response, &body) && query_take(&body, &record, response))) {
        action = extra_propose(call, type, id, rk_buf_bytes(&record));
    }
    rk_buf_done(&record);
    return action;
}

static enum api_action create_begin(struct api_call *call, const struct node_view *node,
                                    struct http_response *response)
{
    char id[RK_UUID_TEXT_SIZE];

    (void)node;
    return query_propose(call, SM_COMMAND_QUERY_CREATE, extra_id_draw(id), response);
}

static void say_missing(struct rk_bytes id, struct http_response *response)
{
    answer_text_begin(response, 500);
    rk_buf_append_text(&response->body, "Cannot modify non-existent prepared query: '");
    rk_buf_append(&response->body, id.data, id.size);
    rk_buf_append_text(&response->body, "'");
}

static enum api_action change_begin(struct api_call *call, const struct node_view *node,
                                    struct http_response *response)
{
    const bool deletes = call->request->method == HTTP_DELETE;

    (void)node;
    if (!registry_name_is_legal(request_key(call))) {
        say_missing(request_key(call), response);
        return API_RESPOND;
    }
    return query_propose(call, deletes ? SM_COMMAND_QUERY_DELETE : SM_COMMAND_QUERY_UPDATE,
                         request_key(call), response);
}

static void change_finish(struct api_call *call, const struct sm_result *result,
                          struct http_response *response)
{
    if (result->reason == SM_KEY_MISSING) {
        say_missing(request_key(call), response);
    } else if (result->reason == SM_KEY_EXISTS) {
        answer_text(response, 500, "Invalid prepared query: its name aliases an existing query");
    } else if (result->reason == SM_SESSION_UNKNOWN) {
        answer_text(response, 500, "Invalid prepared query: invalid session");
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

static struct rk_bytes judged_name(const struct registry_extra *query,
                                   uint8_t room[REGISTRY_NAME_SIZE_MAX])
{
    return acl_query_name(registry_text(&query->record, REGISTRY_QUERY_NAME), room);
}

static bool list_step(struct answer_list *base)
{
    struct catalog_list *list = (struct catalog_list *)base;
    struct registry_extra query;
    uint8_t room[REGISTRY_NAME_SIZE_MAX];

    if (!registry_extra_next(&list->root.registry, REGISTRY_QUERY, list->after, &query)) {
        rk_json_array_end(&base->json);
        return false;
    }
    list->after = query.name;
    if (access_shows(list->wants.access, ACL_QUERY, judged_name(&query, room))) {
        query_render(&base->json, &query);
    }
    return true;
}

static void list_finish(struct api_call *call, const struct sm_root *root,
                        const struct node_view *node, struct http_response *response,
                        bool *ret_streams)
{
    struct catalog_list *list = catalog_list_new(call, root, response, list_step);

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

/* The query of that name, else the template with the longest name that it begins with. */
static bool find_by_name(const struct registry_root *root, struct rk_bytes name,
                         struct registry_extra *ret)
{
    for (uint32_t cut = 0; cut <= name.size; cut++) {
        const struct rk_bytes prefix = {.data = name.data, .size = name.size - cut};
        if (registry_query_find(root, REGISTRY_QUERY_NAME, prefix, ret) &&
            (cut == 0 || registry_text(&ret->record, REGISTRY_QUERY_TEMPLATE).size > 0)) {
            return true;
        }
    }
    return false;
}

static void definition_answer(const struct api_call *call, enum verb verb,
                              const struct registry_extra *query, struct http_response *response)
{
    struct rk_json json;

    answer_json_begin(call, response, &json);
    if (verb == VERB_GET) {
        rk_json_array_begin(&json);
        query_render(&json, query);
        rk_json_array_end(&json);
    } else {
        rk_json_object_begin(&json);
        rk_json_name(&json, "Query");
        query_render(&json, query);
        rk_json_object_end(&json);
    }
}

/* An execution does not block: its index is that of the definitions, not of the instances. */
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

/* Executing needs no right to the query, but the response names its service. */
static bool is_shown(const struct api_call *call, enum verb verb,
                     const struct registry_extra *query)
{
    uint8_t room[REGISTRY_NAME_SIZE_MAX];

    return access_shows(call->access, ACL_QUERY, judged_name(query, room)) ||
           (verb == VERB_EXECUTE &&
            access_shows(call->access, ACL_SERVICE,
                         registry_text(&query->record, REGISTRY_QUERY_SERVICE)));
}

static void read_finish(struct api_call *call, const struct sm_root *root,
                        const struct node_view *node, struct http_response *response,
                        bool *ret_streams)
{
    struct registry_extra query;
    struct rk_bytes name;
    const enum verb verb = verb_of(call, &name);

    if (verb != VERB_EXECUTE && !access_may_look_up(call->access, ACL_QUERY, name)) {
        return;
    }
    const bool exists = registry_extra_get(&root->registry, REGISTRY_QUERY, name, &query) ||
                        (verb != VERB_GET && find_by_name(&root->registry, name, &query));
    if (!exists || !is_shown(call, verb, &query)) {
        answer_text(response, 404, "Query not found");
    } else if (verb == VERB_EXECUTE) {
        query_execute(call, root, &query.record, response, ret_streams);
    } else {
        definition_answer(call, verb, &query, response);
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
     .parameters = PARAMETERS_LOCAL,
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
