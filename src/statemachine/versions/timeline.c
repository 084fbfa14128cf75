#include "statemachine/versions/timeline.h"

#include "base/assert.h"
#include "base/le.h"
#include "statemachine/versions/rows.h"

static const struct rk_bytes nothing = {.data = NULL, .size = 0};

/* -- steps -- */

void timeline_read(const struct omap_node *notes, struct timeline *ret)
{
    struct row_key row;
    const struct omap_cut first = {.key = note_row_key(&row, NOTE_STEP, nothing),
                                   .side = OMAP_BEFORE};
    struct omap_entry entry;

    ret->count = 0;
    for (struct omap_place at = omap_first_after(notes, first);
         at.item != NULL && *omap_item_key(at.item).data == NOTE_STEP &&
         ret->count < TIMELINE_STEPS_MAX;
         at = omap_next(notes, at)) {
        omap_item_read(at.item, &entry);
        ret->steps[ret->count++] = (struct timeline_step){
            .position = entry.modify_index,
            .from_ms = rk_le_u64(entry.value.data),
            .to_ms = entry.flags,
            .is_jump = entry.value.data[NOTE_STEP_SIZE - 1] != 0,
        };
    }
}

static void put_step(struct sm_versions *versions, const struct timeline_step *step)
{
    uint8_t value[NOTE_STEP_SIZE];
    struct row_key row;

    rk_le_put_u64(value, step->from_ms);
    value[NOTE_STEP_SIZE - 1] = step->is_jump;
    omap_put(&versions->notes,
             &(struct omap_entry){.key = note_position_key(&row, NOTE_STEP, step->position),
                                  .value = {.data = value, .size = sizeof(value)},
                                  .flags = step->to_ms,
                                  .create_index = step->position,
                                  .modify_index = step->position});
}

/* Drops a step if the timeline is full: preferably an old downtime, which keeps times ordered, else the
 * first. */
static void make_room(struct sm_versions *versions)
{
    struct timeline timeline;
    struct row_key row;
    uint32_t dropped = 1;

    timeline_read(versions->notes.root, &timeline);
    if (timeline.count < TIMELINE_STEPS_MAX) {
        return;
    }
    while (dropped < TIMELINE_STEPS_MAX / 2 && timeline.steps[dropped].is_jump) {
        dropped++;
    }
    if (timeline.steps[dropped].is_jump) {
        dropped = 0;
        timeline.steps[1].from_ms = SM_WALL_MS_MAX;
        put_step(versions, &timeline.steps[1]);
    }
    (void)omap_delete(&versions->notes,
                      note_position_key(&row, NOTE_STEP, timeline.steps[dropped].position));
}

static uint64_t distance(uint64_t a, uint64_t b)
{
    return a > b ? a - b : b - a;
}

/* Stores the term of the current entry. Returns the term in which the clock was last set, or 0. */
static raft_term exchange_term(struct sm_versions *versions)
{
    const raft_term term = versions->entry.place.term;
    struct omap_entry note;
    struct row_key row;
    const struct rk_bytes key = note_row_key(&row, NOTE_TERM, nothing);
    const raft_term previous =
        note_find(versions->notes.root, key, &note) ? rk_le_u64(note.value.data) : 0;

    if (previous != term) {
        uint8_t value[NOTE_TERM_SIZE];
        rk_le_put_u64(value, term);
        omap_put(&versions->notes,
                 &(struct omap_entry){.key = key,
                                      .value = {.data = value, .size = sizeof(value)},
                                      .create_index = 1,
                                      .modify_index = 1});
    }
    return previous;
}

void timeline_advance(struct sm_versions *versions, uint64_t wall_ms)
{
    struct sm_versions_state *state = &versions->state;
    const struct sm_place *place = &versions->entry.place;
    const uint64_t expected_ms = sm_versions_wall_ms(state, place->time_ms);
    const bool is_step = distance(wall_ms, expected_ms) >= TIMELINE_STEP_MS_MIN;
    const raft_term previous_term = exchange_term(versions);

    if (is_step || wall_ms > state->wall_ms) {
        state->wall_ms = wall_ms;
    }
    if (!is_step && previous_term != 0) {
        return;
    }
    /* Only a forward step in a new term can be downtime. Any other step is a clock jump. */
    const struct timeline_step step = {
        .position = versions_position(state, place->index),
        .from_ms = is_step ? expected_ms : state->wall_ms,
        .to_ms = state->wall_ms,
        .is_jump = wall_ms < expected_ms || previous_term == place->term,
    };
    make_room(versions);
    put_step(versions, &step);
    /* Both were times of the previous clock. The next sweep sets them again. */
    state->oldest_ms = 0;
    state->swept_ms = 0;
}

void timeline_reset(struct sm_versions *versions)
{
    struct row_key row;

    (void)omap_delete_prefix(&versions->notes, note_row_key(&row, NOTE_STEP, nothing));
    (void)omap_delete(&versions->notes, note_row_key(&row, NOTE_TERM, nothing));
}

/* -- ages -- */

