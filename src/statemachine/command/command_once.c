/* command_once.c -- writes that carry a token: done once, however often they come. What was answered is
 * kept under the token, in the replicated state, until its time is over.
 *
 *    4 u32 token_size     24 u64 window_ms
 *    8 fingerprint        32 token, [client, with option bit 1], the other command
 */
#include <string.h>

#include "base/min.h"
#include "base/share.h"
#include "statemachine/command_kind.h"
#include "statemachine/once.h"
#include "statemachine/sm_internal.h"
#include "statemachine/txn.h"

enum {
    FIXED_SIZE = SM_ONCE_FIXED_SIZE,
    FINGERPRINT_SIZE = 16,
    SWEEP_MAX = 256,
    OPTION_HAS_CLIENT = 2
};

_Static_assert(SHARE_FACTOR == 8,
               "the log is replayed with this rule, so a change needs a feature level");

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    const struct sm_command_once *once = &command->once;
    uint8_t fixed[FIXED_SIZE];

    RK_ASSERT(once->token.size > 0 && once->token.size <= SM_TOKEN_SIZE_MAX);
    RK_ASSERT(once->client.size == 0 || once->client.size == SM_ONCE_CLIENT_SIZE);
    sm_command_head(fixed, command->type, once->client.size > 0 ? OPTION_HAS_CLIENT : 0);
    rk_le_put_u32(&fixed[4], once->token.size);
    memcpy(&fixed[8], once->fingerprint, FINGERPRINT_SIZE);
    rk_le_put_u64(&fixed[24], once->window_ms);
    rk_buf_append(buf, fixed, sizeof(fixed));
    rk_buf_append(buf, once->token.data, once->token.size);
    rk_buf_append(buf, once->client.data, once->client.size);
    rk_buf_append(buf, once->command.data, once->command.size);
}

static bool may_be_inside(struct rk_bytes command)
{
    const struct sm_command_kind *kind = command.size > 0 ? sm_command_kind(command.data[0]) : NULL;

    return kind != NULL && kind->may_be_once;
}

static bool has_client(struct rk_bytes bytes)
{
    return bytes.size >= FIXED_SIZE && (bytes.data[2] & OPTION_HAS_CLIENT) != 0;
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    struct sm_command inner;

    if (bytes.size < FIXED_SIZE) {
        return RK_CORRUPT;
    }
    const uint32_t token_size = rk_le_u32(&bytes.data[4]);
    const uint64_t window_ms = rk_le_u64(&bytes.data[24]);
    const uint32_t client_size = has_client(bytes) ? SM_ONCE_CLIENT_SIZE : 0;
    if (token_size == 0 || token_size > SM_TOKEN_SIZE_MAX ||
        token_size + client_size > bytes.size - FIXED_SIZE || window_ms == 0 ||
        window_ms > SM_ONCE_WINDOW_MS_MAX) {
        return RK_CORRUPT;
    }
    const uint32_t at = FIXED_SIZE + token_size + client_size;
    const struct rk_bytes command = sm_command_part(bytes, at, bytes.size - at);
    if (!may_be_inside(command) || sm_command_decode(command, &inner) != RK_OK) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = SM_COMMAND_ONCE};
    ret->once =
        (struct sm_command_once){.token = sm_command_part(bytes, FIXED_SIZE, token_size),
                                 .client = sm_command_part(bytes, at - client_size, client_size),
                                 .window_ms = window_ms,
                                 .command = command};
    memcpy(ret->once.fingerprint, &bytes.data[8], sizeof(ret->once.fingerprint));
    return RK_OK;
}

static struct rk_bytes client_of(const struct omap_entry *kept)
{
    const uint32_t size = (uint32_t)kept->lock_index;

    return sm_command_part(kept->value, kept->value.size - size, size);
}

static struct rk_bytes result_of(const struct omap_entry *kept)
{
    return sm_command_part(kept->value, FINGERPRINT_SIZE,
                           kept->value.size - FINGERPRINT_SIZE - client_of(kept).size);
}

/* The larger of the two shares of the table, on the scale of bytes. */
static uint64_t weight_of(uint64_t count, uint64_t bytes)
{
    return rk_max_u64(count * (SM_TOKENS_BYTES_MAX / SM_TOKENS_MAX), bytes);
}

