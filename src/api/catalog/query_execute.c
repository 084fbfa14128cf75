#include "api/catalog/query_execute.h"

#include <string.h>

#include "api/caller.h"
#include "api/catalog/catalog_list.h"
#include "api/catalog/host.h"
#include "api/catalog/query_json.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/prng.h"

struct found {
    struct rk_bytes node;
    struct rk_bytes id;
};

/* An execution first collects the names of the selected instances, and then renders them in random order. */
struct execution {
    struct catalog_list base; /* must be first */
    struct query query;
    struct query_client client;
    struct host host;
    char address[RK_IP_TEXT_SIZE];
    struct rk_buf preferred; /* array of struct found; rendered first */
    struct rk_buf others;    /* array of struct found */
    uint64_t limit;          /* the number of instances that may still be rendered */
    struct rk_prng prng;
};

static struct found draw(struct rk_prng *prng, struct rk_buf *from)
{
    struct found drawn;
    uint8_t *place = from->data + rk_prng_below(prng, from->size / sizeof(drawn)) * sizeof(drawn);

    memcpy(&drawn, place, sizeof(drawn));
    from->size -= sizeof(drawn);
    memmove(place, from->data + from->size, sizeof(drawn));
    return drawn;
}

static void found_render(struct catalog_list *list, struct found found)
{
    struct catalog_instance instance;

    (void)catalog_node_get(&list->root, found.node, &instance.node);
    instance.is_own = !registry_get(&list->root.registry, REGISTRY_SERVICE, found.node, found.id,
                                    &instance.service);
    if (instance.is_own) {
        catalog_member_service(&instance.node, &instance.own);
        instance.service = instance.own.item;
    }
    rk_json_object_begin(&list->list.json);
    catalog_health_render(&list->list.json, list->wants.access, list->datacenter, &list->root,
                          &instance);
    rk_json_object_end(&list->list.json);
}

static bool draw_step(struct answer_list *base)
{
    struct execution *it = (struct execution *)base;
    struct rk_buf *from = it->preferred.size > 0 ? &it->preferred : &it->others;

    if (from->size > 0 && it->limit > 0) {
        it->limit--;
        found_render(&it->base, draw(&it->prng, from));
        return true;
    }
    rk_json_array_end(&base->json);
    query_dns_render(&base->json, &it->query.definition.record);
    rk_json_member_text(&base->json, "Datacenter", it->base.datacenter);
    rk_json_member_u64(&base->json, "Failovers", 0);
    rk_json_object_end(&base->json);
    return false;
}

static bool gather_step(struct answer_list *base)
{
    struct execution *it = (struct execution *)base;
    struct catalog_instance instance;

    if (!catalog_instances_next(&it->base.instances, &it->base.root, &instance)) {
        base->step = draw_step;
    } else if (query_selects(&it->query, &it->base.root, &instance)) {
        const struct found found = {.node = instance.service.node,
                                    .id =
                                        instance.is_own ? rk_bytes_of(NULL) : instance.service.id};
        const bool is_preferred = query_prefers(&it->query, &it->client, &instance);
        rk_buf_append(is_preferred ? &it->preferred : &it->others, &found, sizeof(found));
    }
    return true;
}

static void execution_free(struct answer_list *base)
{
    struct execution *it = (struct execution *)base;

    query_close(&it->query);
    rk_buf_done(&it->preferred);
    rk_buf_done(&it->others);
    catalog_list_free(base);
}

/* No instance is in a service mesh, so ?connect finds none. */
static uint64_t limit_of(const struct api_parameters *given)
{
    if (given->connect) {
        return 0;
    }
    return given->query_limit > 0 ? given->query_limit : UINT64_MAX;
}

static void client_find(struct execution *it, const struct api_call *call,
                        const struct node_view *node)
{
    struct caller caller;

    host_caller_of(call, node, &caller);
    it->host = caller.host;
    caller_text(call, it->address);
    it->client = (struct query_client){.near = rk_bytes_of(call->parameters.near),
                                       .node = host_name(&it->host),
                                       .address = rk_bytes_of(it->address)};
}

static void note_filtering(struct api_access *caller, const struct query *query)
{
    struct api_access *access = query->token_access != NULL ? query->token_access : caller;

    if (caller != NULL) {
        RK_ASSERT(access != NULL); /* GCC cannot derive this when it optimizes at link time */
        access_note_name(access, ACL_SERVICE, query_service(query));
        access_note_prefix(access, ACL_NODE, rk_bytes_of(NULL));
        caller->is_filtered |= access->is_filtered;
    }
}

void query_execute(const struct api_call *call, const struct sm_root *root,
                   const struct node_view *node, const struct query *query,
                   struct http_response *response, bool *ret_streams)
{
    struct execution *it = rk_heap_zalloc(1, sizeof(*it));
    struct answer_list *list = &it->base.list;

    note_filtering(call->access, query);
    client_find(it, call, node);
    catalog_list_init(&it->base, call, root, response, gather_step);
    list->free = execution_free;
    it->query = *query;
    it->limit = limit_of(&call->parameters);
    rk_buf_init(&it->preferred, REGISTRY_SERVICES_MAX * sizeof(struct found));
    rk_buf_init(&it->others, REGISTRY_SERVICES_MAX * sizeof(struct found));
    rk_prng_seed(&it->prng, rk_random_u64());
    catalog_instances_begin(&it->base.instances, &it->base.root, query_service(query));
    rk_json_object_begin(&list->json);
    catalog_member_bytes(&list->json, "Service",
                         registry_text(&query->definition.record, REGISTRY_QUERY_SERVICE));
    rk_json_member_array_begin(&list->json, "Nodes");
    answer_list_finish(list, response, ret_streams);
}
