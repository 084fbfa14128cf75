#include "statemachine/versions/purge.h"

#include "base/heap.h"
#include "base/min.h"
#include "statemachine/versions/rows.h"

/* A hash table that counts the deleted references to each shared author. The records of one log entry are scattered
 * over the map, so updating the author's row for each record would take more than a second in a full history. */
struct references {
    struct reference {
        uint64_t position;
        uint64_t count; /* 0: the slot is empty */
    } * slots;
    uint64_t slots_count; /* a power of two */
    uint64_t used_count;
};

static struct reference *references_find(const struct references *references, uint64_t position)
{
    const uint64_t mask = references->slots_count - 1;
    uint64_t slot = (position * UINT64_C(0x9e3779b97f4a7c15) >> 32) & mask;

    while (references->slots[slot].count > 0 && references->slots[slot].position != position) {
        slot = (slot + 1) & mask;
    }
    return &references->slots[slot];
}

/* At most half of the slots are ever used. Only a damaged history has more positions than authors. */
static void references_add(struct references *references, uint64_t position)
{
    struct reference *reference = references_find(references, position);

    if (reference->count > 0 || references->used_count < references->slots_count / 2) {
        references->used_count += reference->count == 0;
        reference->position = position;
        reference->count++;
    }
}

static void release_author(struct sm_versions *versions, struct reference reference)
{
    struct omap_entry author;
    struct row_key row;

    if (!note_find(versions->notes.root, note_author_key(&row, reference.position), &author)) {
        return;
    }
    if (author.flags > reference.count) {
        author.flags -= reference.count;
        omap_put(&versions->notes, &author);
    } else {
        (void)omap_delete(&versions->notes, author.key);
    }
}

/* Releases the shared authors of the `count` records that follow `start`. */
static void release_authors(struct sm_versions *versions, struct omap_cut start, uint64_t count)
{
    const struct omap_node *records = versions->records.root;
    const uint8_t kind = NOTE_AUTHOR;
    const struct rk_bytes authors = {.data = &kind, .size = 1};
    const uint64_t authors_count = omap_prefix_total(versions->notes.root, authors).count;
    struct references references = {.slots_count = 1};
    struct undo_record record;

    if (authors_count == 0) {
        return;
    }
    while (references.slots_count < 2 * rk_min_u64(count, authors_count)) {
        references.slots_count *= 2;
    }
    references.slots = rk_heap_zalloc(references.slots_count, sizeof(references.slots[0]));
    struct omap_place at = omap_first_after(records, start);
    for (uint64_t i = 0; i < count; i++, at = omap_next(records, at)) {
        undo_read(at.item, &record);
        if ((record.bits & UNDO_SHARES_AUTHOR) != 0) {
            references_add(&references, record.position);
        }
    }
    for (uint64_t slot = 0; slot < references.slots_count; slot++) {
        if (references.slots[slot].count > 0) {
            release_author(versions, references.slots[slot]);
        }
    }
    rk_heap_free(references.slots);
}

struct gap_mark versions_purge(struct sm_versions *versions, struct sm_versions_scope scope)
{
    struct row_key rows[2];
    const struct omap_cut start = {.key = undo_row_prefix(&rows[0], scope), .side = OMAP_BEFORE};
    const struct rk_bytes floors = note_row_key(&rows[1], NOTE_FLOOR, scope.key);
    const struct omap_total total = omap_prefix_total(versions->records.root, start.key);
    struct undo_record newest = {.position = 0};

    if (total.count > 0) {
        undo_read(omap_next_change(versions->records.root, start, total.index_max - 1), &newest);
        release_authors(versions, start, total.count);
        (void)omap_delete_prefix(&versions->records, start.key);
    }
    if (scope.is_prefix) {
        (void)omap_delete_prefix(&versions->notes, floors);
    } else {
        (void)omap_delete(&versions->notes, floors);
    }
    return (struct gap_mark){.position = newest.position, .wall_ms = newest.wall_ms};
}
