#include "statemachine/versions/rows.h"

#include <stddef.h>

#include "base/array.h"
#include "statemachine/command_kind.h"

enum {
    UNDO_FIXED_SIZE = 16,
    BEFORE_SIZE = 24,
    LEASE_SIZE = 32,
    /* These bits occur only in the encoding, not in enum undo_bit. */
    HAS_LEASE = 64, /* lock_index, ttl_ms and session follow */
    IS_LOCKED = 128,
    /* Eviction leaves the tree's nodes emptier than OMAP_ITEM_OVERHEAD assumes. */
    ROW_SLACK = 16,
};

_Static_assert(UNDO_FIXED_SIZE + SM_ANNOTATED_FIXED_SIZE + SM_AUTHOR_ADDRESS_SIZE_MAX +
                       SM_AUTHOR_DESCRIPTION_SIZE_MAX + SM_AUTHOR_MESSAGE_SIZE_MAX + BEFORE_SIZE +
                       LEASE_SIZE <=
                   UNDO_VALUE_EXTRA,
               "the largest record fits a snapshot");

#define POSITION_MAX ((UINT64_C(1) << 56) - 1)

static const struct rk_bytes nothing = {.data = NULL, .size = 0};

/* Writes 8 bytes that sort like the position: its length, its significant bytes, and padding. Leading zeros would
 * fill the hints by which the map tells keys apart without reading them. A position above POSITION_MAX sorts last. */
static void put_position(uint8_t *to, uint64_t position)
{
    uint32_t size = 0;

    memset(to, position > POSITION_MAX ? UINT8_MAX : 0, sizeof(position));
    if (position <= POSITION_MAX) {
        while (position >> 8 * size != 0) {
            size++;
        }
        to[0] = (uint8_t)size;
        for (; size > 0; size--, position >>= 8) {
            to[size] = (uint8_t)position;
        }
    }
}

/* -- records -- */

struct rk_bytes undo_row_prefix(struct row_key *row, struct sm_versions_scope scope)
{
    RK_ASSERT(scope.key.size <= RK_KEY_SIZE_MAX);
    if (scope.key.size > 0) {
        rk_bytes_copy(row->bytes, scope.key);
    }
    row->bytes[scope.key.size] = 0;
    return (struct rk_bytes){.data = row->bytes,
                             .size = scope.key.size + (scope.is_prefix ? 0U : 1U)};
}

struct rk_bytes undo_row_key(struct row_key *row, struct rk_bytes key, uint64_t position)
{
    (void)undo_row_prefix(row, (struct sm_versions_scope){.key = key});
    put_position(&row->bytes[key.size + 1], position);
    return (struct rk_bytes){.data = row->bytes, .size = key.size + UNDO_KEY_EXTRA};
}

void undo_encode(const struct undo_record *record, struct rk_buf *value)
{
    const struct sm_kv_entry *before = &record->before;
    const bool has_before = (record->bits & UNDO_HAS_BEFORE) != 0;
    const bool has_lease = has_before && (before->lock_index != 0 || before->ttl_ms != 0);
    uint8_t fixed[UNDO_FIXED_SIZE + BEFORE_SIZE + LEASE_SIZE];
    size_t size = UNDO_FIXED_SIZE;

    fixed[0] = record->cause;
    fixed[1] = (uint8_t)(record->bits | (has_lease ? HAS_LEASE : 0) |
                         (has_lease && before->is_locked ? IS_LOCKED : 0));
    rk_le_put_u16(&fixed[2], (uint16_t)record->author.size);
    rk_le_put_u32(&fixed[4], record->ordinal);
    rk_le_put_u64(&fixed[8], record->wall_ms);
    if (has_before) {
        rk_le_put_u64(&fixed[16], before->flags);
        rk_le_put_u64(&fixed[24], before->create_index);
        rk_le_put_u64(&fixed[32], before->modify_index);
        size += BEFORE_SIZE;
    }
    if (has_lease) {
        rk_le_put_u64(&fixed[40], before->lock_index);
        rk_le_put_u64(&fixed[48], before->ttl_ms);
        memcpy(&fixed[56], before->session.bytes, RK_UUID_SIZE);
        size += LEASE_SIZE;
    }
    rk_buf_append(value, fixed, size);
    rk_buf_append(value, record->author.data, record->author.size);
    rk_buf_append(value, before->value.data, has_before ? before->value.size : 0);
}

