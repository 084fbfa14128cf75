/* Lists all locks and all instances, which Consul's API cannot do. Clients would otherwise have to read
 * every value, or send one request per service. */
#include <stdlib.h>

#include "api/answer.h"
#include "api/catalog/catalog_checks.h"
#include "api/catalog/catalog_list.h"
#include "api/kv/api_kv.h"
#include "api/machine_rights.h"
#include "api/router.h"
#include "api/timestamp.h"
#include "base/equal.h"
#include "base/heap.h"
#include "base/min.h"
#include "base/net/http_status.h"
#include "base/text/slot_key.h"
#include "statemachine/queue.h"

/* -- the locks -- */

struct lock_list {
    struct answer_list list; /* must be first */
    struct sm_root root;
    struct api_access *access;
    uint64_t now_ms; /* cluster time */
    struct rk_bytes prefix;
    bool has_unheld;
    bool is_grouped;
    struct rk_bytes last_held; /* the last key with a holder that has been passed */
    struct omap_cut cut;       /* before the next key; just after the current one */

    /* While the current key's waiters are rendered, one in each step. */
    bool is_in_key;
    bool is_begun;    /* its object is open */
    bool has_waiters; /* the array has begun */
    raft_index position;

    /* While a semaphore's Slots array is open. */
    struct rk_bytes group; /* its name */
    uint32_t limit;        /* 0 before the first slot */
};

/* The meaning of a key to `raftkv lock --limit`. */
struct slot_key {
    struct rk_bytes name; /* of the semaphore; empty for any other key */
    uint32_t limit;       /* 0 for the gate */
};

static struct slot_key slot_key_parse(struct rk_bytes key)
{
    const uint32_t folder_size = sizeof(LOCK_SLOTS_FOLDER) - 1;
    const uint32_t tail_size = rk_min_u32(key.size, LOCK_SLOTS_SUFFIX_SIZE - 1);
    char tail[LOCK_SLOTS_SUFFIX_SIZE] = "";
    uint32_t number = 0;

    for (uint32_t size = folder_size + 1; size <= tail_size; size++) {
        const uint8_t *suffix = key.data + key.size - size;
        if (memcmp(suffix, LOCK_SLOTS_FOLDER, folder_size) == 0) {
            memcpy(tail, suffix + folder_size, size - folder_size);
            const uint32_t limit = lock_slot_parse(tail, &number);
            const bool is_known = strlen(tail) == size - folder_size &&
                                  (limit > 0 || strcmp(tail, LOCK_SLOTS_GATE) == 0);
            return (struct slot_key){
                .name = {.data = key.data, .size = is_known ? key.size - size : 0}, .limit = limit};
        }
    }
    return (struct slot_key){.limit = 0};
}

static void session_render(struct lock_list *list, const struct rk_uuid *id)
{
    struct rk_json *json = &list->list.json;
    struct sm_session session;
    char text[RK_UUID_TEXT_SIZE];

    rk_uuid_format(id, text);
    rk_json_member_text(json, "Session", text);
    if (sm_session_get(&list->root, id, &session) && session.record.name.size > 0 &&
        machine_rights_show_name(list->access, &list->root, &session, list->cut.key)) {
        rk_json_name(json, "SessionName");
        (void)rk_json_bytes(json, session.record.name);
    }
}

static void waiter_render(struct lock_list *list, const struct rk_uuid *session)
{
    struct rk_json *json = &list->list.json;

    if (!list->has_waiters) {
        list->has_waiters = true;
        rk_json_member_array_begin(json, "Waiters");
    }
    rk_json_object_begin(json);
    session_render(list, session);
    rk_json_object_end(json);
}

/* Leaves the semaphore's object open. */
static void slots_end(struct lock_list *list)
{
    rk_json_array_end(&list->list.json);
    if (list->limit > 0) {
        rk_json_member_u64(&list->list.json, "Limit", list->limit);
    }
    list->group.size = list->limit = 0;
}

/* Ends the current semaphore and begins the one called `name`, unless they are the same. Either may be empty. */
static void group_switch(struct lock_list *list, struct rk_bytes name)
{
    struct rk_json *json = &list->list.json;

    if (list->group.size > 0 && !rk_bytes_equal(list->group, name)) {
        slots_end(list);
        rk_json_object_end(json);
    }
    if (list->group.size == 0 && name.size > 0) {
        list->group = name;
        rk_json_object_begin(json);
        kv_key_render(json, name);
        rk_json_member_array_begin(json, "Slots");
    }
}

static void holder_render(struct lock_list *list, const struct sm_held_lock *lock)
{
    struct rk_json *json = &list->list.json;

    session_render(list, &lock->session);
    rk_json_member_u64(json, "AcquireIndex", lock->acquire_index);
    if (lock->is_protected) {
        rk_json_member_bool(json, "Protected", true);
    }
    if (lock->acquired_wall_ms != 0) {
        timestamp_render(json, "Since", lock->acquired_wall_ms);
    }
}

