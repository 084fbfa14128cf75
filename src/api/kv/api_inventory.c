/* Lists all locks and all instances, which Consul's API cannot do. Clients would otherwise have to read
 * every value, or send one request per service. */
#include "api/answer.h"
#include "api/catalog/catalog_checks.h"
#include "api/catalog/catalog_list.h"
#include "api/kv/api_kv.h"
#include "api/machine_rights.h"
#include "api/router.h"
#include "base/heap.h"

/* -- the locks -- */

struct lock_list {
    struct answer_list list; /* must be first */
    struct sm_root root;
    struct api_access *access;
    struct sm_held_lock last;
};

static void lock_render(struct rk_json *json, const struct lock_list *list)
{
    const struct sm_held_lock *lock = &list->last;
    struct sm_session session;
    char id[RK_UUID_TEXT_SIZE];

    rk_uuid_format(&lock->session, id);
    rk_json_object_begin(json);
    kv_key_render(json, lock->key);
    rk_json_member_text(json, "Session", id);
    rk_json_member_u64(json, "AcquireIndex", lock->acquire_index);
    if (sm_session_get(&list->root, &lock->session, &session) && session.record.name.size > 0 &&
        machine_rights_show_name(list->access, &list->root, &session, lock->key)) {
        rk_json_name(json, "SessionName");
        (void)rk_json_bytes(json, session.record.name);
    }
    rk_json_object_end(json);
}

static bool locks_step(struct answer_list *base)
{
    struct lock_list *list = (struct lock_list *)base;

    if (!sm_lock_next(&list->root, list->last.key, &list->last)) {
        rk_json_array_end(&base->json);
        return false;
    }
    if (access_shows(list->access, ACL_KEY, list->last.key)) {
        lock_render(&base->json, list);
    }
    return true;
}

static void locks_free(struct answer_list *list)
{
    rk_heap_free(list);
}

static void locks_finish(struct api_call *call, const struct sm_root *root,
                         const struct node_view *node, struct http_response *response,
                         bool *ret_streams)
{
    struct lock_list *list = rk_heap_zalloc(1, sizeof(*list));

    list->list.step = locks_step;
    list->list.free = locks_free;
    list->root = *root;
    list->access = call->access;
    answer_list_begin(&list->list, call, response);
    rk_json_array_begin(&list->list.json);
    answer_list_finish(&list->list, response, ret_streams);
    answer_standing_headers(response, node);
}

/* -- the instances of all services -- */

static bool service_next(struct catalog_list *list)
{
    if (!registry_service_next(&list->root.registry, list->after, &list->after)) {
        rk_json_array_end(&list->list.json);
        return false;
    }
    catalog_instances_begin(&list->instances, &list->root, list->after);
    return true;
}

static bool instances_step(struct answer_list *base)
{
    struct catalog_list *list = (struct catalog_list *)base;
    struct catalog_instance instance;

    if (list->after.size == 0 ||
        !catalog_instances_next(&list->instances, &list->root, &instance)) {
        return service_next(list);
    }
    if (!instance.is_own && catalog_wants_instance(&list->wants, &list->root, &instance)) {
        rk_json_object_begin(&base->json);
        catalog_health_render(&base->json, list->datacenter, &list->root, &instance);
        catalog_failure_render(&base->json, &list->root, &instance);
        rk_json_object_end(&base->json);
    }
    return true;
}

static void instances_finish(struct api_call *call, const struct sm_root *root,
                             const struct node_view *node, struct http_response *response,
                             bool *ret_streams)
{
    struct catalog_list *list = catalog_list_new(call, root, response, instances_step);
    const raft_index catalog = sm_catalog_index(root);
    const raft_index checks = sm_checks_index(root);

    rk_json_array_begin(&list->list.json);
    catalog_list_finish(list, call, node, catalog > checks ? catalog : checks, response,
                        ret_streams);
}

#define PARAMETERS_INVENTORY (PARAMETERS_LOCAL | PARAMETERS_FRESHNESS | PARAMETER(pretty))

const struct api_route inventory_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/locks",
     .needs = NEEDS_FOR_EACH(KEY),
     .parameters = PARAMETERS_INVENTORY,
     .finish_read = locks_finish},
    {.method = HTTP_GET,
     .path = "/v1/health/instances",
     .needs = NEEDS_FOR_EACH_AND(SERVICE, NODE),
     .parameters = PARAMETERS_INVENTORY,
     .finish_read = instances_finish},
    {.path = NULL},
};