static uint32_t author_offset(uint8_t bits)
{
    return UNDO_FIXED_SIZE + ((bits & UNDO_HAS_BEFORE) != 0 ? (uint32_t)BEFORE_SIZE : 0U) +
           ((bits & HAS_LEASE) != 0 ? (uint32_t)LEASE_SIZE : 0U);
}

static struct rk_bytes key_of_row(struct rk_bytes row_key)
{
    return (struct rk_bytes){.data = row_key.data, .size = row_key.size - UNDO_KEY_EXTRA};
}

static void decode(const struct omap_entry *entry, struct undo_record *ret)
{
    const uint8_t *from = entry->value.data;
    const uint32_t author_at = author_offset(from[1]);
    const uint32_t value_at = author_at + rk_le_u16(&from[2]);

    *ret = (struct undo_record){
        .key = key_of_row(entry->key),
        .position = entry->modify_index,
        .wall_ms = rk_le_u64(&from[8]),
        .ordinal = rk_le_u32(&from[4]),
        .cause = from[0],
        .bits = (uint8_t)(from[1] & ~(HAS_LEASE | IS_LOCKED)),
        .author = sm_command_part(entry->value, author_at, value_at - author_at),
        .before = {.key = key_of_row(entry->key),
                   .value = sm_command_part(entry->value, value_at, entry->value.size - value_at)},
    };
    if ((from[1] & UNDO_HAS_BEFORE) != 0) {
        ret->before.flags = rk_le_u64(&from[16]);
        ret->before.create_index = rk_le_u64(&from[24]);
        ret->before.modify_index = rk_le_u64(&from[32]);
    }
    if ((from[1] & HAS_LEASE) != 0) {
        ret->before.lock_index = rk_le_u64(&from[40]);
        ret->before.ttl_ms = rk_le_u64(&from[48]);
        ret->before.is_locked = (from[1] & IS_LOCKED) != 0;
        memcpy(ret->before.session.bytes, &from[56], RK_UUID_SIZE);
    }
}

void undo_read(const struct omap_item *item, struct undo_record *ret)
{
    struct omap_entry entry;

    omap_item_read(item, &entry);
    decode(&entry, ret);
}

struct rk_bytes undo_key_of(const struct omap_item *item)
{
    return key_of_row(omap_item_key(item));
}

static bool read_if_of_key(const struct omap_item *item, struct rk_bytes key,
                           struct undo_record *ret)
{
    if (item == NULL || rk_bytes_compare(undo_key_of(item), key) != 0) {
        return false;
    }
    undo_read(item, ret);
    return true;
}

bool undo_find_after(const struct omap_node *records, struct rk_bytes key, uint64_t position,
                     struct undo_record *ret)
{
    struct row_key row;
    const struct omap_cut cut = {.key = undo_row_key(&row, key, position), .side = OMAP_AFTER};

    return read_if_of_key(omap_first_after(records, cut).item, key, ret);
}

bool undo_find_before(const struct omap_node *records, struct rk_bytes key, uint64_t position,
                      struct undo_record *ret)
{
    struct row_key row;
    const struct omap_cut cut = {.key = undo_row_key(&row, key, position), .side = OMAP_BEFORE};

    return read_if_of_key(omap_last_before(records, cut).item, key, ret);
}

struct omap_total undo_total(const struct omap_node *records, struct rk_bytes key)
{
    struct row_key row;

    return omap_prefix_total(records,
                             undo_row_prefix(&row, (struct sm_versions_scope){.key = key}));
}

uint32_t undo_writes_count(const struct omap_node *records, struct rk_bytes key)
{
    struct undo_record newest;

    return undo_find_before(records, key, UINT64_MAX, &newest) ? newest.ordinal : 0;
}

const struct omap_item *undo_next_changed(const struct omap_node *records, struct rk_bytes prefix,
                                          struct omap_cut cut, uint64_t position)
{
    if (rk_bytes_compare(cut.key, prefix) < 0) {
        cut = (struct omap_cut){.key = prefix, .side = OMAP_BEFORE};
    }
    const struct omap_item *item = omap_next_change(records, cut, position);
    return item != NULL && rk_bytes_has_prefix(undo_key_of(item), prefix) ? item : NULL;
}

