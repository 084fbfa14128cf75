#include "statemachine/versions/purge.h"

#include "base/heap.h"
#include "base/min.h"
#include "omap/omap_scan.h"
#include "statemachine/versions/rows.h"

/* A hash table that counts the references to each shared author. The records of one log entry are scattered
 * over the map, so updating the author's row for each record would take more than a second in a full history. */
struct references {
    struct reference {
        uint64_t position;
        uint64_t count;                 /* 0: the slot is empty */
        const struct omap_item *author; /* NULL if its row is missing */
    } *slots;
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

static void count_reference(void *context, const struct omap_item *item)
{
    struct undo_record record;

    undo_read(item, &record);
    if ((record.bits & UNDO_SHARES_AUTHOR) != 0) {
        references_add(context, record.position);
    }
}

static const uint8_t author_kind = NOTE_AUTHOR;
static const struct rk_bytes authors = {.data = &author_kind, .size = 1};

/* Counts the references of the records with `rows_prefix`. The caller frees the slots. */
static struct references references_count(const struct sm_versions *versions,
                                          struct rk_bytes rows_prefix)
{
    const uint64_t positions_max =
        rk_min_u64(omap_prefix_total(versions->records.root, rows_prefix).count,
                   omap_prefix_total(versions->notes.root, authors).count);
    struct references references = {.slots_count = 1};
    struct row_key row;

    while (references.slots_count < 2 * positions_max) {
        references.slots_count *= 2;
    }
    references.slots = rk_heap_zalloc(references.slots_count, sizeof(references.slots[0]));
    if (positions_max > 0) {
        omap_scan(versions->records.root, rows_prefix, count_reference, &references);
    }
    for (uint64_t i = 0; i < references.slots_count; i++) {
        struct reference *reference = &references.slots[i];
        if (reference->count > 0) {
            reference->author =
                omap_find(versions->notes.root, note_author_key(&row, reference->position));
        }
    }
    return references;
}

/* Subtracts the references of the records that are about to be deleted. */
static void release_authors(struct sm_versions *versions, struct rk_bytes rows_prefix)
{
    const struct references deleted = references_count(versions, rows_prefix);
    struct omap_entry author;

    for (uint64_t i = 0; i < deleted.slots_count; i++) {
        if (deleted.slots[i].author == NULL) {
            continue;
        }
        omap_item_read(deleted.slots[i].author, &author);
        if (author.flags > deleted.slots[i].count) {
            author.flags -= deleted.slots[i].count;
            omap_put(&versions->notes, &author);
        } else {
            (void)omap_delete(&versions->notes, author.key);
        }
    }
    rk_heap_free(deleted.slots);
}

/* Like release_authors(), but counts the remaining records. A deleted row is valid until sm_reclaim(). */
static void recount_authors(struct sm_versions *versions)
{
    const struct references kept = references_count(versions, (struct rk_bytes){.size = 0});
    struct omap_entry author;

    (void)omap_delete_prefix(&versions->notes, authors);
    for (uint64_t i = 0; i < kept.slots_count; i++) {
        if (kept.slots[i].author != NULL) {
            omap_item_read(kept.slots[i].author, &author);
            author.flags = kept.slots[i].count;
            omap_put(&versions->notes, &author);
        }
    }
    rk_heap_free(kept.slots);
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
        if (total.count <= omap_total(versions->records.root).count / 2) {
            release_authors(versions, start.key);
            (void)omap_delete_prefix(&versions->records, start.key);
        } else {
            (void)omap_delete_prefix(&versions->records, start.key);
            recount_authors(versions);
        }
    }
    if (scope.is_prefix) {
        (void)omap_delete_prefix(&versions->notes, floors);
    } else {
        (void)omap_delete(&versions->notes, floors);
    }
    return (struct gap_mark){.position = newest.position, .wall_ms = newest.wall_ms};
}
