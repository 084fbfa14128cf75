/* prefetch.c -- loads what a batch of puts is about to read into the CPU's cache. */
#include "base/assert.h"
#include "statemachine/sm_internal.h"
#include "statemachine/versions/rows.h"

enum {
    /* The history copies the old value. The CPU prefetches the rest of a long one by itself. */
    KEY_ITEM_SIZE = 320,
    RECORD_ITEM_SIZE = 128, /* only the head of the previous record is read */
    ROW_KEYS_SIZE_MAX = 8192,
};

_Static_assert((int)SM_PREFETCH_MAX <= (int)OMAP_BATCH_MAX,
               "every command has a place in the batch");

/* Returns false unless the command is a valid put. */
static bool key_of_put(struct rk_bytes command, struct rk_bytes *ret)
{
    struct sm_command decoded;

    command = sm_command_unannotated(command);
    if (command.size > SM_GUARDED_FIXED_SIZE && *command.data == SM_COMMAND_GUARDED) {
        command = sm_command_unguarded(command);
    }
    /* The type is tested first, because decoding a transaction takes long. */
    if (command.size == 0 ||
        (*command.data != SM_COMMAND_KV_PUT && *command.data != SM_COMMAND_KV_PUT_TTL) ||
        sm_command_decode(command, &decoded) != RK_OK) {
        return false;
    }
    *ret = decoded.put.key;
    return true;
}

/* Prefetches the newest history record of each key. It stops at the first row key that does not fit in the buffer. */
static void prefetch_records(const struct omap_node *records, const struct omap_batch *keys)
{
    uint8_t row_keys[ROW_KEYS_SIZE_MAX];
    struct omap_batch batch = {.count = 0};
    struct row_key row;

    for (size_t used = 0; batch.count < keys->count; batch.count++) {
        const struct rk_bytes key = undo_row_key(&row, keys->keys[batch.count], UINT64_MAX);
        if (key.size > sizeof(row_keys) - used) {
            break;
        }
        rk_bytes_copy(&row_keys[used], key);
        batch.keys[batch.count] = (struct rk_bytes){.data = &row_keys[used], .size = key.size};
        used += key.size;
    }
    omap_prefetch_paths(records, &batch, RECORD_ITEM_SIZE);
}

void sm_prefetch(const struct sm *sm, const struct rk_bytes *commands, uint32_t count)
{
    struct omap_batch batch = {.count = 0};

    RK_ASSERT(count <= SM_PREFETCH_MAX);
    for (uint32_t i = 0; i < count; i++) {
        batch.count += key_of_put(commands[i], &batch.keys[batch.count]);
    }
    omap_prefetch_paths(sm->kv.root, &batch, KEY_ITEM_SIZE);
    if (sm->versions.records.root != NULL) {
        prefetch_records(sm->versions.records.root, &batch);
    }
}
