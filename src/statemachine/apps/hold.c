/* hold.c -- stores the leader's record of held settings, and asks for a merge when the record is outdated. */
#include "statemachine/apps/edit.h"

struct sm_app_hold sm_app_hold_get(const struct omap_node *rows, struct rk_bytes name)
{
    struct sm_app_hold hold = {.due_index = 0};
    struct omap_entry row;
    struct app_key key;

    if (sm_app_row_find(rows, sm_app_key(&key, APP_ROW_HOLD, name), &row)) {
        hold = sm_app_hold_read(&(struct rk_reader){.rest = row.value});
        hold.due_index = row.lock_index;
    }
    return hold;
}

void sm_apps_put_hold(struct sm_apps *apps, struct rk_bytes name, const struct sm_app_hold *hold)
{
    struct app_key key;
    const struct omap_entry row = {.key = sm_app_key(&key, APP_ROW_HOLD, name),
                                   .create_index = apps->index,
                                   .modify_index = apps->index,
                                   .lock_index = hold->due_index};

    if (sm_app_hold_is_empty(hold)) {
        (void)omap_delete(&apps->rows, row.key);
    } else {
        sm_app_hold_write(&apps->value, hold);
        sm_apps_put_value(apps, row);
    }
}

void sm_edit_request_merge(struct sm_edit *edit, struct sm_app_hold hold)
{
    hold.is_deferred = false;
    hold.due_index = edit->apps->index;
    sm_apps_put_hold(edit->apps, edit->name, &hold);
    edit->status.fence_index = edit->apps->index;
    edit->wakes_readers = true;
}

static bool defers_changes(const struct sm_edit *edit)
{
    const struct sm_root *root = APPS_ROOT(edit->apps);

    return sm_rollout_defers_changes(&edit->rollout) ||
           !sm_app_admits_version(root, &edit->app, sm_app_cause(root, &edit->app).index);
}

void sm_edit_review_hold(struct sm_edit *edit)
{
    const struct sm_app_hold hold = sm_app_hold_get(edit->apps->rows.root, edit->name);

    if (edit->has_verdict && edit->apps->has_guarantees) {
        edit->status.fence_index = edit->apps->index; /* a merge in flight would undo the verdict */
    }
    if ((edit->has_verdict && !sm_app_hold_is_empty(&hold)) ||
        (hold.is_deferred && !defers_changes(edit))) {
        sm_edit_request_merge(edit, hold);
    }
}
