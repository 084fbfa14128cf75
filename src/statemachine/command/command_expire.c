/* command_expire.c -- removes the sessions and keys that the leader found to be expired.
 *
 *     4 u32 count
 *     8 u64 term
 *    16 `count` items. Session: id, u64 renew_index. Key: u32 key_size, u64 ttl_index, key
 *
 * A pause postpones the expiry of sessions: 4 u64 duration_ms, 12 the first ID, 28 the last ID. */
#include <string.h>

#include "base/min.h"
#include "statemachine/command_kind.h"
#include "statemachine/sm_internal.h"

enum { FIXED_SIZE = 16, ITEM_SIZE = RK_UUID_SIZE + 8, KEY_FIXED_SIZE = 12, PAUSE_FIXED_SIZE = 12 };

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    const struct sm_command_expire *expire = &command->expire;
    uint8_t fixed[FIXED_SIZE];

    sm_command_head(fixed, command->type, 0);
    rk_le_put_u32(&fixed[4], expire->count);
    rk_le_put_u64(&fixed[8], expire->term);
    rk_buf_append(buf, fixed, sizeof(fixed));
    rk_buf_append(buf, expire->items.data, expire->items.size);
}

static void show(const struct sm_command *command, struct rk_json *json)
{
    rk_json_member_u64(json, "term", command->expire.term);
    rk_json_member_u64(json, "count", command->expire.count);
}

/* --- sessions --- */

void sm_expire_item_append(const struct sm_expire_item *item, struct rk_buf *buf)
{
    uint8_t renew_index[8];

    rk_le_put_u64(renew_index, item->renew_index);
    rk_buf_append(buf, item->id.bytes, RK_UUID_SIZE);
    rk_buf_append(buf, renew_index, sizeof(renew_index));
}

struct sm_expire_item sm_expire_item_at(const struct sm_command_expire *expire, uint32_t i)
{
    struct sm_expire_item item;

    RK_ASSERT(i < expire->count);
    const uint8_t *from = expire->items.data + (size_t)i * ITEM_SIZE;
    memcpy(item.id.bytes, from, RK_UUID_SIZE);
    item.renew_index = rk_le_u64(from + RK_UUID_SIZE);
    return item;
}

static void sessions_encode(const struct sm_command *command, struct rk_buf *buf)
{
    RK_ASSERT(command->expire.count <= SM_EXPIRE_ITEMS_MAX);
    RK_ASSERT(command->expire.items.size == command->expire.count * ITEM_SIZE);
    encode(command, buf);
}

static enum rk_status sessions_decode(struct rk_bytes bytes, struct sm_command *ret)
{
    if (bytes.size < FIXED_SIZE || rk_le_u32(&bytes.data[4]) > SM_EXPIRE_ITEMS_MAX ||
        bytes.size != FIXED_SIZE + rk_le_u32(&bytes.data[4]) * ITEM_SIZE) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = SM_COMMAND_EXPIRE};
    ret->expire.count = rk_le_u32(&bytes.data[4]);
    ret->expire.term = rk_le_u64(&bytes.data[8]);
    ret->expire.items = sm_command_part(bytes, FIXED_SIZE, bytes.size - FIXED_SIZE);
    return RK_OK;
}

/* Skips a session whose renewal reached the log before this entry. */
static void sessions_apply(struct sm *sm, const struct sm_place *place,
                           const struct sm_command *command, struct sm_result *ret)
{
    const struct sm_command_expire *expire = &command->expire;
    struct omap_entry entry;

    (void)ret;
    if (expire->term != place->term) {
        return;
    }
    for (uint32_t i = 0; i < expire->count; i++) {
        const struct sm_expire_item item = sm_expire_item_at(expire, i);
        if (sm_session_find(sm, &item.id, &entry) && entry.lock_index == item.renew_index) {
            sm_session_end(sm, place, &item.id);
        }
    }
    sm_lock_sweep_delays(sm, place->time_ms);
    sm_once_sweep(sm, place->time_ms);
}

const struct sm_command_kind sm_kind_expire = {
    .name = "expire",
    .cause = SM_CAUSE_EXPIRE,
    .encode = sessions_encode,
    .decode = sessions_decode,
    .apply = sessions_apply,
    .show = show,
    .is_internal = true,
};

/* --- time without a leader --- */

static void pause_encode(const struct sm_command *command, struct rk_buf *buf)
{
    uint8_t fixed[PAUSE_FIXED_SIZE];

    sm_command_head(fixed, command->type, 0);
    rk_le_put_u64(&fixed[4], command->pause.duration_ms);
    rk_buf_append(buf, fixed, sizeof(fixed));
    rk_buf_append(buf, command->pause.first.bytes, RK_UUID_SIZE);
    rk_buf_append(buf, command->pause.last.bytes, RK_UUID_SIZE);
}

static enum rk_status pause_decode(struct rk_bytes bytes, struct sm_command *ret)
{
    if (bytes.size != PAUSE_FIXED_SIZE + 2 * RK_UUID_SIZE) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = SM_COMMAND_SESSION_PAUSE,
                               .pause.duration_ms = rk_le_u64(&bytes.data[4])};
    memcpy(ret->pause.first.bytes, &bytes.data[PAUSE_FIXED_SIZE], RK_UUID_SIZE);
    memcpy(ret->pause.last.bytes, &bytes.data[PAUSE_FIXED_SIZE + RK_UUID_SIZE], RK_UUID_SIZE);
    return RK_OK;
}

