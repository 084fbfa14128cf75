/* forget.c -- erases the versions of apps that may hold a value of a forgotten key.
 *
 * The result's body is empty, or a u64 total followed by the kept versions: each a text with the app and a u64 number. */
#include "base/equal.h"
#include "base/le.h"
#include "statemachine/apps/key_search.h"
#include "statemachine/apps/rows.h"
#include "statemachine/apps/store.h"

/* One command searches so many bytes of versions, and assumes that the remaining ones hold the key. */
enum { SEARCH_SIZE_MAX = 32 << 20 };

struct forgetting {
    struct sm_apps *apps;
    struct sm_root root; /* has only the apps */
    raft_index index;
    const struct sm_command_forget *scope;
    struct rk_buf *body;
    uint64_t kept_count;
    uint64_t searched_size;
};

static bool overlaps(const struct sm_command_forget *scope, struct rk_bytes layer)
{
    return rk_bytes_equal(layer, scope->key) ||
           (scope->is_prefix && rk_bytes_has_prefix(layer, scope->key)) ||
           (sm_app_layer_is_folder(layer) && rk_bytes_has_prefix(scope->key, layer));
}

static bool any_overlaps(const struct sm_command_forget *scope, const struct sm_app_layers *layers)
{
    for (uint32_t i = 0; i < layers->count; i++) {
        if (overlaps(scope, layers->items[i].name)) {
            return true;
        }
    }
    return false;
}

static bool may_hold(struct forgetting *it, const struct sm_app_version *version)
{
    for (uint32_t i = 0; i < version->layers.count; i++) {
        if (!overlaps(it->scope, version->layers.items[i].name)) {
            continue;
        }
        it->searched_size += version->document.size + version->sources.size;
        if (!it->apps->has_guarantees || it->searched_size > SEARCH_SIZE_MAX ||
            sm_app_version_may_hold(version, i, it->scope)) {
            return true;
        }
    }
    return false;
}

/* Changes of a layer that no definition has any more are not tracked, so it counts as changed. */
static bool any_changed(const struct forgetting *it, const struct sm_app_layers *layers,
                        raft_index after)
{
    for (uint32_t i = 0; i < layers->count; i++) {
        const raft_index index = sm_app_layer_index(APPS_ROOT(it->apps), layers->items[i].name);
        if (overlaps(it->scope, layers->items[i].name) &&
            (layers->items[i].is_mixed || index == 0 || index > after)) {
            return true;
        }
    }
    return false;
}

static void kept_add(struct forgetting *it, struct rk_bytes name, uint64_t number)
{
    if (it->kept_count++ == 0) {
        rk_write_u64(it->body, 0);
    }
    rk_le_put_u64(it->body->data, it->kept_count);
    if (it->kept_count <= SM_APP_KEPT_MAX) {
        sm_app_text_write(it->body, name);
        rk_write_u64(it->body, number);
    }
}

/* Returns whether the version, which may hold the key, must stay. */
static bool keeps(struct forgetting *it, struct rk_bytes name, const struct app_status *status,
                  const struct sm_app_version *version)
{
    const bool is_current = version->number == sm_app_current_number(status);

    if (!sm_app_version_is_in_use(APPS_ROOT(it->apps), name, version)) {
        return false;
    }
    if (any_changed(it, &version->layers, is_current ? status->good_index : version->cause_index)) {
        kept_add(it, name, version->number);
    }
    return true;
}

/* Returns whether any version overlaps the scope. Adjacent versions are erased together. */
static bool versions_forget(struct forgetting *it, struct rk_bytes name,
                            const struct app_status *status)
{
    const struct omap *rows = &it->apps->rows;
    struct app_key key;
    const struct omap_cut start = {.key = sm_app_key_prefix(&key, APP_ROW_VERSION, name),
                                   .side = OMAP_BEFORE};
    struct sm_app_version version = {.number = 0};
    struct omap_entry row;
    uint64_t first = 0; /* of the versions that wait to be erased */
    bool has_overlap = false;

    for (struct omap_place at = omap_first_after(rows->root, start);
         sm_app_row_read(at.item, start.key, &row); at = omap_next(rows->root, at)) {
        if (row.key.data[row.key.size - 1] == APP_PART_DOCUMENT) {
            version.document = row.value;
            continue;
        }
        sm_app_version_read(&(struct rk_reader){.rest = row.value}, &version);
        version.number = sm_app_key_number(row.key);
        version.cause_index = row.lock_index;
        has_overlap |= any_overlaps(it->scope, &version.layers);
        if (may_hold(it, &version) && !keeps(it, name, status, &version)) {
            first = first > 0 ? first : version.number;
        } else if (first > 0) {
            sm_apps_erase_versions(it->apps, name, first, version.number - 1);
            first = 0;
            at = omap_first_after(rows->root,
                                  (struct omap_cut){.key = row.key, .side = OMAP_BEFORE});
        }
    }
    if (first > 0) {
        sm_apps_erase_versions(it->apps, name, first, status->last_number);
    }
    return has_overlap;
}

static void app_forget(struct forgetting *it, struct rk_bytes name, bool has_layer)
{
    struct app_status status = sm_app_status_get(it->apps->rows.root, name);
    struct app_key key;

    if (status.fence_index != it->index && (versions_forget(it, name, &status) || has_layer)) {
        status.fence_index = it->index;
        status.modify_index = it->index;
        status.fault_detail.size = 0;
        sm_apps_put_status(it->apps, name, &status);
        (void)omap_delete_prefix(&it->apps->rows, sm_app_key_prefix(&key, APP_ROW_DETAIL, name));
    }
}

/* The visit can continue in the changed rows, because no layer and no secondary index changes. */
static bool user_forget(void *context, struct rk_bytes name)
{
    struct forgetting *it = context;

    app_forget(it, name, true);
    it->root.apps = sm_apps_view(it->apps);
    return true;
}

/* Replicas differ in their outdated APP_ORDER_FORMER entries, but those apps have nothing to forget. */
void sm_apps_forget(struct sm_apps *apps, raft_index index, const struct sm_command_forget *forget,
                    struct rk_buf *body)
{
    static const uint8_t letter = APP_ORDER_FORMER;
    const struct omap_cut former = {.key = {.data = &letter, .size = 1}, .side = OMAP_BEFORE};
    struct forgetting it = {.apps = apps,
                            .root.apps = sm_apps_view(apps),
                            .index = index,
                            .scope = forget,
                            .body = body};
    struct omap_entry row;

    (void)sm_apps_visit_users(&it.root, forget->key, forget->is_prefix, user_forget, &it);
    for (struct omap_place at = omap_first_after(apps->orders.root, former);
         sm_app_row_read(at.item, former.key, &row); at = omap_next(apps->orders.root, at)) {
        app_forget(&it, sm_app_key_rest(row.key, 1), false);
    }
}

uint64_t sm_app_kept_read(struct rk_bytes body, struct rk_bytes *ret_list)
{
    struct rk_reader in = {.rest = body};
    const uint64_t total = rk_read_u64(&in, 0, UINT64_MAX);

    *ret_list = total > 0 ? in.rest : (struct rk_bytes){.size = 0};
    return total;
}

bool sm_app_kept_next(struct rk_bytes *list, struct sm_app_kept *ret)
{
    struct rk_reader in = {.rest = *list};

    ret->app = sm_app_text_read(&in);
    ret->number = rk_read_u64(&in, 1, UINT64_MAX);
    *list = in.rest;
    return !in.has_failed;
}
