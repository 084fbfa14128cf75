/* command_queue.c -- joins and leaves the queue of a lock. The queues are in sm_queue.c.
 *
 *     2 options; bit 0: is_repeat in a join, and gives_back in a leave; bit 1: has `after`
 *     4 session
 *    20 u64 ticket, not 0
 *    28 u64 owner
 *    36 u64 flags
 *    44 [u64 after, not 0], key */
#include <string.h>

#include "statemachine/access/authorize.h"
#include "statemachine/access/subjects.h"
#include "statemachine/command_kind.h"
#include "statemachine/growth.h"
#include "statemachine/sm_internal.h"

enum { FIXED_SIZE = 44, OPTION = 1, HAS_AFTER = 2, AFTER_SIZE = 8 };

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    const struct sm_command_queue *it = &command->queue;
    const bool has_option = command->type == SM_COMMAND_QUEUE_JOIN ? it->is_repeat : it->gives_back;
    uint8_t fixed[FIXED_SIZE + AFTER_SIZE];

    RK_ASSERT(it->key.size > 0 && it->key.size <= RK_KEY_SIZE_MAX && it->ticket != 0);
    sm_command_head(fixed, command->type,
                    (has_option ? OPTION : 0) | (it->after != 0 ? HAS_AFTER : 0));
    memcpy(&fixed[4], it->session.bytes, RK_UUID_SIZE);
    rk_le_put_u64(&fixed[20], it->ticket);
    rk_le_put_u64(&fixed[28], it->owner);
    rk_le_put_u64(&fixed[36], it->flags);
    rk_le_put_u64(&fixed[FIXED_SIZE], it->after);
    rk_buf_append(buf, fixed, it->after != 0 ? sizeof(fixed) : FIXED_SIZE);
    rk_buf_append(buf, it->key.data, it->key.size);
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    const bool is_join = bytes.data[0] == SM_COMMAND_QUEUE_JOIN;
    const bool has_option = (bytes.data[2] & OPTION) != 0;
    const bool has_after = (bytes.data[2] & HAS_AFTER) != 0;
    const uint32_t key_at = FIXED_SIZE + (has_after ? AFTER_SIZE : 0);

    if (bytes.size <= key_at || bytes.size > key_at + RK_KEY_SIZE_MAX ||
        rk_le_u64(&bytes.data[20]) == 0 || (has_after && rk_le_u64(&bytes.data[FIXED_SIZE]) == 0)) {
        return RK_CORRUPT;
    }
    *ret =
        (struct sm_command){.type = is_join ? SM_COMMAND_QUEUE_JOIN : SM_COMMAND_QUEUE_LEAVE,
                            .queue = {.key = sm_command_part(bytes, key_at, bytes.size - key_at),
                                      .ticket = rk_le_u64(&bytes.data[20]),
                                      .owner = rk_le_u64(&bytes.data[28]),
                                      .flags = rk_le_u64(&bytes.data[36]),
                                      .after = has_after ? rk_le_u64(&bytes.data[FIXED_SIZE]) : 0,
                                      .is_repeat = is_join && has_option,
                                      .gives_back = !is_join && has_option}};
    memcpy(ret->queue.session.bytes, &bytes.data[4], RK_UUID_SIZE);
    return RK_OK;
}

static void apply(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret)
{
    struct omap_entry entry;

    (void)place;
    if (command->type == SM_COMMAND_QUEUE_JOIN) {
        sm_queue_join(sm, &command->queue, ret);
    } else {
        sm_queue_leave(sm, &command->queue, ret);
    }
    (void)sm_kv_find(sm, command->queue.key, &entry);
    ret->modify_index = entry.modify_index;
}

static void show(const struct sm_command *command, struct rk_json *json)
{
    sm_show_key(json, command->queue.key);
    sm_show_session(json, &command->queue.session);
    rk_json_member_u64(json, "ticket", command->queue.ticket);
}

static bool authorize(const struct sm_authorizer *auth, const struct sm_command *command)
{
    return sm_authorize_write(auth, ACL_KEY, command->queue.key);
}

static void audit(const struct sm_command *command, struct rk_buf *texts)
{
    sm_audit(texts, "acquire", command->queue.key);
}

/* The number of places is bounded, so only the lock that the join may take at once counts. */
static void measure(struct sm_growth *growth, const struct sm_command *command)
{
    struct sm_kv_entry entry = {.is_locked = false};

    (void)sm_kv_get(growth->root, command->queue.key, &entry);
    if (!entry.is_locked) {
        sm_growth_op(growth, &(struct sm_kv_op){.verb = SM_KV_LOCK,
                                                .key = command->queue.key,
                                                .value = entry.value});
    }
}

const struct sm_command_kind sm_kind_queue_join = {
    .name = "queue-join",
    .options = OPTION | HAS_AFTER,
    .cause = SM_CAUSE_ACQUIRE,
    .encode = encode,
    .decode = decode,
    .apply = apply,
    .show = show,
    .keys = SM_KEYS_UNTOUCHED,
    .authorize = authorize,
    .audit = audit,
    .measure = measure,
};

/* The node proposes it in its own name, because the waiter's token may have been revoked. */
const struct sm_command_kind sm_kind_queue_leave = {
    .name = "queue-leave",
    .options = OPTION | HAS_AFTER,
    .cause = SM_CAUSE_RELEASE,
    .encode = encode,
    .decode = decode,
    .apply = apply,
    .show = show,
    .is_internal = true,
};