/* `lock` is NULL if the current key has no holder. A gate has no object of its own, and continues that of its semaphore. */
static void key_begin(struct lock_list *list, const struct sm_held_lock *lock)
{
    struct rk_json *json = &list->list.json;
    const uint64_t delay_end_ms = sm_queue_delay_end_ms(&list->root, list->cut.key);
    const struct slot_key slot =
        list->is_grouped ? slot_key_parse(list->cut.key) : (struct slot_key){.limit = 0};
    const bool is_gate = slot.name.size > 0 && slot.limit == 0;

    group_switch(list, slot.name);
    if (is_gate) {
        slots_end(list);
    } else {
        rk_json_object_begin(json);
        kv_key_render(json, list->cut.key);
    }
    /* A slot of an earlier limit may still be in its lock delay. */
    if (slot.name.size > 0 && (lock != NULL || list->limit == 0)) {
        list->limit = slot.limit;
    }
    if (lock != NULL && !is_gate) {
        holder_render(list, lock);
    }
    if (delay_end_ms > list->now_ms) {
        rk_json_member_u64(json, "DelayMs", delay_end_ms - list->now_ms);
    }
    if (lock != NULL && is_gate) {
        waiter_render(list, &lock->session);
    }
    list->is_begun = true;
}

/* A key without a holder or a delay is begun only once a waiter is found whose place has not lapsed. */
static void waiter_step(struct lock_list *list)
{
    struct rk_json *json = &list->list.json;
    struct sm_waiter waiter;

    if (!sm_queue_next(&list->root, list->cut.key, list->position, &waiter)) {
        if (list->has_waiters) {
            rk_json_array_end(json);
        }
        if (list->is_begun) {
            rk_json_object_end(json);
        }
        list->is_in_key = list->is_begun = list->has_waiters = false;
        return;
    }
    list->position = waiter.position;
    if (waiter.lapse_ms <= list->now_ms) {
        return;
    }
    if (!list->is_begun) {
        key_begin(list, NULL);
    }
    waiter_render(list, &waiter.session);
}

