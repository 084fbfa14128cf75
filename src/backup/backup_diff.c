#include "backup/backup_diff.h"

#include "acl/secret_prefixes.h"
#include "acl/store.h"
#include "base/equal.h"
#include "registry/check.h"
#include "registry/machines.h"
#include "statemachine/image/image.h"

static const struct {
    const char *name;
    uint8_t type;
    char prefix[3]; /* of the rows in a table that holds several kinds */
} kinds[BACKUP_KINDS_COUNT] = {
    [BACKUP_KEYS] = {"keys", SM_IMAGE_KV, ""},
    [BACKUP_KEY_TTLS] = {"key TTLs", SM_IMAGE_TTLS, ""},
    [BACKUP_KEY_HISTORY] = {"key history records", SM_IMAGE_VERSIONS, ""},
    [BACKUP_LOCKS] = {"locks", SM_IMAGE_LOCKS, ""},
    [BACKUP_SESSIONS] = {"sessions", SM_IMAGE_SESSIONS, ""},
    [BACKUP_NODES] = {"catalog nodes", SM_IMAGE_REGISTRY, {REGISTRY_ROW_NODE}},
    [BACKUP_INSTANCES] = {"service instances", SM_IMAGE_REGISTRY, {REGISTRY_ROW_SERVICE}},
    [BACKUP_CHECKS] = {"health checks", SM_IMAGE_REGISTRY, {REGISTRY_ROW_CHECK}},
    [BACKUP_QUERIES] = {"prepared queries", SM_IMAGE_REGISTRY, {REGISTRY_ROW_QUERY}},
    [BACKUP_EVENTS] = {"user events", SM_IMAGE_REGISTRY, {REGISTRY_ROW_EVENT}},
    [BACKUP_SCHEMAS] = {"schemas", SM_IMAGE_SCHEMAS, ""},
    [BACKUP_APPS] = {"apps", SM_IMAGE_APPS, "d"}, /* see statemachine/apps/rows.h */
    [BACKUP_APP_VERSIONS] = {"app versions", SM_IMAGE_APPS, "v"},
    [BACKUP_SECRET_PREFIXES] = {"secret prefixes", SM_IMAGE_REGISTRY, "xs"},
    [BACKUP_QUOTAS] = {"quotas", SM_IMAGE_REGISTRY, "xq"},
    [BACKUP_ACL_TOKENS] = {"ACL tokens", SM_IMAGE_REGISTRY, {ACL_ROW, ACL_TOKENS}},
    [BACKUP_ACL_POLICIES] = {"ACL policies", SM_IMAGE_REGISTRY, {ACL_ROW, ACL_POLICIES}},
    [BACKUP_ACL_ROLES] = {"ACL roles", SM_IMAGE_REGISTRY, {ACL_ROW, ACL_ROLES}},
    [BACKUP_AUTH_METHODS] = {"auth methods", SM_IMAGE_REGISTRY, {ACL_ROW, ACL_METHODS}},
    [BACKUP_BINDING_RULES] = {"binding rules", SM_IMAGE_REGISTRY, {ACL_ROW, ACL_BINDING_RULES}},
};

/* An iterator over the rows of all kinds, which a backup orders by type and then by key. */
struct rows {
    struct backup_reader *reader;
    uint8_t type;
    struct rk_bytes rest; /* unread part of the current record */
    struct omap_entry row;
    enum backup_kind kind;
    bool is_at_end;
};

const char *backup_kind_name(enum backup_kind kind)
{
    return kinds[kind].name;
}

static bool type_is_compared(uint8_t type)
{
    for (enum backup_kind kind = 0; kind < BACKUP_KINDS_COUNT; kind++) {
        if (kinds[kind].type == type) {
            return true;
        }
    }
    return false;
}

/* Returns false for a row that only supports others, such as an index. */
static bool classify(struct rows *rows)
{
    const struct rk_bytes key = rows->row.key;

    for (rows->kind = 0; rows->kind < BACKUP_KINDS_COUNT; rows->kind++) {
        const char *text = kinds[rows->kind].prefix;
        const struct rk_bytes prefix = rk_bytes_of(text);
        if (kinds[rows->kind].type == rows->type && rk_bytes_has_prefix(key, prefix)) {
            /* A version has two rows, and the key of its document ends with 0. */
            return rows->kind != BACKUP_APP_VERSIONS || key.data[key.size - 1] == 0;
        }
    }
    return false;
}

static enum rk_status rows_next(struct rows *rows, const char **ret_why)
{
    while (true) {
        if (rows->rest.size == 0 || !type_is_compared(rows->type)) {
            const enum rk_status status =
                backup_next(rows->reader, &rows->type, &rows->rest, ret_why);
            if (status != RK_OK) {
                rows->is_at_end = true;
                return status == RK_NOT_FOUND ? RK_OK : status;
            }
        } else if (sm_image_entry_next(&rows->rest, &rows->row) != RK_OK) {
            *ret_why = "the backup contains invalid records";
            return RK_CORRUPT;
        } else if (classify(rows)) {
            return RK_OK;
        }
    }
}

