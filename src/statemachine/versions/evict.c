#include "statemachine/versions/evict.h"

#include "statemachine/levels.h"
#include "statemachine/versions/timeline.h"
#include "statemachine/versions/victim.h"

/* Like every constant here, these affect the replicated state and must not change. */
enum {
    SLACK_DIVISOR = 128,    /* eviction frees 1/128 of the limit in addition to the excess */
    SLACK_DIVISOR_7 = 512,  /* the same at feature level 7 */
    BATCH_DIVISOR = 8,      /* a key at max_versions loses 1/8 of its records at once */
    ENTRY_WORK_MAX = 32768, /* records that the size limit may examine in one log entry */
    ROUND_WORK = 128,       /* the cost of choosing a victim, in records */
    GAP_WORK = 16,          /* the cost of an additional gap */
    WINDOW_RECORDS = 1024,
    WINDOW_KEYS = 64,
    SWEEP_KEYS = 2048,
    SINGLE_DELETES_MAX = 8, /* more records than this are deleted as a range */
    TALLY_SLOTS = 64,
};

static const struct rk_bytes nothing = {.data = NULL, .size = 0};

/* -- shared authors -- */

/* Batches the decrements of the reference counts. */
struct tally {
    uint64_t positions[TALLY_SLOTS];
    uint32_t counts[TALLY_SLOTS];
    uint64_t used; /* a bit for each slot */
};

static void release_slot(struct sm_versions *versions, struct tally *tally, uint32_t slot)
{
    struct omap_entry author;
    struct row_key row;

    tally->used &= ~(UINT64_C(1) << slot);
    if (!note_find(versions->notes.root, note_author_key(&row, tally->positions[slot]), &author)) {
        return;
    }
    if (author.flags > tally->counts[slot]) {
        author.flags -= tally->counts[slot];
        omap_put(&versions->notes, &author);
    } else {
        (void)omap_delete(&versions->notes, author.key);
    }
}

static void tally_add(struct sm_versions *versions, struct tally *tally,
                      const struct undo_record *record)
{
    const uint32_t slot = (uint32_t)(record->position % TALLY_SLOTS);
    const uint64_t bit = UINT64_C(1) << slot;

    if ((record->bits & UNDO_SHARES_AUTHOR) == 0) {
        return;
    }
    if ((tally->used & bit) != 0 && tally->positions[slot] != record->position) {
        release_slot(versions, tally, slot);
    }
    tally->counts[slot] = (tally->used & bit) != 0 ? tally->counts[slot] + 1 : 1;
    tally->positions[slot] = record->position;
    tally->used |= bit;
}

static void tally_flush(struct sm_versions *versions, struct tally *tally)
{
    for (uint32_t slot = 0; tally->used != 0; slot++) {
        if ((tally->used & (UINT64_C(1) << slot)) != 0) {
            release_slot(versions, tally, slot);
        }
    }
}

/* -- runs of consecutive records -- */

/* The bytes of a deleted record stay valid until the next sm_reclaim(). */
struct run {
    const struct omap_item *items[SINGLE_DELETES_MAX];
    const struct omap_item *last;
    uint64_t count;
};

struct removal {
    struct run run;
    struct tally tally;
    uint64_t count;
    uint64_t size;
    struct gap_mark newest;
};

static void removal_init(struct removal *removal)
{
    removal->run.count = 0;
    removal->tally.used = 0;
    removal->count = 0;
    removal->size = 0;
    removal->newest = (struct gap_mark){.position = 0};
}

/* Adds the record that follows the previous one. The records map does not change yet. */
static void removal_add(struct sm_versions *versions, struct removal *removal,
                        const struct omap_item *item, const struct undo_record *record)
{
    struct omap_entry entry;

    omap_item_read(item, &entry);
    if (removal->run.count < SINGLE_DELETES_MAX) {
        removal->run.items[removal->run.count] = item;
    }
    removal->run.last = item;
    removal->run.count++;
    removal->count++;
    removal->size += omap_size_of(entry.key.size, entry.value.size);
    if (record->position > removal->newest.position) {
        removal->newest = (struct gap_mark){record->position, record->wall_ms};
    }
    tally_add(versions, &removal->tally, record);
}

