#include "api/catalog/catalog_list.h"

#include <string.h>

#include "api/answer.h"
#include "api/request.h"
#include "api/router.h"
#include "base/assert.h"
#include "base/heap.h"
#include "statemachine/lookup.h"

void catalog_list_free(struct answer_list *base)
{
    struct catalog_list *list = (struct catalog_list *)base;

    catalog_wants_done(&list->wants);
    filter_free(list->filter);
    if (list->is_gathering) {
        registry_tags_done(&list->gathered);
    }
    rk_heap_free(list);
}

const struct sm_root *catalog_root(const struct api_call *call, const struct sm_root *root)
{
    static const struct sm_root empty = {.version = 0};
    const char *peer = call->parameters.peer_name;

    return peer == NULL || *peer == '\0' || strcmp(peer, "default") == 0 ? root : &empty;
}

void catalog_list_init(struct catalog_list *list, const struct api_call *call,
                       const struct sm_root *root, struct http_response *response,
                       bool (*step)(struct answer_list *list))
{
    list->list.step = step;
    list->list.free = catalog_list_free;
    list->root = *catalog_root(call, root);
    memcpy(list->datacenter, call->options->datacenter, sizeof(list->datacenter));
    catalog_wants_init(&list->wants, call);
    list->filter = request_filter_of(call);
    list->has_members = true;
    answer_list_begin(&list->list, call, response);
}

struct catalog_list *catalog_list_new(const struct api_call *call, const struct sm_root *root,
                                      struct http_response *response,
                                      bool (*step)(struct answer_list *list))
{
    struct catalog_list *list = rk_heap_zalloc(1, sizeof(*list));

    catalog_list_init(list, call, root, response, step);
    return list;
}

void catalog_headers(const struct api_call *call, const struct node_view *node, raft_index index,
                     struct http_response *response)
{
    static const char *const modes[] = {
        [API_DEFAULT] = "leader", [API_CONSISTENT] = "consistent", [API_STALE] = "stale"};

    answer_read_headers(response, node, index);
    http_response_header_static(response, "X-Consul-Effective-Consistency",
                                modes[call->consistency]);
}

void catalog_list_finish(struct catalog_list *list, const struct api_call *call,
                         const struct node_view *node, raft_index index,
                         struct http_response *response, bool *ret_streams)
{
    answer_list_finish(&list->list, response, ret_streams);
    catalog_headers(call, node, index, response);
}

/* --- the filter --- */

const struct acl_rights *catalog_reader(const struct api_call *call)
{
    return call->access != NULL ? &call->access->token.rights : NULL;
}

void catalog_list_service(const struct api_call *call, const struct sm_root *root,
                          const struct node_view *node, struct http_response *response,
                          bool *ret_streams, bool (*step)(struct answer_list *list))
{
    struct catalog_list *list = catalog_list_new(call, root, response, step);
    const struct rk_bytes name = request_key(call);

    catalog_instances_begin(&list->instances, &list->root,
                            sm_lookup_service(root, catalog_reader(call), name));
    rk_json_array_begin(&list->list.json);
    catalog_list_finish(list, call, node,
                        access_index(call->access, root, SM_TOPIC_SERVICE_LOOKUP, name), response,
                        ret_streams);
}

void catalog_item_begin(struct catalog_list *list)
{
    list->before = list->list.json;
    list->before_size = list->list.chunk.size;
}

/* Returns the object just rendered, without the preceding comma and name. */
static struct rk_bytes item_rendered(const struct catalog_list *list)
{
    const struct rk_buf *chunk = &list->list.chunk;
    size_t at = list->before_size;
    bool is_in_name = false;

    while (at < chunk->size && (is_in_name || chunk->data[at] != '{')) {
        is_in_name ^= chunk->data[at] == '"';
        at += is_in_name && chunk->data[at] == '\\' ? 2 : 1;
    }
    return (struct rk_bytes){.data = chunk->data + at, .size = (uint32_t)(chunk->size - at)};
}

void catalog_item_take_back(struct catalog_list *list)
{
    list->list.json = list->before;
    list->list.chunk.size = list->before_size;
}

bool catalog_item_is_taken(struct catalog_list *list)
{
    const bool is_whole = !list->list.chunk.overflowed;
    const bool is_taken =
        list->filter == NULL || (is_whole && filter_takes(list->filter, item_rendered(list)));

    catalog_item_take_back(list);
    return is_taken;
}

/* An item that overflowed is not rolled back, so the response is aborted and the client notices. */
void catalog_item_end(struct catalog_list *list)
{
    if (list->filter != NULL && !list->list.chunk.overflowed &&
        !filter_takes(list->filter, item_rendered(list))) {
        catalog_item_take_back(list);
    }
}
