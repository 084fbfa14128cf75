#include "statemachine/versions/renames.h"

#include "base/heap.h"
#include "omap/omap_scan.h"
#include "statemachine/versions/rows.h"

/* The records of the keys that were renamed away, in a hash table by position. */
struct search {
    const struct sm_root *root;
    struct rk_bytes rows_prefix; /* row key prefix of the scope */
    struct source {
        uint64_t position;            /* 0: the slot is empty */
        const struct omap_item *item; /* NULL once it has been visited */
    } *slots;
    uint64_t slots_count; /* a power of two; 0 while the sources are being counted */
    uint64_t sources_count;
    sm_versions_name_visit *visit;
    void *context;
};

static struct source *source_at(const struct search *search, uint64_t position)
{
    const uint64_t mask = search->slots_count - 1;
    uint64_t slot = (position * UINT64_C(0x9e3779b97f4a7c15) >> 32) & mask;

    while (search->slots[slot].position != 0 && search->slots[slot].position != position) {
        slot = (slot + 1) & mask;
    }
    return &search->slots[slot];
}

/* Counts a source that is outside the scope, or stores it if the table exists. */
static void add_source(void *context, const struct omap_item *item)
{
    struct search *search = context;
    struct undo_record record;

    undo_read(item, &record);
    if (record.cause != SM_CAUSE_RENAME || (record.bits & UNDO_DELETES) == 0 ||
        rk_bytes_has_prefix(omap_item_key(item), search->rows_prefix)) {
        return;
    }
    if (search->slots == NULL) {
        search->sources_count++;
    } else {
        *source_at(search, record.position) = (struct source){record.position, item};
    }
}

/* Returns the position at which the key of `record` was created, or 0 if the record does not show it. The indexes in
 * a restored record belong to another cluster. */
static uint64_t creation_of(const struct sm_versions_state *state, const struct undo_record *record)
{
    if ((record->bits & UNDO_HAS_BEFORE) == 0) {
        return record->position;
    }
    return versions_index(state, record->position) != 0
               ? versions_position(state, record->before.create_index)
               : 0;
}

/* Follows the chain of renames that ends with the creation of a key at `position`. */
static void follow(const struct search *search, uint64_t position)
{
    const struct sm_versions_root *versions = &search->root->versions;
    struct undo_record record;

    for (struct source *source = source_at(search, position); source->item != NULL;
         source = source_at(search, creation_of(&versions->state, &record))) {
        undo_read(source->item, &record);
        source->item = NULL;
        search->visit(search->context, record.key);
        /* Go back to the oldest record since the key was last created. */
        for (struct undo_record older;
             (record.bits & UNDO_HAS_BEFORE) != 0 &&
             undo_find_before(versions->records, record.key, record.position, &older) &&
             (older.bits & UNDO_DELETES) == 0;) {
            record = older;
        }
    }
}

static void follow_record(void *context, const struct omap_item *item)
{
    const struct search *search = context;
    struct undo_record record;

    undo_read(item, &record);
    follow(search, creation_of(&search->root->versions.state, &record));
}

void sm_versions_visit_earlier_names(const struct sm_root *root, struct sm_versions_scope scope,
                                     sm_versions_name_visit *visit, void *context)
{
    const struct sm_versions_root *versions = &root->versions;
    const struct rk_bytes all = {.size = 0};
    struct sm_kv_entry live;
    struct row_key row;
    struct search search = {.root = root,
                            .rows_prefix = undo_row_prefix(&row, scope),
                            .visit = visit,
                            .context = context};

    omap_scan(versions->records, all, add_source, &search);
    if (search.sources_count == 0) {
        return;
    }
    for (search.slots_count = 1; search.slots_count < 2 * search.sources_count;) {
        search.slots_count *= 2;
    }
    search.slots = rk_heap_zalloc(search.slots_count, sizeof(search.slots[0]));
    omap_scan(versions->records, all, add_source, &search);
    omap_scan(versions->records, search.rows_prefix, follow_record, &search);
    /* The key's own records may have been evicted or forgotten. */
    if (!scope.is_prefix && sm_kv_get(root, scope.key, &live)) {
        follow(&search, versions_position(&versions->state, live.create_index));
    }
    rk_heap_free(search.slots);
}
