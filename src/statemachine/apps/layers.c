/* layers.c -- relates keys to layers and layers to apps, and tracks which apps are stale.
 *
 * A write updates one row for each layer that contains its key, however many apps have that layer. */
#include "base/min.h"
#include "statemachine/apps/chain.h"
#include "statemachine/apps/rows.h"
#include "statemachine/apps/store.h"

bool sm_app_layer_is_readable(const struct acl_rights *rights, struct rk_bytes name)
{
    return rights == NULL ||
           (sm_app_layer_is_folder(name) ? acl_allows_all(rights, ACL_KEY, name, ACL_READ)
                                         : acl_allows(rights, ACL_KEY, name, ACL_READ));
}

bool sm_app_layers_are_readable(const struct acl_rights *rights, const struct sm_app_layers *layers)
{
    for (uint32_t i = 0; i < layers->count; i++) {
        if (!sm_app_layer_is_readable(rights, layers->items[i].name)) {
            return false;
        }
    }
    return true;
}

/* -- the layers of a key -- */

/* Returns the longest folder within the first `size` bytes of the key, or no bytes. */
static struct rk_bytes folder_within(struct rk_bytes key, uint32_t size)
{
    for (key.size = size; key.size > 0 && !sm_app_layer_is_folder(key);) {
        key.size--;
    }
    return key;
}

/* Finds the longest layer that is *rest or a folder above it, and shortens *rest for the next call. A miss shortens it
 * to the part that matched, so a key outside all layers usually takes one lookup. */
static bool layer_above_next(const struct omap_node *rows, struct rk_bytes *rest,
                             struct omap_entry *ret)
{
    struct app_key key;

    while (rest->size > 0) {
        const struct omap_cut cut = {.key = sm_app_key(&key, APP_ROW_LAYER, *rest),
                                     .side = OMAP_AFTER};
        if (!sm_app_row_read(omap_last_before(rows, cut).item, (struct rk_bytes){key.bytes, 1},
                             ret)) {
            return false;
        }
        const struct rk_bytes layer = sm_app_key_rest(ret->key, 1);
        uint32_t shared = 0;
        while (shared < rk_min_u64(layer.size, rest->size) &&
               layer.data[shared] == rest->data[shared]) {
            shared++;
        }
        if (shared == layer.size && (shared == rest->size || sm_app_layer_is_folder(layer))) {
            *rest = folder_within(*rest, shared - 1);
            return true;
        }
        *rest = folder_within(*rest, shared);
    }
    return false;
}

/* The layers that contain a prefix without beginning with it are folders above the result. */
static struct rk_bytes above_prefix(struct rk_bytes prefix)
{
    return folder_within(prefix, prefix.size > 0 ? prefix.size - 1 : 0);
}

/* -- changes of keys -- */

static void layer_touch(struct sm_apps *apps, raft_index index, const struct omap_entry *row)
{
    if (row->modify_index != index) {
        omap_put(&apps->rows, &(struct omap_entry){.key = row->key,
                                                   .value = sm_apps_entry_cause(apps),
                                                   .create_index = row->create_index,
                                                   .modify_index = index});
    }
}

void sm_apps_key_changed(struct sm_apps *apps, raft_index index, struct rk_bytes key)
{
    struct omap_entry row;

    while (apps->rows.root != NULL && layer_above_next(apps->rows.root, &key, &row)) {
        layer_touch(apps, index, &row);
    }
}

void sm_apps_removing_prefix(struct sm_apps *apps, raft_index index, const struct omap_node *kv,
                             struct rk_bytes prefix)
{
    struct omap_entry row;
    struct app_key key;

    if (apps->rows.root == NULL || omap_prefix_total(kv, prefix).count == 0) {
        return;
    }
    sm_apps_key_changed(apps, index, above_prefix(prefix));
    const struct rk_bytes below = sm_app_key(&key, APP_ROW_LAYER, prefix);
    for (struct omap_cut cut = {.key = below, .side = OMAP_BEFORE};
         sm_app_row_read(omap_first_after(apps->rows.root, cut).item, below, &row);
         cut = (struct omap_cut){.key = row.key, .side = OMAP_AFTER}) {
        const struct rk_bytes layer = sm_app_key_rest(row.key, 1);
        if (sm_app_layer_is_folder(layer) ? omap_prefix_total(kv, layer).count > 0
                                          : omap_find(kv, layer) != NULL) {
            layer_touch(apps, index, &row);
        }
    }
}

/* -- causes -- */

/* One entry has one time, so the times decide only between rows that a restore has given the same index. */
static void cause_consider(const struct sm_root *root, uint8_t letter, struct rk_bytes name,
                           struct sm_app_cause *cause)
{
    struct omap_entry row;
    struct app_key key;

    if (sm_app_row_find(root->apps.rows, sm_app_key(&key, letter, name), &row) &&
        row.modify_index >= cause->index) {
        const struct sm_app_cause other = sm_app_cause_read(&(struct rk_reader){.rest = row.value});
        if (row.modify_index > cause->index || other.wall_ms > cause->wall_ms) {
            *cause = other;
            cause->index = row.modify_index;
        }
    }
}

struct sm_app_cause sm_app_cause(const struct sm_root *root, const struct sm_app *app)
{
    const struct sm_app_layers *layers = &app->definition.layers;
    struct sm_app_cause cause = {.index = 0};

    cause_consider(root, APP_ROW_DEFINITION, app->definition.name, &cause);
    for (uint32_t i = 0; i < layers->count; i++) {
        cause_consider(root, APP_ROW_LAYER, layers->items[i].name, &cause);
    }
    return cause;
}

