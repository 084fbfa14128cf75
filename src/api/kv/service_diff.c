#include "api/kv/service_diff.h"

#include <string.h>

#include "api/catalog/catalog_checks.h"
#include "base/crc32c.h"
#include "base/min.h"
#include "base/prng.h"
#include "registry/check.h"
#include "registry/maintenance.h"

/* --- versions --- */

/* Scrambles the CRC, because digests are summed, and sums of plain CRCs of similar names often collide. */
static uint32_t item_digest(const struct registry_item *service, const struct registry_item *item)
{
    uint32_t crc = rk_crc32c(item->record.kind, service->node.data, service->node.size);
    struct rk_prng mixer;

    crc = rk_crc32c(crc + 1, service->id.data, service->id.size);
    crc = rk_crc32c(crc + 1, item->id.data, item->id.size);
    rk_prng_seed(&mixer, ((uint64_t)crc << 32) ^ item->create_index);
    return (uint32_t)rk_prng_below(&mixer, UINT32_MAX);
}

struct service_version service_version_of(const struct sm_root *root,
                                          const struct catalog_instance *instance, raft_index until)
{
    const struct registry_item *service = &instance->service;
    struct service_version version = {
        .modify_index = rk_max_u64(service->modify_index, instance->node.item.modify_index),
        .digest = item_digest(service, service),
    };
    const struct registry_item *owner = NULL;
    struct catalog_checks checks;
    struct registry_item check;

    catalog_checks_begin(&checks, root, instance);
    while (catalog_checks_next(&checks, &check, &owner)) {
        version.modify_index = rk_max_u64(version.modify_index, check.modify_index);
        version.digest += check.create_index <= until ? item_digest(service, &check) : 0;
    }
    return version;
}

/* --- the map --- */

void service_diff_init(struct service_diff *diff)
{
    *diff = (struct service_diff){.is_full = true};
    omap_heap_init(&diff->heap, 1);
    omap_init(&diff->known, &diff->heap);
    rk_buf_init(&diff->last, REGISTRY_KEY_SIZE_MAX);
}

void service_diff_done(struct service_diff *diff)
{
    omap_clear(&diff->known);
    omap_heap_done(&diff->heap);
    rk_buf_done(&diff->last);
}

size_t service_diff_memory(const struct service_diff *diff)
{
    return diff->heap.memory + diff->last.capacity;
}

static void last_set(struct service_diff *diff, struct rk_bytes node, struct rk_bytes id)
{
    rk_buf_reset(&diff->last);
    rk_buf_append(&diff->last, node.data, node.size);
    rk_buf_append_byte(&diff->last, 0);
    rk_buf_append(&diff->last, id.data, id.size);
}

static void names_take(struct service_cursor *cursor, struct rk_bytes key)
{
    const uint32_t node_size = (uint32_t)strnlen((const char *)key.data, key.size);

    cursor->node = (struct rk_bytes){.data = key.data, .size = node_size};
    cursor->id =
        (struct rk_bytes){.data = key.data + node_size + 1, .size = key.size - node_size - 1};
}

/* Loads the next entry of diff->known into the cursor. Returns false if there is none. */
static bool known_peek(struct service_cursor *cursor)
{
    const struct omap_cut cut = {.key = rk_buf_bytes(&cursor->diff->last), .side = OMAP_AFTER};
    const struct omap_item *item = omap_first_after(cursor->diff->known.root, cut).item;
    struct omap_entry entry;

    if (item == NULL) {
        return false;
    }
    omap_item_read(item, &entry);
    names_take(cursor, entry.key);
    cursor->was = (struct service_version){.modify_index = entry.modify_index,
                                           .digest = (uint32_t)entry.flags,
                                           .is_shown = entry.flags >> 32 != 0};
    return true;
}

bool service_cursor_keep(struct service_cursor *cursor, struct service_version version)
{
    struct service_diff *diff = cursor->diff;

    omap_put(&diff->known,
             &(struct omap_entry){.key = rk_buf_bytes(&diff->last),
                                  .flags = (uint64_t)version.is_shown << 32 | version.digest,
                                  .modify_index = version.modify_index});
    return diff->heap.memory <= SERVICE_DIFF_SIZE_MAX;
}

