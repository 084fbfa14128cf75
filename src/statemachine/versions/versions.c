#include "statemachine/versions/versions.h"

#include "statemachine/levels.h"
#include "statemachine/versions/erased.h"
#include "statemachine/versions/extent.h"
#include "statemachine/versions/gaps.h"
#include "statemachine/versions/rows.h"
#include "statemachine/versions/store.h"
#include "statemachine/versions/timeline.h"

enum { SWEEPS_PER_AGE = 16 };
enum { RECORD_OVERHEAD = 72 }; /* a record is larger than its key by about this much */

/* -- settings -- */

const struct sm_versions_state sm_versions_defaults = {
    .is_configured = true,
    .max_size = SM_VERSIONS_SIZE_DEFAULT,
    .max_versions = SM_VERSIONS_PER_KEY_DEFAULT,
    .size_cap = SM_VERSIONS_SIZE_MAX,
};

struct sm_command_versions_config sm_versions_config(const struct sm_root *root)
{
    const struct sm_versions_state *state =
        root->versions.state.is_configured ? &root->versions.state : &sm_versions_defaults;

    return (struct sm_command_versions_config){
        .fields = SM_VERSIONS_FIELDS_ALL,
        .is_enabled = state->is_enabled,
        .includes_locks = state->includes_locks,
        .includes_ttl = state->includes_ttl,
        .max_size = state->max_size,
        .max_versions = state->max_versions,
        .max_age_ms = state->max_age_ms,
        .excludes = versions_excludes(root->versions.notes),
    };
}

struct sm_versions_usage sm_versions_usage(const struct sm_root *root)
{
    const struct sm_versions_root *versions = &root->versions;

    return (struct sm_versions_usage){.size = versions_size(versions->records, versions->notes),
                                      .limit = versions_limit(&versions->state),
                                      .count = omap_total(versions->records).count,
                                      .evictions = versions->state.evictions};
}

uint64_t sm_versions_wall_ms(const struct sm_versions_state *state, uint64_t time_ms)
{
    const uint64_t elapsed_ms = time_ms > state->wall_set_ms ? time_ms - state->wall_set_ms : 0;

    return elapsed_ms < SM_WALL_MS_MAX - state->wall_ms ? state->wall_ms + elapsed_ms
                                                        : SM_WALL_MS_MAX;
}

/* The bytes that one entry can record without losing some at once. A full history evicts from the prefix that uses the most
 * space, however new its records are, but overlooks a sixteenth (victim.h). As much again is reserved for authors. */
static uint64_t room_for_entry(const struct sm_root *root)
{
    const uint64_t limit = versions_limit(&root->versions.state);
    const uint64_t used = versions_size(root->versions.records, root->versions.notes);
    const uint64_t share = limit / 16;

    return used + 2 * share < limit ? limit - used - share : share;
}

bool sm_versions_would_lose_all(const struct sm_root *root)
{
    if (!root->versions.state.is_enabled) {
        return false;
    }
    const struct versions_extent extent =
        versions_extent_of(root, (struct rk_bytes){.size = 0}, SM_VERSIONS_DELETE_KEYS_MAX);
    const struct omap_total total = omap_total(root->kv);
    if (extent.examined_count > SM_VERSIONS_DELETE_KEYS_MAX) { /* the rest is too much to examine */
        return extent.count > 0 ||
               total.count > omap_total(root->ttls).count + omap_total(root->locks).count;
    }
    /* sm_versions_record_delete_prefix() records no key at all beyond these limits. */
    const bool counts_all = !sm_rules_at(root->feature_level).measures_recorded_keys;
    const uint64_t size = counts_all ? total.size : extent.size;
    const bool is_unrecorded = (counts_all && total.count > SM_VERSIONS_DELETE_KEYS_MAX) ||
                               size > SM_VERSIONS_DELETE_BYTES_MAX ||
                               size > versions_limit(&root->versions.state);
    return extent.size + extent.count * RECORD_OVERHEAD >
           (is_unrecorded ? 0 : room_for_entry(root));
}

uint64_t sm_versions_sweep_due_ms(const struct sm_versions_root *versions)
{
    const struct sm_versions_state *state = &versions->state;
    const uint8_t sweep = NOTE_SWEEP;

    if (omap_find(versions->notes, (struct rk_bytes){.data = &sweep, .size = 1}) != NULL) {
        return 0;
    }
    if (state->max_age_ms == 0 || versions->records == NULL) {
        return UINT64_MAX;
    }
    const uint64_t expiry_ms = state->oldest_ms + state->max_age_ms + 1;
    const uint64_t earliest_ms = state->swept_ms + state->max_age_ms / SWEEPS_PER_AGE;
    return expiry_ms > earliest_ms ? expiry_ms : earliest_ms;
}

/* -- keys at an index -- */

