#include "statemachine/image/image_tables.h"

#include "base/le.h"
#include "statemachine/catalog.h"
#include "statemachine/journal/rows.h"
#include "statemachine/levels.h"
#include "statemachine/queue_rows.h"
#include "statemachine/table_rows.h"
#include "statemachine/versions/rows.h"

static bool kv_is_legal(const struct omap_entry *entry)
{
    return entry->key.size > 0;
}

static bool tombstone_is_legal(const struct omap_entry *entry)
{
    struct sm_tombstone_row tombstone;

    return sm_tombstone_row_read(entry, &tombstone) &&
           tombstone.prefix_index <= tombstone.delete_index;
}

/* sm_image_finish() verifies that the locked key exists. */
static bool lock_is_legal(const struct omap_entry *entry)
{
    struct sm_lock_row lock;

    return sm_lock_row_read(entry, &lock) && lock.key.size > 0;
}

static bool delay_is_legal(const struct omap_entry *entry)
{
    struct sm_delay_row delay;

    return sm_delay_row_read(entry, &delay) && delay.key.size > 0 && delay.ends_ms > 0;
}

static bool session_is_legal(const struct omap_entry *entry)
{
    struct sm_session_row session;
    struct session_record record;

    return sm_session_row_read(entry, &session) && session.renew_index >= session.modify_index &&
           session_record_decode(session.record, &record) == RK_OK &&
           ((record.ttl_ms > 0) == (session.ends_ms > 0) || session.ends_ms == SM_SESSION_OVERDUE);
}

static bool token_is_legal(const struct omap_entry *entry)
{
    struct sm_once_row once;
    struct sm_result result;

    if (!sm_once_row_read(entry, &once) || once.key.size == 0 ||
        once.key.size > SM_TOKEN_SIZE_MAX || once.ends_ms == 0) {
        return false;
    }
    sm_result_init(&result);
    const bool is_result = sm_result_decode(once.result, &result) == RK_OK;
    sm_result_done(&result);
    return is_result;
}

/* sm_image_finish() verifies that the key exists. */
static bool ttl_is_legal(const struct omap_entry *entry)
{
    struct sm_ttl_row ttl;

    return sm_ttl_row_read(entry, &ttl) && ttl.key.size > 0 && ttl.ends_ms > 0 && ttl.ttl_ms > 0 &&
           ttl.ttl_ms <= SM_KEY_TTL_MS_MAX;
}

static bool schema_is_legal(const struct omap_entry *entry)
{
    struct sm_schema schema;

    return sm_schema_row_read(entry, &schema) && schema.prefix.size > 0 &&
           schema.prefix.size <= SM_SCHEMA_PREFIX_SIZE_MAX && schema.text.size > 0 &&
           schema.text.size <= SM_SCHEMA_SIZE_MAX;
}

static void feature_level_append(struct rk_buf *buf, const struct sm_root *root)
{
    uint8_t level[4];

    if (root->feature_level > SM_FIRST_LEVEL) {
        rk_le_put_u32(level, root->feature_level);
        rk_buf_append(buf, level, sizeof(level));
    }
}

/* An unsupported level is accepted here, so that the node can reject it with a specific error. */
static enum rk_status feature_level_read(struct sm *sm, struct rk_bytes body)
{
    if (body.size != 4 || rk_le_u32(body.data) <= SM_FIRST_LEVEL) {
        return RK_CORRUPT;
    }
    sm->feature_level = rk_le_u32(body.data);
    return RK_OK;
}

static void versions_state_append(struct rk_buf *buf, const struct sm_root *root)
{
    uint8_t state[VERSIONS_STATE_SIZE];

    if (root->versions.state.is_configured) {
        versions_state_encode(&root->versions.state, state);
        rk_buf_append(buf, state, sizeof(state));
    }
}

static enum rk_status versions_state_read(struct sm *sm, struct rk_bytes body)
{
    return versions_state_decode(body, &sm->versions.state);
}

