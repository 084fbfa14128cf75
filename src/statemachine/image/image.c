/* The body of a record; integers are little-endian:
 *
 *   SM_IMAGE_NUMBERS, first and once           the tables, entry after entry in the order of keys
 *     0  u32 version, 1                          0  u32 key_size
 *     4  u32 count of numbers, 6                 4  u32 value_size
 *     8  u64 last_applied                        8  u64 flags
 *    16  u64 kv_index                           16  u64 create_index
 *    24  u64 tombstone_floor                    24  u64 modify_index
 *    32  u64 session_index                      32  u64 lock_index
 *    40  u64 time_ms, cluster time              40  key, value
 *    48  u64 digest of the whole state
 *
 *   SM_IMAGE_HISTORY, last, from the second feature level on: history_image.c
 *   SM_IMAGE_REGISTRY: a table; src/registry/key.h says what stands in it
 *   SM_IMAGE_SCHEMAS: a table of prefixes and their schemas; flags are an enum sm_schema_format
 *   SM_IMAGE_VERSIONS_STATE and the two tables after it, once the key history is configured: versions/rows.h
 *   SM_IMAGE_APPS: a table; apps/rows.h describes its rows
 *   SM_IMAGE_QUEUES: a table; queue_rows.h describes its rows
 *
 *   SM_IMAGE_FEATURE_LEVEL, unless it is the first one
 *     0  u32 level
 *
 * Types rise, but for the history; an empty table has no record. A record ends with the entry that makes it
 * SM_IMAGE_RECORD_SIZE_TARGET bytes or more, or with the last one of its table.
 */
#include "base/codec.h"
#include "statemachine/image/image_tables.h"
#include "statemachine/levels.h"

static void append_numbers(struct rk_buf *buf, const struct sm_root *root)
{
    rk_write_u32(buf, IMAGE_NUMBERS_VERSION);
    rk_write_u32(buf, IMAGE_NUMBERS_COUNT);
    rk_write_u64(buf, root->last_applied);
    rk_write_u64(buf, root->kv_index);
    rk_write_u64(buf, root->tombstone_floor);
    rk_write_u64(buf, root->session_index);
    rk_write_u64(buf, root->time_ms);
    rk_write_u64(buf, sm_digest(root));
}

static void append_entry(struct sm_image_writer *writer, struct rk_buf *buf)
{
    const struct omap_item *item = writer->place.item;
    struct omap_entry entry;

    omap_item_read(item, &entry);
    if (!omap_item_is_whole(item)) {
        writer->damaged_index = entry.modify_index > 0 ? entry.modify_index : 1;
    }
    rk_write_u32(buf, entry.key.size);
    rk_write_u32(buf, entry.value.size);
    rk_write_u64(buf, entry.flags);
    rk_write_u64(buf, entry.create_index);
    rk_write_u64(buf, entry.modify_index);
    rk_write_u64(buf, entry.lock_index);
    rk_buf_append(buf, entry.key.data, entry.key.size);
    rk_buf_append(buf, entry.value.data, entry.value.size);
}

void sm_image_writer_init(struct sm_image_writer *writer, const struct sm_root *root)
{
    *writer = (struct sm_image_writer){.root = *root};
    if (root->feature_level > SM_FIRST_LEVEL) { /* else who reads it may not know it */
        sm_history_writer_init(&writer->history, &root->history);
    }
}

/* Stands before the first entry of the next table that has one. False: there is none. */
static bool writer_enter(struct sm_image_writer *writer)
{
    while (writer->table <= IMAGE_TABLES_COUNT) {
        if (sm_image_tables[writer->table - 1].append != NULL) {
            return true;
        }
        if (!writer->has_place) {
            const struct omap_cut start = {.side = OMAP_BEFORE};
            const struct omap_node *root =
                sm_image_table_root(&sm_image_tables[writer->table - 1], &writer->root);
            writer->place = omap_first_after(root, start);
            writer->has_place = true;
        }
        if (writer->place.item != NULL) {
            return true;
        }
        writer->has_place = false;
        writer->table++;
    }
    return false;
}

static void append_entries(struct sm_image_writer *writer, const struct sm_image_table *table,
                           struct rk_buf *buf)
{
    const size_t start = buf->size;
    const struct omap_node *root = sm_image_table_root(table, &writer->root);

    do {
        append_entry(writer, buf);
        writer->place = omap_next(root, writer->place);
    } while (writer->place.item != NULL && !buf->overflowed &&
             buf->size - start < SM_IMAGE_RECORD_SIZE_TARGET);
}

bool sm_image_write(struct sm_image_writer *writer, struct rk_buf *buf, uint8_t *ret_type)
{
    const size_t start = buf->size;

    if (writer->table == 0) {
        append_numbers(buf, &writer->root);
        writer->table = 1;
        *ret_type = SM_IMAGE_NUMBERS;
        return true;
    }
    while (writer_enter(writer)) {
        const struct sm_image_table *table = &sm_image_tables[writer->table - 1];
        if (table->append == NULL) {
            append_entries(writer, table, buf);
        } else {
            table->append(buf, &writer->root);
            writer->table++;
        }
        if (buf->size > start || buf->overflowed) {
            *ret_type = table->type;
            return true;
        }
    }
    if (!sm_history_write(&writer->history, buf)) {
        return false;
    }
    *ret_type = SM_IMAGE_HISTORY;
    return true;
}
