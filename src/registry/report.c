/* report.c -- see report.h. An item:
 *
 *    0 u8 verb, u8 status, u64 modify_index
 *   10 node, ID, output: each u32 size and its bytes
 */
#include "registry/report.h"

#include "base/le.h"
#include "registry/internal.h"
#include "registry/sidecar.h"

enum { FIXED_SIZE = 10 };

void registry_report_put(struct rk_buf *items, const struct registry_report *report)
{
    uint8_t fixed[FIXED_SIZE] = {(uint8_t)report->verb, (uint8_t)report->status};

    rk_le_put_u64(&fixed[2], report->modify_index);
    rk_buf_append(items, fixed, sizeof(fixed));
    registry_part_put(items, report->node);
    registry_part_put(items, report->id);
    registry_part_put(items, report->output);
}

static bool is_legal(const struct registry_report *report)
{
    return report->verb >= REGISTRY_REPORT_STATUS && report->verb <= REGISTRY_REPORT_OVER &&
           (report->verb != REGISTRY_REPORT_STATUS || report->status >= REGISTRY_PASSING) &&
           report->status <= REGISTRY_CRITICAL && registry_name_is_legal(report->node) &&
           report->output.size <= REGISTRY_TEXT_SIZE_MAX;
}

bool registry_report_next(struct rk_bytes *items, struct registry_report *ret)
{
    if (items->size < FIXED_SIZE) {
        return false;
    }
    struct rk_bytes rest = {.data = items->data + FIXED_SIZE, .size = items->size - FIXED_SIZE};
    ret->verb = (enum registry_verb)items->data[0];
    ret->status = (enum registry_status)items->data[1];
    ret->modify_index = rk_le_u64(&items->data[2]);
    if (!registry_part_take(&rest, &ret->node) || !registry_part_take(&rest, &ret->id) ||
        !registry_part_take(&rest, &ret->output) || !is_legal(ret)) {
        return false;
    }
    *items = rest;
    return true;
}

/* --- doubts --- */

static struct rk_bytes doubt_key(struct registry_key *key, struct rk_bytes name)
{
    registry_key_begin(key, REGISTRY_ROW_DOUBT);
    registry_key_add(key, name);
    return registry_key_bytes(key);
}

raft_index registry_doubt_index(const struct registry_root *root, struct rk_bytes name)
{
    struct registry_key key;
    struct omap_entry row = {.modify_index = 0};
    const struct omap_item *item =
        registry_name_is_legal(name) ? omap_find(root->rows, doubt_key(&key, name)) : NULL;

    if (item != NULL) {
        omap_item_read(item, &row);
    }
    return row.modify_index;
}

raft_index registry_doubt_next(const struct registry_root *root, struct rk_bytes after,
                               struct rk_bytes *ret_name)
{
    struct registry_key key;
    struct omap_entry row;
    const struct omap_cut cut = {.key = doubt_key(&key, after), .side = OMAP_AFTER};
    const struct omap_item *item = omap_first_after(root->rows, cut).item;

    if (item == NULL) {
        return 0;
    }
    omap_item_read(item, &row);
    if (*row.key.data != REGISTRY_ROW_DOUBT) {
        return 0;
    }
    *ret_name = (struct rk_bytes){.data = row.key.data + 1, .size = row.key.size - 1};
    return row.modify_index;
}

static void doubt_apply(struct registry *registry, raft_index index,
                        const struct registry_report *report)
{
    struct registry_key key;
    const struct omap_entry row = {
        .key = doubt_key(&key, report->node), .create_index = index, .modify_index = index};

    if (report->verb == REGISTRY_REPORT_DOUBT) {
        omap_put(&registry->rows, &row);
    } else {
        (void)omap_delete(&registry->rows, row.key);
    }
}

/* --- checks --- */

static void check_apply(struct registry *registry, raft_index index,
                        const struct registry_report *report, const struct registry_item *check)
{
    if (report->verb == REGISTRY_REPORT_STATUS) {
        registry_check_set(registry, index, check, report->status, report->output);
    } else if (report->verb == REGISTRY_REPORT_OVER) {
        (void)registry_deregister(registry, index, REGISTRY_CHECK, check->node, check->id);
    } else if (registry_check_is_of_host(check) && registry->time_ms != 0) {
        registry_dead_remove(registry, index, check->node);
    } else if (registry_check_is_of_host(check)) {
        registry_unchecked_remove(registry, index, check->node);
    } else {
        const struct rk_bytes id = registry_text(&check->record, REGISTRY_CHECK_SERVICE_ID);
        if (registry_deregister(registry, index, REGISTRY_SERVICE, check->node, id)) {
            registry_sidecar_remove(registry, index, check->node, id);
        }
    }
}

void registry_report_apply(struct registry *registry, raft_index index,
                           const struct registry_report *report)
{
    const struct registry_root root = registry_view(registry);
    struct registry_item check;

    if (report->verb == REGISTRY_REPORT_DOUBT || report->verb == REGISTRY_REPORT_TRUST) {
        doubt_apply(registry, index, report);
    } else if (report->verb == REGISTRY_REPORT_OVER && report->id.size == 0) {
        registry_maintenance_end(registry, index, report->node, report->modify_index);
    } else if (registry_get(&root, REGISTRY_CHECK, report->node, report->id, &check) &&
               check.modify_index == report->modify_index) {
        check_apply(registry, index, report, &check);
    }
}
