#include "api/kv/service_diff.h"

#include <string.h>

#include "api/catalog/catalog_checks.h"
#include "base/crc32c.h"
#include "base/prng.h"

/* --- versions --- */

/* Digests are added up, and sums of plain CRCs of similar names would often be equal. */
static uint32_t item_digest(const struct registry_item *service, const struct registry_item *item)
{
    uint32_t crc = rk_crc32c(item->record.kind, service->node.data, service->node.size);
    struct rk_prng mixer;

    crc = rk_crc32c(crc + 1, service->id.data, service->id.size);
    crc = rk_crc32c(crc + 1, item->id.data, item->id.size);
    rk_prng_seed(&mixer, ((uint64_t)crc << 32) ^ item->create_index);
    return (uint32_t)rk_prng_below(&mixer, UINT32_MAX);
}

static raft_index later(raft_index a, raft_index b)
{
    return a > b ? a : b;
}

struct service_version service_version_of(const struct sm_root *root,
                                          const struct catalog_instance *instance, raft_index until)
{
    const struct registry_item *service = &instance->service;
    struct service_version version = {
        .modify_index = later(service->modify_index, instance->node.item.modify_index),
        .digest = item_digest(service, service),
    };
    const struct registry_item *owner = NULL;
    struct catalog_checks checks;
    struct registry_item check;

    catalog_checks_begin(&checks, root, instance);
    while (catalog_checks_next(&checks, &check, &owner)) {
        version.modify_index = later(version.modify_index, check.modify_index);
        version.digest += check.create_index <= until ? item_digest(service, &check) : 0;
    }
    return version;
}

/* --- the lists: node, ID and version of one instance after the other --- */

void service_diff_init(struct service_diff *diff)
{
    rk_buf_init(&diff->before, SERVICE_DIFF_SIZE_MAX);
    rk_buf_init(&diff->after, SERVICE_DIFF_SIZE_MAX);
    rk_buf_init(&diff->last, REGISTRY_KEY_SIZE_MAX);
    diff->before_read = 0;
}

void service_diff_done(struct service_diff *diff)
{
    rk_buf_done(&diff->before);
    rk_buf_done(&diff->after);
    rk_buf_done(&diff->last);
}

size_t service_diff_memory(const struct service_diff *diff)
{
    return diff->before.capacity + diff->after.capacity + diff->last.capacity;
}

static void pass_end(struct service_diff *diff)
{
    rk_buf_done(&diff->before);
    diff->before = diff->after;
    diff->before_read = 0;
    rk_buf_init(&diff->after, SERVICE_DIFF_SIZE_MAX);
    rk_buf_reset(&diff->last);
}

static void names_put(const struct service_cursor *cursor, struct rk_buf *list)
{
    rk_list_put(list, cursor->node);
    rk_list_put(list, cursor->id);
}

static bool names_take(struct service_cursor *cursor, struct rk_bytes *rest)
{
    return rk_list_next(rest, &cursor->node) && rk_list_next(rest, &cursor->id);
}

/* Makes the list's next entry the step. Returns where that entry ends; 0: there is none. */
static uint32_t listed_peek(struct service_cursor *cursor)
{
    struct rk_bytes rest = rk_buf_bytes(&cursor->diff->before);
    const uint32_t size = rest.size;

    if (cursor->diff->before_read == size) {
        return 0;
    }
    rest.data += cursor->diff->before_read;
    rest.size -= cursor->diff->before_read;
    (void)names_take(cursor, &rest);
    memcpy(&cursor->was, rest.data, sizeof(cursor->was));
    return size - rest.size + (uint32_t)sizeof(cursor->was);
}

/* --- a pass --- */

static void instance_advance(struct service_cursor *cursor)
{
    cursor->has_instance =
        catalog_instances_next(&cursor->instances, cursor->root, &cursor->instance);
}

void service_cursor_begin(struct service_cursor *cursor, struct service_diff *diff,
                          const struct sm_root *root, struct rk_bytes service)
{
    struct rk_bytes last = {.data = cursor->from, .size = (uint32_t)diff->last.size};

    rk_bytes_copy(cursor->from, rk_buf_bytes(&diff->last));
    cursor->diff = diff;
    cursor->root = root;
    cursor->exists = false;
    catalog_instances_begin(&cursor->instances, root, service);
    if (names_take(cursor, &last)) {
        catalog_instances_seek(&cursor->instances, cursor->node, cursor->id);
    }
    instance_advance(cursor);
}

/* A member's own instance stands before those that are registered on it. */
static struct rk_bytes sort_id(const struct catalog_instance *instance)
{
    return instance->is_own ? (struct rk_bytes){.data = NULL, .size = 0} : instance->service.id;
}

/* < 0: the instance comes before the list's entry. */
static int order_of(const struct service_cursor *cursor, bool has_listed)
{
    if (!has_listed || !cursor->has_instance) {
        return has_listed ? 1 : -1;
    }
    const int order = catalog_bytes_compare(cursor->instance.service.node, cursor->node);
    return order != 0 ? order : catalog_bytes_compare(sort_id(&cursor->instance), cursor->id);
}

static void merge(struct service_cursor *cursor, uint32_t listed_end)
{
    const int order = order_of(cursor, listed_end > 0);

    cursor->exists = order <= 0;
    if (order < 0) {
        cursor->node = cursor->instance.service.node;
        cursor->id = sort_id(&cursor->instance);
        cursor->was = (struct service_version){.is_shown = false};
    } else {
        cursor->diff->before_read = listed_end;
    }
}

bool service_cursor_next(struct service_cursor *cursor)
{
    if (cursor->exists) {
        instance_advance(cursor);
    }
    const uint32_t listed_end = listed_peek(cursor);
    if (listed_end == 0 && !cursor->has_instance) {
        pass_end(cursor->diff);
        return false;
    }
    merge(cursor, listed_end);
    rk_buf_reset(&cursor->diff->last);
    names_put(cursor, &cursor->diff->last);
    return true;
}

bool service_cursor_keep(struct service_cursor *cursor, struct service_version version)
{
    names_put(cursor, &cursor->diff->after);
    rk_buf_append(&cursor->diff->after, &version, sizeof(version));
    return !cursor->diff->after.overflowed;
}
