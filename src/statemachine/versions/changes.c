#include "statemachine/versions/changes.h"

#include <string.h>

#include "statemachine/versions/changelog.h"
#include "statemachine/versions/gaps.h"

struct search {
    struct omap_newest walk;
    const struct sm_root *root;
    struct timeline_cut since;
    struct sm_change_filter filter;
    struct sm_change *changes; /* the newest so far, in order */
    uint32_t count;
    uint32_t capacity;
};

/* Returns the place of the first change that is not newer than `position`. */
static uint32_t place_of(const struct search *search, uint64_t position)
{
    uint32_t low = 0;

    for (uint32_t high = search->count; low < high;) {
        const uint32_t middle = low + (high - low) / 2;
        if (search->changes[middle].position > position) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static void change_note_key(struct sm_change *change, const struct undo_record *record)
{
    *((record->bits & UNDO_DELETES) != 0 ? &change->deleted_key : &change->written_key) =
        record->key;
}

static void change_widen(struct sm_change *change, const struct undo_record *record)
{
    uint32_t folder_size = 0;

    for (uint32_t i = 0; i < change->name.size && i < record->key.size &&
                         change->name.data[i] == record->key.data[i];
         i++) {
        folder_size = record->key.data[i] == '/' ? i + 1 : folder_size;
    }
    change->name.size = folder_size;
    change->is_prefix = true;
    change->is_unrecorded |= (record->bits & UNDO_IS_PREFIX) != 0;
    change->keys_count++;
    change_note_key(change, record);
}

static void change_insert(struct search *search, uint32_t at, const struct undo_record *record)
{
    struct sm_change change = {
        .name = record->key,
        .is_prefix = (record->bits & UNDO_IS_PREFIX) != 0,
        .is_unrecorded = (record->bits & UNDO_IS_PREFIX) != 0,
        .cause = record->cause,
        .keys_count = 1,
        .index = versions_index(&search->root->versions.state, record->position),
        .position = 2 * record->position,
        .wall_ms = record->wall_ms,
    };

    change_note_key(&change, record);
    changelog_read_author(search->root, record, &change.author);
    if (!search->filter.accepts(search->filter.context, &change)) {
        return;
    }
    search->count += search->count < search->capacity;
    memmove(&search->changes[at + 1], &search->changes[at],
            (search->count - at - 1) * sizeof(change));
    search->changes[at] = change;
    const uint64_t oldest = search->changes[search->count - 1].position / 2;
    if (search->count == search->capacity && oldest - 1 > search->walk.after) {
        search->walk.after = oldest - 1;
    }
}

static void visit(void *context, const struct omap_item *item)
{
    struct search *search = context;
    struct undo_record record;

    undo_read(item, &record);
    if (timeline_cut_includes(&search->since, record.position, record.wall_ms)) {
        search->walk.after = record.position;
        return;
    }
    const uint32_t at = place_of(search, 2 * record.position);
    if (at < search->count && search->changes[at].position == 2 * record.position) {
        change_widen(&search->changes[at], &record);
    } else if (at < search->capacity) {
        change_insert(search, at, &record);
    }
}

uint32_t sm_versions_changes(const struct sm_root *root, const struct sm_versions_query *query,
                             struct sm_change_filter filter, struct sm_change *ret,
                             uint32_t capacity)
{
    struct search search = {.walk = {.visit = visit, .context = &search},
                            .root = root,
                            .since = changelog_since_cut(root, query),
                            .filter = filter,
                            .changes = ret,
                            .capacity = capacity};

    if (sm_versions_key_is_legal(query->scope.key)) {
        changelog_walk(root, query, &search.walk);
    }
    return search.count;
}

uint64_t sm_versions_complete_since_ms(const struct sm_root *root, struct rk_bytes prefix)
{
    const struct sm_versions_scope scope = {.key = prefix, .is_prefix = true};
    const uint64_t wall_ms = gaps_newest(&root->versions, scope).wall_ms;

    return wall_ms == SM_WALL_MS_MAX ? sm_versions_wall_ms(&root->versions.state, root->time_ms)
                                     : wall_ms;
}
