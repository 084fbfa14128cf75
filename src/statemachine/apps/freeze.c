#include "statemachine/apps/freeze.h"

#include "statemachine/apps/edit.h"
#include "statemachine/levels.h"

bool sm_freeze_prefix_is_valid(struct rk_bytes prefix)
{
    uint8_t name[SM_APP_NAME_SIZE_MAX];

    if (prefix.size >= sizeof(name)) {
        return sm_app_name_is_valid(prefix);
    }
    rk_bytes_copy(name, prefix);
    name[prefix.size] = 'a';
    return sm_app_name_is_valid((struct rk_bytes){.data = name, .size = prefix.size + 1});
}

/* -- freezes -- */

bool sm_freeze_read(const struct omap_entry *row, struct sm_freeze *ret)
{
    struct rk_reader in = {.rest = row->value};

    *ret = (struct sm_freeze){.prefix = sm_app_key_rest(row->key, 1), .ends_ms = row->lock_index};
    ret->duration_ms = rk_read_u64(&in, 0, SM_FREEZE_DURATION_MS_MAX);
    ret->cause = sm_app_cause_read(&in);
    ret->cause.index = row->modify_index;
    return rk_read_end(&in) == RK_OK;
}

bool sm_freeze_next(const struct sm_root *root, struct sm_freeze *freeze)
{
    struct app_key key;
    const struct omap_cut cut = {.key = sm_app_key(&key, APP_ROW_FREEZE, freeze->prefix),
                                 .side = freeze->cause.index > 0 ? OMAP_AFTER : OMAP_BEFORE};
    struct omap_entry row;

    return sm_app_row_read(omap_first_after(root->apps.rows, cut).item,
                           (struct rk_bytes){.data = key.bytes, .size = 1}, &row) &&
           sm_freeze_read(&row, freeze);
}

bool sm_freeze_of(const struct sm_root *root, struct rk_bytes name, struct sm_freeze *ret)
{
    struct sm_freeze newest = {.cause.index = 0};
    struct sm_freeze it = {.cause.index = 0};

    while (sm_freeze_next(root, &it)) {
        if (rk_bytes_has_prefix(name, it.prefix) && it.cause.index > newest.cause.index) {
            newest = it;
        }
    }
    if (ret != NULL) {
        *ret = newest;
    }
    return newest.cause.index > 0;
}

uint64_t sm_freezes_count(const struct sm_root *root)
{
    return sm_app_rows_total(root->apps.rows, APP_ROW_FREEZE).count;
}

raft_index sm_freezes_index(const struct sm_root *root)
{
    return sm_app_rows_total(root->apps.rows, APP_ROW_FREEZES_CHANGED).index_max;
}

/* Stores the row with the contents of apps->value, as a part of the current entry. */
static void row_put(struct sm_apps *apps, uint8_t letter, struct rk_bytes name, uint64_t ends_ms)
{
    struct app_key key;

    sm_apps_put_value(apps, (struct omap_entry){.key = sm_app_key(&key, letter, name),
                                                .create_index = apps->index,
                                                .modify_index = apps->index,
                                                .lock_index = ends_ms});
}

static bool is_limited(struct rk_bytes prefix, uint32_t feature_level)
{
    return prefix.size > 0 || !sm_rules_at(feature_level).has_lasting_freezes;
}

static uint64_t limited_count(const struct sm_root *root, uint32_t feature_level)
{
    struct sm_freeze first = {.cause.index = 0};

    return sm_freezes_count(root) -
           (sm_freeze_next(root, &first) && !is_limited(first.prefix, feature_level));
}

/* Whether the stored freeze ends later than one that the current entry sets. */
static bool outlasts(struct sm_apps *apps, const struct omap_entry *row, uint64_t duration_ms)
{
    struct rk_reader cause = {.rest = sm_apps_entry_cause(apps)};
    struct sm_freeze old;

    if (duration_ms == 0 || !sm_freeze_read(row, &old)) {
        return false;
    }
    if (old.ends_ms > 0) {
        return old.ends_ms > apps->time_ms + duration_ms;
    }
    return old.duration_ms == 0 ||
           old.cause.wall_ms + old.duration_ms > sm_app_cause_read(&cause).wall_ms + duration_ms;
}

