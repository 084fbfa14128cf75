/* kv_op.c -- one operation on a key: alone in a command (command_lock.c), or many in a transaction.
 * Layout, integers little-endian:
 *
 *    0 u8  verb                    4 u32 key_size
 *    1 u8  options                 8 u32 value_size
 *          bit 0: has_session     12 u64 flags
 *          bit 1: index is not 0  20 [u64 index], [session's id, 16 bytes], key, value
 *    2 u16 zero
 */
#include <string.h>

#include "statemachine/command_kind.h"

enum { FIXED_SIZE = 20, HAS_SESSION = 1, HAS_INDEX = 2 };

bool sm_kv_op_is_tree(enum sm_kv_verb verb)
{
    return verb == SM_KV_GET_TREE || verb == SM_KV_DELETE_TREE;
}

uint32_t sm_kv_op_size(const struct sm_kv_op *op)
{
    return FIXED_SIZE + (op->index != 0 ? (uint32_t)sizeof(op->index) : 0) +
           (op->has_session ? RK_UUID_SIZE : 0) + op->key.size + op->value.size;
}

void sm_kv_op_append(const struct sm_kv_op *op, struct rk_buf *buf)
{
    uint8_t index[8];
    uint8_t fixed[FIXED_SIZE] = {(uint8_t)op->verb, (uint8_t)((op->has_session ? HAS_SESSION : 0) |
                                                              (op->index != 0 ? HAS_INDEX : 0))};

    RK_ASSERT((op->key.size > 0 || sm_kv_op_is_tree(op->verb)) && op->key.size <= RK_KEY_SIZE_MAX);
    RK_ASSERT(op->value.size <= RK_VALUE_SIZE_MAX);
    rk_le_put_u32(&fixed[4], op->key.size);
    rk_le_put_u32(&fixed[8], op->value.size);
    rk_le_put_u64(&fixed[12], op->flags);
    rk_le_put_u64(index, op->index);
    rk_buf_append(buf, fixed, sizeof(fixed));
    rk_buf_append(buf, index, op->index != 0 ? sizeof(index) : 0);
    rk_buf_append(buf, op->session.bytes, op->has_session ? RK_UUID_SIZE : 0);
    rk_buf_append(buf, op->key.data, op->key.size);
    rk_buf_append(buf, op->value.data, op->value.size);
}

/* A registry set or cas must carry a valid record. Other registry verbs must carry none. */
static bool registry_op_is_legal(const struct sm_kv_op *op)
{
    const bool sets = op->verb == SM_REGISTRY_SET || op->verb == SM_REGISTRY_CAS;

    return op->verb < SM_REGISTRY_GET ||
           (registry_key_is_legal(op->key) &&
            (sets ? registry_row_is_legal(&(struct omap_entry){.key = op->key, .value = op->value})
                  : op->value.size == 0));
}

enum rk_status sm_kv_op_decode(struct rk_bytes *rest, struct sm_kv_op *ret)
{
    if (rest->size < FIXED_SIZE) {
        return RK_CORRUPT;
    }
    const uint8_t *from = rest->data;
    const enum sm_kv_verb verb = (enum sm_kv_verb)from[0];
    const bool has_session = (from[1] & HAS_SESSION) != 0;
    const bool has_index = (from[1] & HAS_INDEX) != 0;
    const uint32_t key_size = rk_le_u32(&from[4]);
    const uint32_t value_size = rk_le_u32(&from[8]);
    const uint32_t session_at = FIXED_SIZE + (has_index ? 8 : 0);
    const uint32_t key_at = session_at + (has_session ? RK_UUID_SIZE : 0);
    if (from[0] < SM_KV_SET || from[0] > SM_REGISTRY_DELETE_CAS ||
        from[1] > (HAS_SESSION | HAS_INDEX) || rk_le_u16(&from[2]) != 0 ||
        (key_size == 0 && !sm_kv_op_is_tree(verb)) || key_size > RK_KEY_SIZE_MAX ||
        value_size > RK_VALUE_SIZE_MAX || rest->size < key_at ||
        rest->size - key_at < key_size + value_size) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_kv_op){
        .verb = verb,
        .key = sm_command_part(*rest, key_at, key_size),
        .value = sm_command_part(*rest, key_at + key_size, value_size),
        .flags = rk_le_u64(&from[12]),
        .has_session = has_session,
    };
    if (has_index) {
        ret->index = rk_le_u64(&from[FIXED_SIZE]);
    }
    if (has_session) {
        memcpy(ret->session.bytes, &from[session_at], RK_UUID_SIZE);
    }
    if ((has_index && ret->index == 0) || !registry_op_is_legal(ret)) {
        return RK_CORRUPT;
    }
    *rest = sm_command_part(*rest, key_at + key_size + value_size,
                            rest->size - key_at - key_size - value_size);
    return RK_OK;
}

bool sm_kv_op_next(struct rk_bytes *rest, struct sm_kv_op *ret)
{
    if (rest->size == 0) {
        return false;
    }
    const enum rk_status status = sm_kv_op_decode(rest, ret);
    RK_ASSERT(status == RK_OK); /* validated during decoding */
    return true;
}
