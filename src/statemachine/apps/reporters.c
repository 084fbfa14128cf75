#include "statemachine/apps/reporters.h"

#include "base/equal.h"
#include "statemachine/apps/rows.h"

void sm_reporters_begin(struct sm_reporters *walk, const struct sm_root *root,
                        const struct sm_app_definition *definition)
{
    const struct rk_bytes none = {.size = 0};

    *walk = (struct sm_reporters){.root = root, .definition = definition};
    sm_reporters_seek(walk, none, none);
}

void sm_reporters_seek(struct sm_reporters *walk, struct rk_bytes node, struct rk_bytes id)
{
    const struct sm_app_report report = {
        .app = walk->definition->name, .node = node, .service_id = id};
    struct app_key key;
    const struct omap_cut cut = {.key = sm_app_key_of_report(&key, APP_ROW_REPORT, &report),
                                 .side = OMAP_AFTER};

    walk->place = omap_first_after(walk->root->apps.rows, cut);
}

bool sm_reporters_next(struct sm_reporters *walk, struct registry_item *ret)
{
    struct app_key key;
    const struct rk_bytes prefix = sm_app_key_prefix(&key, APP_ROW_REPORT, walk->definition->name);
    struct omap_entry row;

    while (sm_app_row_read(walk->place.item, prefix, &row)) {
        struct rk_bytes id = sm_app_key_rest(row.key, prefix.size);
        const struct rk_bytes node = registry_key_take(&id);
        walk->place = omap_next(walk->root->apps.rows, walk->place);
        /* Loading a state does not verify the service of a report. */
        if (registry_get(&walk->root->registry, REGISTRY_SERVICE, node, id, ret) &&
            rk_bytes_equal(registry_text(&ret->record, REGISTRY_SERVICE_NAME),
                           walk->definition->service)) {
            return true;
        }
    }
    return false;
}
