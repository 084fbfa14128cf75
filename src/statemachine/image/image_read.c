/* image_read.c -- reads an image record by record, to build a state machine or only to verify it. */
#include "acl/store.h"
#include "base/assert.h"
#include "base/heap.h"
#include "base/le.h"
#include "statemachine/image/image_tables.h"
#include "statemachine/levels.h"
#include "statemachine/size.h"

_Static_assert(RK_VALUE_SIZE_MAX + UNDO_VALUE_EXTRA <= SM_IMAGE_VALUE_SIZE_MAX,
               "the largest undo record fits an entry");
_Static_assert(SM_IMAGE_ENTRY_SIZE_MAX ==
                   IMAGE_ENTRY_FIXED_SIZE + SM_IMAGE_KEY_SIZE_MAX + SM_IMAGE_VALUE_SIZE_MAX,
               "the largest entry fits a record");

struct sm_image_reader {
    struct sm *sm;
    uint64_t digest;     /* the expected digest, from the header record */
    uint8_t type;        /* the previous record's type, or 0 */
    uint32_t size;       /* the previous record's body size */
    struct rk_buf after; /* the last key read from the current table */
    bool has_after;
    bool has_failed;
    raft_index last_applied;          /* the image's applied index */
    struct sm_image_restore *restore; /* NULL: load the entries unchanged */
    struct omap_total *totals; /* by type; only in a checker, which stores just session IDs */
    uint64_t services_count;
    bool has_acls;
};

struct sm_image_reader *sm_image_reader_new(void)
{
    struct sm_image_reader *reader = rk_heap_zalloc(1, sizeof(*reader));

    reader->sm = sm_new();
    rk_buf_init(&reader->after, SM_IMAGE_KEY_SIZE_MAX);
    return reader;
}

struct sm_image_reader *sm_image_reader_new_restoring(struct sm_image_restore *restore)
{
    struct sm_image_reader *reader = sm_image_reader_new();

    reader->restore = restore;
    return reader;
}

struct sm_image_reader *sm_image_checker_new(void)
{
    struct sm_image_reader *checker = sm_image_reader_new();

    checker->totals = rk_heap_zalloc(SM_IMAGE_TABLE_TYPE_MAX + 1, sizeof(*checker->totals));
    return checker;
}

struct sm *sm_image_reader_take(struct sm_image_reader *reader)
{
    struct sm *sm = reader->sm;

    reader->sm = NULL;
    return sm;
}

void sm_image_reader_free(struct sm_image_reader *reader)
{
    if (reader != NULL) {
        sm_free(reader->sm);
        rk_buf_done(&reader->after);
        rk_heap_free(reader->totals);
        rk_heap_free(reader);
    }
}

static enum rk_status read_numbers(struct sm_image_reader *reader, struct rk_bytes body)
{
    struct sm *sm = reader->sm;

    if (body.size != IMAGE_NUMBERS_SIZE || rk_le_u32(body.data) != IMAGE_NUMBERS_VERSION ||
        rk_le_u32(body.data + 4) != IMAGE_NUMBERS_COUNT) {
        return RK_CORRUPT;
    }
    sm->last_applied = rk_le_u64(body.data + 8);
    sm->kv_index = rk_le_u64(body.data + 16);
    sm->tombstones.floor = rk_le_u64(body.data + 24);
    sm->session_index = rk_le_u64(body.data + 32);
    sm->time_ms = rk_le_u64(body.data + 40);
    reader->digest = rk_le_u64(body.data + 48);
    reader->last_applied = sm->last_applied;
    if (reader->restore != NULL) {
        reader->restore->image_time_ms = sm->time_ms;
    }
    sm_history_begin_after(&sm->history, sm->last_applied);
    return sm->kv_index <= sm->last_applied && sm->tombstones.floor <= sm->kv_index ? RK_OK
                                                                                    : RK_CORRUPT;
}

enum rk_status sm_image_entry_next(struct rk_bytes *rest, struct omap_entry *ret)
{
    if (rest->size < IMAGE_ENTRY_FIXED_SIZE) {
        return RK_CORRUPT;
    }
    const uint8_t *from = rest->data;
    const uint32_t key_size = rk_le_u32(from);
    const uint32_t value_size = rk_le_u32(from + 4);
    if (key_size > SM_IMAGE_KEY_SIZE_MAX || value_size > SM_IMAGE_VALUE_SIZE_MAX ||
        rest->size - IMAGE_ENTRY_FIXED_SIZE < key_size + value_size) {
        return RK_CORRUPT;
    }
    *ret = (struct omap_entry){
        .key = {.data = from + IMAGE_ENTRY_FIXED_SIZE, .size = key_size},
        .value = {.data = from + IMAGE_ENTRY_FIXED_SIZE + key_size, .size = value_size},
        .flags = rk_le_u64(from + 8),
        .create_index = rk_le_u64(from + 16),
        .modify_index = rk_le_u64(from + 24),
        .lock_index = rk_le_u64(from + 32),
    };
    rest->data += IMAGE_ENTRY_FIXED_SIZE + key_size + value_size;
    rest->size -= IMAGE_ENTRY_FIXED_SIZE + key_size + value_size;
    return RK_OK;
}

