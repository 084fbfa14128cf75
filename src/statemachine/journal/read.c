/* read.c -- lists the journal's events, and reads its other rows. */
#include <string.h>

#include "statemachine/journal/rows.h"

static const struct rk_bytes nothing = {.data = NULL, .size = 0};

struct journal_state journal_state_get(const struct omap_node *rows)
{
    struct journal_key key;
    const struct omap_entry row =
        journal_row_find(rows, journal_note_key(&key, JOURNAL_ROW_STATE, JOURNAL_NO_RING, nothing));
    struct rk_reader in = {.rest = row.value};
    struct journal_state state;

    state.began_ms = rk_read_u64(&in, 1, SM_WALL_MS_MAX);
    state.wall_ms = rk_read_u64(&in, 0, SM_WALL_MS_MAX);
    state.time_ms = rk_read_u64(&in, 0, UINT64_MAX);
    state.judged_index = rk_read_u64(&in, 0, UINT64_MAX);
    return state;
}

uint64_t journal_dropped_ms(const struct omap_node *rows, enum journal_ring ring)
{
    struct journal_key key;

    return journal_row_find(rows, journal_note_key(&key, JOURNAL_ROW_DROPPED, ring, nothing)).flags;
}

bool journal_is_down(const struct omap_node *rows, enum journal_ring ring, struct rk_bytes name)
{
    struct journal_key key;

    return omap_find(rows, journal_note_key(&key, JOURNAL_ROW_DOWN, ring, name)) != NULL;
}

static struct omap_place within(struct omap_place place, uint32_t ring)
{
    return place.item != NULL && *omap_item_key(place.item).data == ring
               ? place
               : (struct omap_place){.item = NULL};
}

void journal_cursor_init(struct journal_cursor *cursor, const struct omap_node *rows,
                         uint32_t rings, struct journal_place before)
{
    struct journal_key key;

    *cursor = (struct journal_cursor){.rows = rows};
    for (enum journal_ring ring = 1; ring < JOURNAL_RINGS_END; ring++) {
        if ((rings >> ring & 1) != 0) {
            const struct omap_cut cut = {journal_event_key(&key, ring, before), OMAP_AFTER};
            cursor->next[ring] = within(omap_first_after(rows, cut), ring);
        }
    }
}

static bool is_newer(const struct omap_item *a, const struct omap_item *b)
{
    const struct rk_bytes key = omap_item_key(a);

    return memcmp(key.data + 1, omap_item_key(b).data + 1, key.size - 1) < 0;
}

bool journal_cursor_next(struct journal_cursor *cursor, struct journal_event *ret)
{
    struct omap_place *next = cursor->next;
    uint32_t newest = JOURNAL_NO_RING;

    for (uint32_t ring = 1; ring < JOURNAL_RINGS_END; ring++) {
        if (next[ring].item != NULL &&
            (newest == JOURNAL_NO_RING || is_newer(next[ring].item, next[newest].item))) {
            newest = ring;
        }
    }
    if (newest == JOURNAL_NO_RING) {
        return false;
    }
    *ret = journal_event_of(next[newest].item);
    next[newest] = within(omap_next(cursor->rows, next[newest]), newest);
    return true;
}