const struct sm_image_table sm_image_tables[IMAGE_TABLES_COUNT] = {
    {.type = SM_IMAGE_KV,
     .root_offset = offsetof(struct sm_root, kv),
     .map_offset = offsetof(struct sm, kv),
     .is_legal = kv_is_legal},
    {.type = SM_IMAGE_TOMBSTONES,
     .root_offset = offsetof(struct sm_root, tombstones),
     .map_offset = offsetof(struct sm, tombstones.young),
     .is_legal = tombstone_is_legal},
    {.type = SM_IMAGE_TOMBSTONES_OLD,
     .root_offset = offsetof(struct sm_root, tombstones_old),
     .map_offset = offsetof(struct sm, tombstones.old),
     .is_legal = tombstone_is_legal},
    {.type = SM_IMAGE_LOCKS,
     .root_offset = offsetof(struct sm_root, locks),
     .map_offset = offsetof(struct sm, locks),
     .is_legal = lock_is_legal},
    {.type = SM_IMAGE_DELAYS,
     .root_offset = offsetof(struct sm_root, delays),
     .map_offset = offsetof(struct sm, delays),
     .is_legal = delay_is_legal},
    {.type = SM_IMAGE_SESSIONS,
     .root_offset = offsetof(struct sm_root, sessions),
     .map_offset = offsetof(struct sm, sessions),
     .is_legal = session_is_legal},
    {.type = SM_IMAGE_TOKENS,
     .root_offset = offsetof(struct sm_root, tokens),
     .map_offset = offsetof(struct sm, tokens),
     .is_legal = token_is_legal},
    {.type = SM_IMAGE_TTLS,
     .root_offset = offsetof(struct sm_root, ttls),
     .map_offset = offsetof(struct sm, ttls),
     .is_legal = ttl_is_legal},
    {.type = SM_IMAGE_CATALOG,
     .root_offset = offsetof(struct sm_root, catalog),
     .map_offset = offsetof(struct sm, catalog),
     .is_legal = sm_catalog_entry_is_legal},
    {.type = SM_IMAGE_FEATURE_LEVEL, .append = feature_level_append, .read = feature_level_read},
    {.type = SM_IMAGE_REGISTRY,
     .root_offset = offsetof(struct sm_root, registry.rows),
     .map_offset = offsetof(struct sm, registry.rows),
     .is_legal = registry_row_is_legal},
    {.type = SM_IMAGE_SCHEMAS,
     .root_offset = offsetof(struct sm_root, schemas),
     .map_offset = offsetof(struct sm, schemas),
     .is_legal = schema_is_legal},
    {.type = SM_IMAGE_VERSIONS_STATE, .append = versions_state_append, .read = versions_state_read},
    {.type = SM_IMAGE_VERSIONS,
     .root_offset = offsetof(struct sm_root, versions.records),
     .map_offset = offsetof(struct sm, versions.records),
     .is_legal = undo_row_is_legal,
     .has_positions = true},
    {.type = SM_IMAGE_VERSIONS_NOTES,
     .root_offset = offsetof(struct sm_root, versions.notes),
     .map_offset = offsetof(struct sm, versions.notes),
     .is_legal = note_row_is_legal,
     .has_positions = true},
    {.type = SM_IMAGE_APPS,
     .root_offset = offsetof(struct sm_root, apps.rows),
     .map_offset = offsetof(struct sm, apps.rows),
     .is_legal = sm_apps_row_is_legal},
    {.type = SM_IMAGE_QUEUES,
     .root_offset = offsetof(struct sm_root, queues),
     .map_offset = offsetof(struct sm, queues),
     .is_legal = queue_row_is_legal},
    {.type = SM_IMAGE_JOURNAL,
     .root_offset = offsetof(struct sm_root, journal),
     .map_offset = offsetof(struct sm, journal.rows),
     .is_legal = journal_row_is_legal},
};

const struct omap_node *sm_image_table_root(const struct sm_image_table *table,
                                            const struct sm_root *root)
{
    return *(const struct omap_node *const *)(const void *)((const uint8_t *)root +
                                                            table->root_offset);
}

struct omap *sm_image_table_map(const struct sm_image_table *table, struct sm *sm)
{
    return (struct omap *)(void *)((uint8_t *)sm + table->map_offset);
}

const struct sm_image_table *sm_image_table_of(uint8_t type)
{
    for (uint32_t i = 0; i < IMAGE_TABLES_COUNT; i++) {
        if (sm_image_tables[i].type == type) {
            return &sm_image_tables[i];
        }
    }
    return NULL;
}
