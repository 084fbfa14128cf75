#include "api/kv/history_lookahead.h"

#include "api/access.h"
#include "base/heap.h"

enum {
    LOOKAHEADS_COUNT = 8,
    SEARCHES_PER_HISTORY = 64, /* fewer searches would each block the loop for longer */
    KEYS_SIZE_MAX = 4 << 20,   /* per lookahead; the history has at most 64 times as much */
    IDENTITY_SIZE_MAX = 2 * RK_TARGET_SIZE_MAX,
};

/* A place in a listing: a version, or the cursor of a page. */
struct place {
    uint64_t position;
    struct rk_bytes key;
};

/* Cached search results. Later writes sort before the cursor, so they cannot be missing from `places`. */
struct lookahead {
    struct rk_buf identity; /* identifies the listing; empty: the lookahead is unused */
    struct rk_buf keys;
    struct place *places; /* a cursor, and the versions that follow it; they point into `keys` */
    uint32_t count;
    bool reaches_end;
    uint64_t used_at;
};

struct history_lookaheads {
    struct lookahead items[LOOKAHEADS_COUNT];
    uint64_t uses;
    uint64_t searches;
};

struct history_lookaheads *history_lookaheads_new(void)
{
    return rk_heap_zalloc(1, sizeof(struct history_lookaheads));
}

static void lookahead_clear(struct lookahead *lookahead)
{
    rk_buf_done(&lookahead->identity);
    rk_buf_done(&lookahead->keys);
    rk_heap_free(lookahead->places);
    *lookahead = (struct lookahead){.places = NULL};
}

void history_lookaheads_free(struct history_lookaheads *lookaheads)
{
    for (uint32_t i = 0; lookaheads != NULL && i < LOOKAHEADS_COUNT; i++) {
        lookahead_clear(&lookaheads->items[i]);
    }
    rk_heap_free(lookaheads);
}

uint64_t history_lookaheads_searches(const struct history_lookaheads *lookaheads)
{
    return lookaheads->searches;
}

static bool precedes(struct place a, struct place b)
{
    return a.position != b.position ? a.position > b.position : rk_bytes_compare(a.key, b.key) < 0;
}

/* -- choosing a lookahead -- */

static void identity_append(const struct api_call *call, const struct sm_root *root,
                            const struct sm_versions_query *query, struct rk_buf *buf)
{
    rk_buf_append_hex64(buf, root->lineage);
    rk_buf_append_hex64(buf, query->since_index);
    rk_buf_append_hex64(buf, query->since_wall_ms);
    rk_buf_append(buf, query->scope.key.data, query->scope.key.size);
    rk_buf_append_byte(buf, '\0');
    if (call->access != NULL) {
        access_append_identity(call->access, buf);
    }
}

static bool covers(const struct lookahead *lookahead, struct rk_bytes identity, struct place cursor)
{
    return rk_bytes_compare(rk_buf_bytes(&lookahead->identity), identity) == 0 &&
           !precedes(cursor, lookahead->places[0]) &&
           !precedes(lookahead->places[lookahead->count - 1], cursor);
}

/* Returns the lookahead that covers the query's cursor, or else the least recently used one, which is then empty. */
static struct lookahead *lookahead_for(const struct api_call *call, const struct sm_root *root,
                                       const struct sm_versions_query *query)
{
    const struct place cursor = {query->after_position, query->after_key};
    struct lookahead *oldest = &call->lookaheads->items[0];
    struct rk_buf identity;

    rk_buf_init(&identity, IDENTITY_SIZE_MAX);
    identity_append(call, root, query, &identity);
    RK_ASSERT(rk_buf_status(&identity) == RK_OK);
    for (uint32_t i = 0; i < LOOKAHEADS_COUNT; i++) {
        struct lookahead *lookahead = &call->lookaheads->items[i];
        if (covers(lookahead, rk_buf_bytes(&identity), cursor)) {
            rk_buf_done(&identity);
            return lookahead;
        }
        oldest = lookahead->used_at < oldest->used_at ? lookahead : oldest;
    }
    lookahead_clear(oldest);
    oldest->identity = identity;
    return oldest;
}

