/* Network coordinates. RaftKV neither measures nor sorts by them; it only stores and returns what clients
 * submit. Numbers are stored as text, so that every member returns the same digits. */
#include <stdlib.h>

#include "api/answer.h"
#include "api/catalog/catalog_list.h"
#include "api/extra.h"
#include "api/router.h"

enum { DIMENSIONS = 8, SCALARS_COUNT = 3, NUMBER_SIZE_MAX = 32 };

/* In the record's list, these scalars follow the vector. */
static const char *const scalars[SCALARS_COUNT] = {"Error", "Adjustment", "Height"};
static const char *const scalars_at_origin[SCALARS_COUNT] = {"1.5", "0", "0.00001"};

/* --- update --- */

static bool number_take(const struct rk_json_value *value, struct rk_buf *list)
{
    char text[NUMBER_SIZE_MAX + 1] = "0";

    if (value->kind == RK_JSON_NUMBER && value->text.size <= NUMBER_SIZE_MAX) {
        rk_bytes_copy(text, value->text);
    } else if (value->kind != RK_JSON_NULL) {
        return false;
    }
    rk_list_put(list, rk_bytes_of(text));
    return __builtin_isfinite(strtod(text, NULL));
}

/* Returns an error message, or NULL on success. */
static const char *vector_take(const struct rk_json_value *vector, struct rk_buf *list)
{
    struct rk_json_walk walk;
    struct rk_json_value number;
    uint32_t count = 0;

    if (vector->kind == RK_JSON_ARRAY) {
        for (rk_json_walk_begin(&walk, vector); rk_json_walk_element(&walk, &number); count++) {
            if (!number_take(&number, list)) {
                return "invalid coordinate";
            }
        }
    }
    return count == DIMENSIONS ? NULL : "incompatible coordinate";
}

static const char *numbers_take(const struct rk_json_value *coordinate, struct rk_buf *list)
{
    const struct rk_json_value vector = record_pick(coordinate, "Vec", NULL);
    const char *fault = vector_take(&vector, list);

    for (uint32_t i = 0; i < SCALARS_COUNT && fault == NULL; i++) {
        const struct rk_json_value number = record_pick(coordinate, scalars[i], NULL);
        fault = number_take(&number, list) ? NULL : "invalid coordinate";
    }
    return fault;
}

static bool coordinate_take(const struct rk_json_value *body, struct rk_buf *record,
                            struct http_response *response)
{
    const struct rk_json_value coordinate = record_pick(body, "Coord", NULL);
    struct registry_writer writer = {.kind = REGISTRY_COORDINATE, .buf = record};
    struct rk_buf list;

    rk_buf_init(&list, REGISTRY_TEXT_SIZE_MAX);
    const char *fault = numbers_take(&coordinate, &list);
    if (fault == NULL) {
        (void)registry_put_text(&writer, REGISTRY_COORDINATE_NUMBERS, rk_buf_bytes(&list));
    } else {
        answer_text(response, 500, fault);
    }
    rk_buf_done(&list);
    return fault == NULL && record_take(body, 1, REGISTRY_COORDINATE_SEGMENT, &writer, response);
}

static bool node_take(const struct rk_json_value *body, struct rk_buf *name,
                      struct http_response *response)
{
    const struct rk_json_value node = record_pick(body, "Node", NULL);

    return record_text_take(&node, "Node", name, response) &&
           record_name_check(REGISTRY_NODE, "Node", rk_buf_bytes(name), response);
}

static enum api_action update_begin(struct api_call *call, const struct node_view *node,
                                    struct http_response *response)
{
    enum api_action action = API_RESPOND;
    struct rk_json_value body;
    struct rk_buf name;
    struct rk_buf record;

    (void)node;
    rk_buf_init(&name, REGISTRY_TEXT_SIZE_MAX);
    rk_buf_init(&record, REGISTRY_RECORD_SIZE_MAX);
    if (extra_body_take(call, response, &body) && coordinate_take(&body, &record, response) &&
        node_take(&body, &name, response)) {
        action = extra_propose(call, SM_COMMAND_COORDINATE_SET, rk_buf_bytes(&name),
                               rk_buf_bytes(&record));
    }
    rk_buf_done(&name);
    rk_buf_done(&record);
    return action;
}

static void update_finish(struct api_call *call, const struct sm_result *result,
                          struct http_response *response)
{
    (void)call;
    if (result->reason == SM_NODE_UNKNOWN) {
        answer_text(response, 404, "Missing node registration");
    } else if (!result->accepted) {
        answer_text(response, 429, "Too many coordinates: at most 1024 nodes have one");
    }
}

/* --- reads --- */

/* Validates the stored number, because a restored backup may contain arbitrary text. */
static void number_render(struct rk_json *json, struct rk_bytes *list, const char *otherwise)
{
    struct rk_json_fault fault;
    struct rk_json_value value;
    struct rk_bytes text;

    const bool is_number = rk_list_next(list, &text) &&
                           rk_json_read(text, &value, &fault) == RK_OK &&
                           value.kind == RK_JSON_NUMBER;
    rk_json_number(json, is_number ? value.text : rk_bytes_of(otherwise));
}