/* Finds the earliest known state of the key that lasted beyond `index`. If its modify_index is after `index`, a write
 * in between was not recorded. Returns false if in that state the key did not exist. */
static bool find_candidate(const struct sm_root *root, struct rk_bytes key, raft_index index,
                           struct sm_kv_entry *ret)
{
    struct undo_record record;

    if (!undo_find_after(root->versions.records, key,
                         versions_position(&root->versions.state, index), &record)) {
        return sm_kv_get(root, key, ret);
    }
    *ret = record.before;
    return (record.bits & UNDO_HAS_BEFORE) != 0;
}

bool sm_versions_get(const struct sm_root *root, struct rk_bytes key, raft_index index,
                     struct sm_kv_entry *ret)
{
    return find_candidate(root, key, index, ret) && ret->modify_index <= index;
}

static struct sm_versions_point point_of(const struct sm_versions_state *state,
                                         struct gap_mark mark)
{
    return (struct sm_versions_point){
        .index = versions_index(state, mark.position),
        .wall_ms = mark.wall_ms == SM_WALL_MS_MAX ? 0 : mark.wall_ms,
    };
}

static enum sm_versions_status check_settings(const struct sm_versions_root *versions,
                                              struct sm_versions_scope scope)
{
    if (!versions->state.is_enabled) {
        return SM_VERSIONS_DISABLED;
    }
    return !sm_versions_key_is_legal(scope.key) ||
                   versions_list_covers(versions_excludes(versions->notes), scope.key)
               ? SM_VERSIONS_EXCLUDED
               : SM_VERSIONS_AVAILABLE;
}

enum sm_versions_status sm_versions_check(const struct sm_root *root,
                                          struct sm_versions_scope scope, raft_index index,
                                          struct sm_versions_point *ret_oldest)
{
    const struct sm_versions_state *state = &root->versions.state;
    const enum sm_versions_status status = check_settings(&root->versions, scope);
    struct sm_kv_entry entry;

    if (status != SM_VERSIONS_AVAILABLE) {
        return status;
    }
    if (index > root->last_applied) {
        return SM_VERSIONS_FUTURE;
    }
    /* Even inside a gap, a single key's modify index can prove which value it had at `index`. */
    const bool exists = !scope.is_prefix && index >= state->restored_index &&
                        find_candidate(root, scope.key, index, &entry);
    if (exists && entry.modify_index <= index) {
        return SM_VERSIONS_AVAILABLE;
    }
    const struct gap_mark oldest = gaps_newest(&root->versions, scope);
    if (versions_position(state, index) < oldest.position) {
        *ret_oldest = point_of(state, oldest);
        return SM_VERSIONS_GONE;
    }
    return exists ? SM_VERSIONS_EXCLUDED : SM_VERSIONS_AVAILABLE;
}

struct time_search {
    struct omap_newest walk;
    const struct timeline_cut *cut;
    uint64_t next_ms; /* the earliest time after the cut in its segment; UINT64_MAX: none */
};

static void visit_by_time(void *context, const struct omap_item *item)
{
    struct time_search *search = context;
    struct undo_record record;

    undo_read(item, &record);
    if (timeline_cut_includes(search->cut, record.position, record.wall_ms)) {
        search->walk.after = record.position;
    } else if (record.wall_ms < search->next_ms) {
        search->next_ms = record.wall_ms;
    }
}

/* Finds the position of the scope's last change before the cut. `oldest` is the scope's newest missing write. */
static enum sm_versions_status find_last_change(const struct sm_root *root,
                                                struct sm_versions_scope scope,
                                                struct gap_mark oldest,
                                                const struct timeline_cut *cut, uint64_t *ret)
{
    struct time_search search = {.walk = {.after = oldest.position,
                                          .before = cut->end,
                                          .visit = visit_by_time,
                                          .context = &search},
                                 .cut = cut,
                                 .next_ms = UINT64_MAX};
    struct row_key row;

    if (!timeline_cut_includes(cut, oldest.position, oldest.wall_ms)) {
        return SM_VERSIONS_GONE;
    }
    if (scope.is_prefix) {
        search.walk.after = erased_last_before(&root->versions, scope.key, oldest.position, cut);
    }
    omap_visit_newest(root->versions.records, undo_row_prefix(&row, scope), &search.walk);
    *ret = search.walk.after;
    return search.next_ms != UINT64_MAX && search.next_ms > cut->trusted_until_ms
               ? SM_VERSIONS_AMBIGUOUS
               : SM_VERSIONS_AVAILABLE;
}

/* The time identifies a position only if all of its cuts lead to the same one. */
static enum sm_versions_status find_time(const struct sm_root *root, struct sm_versions_scope scope,
                                         struct gap_mark oldest, uint64_t wall_ms, uint64_t *ret)
{
    struct timeline_cut cuts[TIMELINE_CUTS_MAX];
    const uint32_t count = timeline_cuts(&root->versions, wall_ms, cuts);

