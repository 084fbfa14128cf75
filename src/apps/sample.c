/* sample.c -- merges the changes with only the first keys of each large folder.
 *
 * The keys that are left out can matter in three ways. They can conflict with a changed key or be merged with it, if one is above the
 * other. They count towards the limits on size. And a schema can relate them to the change. The sample is trusted only if all
 * three are ruled out. */
#include "apps/sample.h"

#include "apps/folder_bound.h"
#include "apps/merger.h"
#include "base/equal.h"
#include "schema/addition.h"
#include "schema/cache.h"

enum {
    LOOKUP_STEPS = 40,
    OMITTED_KEY_STEPS = 100, /* a whole merge spends more on each key */
};

struct sample {
    const struct sm_root *root;
    const struct app_changes *changes;
    const struct sm_app_definition *definition;
    struct rk_bytes folders[SM_APP_LAYERS_MAX]; /* the large ones */
    uint32_t folders_count;
    uint64_t omitted_count;
    uint64_t stored_size;        /* of the names and values in those folders */
    struct schema_budget budget; /* for everything except merging and parsing the sample */
    struct rk_buf key;           /* scratch space */
};

/* Whether the changes only store settings in the layer. Anything else can remove settings, or uncover those of lower layers. */
static bool only_adds(const struct app_changes *changes, struct rk_bytes layer)
{
    const struct app_change *change = NULL;

    if (!sm_app_layer_is_folder(layer)) {
        return app_changes_find(changes, layer) == NULL;
    }
    while ((change = app_changes_next(changes, layer, change)) != NULL) {
        if (change->is_deletion || sm_app_layer_is_folder(change->key)) {
            return false;
        }
    }
    return changes->prefixes.size == 0;
}

/* Returns false if the kind of the changes rules out a sample. Without a schema, that is only so if a file could come to override
 * a key that is left out, because it is a fault to do that without a value. */
static bool folders_find(struct sample *it)
{
    const struct sm_app_layers *layers = &it->definition->layers;
    bool may_uncover = false;

    for (uint32_t i = 0; i < layers->count; i++) {
        const struct rk_bytes name = layers->items[i].name;
        if (!only_adds(it->changes, name)) {
            if (it->definition->schema.size > 0) {
                return false;
            }
            may_uncover |= it->folders_count > 0;
        }
        if (!sm_app_layer_is_folder(name)) {
            if (may_uncover) {
                return false;
            }
            continue;
        }
        const struct omap_total total = omap_prefix_total(it->root->kv, name);
        if (total.count > APP_SAMPLE_KEYS) {
            it->folders[it->folders_count++] = name;
            it->omitted_count += total.count - APP_SAMPLE_KEYS;
            it->stored_size += total.size - total.count * omap_size_of(name.size, 0);
        }
    }
    return true;
}

/* ---- related keys ---- */

/* The result is valid until the next call. */
static struct rk_bytes key_of(struct sample *it, struct rk_bytes folder, struct rk_bytes name,
                              const char *suffix)
{
    rk_buf_reset(&it->key);
    rk_buf_append(&it->key, folder.data, folder.size);
    rk_buf_append(&it->key, name.data, name.size);
    rk_buf_append_text(&it->key, suffix);
    return rk_buf_bytes(&it->key);
}

static struct rk_bytes name_in(struct rk_bytes folder, struct rk_bytes key)
{
    return (struct rk_bytes){.data = key.data + folder.size, .size = key.size - folder.size};
}

/* This and the next function also return true if the budget is exhausted. */
static bool has_key_above(struct sample *it, struct rk_bytes folder, struct rk_bytes name)
{
    struct sm_kv_entry entry;

    for (struct rk_bytes above = {.data = name.data}; above.size < name.size; above.size++) {
        if (name.data[above.size] == '/' &&
            (!schema_budget_spend(&it->budget, LOOKUP_STEPS) ||
             sm_kv_get(it->root, key_of(it, folder, above, ""), &entry))) {
            return true;
        }
    }
    return false;
}

/* An empty key that ends with a slash only marks a folder, and creates no object. */
static bool has_key_below(struct sample *it, struct rk_bytes folder, struct rk_bytes name)
{
    struct sm_kv_cursor cursor;
    struct sm_kv_entry entry;

    sm_kv_cursor_init(&cursor, it->root, key_of(it, folder, name, "/"));
    while (schema_budget_spend(&it->budget, LOOKUP_STEPS)) {
        if (!sm_kv_cursor_next(&cursor, &entry)) {
            return false;
        }
        if (!sm_app_layer_is_folder(entry.key)) {
            break;
        }
    }
    return true;
}

/* No other key can conflict with a change than one above or below it, as "db" is above "db/user". */
static bool may_conflict(struct sample *it)
{
    for (uint32_t i = 0; i < it->folders_count; i++) {
        const struct rk_bytes folder = it->folders[i];
        const struct app_change *change = NULL;
        while ((change = app_changes_next(it->changes, folder, change)) != NULL) {
            const struct rk_bytes name = name_in(folder, change->key);
            if (has_key_above(it, folder, name) || has_key_below(it, folder, name)) {
                return true;
            }
        }
    }
    return false;
}

