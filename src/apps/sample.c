#include "apps/sample.h"

#include "apps/merger.h"

enum {
    LOOKUP_STEPS = 40,
    PUNCTUATION_SIZE = 6, /* of a member whose value is a string */
    /* The margin is for nesting and escapes in keys that the leader has not merged yet. */
    SAFE_SIZE = SM_APP_DOCUMENT_SIZE_MAX / 4 * 3,
};

/* Whether a stored key may be above or below `key`, as "db" is above "db/user". No other key can conflict with it. */
static bool may_have_relatives(struct app_trial *trial, struct rk_bytes folder, struct rk_bytes key)
{
    struct sm_kv_entry entry;
    struct rk_buf below;

    for (uint32_t size = folder.size; size < key.size; size++) {
        if (key.data[size] == '/' &&
            (!schema_budget_spend(&trial->budget, LOOKUP_STEPS) ||
             sm_kv_get(trial->root, (struct rk_bytes){.data = key.data, .size = size}, &entry))) {
            return true;
        }
    }
    rk_buf_init(&below, SIZE_MAX);
    rk_buf_append(&below, key.data, key.size);
    rk_buf_append_byte(&below, '/');
    const bool has_children = sm_kv_count(trial->root, rk_buf_bytes(&below)) > 0;
    rk_buf_done(&below);
    return has_children || !schema_budget_spend(&trial->budget, LOOKUP_STEPS);
}

/* Estimates the size in JSON of the folders that the sample cuts short. Returns 0 if there are none, or if one of their
 * keys may conflict with a change. */
static uint64_t large_folders_size(struct app_trial *trial, const struct app_changes *changes,
                                   const struct sm_app_layers *layers)
{
    uint64_t size = 0;

    for (uint32_t i = 0; i < layers->count; i++) {
        const struct rk_bytes name = layers->items[i].name;
        const struct app_change *change = NULL;
        if (!app_layer_is_folder(&layers->items[i])) {
            continue;
        }
        const struct omap_total total = omap_prefix_total(trial->root->kv, name);
        if (total.count <= APP_SAMPLE_KEYS) {
            continue;
        }
        while ((change = app_changes_next(changes, name, change)) != NULL) {
            if (may_have_relatives(trial, name, change->key)) {
                return 0;
            }
        }
        size += total.size - total.count * (omap_size_of(name.size, 0) - PUNCTUATION_SIZE);
    }
    return size;
}

bool app_sample_merges(struct app_trial *trial, const struct app_changes *changes,
                       const struct sm_app *app)
{
    const struct sm_app_definition *definition = &app->definition;
    struct sm_app_version latest = {.number = 0};
    struct app_merge merge;

    /* With a schema or Spring's rules, any key can decide whether another is valid. */
    if (definition->schema.size > 0 || definition->is_spring) {
        return false;
    }
    const uint64_t folders_size = large_folders_size(trial, changes, &definition->layers);
    if (folders_size == 0 || folders_size > SAFE_SIZE) {
        return false;
    }
    (void)sm_app_version_before(trial->root, definition->name, UINT64_MAX, &latest);
    struct app_trial sample = {.root = trial->root,
                               .changes = changes,
                               .budget = trial->budget,
                               .folder_keys_max = APP_SAMPLE_KEYS};
    app_merge_try(&sample, definition, &merge);
    const bool merges = merge.fault == SM_APP_OK &&
                        merge.document.size + folders_size <= SAFE_SIZE &&
                        merge.document.size + latest.document.size <= SAFE_SIZE;
    app_merge_done(&merge);
    trial->budget = sample.budget;
    return merges;
}
