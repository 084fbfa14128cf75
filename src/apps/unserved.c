#include "apps/unserved.h"

#include <stdlib.h>

#include "apps/json.h"
#include "apps/sources.h"
#include "base/equal.h"
#include "statemachine/apps/rollout.h"

struct comparison {
    const struct app_unserved_query *query;
    struct document *wanted;
    struct document *stable; /* this and the next two may be NULL */
    struct document *candidate;
    struct document *current;
    struct document *earlier; /* the version that is being searched for removed settings */
    struct rk_buf overridden; /* uintptr_t: its values that are overridden, and so not removed */
    struct rk_buf key;
    struct rk_buf texts[2];
    const struct document_node *previous[3]; /* see is_in_order() */
    bool keeps_order;
    bool is_unknown;
};

static const struct document_node *member_of(const struct document_node *node, struct rk_bytes name)
{
    const struct document_member *member =
        node != NULL && node->kind == DOCUMENT_OBJECT ? document_find(node, name) : NULL;

    return member != NULL ? &member->value : NULL;
}

static const struct document_node *value_at(const struct document *document,
                                            const struct schema_path *path)
{
    const struct document_node *node = document != NULL ? document_root(document) : NULL;

    for (uint32_t i = 0; i < path->count; i++) {
        node = member_of(node, path->steps[i].name);
    }
    return node;
}

/* Whether the document has the wanted value at this path, or lacks the setting as wanted. */
static bool agrees(struct comparison *it, const struct document *document,
                   const struct schema_path *path)
{
    const struct document_node *values[] = {value_at(it->wanted, path), value_at(document, path)};

    for (uint32_t i = 0; i < 2; i++) {
        rk_buf_reset(&it->texts[i]);
        if (values[i] != NULL) {
            app_json_node(&it->texts[i], values[i]);
        }
    }
    return rk_bytes_equal(rk_buf_bytes(&it->texts[0]), rk_buf_bytes(&it->texts[1]));
}

/* Leaves the setting's key in it->key. */
static bool is_selected(struct comparison *it, const struct sm_app_layer *layer,
                        const struct sources_setting *setting)
{
    struct sources_keys keys = setting->keys;
    struct rk_bytes end = {.size = 0};

    rk_buf_reset(&it->key);
    while (layer != NULL && sources_next_key(&keys, layer, &end)) {
        rk_buf_append(&it->key, layer->name.data, layer->name.size);
        rk_buf_append(&it->key, end.data, end.size);
        if (it->query->selects(it->query->context, rk_buf_bytes(&it->key))) {
            return true;
        }
        rk_buf_reset(&it->key);
    }
    sources_append_key_of(&it->key, layer, setting);
    return end.size == 0 && it->query->selects(it->query->context, rk_buf_bytes(&it->key));
}

static bool overrides_selected(struct comparison *it, const struct sources_setting *setting)
{
    struct rk_bytes rest = setting->overrides;
    const struct sm_app_layer *layer = NULL;
    struct rk_bytes value;

    while (sources_next_override(&rest, &it->query->wanted->layers, &layer, &value)) {
        if (is_selected(it, layer, setting)) {
            return true;
        }
    }
    return false;
}

/* The candidate matters even if the stable version agrees, because its instances run another value. */
static void setting_compare(struct comparison *it, const struct schema_path *path)
{
    const bool is_in_candidate = it->candidate != NULL && agrees(it, it->candidate, path);
    enum app_unserved_state state = APP_UNSERVED_HELD;

    if (agrees(it, it->stable, path) && (it->candidate == NULL || is_in_candidate)) {
        return;
    }
    if (is_in_candidate) {
        state = APP_UNSERVED_CANDIDATE;
    } else if (it->current != NULL && !agrees(it, it->current, path)) {
        state = APP_UNSERVED_OVERWRITTEN;
    }
    it->query->visit(it->query->context, rk_buf_bytes(&it->key), state);
}

/* Whether the setting follows the one that was checked before it in this document, which is on one line. */
static bool is_in_order(const struct document *document, const struct schema_path *path,
                        const struct document_node **previous)
{
    const struct document_node *value = value_at(document, path);
    const bool follows = value == NULL || *previous == NULL || (*previous)->column < value->column;

    *previous = value != NULL ? value : *previous;
    return follows;
}

/* A change may consist only of a new order. */
static void order_compare(struct comparison *it, const struct schema_path *path)
{
    const bool is_in_stable = is_in_order(it->stable, path, &it->previous[0]);
    const bool is_in_candidate = is_in_order(it->candidate, path, &it->previous[1]);
    const bool is_in_keys = is_in_order(it->current, path, &it->previous[2]);

    if (!is_in_stable || !is_in_candidate) {
        it->query->visit(it->query->context, rk_buf_bytes(&it->key),
                         it->candidate != NULL && is_in_candidate ? APP_UNSERVED_CANDIDATE
                         : is_in_keys                             ? APP_UNSERVED_HELD
                                                                  : APP_UNSERVED_OVERWRITTEN);
    }
}

