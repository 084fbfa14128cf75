#include "statemachine/apps/runs.h"

#include "base/equal.h"
#include "statemachine/apps/rows.h"
#include "statemachine/apps/store.h"

static struct rk_bytes row_key(struct app_key *key, struct rk_bytes name, const struct rk_uuid *id)
{
    (void)sm_app_key_prefix(key, APP_ROW_RUNS, name);
    return sm_app_key_add(key, (struct rk_bytes){.data = id->bytes, .size = RK_UUID_SIZE});
}

static bool row_read(const struct omap_entry *row, struct sm_app_runs *ret)
{
    struct rk_reader in = {.rest = row->value};

    ret->start = (enum sm_app_start)rk_read_u8(&in, 0, SM_APP_STARTED);
    ret->exits_count = rk_read_u64(&in, 0, UINT64_MAX);
    ret->last_exit_wall_ms = rk_read_u64(&in, 0, SM_HEARTBEAT_NUMBER_MAX);
    return rk_read_end(&in) == RK_OK;
}

struct sm_app_runs sm_app_runs_get(const struct sm_root *root, struct rk_bytes name,
                                   const struct rk_uuid *id)
{
    struct sm_app_runs runs = {.start = SM_APP_START_UNKNOWN};
    struct omap_entry row;
    struct app_key key;

    if (sm_app_row_find(root->apps.rows, row_key(&key, name, id), &row)) {
        (void)row_read(&row, &runs); /* validated when it was stored */
    }
    return runs;
}

enum sm_app_start sm_app_start_of(const struct sm_root *root, struct rk_bytes name,
                                  const struct sm_app_version *version)
{
    const enum sm_app_start own = sm_app_runs_get(root, name, &version->id).start;
    struct sm_app_version other = {.number = UINT64_MAX};

    while (own == SM_APP_RELOADED_ONLY && sm_app_version_before(root, name, other.number, &other)) {
        if (sm_app_runs_get(root, name, &other.id).start == SM_APP_STARTED &&
            rk_bytes_equal(other.document, version->document)) {
            return SM_APP_STARTED;
        }
    }
    return own;
}

bool sm_app_runs_row_is_legal(const struct omap_entry *row)
{
    struct rk_bytes id = sm_app_key_rest(row->key, 1);
    const struct rk_bytes name = registry_key_take(&id);
    struct sm_app_runs runs;

    return sm_app_name_is_valid(name) && id.size == RK_UUID_SIZE && row_read(row, &runs);
}

static void orphans_drop(struct sm_apps *apps, struct rk_bytes name)
{
    struct app_key keys[2];
    const struct rk_bytes prefix = sm_app_key_prefix(&keys[0], APP_ROW_RUNS, name);
    struct omap_cut cut = {.key = prefix, .side = OMAP_BEFORE};
    struct sm_app_version version;
    struct omap_entry row;

    while (sm_app_row_read(omap_first_after(apps->rows.root, cut).item, prefix, &row)) {
        const struct rk_uuid id =
            sm_app_id_read(&(struct rk_reader){.rest = sm_app_key_rest(row.key, prefix.size)});
        cut = (struct omap_cut){.key = row_key(&keys[1], name, &id), .side = OMAP_AFTER};
        if (!sm_app_version_find(APPS_ROOT(apps), name, &id, &version)) {
            (void)omap_delete(&apps->rows, cut.key);
        }
    }
}

void sm_apps_put_runs(struct sm_apps *apps, struct rk_bytes name, const struct rk_uuid *id,
                      struct sm_app_runs runs)
{
    struct app_key key;
    const struct omap_entry row = {
        .key = row_key(&key, name, id), .create_index = apps->index, .modify_index = apps->index};

    if (omap_find(apps->rows.root, row.key) == NULL) {
        orphans_drop(apps, name);
    }
    rk_buf_append_byte(&apps->value, (uint8_t)runs.start);
    rk_write_u64(&apps->value, runs.exits_count);
    rk_write_u64(&apps->value, runs.last_exit_wall_ms);
    sm_apps_put_value(apps, row);
}