/* -- filling and reading it -- */

static void lookahead_fill(struct lookahead *lookahead, const struct sm_root *root,
                           const struct sm_versions_query *query, uint32_t wanted)
{
    struct sm_version *found = rk_heap_zalloc(1 + wanted, sizeof(*found));
    const uint32_t count = 1 + sm_versions_log(root, query, &found[1], wanted);

    found[0] = (struct sm_version){.position = query->after_position, .key = query->after_key};
    rk_buf_done(&lookahead->keys);
    rk_buf_init(&lookahead->keys, KEYS_SIZE_MAX);
    for (lookahead->count = 0; lookahead->count < count; lookahead->count++) {
        const struct rk_bytes key = found[lookahead->count].key;
        if (lookahead->keys.size + key.size > KEYS_SIZE_MAX) {
            break;
        }
        rk_buf_append(&lookahead->keys, key.data, key.size);
    }
    lookahead->reaches_end = count <= wanted && lookahead->count == count;
    rk_heap_free(lookahead->places);
    lookahead->places = rk_heap_zalloc(lookahead->count, sizeof(lookahead->places[0]));
    for (uint32_t i = 0, offset = 0; i < lookahead->count; offset += found[i++].key.size) {
        const uint32_t size = found[i].key.size;
        lookahead->places[i] =
            (struct place){found[i].position,
                           {.data = size > 0 ? lookahead->keys.data + offset : NULL, .size = size}};
    }
    rk_heap_free(found);
}

static uint32_t first_after(const struct lookahead *lookahead, struct place cursor)
{
    uint32_t low = 0;

    for (uint32_t high = lookahead->count; low < high;) {
        const uint32_t middle = low + (high - low) / 2;
        if (precedes(cursor, lookahead->places[middle])) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return low;
}

static bool version_find(const struct sm_root *root, struct place place, struct sm_version *ret)
{
    const struct sm_versions_query query = {.scope.key = place.key,
                                            .after_position = place.position + 1};

    return sm_versions_log(root, &query, ret, 1) == 1 && ret->position == place.position;
}

/* Stores the versions after the query's cursor that still exist, and moves the cursor to the last of them. */
static uint32_t lookahead_read(const struct lookahead *lookahead, const struct sm_root *root,
                               struct sm_versions_query *query, struct sm_version *ret,
                               uint32_t capacity)
{
    uint32_t count = 0;

    for (uint32_t i =
             first_after(lookahead, (struct place){query->after_position, query->after_key});
         i < lookahead->count && count < capacity; i++) {
        if (version_find(root, lookahead->places[i], &ret[count])) {
            query->after_position = ret[count].position;
            query->after_key = ret[count++].key;
        }
    }
    return count;
}

/* Whether this node has applied the cursor's write. If not, a lookahead could miss versions. */
static bool is_cursor_applied(const struct sm_root *root, const struct sm_versions_query *query)
{
    return query->after_position / 2 <= root->last_applied + root->versions.state.offset;
}

uint32_t history_lookahead_log(const struct api_call *call, const struct sm_root *root,
                               const struct sm_versions_query *query, struct sm_version *ret,
                               uint32_t capacity)
{
    const uint32_t wanted = (uint32_t)(sm_versions_usage(root).count / SEARCHES_PER_HISTORY);
    struct sm_versions_query rest = *query;

    if (call->lookaheads == NULL || !query->scope.is_prefix || query->after_position == 0 ||
        wanted < 2 * capacity || !is_cursor_applied(root, query)) {
        return sm_versions_log(root, query, ret, capacity);
    }
    struct lookahead *lookahead = lookahead_for(call, root, query);
    uint32_t count = lookahead_read(lookahead, root, &rest, ret, capacity);
    while (count < capacity && !lookahead->reaches_end) {
        lookahead_fill(lookahead, root, &rest, wanted);
        call->lookaheads->searches++;
        count += lookahead_read(lookahead, root, &rest, &ret[count], capacity - count);
    }
    lookahead->used_at = ++call->lookaheads->uses;
    if (count < capacity) {
        lookahead_clear(lookahead); /* this was the last page */
    }
    return count;
}