/* The limit is for the sessions that the new leader has already created or renewed. */
static void pause_apply(struct sm *sm, const struct sm_place *place,
                        const struct sm_command *command, struct sm_result *ret)
{
    const struct session_pause *pause = &command->pause;
    struct omap_cut cut = {.key = {pause->first.bytes, RK_UUID_SIZE}, .side = OMAP_BEFORE};
    struct omap_entry entry;

    (void)ret;
    for (const struct omap_item *item = omap_first_after(sm->sessions.root, cut).item;
         item != NULL && memcmp(omap_item_key(item).data, pause->last.bytes, RK_UUID_SIZE) <= 0;
         item = omap_first_after(sm->sessions.root, cut).item) {
        omap_item_read(item, &entry);
        const uint64_t before_ms = entry.flags;
        entry.flags = rk_min_u64(sm_time_add(before_ms, pause->duration_ms),
                                 sm_session_ends_ms(&entry, place->time_ms));
        if (entry.flags > before_ms) {
            sm_session_put(sm, &entry, before_ms);
        }
        cut = (struct omap_cut){.key = entry.key, .side = OMAP_AFTER};
    }
}

static void pause_show(const struct sm_command *command, struct rk_json *json)
{
    rk_json_member_u64(json, "duration_ms", command->pause.duration_ms);
}

const struct sm_command_kind sm_kind_session_pause = {
    .name = "session-pause",
    .cause = SM_CAUSE_EXPIRE,
    .encode = pause_encode,
    .decode = pause_decode,
    .apply = pause_apply,
    .show = pause_show,
    .is_internal = true,
};

/* --- keys --- */

void sm_expire_key_append(const struct sm_expire_key *item, struct rk_buf *buf)
{
    uint8_t fixed[KEY_FIXED_SIZE];

    RK_ASSERT(item->key.size > 0 && item->key.size <= RK_KEY_SIZE_MAX);
    rk_le_put_u32(fixed, item->key.size);
    rk_le_put_u64(fixed + 4, item->ttl_index);
    rk_buf_append(buf, fixed, sizeof(fixed));
    rk_buf_append(buf, item->key.data, item->key.size);
}

static enum rk_status key_decode(struct rk_bytes *rest, struct sm_expire_key *ret)
{
    if (rest->size < KEY_FIXED_SIZE) {
        return RK_CORRUPT;
    }
    const uint32_t key_size = rk_le_u32(rest->data);
    if (key_size == 0 || key_size > RK_KEY_SIZE_MAX || rest->size - KEY_FIXED_SIZE < key_size) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_expire_key){.key = sm_command_part(*rest, KEY_FIXED_SIZE, key_size),
                                  .ttl_index = rk_le_u64(rest->data + 4)};
    *rest =
        sm_command_part(*rest, KEY_FIXED_SIZE + key_size, rest->size - KEY_FIXED_SIZE - key_size);
    return RK_OK;
}

bool sm_expire_key_next(struct rk_bytes *rest, struct sm_expire_key *ret)
{
    if (rest->size == 0) {
        return false;
    }
    const enum rk_status status = key_decode(rest, ret);
    RK_ASSERT(status == RK_OK); /* validated during decoding */
    return true;
}

static void keys_encode(const struct sm_command *command, struct rk_buf *buf)
{
    RK_ASSERT(command->expire.count <= SM_EXPIRE_KEYS_MAX);
    encode(command, buf);
}

static enum rk_status keys_decode(struct rk_bytes bytes, struct sm_command *ret)
{
    struct sm_command_expire expire = {.count = 0};
    struct sm_expire_key item;

    if (bytes.size < FIXED_SIZE || rk_le_u32(&bytes.data[4]) > SM_EXPIRE_KEYS_MAX) {
        return RK_CORRUPT;
    }
    expire.term = rk_le_u64(&bytes.data[8]);
    expire.items = sm_command_part(bytes, FIXED_SIZE, bytes.size - FIXED_SIZE);
    struct rk_bytes rest = expire.items;
    for (; expire.count < rk_le_u32(&bytes.data[4]); expire.count++) {
        if (key_decode(&rest, &item) != RK_OK) {
            return RK_CORRUPT;
        }
    }
    if (rest.size > 0) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = SM_COMMAND_EXPIRE_KEYS, .expire = expire};
    return RK_OK;
}

/* Skips a key whose TTL was set again before this entry. */
static void keys_apply(struct sm *sm, const struct sm_place *place,
                       const struct sm_command *command, struct sm_result *ret)
{
    struct rk_bytes rest = command->expire.items;
    struct sm_expire_key item;
    struct omap_entry entry;

    (void)ret;
    if (command->expire.term != place->term) {
        return;
    }
    while (sm_expire_key_next(&rest, &item)) {
        if (sm_ttl_find(sm, item.key, &entry) && entry.modify_index == item.ttl_index) {
            sm_kv_remove(sm, place->index, item.key);
        }
    }
    sm_ttl_tidy(sm);
}

const struct sm_command_kind sm_kind_expire_keys = {
    .name = "expire-keys",
    .cause = SM_CAUSE_EXPIRE,
    .encode = keys_encode,
    .decode = keys_decode,
    .apply = keys_apply,
    .show = show,
    .is_internal = true,
};