static void delete_run(struct sm_versions *versions, struct run *run)
{
    if (run->count > SINGLE_DELETES_MAX) {
        (void)omap_delete_range(
            &versions->records,
            (struct omap_cut){.key = omap_item_key(run->items[0]), .side = OMAP_BEFORE},
            (struct omap_cut){.key = omap_item_key(run->last), .side = OMAP_AFTER});
    } else {
        for (uint32_t i = 0; i < run->count; i++) {
            (void)omap_delete(&versions->records, omap_item_key(run->items[i]));
        }
    }
    run->count = 0;
}

static void removal_finish(struct sm_versions *versions, struct removal *removal)
{
    delete_run(versions, &removal->run);
    tally_flush(versions, &removal->tally);
}

/* Removal stops at the first of these bounds. */
struct bounds {
    uint64_t count;
    uint64_t size;
    const struct timeline *timeline; /* NULL: the age does not matter */
    uint64_t wall_ms;                /* only records whose timeline_present_ms() is earlier */
};
static const struct bounds unbounded = {.count = UINT64_MAX, .size = UINT64_MAX};

/* Removes the first records of the scope, which for one key are the oldest. */
static void remove_first(struct sm_versions *versions, struct sm_versions_scope scope,
                         struct bounds bounds, struct removal *ret)
{
    const struct omap_node *records = versions->records.root;
    struct undo_record record;
    struct row_key row;
    const struct omap_cut start = {.key = undo_row_prefix(&row, scope), .side = OMAP_BEFORE};

    removal_init(ret);
    for (struct omap_place at = omap_first_after(records, start);
         at.item != NULL && ret->count < bounds.count && ret->size < bounds.size &&
         rk_bytes_has_prefix(omap_item_key(at.item), start.key);
         at = omap_next(records, at)) {
        undo_read(at.item, &record);
        if (bounds.timeline != NULL && timeline_present_ms(bounds.timeline, record.position,
                                                           record.wall_ms) >= bounds.wall_ms) {
            break;
        }
        removal_add(versions, ret, at.item, &record);
    }
    removal_finish(versions, ret);
}

struct gap_mark evict_scope(struct sm_versions *versions, struct sm_versions_scope scope)
{
    struct removal removal;
    struct row_key row;
    const struct rk_bytes floors = note_row_key(&row, NOTE_FLOOR, scope.key);

    remove_first(versions, scope, unbounded, &removal);
    if (scope.is_prefix) {
        (void)omap_delete_prefix(&versions->notes, floors);
    } else {
        (void)omap_delete(&versions->notes, floors);
    }
    return removal.newest;
}

/* -- one key -- */

/* Returns the first record of the next key that has records, or NULL. */
static const struct omap_item *next_key(const struct sm_versions *versions, struct rk_bytes key)
{
    struct row_key row;
    const struct omap_cut cut = {.key = undo_row_key(&row, key, UINT64_MAX), .side = OMAP_AFTER};

    return omap_first_after(versions->records.root, cut).item;
}

/* Evicts at least one record of the key, but not all. Returns their size. */
static uint64_t shorten(struct sm_versions *versions, struct rk_bytes key, struct bounds bounds,
                        uint64_t *work)
{
    struct removal removal;

    remove_first(versions, (struct sm_versions_scope){.key = key}, bounds, &removal);
    gaps_set_floor(versions, key, removal.newest);
    versions->state.evictions += removal.count;
    *work += removal.count;
    return removal.size;
}

/* Trims the key's history to `keep` versions. The value that the oldest record replaced counts as one. */
static void limit_versions(struct sm_versions *versions, struct rk_bytes key, uint64_t keep)
{
    const uint64_t count = undo_total(versions->records.root, key).count;
    struct undo_record oldest;
    struct bounds bounds = unbounded;
    uint64_t work = 0;

    if (count < keep || !undo_find_after(versions->records.root, key, 0, &oldest) ||
        (count == keep && (oldest.bits & UNDO_HAS_BEFORE) == 0)) {
        return;
    }
    bounds.count = count - (keep - 1);
    (void)shorten(versions, key, bounds, &work);
}

