/* User events. Consul gossips them; here they go through the log, and the last 256 are kept. */
#include "api/answer.h"
#include "api/catalog/catalog_list.h"
#include "api/catalog/event_select.h"
#include "api/catalog/filter_shapes.h"
#include "api/catalog/host.h"
#include "api/extra.h"
#include "api/name.h"
#include "api/router.h"
#include "base/assert.h"
#include "base/heap.h"
#include "filter/regexp.h"

static void event_render(struct rk_json *json, const struct registry_record *event, uint64_t number)
{
    rk_json_object_begin(json);
    catalog_member_bytes(json, "ID", registry_text(event, REGISTRY_EVENT_ID));
    catalog_member_bytes(json, "Name", registry_text(event, REGISTRY_EVENT_NAME));
    rk_json_name(json, "Payload");
    rk_json_base64(json, registry_text(event, REGISTRY_EVENT_PAYLOAD));
    catalog_member_bytes(json, "NodeFilter", registry_text(event, REGISTRY_EVENT_NODE_FILTER));
    catalog_member_bytes(json, "ServiceFilter",
                         registry_text(event, REGISTRY_EVENT_SERVICE_FILTER));
    catalog_member_bytes(json, "TagFilter", registry_text(event, REGISTRY_EVENT_TAG_FILTER));
    rk_json_member_u64(json, "Version", 1);
    rk_json_member_u64(json, "LTime", number);
    rk_json_object_end(json);
}

/* --- fire --- */

static bool refuse(struct http_response *response, uint32_t status, const char *what,
                   const char *why)
{
    answer_text_begin(response, status);
    rk_buf_append_text(&response->body, what);
    rk_buf_append_text(&response->body, why);
    return false;
}

static bool pattern_check(const char *text, const char *what, struct http_response *response)
{
    const struct rk_bytes pattern = rk_bytes_of(text);
    const char *reason = "longer than 255 bytes";

    if (pattern.size == 0) {
        return true;
    }
    struct regexp *regexp =
        pattern.size > REGISTRY_NAME_SIZE_MAX ? NULL : regexp_new(pattern, &reason);
    const bool is_good = regexp != NULL;
    regexp_free(regexp);
    return is_good || refuse(response, 500, what, reason);
}

static bool fire_check(const struct api_call *call, struct http_response *response)
{
    const struct api_parameters *given = &call->parameters;
    const char *fault = name_fault(REGISTRY_EVENT, request_key(call));

    if (fault != NULL) {
        return refuse(response, 400, "The name ", fault);
    }
    if (call->request->body.size > REGISTRY_TEXT_SIZE_MAX) {
        return refuse(response, 413, "The payload ", "must have at most 4096 bytes");
    }
    if (rk_bytes_of(given->tag).size > 0 && rk_bytes_of(given->service).size == 0) {
        return refuse(response, 500, "Cannot provide tag filter ", "without service filter");
    }
    return pattern_check(given->host, "Invalid node filter: ", response) &&
           pattern_check(given->service, "Invalid service filter: ", response) &&
           pattern_check(given->tag, "Invalid tag filter: ", response);
}

static void event_write(const struct api_call *call, struct rk_bytes id, struct rk_buf *record)
{
    const struct api_parameters *given = &call->parameters;
    struct registry_writer writer = {.kind = REGISTRY_EVENT, .buf = record};

    const bool fits =
        registry_put_text(&writer, REGISTRY_EVENT_ID, id) &&
        registry_put_text(&writer, REGISTRY_EVENT_NAME, request_key(call)) &&
        registry_put_text(&writer, REGISTRY_EVENT_PAYLOAD, call->request->body) &&
        registry_put_text(&writer, REGISTRY_EVENT_NODE_FILTER, rk_bytes_of(given->host)) &&
        registry_put_text(&writer, REGISTRY_EVENT_SERVICE_FILTER, rk_bytes_of(given->service)) &&
        registry_put_text(&writer, REGISTRY_EVENT_TAG_FILTER, rk_bytes_of(given->tag));
    RK_ASSERT(fits);
}

