#include "statemachine/versions/gaps.h"

#include "base/assert.h"
#include "base/heap.h"
#include "statemachine/versions/erased.h"
#include "statemachine/versions/rows.h"

enum {
    GAPS_MAX = 1024,
    GAPS_SHARE_DIVISOR = 16, /* gaps may use 1/16 of the history's size limit */
    COMMON_SIZE_MAX = 255,
};

static const struct rk_bytes nothing = {.data = NULL, .size = 0};

struct gap {
    struct rk_bytes start;
    struct rk_bytes end; /* exclusive; empty: none */
    struct gap_mark mark;
};

/* Returns the smallest string after all keys of the scope, or an empty one if there is none. */
static struct rk_bytes end_of(struct row_key *row, struct sm_versions_scope scope)
{
    struct rk_bytes end = undo_row_prefix(row, scope);

    if (scope.is_prefix) {
        while (end.size > 0 && row->bytes[end.size - 1] == UINT8_MAX) {
            end.size--;
        }
        if (end.size > 0) {
            row->bytes[end.size - 1]++;
        }
    }
    return end;
}

static bool precedes_end(struct rk_bytes key, struct rk_bytes end)
{
    return end.size == 0 || rk_bytes_compare(key, end) < 0;
}

static struct omap_cut start_cut(struct row_key *row, enum note_kind kind, struct rk_bytes start)
{
    return (struct omap_cut){.key = note_row_key(row, kind, start), .side = OMAP_BEFORE};
}

static struct omap_cut end_cut(struct row_key *row, enum note_kind kind, struct rk_bytes end)
{
    return (struct omap_cut){.key = note_row_key(row, kind, end),
                             .side = end.size > 0 ? OMAP_BEFORE : OMAP_AFTER_PREFIX};
}

/* Also reads floors, whose `end` has no meaning. Returns false if `item` is NULL or of another kind. */
static bool read_gap(const struct omap_item *item, enum note_kind kind, struct gap *ret)
{
    struct omap_entry entry;

    if (item == NULL) {
        return false;
    }
    omap_item_read(item, &entry);
    *ret = (struct gap){.start = {.data = entry.key.data + 1, .size = entry.key.size - 1},
                        .end = entry.value,
                        .mark = {.position = entry.modify_index, .wall_ms = entry.flags}};
    return *entry.key.data == kind;
}

static struct gap_mark newer(struct gap_mark a, struct gap_mark b)
{
    return b.position > a.position ? b : a;
}

/* Returns the newest mark of the rows of one kind that start in the range. */
static struct gap_mark newest_within(const struct omap_node *notes, enum note_kind kind,
                                     const struct gap *range)
{
    struct row_key rows[2];
    const struct omap_cut low = start_cut(&rows[0], kind, range->start);
    const struct omap_total total =
        omap_range_total(notes, low, end_cut(&rows[1], kind, range->end));
    struct gap found = {.mark.position = 0};

    if (total.count > 0) {
        (void)read_gap(omap_next_change(notes, low, total.index_max - 1), kind, &found);
    }
    return found.mark;
}

/* Finds the gap that starts before `key` and contains it. */
static bool find_across(const struct omap_node *notes, struct rk_bytes key, struct gap *ret)
{
    struct row_key row;

    return read_gap(omap_last_before(notes, start_cut(&row, NOTE_GAP, key)).item, NOTE_GAP, ret) &&
           precedes_end(key, ret->end);
}

static struct gap_mark newest_gap(const struct omap_node *notes, const struct gap *range)
{
    const struct gap_mark within = newest_within(notes, NOTE_GAP, range);
    struct gap across;

    return find_across(notes, range->start, &across) ? newer(within, across.mark) : within;
}

struct gap_mark gaps_newest(const struct sm_versions_root *versions, struct sm_versions_scope scope)
{
    struct row_key end;
    const struct gap range = {.start = scope.key, .end = end_of(&end, scope)};
    const struct gap_mark floor = {.position = versions->state.floor_position,
                                   .wall_ms = versions->state.floor_ms};

    return newer(newer(floor, newest_gap(versions->notes, &range)),
                 newer(newest_within(versions->notes, NOTE_FLOOR, &range),
                       erased_covering(versions, scope)));
}

/* -- changes -- */

static void put_gap(struct sm_versions *versions, enum note_kind kind, const struct gap *gap)
{
    struct row_key row;

    omap_put(&versions->notes, &(struct omap_entry){.key = note_row_key(&row, kind, gap->start),
                                                    .value = gap->end,
                                                    .flags = gap->mark.wall_ms,
                                                    .create_index = gap->mark.position,
                                                    .modify_index = gap->mark.position});
}

void gaps_set_floor(struct sm_versions *versions, struct rk_bytes key, struct gap_mark mark)
{
    put_gap(versions, NOTE_FLOOR, &(struct gap){.start = key, .mark = mark});
}

void gaps_raise_floor(struct sm_versions_state *state, struct gap_mark mark)
{
    if (mark.position > state->floor_position) {
        state->floor_position = mark.position;
        state->floor_ms = mark.wall_ms;
    }
}

