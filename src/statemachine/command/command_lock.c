/* command_lock.c -- sets a key and acquires or releases its lock. The lock table is in sm_lock.c.
 *
 *     4 the operation (kv_op.c), with the verb lock or unlock. A lock with an index is for sm_queue_store_body(). */
#include "statemachine/access/authorize.h"
#include "statemachine/access/subjects.h"
#include "statemachine/command_kind.h"
#include "statemachine/growth.h"
#include "statemachine/key_visitor.h"
#include "statemachine/queue_rows.h"
#include "statemachine/quota_check.h"
#include "statemachine/sm_internal.h"

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    uint8_t head[SM_COMMAND_HEAD_SIZE];

    sm_command_head(head, command->type, 0);
    rk_buf_append(buf, head, sizeof(head));
    sm_kv_op_append(&command->op, buf);
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    struct rk_bytes rest =
        sm_command_part(bytes, SM_COMMAND_HEAD_SIZE, bytes.size - SM_COMMAND_HEAD_SIZE);
    struct sm_kv_op op;

    if (sm_kv_op_decode(&rest, &op) != RK_OK || rest.size > 0 ||
        (op.verb != SM_KV_LOCK && op.verb != SM_KV_UNLOCK)) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = SM_COMMAND_KV_OP};
    ret->op = op;
    return RK_OK;
}

static enum sm_reason take_check(struct sm *sm, const struct sm_place *place,
                                 const struct sm_kv_op *op)
{
    struct rk_uuid holder;
    raft_index index = 0;
    const bool is_held = sm_lock_holder(sm, op->key, &holder, &index);

    return sm_lock_check(sm, place, op, is_held ? &holder : NULL, 0);
}

static enum sm_reason give_back_check(const struct sm *sm, const struct sm_kv_op *op)
{
    if (!op->has_session) {
        return SM_SESSION_MISSING;
    }
    return sm_lock_is_of(sm, op->key, &op->session) ? SM_DONE : SM_NOT_HOLDER;
}

static void give_back(struct sm *sm, const struct sm_place *place, struct sm_kv_op op,
                      struct sm_result *ret)
{
    const struct sm_root root = sm_view(sm);
    struct omap_entry old;

    if (sm_queue_keeps_value(&root, &op) && sm_kv_find(sm, op.key, &old)) {
        op.value = old.value;
        op.flags = op.flags != 0 ? op.flags : old.flags;
    }
    sm_lock_give_back(sm, place, &op, ret);
    ret->modify_index = sm_queue_reported_index(sm, op.key, ret->modify_index);
}

static void apply(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret)
{
    const struct sm_kv_op *op = &command->op;
    struct omap_entry old;
    const bool takes = op->verb == SM_KV_LOCK;

    sm->cause = takes ? SM_CAUSE_ACQUIRE : SM_CAUSE_RELEASE;
    if (takes && op->index != 0) {
        sm_queue_store_body(sm, op, ret);
        return;
    }
    ret->reason = takes ? take_check(sm, place, op) : give_back_check(sm, op);
    if (ret->reason != SM_DONE || !sm_quotas_admit(sm, op, false, ret)) {
        (void)sm_kv_find(sm, op->key, &old);
        ret->modify_index = old.modify_index;
    } else if (takes) {
        sm_lock_take(sm, place, op, ret);
    } else {
        give_back(sm, place, *op, ret);
    }
    if (ret->reason == SM_NOT_HOLDER) {
        sm_queue_release_failed(sm, op);
    }
}

static void show(const struct sm_command *command, struct rk_json *json)
{
    sm_kv_op_show(&command->op, json);
}

static bool authorize(const struct sm_authorizer *auth, const struct sm_command *command)
{
    return sm_authorize_op(auth, &command->op);
}

static void audit(const struct sm_command *command, struct rk_buf *texts)
{
    sm_audit_op(texts, &command->op);
}

static void measure(struct sm_growth *growth, const struct sm_command *command)
{
    if (command->op.verb == SM_KV_LOCK || command->op.value.size > SM_LOCK_VALUE_SIZE) {
        sm_growth_op(growth, &command->op);
    }
}

static bool visit_keys(const struct sm_key_visitor *visitor, const struct sm_command *command)
{
    return sm_queue_keeps_value(visitor->root, &command->op) || sm_visit_op(visitor, &command->op);
}

const struct sm_command_kind sm_kind_kv_op = {
    .name = "operation",
    .may_be_once = true,
    .cause = SM_CAUSE_ACQUIRE, /* or SM_CAUSE_RELEASE */
    .encode = encode,
    .decode = decode,
    .apply = apply,
    .show = show,
    .keys = SM_KEYS_STORED,
    .authorize = authorize,
    .audit = audit,
    .measure = measure,
    .visit_keys = visit_keys,
};