/* A restore sets the indexes of all keys to that of the restore, so earlier indexes are not comparable. */
bool undo_wrote(const struct sm_versions_state *state, const struct undo_record *record,
                const struct sm_kv_entry *live)
{
    const raft_index index = versions_index(state, record->position);

    if ((record->bits & UNDO_DELETES) != 0) {
        return false;
    }
    if (index != 0) {
        return index == live->modify_index;
    }
    return live->modify_index == state->restored_index && (record->bits & UNDO_IS_EXCLUDED) == 0 &&
           live->ttl_ms == 0 && !live->is_locked;
}

static bool author_is_legal(struct rk_bytes bytes)
{
    struct sm_author author;

    return sm_author_decode(bytes, &author) == RK_OK && sm_author_size(&author) == bytes.size;
}

bool undo_row_is_legal(const struct omap_entry *entry)
{
    const uint8_t *value = entry->value.data;
    struct undo_record record;
    struct row_key row;

    if (entry->key.size < UNDO_KEY_EXTRA || !sm_versions_key_is_legal(key_of_row(entry->key)) ||
        entry->value.size < UNDO_FIXED_SIZE ||
        (value[1] & (HAS_LEASE | UNDO_HAS_BEFORE)) == HAS_LEASE ||
        entry->value.size < author_offset(value[1]) + rk_le_u16(&value[2])) {
        return false;
    }
    decode(entry, &record);
    const bool has_before = (record.bits & UNDO_HAS_BEFORE) != 0;
    return rk_bytes_compare(undo_row_key(&row, record.key, record.position), entry->key) == 0 &&
           record.cause > SM_CAUSE_NONE && record.cause < SM_CAUSES_END &&
           record.wall_ms <= SM_WALL_MS_MAX && (record.key.size > 0 || !has_before) &&
           record.before.value.size <= (has_before ? (uint32_t)RK_VALUE_SIZE_MAX : 0U) &&
           (record.author.size == 0 || author_is_legal(record.author));
}

/* -- notes -- */

struct rk_bytes note_row_key(struct row_key *row, enum note_kind kind, struct rk_bytes name)
{
    RK_ASSERT(name.size < sizeof(row->bytes));
    row->bytes[0] = (uint8_t)kind;
    if (name.size > 0) {
        rk_bytes_copy(&row->bytes[1], name);
    }
    return (struct rk_bytes){.data = row->bytes, .size = 1 + name.size};
}

struct rk_bytes note_position_key(struct row_key *row, enum note_kind kind, uint64_t position)
{
    row->bytes[0] = (uint8_t)kind;
    put_position(&row->bytes[1], position);
    return (struct rk_bytes){.data = row->bytes, .size = 1 + sizeof(position)};
}

bool note_find(const struct omap_node *notes, struct rk_bytes row_key, struct omap_entry *ret)
{
    const struct omap_item *item = omap_find(notes, row_key);

    if (item != NULL) {
        omap_item_read(item, ret);
    }
    return item != NULL;
}

struct rk_bytes versions_excludes(const struct omap_node *notes)
{
    struct omap_entry entry;
    struct row_key row;

    return note_find(notes, note_row_key(&row, NOTE_EXCLUDES, nothing), &entry) ? entry.value
                                                                                : nothing;
}

bool versions_list_covers(struct rk_bytes excludes, struct rk_bytes key)
{
    struct rk_bytes prefix;

    while (sm_versions_exclude_next(&excludes, &prefix)) {
        if (rk_bytes_has_prefix(key, prefix)) {
            return true;
        }
    }
    return false;
}

static bool erased_name_is_legal(struct rk_bytes name)
{
    if (name.size > 1 && name.data[name.size - 1] == 0) {
        name.size--;
    }
    return sm_versions_key_is_legal(name);
}