raft_index sm_app_layer_index(const struct sm_root *root, struct rk_bytes layer)
{
    struct omap_entry row = {.modify_index = 0};
    struct app_key key;

    (void)sm_app_row_find(root->apps.rows, sm_app_key(&key, APP_ROW_LAYER, layer), &row);
    return row.modify_index;
}

raft_index sm_app_due_index(const struct sm_root *root, const struct sm_app *app)
{
    const raft_index caused = sm_app_cause(root, app).index;
    const raft_index chained = sm_app_chain_index(root, app);
    const raft_index thawed = app->hold.is_deferred ? sm_freezes_index(root) : 0;

    return rk_max_u64(rk_max_u64(caused, chained), rk_max_u64(thawed, app->hold.due_index));
}

bool sm_app_is_stale(const struct sm_root *root, const struct sm_app *app)
{
    return sm_app_due_index(root, app) > app->merged_index;
}

raft_index sm_apps_input_index(const struct sm_root *root)
{
    const raft_index defined = sm_app_rows_total(root->apps.rows, APP_ROW_DEFINITION).index_max;
    const raft_index written = sm_app_rows_total(root->apps.rows, APP_ROW_LAYER).index_max;

    return defined > written ? defined : written;
}

/* -- visits -- */

struct visitor {
    const struct sm_root *root;
    bool (*visit)(void *context, struct rk_bytes app_name);
    void *context;
};

/* Visits the apps of the APP_ORDER_USER or APP_ORDER_SUCCESSOR entries with this prefix. */
static bool visit_orders(const struct visitor *visitor, struct rk_bytes prefix)
{
    const struct omap_node *orders = visitor->root->apps.orders;
    struct omap_entry row;

    for (struct omap_place at =
             omap_first_after(orders, (struct omap_cut){.key = prefix, .side = OMAP_BEFORE});
         sm_app_row_read(at.item, prefix, &row); at = omap_next(orders, at)) {
        (void)registry_key_take(&row.key);
        if (!visitor->visit(visitor->context, row.key)) {
            return false;
        }
    }
    return true;
}

static bool visit_layer(void *context, struct rk_bytes layer)
{
    struct app_key key;

    return visit_orders(context, sm_app_key_prefix(&key, APP_ORDER_USER, layer));
}

bool sm_apps_visit_users(const struct sm_root *root, struct rk_bytes key, bool is_prefix,
                         bool (*visit)(void *context, struct rk_bytes app_name), void *context)
{
    struct visitor visitor = {.root = root, .visit = visit, .context = context};
    struct rk_bytes rest = is_prefix ? above_prefix(key) : key;
    struct omap_entry row;
    struct app_key below;

    while (root->apps.rows != NULL && layer_above_next(root->apps.rows, &rest, &row)) {
        if (!visit_layer(&visitor, sm_app_key_rest(row.key, 1))) {
            return false;
        }
    }
    return !is_prefix || !sm_versions_key_is_legal(key) ||
           visit_orders(&visitor, sm_app_key(&below, APP_ORDER_USER, key));
}

bool sm_apps_visit_successors(const struct sm_root *root, struct rk_bytes name,
                              bool (*visit)(void *context, struct rk_bytes app_name), void *context)
{
    const struct visitor visitor = {.root = root, .visit = visit, .context = context};
    struct app_key key;

    return visit_orders(&visitor, name.size > 0 ? sm_app_key_prefix(&key, APP_ORDER_SUCCESSOR, name)
                                                : sm_app_key(&key, APP_ORDER_SUCCESSOR, name));
}

/* Visits the names of the rows of one kind that were modified after `index`. */
static bool visit_rows(const struct visitor *visitor, uint8_t letter, raft_index index)
{
    const struct rk_bytes prefix = {.data = &letter, .size = 1};
    struct omap_entry row = {.key = prefix};

    while (sm_app_row_read(omap_next_change(visitor->root->apps.rows,
                                            (struct omap_cut){.key = row.key, .side = OMAP_AFTER},
                                            index),
                           prefix, &row)) {
        if (!visitor->visit(visitor->context, sm_app_key_rest(row.key, 1))) {
            return false;
        }
    }
    return true;
}

bool sm_apps_visit_changed(const struct sm_root *root, raft_index index,
                           bool (*visit)(void *context, struct rk_bytes app_name), void *context)
{
    struct visitor apps = {.root = root, .visit = visit, .context = context};
    const struct visitor layers = {.root = root, .visit = visit_layer, .context = &apps};

    return visit_rows(&apps, APP_ROW_DEFINITION, index) &&
           visit_rows(&layers, APP_ROW_LAYER, index);
}

bool sm_apps_visit_held(const struct sm_root *root,
                        bool (*visit)(void *context, struct rk_bytes app_name), void *context)
{
    const struct visitor apps = {.root = root, .visit = visit, .context = context};

    return visit_rows(&apps, APP_ROW_HOLD, 0);
}

bool sm_apps_visit_modified(const struct sm_root *root, raft_index index,
                            bool (*visit)(void *context, struct rk_bytes app_name), void *context)
{
    const struct visitor apps = {.root = root, .visit = visit, .context = context};

    return visit_rows(&apps, APP_ROW_STATUS, index);
}

bool sm_apps_visit_planned(const struct sm_root *root, raft_index index,
                           bool (*visit)(void *context, struct rk_bytes app_name), void *context)
{
    const struct visitor apps = {.root = root, .visit = visit, .context = context};

    return visit_rows(&apps, APP_ROW_ROLLOUT, index);
}