static bool wanted_compare(void *context, const struct sources_setting *setting)
{
    struct comparison *it = context;
    const struct sm_app_layer *first = it->query->wanted->layers.items;

    if (is_selected(it, setting->layer, setting)) {
        setting_compare(it, setting->path);
        /* An override leaves a setting in its place. */
        if (it->keeps_order && setting->value != NULL && setting->overrides.size == 0) {
            order_compare(it, setting->path);
        }
    } else if (setting->layer != NULL &&
               (it->query->newer_layers >> (setting->layer - first) & 1)) {
        it->is_unknown |= overrides_selected(it, setting); /* perhaps only since the index */
    }
    return true;
}

/* -- removals: the settings that a selected key supplied to an earlier version, and no longer had at the index -- */

static bool overridden_add(void *context, const struct sources_setting *setting)
{
    struct comparison *it = context;
    const uintptr_t address = (uintptr_t)value_at(it->earlier, setting->path);

    if (address != 0 && overrides_selected(it, setting)) {
        rk_buf_append(&it->overridden, &address, sizeof(address));
    }
    return true;
}

static int address_compare(const void *left, const void *right)
{
    const uintptr_t a = *(const uintptr_t *)left;
    const uintptr_t b = *(const uintptr_t *)right;

    return (a > b) - (a < b);
}

static bool earlier_compare(void *context, const struct sources_setting *setting)
{
    struct comparison *it = context;
    const struct document_node *node = document_root(it->earlier);

    for (uint32_t i = 0; it->overridden.size > 0 && i < setting->path->count; i++) {
        node = member_of(node, setting->path->steps[i].name);
        const uintptr_t address = (uintptr_t)node;
        if (bsearch(&address, it->overridden.data, it->overridden.size / sizeof(address),
                    sizeof(address), address_compare) != NULL) {
            return true;
        }
    }
    if (is_selected(it, setting->layer, setting)) {
        setting_compare(it, setting->path);
    }
    return true;
}

static void removals_compare(struct comparison *it, const struct sm_app_version *earlier)
{
    const struct sm_app_version *wanted = it->query->wanted;

    it->earlier = app_json_parse(earlier->document);
    if (it->earlier == NULL) {
        it->is_unknown = true;
        return;
    }
    rk_buf_reset(&it->overridden);
    sources_visit(document_root(it->wanted), wanted->sources, &wanted->layers, overridden_add, it);
    if (it->overridden.size > 0) {
        qsort(it->overridden.data, it->overridden.size / sizeof(uintptr_t), sizeof(uintptr_t),
              address_compare);
    }
    sources_visit(document_root(it->earlier), earlier->sources, &earlier->layers, earlier_compare,
                  it);
    document_free(it->earlier);
}

/* Searches the last two versions that can have been stable at the index, because the instances may still have been switching
 * between them. Also searches an older version that is in use, or the stable one if no older one is kept. */
static void earlier_versions_compare(struct comparison *it, const struct sm_root *root,
                                     const struct sm_app *app)
{
    const struct rk_bytes name = app->definition.name;
    struct sm_app_version version = {.number = UINT64_MAX};
    uint32_t promoted_count = 0;

    while (sm_app_version_before(root, name, version.number, &version)) {
        if (version.index <= it->query->index &&
            ((version.standing == SM_APP_PROMOTED && ++promoted_count <= 2) ||
             version.number == app->stable_number || version.number == app->unpromoted_number)) {
            removals_compare(it, &version);
        }
    }
    if (promoted_count == 0 && sm_app_version_get(root, name, app->stable_number, &version)) {
        removals_compare(it, &version);
    }
}

static struct document *version_parse(const struct sm_root *root, const struct sm_app *app,
                                      uint64_t number)
{
    struct sm_app_version version;

    return sm_app_version_get(root, app->definition.name, number, &version)
               ? app_json_parse(version.document)
               : NULL;
}

bool app_unserved_visit(const struct sm_root *root, const struct sm_app *app,
                        const struct app_unserved_query *query)
{
    const struct sm_rollout rollout = sm_rollout_get(root, app->definition.name);
    const struct sm_app_version *wanted = query->wanted;
    struct comparison it = {.query = query,
                            .wanted = app_json_parse(wanted->document),
                            .keeps_order =
                                app->definition.keeps_order || app->definition.is_spring};

    if (it.wanted == NULL) {
        return false;
    }
    it.stable = version_parse(root, app, app->stable_number);
    it.candidate = sm_rollout_is_active(&rollout) ? version_parse(root, app, rollout.number) : NULL;
    it.current = query->current.size > 0 ? app_json_parse(query->current) : NULL;
    /* The documents bound these buffers. */
    rk_buf_init(&it.overridden, SIZE_MAX);
    rk_buf_init(&it.key, SIZE_MAX);
    rk_buf_init(&it.texts[0], SIZE_MAX);
    rk_buf_init(&it.texts[1], SIZE_MAX);
    sources_visit(document_root(it.wanted), wanted->sources, &wanted->layers, wanted_compare, &it);
    earlier_versions_compare(&it, root, app);
    rk_buf_done(&it.overridden);
    rk_buf_done(&it.key);
    rk_buf_done(&it.texts[0]);
    rk_buf_done(&it.texts[1]);
    document_free(it.wanted);
    document_free(it.stable);
    document_free(it.candidate);
    document_free(it.current);
    return !it.is_unknown;
}