enum sm_reason sm_apps_freeze(struct sm_apps *apps, const struct sm_command_app_freeze *freeze,
                              uint32_t feature_level)
{
    struct omap_entry old;
    struct app_key key;
    const struct rk_bytes row = sm_app_key(&key, APP_ROW_FREEZE, freeze->prefix);
    const bool exists = sm_app_row_find(apps->rows.root, row, &old);

    if (freeze->is_lifted) {
        if (!exists || (freeze->index != 0 && freeze->index != old.modify_index)) {
            return SM_KEY_MISSING;
        }
        (void)omap_delete(&apps->rows, row);
    } else if (freeze->index != 0 && (!exists || freeze->index != old.modify_index)) {
        return SM_STALE_INDEX;
    } else if (exists && freeze->index == 0 && sm_rules_at(feature_level).has_lasting_freezes &&
               outlasts(apps, &old, freeze->duration_ms)) {
        return SM_KEY_EXISTS;
    } else if (!exists && is_limited(freeze->prefix, feature_level) &&
               limited_count(APPS_ROOT(apps), feature_level) >= SM_FREEZES_MAX) {
        return SM_TOO_MANY_SERVICES;
    } else {
        const struct rk_bytes cause = sm_apps_entry_cause(apps);
        rk_write_u64(&apps->value, freeze->duration_ms);
        rk_buf_append(&apps->value, cause.data, cause.size);
        row_put(apps, APP_ROW_FREEZE, freeze->prefix,
                freeze->duration_ms > 0 ? apps->time_ms + freeze->duration_ms : 0);
    }
    row_put(apps, APP_ROW_FREEZES_CHANGED, (struct rk_bytes){.size = 0}, 0);
    return SM_DONE;
}

void sm_apps_keep_freezes(struct sm_apps *apps, const struct sm_root *before,
                          uint32_t feature_level)
{
    struct sm_freeze it = {.cause.index = 0};
    struct app_key key;

    while (sm_freeze_next(before, &it)) {
        rk_write_u64(&apps->value, it.duration_ms);
        sm_app_cause_write(&apps->value, it.cause.wall_ms, &it.cause.author);
        row_put(apps, APP_ROW_FREEZE, it.prefix, it.ends_ms);
        row_put(apps, APP_ROW_FREEZES_CHANGED, (struct rk_bytes){.size = 0}, 0);
    }
    it = (struct sm_freeze){.cause.index = 0};
    while (limited_count(APPS_ROOT(apps), feature_level) > SM_FREEZES_MAX &&
           sm_freeze_next(APPS_ROOT(apps), &it)) {
        const struct rk_bytes row = sm_app_key(&key, APP_ROW_FREEZE, it.prefix);
        if (is_limited(it.prefix, feature_level) && omap_find(before->apps.rows, row) == NULL) {
            (void)omap_delete(&apps->rows, row);
        }
    }
}

/* -- passes -- */

struct pass {
    uint64_t number; /* of a version, which need not exist yet; 0: none */
    raft_index index;
};

static struct pass pass_get(const struct sm_root *root, struct rk_bytes name,
                            const struct sm_freeze *freeze)
{
    struct omap_entry row;
    struct app_key key;

    if (!sm_app_row_find(root->apps.rows, sm_app_key(&key, APP_ROW_PASS, name), &row) ||
        row.modify_index <= freeze->cause.index) {
        return (struct pass){.number = 0};
    }
    return (struct pass){rk_read_u64(&(struct rk_reader){.rest = row.value}, 0, UINT64_MAX),
                         row.modify_index};
}

void sm_edit_give_pass(const struct sm_edit *edit, uint64_t number)
{
    if (sm_freeze_of(APPS_ROOT(edit->apps), edit->name, NULL)) {
        rk_write_u64(&edit->apps->value, number);
        row_put(edit->apps, APP_ROW_PASS, edit->name, 0);
    }
}

bool sm_app_is_frozen(const struct sm_root *root, const struct sm_app *app)
{
    const struct rk_bytes name = app->definition.name;
    struct sm_freeze freeze;

    if (!sm_freeze_of(root, name, &freeze)) {
        return false;
    }
    const struct sm_rollout rollout = sm_rollout_get(root, name);
    const struct pass pass = pass_get(root, name, &freeze);
    return pass.number == 0 ||
           pass.number != (sm_rollout_is_active(&rollout) ? rollout.number : app->stable_number);
}

bool sm_app_admits_version(const struct sm_root *root, const struct sm_app *app,
                           raft_index cause_index)
{
    const struct rk_bytes name = app->definition.name;
    struct sm_freeze freeze;

    if (app->stable_number == 0 || !sm_freeze_of(root, name, &freeze)) {
        return true;
    }
    const struct pass pass = pass_get(root, name, &freeze);
    return pass.number > sm_app_status_get(root->apps.rows, name).last_number &&
           cause_index <= pass.index;
}
