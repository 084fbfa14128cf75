#include "api/catalog/query_execute.h"

#include <string.h>

#include "api/catalog/catalog_checks.h"
#include "api/catalog/catalog_list.h"
#include "api/catalog/query_json.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/prng.h"

struct found {
    struct rk_bytes node;
    struct rk_bytes id;
};

/* First the names of all that are wanted are gathered, then they are drawn one by one. */
struct execution {
    struct catalog_list base; /* first */
    struct registry_record query;
    struct rk_buf found; /* of struct found */
    uint64_t limit;      /* how many may still be drawn */
    struct rk_prng prng;
};

/* --- what is wanted --- */

/* "!tag": it must not have that one. */
static bool has_tags(struct rk_bytes tags, struct rk_bytes wanted)
{
    struct rk_bytes tag;

    while (rk_list_next(&wanted, &tag)) {
        const bool is_excluded = tag.size > 0 && *tag.data == '!';
        tag.data += is_excluded;
        tag.size -= is_excluded;
        if (catalog_has_tag(tags, tag) == is_excluded) {
            return false;
        }
    }
    return true;
}

static bool has_pairs(struct rk_bytes meta, struct rk_bytes wanted)
{
    struct rk_bytes key;
    struct rk_bytes value;
    struct rk_bytes found;

    while (rk_list_next(&wanted, &key) && rk_list_next(&wanted, &value)) {
        if (!registry_map_get(meta, key, &found) || catalog_bytes_compare(found, value) != 0) {
            return false;
        }
    }
    return true;
}

static bool is_healthy(const struct execution *it, const struct catalog_instance *instance)
{
    const struct rk_bytes ignored = registry_text(&it->query, REGISTRY_QUERY_IGNORED_CHECKS);
    const uint64_t worst = registry_number(&it->query, REGISTRY_QUERY_ONLY_PASSING) != 0
                               ? REGISTRY_PASSING
                               : REGISTRY_WARNING;
    const struct registry_item *owner = NULL;
    struct catalog_checks checks;
    struct registry_item check;

    catalog_checks_begin(&checks, &it->base.root, instance);
    while (catalog_checks_next(&checks, &check, &owner)) {
        if (catalog_check_status(&check) > worst && !registry_list_has(ignored, check.id)) {
            return false;
        }
    }
    return true;
}

static bool is_wanted(const struct execution *it, const struct catalog_instance *instance)
{
    const struct rk_bytes *query = it->query.fields;
    const struct rk_bytes *service = instance->service.record.fields;
    const struct rk_bytes *node = instance->node.item.record.fields;

    return has_tags(service[REGISTRY_SERVICE_TAGS], query[REGISTRY_QUERY_TAGS]) &&
           has_pairs(service[REGISTRY_SERVICE_META], query[REGISTRY_QUERY_SERVICE_META]) &&
           has_pairs(node[REGISTRY_NODE_META], query[REGISTRY_QUERY_NODE_META]) &&
           is_healthy(it, instance) &&
           access_shows_service(it->base.wants.access, &instance->service) &&
           access_shows(it->base.wants.access, ACL_NODE, instance->service.node);
}

/* --- the answer --- */

static struct found draw(struct execution *it)
{
    struct found drawn;
    uint8_t *place =
        it->found.data + rk_prng_below(&it->prng, it->found.size / sizeof(drawn)) * sizeof(drawn);

    memcpy(&drawn, place, sizeof(drawn));
    it->found.size -= sizeof(drawn);
    memmove(place, it->found.data + it->found.size, sizeof(drawn));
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
    catalog_health_render(&list->list.json, list->datacenter, &list->root, &instance);
    rk_json_object_end(&list->list.json);
}

static bool draw_step(struct answer_list *base)
{
    struct execution *it = (struct execution *)base;

    if (it->found.size > 0 && it->limit > 0) {
        it->limit--;
        found_render(&it->base, draw(it));
        return true;
    }
    rk_json_array_end(&base->json);
    query_dns_render(&base->json, &it->query);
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
    } else if (is_wanted(it, &instance)) {
        const struct found found = {.node = instance.service.node,
                                    .id =
                                        instance.is_own ? extra_bytes(NULL) : instance.service.id};
        rk_buf_append(&it->found, &found, sizeof(found));
    }
    return true;
}

static void execution_free(struct answer_list *base)
{
    rk_buf_done(&((struct execution *)base)->found);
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

void query_execute(const struct api_call *call, const struct sm_root *root,
                   const struct registry_record *query, struct http_response *response,
                   bool *ret_streams)
{
    const struct rk_bytes service = registry_text(query, REGISTRY_QUERY_SERVICE);
    struct execution *it = rk_heap_zalloc(1, sizeof(*it));
    struct answer_list *list = &it->base.list;

    access_note_name(call->access, ACL_SERVICE, service);
    access_note_prefix(call->access, ACL_NODE, extra_bytes(NULL));
    catalog_list_init(&it->base, call, root, response, gather_step);
    list->free = execution_free;
    it->query = *query;
    it->limit = limit_of(&call->parameters);
    rk_buf_init(&it->found, REGISTRY_SERVICES_MAX * sizeof(struct found));
    rk_prng_seed(&it->prng, rk_random_u64());
    catalog_instances_begin(&it->base.instances, &it->base.root, service);
    rk_json_object_begin(&list->json);
    catalog_member_bytes(&list->json, "Service", service);
    rk_json_name(&list->json, "Nodes");
    rk_json_array_begin(&list->json);
    answer_list_finish(list, response, ret_streams);
}
