/* changelog.c -- lists the versions of a key or prefix, newest first.
 *
 * The position of a version is twice that of its record. The odd number before it belongs to the value that the record
 * replaced, which is listed if no record wrote it.
 */
#include "statemachine/versions/changelog.h"

#include "base/heap.h"

static void set_value(struct sm_version *version, const struct sm_kv_entry *entry)
{
    version->has_value = true;
    version->value = entry->value;
    version->flags = entry->flags;
}

void changelog_read_author(const struct sm_root *root, const struct undo_record *record,
                           struct sm_author *ret)
{
    struct omap_entry shared = {.value = record->author};
    struct row_key row;

    if ((record->bits & UNDO_SHARES_AUTHOR) != 0) {
        (void)note_find(root->versions.notes, note_author_key(&row, record->position), &shared);
    }
    if (sm_author_decode(shared.value, ret) != RK_OK) {
        *ret = (struct sm_author){.has_accessor = false};
    }
}

/* The value that a write stored is in the key's next record, or is still live. */
static struct sm_version version_of(const struct sm_root *root, const struct undo_record *record)
{
    struct sm_version version = {
        .key = record->key,
        .index = versions_index(&root->versions.state, record->position),
        .position = 2 * record->position,
        .cause = record->cause,
        .wall_ms = record->wall_ms,
        .is_deleted = (record->bits & UNDO_DELETES) != 0,
        .is_prefix = (record->bits & UNDO_IS_PREFIX) != 0,
    };
    struct undo_record next;
    struct sm_kv_entry live;

    changelog_read_author(root, record, &version.author);
    if (undo_find_after(root->versions.records, record->key, record->position, &next)) {
        if ((next.bits & UNDO_FOLLOWS) != 0) {
            set_value(&version, &next.before);
        }
    } else if (sm_kv_get(root, record->key, &live) &&
               undo_wrote(&root->versions.state, record, &live)) {
        set_value(&version, &live);
    }
    return version;
}

/* Returns the position after which records are listed. */
static uint64_t since_position(const struct sm_root *root, const struct sm_versions_query *query)
{
    const struct sm_versions_state *state = &root->versions.state;

    if (query->since_index == 0) {
        return 0;
    }
    if (query->since_index > root->last_applied) {
        return versions_position(state, root->last_applied);
    }
    return versions_position(state, query->since_index > state->restored_index
                                        ? query->since_index
                                        : state->restored_index);
}

struct timeline_cut changelog_since_cut(const struct sm_root *root,
                                        const struct sm_versions_query *query)
{
    struct timeline_cut cuts[TIMELINE_CUTS_MAX];

    if (query->since_wall_ms == 0) {
        return (struct timeline_cut){.end = 0};
    }
    (void)timeline_cuts(&root->versions, query->since_wall_ms, cuts);
    return cuts[0];
}

static bool may_read(const struct sm_versions_query *query, struct rk_bytes key)
{
    return query->reader == NULL || acl_allows(query->reader, ACL_KEY, key, ACL_READ);
}

/* -- one key -- */

struct page {
    const struct sm_versions_query *query;
    struct timeline_cut since;
    struct sm_version *versions;
    uint32_t count;
    uint32_t capacity;
};

static void page_add(struct page *page, const struct sm_version *version)
{
    const struct sm_versions_query *query = page->query;

    if (page->count < page->capacity &&
        (query->after_position == 0 || version->position < query->after_position) &&
        (query->since_index == 0 || version->index > query->since_index) &&
        (query->since_wall_ms == 0 || version->cause != SM_CAUSE_NONE)) {
        page->versions[page->count++] = *version;
    }
}

static void page_add_unrecorded(struct page *page, const struct sm_kv_entry *entry,
                                raft_index index, uint64_t position)
{
    struct sm_version version = {.key = entry->key, .index = index, .position = position};

    set_value(&version, entry);
    page_add(page, &version);
}

static void list_key(const struct sm_root *root, struct page *page)
{
    const struct sm_versions_root *versions = &root->versions;
    const struct sm_versions_query *query = page->query;
    const struct rk_bytes key = query->scope.key;
    const uint64_t since = since_position(root, query);
    uint64_t before = query->after_position == 0 ? UINT64_MAX : query->after_position / 2 + 1;
    struct undo_record record;
    struct undo_record previous;
    struct sm_kv_entry live;

    if (sm_kv_get(root, key, &live) &&
        !(undo_find_before(versions->records, key, UINT64_MAX, &record) &&
          undo_wrote(&versions->state, &record, &live))) {
        page_add_unrecorded(page, &live, live.modify_index,
                            2 * versions_position(&versions->state, root->last_applied) + 1);
    }
    while (page->count < page->capacity &&
           undo_find_before(versions->records, key, before, &record) && record.position > since &&
           !timeline_cut_includes(&page->since, record.position, record.wall_ms)) {
        const struct sm_version version = version_of(root, &record);
        page_add(page, &version);
        before = record.position;
        /* Skip a replaced value that the same transaction wrote, because no reader ever saw it. */
        if ((record.bits & UNDO_HAS_BEFORE) != 0 && record.before.modify_index != version.index &&
            ((record.bits & UNDO_FOLLOWS) == 0 ||
             !undo_find_before(versions->records, key, before, &previous))) {
            page_add_unrecorded(page, &record.before,
                                version.index != 0 ? record.before.modify_index : 0,
                                version.position - 1);
        }
    }
}

/* -- a prefix -- */

struct candidate {
    uint64_t position;
    const struct omap_item *item;
};