/* Converts a time of the clock that showed `from_ms` to one of the clock that showed `to_ms` at the same moment. */
static uint64_t shift(uint64_t wall_ms, uint64_t from_ms, uint64_t to_ms)
{
    return wall_ms + to_ms > from_ms ? wall_ms + to_ms - from_ms : 0;
}

uint64_t timeline_present_ms(const struct timeline *timeline, uint64_t position, uint64_t wall_ms)
{
    for (uint32_t i = 0; i < timeline->count; i++) {
        const struct timeline_step *step = &timeline->steps[i];
        if (position >= step->position) {
            continue;
        }
        if (i > 0) {
            wall_ms = shift(wall_ms, step->from_ms, step->to_ms);
        } else if (wall_ms > step->to_ms) {
            /* Clamp a time from a clock that was stuck in the future. Shifting would also age earlier
             * writes. */
            wall_ms = step->to_ms;
        }
    }
    return wall_ms;
}

/* -- cuts. Segment i begins with step i. -- */

struct search {
    struct timeline timeline;
    struct timeline_cut *cuts;
    uint32_t count;
};

static bool segment_contains(const struct timeline *timeline, uint32_t i, uint64_t wall_ms)
{
    return wall_ms >= timeline->steps[i].to_ms &&
           (i + 1 == timeline->count || wall_ms <= timeline->steps[i + 1].from_ms);
}

static void add_cut(struct search *search, struct timeline_cut cut)
{
    RK_ASSERT(search->count < TIMELINE_CUTS_MAX);
    search->cuts[search->count++] = cut;
}

static void add_if_contained(struct search *search, uint32_t i, uint64_t wall_ms)
{
    const struct timeline *timeline = &search->timeline;

    if (segment_contains(timeline, i, wall_ms)) {
        add_cut(search, (struct timeline_cut){.start = timeline->steps[i].position,
                                              .end = i + 1 < timeline->count
                                                         ? timeline->steps[i + 1].position
                                                         : UINT64_MAX,
                                              .wall_ms = wall_ms,
                                              .trusted_until_ms = UINT64_MAX});
    }
}

/* Whether step i + 1 reverses step i, which shows that only the clock between them was wrong. */
static bool is_undone(const struct timeline *timeline, uint32_t i)
{
    const struct timeline_step *step = &timeline->steps[i];

    return i > 0 && i + 1 < timeline->count &&
           distance(shift(step->to_ms, step[1].from_ms, step[1].to_ms), step->from_ms) <
               TIMELINE_STEP_MS_MIN;
}

/* Adds the cuts for `wall_ms` in segment i. The clock on either side of a jump may be the wrong one, so
 * the time is also converted from the adjacent segments' clocks. The current clock is trusted for times
 * that it has shown. */
static void search_segment(struct search *search, uint32_t i, uint64_t wall_ms, bool was_shown)
{
    const struct timeline *timeline = &search->timeline;
    const struct timeline_step *step = &timeline->steps[i];
    const bool is_last = i + 1 == timeline->count;

    if (!was_shown && wall_ms > step->from_ms && wall_ms < step->to_ms) {
        add_cut(search, (struct timeline_cut){.start = step->position,
                                              .end = step->position,
                                              .trusted_until_ms = UINT64_MAX});
    }
    add_if_contained(search, i, wall_ms);
    if (i > 0 && step->is_jump && !is_undone(timeline, i - 1) && !(is_last && was_shown)) {
        add_if_contained(search, i, shift(wall_ms, step->from_ms, step->to_ms));
    }
    if (!is_last && step[1].is_jump && !is_undone(timeline, i + 1)) {
        add_if_contained(search, i, shift(wall_ms, step[1].to_ms, step[1].from_ms));
    }
}

uint32_t timeline_cuts(const struct sm_versions_root *versions, uint64_t wall_ms,
                       struct timeline_cut ret[TIMELINE_CUTS_MAX])
{
    struct search search = {.cuts = ret};
    const struct timeline_step *first = &search.timeline.steps[0];
    struct timeline_cut untracked = {
        .end = UINT64_MAX, .wall_ms = wall_ms, .trusted_until_ms = UINT64_MAX};
    bool was_shown = false;

    timeline_read(versions->notes, &search.timeline);
    if (search.timeline.count == 0) {
        ret[0] = untracked;
        return 1;
    }
    for (uint32_t i = 0; i < search.timeline.count; i++) {
        was_shown = was_shown || segment_contains(&search.timeline, i, wall_ms);
    }
    if (!was_shown && wall_ms <= first->from_ms && wall_ms < first->to_ms) {
        const uint64_t now_ms = versions->state.wall_ms;
        untracked.end = first->position;
        untracked.trusted_until_ms = first->to_ms < now_ms ? first->to_ms : now_ms;
        if (first->from_ms == SM_WALL_MS_MAX) {
            untracked.wall_ms = 0;
            untracked.trusted_until_ms = 0;
        }
        add_cut(&search, untracked);
        was_shown = true;
    }
    for (uint32_t i = 0; i < search.timeline.count; i++) {
        search_segment(&search, i, wall_ms, was_shown);
    }
    RK_ASSERT(search.count > 0); /* every time lies in a segment or in a step */
    return search.count;
}
