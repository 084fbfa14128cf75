#include "statemachine/versions/store.h"

#include "base/assert.h"
#include "base/min.h"
#include "statemachine/levels.h"
#include "statemachine/sm_internal.h"
#include "statemachine/versions/evict.h"
#include "statemachine/versions/extent.h"
#include "statemachine/versions/gaps.h"
#include "statemachine/versions/purge.h"
#include "statemachine/versions/rows.h"
#include "statemachine/versions/timeline.h"

/* The first records of an entry hold their own copy of the author, which spares small writes a second row. */
enum { INLINE_AUTHORS_MAX = 16 };

static const struct rk_bytes nothing = {.data = NULL, .size = 0};

void sm_versions_init(struct sm_versions *versions)
{
    rk_buf_init(&versions->author, UNDO_VALUE_EXTRA);
    rk_buf_init(&versions->value, RK_VALUE_SIZE_MAX + UNDO_VALUE_EXTRA);
}

void sm_versions_done(struct sm_versions *versions)
{
    rk_buf_done(&versions->author);
    rk_buf_done(&versions->value);
}

/* -- the current entry -- */

static uint64_t entry_position(const struct sm_versions *versions)
{
    return versions_position(&versions->state, versions->entry.place.index);
}

static bool has_timeline(const struct sm_versions *versions)
{
    return versions->state.is_enabled && sm_rules_at(versions->entry.feature_level).has_timeline;
}

/* Sets the time of the current entry. This never sets the clock back. */
static void set_time(struct sm_versions *versions, uint64_t wall_ms)
{
    struct sm_versions_state *state = &versions->state;

    state->wall_ms = wall_ms > state->wall_ms ? wall_ms : state->wall_ms;
    state->wall_set_ms = versions->entry.place.time_ms;
    versions->entry.has_time = true;
    if (state->floor_ms == SM_WALL_MS_MAX) {
        state->floor_ms = state->wall_ms;
    }
}

/* Sets the time of the current entry from a reading of the leader's clock. */
static void follow_clock(struct sm_versions *versions, uint64_t wall_ms)
{
    if (has_timeline(versions)) {
        timeline_advance(versions, wall_ms);
    }
    set_time(versions, wall_ms);
}

static struct gap_mark entry_mark(struct sm_versions *versions)
{
    if (!versions->entry.has_time) {
        set_time(versions, sm_versions_wall_ms(&versions->state, versions->entry.place.time_ms));
    }
    return (struct gap_mark){.position = entry_position(versions),
                             .wall_ms = versions->state.wall_ms};
}

void sm_versions_begin_entry(struct sm_versions *versions, const struct sm_place *place,
                             uint32_t feature_level)
{
    versions->entry = (struct sm_versions_entry){.place = *place, .feature_level = feature_level};
    rk_buf_reset(&versions->author);
}

void sm_versions_annotate(struct sm_versions *versions, const struct sm_command_annotated *wrapper)
{
    if (versions->state.is_enabled) {
        follow_clock(versions, wrapper->wall_ms);
        sm_author_encode(&wrapper->author, &versions->author);
    }
}

void sm_versions_end_entry(struct sm_versions *versions)
{
    if (versions->entry.shared_count > 0) {
        const uint64_t position = entry_position(versions);
        struct row_key row;
        omap_put(&versions->notes, &(struct omap_entry){.key = note_author_key(&row, position),
                                                        .value = rk_buf_bytes(&versions->author),
                                                        .flags = versions->entry.shared_count,
                                                        .create_index = position,
                                                        .modify_index = position});
    }
    if (versions->entry.records_count > 0) {
        evict_to_limit(versions);
    }
}

/* -- recording -- */

static bool is_excluded_key(const struct sm_versions *versions, struct rk_bytes key)
{
    return !sm_versions_key_is_legal(key) ||
           (versions->state.has_excludes &&
            versions_list_covers(versions_excludes(versions->notes.root), key));
}

static bool is_excluded_kind(const struct sm_versions_state *state, uint32_t kind)
{
    return ((kind & SM_WRITE_TTL) != 0 && !state->includes_ttl) ||
           ((kind & SM_WRITE_LOCK) != 0 && !state->includes_locks);
}

