#include "cli/migrate/migration.h"

#include "cli/migrate/inventory_fetch.h"
#include "cli/migrate/key_listing.h"
#include "cli/migrate/key_sync.h"
#include "cli/migrate/object_sync.h"
#include "cli/migrate/preflight.h"
#include "cli/migrate/selection.h"

void migration_init(struct migration *migration, const struct cli *cli)
{
    *migration = (struct migration){.report = {.cli = cli}};
    endpoint_init(&migration->source, true, &migration->report);
    endpoint_init(&migration->target, false, &migration->report);
    migration->target.nodes = cli->nodes;
    migration->target.credentials = cli->credentials;
    key_spool_init(&migration->keys, &migration->report);
    key_spool_init(&migration->baseline_keys, &migration->report);
    inventory_init(&migration->objects);
    inventory_init(&migration->baseline_objects);
}

void migration_done(struct migration *migration)
{
    inventory_done(&migration->baseline_objects);
    inventory_done(&migration->objects);
    key_spool_done(&migration->baseline_keys);
    key_spool_done(&migration->keys);
    endpoint_done(&migration->target);
    endpoint_done(&migration->source);
}

bool migration_read(struct migration *migration, bool is_full)
{
    struct endpoint *source = &migration->source;

    inventory_done(&migration->objects);
    inventory_init(&migration->objects);
    /* The second check of the token catches a change of its rights during the reads. */
    if (!preflight_check_source_token(source) ||
        (is_full && !inventory_fetch_source(source, &migration->objects)) ||
        !key_listing_fetch(source, is_full, &migration->keys, &migration->objects) ||
        !preflight_check_source_token(source)) {
        return false;
    }
    if (migration->keys.index < migration->baseline_keys.index) {
        migration->has_source_regressed = true;
        return report_error(&migration->report,
                            "the source's index went back from %llu to %llu, so the source was "
                            "replaced or has lost data",
                            (unsigned long long)migration->baseline_keys.index,
                            (unsigned long long)migration->keys.index);
    }
    return true;
}

static bool objects_apply(struct migration *migration)
{
    json_t *datacenters = endpoint_get(&migration->target, "/v1/catalog/datacenters", "");
    const char *datacenter = json_string_value(json_array_get(datacenters, 0));
    struct inventory wanted;

    if (datacenters == NULL) {
        return false;
    }
    inventory_init(&wanted);
    selection_make(&migration->report, &migration->objects, datacenter != NULL ? datacenter : "",
                   &wanted);
    json_decref(datacenters);
    if (!object_sync_run(
            &(struct object_sync){.target = &migration->target,
                                  .source = &migration->objects,
                                  .wanted = &wanted,
                                  .baseline = &migration->baseline_objects,
                                  .want_overwrite = migration->want_overwrite,
                                  .needs_anonymous_token = migration->needs_anonymous_token})) {
        inventory_done(&wanted);
        return false;
    }
    inventory_done(&migration->baseline_objects);
    migration->baseline_objects = wanted;
    return true;
}

bool migration_apply(struct migration *migration, bool is_full)
{
    if ((is_full && !objects_apply(migration)) ||
        !key_sync_run(&(struct key_sync){.target = &migration->target,
                                         .source = &migration->keys,
                                         .baseline = &migration->baseline_keys,
                                         .want_overwrite = migration->want_overwrite,
                                         .want_changes_only = !is_full})) {
        return false;
    }
    key_spool_done(&migration->baseline_keys);
    migration->baseline_keys = migration->keys;
    key_spool_init(&migration->keys, &migration->report);
    return true;
}
