#include "api/apps/app_rewind.h"

#include "statemachine/versions/versions.h"

bool app_rewind_layer(const struct sm_root *root, struct rk_bytes layer, raft_index index,
                      struct app_changes *changes, uint32_t *keys_count)
{
    const struct sm_versions_scope scope = {layer, sm_app_layer_is_folder(layer)};
    struct sm_versions_cursor cursor;
    struct sm_versions_point oldest;
    struct sm_kv_entry entry;

    if (sm_versions_check(root, scope, index, &oldest) != SM_VERSIONS_AVAILABLE ||
        sm_versions_erased_since(root, scope, index, &oldest)) {
        return false;
    }
    app_changes_add(changes, (struct app_change){
                                 .key = layer, .is_deletion = true, .is_prefix = scope.is_prefix});
    if (!scope.is_prefix) {
        if (sm_versions_get(root, layer, index, &entry)) {
            app_changes_add(changes, (struct app_change){.key = layer, .value = entry.value});
        }
        return true;
    }
    sm_versions_cursor_init(&cursor, root, layer, index);
    while (++*keys_count < APP_REWIND_KEYS_MAX) {
        const enum sm_versions_step step = sm_versions_cursor_next(&cursor, &entry);
        if (step == SM_VERSIONS_END) {
            return true;
        }
        if (step == SM_VERSIONS_FOUND) {
            app_changes_add(changes, (struct app_change){.key = entry.key, .value = entry.value});
        }
    }
    return false;
}