static void put_record(struct sm_versions *versions, const struct undo_record *record)
{
    struct row_key row;

    rk_buf_reset(&versions->value);
    undo_encode(record, &versions->value);
    RK_ASSERT(!versions->value.overflowed);
    omap_put(&versions->records,
             &(struct omap_entry){.key = undo_row_key(&row, record->key, record->position),
                                  .value = rk_buf_bytes(&versions->value),
                                  .create_index = record->position,
                                  .modify_index = record->position});
}

static void add_record(struct sm_versions *versions, struct undo_record *record)
{
    const struct gap_mark now = entry_mark(versions);

    record->position = now.position;
    record->wall_ms = now.wall_ms;
    if (versions->entry.records_count < INLINE_AUTHORS_MAX) {
        record->author = rk_buf_bytes(&versions->author);
    } else if (versions->author.size > 0) {
        record->bits |= UNDO_SHARES_AUTHOR;
        versions->entry.shared_count++;
    }
    if (versions->records.root == NULL) {
        versions->state.oldest_ms = now.wall_ms;
    }
    put_record(versions, record);
    versions->entry.records_count++;
    versions->entry.bytes += omap_size_of(record->key.size, (uint32_t)versions->value.size);
    evict_after_write(versions, record);
}

static struct sm_kv_entry read_before(const struct sm *sm, const struct omap_entry *old)
{
    struct sm_kv_entry before = {.key = old->key,
                                 .value = old->value,
                                 .flags = old->flags,
                                 .create_index = old->create_index,
                                 .modify_index = old->modify_index,
                                 .lock_index = old->lock_index};
    raft_index acquire_index = 0;

    if (old->create_index != 0) {
        before.ttl_ms = sm_ttl_of(sm, old->key);
        before.is_locked =
            old->lock_index > 0 && sm_lock_holder(sm, old->key, &before.session, &acquire_index);
    }
    return before;
}

/* A write is recorded if it creates or replaces a state that is not excluded. So a value is retained even if a lock
 * or a TTL key overwrites it. `outcome` has the bits that describe the write itself. */
static void record_write(struct sm *sm, const struct omap_entry *old, uint8_t outcome)
{
    struct sm_versions *versions = &sm->versions;
    struct undo_record record = {
        .key = old->key, .cause = sm->cause, .bits = outcome, .before = read_before(sm, old)};
    struct undo_record last;
    const bool existed = old->create_index != 0;
    const bool has_last = undo_find_before(versions->records.root, old->key, UINT64_MAX, &last);

    if (has_last && last.position == entry_position(versions)) {
        /* A transaction writes the key again. */
        last.bits = (uint8_t)((last.bits & ~(UNDO_DELETES | UNDO_IS_EXCLUDED)) | outcome);
        put_record(versions, &last);
        return;
    }
    const bool follows = existed && has_last && undo_wrote(&versions->state, &last, &record.before);
    const uint32_t old_kind = (record.before.ttl_ms > 0 ? (uint32_t)SM_WRITE_TTL : 0U) |
                              (old->lock_index > 0 ? (uint32_t)SM_WRITE_LOCK : 0U);
    const bool was_included = (existed && !is_excluded_kind(&versions->state, old_kind)) ||
                              (follows && (last.bits & UNDO_IS_EXCLUDED) == 0);
    if (!was_included && (outcome == UNDO_DELETES || outcome == UNDO_IS_EXCLUDED)) {
        return;
    }
    record.bits |= (uint8_t)((existed ? UNDO_HAS_BEFORE : 0) | (follows ? UNDO_FOLLOWS : 0));
    record.ordinal = has_last ? last.ordinal + 1 : 1;
    add_record(versions, &record);
}

void sm_versions_record(struct sm *sm, const struct omap_entry *old, uint32_t kind)
{
    if (!sm->versions.state.is_enabled || is_excluded_key(&sm->versions, old->key)) {
        return;
    }
    if (kind == SM_WRITE_DELETE) {
        record_write(sm, old, UNDO_DELETES);
    } else {
        record_write(sm, old, is_excluded_kind(&sm->versions.state, kind) ? UNDO_IS_EXCLUDED : 0);
    }
}