static uint32_t used_percent(const struct omap_node *tokens, uint64_t bytes)
{
    return (uint32_t)(weight_of(omap_total(tokens).count, bytes) * 100 / SM_TOKENS_BYTES_MAX);
}

struct sm_once_usage sm_once_usage(const struct sm_root *root)
{
    const uint64_t weight_max = omap_total(root->token_clients).index_max;
    const struct omap_cut start = {.side = OMAP_BEFORE};
    struct omap_entry held = {.flags = 0};

    if (weight_max > 0) {
        omap_item_read(omap_next_change(root->token_clients, start, weight_max - 1), &held);
    }
    return (struct sm_once_usage){.used_percent = used_percent(root->tokens, root->tokens_bytes),
                                  .client = held.key,
                                  .client_keys_count = held.flags,
                                  .client_bytes = held.lock_index};
}

static struct omap_entry held_by(const struct sm *sm, struct rk_bytes client)
{
    const struct omap_item *item = omap_find(sm->token_clients.root, client);
    struct omap_entry held = {.flags = 0};

    if (item != NULL) {
        omap_item_read(item, &held);
    }
    return (struct omap_entry){.key = client, .flags = held.flags, .lock_index = held.lock_index};
}

/* `sign` is 1 for a new row, and -1 for one that is removed. */
static void account(struct sm *sm, const struct omap_entry *kept, int64_t sign)
{
    const uint64_t bytes = (uint64_t)(sign * kept->value.size);

    sm->tokens_bytes += bytes;
    if (client_of(kept).size == 0) {
        return;
    }
    struct omap_entry held = held_by(sm, client_of(kept));
    held.flags += (uint64_t)sign;
    held.lock_index += bytes;
    held.modify_index = weight_of(held.flags, held.lock_index);
    if (held.flags > 0) {
        omap_put(&sm->token_clients, &held);
    } else {
        (void)omap_delete(&sm->token_clients, held.key);
    }
}

void sm_once_follow(struct sm *sm, const struct omap_entry *entry)
{
    account(sm, entry, 1);
}

/* The size of the result is not known yet. A command without a client holds nothing, so only a full table refuses it. */
static bool has_room_for(const struct sm *sm, struct rk_bytes client)
{
    const struct omap_entry held = held_by(sm, client);
    const struct share keys = {
        .capacity = SM_TOKENS_MAX, .used = omap_total(sm->tokens.root).count, .held = held.flags};
    const struct share bytes = {
        .capacity = SM_TOKENS_BYTES_MAX, .used = sm->tokens_bytes, .held = held.lock_index};

    return share_admits(keys, 1) && share_admits(bytes, 1);
}

static bool find(const struct sm *sm, struct rk_bytes token, struct omap_entry *ret)
{
    const struct omap_item *item = omap_find(sm->tokens.root, token);

    if (item != NULL) {
        omap_item_read(item, ret);
    }
    return item != NULL;
}

static bool find_unexpired(const struct sm_root *root, struct rk_bytes token,
                           struct omap_entry *ret)
{
    const struct omap_item *item = omap_find(root->tokens, token);

    if (item != NULL) {
        omap_item_read(item, ret);
    }
    return item != NULL && ret->flags > root->time_ms;
}

bool sm_once_is_recorded(const struct sm_root *root, struct rk_bytes token)
{
    struct omap_entry kept;

    return find_unexpired(root, token, &kept);
}

bool sm_once_is_conflict(const struct sm_root *root, struct rk_bytes token,
                         const uint8_t *fingerprint)
{
    struct omap_entry kept;
    struct sm_result result;

    if (!find_unexpired(root, token, &kept) ||
        memcmp(kept.value.data, fingerprint, FINGERPRINT_SIZE) != 0) {
        return false;
    }
    sm_result_init(&result);
    const bool is_conflict = sm_result_decode(result_of(&kept), &result) == RK_OK &&
                             sm_reason_is_conflict(result.reason);
    sm_result_done(&result);
    return is_conflict;
}

static void forget(struct sm *sm, const struct omap_entry *entry)
{
    const struct sm_deadline deadline = {
        .time_ms = entry->flags, .kind = SM_DEADLINE_TOKEN, .name = entry->key};

    sm_deadline_remove(sm, &deadline);
    account(sm, entry, -1);
    (void)omap_delete(&sm->tokens, entry->key);
}