static enum api_action fire_begin(struct api_call *call, const struct node_view *node,
                                  struct http_response *response)
{
    char text[RK_UUID_TEXT_SIZE];
    struct rk_buf record;

    (void)node;
    if (!fire_check(call, response)) {
        return API_RESPOND;
    }
    const struct rk_bytes id = extra_id_generate(text);
    rk_buf_init(&record, REGISTRY_RECORD_SIZE_MAX);
    event_write(call, id, &record);
    const enum api_action action =
        extra_propose(call, SM_COMMAND_EVENT_FIRE, id, rk_buf_bytes(&record));
    rk_buf_done(&record);
    return action;
}

/* Renders the event from the result, so that a retry with the same Idempotency-Key gets the original ID. */
static void fire_finish(struct api_call *call, const struct sm_result *result,
                        struct http_response *response)
{
    struct registry_record event;
    struct rk_json json;

    if (!registry_record_read(REGISTRY_EVENT, rk_buf_bytes(&result->body), &event)) {
        answer_text(response, 500, "Cannot decode the leader's response");
        return;
    }
    answer_json_begin(call, response, &json);
    event_render(&json, &event, 0);
}

/* --- list --- */

struct event_list {
    struct catalog_list base; /* must be first */
    struct event_selection left;
};

static void select_for(const struct api_call *call, const struct sm_root *root,
                       const struct node_view *node, struct event_selection *ret)
{
    struct caller caller;

    host_caller_of(call, node, &caller);
    event_select(&root->registry, call->access, host_name(&caller.host),
                 rk_bytes_of(call->parameters.name), ret);
}

static enum api_action list_begin(struct api_call *call, const struct node_view *node,
                                  struct http_response *response)
{
    call->after = 0; /* here ?index is not a log index; list_is_unchanged() compares it */
    return host_read_begin(call, node, response);
}

static bool list_is_unchanged(struct api_call *call, const struct sm_root *root,
                              const struct node_view *node)
{
    struct event_selection selection;

    select_for(call, root, node, &selection);
    return selection.index == call->parameters.index;
}

static bool list_step(struct answer_list *base)
{
    struct event_list *list = (struct event_list *)base;
    struct registry_extra event;

    if (list->left.count == 0) {
        rk_json_array_end(&base->json);
        return false;
    }
    list->left.count--;
    if (registry_extra_get(&list->base.root.registry, REGISTRY_EVENT,
                           list->left.rows[list->left.count], &event)) {
        catalog_item_begin(&list->base);
        event_render(&base->json, &event.record, registry_event_number(&event));
        catalog_item_end(&list->base);
    }
    return true;
}

static void list_finish(struct api_call *call, const struct sm_root *root,
                        const struct node_view *node, struct http_response *response,
                        bool *ret_streams)
{
    struct event_list *list = rk_heap_zalloc(1, sizeof(*list));

    catalog_list_init(&list->base, call, root, response, list_step);
    select_for(call, root, node, &list->left);
    rk_json_array_begin(&list->base.list.json);
    catalog_list_finish(&list->base, call, node, list->left.index, response, ret_streams);
}

const struct api_route event_routes[] = {
    {.method = HTTP_PUT,
     .path = "/v1/event/fire/",
     .needs = NEEDS_TO_WRITE(EVENT),
     .body_limit = REGISTRY_TEXT_SIZE_MAX,
     .rest = "event",
     .rest_is_key = true,
     .rest_missing = "Missing name",
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty) | PARAMETER(host) | PARAMETER(service) |
                   PARAMETER(tag),
     .has_raw_body = true,
     .begin = fire_begin,
     .finish_write = fire_finish},
    {.method = HTTP_GET,
     .path = "/v1/event/list",
     .needs = NEEDS_FOR_EACH(EVENT),
     .parameters = PARAMETERS_READ | PARAMETER(name) | PARAMETER(host) | PARAMETER(filter),
     .filter = FILTER_SHAPE_EVENT,
     .topic = SM_TOPIC_EVENTS,
     .begin = list_begin,
     .is_unchanged = list_is_unchanged,
     .finish_read = list_finish},
    {.path = NULL},
};