static uint64_t batch_size(const struct sm_versions_state *state)
{
    return state->max_versions >= BATCH_DIVISOR ? state->max_versions / BATCH_DIVISOR : 1;
}

static uint64_t versions_to_keep(const struct sm_versions_state *state)
{
    return state->max_versions - (batch_size(state) - 1);
}

void evict_after_write(struct sm_versions *versions, const struct undo_record *record)
{
    const struct sm_versions_state *state = &versions->state;

    if (state->max_versions > 0 && record->ordinal >= versions_to_keep(state) &&
        record->ordinal % batch_size(state) == 0) {
        limit_versions(versions, record->key, versions_to_keep(state));
    }
}

/* -- size -- */

static bool is_spared(const struct sm_versions *versions, const struct victim *victim,
                      struct rk_bytes key)
{
    const struct omap_node *records = versions->records.root;

    return (victim->writes_min > 0 && undo_writes_count(records, key) < victim->writes_min) ||
           (victim->size_min > 0 && undo_total(records, key).size < victim->size_min);
}

static void evict_busy_keys(struct sm_versions *versions, const struct victim *victim,
                            uint64_t wanted, uint64_t *work)
{
    struct rk_bytes key = victim->first;
    uint64_t freed = 0;

    for (uint32_t i = 0; i < WINDOW_KEYS && freed < wanted && victim_covers(victim, key); i++) {
        const struct omap_total held = undo_total(versions->records.root, key);
        if (held.size > victim->size_to_keep &&
            (i == 0 || (held.count >= victim->count_min && !is_spared(versions, victim, key)))) {
            const uint64_t excess = held.size - victim->size_to_keep;
            const struct bounds bounds = {
                .count = held.count - 1 < ENTRY_WORK_MAX ? held.count - 1 : ENTRY_WORK_MAX,
                .size = excess < wanted - freed ? excess : wanted - freed};
            freed += shorten(versions, key, bounds, work);
        }
        *work += 4;
        const struct omap_item *next = next_key(versions, key);
        if (next == NULL) {
            return;
        }
        key = undo_key_of(next);
    }
}

/* Evicts the victim's oldest records. They are collected first, because deleting invalidates iterators.
 * Whether to spare a key is decided once, so that no key loses a record and keeps an older one. The
 * recorded gap excludes spared keys. */
static void evict_oldest(struct sm_versions *versions, const struct victim *victim, uint64_t wanted,
                         uint64_t *work)
{
    const struct omap_item *window[WINDOW_RECORDS];
    const struct omap_node *records = versions->records.root;
    struct rk_bytes first = victim->first;
    struct sm_versions_scope last = {.key = first};
    struct rk_bytes examined = first;
    bool spares_key = false;
    bool is_gap_open = true;
    struct undo_record record;
    struct removal removal;
    uint32_t count = 0;

    for (struct omap_place at = omap_first_after(
             records, (struct omap_cut){.key = victim->first, .side = OMAP_BEFORE});
         at.item != NULL && count < WINDOW_RECORDS; at = omap_next(records, at)) {
        window[count++] = at.item;
    }
    removal_init(&removal);
    for (uint32_t i = 0; i < count && removal.size < wanted; i++) {
        undo_read(window[i], &record);
        if (!victim_covers(victim, record.key)) {
            break;
        }
        if (rk_bytes_compare(record.key, examined) != 0) {
            examined = record.key;
            spares_key = is_spared(versions, victim, examined);
        }
        if (spares_key && is_gap_open) {
            gaps_add(versions, first, last, removal.newest);
            is_gap_open = false;
            *work += GAP_WORK;
        }
        if (!spares_key && record.position <= victim->position) {
            first = is_gap_open ? first : record.key;
            is_gap_open = true;
            removal_add(versions, &removal, window[i], &record);
            last.key = record.key;
        } else {
            delete_run(versions, &removal.run);
        }
        (*work)++;
    }
    removal_finish(versions, &removal);
    if (is_gap_open) {
        gaps_add(versions, first, last, removal.newest);
    }
    versions->state.evictions += removal.count;
}