static uint32_t common_size(struct rk_bytes a, struct rk_bytes b)
{
    uint32_t size = 0;

    while (size < a.size && size < b.size && size < COMMON_SIZE_MAX &&
           a.data[size] == b.data[size]) {
        size++;
    }
    return size;
}

/* Returns the longest common prefix length that at least a quarter of the adjacent gaps reach. */
static uint32_t merge_threshold(const struct gap *gaps, uint32_t count)
{
    uint32_t histogram[COMMON_SIZE_MAX + 1] = {0};
    uint32_t threshold = COMMON_SIZE_MAX;

    for (uint32_t i = 1; i < count; i++) {
        histogram[common_size(gaps[i - 1].start, gaps[i].start)]++;
    }
    for (uint32_t seen = histogram[threshold]; 4 * seen < count - 1; seen += histogram[threshold]) {
        threshold--;
    }
    return threshold;
}

/* Merges adjacent gaps. A sole gap becomes the history's floor. Deleted rows stay valid until
 * sm_reclaim(). */
static void merge_gaps(struct sm_versions *versions, uint32_t count)
{
    struct gap *gaps = rk_heap_zalloc(count, sizeof(*gaps));
    struct row_key row;
    const struct omap_cut first = start_cut(&row, NOTE_GAP, nothing);
    struct omap_place at = omap_first_after(versions->notes.root, first);

    for (uint32_t i = 0; i < count; i++) {
        (void)read_gap(at.item, NOTE_GAP, &gaps[i]);
        at = omap_next(versions->notes.root, at);
    }
    (void)omap_delete_prefix(&versions->notes, first.key);
    const uint32_t threshold = merge_threshold(gaps, count);
    struct gap merged = gaps[0];
    for (uint32_t i = 1; i < count; i++) {
        if (common_size(gaps[i - 1].start, gaps[i].start) >= threshold) {
            merged.end = gaps[i].end;
            merged.mark = newer(merged.mark, gaps[i].mark);
        } else {
            put_gap(versions, NOTE_GAP, &merged);
            merged = gaps[i];
        }
    }
    if (count > 1) {
        put_gap(versions, NOTE_GAP, &merged);
    } else {
        gaps_raise_floor(&versions->state, merged.mark);
    }
    rk_heap_free(gaps);
}

static void limit_gaps(struct sm_versions *versions)
{
    const uint64_t size_max = versions_limit(&versions->state) / GAPS_SHARE_DIVISOR;
    struct row_key row;
    const struct rk_bytes prefix = note_row_key(&row, NOTE_GAP, nothing);

    for (struct omap_total total = omap_prefix_total(versions->notes.root, prefix);
         total.count > GAPS_MAX || total.size > size_max;
         total = omap_prefix_total(versions->notes.root, prefix)) {
        merge_gaps(versions, (uint32_t)total.count);
    }
}

/* Cuts the range out of the existing gaps. */
static void clear_range(struct sm_versions *versions, const struct gap *range)
{
    struct row_key rows[2];
    struct gap other;

    if (range->end.size > 0 && find_across(versions->notes.root, range->end, &other)) {
        other.start = range->end;
        put_gap(versions, NOTE_GAP, &other);
    }
    if (find_across(versions->notes.root, range->start, &other)) {
        other.end = range->start;
        put_gap(versions, NOTE_GAP, &other);
    }
    (void)omap_delete_range(&versions->notes, start_cut(&rows[0], NOTE_GAP, range->start),
                            end_cut(&rows[1], NOTE_GAP, range->end));
}

static void delete_floors(struct sm_versions *versions, const struct gap *range)
{
    struct row_key rows[2];
    struct omap_cut cut = start_cut(&rows[0], NOTE_FLOOR, range->start);
    struct gap floor;

    if (newest_within(versions->notes.root, NOTE_FLOOR, range).position <= range->mark.position) {
        (void)omap_delete_range(&versions->notes, cut, end_cut(&rows[1], NOTE_FLOOR, range->end));
        return;
    }
    while (read_gap(omap_first_after(versions->notes.root, cut).item, NOTE_FLOOR, &floor) &&
           precedes_end(floor.start, range->end)) {
        cut = (struct omap_cut){.key = note_row_key(&rows[0], NOTE_FLOOR, floor.start),
                                .side = OMAP_AFTER};
        if (floor.mark.position <= range->mark.position) {
            (void)omap_delete(&versions->notes, cut.key);
        }
    }
}

void gaps_add(struct sm_versions *versions, struct rk_bytes first, struct sm_versions_scope last,
              struct gap_mark mark)
{
    struct row_key end;
    struct gap gap = {.start = first, .end = end_of(&end, last), .mark = mark};

    RK_ASSERT(precedes_end(gap.start, gap.end));
    delete_floors(versions, &gap);
    if (mark.position > versions->state.floor_position) {
        gap.mark = newer(mark, newest_gap(versions->notes.root, &gap));
        clear_range(versions, &gap);
        put_gap(versions, NOTE_GAP, &gap);
    }
    limit_gaps(versions);
}