static void numbers_render(struct rk_json *json, struct rk_bytes list)
{
    rk_json_object_begin(json);
    rk_json_member_array_begin(json, "Vec");
    for (uint32_t i = 0; i < DIMENSIONS; i++) {
        number_render(json, &list, "0");
    }
    rk_json_array_end(json);
    for (uint32_t i = 0; i < SCALARS_COUNT; i++) {
        rk_json_name(json, scalars[i]);
        number_render(json, &list, scalars_at_origin[i]);
    }
    rk_json_object_end(json);
}

static void coordinate_render(struct rk_json *json, const struct registry_extra *coordinate)
{
    rk_json_object_begin(json);
    catalog_member_bytes(json, "Node", coordinate->name);
    catalog_member_bytes(json, "Segment",
                         registry_text(&coordinate->record, REGISTRY_COORDINATE_SEGMENT));
    rk_json_name(json, "Coord");
    numbers_render(json, registry_text(&coordinate->record, REGISTRY_COORDINATE_NUMBERS));
    rk_json_object_end(json);
}

/* Returns false if the coordinate belongs to a deregistered node, even if a new node has reused the name. */
static bool is_current(const struct sm_root *root, const struct registry_extra *coordinate)
{
    struct catalog_node node;

    return catalog_node_get(root, coordinate->name, &node) &&
           node.item.create_index <= coordinate->modify_index;
}

static bool nodes_step(struct answer_list *base)
{
    struct catalog_list *list = (struct catalog_list *)base;
    struct registry_extra coordinate;

    if (!registry_extra_next(&list->root.registry, REGISTRY_COORDINATE, list->after, &coordinate)) {
        rk_json_array_end(&base->json);
        return false;
    }
    list->after = coordinate.name;
    if (is_current(&list->root, &coordinate) &&
        access_shows(list->wants.access, ACL_NODE, coordinate.name)) {
        coordinate_render(&base->json, &coordinate);
    }
    return true;
}

static void nodes_finish(struct api_call *call, const struct sm_root *root,
                         const struct node_view *node, struct http_response *response,
                         bool *ret_streams)
{
    struct catalog_list *list = catalog_list_new(call, root, response, nodes_step);

    rk_json_array_begin(&list->list.json);
    catalog_list_finish(list, call, node, extra_index(root, SM_TOPIC_COORDINATES), response,
                        ret_streams);
}

static void node_finish(struct api_call *call, const struct sm_root *root,
                        const struct node_view *node, struct http_response *response,
                        bool *ret_streams)
{
    struct registry_extra coordinate;
    struct rk_json json;

    (void)ret_streams;
    if (registry_extra_get(&root->registry, REGISTRY_COORDINATE, request_key(call), &coordinate) &&
        is_current(root, &coordinate) && access_shows(call->access, ACL_NODE, coordinate.name)) {
        answer_json_begin(call, response, &json);
        rk_json_array_begin(&json);
        coordinate_render(&json, &coordinate);
        rk_json_array_end(&json);
    } else {
        response->status = 404;
    }
    catalog_headers(call, node, extra_index(root, SM_TOPIC_COORDINATES), response);
}

/* There is one datacenter, so all members are at the origin. */
static enum api_action datacenters_begin(struct api_call *call, const struct node_view *node,
                                         struct http_response *response)
{
    struct rk_json json;

    answer_json_begin(call, response, &json);
    rk_json_array_begin(&json);
    rk_json_object_begin(&json);
    rk_json_member_text(&json, "Datacenter", call->options->datacenter);
    rk_json_member_text(&json, "AreaID", "wan");
    rk_json_member_array_begin(&json, "Coordinates");
    for (uint32_t i = 0; i < node->members_count; i++) {
        if (access_shows(call->access, ACL_NODE, rk_bytes_of(node->members[i].name))) {
            coordinate_render(&json,
                              &(struct registry_extra){.name = rk_bytes_of(node->members[i].name)});
        }
    }
    rk_json_array_end(&json);
    rk_json_object_end(&json);
    rk_json_array_end(&json);
    return API_RESPOND;
}

const struct api_route coordinate_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/coordinate/datacenters",
     .needs = NEEDS_FOR_EACH(NODE),
     .parameters = PARAMETER(token) | PARAMETER(pretty),
     .begin = datacenters_begin},
    {.method = HTTP_GET,
     .path = "/v1/coordinate/nodes",
     .needs = NEEDS_FOR_EACH(NODE),
     .parameters = PARAMETERS_READ,
     .topic = SM_TOPIC_COORDINATES,
     .finish_read = nodes_finish},
    {.method = HTTP_GET,
     .path = "/v1/coordinate/node/",
     .needs = NEEDS_FOR_EACH(NODE),
     .rest = "node-name",
     .rest_is_name = true,
     .rest_missing = "Missing node name",
     .parameters = PARAMETERS_READ,
     .topic = SM_TOPIC_COORDINATES,
     .finish_read = node_finish},
    {.method = HTTP_PUT,
     .path = "/v1/coordinate/update",
     .needs = NEEDS_TO_WRITE(NODE),
     .body_limit = 32 << 10,
     .parameters = PARAMETERS_LOCAL,
     .begin = update_begin,
     .finish_write = update_finish},
    {.path = NULL},
};