void sm_once_sweep(struct sm *sm, uint64_t time_ms)
{
    for (uint32_t i = 0; i < SWEEP_MAX; i++) {
        struct sm_deadline due;
        struct omap_entry entry;
        if (!sm_deadline_first(sm, SM_DEADLINE_TOKEN, &due) || due.time_ms > time_ms) {
            return;
        }
        const bool exists = find(sm, due.name, &entry);
        RK_ASSERT(exists);
        forget(sm, &entry);
    }
}

/* The answer that was given, or that the token stands for something else. */
static void repeat(const struct sm_command_once *once, const struct omap_entry *kept,
                   struct sm_result *ret)
{
    if (memcmp(kept->value.data, once->fingerprint, FINGERPRINT_SIZE) != 0) {
        ret->reason = SM_TOKEN_REUSED;
        return;
    }
    const enum rk_status status = sm_result_decode(result_of(kept), ret);
    RK_ASSERT(status == RK_OK);
}

static void keep(struct sm *sm, const struct sm_place *place, const struct sm_command_once *once,
                 const struct sm_result *result)
{
    const uint64_t ends_ms = sm_time_add(place->time_ms, once->window_ms);
    struct rk_buf value;

    rk_buf_init(&value, FINGERPRINT_SIZE + SM_RESULT_FIXED_SIZE + SM_ONCE_BODY_SIZE_MAX +
                            SM_ONCE_CLIENT_SIZE);
    rk_buf_append(&value, once->fingerprint, FINGERPRINT_SIZE);
    sm_result_encode(result, &value);
    rk_buf_append(&value, once->client.data, once->client.size);
    RK_ASSERT(!value.overflowed);
    const struct omap_entry kept = {.key = once->token,
                                    .value = rk_buf_bytes(&value),
                                    .flags = ends_ms,
                                    .create_index = place->index,
                                    .modify_index = place->index,
                                    .lock_index = once->client.size};
    omap_put(&sm->tokens, &kept);
    sm_deadline_add(sm, &(struct sm_deadline){
                            .time_ms = ends_ms, .kind = SM_DEADLINE_TOKEN, .name = once->token});
    sm_once_follow(sm, &kept);
    rk_buf_done(&value);
}

static void apply(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret)
{
    const struct sm_command_once *once = &command->once;
    struct omap_entry kept;
    struct sm_command inner;

    if (find(sm, once->token, &kept)) {
        if (kept.flags > place->time_ms) {
            repeat(once, &kept, ret);
            return;
        }
        forget(sm, &kept);
    }
    if (!has_room_for(sm, once->client)) {
        ret->reason = SM_TOO_MANY_TOKENS;
        return;
    }
    const enum rk_status status = sm_command_decode(once->command, &inner);
    RK_ASSERT(status == RK_OK); /* looked at when the outer one was decoded */
    sm->answer_cost_max = SM_ONCE_COST_MAX;
    sm_apply_command(sm, place, &inner, ret);
    sm->answer_cost_max = SM_TXN_COST_MAX;
    if (ret->reason != SM_VALIDATION_OUTDATED) { /* that write is validated and sent again */
        keep(sm, place, once, ret);
    }
}

void sm_once_rebuild(struct sm *sm)
{
    const struct omap_cut start = {.side = OMAP_BEFORE};
    struct omap_entry entry;

    for (struct omap_place at = omap_first_after(sm->tokens.root, start); at.item != NULL;
         at = omap_next(sm->tokens.root, at)) {
        omap_item_read(at.item, &entry);
        sm_once_follow(sm, &entry);
    }
}

static void show(const struct sm_command *command, struct rk_json *json)
{
    sm_show_bytes(json, "token", command->once.token);
    rk_json_member_u64(json, "window_ms", command->once.window_ms);
    rk_json_name(json, "command");
    sm_command_show(command->once.command, json);
}

const struct sm_command_kind sm_kind_once = {
    .name = "once",
    .options = OPTION_HAS_CLIENT,
    .cause = SM_CAUSE_EXPIRE,
    .encode = encode,
    .decode = decode,
    .apply = apply,
    .show = show,
    .is_internal = true,
};