/* ---- limits ---- */

static bool fits(struct sample *it, const struct app_merge *merge, bool is_tight)
{
    struct app_folder_bound sum = {.document_size = merge->document.size,
                                   .paths_size = merge->paths_size};

    for (uint32_t i = 0; i < it->folders_count; i++) {
        app_folder_bound_add(it->root, it->folders[i], is_tight, &it->budget, &sum);
    }
    sum.paths_size += it->definition->schema.size > 0 ? sum.converted_paths_size : 0;
    return sum.document_size <= SM_APP_DOCUMENT_SIZE_MAX && sum.paths_size <= APP_PATHS_SIZE_MAX;
}

/* ---- the schema ---- */

/* Fills *path with the outermost setting that the key adds to its folder or replaces, and returns that setting's name. The key
 * has been merged, so its depth is legal. */
static struct rk_bytes path_find(struct sample *it, struct rk_bytes folder, struct rk_bytes name,
                                 struct schema_path *path)
{
    uint32_t start = 0;

    path->count = 0;
    for (uint32_t end = 0;; end++) {
        if (end < name.size && name.data[end] != '/') {
            continue;
        }
        const struct rk_bytes outer = {.data = name.data, .size = end};
        path->steps[path->count++] = (struct schema_step){.name = {name.data + start, end - start}};
        if (end == name.size || !has_key_below(it, folder, outer)) {
            return outer;
        }
        start = end + 1;
    }
}

/* A key of the same name in another large folder is harmless. It either loses against the change, or hides it. */
static bool change_is_valid(struct sample *it, const struct schema *schema,
                            const struct document *document, struct rk_bytes folder,
                            struct rk_bytes key)
{
    const struct rk_bytes name = name_in(folder, key);
    struct schema_path path;
    const struct rk_bytes setting = path_find(it, folder, name, &path);
    const struct schema_addition addition = {&path, document_root(document), it->omitted_count};

    for (uint32_t i = 0; i < it->folders_count; i++) {
        if (!rk_bytes_equal(it->folders[i], folder) &&
            (has_key_above(it, it->folders[i], name) ||
             has_key_below(it, it->folders[i], setting))) {
            return false;
        }
    }
    return schema_addition_is_safe(schema, &addition, &it->budget);
}

static bool changes_are_valid(struct sample *it, const struct app_merge *merge,
                              struct schema_budget *budget)
{
    const struct sm_app_layers *layers = &it->definition->layers;
    const struct schema *schema =
        schema_cache_find(schema_cache_begin(), 0, it->definition->schema);
    struct schema_violation violation;
    struct document *document = NULL;
    bool are_valid = schema != NULL && document_parse(rk_buf_bytes(&merge->document), DOCUMENT_JSON,
                                                      budget, &document, &violation) == RK_OK;

    for (uint32_t i = 0; are_valid && i < layers->count; i++) {
        const struct rk_bytes name = layers->items[i].name;
        const struct app_change *change = NULL;
        while (are_valid && sm_app_layer_is_folder(name) &&
               (change = app_changes_next(it->changes, name, change)) != NULL) {
            are_valid = change_is_valid(it, schema, document, name, change->key);
        }
    }
    document_free(document);
    return are_valid;
}

/* ---- the verdict ---- */

/* A sample that decides nothing is free, so that the whole merge that follows still has all of the budget. It costs no more than
 * that merge, which is charged. */
static bool sample_merges(struct sample *it, struct app_trial *trial)
{
    const int64_t steps = (int64_t)(it->omitted_count * OMITTED_KEY_STEPS + it->stored_size / 2);
    struct app_trial part = {.root = it->root,
                             .changes = it->changes,
                             .budget = trial->budget,
                             .folder_keys_max = APP_SAMPLE_KEYS,
                             .skips_validation = true};
    struct app_merge merge;

    it->budget.steps = steps;
    if (may_conflict(it)) {
        return false;
    }
    app_merge_try(&part, it->definition, &merge);
    trial->compile_steps += part.compile_steps;
    const bool merges =
        merge.fault == SM_APP_OK && (fits(it, &merge, false) || fits(it, &merge, true)) &&
        (it->definition->schema.size == 0 || changes_are_valid(it, &merge, &part.budget)) &&
        schema_budget_spend(&part.budget, (uint64_t)(steps - it->budget.steps));
    app_merge_done(&merge);
    if (merges) {
        trial->budget = part.budget;
    }
    return merges;
}

bool app_sample_merges(struct app_trial *trial, const struct app_changes *changes,
                       const struct sm_app_definition *definition)
{
    struct sample it = {.root = trial->root, .changes = changes, .definition = definition};

    /* With Spring's rules, any key can decide whether another is valid. */
    if (definition->is_spring || !folders_find(&it) || it.folders_count == 0 ||
        it.stored_size > SM_APP_DOCUMENT_SIZE_MAX) {
        return false;
    }
    rk_buf_init(&it.key, SIZE_MAX);
    const bool merges = sample_merges(&it, trial);
    rk_buf_done(&it.key);
    return merges;
}