/* Merges the keys that have a holder with those that have a queue or a delay. */
static bool locks_step(struct answer_list *base)
{
    struct lock_list *list = (struct lock_list *)base;
    struct sm_held_lock lock = {.acquire_index = 0};
    struct rk_bytes key = {.size = 0};

    if (list->is_in_key) {
        waiter_step(list);
        return true;
    }
    const bool has_other = list->has_unheld && sm_queue_next_key(&list->root, list->cut, &key);
    const bool is_held = sm_lock_next(&list->root, list->last_held, &lock) &&
                         (!has_other || rk_bytes_compare(lock.key, key) <= 0);
    if (is_held) {
        key = list->last_held = lock.key;
    }
    if (!(is_held || has_other) || !rk_bytes_has_prefix(key, list->prefix)) {
        group_switch(list, (struct rk_bytes){.size = 0});
        rk_json_array_end(&base->json);
        return false;
    }
    list->cut = (struct omap_cut){.key = key, .side = OMAP_AFTER};
    list->position = 0;
    list->is_in_key = access_shows(list->access, ACL_KEY, key);
    if (list->is_in_key && (is_held || sm_queue_delay_end_ms(&list->root, key) > list->now_ms)) {
        key_begin(list, is_held ? &lock : NULL);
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
    const char *format = call->parameters.format;

    if (format != NULL && strcmp(format, "grouped") != 0) {
        answer_text(response, HTTP_STATUS_BAD_REQUEST, "Invalid format: use grouped, or omit it");
        return;
    }
    struct lock_list *list = rk_heap_zalloc(1, sizeof(*list));
    list->is_grouped = format != NULL;
    list->list.step = locks_step;
    list->list.free = locks_free;
    list->root = *root;
    list->access = call->access;
    list->now_ms = rk_max_u64(node->cluster_time_ms, root->time_ms);
    list->prefix = rk_bytes_of(call->parameters.prefix != NULL ? call->parameters.prefix : "");
    list->has_unheld = call->parameters.unheld;
    list->cut = (struct omap_cut){.key = list->prefix, .side = OMAP_BEFORE};
    const struct omap_item *before = omap_last_before(root->locks, list->cut).item;
    if (before != NULL) {
        list->last_held = omap_item_key(before);
    }
    answer_list_begin(&list->list, call, response);
    rk_json_array_begin(&list->list.json);
    answer_list_finish(&list->list, response, ret_streams);
    answer_standing_headers(response, node);
}

/* -- the instances of all services -- */

/* With ?parts, the instances are spread over this many parts, each with a digest of its JSON. A client then reads only the parts
 * that have changed. Digests need no record of removals, and hold across members, restores and changes of permissions. */
enum { PARTS_COUNT = 1024, DIGEST_BITS = 48 /* exact in JavaScript */ };
enum { PART_STEPS_MAX = 512 }; /* a step may render an instance without filling the slice */

struct instance_list {
    struct catalog_list catalog; /* must be first */
    bool has_parts;
    bool has_digests_only;
    bool is_wanted[PARTS_COUNT];
    uint64_t digests[PARTS_COUNT];
};

static bool parts_parse(struct instance_list *list, const char *text)
{
    list->has_digests_only = strcmp(text, "none") == 0;
    if (list->has_digests_only || strcmp(text, "all") == 0) {
        memset(list->is_wanted, true, sizeof(list->is_wanted));
        return true;
    }
    for (char *end = NULL;; text = end + 1) {
        const unsigned long part = strtoul(text, &end, 10);
        if (*text < '0' || *text > '9' || part >= PARTS_COUNT) {
            return false;
        }
        list->is_wanted[part] = true;
        if (*end != ',') {
            return *end == '\0';
        }
    }
}

static void instances_end(struct instance_list *list)
{
    struct rk_json *json = &list->catalog.list.json;

    rk_json_array_end(json);
    if (list->has_parts) {
        rk_json_member_array_begin(json, "Digests");
        for (uint32_t part = 0; part < PARTS_COUNT; part++) {
            rk_json_u64(json, list->digests[part] >> (64 - DIGEST_BITS));
        }
        rk_json_array_end(json);
        rk_json_object_end(json);
    }
}

static void instance_render(struct instance_list *list, const struct catalog_instance *instance)
{
    struct catalog_list *catalog = &list->catalog;
    struct rk_json *json = &catalog->list.json;
    const struct omap_entry name = {.key = instance->service.node, .value = instance->service.id};
    const uint64_t part = omap_entry_hash(&name) % PARTS_COUNT;

    if (list->has_parts && !list->is_wanted[part]) {
        return;
    }
    catalog_item_begin(catalog);
    rk_json_object_begin(json);
    const size_t begin = json->buf->size;
    catalog_health_render(json, catalog->wants.access, catalog->datacenter, &catalog->root,
                          instance);
    catalog_failure_render(json, &catalog->root, instance);
    if (list->has_parts) {
        const struct rk_bytes text = {.data = json->buf->data + begin,
                                      .size = (uint32_t)(json->buf->size - begin)};
        list->digests[part] += omap_entry_hash(&(struct omap_entry){.value = text});
        rk_json_member_u64(json, "Part", part);
    }
    rk_json_object_end(json);
    if (list->has_digests_only) {
        catalog_item_take_back(catalog);
    }
}

static bool instances_step(struct answer_list *base)
{
    struct catalog_list *list = (struct catalog_list *)base;
    struct catalog_instance instance;

    if (list->after.size > 0 && catalog_instances_next(&list->instances, &list->root, &instance)) {
        if (!instance.is_own && catalog_wants_instance(&list->wants, &list->root, &instance)) {
            instance_render((struct instance_list *)base, &instance);
        }
        return true;
    }
    if (!registry_service_next(&list->root.registry, list->after, &list->after)) {
        instances_end((struct instance_list *)base);
        return false;
    }
    catalog_instances_begin(&list->instances, &list->root, list->after);
    return true;
}

static void instances_finish(struct api_call *call, const struct sm_root *root,
                             const struct node_view *node, struct http_response *response,
                             bool *ret_streams)
{
    struct instance_list *list = rk_heap_zalloc(1, sizeof(*list));
    struct rk_json *json = &list->catalog.list.json;

    list->has_parts = call->parameters.parts != NULL;
    if (list->has_parts && !parts_parse(list, call->parameters.parts)) {
        rk_heap_free(list);
        answer_text(
            response, HTTP_STATUS_BAD_REQUEST,
            "Invalid parts: use all, none, or numbers from 0 to 1023 with commas between them");
        return;
    }
    catalog_list_init(&list->catalog, call, root, response, instances_step);
    if (list->has_parts) {
        list->catalog.list.steps_max = PART_STEPS_MAX;
        rk_json_object_begin(json);
        rk_json_name(json, "Instances");
    }
    rk_json_array_begin(json);
    catalog_list_finish(&list->catalog, call, node,
                        rk_max_u64(sm_catalog_index(root), sm_checks_index(root)), response,
                        ret_streams);
}

#define PARAMETERS_INVENTORY (PARAMETERS_LOCAL | PARAMETERS_FRESHNESS | PARAMETER(pretty))

const struct api_route inventory_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/locks",
     .needs = NEEDS_FOR_EACH(KEY),
     .parameters = PARAMETERS_INVENTORY | PARAMETER(prefix) | PARAMETER(unheld) | PARAMETER(format),
     .finish_read = locks_finish},
    {.method = HTTP_GET,
     .path = "/v1/health/instances",
     .needs = NEEDS_FOR_EACH_AND(SERVICE, NODE),
     .parameters = PARAMETERS_INVENTORY | PARAMETER(parts),
     .finish_read = instances_finish},
    {.path = NULL},
};