bool note_row_is_legal(const struct omap_entry *entry)
{
    const struct sm_command_versions_config config = {.excludes = entry->value};
    struct row_key row;

    if (entry->key.size == 0 || entry->flags > SM_WALL_MS_MAX) {
        return false;
    }
    switch (*entry->key.data) {
    case NOTE_AUTHOR:
        return rk_bytes_compare(note_author_key(&row, entry->modify_index), entry->key) == 0 &&
               author_is_legal(entry->value);
    case NOTE_ERASED:
        return entry->value.size == 0 &&
               erased_name_is_legal(sm_command_part(entry->key, 1, entry->key.size - 1));
    case NOTE_FLOOR:
        return entry->key.size <= 1 + RK_KEY_SIZE_MAX && entry->value.size == 0;
    case NOTE_GAP:
        return entry->key.size <= 2 + RK_KEY_SIZE_MAX && entry->value.size <= 1 + RK_KEY_SIZE_MAX;
    case NOTE_SWEEP:
        return entry->key.size == 1 && sm_versions_key_is_legal(entry->value);
    case NOTE_STEP:
        return rk_bytes_compare(note_position_key(&row, NOTE_STEP, entry->modify_index),
                                entry->key) == 0 &&
               entry->value.size == NOTE_STEP_SIZE &&
               rk_le_u64(entry->value.data) <= SM_WALL_MS_MAX &&
               entry->value.data[NOTE_STEP_SIZE - 1] <= 1;
    case NOTE_TERM:
        return entry->key.size == 1 && entry->value.size == NOTE_TERM_SIZE;
    case NOTE_EXCLUDES:
        return entry->key.size == 1 && sm_versions_config_is_legal(&config);
    default:
        return false;
    }
}

/* -- the state -- */

uint64_t versions_size(const struct omap_node *records, const struct omap_node *notes)
{
    const struct omap_total of_records = omap_total(records);
    const struct omap_total of_notes = omap_total(notes);

    return of_records.size + of_notes.size + ROW_SLACK * (of_records.count + of_notes.count);
}

#define NUMBER(field) offsetof(struct sm_versions_state, field)
static const size_t numbers[] = {
    NUMBER(max_size),  NUMBER(max_versions),   NUMBER(max_age_ms),     NUMBER(size_cap),
    NUMBER(offset),    NUMBER(restored_index), NUMBER(floor_position), NUMBER(floor_ms),
    NUMBER(wall_ms),   NUMBER(wall_set_ms),    NUMBER(oldest_ms),      NUMBER(swept_ms),
    NUMBER(evictions),
};
#undef NUMBER
enum { NUMBERS_COUNT = RK_COUNT_OF(numbers) };
_Static_assert(VERSIONS_STATE_SIZE == 8 + 8 * NUMBERS_COUNT, "the switches, then the numbers");

void versions_state_encode(const struct sm_versions_state *state, uint8_t ret[VERSIONS_STATE_SIZE])
{
    rk_le_put_u64(ret, (state->is_enabled ? 1U : 0U) | (state->includes_locks ? 2U : 0U) |
                           (state->includes_ttl ? 4U : 0U) | (state->has_excludes ? 8U : 0U));
    for (size_t i = 0; i < NUMBERS_COUNT; i++) {
        uint64_t number = 0;
        memcpy(&number, (const uint8_t *)state + numbers[i], sizeof(number));
        rk_le_put_u64(&ret[8 + 8 * i], number);
    }
}

enum rk_status versions_state_decode(struct rk_bytes bytes, struct sm_versions_state *ret)
{
    if (bytes.size != VERSIONS_STATE_SIZE || rk_le_u64(bytes.data) > 15) {
        return RK_CORRUPT;
    }
    struct sm_versions_state state = {.is_configured = true,
                                      .is_enabled = (*bytes.data & 1) != 0,
                                      .includes_locks = (*bytes.data & 2) != 0,
                                      .includes_ttl = (*bytes.data & 4) != 0,
                                      .has_excludes = (*bytes.data & 8) != 0};
    for (size_t i = 0; i < NUMBERS_COUNT; i++) {
        const uint64_t number = rk_le_u64(&bytes.data[8 + 8 * i]);
        memcpy((uint8_t *)&state + numbers[i], &number, sizeof(number));
    }
    const struct sm_command_versions_config config = {.fields = SM_VERSIONS_FIELDS_ALL,
                                                      .max_size = state.max_size,
                                                      .max_versions = state.max_versions,
                                                      .max_age_ms = state.max_age_ms,
                                                      .wall_ms = state.wall_ms};
    if (!sm_versions_config_is_legal(&config) || state.size_cap > SM_VERSIONS_SIZE_MAX ||
        state.offset > POSITION_MAX / 2 || state.restored_index > POSITION_MAX / 2 ||
        state.floor_ms > SM_WALL_MS_MAX || state.oldest_ms > SM_WALL_MS_MAX ||
        state.swept_ms > SM_WALL_MS_MAX) {
        return RK_CORRUPT;
    }
    *ret = state;
    return RK_OK;
}