void evict_to_limit(struct sm_versions *versions)
{
    const uint64_t limit = versions_limit(&versions->state);
    const uint32_t level = versions->entry.feature_level;
    const uint64_t slack =
        limit / (sm_rules_at(level).protects_quiet_keys ? SLACK_DIVISOR : SLACK_DIVISOR_7);
    uint64_t work = 0;

    while (work < ENTRY_WORK_MAX && versions->records.root != NULL) {
        const uint64_t size = versions_size(versions->records.root, versions->notes.root);
        if (size <= limit) {
            return;
        }
        const uint64_t wanted = size - limit + slack;
        const struct victim victim = victim_choose(
            versions->records.root, versions->entry.place.index + versions->state.evictions, level);
        if (victim.size_to_keep > 0) {
            evict_busy_keys(versions, &victim, wanted, &work);
        } else {
            evict_oldest(versions, &victim, wanted, &work);
        }
        work += ROUND_WORK;
    }
}

/* -- sweeps -- */

static void put_sweep(struct sm_versions *versions, struct rk_bytes key)
{
    struct row_key row;

    omap_put(&versions->notes, &(struct omap_entry){.key = note_row_key(&row, NOTE_SWEEP, nothing),
                                                    .value = key,
                                                    .create_index = 1,
                                                    .modify_index = 1});
}

void evict_start_sweep(struct sm_versions *versions)
{
    versions->state.oldest_ms = versions->state.wall_ms;
    put_sweep(versions, nothing);
}

static void sweep_key(struct sm_versions *versions, const struct timeline *timeline,
                      struct undo_record oldest, uint64_t cutoff_ms)
{
    struct sm_versions_state *state = &versions->state;
    const struct rk_bytes key = oldest.key;

    if (timeline_present_ms(timeline, oldest.position, oldest.wall_ms) < cutoff_ms) {
        const struct bounds bounds = {UINT64_MAX, UINT64_MAX, timeline, cutoff_ms};
        struct removal removal;
        struct row_key row;
        remove_first(versions, (struct sm_versions_scope){.key = key}, bounds, &removal);
        gaps_raise_floor(state, removal.newest);
        (void)omap_delete(&versions->notes, note_row_key(&row, NOTE_FLOOR, key));
        state->evictions += removal.count;
        if (!undo_find_after(versions->records.root, key, 0, &oldest)) {
            return;
        }
    }
    const uint64_t oldest_ms = timeline_present_ms(timeline, oldest.position, oldest.wall_ms);
    if (oldest_ms < state->oldest_ms) {
        state->oldest_ms = oldest_ms;
    }
    if (state->max_versions > 0) {
        limit_versions(versions, key, versions_to_keep(state));
    }
}

/* Steps of the clock do not count towards the age, so that a wrong clock evicts nothing. Below SM_TIMELINE_LEVEL they
 * do, so the leader then trims only while a quorum confirms its clock. */
void evict_sweep(struct sm_versions *versions, uint64_t wall_ms)
{
    struct sm_versions_state *state = &versions->state;
    const struct sm_versions_root root = {versions->records.root, versions->notes.root, *state};
    const uint64_t cutoff_ms =
        state->max_age_ms > 0 && wall_ms > state->max_age_ms ? wall_ms - state->max_age_ms : 0;
    struct omap_entry sweep = {.value = nothing};
    struct undo_record oldest;
    struct timeline timeline;
    struct row_key row;
    const struct rk_bytes sweep_row = note_row_key(&row, NOTE_SWEEP, nothing);

    if (!note_find(root.notes, sweep_row, &sweep)) {
        if (wall_ms < sm_versions_sweep_due_ms(&root)) {
            return;
        }
        state->oldest_ms = state->wall_ms;
    }
    state->swept_ms = wall_ms;
    timeline_read(root.notes, &timeline);
    const struct omap_item *item =
        omap_first_after(root.records, (struct omap_cut){.key = sweep.value, .side = OMAP_BEFORE})
            .item;
    for (uint32_t i = 0; item != NULL && i < SWEEP_KEYS; i++) {
        undo_read(item, &oldest);
        sweep_key(versions, &timeline, oldest, cutoff_ms);
        item = next_key(versions, oldest.key);
    }
    if (item != NULL) {
        put_sweep(versions, undo_key_of(item));
    } else {
        (void)omap_delete(&versions->notes, sweep_row);
    }
}
