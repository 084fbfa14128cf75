#include "statemachine/versions/erased.h"

#include "statemachine/levels.h"
#include "statemachine/versions/rows.h"

/* These affect the replicated state and must not change. */
enum {
    MARKS_MAX = 1024,
    MARKS_SHARE_DIVISOR = 16, /* marks may use 1/16 of the history's size limit */
};

struct erasure {
    struct rk_bytes row_key;
    struct sm_versions_scope scope;
    struct gap_mark mark;
};

/* The name of a single key ends with a NUL. One erasure thus includes another exactly if its row key is a prefix of
 * the other's. */
static struct rk_bytes row_key_of(struct row_key *row, struct sm_versions_scope scope)
{
    struct row_key name;

    return note_row_key(row, NOTE_ERASED, undo_row_prefix(&name, scope));
}

/* Returns false if `item` is NULL or another kind of note. */
static bool read_erasure(const struct omap_item *item, struct erasure *ret)
{
    struct omap_entry entry;

    if (item == NULL) {
        return false;
    }
    omap_item_read(item, &entry);
    const bool is_prefix = entry.key.data[entry.key.size - 1] != 0;
    *ret = (struct erasure){
        .row_key = entry.key,
        .scope = {.key = {.data = entry.key.data + 1, .size = entry.key.size - (is_prefix ? 1 : 2)},
                  .is_prefix = is_prefix},
        .mark = {.position = entry.modify_index, .wall_ms = entry.flags}};
    return *entry.key.data == NOTE_ERASED;
}

/* Finds the first erasure after `cut` that lost a write after `position`, among those whose row keys start with
 * `within`. */
static bool find_after(const struct omap_node *notes, struct rk_bytes within, struct omap_cut cut,
                       uint64_t position, struct erasure *ret)
{
    if (rk_bytes_compare(cut.key, within) < 0) {
        cut = (struct omap_cut){.key = within, .side = OMAP_BEFORE};
    }
    return read_erasure(omap_next_change(notes, cut, position), ret) &&
           rk_bytes_has_prefix(ret->row_key, within);
}

bool erased_next(const struct sm_versions_root *versions, struct rk_bytes prefix,
                 struct rk_bytes after, uint64_t position, struct sm_versions_scope *ret)
{
    struct row_key rows[2];
    struct erasure found;
    const struct omap_cut cut = {
        .key = row_key_of(&rows[0], (struct sm_versions_scope){.key = after}), .side = OMAP_AFTER};

    if (!find_after(versions->notes, note_row_key(&rows[1], NOTE_ERASED, prefix), cut, position,
                    &found)) {
        return false;
    }
    *ret = found.scope;
    return true;
}

/* An erasure replaces the marks inside it, so the longest matching row is also the newest. The last row up to a name
 * is either its longest prefix, or begins with that prefix. */
struct gap_mark erased_covering(const struct sm_versions_root *versions,
                                struct sm_versions_scope scope)
{
    struct row_key row;
    struct omap_cut cut = {.key = row_key_of(&row, scope), .side = OMAP_AFTER};
    struct erasure found;

    while (read_erasure(omap_last_before(versions->notes, cut).item, &found)) {
        uint32_t shared = 0;
        while (shared < cut.key.size && shared < found.row_key.size &&
               cut.key.data[shared] == found.row_key.data[shared]) {
            shared++;
        }
        if (shared == found.row_key.size) {
            return found.mark;
        }
        cut.key.size = shared;
    }
    return (struct gap_mark){.position = 0};
}

uint64_t erased_last_before(const struct sm_versions_root *versions, struct rk_bytes prefix,
                            uint64_t position, const struct timeline_cut *time)
{
    struct row_key row;
    const struct rk_bytes within = note_row_key(&row, NOTE_ERASED, prefix);
    struct omap_cut cut = {.key = within, .side = OMAP_BEFORE};
    struct erasure erasure;

    while (find_after(versions->notes, within, cut, position, &erasure)) {
        if (timeline_cut_includes(time, erasure.mark.position, erasure.mark.wall_ms)) {
            position = erasure.mark.position;
        }
        cut = (struct omap_cut){.key = erasure.row_key, .side = OMAP_AFTER};
    }
    return position;
}

bool sm_versions_erased_since(const struct sm_root *root, struct sm_versions_scope scope,
                              raft_index index, struct sm_versions_point *ret)
{
    const struct sm_versions_root *versions = &root->versions;
    struct row_key row;
    struct erasure newest;

    if (!scope.is_prefix || !sm_versions_key_is_legal(scope.key)) {
        return false;
    }
    const struct omap_cut start = {.key = row_key_of(&row, scope), .side = OMAP_BEFORE};
    const uint64_t position = omap_prefix_total(versions->notes, start.key).index_max;
    if (position <= versions_position(&versions->state, index) ||
        !find_after(versions->notes, start.key, start, position - 1, &newest)) {
        return false;
    }
    *ret = (struct sm_versions_point){.index = versions_index(&versions->state, position),
                                      .wall_ms = newest.mark.wall_ms};
    return true;
}

/* The bytes of a deleted row stay valid until the next sm_reclaim(). */
static void turn_oldest_into_gap(struct sm_versions *versions, struct rk_bytes all)
{
    const struct omap_node *notes = versions->notes.root;
    struct erasure oldest = {.mark.position = UINT64_MAX};
    struct erasure erasure;

    for (struct omap_place at =
             omap_first_after(notes, (struct omap_cut){.key = all, .side = OMAP_BEFORE});
         read_erasure(at.item, &erasure); at = omap_next(notes, at)) {
        if (erasure.mark.position < oldest.mark.position) {
            oldest = erasure;
        }
    }
    (void)omap_delete(&versions->notes, oldest.row_key);
    gaps_add(versions, oldest.scope.key, oldest.scope, oldest.mark);
}

static void limit_marks(struct sm_versions *versions)
{
    const uint64_t size_max = versions_limit(&versions->state) / MARKS_SHARE_DIVISOR;
    struct row_key row;
    const struct rk_bytes all = row_key_of(&row, (struct sm_versions_scope){.is_prefix = true});

    for (struct omap_total total = omap_prefix_total(versions->notes.root, all);
         total.count > MARKS_MAX || total.size > size_max;
         total = omap_prefix_total(versions->notes.root, all)) {
        turn_oldest_into_gap(versions, all);
    }
}

void erased_add(struct sm_versions *versions, struct sm_versions_scope scope,
                struct gap_mark newest)
{
    struct row_key row;
    struct erasure inner;

    if (!sm_rules_at(versions->entry.feature_level).reverts_strictly) {
        gaps_add(versions, scope.key, scope, newest);
        return;
    }
    const struct omap_cut start = {.key = row_key_of(&row, scope), .side = OMAP_BEFORE};
    while (find_after(versions->notes.root, start.key, start, newest.position, &inner)) {
        newest = inner.mark;
    }
    (void)omap_delete_prefix(&versions->notes, start.key);
    omap_put(&versions->notes, &(struct omap_entry){.key = start.key,
                                                    .flags = newest.wall_ms,
                                                    .create_index = newest.position,
                                                    .modify_index = newest.position});
    limit_marks(versions);
}