/* --- a pass --- */

static void instance_advance(struct service_cursor *cursor)
{
    cursor->has_instance =
        catalog_instances_next(&cursor->instances, cursor->root, &cursor->instance);
}

static void instances_seek(struct service_cursor *cursor)
{
    const struct rk_bytes last = rk_buf_bytes(&cursor->diff->last);

    if (last.size > 0) {
        rk_bytes_copy(cursor->from, last);
        names_take(cursor, (struct rk_bytes){.data = cursor->from, .size = last.size});
        catalog_instances_seek(&cursor->instances, cursor->node, cursor->id);
    }
    instance_advance(cursor);
}

/* Detects the changes that the registry does not record for each instance. The members' own instances are not in the
 * registry at all. */
static void wide_changes_detect(struct service_diff *diff, const struct sm_root *root,
                                struct rk_bytes service)
{
    const raft_index maintenance_index = registry_maintenance_index(&root->registry, service);

    if (diff->lineage != root->lineage || diff->maintenance_index != maintenance_index ||
        rk_bytes_compare(service, REGISTRY_BYTES(SM_SERVICE_OF_MEMBERS)) == 0) {
        diff->is_full = true;
        diff->is_next_full = diff->last.size > 0;
        diff->lineage = root->lineage;
        diff->maintenance_index = maintenance_index;
    }
}

void service_cursor_begin(struct service_cursor *cursor, struct service_diff *diff,
                          const struct sm_root *root, struct rk_bytes service, raft_index since)
{
    cursor->diff = diff;
    cursor->root = root;
    cursor->since = since;
    cursor->exists = false;
    wide_changes_detect(diff, root, service);
    catalog_instances_begin(&cursor->instances, root, service);
    instances_seek(cursor);
}

static void unchanged_skip(struct service_cursor *cursor)
{
    struct rk_buf *last = &cursor->diff->last;
    struct rk_bytes unchanged;

    if (registry_walk_service_unchanged(&cursor->instances.walk, rk_buf_bytes(last), cursor->since,
                                        &unchanged)) {
        rk_buf_reset(last);
        rk_buf_append(last, unchanged.data, unchanged.size);
        instances_seek(cursor);
    }
}

/* A member's built-in instance sorts before those registered on its node. */
static struct rk_bytes sort_id(const struct catalog_instance *instance)
{
    return instance->is_own ? (struct rk_bytes){.data = NULL, .size = 0} : instance->service.id;
}

/* < 0: the instance comes before the map's entry. */
static int order_of(const struct service_cursor *cursor, bool has_known)
{
    if (!has_known || !cursor->has_instance) {
        return has_known ? 1 : -1;
    }
    const int order = rk_bytes_compare(cursor->instance.service.node, cursor->node);
    return order != 0 ? order : rk_bytes_compare(sort_id(&cursor->instance), cursor->id);
}

static void pass_end(struct service_diff *diff)
{
    rk_buf_reset(&diff->last);
    diff->is_full = diff->is_next_full;
    diff->is_next_full = false;
}

bool service_cursor_next(struct service_cursor *cursor)
{
    struct service_diff *diff = cursor->diff;

    /* Frees the last step's garbage. */
    (void)omap_heap_reclaim(&diff->heap, UINT64_MAX, UINT32_MAX);
    if (cursor->exists) {
        instance_advance(cursor);
    }
    if (!diff->is_full) {
        unchanged_skip(cursor);
    }
    const bool has_known = known_peek(cursor);
    if (!has_known && !cursor->has_instance) {
        pass_end(diff);
        return false;
    }
    const int order = order_of(cursor, has_known);
    cursor->exists = order <= 0;
    if (order < 0) {
        cursor->node = cursor->instance.service.node;
        cursor->id = sort_id(&cursor->instance);
        cursor->was = (struct service_version){.is_shown = false};
    }
    last_set(diff, cursor->node, cursor->id);
    if (!cursor->exists) {
        (void)omap_delete(&diff->known, rk_buf_bytes(&diff->last));
    }
    names_take(cursor, rk_buf_bytes(&diff->last));
    return true;
}