/* The limits apply to the whole entry, because a transaction can delete many prefixes. */
static bool deletion_fits(const struct sm_versions *versions, struct omap_total total)
{
    const uint64_t bytes = versions->entry.bytes + total.size;

    return versions->entry.deleted_count + total.count <= SM_VERSIONS_DELETE_KEYS_MAX &&
           bytes <= SM_VERSIONS_DELETE_BYTES_MAX && bytes <= versions_limit(&versions->state);
}

void sm_versions_record_delete_prefix(struct sm *sm, struct rk_bytes prefix)
{
    struct sm_versions *versions = &sm->versions;
    struct omap_entry old;

    if (!versions->state.is_enabled || is_excluded_key(versions, prefix)) {
        return;
    }
    struct omap_total total = omap_prefix_total(sm->kv.root, prefix);
    if (total.count == 0) {
        return;
    }
    const bool is_measured = !deletion_fits(versions, total) &&
                             sm_rules_at(versions->entry.feature_level).measures_recorded_keys;
    struct sm_root root = {.kv = sm->kv.root,
                           .ttls = sm->ttls.root,
                           .versions = {.records = versions->records.root,
                                        .notes = versions->notes.root,
                                        .state = versions->state}};
    if (is_measured) {
        const struct versions_extent extent = versions_extent_of(
            &root, prefix, SM_VERSIONS_DELETE_KEYS_MAX - versions->entry.deleted_count);
        total = (struct omap_total){.count = extent.examined_count, .size = extent.size};
    }
    if (!deletion_fits(versions, total)) {
        if (is_measured) { /* the examination counts too, so that a transaction cannot repeat it */
            versions->entry.deleted_count = (uint32_t)rk_min_u64(
                versions->entry.deleted_count + total.count, SM_VERSIONS_DELETE_KEYS_MAX);
        }
        (void)sm_kv_find(sm, prefix, &old);
        record_write(sm, &old, UNDO_DELETES | UNDO_IS_PREFIX);
        gaps_add(versions, prefix, (struct sm_versions_scope){.key = prefix, .is_prefix = true},
                 entry_mark(versions));
        return;
    }
    versions->entry.deleted_count += (uint32_t)total.count;
    struct omap_place at =
        omap_first_after(sm->kv.root, (struct omap_cut){.key = prefix, .side = OMAP_BEFORE});
    for (uint64_t i = 0; i < total.count; i++, at = omap_next(sm->kv.root, at)) {
        if (is_measured) {
            /* Recording changes the map of notes. */
            root.versions.notes = versions->notes.root;
            at = versions_skip_excluded(&root, at);
        }
        omap_item_read(at.item, &old);
        sm_versions_record(sm, &old, SM_WRITE_DELETE);
    }
}

/* -- settings -- */

static void put_excludes(struct sm_versions *versions, struct rk_bytes excludes)
{
    struct row_key row;
    const struct rk_bytes key = note_row_key(&row, NOTE_EXCLUDES, nothing);

    versions->state.has_excludes = excludes.size > 0;
    if (excludes.size == 0) {
        (void)omap_delete(&versions->notes, key);
    } else {
        omap_put(&versions->notes,
                 &(struct omap_entry){
                     .key = key, .value = excludes, .create_index = 1, .modify_index = 1});
    }
}

static void change_excludes(struct sm_versions *versions, struct rk_bytes excludes)
{
    const struct rk_bytes before = versions_excludes(versions->notes.root);
    struct sm_versions_scope scope = {.is_prefix = true};

    for (struct rk_bytes rest = before; sm_versions_exclude_next(&rest, &scope.key);) {
        if (versions->state.is_enabled && !versions_list_covers(excludes, scope.key)) {
            gaps_add(versions, scope.key, scope, entry_mark(versions));
        }
    }
    /* Excluded prefixes need no gap, because reads at any index now ignore their keys. */
    for (struct rk_bytes rest = excludes; sm_versions_exclude_next(&rest, &scope.key);) {
        if (sm_rules_at(versions->entry.feature_level).cuts_out_excluded) {
            (void)versions_purge(versions, scope);
        } else {
            (void)evict_scope(versions, scope);
        }
    }
    put_excludes(versions, excludes);
}