    if (count == 1 && cuts[0].end == UINT64_MAX && wall_ms >= root->versions.state.wall_ms &&
        wall_ms >= oldest.wall_ms) {
        *ret = versions_position(&root->versions.state, root->last_applied);
        return SM_VERSIONS_AVAILABLE;
    }
    const enum sm_versions_status status = find_last_change(root, scope, oldest, &cuts[0], ret);
    for (uint32_t i = 1; i < count; i++) {
        uint64_t other = *ret;
        if (find_last_change(root, scope, oldest, &cuts[i], &other) != status || other != *ret) {
            return SM_VERSIONS_AMBIGUOUS;
        }
    }
    return status;
}

enum sm_versions_status sm_versions_resolve_time(const struct sm_root *root,
                                                 struct sm_versions_scope scope, uint64_t wall_ms,
                                                 struct sm_versions_point *ret)
{
    const struct sm_versions_state *state = &root->versions.state;
    enum sm_versions_status status = check_settings(&root->versions, scope);
    uint64_t position = 0;

    if (status != SM_VERSIONS_AVAILABLE) {
        return status;
    }
    const struct gap_mark oldest = gaps_newest(&root->versions, scope);
    status = find_time(root, scope, oldest, wall_ms, &position);
    if (status != SM_VERSIONS_AVAILABLE) {
        *ret = point_of(state, oldest);
        return status;
    }
    *ret = (struct sm_versions_point){.index = versions_index(state, position), .wall_ms = wall_ms};
    return sm_versions_check(root, scope, ret->index, ret);
}

/* -- the cursor merges the live keys with the keys that have changed -- */

static void find_record(struct sm_versions_cursor *cursor, struct omap_cut cut)
{
    const struct sm_versions_root *versions = &cursor->live.root->versions;

    cursor->next_record = undo_next_changed(versions->records, cursor->live.prefix, cut,
                                            versions_position(&versions->state, cursor->index));
}

void sm_versions_cursor_init(struct sm_versions_cursor *cursor, const struct sm_root *root,
                             struct rk_bytes prefix, raft_index index)
{
    cursor->index = index;
    sm_kv_cursor_init(&cursor->live, root, prefix);
    cursor->has_live = sm_kv_cursor_next(&cursor->live, &cursor->next_live);
    find_record(cursor, (struct omap_cut){.key = prefix, .side = OMAP_BEFORE});
}

/* A key with unrecorded writes is found only if the live key, or the state saved in its next record, has a modify index
 * of at most the cursor's. */
enum sm_versions_step sm_versions_cursor_next(struct sm_versions_cursor *cursor,
                                              struct sm_kv_entry *ret)
{
    int order = cursor->has_live ? -1 : 1; /* order of the live key, relative to the changed key */
    bool exists = true;

    if (cursor->next_record == NULL && !cursor->has_live) {
        return SM_VERSIONS_END;
    }
    if (cursor->next_record != NULL && cursor->has_live) {
        order = rk_bytes_compare(cursor->next_live.key, undo_key_of(cursor->next_record));
    }
    if (order < 0) {
        *ret = cursor->next_live;
    } else {
        struct undo_record record;
        struct row_key row;
        undo_read(cursor->next_record, &record);
        *ret = record.before;
        exists = (record.bits & UNDO_HAS_BEFORE) != 0;
        find_record(cursor, (struct omap_cut){.key = undo_row_key(&row, record.key, UINT64_MAX),
                                              .side = OMAP_AFTER});
    }
    if (order <= 0) {
        cursor->has_live = sm_kv_cursor_next(&cursor->live, &cursor->next_live);
    }
    return exists && ret->modify_index <= cursor->index ? SM_VERSIONS_FOUND : SM_VERSIONS_SKIPPED;
}

void sm_versions_cursor_seek(struct sm_versions_cursor *cursor, struct rk_bytes key)
{
    if (cursor->has_live && rk_bytes_compare(cursor->next_live.key, key) < 0) {
        sm_kv_cursor_seek(&cursor->live, key);
        cursor->has_live = sm_kv_cursor_next(&cursor->live, &cursor->next_live);
    }
    if (cursor->next_record == NULL ||
        rk_bytes_compare(undo_key_of(cursor->next_record), key) >= 0) {
        return;
    }
    /* In a row key, the first NUL ends the key. A recorded key that ends there precedes `key`. */
    const uint8_t *nul = memchr(key.data, 0, key.size);
    if (nul != NULL) {
        key.size = (uint32_t)(nul - key.data) + 1;
    }
    find_record(cursor, (struct omap_cut){.key = key,
                                          .side = nul != NULL ? OMAP_AFTER_PREFIX : OMAP_BEFORE});
}