static bool is_within_limits(const struct sm_image_reader *reader,
                             const struct sm_image_table *table, const struct omap_entry *entry)
{
    const struct sm_versions_state *state = &reader->sm->versions.state;

    if (table->has_positions) {
        return state->is_configured &&
               entry->modify_index <= versions_position(state, reader->last_applied);
    }
    return entry->key.size <= RK_KEY_SIZE_MAX + (table->type == SM_IMAGE_QUEUES ? 1U : 0U) &&
           (entry->value.size <= RK_VALUE_SIZE_MAX || table->type == SM_IMAGE_SCHEMAS ||
            table->type == SM_IMAGE_APPS) &&
           entry->modify_index <= reader->last_applied;
}

static bool is_legal(const struct sm_image_reader *reader, const struct sm_image_table *table,
                     const struct omap_entry *entry)
{
    return entry->create_index > 0 && entry->create_index <= entry->modify_index &&
           is_within_limits(reader, table, entry) &&
           (!reader->has_after || rk_bytes_compare(rk_buf_bytes(&reader->after), entry->key) < 0) &&
           table->is_legal(entry);
}

static void count(struct sm_image_reader *checker, uint8_t type, const struct omap_entry *entry)
{
    struct omap_total *total = &checker->totals[type];

    total->count++;
    total->size += omap_size_of(entry->key.size, entry->value.size);
    checker->services_count +=
        type == SM_IMAGE_REGISTRY && *entry->key.data == REGISTRY_ROW_SERVICE;
    checker->has_acls |= type == SM_IMAGE_REGISTRY && *entry->key.data == ACL_ROW;
    total->digest += omap_entry_hash(entry);
    if (type == SM_IMAGE_SESSIONS && total->count <= SM_SESSIONS_MAX) {
        omap_put(&checker->sm->sessions,
                 &(struct omap_entry){.key = entry->key, .create_index = 1, .modify_index = 1});
    }
}

/* Returns false if the entry contradicts an earlier one. */
static bool keep(struct sm_image_reader *reader, const struct sm_image_table *table,
                 struct omap_entry *entry)
{
    if (reader->totals != NULL) {
        count(reader, table->type, entry);
        return true;
    }
    if (table->type == SM_IMAGE_APPS) {
        return sm_apps_load(&reader->sm->apps, entry,
                            reader->restore != NULL ? reader->restore->index : 0);
    }
    if (reader->restore != NULL && !table->has_positions) {
        sm_restore_adapt(reader->restore, table->type, entry);
        sm_restore_follow(reader->sm, table->type, entry);
    }
    omap_put(sm_image_table_map(table, reader->sm), entry);
    return true;
}

static enum rk_status read_entries(struct sm_image_reader *reader,
                                   const struct sm_image_table *table, struct rk_bytes body)
{
    struct rk_bytes rest = body;

    do {
        struct omap_entry entry;
        const uint32_t taken = body.size - rest.size;
        if (taken >= SM_IMAGE_RECORD_SIZE_TARGET || sm_image_entry_next(&rest, &entry) != RK_OK ||
            !is_legal(reader, table, &entry) || !keep(reader, table, &entry)) {
            return RK_CORRUPT;
        }
        rk_buf_reset(&reader->after);
        rk_buf_append(&reader->after, entry.key.data, entry.key.size);
        reader->has_after = true;
    } while (rest.size > 0);
    return RK_OK;
}

static enum rk_status read_record(struct sm_image_reader *reader, uint8_t type,
                                  struct rk_bytes body)
{
    if (reader->type == 0 || type == SM_IMAGE_NUMBERS) {
        return reader->type == 0 && type == SM_IMAGE_NUMBERS ? read_numbers(reader, body)
                                                             : RK_CORRUPT;
    }
    if (type == SM_IMAGE_HISTORY) {
        if (type == reader->type && reader->size < SM_HISTORY_RECORD_SIZE) {
            return RK_CORRUPT;
        }
        return sm_history_read(&reader->sm->history, body, reader->last_applied);
    }
    const struct sm_image_table *table = sm_image_table_of(type);
    if (table == NULL || type < reader->type || reader->type == SM_IMAGE_HISTORY ||
        (type == reader->type && reader->size < SM_IMAGE_RECORD_SIZE_TARGET)) {
        return RK_CORRUPT;
    }
    /* Reject tables above the backup's declared feature level. */
    const uint32_t level = type == SM_IMAGE_JOURNAL  ? SM_JOURNAL_LEVEL
                           : type == SM_IMAGE_QUEUES ? SM_QUEUES_LEVEL
                           : type == SM_IMAGE_APPS   ? SM_APPS_LEVEL
                                                     : SM_VERSIONS_LEVEL;
    if (reader->totals != NULL && type > SM_IMAGE_REGISTRY && reader->sm->feature_level < level) {
        return RK_CORRUPT;
    }
    if (table->read != NULL) {
        return type > reader->type ? table->read(reader->sm, body) : RK_CORRUPT;
    }
    reader->has_after = reader->has_after && type == reader->type;
    return read_entries(reader, table, body);
}