static int rows_order(const struct rows *a, const struct rows *b)
{
    if (a->is_at_end || b->is_at_end) {
        return a->is_at_end ? 1 : -1;
    }
    return a->type != b->type ? a->type - b->type : rk_bytes_compare(a->row.key, b->row.key);
}

/* All secret prefixes are in one row. Counts those that the row `other` lacks. Either may be NULL. */
static uint64_t prefixes_missing(const struct omap_entry *row, const struct omap_entry *other)
{
    const bool has_own = row != NULL && secret_prefixes_row_is_legal(row);
    const bool has_other = other != NULL && secret_prefixes_row_is_legal(other);
    const uint32_t count = has_own ? acl_rules_count(row->value) : 0;
    const uint32_t others_count = has_other ? acl_rules_count(other->value) : 0;
    uint64_t missing_count = count;

    for (uint32_t i = 0; i < count; i++) {
        const struct rk_bytes prefix = acl_rule_at(row->value, i).name;
        for (uint32_t j = 0; j < others_count; j++) {
            missing_count -= rk_bytes_equal(prefix, acl_rule_at(other->value, j).name) ? 1 : 0;
        }
    }
    return missing_count;
}

/* Outside the keys, the flags of a row hold deadlines and similar values. */
static bool is_same(enum backup_kind kind, const struct omap_entry *a, const struct omap_entry *b)
{
    return rk_bytes_equal(a->value, b->value) && (kind != BACKUP_KEYS || a->flags == b->flags);
}

/* `before` or `after` is NULL if the row exists only on the other side. */
static void count(struct backup_diff *diff, const struct rows *rows,
                  const struct omap_entry *before, const struct omap_entry *after)
{
    const enum backup_change change = after == NULL    ? BACKUP_REMOVED
                                      : before == NULL ? BACKUP_ADDED
                                                       : BACKUP_CHANGED;
    uint64_t *counts = diff->counts[rows->kind];

    if (rows->kind == BACKUP_SECRET_PREFIXES) {
        counts[BACKUP_REMOVED] = diff->keeps_prefixes ? 0 : prefixes_missing(before, after);
        counts[BACKUP_ADDED] = prefixes_missing(after, before);
        return;
    }
    if ((diff->keeps_acls && rows->kind >= BACKUP_ACL_TOKENS) ||
        (before != NULL && after != NULL && is_same(rows->kind, before, after))) {
        return;
    }
    counts[change]++;
    if (rows->kind == BACKUP_KEYS) {
        diff->on_key(diff->context, change, rows->row.key);
    }
}

/* Notes the row's node if the row shows that it is a machine, and returns whether it is one. Checks precede their nodes, so a
 * drain is taken for a machine's. */
static bool is_of_machine(struct omap *machines, const struct rows *rows)
{
    struct registry_item item;

    if (rows->type != SM_IMAGE_REGISTRY || !registry_item_read(&rows->row, &item)) {
        return false;
    }
    if (registry_item_is_of_machine(&item)) {
        omap_put(machines, &(struct omap_entry){.key = item.node});
    }
    return omap_find(machines->root, item.node) != NULL ||
           (rows->kind == BACKUP_CHECKS && registry_check_is_maintenance(&item));
}

static enum rk_status rows_compare(struct backup_diff *diff, struct omap *machines,
                                   struct backup_reader *current, struct backup_reader *restored,
                                   const char **ret_why)
{
    struct rows before = {.reader = current};
    struct rows after = {.reader = restored};
    int order = 0;

    while (true) {
        enum rk_status status = order <= 0 ? rows_next(&before, ret_why) : RK_OK;
        if (status == RK_OK && order >= 0) {
            status = rows_next(&after, ret_why);
        }
        if (status != RK_OK || (before.is_at_end && after.is_at_end)) {
            return status;
        }
        order = rows_order(&before, &after);
        if (!diff->keeps_machines || !((order <= 0 && is_of_machine(machines, &before)) ||
                                       (order >= 0 && is_of_machine(machines, &after)))) {
            count(diff, order <= 0 ? &before : &after, order <= 0 ? &before.row : NULL,
                  order >= 0 ? &after.row : NULL);
        }
    }
}

enum rk_status backup_diff_run(struct backup_diff *diff, struct backup_reader *current,
                               struct backup_reader *restored, const char **ret_why)
{
    struct omap_heap heap;
    struct omap machines;

    omap_heap_init(&heap, 1);
    omap_init(&machines, &heap);
    const enum rk_status status = rows_compare(diff, &machines, current, restored, ret_why);
    omap_clear(&machines);
    omap_heap_done(&heap);
    return status;
}