/* A binary heap of the newest matching records so far. Its root is the one that would be listed last. */
struct search {
    struct omap_newest walk;
    const struct sm_versions_query *query;
    const struct timeline_cut *since;
    struct candidate *heap;
    uint32_t count;
    uint32_t capacity;
};

static bool is_listed_after(struct candidate a, struct candidate b)
{
    return a.position != b.position
               ? a.position < b.position
               : rk_bytes_compare(undo_key_of(a.item), undo_key_of(b.item)) > 0;
}

static void heap_push(struct search *search, struct candidate candidate)
{
    uint32_t at = search->count++;

    for (; at > 0 && is_listed_after(candidate, search->heap[(at - 1) / 2]); at = (at - 1) / 2) {
        search->heap[at] = search->heap[(at - 1) / 2];
    }
    search->heap[at] = candidate;
}

static void heap_pop(struct search *search)
{
    struct candidate *heap = search->heap;
    const struct candidate moved = heap[--search->count];
    uint32_t at = 0;

    for (uint32_t child = 1; child < search->count; child = 2 * at + 1) {
        child += child + 1 < search->count && is_listed_after(heap[child + 1], heap[child]);
        if (!is_listed_after(heap[child], moved)) {
            break;
        }
        heap[at] = heap[child];
        at = child;
    }
    heap[at] = moved;
}

static void visit(void *context, const struct omap_item *item)
{
    struct search *search = context;
    const struct sm_versions_query *query = search->query;
    struct undo_record record;

    undo_read(item, &record);
    const struct candidate candidate = {.position = record.position, .item = item};
    if (timeline_cut_includes(search->since, record.position, record.wall_ms)) {
        search->walk.after = record.position;
        return;
    }
    if ((2 * record.position == query->after_position &&
         rk_bytes_compare(record.key, query->after_key) <= 0) ||
        (search->count == search->capacity && is_listed_after(candidate, search->heap[0]))) {
        return;
    }
    if (search->count == search->capacity) {
        heap_pop(search);
    }
    heap_push(search, candidate);
    if (search->count == search->capacity && search->heap[0].position - 1 > search->walk.after) {
        search->walk.after = search->heap[0].position - 1;
    }
}

/* Returns the end of the range of records whose keys have the same read permission as `key`. */
static struct omap_cut range_end(const struct sm_versions_query *query, struct rk_bytes key,
                                 struct row_key *row)
{
    const struct omap_cut end = acl_key_range_end(query->reader, key);

    /* A rule name that contains a NUL would split the records of one key. */
    if (end.side == OMAP_AFTER || (end.key.size > 0 && memchr(end.key.data, 0, end.key.size))) {
        return (struct omap_cut){.key = undo_row_key(row, key, UINT64_MAX), .side = OMAP_AFTER};
    }
    return rk_bytes_has_prefix(end.key, query->scope.key)
               ? end
               : (struct omap_cut){.key = query->scope.key, .side = OMAP_AFTER_PREFIX};
}

/* Visits the readable records. Skipping hidden ones takes one step per ACL rule, not one per record. */
static void visit_readable(const struct omap_node *records, const struct sm_versions_query *query,
                           struct omap_newest *walk)
{
    const struct omap_item *item =
        undo_next_changed(records, query->scope.key, (struct omap_cut){.side = OMAP_BEFORE}, 0);
    struct row_key row;

    while (item != NULL) {
        const struct rk_bytes key = undo_key_of(item);
        const struct omap_cut end = range_end(query, key, &row);
        if (may_read(query, key)) {
            omap_visit_newest_range(records, (struct omap_cut){.key = key, .side = OMAP_BEFORE},
                                    end, walk);
        }
        item = omap_first_after(records, end).item;
        if (item != NULL && !rk_bytes_has_prefix(undo_key_of(item), query->scope.key)) {
            break;
        }
    }
}

void changelog_walk(const struct sm_root *root, const struct sm_versions_query *query,
                    struct omap_newest *walk)
{
    walk->after = since_position(root, query);
    walk->before = query->after_position == 0 ? 0 : query->after_position / 2 + 1;
    if (query->reader == NULL) {
        omap_visit_newest(root->versions.records, query->scope.key, walk);
    } else {
        visit_readable(root->versions.records, query, walk);
    }
}

static void list_prefix(const struct sm_root *root, struct page *page)
{
    const struct sm_versions_query *query = page->query;
    struct search search = {
        .walk = {.visit = visit, .context = &search},
        .query = query,
        .since = &page->since,
        .heap = rk_heap_zalloc(page->capacity, sizeof(struct candidate)),
        .capacity = page->capacity,
    };
    struct undo_record record;

    changelog_walk(root, query, &search.walk);
    page->count = search.count;
    while (search.count > 0) {
        undo_read(search.heap[0].item, &record);
        page->versions[search.count - 1] = version_of(root, &record);
        heap_pop(&search);
    }
    rk_heap_free(search.heap);
}

uint64_t sm_versions_position_after(const struct sm_root *root, raft_index index)
{
    return 2 * versions_position(&root->versions.state, index) + 1;
}

uint32_t sm_versions_log(const struct sm_root *root, const struct sm_versions_query *query,
                         struct sm_version *ret, uint32_t capacity)
{
    struct page page = {.query = query,
                        .since = changelog_since_cut(root, query),
                        .versions = ret,
                        .capacity = capacity};

    if (capacity == 0 || !sm_versions_key_is_legal(query->scope.key)) {
        return 0;
    }
    if (query->scope.is_prefix) {
        list_prefix(root, &page);
    } else if (may_read(query, query->scope.key)) {
        list_key(root, &page);
    }
    return page.count;
}