static void enable(struct sm *sm, uint64_t wall_ms)
{
    struct sm_versions_state *state = &sm->versions.state;
    const bool is_complete = sm->kv_index == 0; /* no key has ever been written */

    state->is_enabled = true;
    state->wall_ms = wall_ms;
    state->swept_ms = 0;
    state->floor_position = is_complete ? 1 : entry_position(&sm->versions);
    state->floor_ms = is_complete ? 0 : wall_ms;
    follow_clock(&sm->versions, wall_ms);
}

static void disable(struct sm_versions *versions)
{
    const struct rk_bytes excludes = versions_excludes(versions->notes.root);

    versions->state.is_enabled = false;
    omap_clear(&versions->records);
    omap_clear(&versions->notes);
    put_excludes(versions, excludes);
}

static void set_limits(struct sm_versions_state *state,
                       const struct sm_command_versions_config *config)
{
    if ((config->fields & SM_VERSIONS_FIELD_SIZE) != 0) {
        state->max_size = config->max_size;
    }
    if ((config->fields & SM_VERSIONS_FIELD_VERSIONS) != 0) {
        state->max_versions = config->max_versions;
    }
    if ((config->fields & SM_VERSIONS_FIELD_AGE) != 0) {
        state->max_age_ms = config->max_age_ms;
    }
    if ((config->fields & SM_VERSIONS_FIELD_LOCKS) != 0) {
        state->includes_locks = config->includes_locks;
    }
    if ((config->fields & SM_VERSIONS_FIELD_TTL) != 0) {
        state->includes_ttl = config->includes_ttl;
    }
}

void sm_versions_configure(struct sm *sm, const struct sm_command_versions_config *config)
{
    struct sm_versions *versions = &sm->versions;
    struct sm_versions_state *state = &versions->state;

    if (!state->is_configured) {
        *state = sm_versions_defaults;
    }
    /* The time in the command is that of the member that received it, and the leader has not checked it. */
    const uint64_t wall_ms = has_timeline(versions)
                                 ? sm_versions_wall_ms(state, versions->entry.place.time_ms)
                                 : config->wall_ms;
    set_limits(state, config);
    follow_clock(versions, wall_ms);
    if ((config->fields & SM_VERSIONS_FIELD_EXCLUDES) != 0) {
        change_excludes(versions, config->excludes);
    }
    if ((config->fields & SM_VERSIONS_FIELD_ENABLED) != 0 &&
        config->is_enabled != state->is_enabled) {
        if (config->is_enabled) {
            enable(sm, wall_ms);
        } else {
            disable(versions);
        }
    }
    if ((config->fields & SM_VERSIONS_FIELD_VERSIONS) != 0 && versions->records.root != NULL) {
        evict_start_sweep(versions);
        evict_sweep(versions, wall_ms);
    }
    evict_to_limit(versions);
}

void sm_versions_trim(struct sm_versions *versions, const struct sm_command_versions_trim *trim)
{
    if (versions->state.is_enabled) {
        versions->state.size_cap = trim->size_cap;
        follow_clock(versions, trim->wall_ms);
        evict_sweep(versions, trim->wall_ms);
        evict_to_limit(versions);
    }
}

/* -- restores -- */

void sm_versions_restore(struct sm_versions *restored, const struct sm_versions *current,
                         raft_index backup_index, const struct sm_place *place)
{
    struct sm_versions_state *state = &restored->state;

    if (!state->is_configured) {
        if (!current->state.is_configured) {
            return;
        }
        *state = current->state;
        put_excludes(restored, versions_excludes(current->notes.root));
    } else {
        state->offset += backup_index;
    }
    timeline_reset(restored);
    state->restored_index = place->index;
    state->floor_position = versions_position(state, place->index);
    state->evictions = current->state.evictions;
    /* Set below if this cluster has history enabled, otherwise by the next entry that has a time. */
    state->floor_ms = SM_WALL_MS_MAX;
    state->wall_set_ms = place->time_ms;
    if (current->state.is_enabled) {
        state->size_cap = current->state.size_cap;
        sm_versions_begin_entry(restored, place, current->entry.feature_level);
        follow_clock(restored, sm_versions_wall_ms(&current->state, place->time_ms));
    }
}
