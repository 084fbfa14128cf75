#include "statemachine/image/image_tables.h"

#include "base/le.h"
#include "statemachine/catalog.h"
#include "statemachine/journal/rows.h"
#include "statemachine/levels.h"
#include "statemachine/once.h"
#include "statemachine/queue_rows.h"
#include "statemachine/schemas.h"
#include "statemachine/versions/rows.h"

static bool kv_is_legal(const struct omap_entry *entry)
{
    return entry->key.size > 0;
}

static bool tombstone_is_legal(const struct omap_entry *entry)
{
    return entry->value.size == 0 && entry->flags == 0 &&
           entry->create_index == entry->modify_index && entry->lock_index <= entry->modify_index;
}

/* sm_image_finish() verifies that the locked key exists. */
static bool lock_is_legal(const struct omap_entry *entry)
{
    return entry->key.size > 0 && entry->value.size == RK_UUID_SIZE && entry->flags <= 1 &&
           entry->create_index == entry->modify_index && entry->lock_index == 0;
}

static bool delay_is_legal(const struct omap_entry *entry)
{
    return entry->key.size > 0 && entry->value.size == 0 && entry->flags > 0 &&
           entry->create_index == entry->modify_index && entry->lock_index == 0;
}

static bool session_is_legal(const struct omap_entry *entry)
{
    struct session_record record;

    return entry->key.size == RK_UUID_SIZE && entry->lock_index >= entry->modify_index &&
           session_record_decode(entry->value, &record) == RK_OK &&
           ((record.ttl_ms > 0) == (entry->flags > 0) || entry->flags == SM_SESSION_OVERDUE);
}

/* The value is a request fingerprint followed by an encoded result and, optionally, the client. */
static bool token_is_legal(const struct omap_entry *entry)
{
    enum { FINGERPRINT_SIZE = 16 };
    struct sm_result result;

    if (entry->key.size == 0 || entry->key.size > SM_TOKEN_SIZE_MAX || entry->flags == 0 ||
        (entry->lock_index != 0 && entry->lock_index != SM_ONCE_CLIENT_SIZE) ||
        entry->value.size < FINGERPRINT_SIZE + entry->lock_index) {
        return false;
    }
    sm_result_init(&result);
    const bool is_result =
        sm_result_decode((struct rk_bytes){.data = entry->value.data + FINGERPRINT_SIZE,
                                           .size = entry->value.size - FINGERPRINT_SIZE -
                                                   (uint32_t)entry->lock_index},
                         &result) == RK_OK;
    sm_result_done(&result);
    return is_result;
}

/* sm_image_finish() verifies that the key exists. */
static bool ttl_is_legal(const struct omap_entry *entry)
{
    return entry->key.size > 0 && entry->value.size == 0 && entry->flags > 0 &&
           entry->create_index == entry->modify_index && entry->lock_index > 0 &&
           entry->lock_index <= SM_KEY_TTL_MS_MAX;
}

static bool schema_is_legal(const struct omap_entry *entry)
{
    return entry->key.size > 0 && entry->key.size <= SM_SCHEMA_PREFIX_SIZE_MAX &&
           entry->value.size > 0 && entry->value.size <= SM_SCHEMA_SIZE_MAX &&
           entry->flags < SM_SCHEMA_FORMATS_COUNT && entry->lock_index == 0;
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