enum rk_status sm_image_read(struct sm_image_reader *reader, uint8_t type, struct rk_bytes body)
{
    if (!reader->has_failed) {
        reader->has_failed = read_record(reader, type, body) != RK_OK;
        reader->type = type;
        reader->size = body.size;
    }
    return reader->has_failed ? RK_CORRUPT : RK_OK;
}

/* Verifies that every lock refers to an existing key and session. */
static bool locks_are_legal(const struct sm *sm)
{
    const struct omap_cut start = {.side = OMAP_BEFORE};
    struct omap_entry entry;

    for (struct omap_place at = omap_first_after(sm->locks.root, start); at.item != NULL;
         at = omap_next(sm->locks.root, at)) {
        omap_item_read(at.item, &entry);
        if (omap_find(sm->kv.root, entry.key) == NULL ||
            omap_find(sm->sessions.root, entry.value) == NULL) {
            return false;
        }
    }
    return true;
}

/* Verifies that every TTL refers to an existing key. */
static bool ttls_are_legal(const struct sm *sm)
{
    const struct omap_cut start = {.side = OMAP_BEFORE};
    struct omap_entry entry;

    for (struct omap_place at = omap_first_after(sm->ttls.root, start); at.item != NULL;
         at = omap_next(sm->ttls.root, at)) {
        omap_item_read(at.item, &entry);
        if (omap_find(sm->kv.root, entry.key) == NULL) {
            return false;
        }
    }
    return true;
}

enum rk_status sm_image_finish(struct sm_image_reader *reader, struct sm **ret)
{
    if (reader->has_failed || reader->type == 0 ||
        !sm_tombstones_are_legal(&reader->sm->tombstones) || !locks_are_legal(reader->sm) ||
        !ttls_are_legal(reader->sm)) {
        return RK_CORRUPT;
    }
    sm_lock_rebuild(reader->sm);
    sm_once_rebuild(reader->sm);
    sm_catalog_rebuild(reader->sm);
    registry_rebuild(&reader->sm->registry);
    sm_deadline_rebuild(reader->sm);
    sm_queue_rebuild(reader->sm);
    const struct sm_root root = sm_publish(reader->sm);
    if (sm_digest(&root) != reader->digest) {
        return RK_CORRUPT;
    }
    *ret = reader->sm;
    reader->sm = NULL;
    return RK_OK;
}

/* Enforces the state machine's table limits, which also bounds a checker's memory. */
static bool counts_are_legal(const struct omap_total *totals)
{
    return totals[SM_IMAGE_TOMBSTONES].count <= SM_TOMBSTONES_MAX / 2 &&
           totals[SM_IMAGE_TOMBSTONES_OLD].count <= SM_TOMBSTONES_MAX / 2 &&
           totals[SM_IMAGE_SESSIONS].count <= SM_SESSIONS_MAX;
}

/* Whether key history positions stay in range when a restore adds the backup's last index to their offset. */
static bool positions_are_restorable(const struct sm_image_reader *checker)
{
    const struct sm_versions_state *state = &checker->sm->versions.state;
    const uint64_t max = UINT64_C(1) << 53;

    return !state->is_configured || (state->offset <= max && checker->last_applied <= max);
}

enum rk_status sm_image_check(const struct sm_image_reader *checker, struct sm_image_summary *ret)
{
    if (checker->has_failed || checker->type == 0 || !counts_are_legal(checker->totals) ||
        !positions_are_restorable(checker)) {
        return RK_CORRUPT;
    }
    const struct sm_root root = sm_publish(checker->sm);
    if (sm_digest_of(checker->totals, &root) != checker->digest) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_image_summary){.last_applied = checker->last_applied,
                                     .time_ms = root.time_ms,
                                     .feature_level = root.feature_level,
                                     .digest = checker->digest,
                                     .size = sm_size_of_image(checker->totals),
                                     .services_count = checker->services_count,
                                     .has_acls = checker->has_acls};
    for (uint32_t type = 0; type <= SM_IMAGE_TABLE_TYPE_MAX; type++) {
        ret->counts[type] = checker->totals[type].count;
    }
    return RK_OK;
}

bool sm_image_has_session(const struct sm_image_reader *checker, struct rk_bytes id)
{
    return omap_find(checker->sm->sessions.root, id) != NULL;
}
