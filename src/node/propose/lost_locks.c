#include "node/propose/lost_locks.h"

#include <string.h>

#include "base/min.h"
#include "base/time_units.h"
#include "statemachine/txn.h"

enum { NOTED_MAX = 4096 /* bounds the work in one event-loop iteration */ };

void lost_locks_open(struct lost_locks *lost)
{
    omap_heap_init(&lost->heap, 1);
    omap_init(&lost->keys, &lost->heap);
}

void lost_locks_close(struct lost_locks *lost)
{
    omap_clear(&lost->keys);
    omap_heap_done(&lost->heap);
}

/* Returns zeros for a key without a holder. */
static struct rk_uuid holder_of(const struct sm_root *root, struct rk_bytes key)
{
    struct sm_kv_entry entry;

    return sm_kv_get(root, key, &entry) && entry.is_locked ? entry.session : (struct rk_uuid){{0}};
}

static struct omap_entry delay_of(const struct lost_locks *lost, struct rk_bytes key)
{
    const struct omap_item *item = omap_find(lost->keys.root, key);
    struct omap_entry delay = {.flags = 0};

    if (item != NULL) {
        omap_item_read(item, &delay);
    }
    return delay;
}

/* A session is exempt only if all running delays of the key exempt it. */
static void delay_add(struct lost_locks *lost, struct rk_bytes key, struct rk_uuid exempt,
                      uint64_t now_ms, uint64_t until_ms)
{
    const struct omap_entry earlier = delay_of(lost, key);

    if (until_ms <= now_ms) {
        return;
    }
    if (now_ms < earlier.flags && memcmp(earlier.value.data, exempt.bytes, RK_UUID_SIZE) != 0) {
        exempt = (struct rk_uuid){{0}};
    }
    omap_put(&lost->keys, &(struct omap_entry){.key = key,
                                               .value = {exempt.bytes, RK_UUID_SIZE},
                                               .flags = rk_max_u64(until_ms, earlier.flags)});
    lost->until_ms = rk_max_u64(lost->until_ms, until_ms);
}

void lost_locks_note(struct lost_locks *lost, const struct sm *replaced, const struct sm *restored)
{
    const struct sm_root before = sm_view(replaced);
    const struct sm_root after = sm_view(restored);
    struct sm_held_lock lock = {.acquire_index = 0};
    struct sm_session session;
    struct omap_entry delay;
    uint32_t count = 0;

    if (after.time_ms >= lost->until_ms) {
        omap_clear(&lost->keys);
    }
    for (struct omap_place at =
             omap_first_after(before.delays, (struct omap_cut){.side = OMAP_BEFORE});
         at.item != NULL && count++ < NOTED_MAX; at = omap_next(before.delays, at)) {
        omap_item_read(at.item, &delay);
        delay_add(lost, delay.key, holder_of(&after, delay.key), after.time_ms, delay.flags);
    }
    while (sm_lock_next(&before, lock.key, &lock) && count++ < NOTED_MAX) {
        const struct rk_uuid holder = holder_of(&after, lock.key);
        if (!rk_uuid_equal(&holder, &lock.session) &&
            sm_session_get(&before, &lock.session, &session)) {
            delay_add(lost, lock.key, lock.session, after.time_ms,
                      after.time_ms + session.record.lock_delay_ns / NS_PER_MS);
        }
    }
    if (count > NOTED_MAX) {
        lost->until_ms = lost->all_until_ms = after.time_ms + SESSION_LOCK_DELAY_NS_MAX / NS_PER_MS;
    }
}

static bool is_delayed(const struct lost_locks *lost, const struct sm *sm, uint64_t now_ms,
                       const struct sm_kv_op *op)
{
    if (op->verb != SM_KV_LOCK || lost == NULL) {
        return op->verb == SM_KV_LOCK;
    }
    const struct sm_root root = sm_view(sm);
    const struct omap_entry delay = delay_of(lost, op->key);
    const struct rk_uuid holder = holder_of(&root, op->key);
    struct sm_session session;
    if (!sm_session_get(&root, &op->session, &session)) {
        return false; /* the state machine tells the client that its session is gone */
    }
    return now_ms < delay.flags
               ? memcmp(delay.value.data, op->session.bytes, RK_UUID_SIZE) != 0
               : now_ms < lost->all_until_ms && !rk_uuid_equal(&holder, &op->session);
}

/* A hand-over does not pass the leader, so a delayed key gets no waiter either. */
static bool is_queue_delayed(const struct lost_locks *lost, const struct sm *sm, uint64_t now_ms,
                             const struct sm_command_queue *join)
{
    return is_delayed(
        lost, sm, now_ms,
        &(struct sm_kv_op){.verb = SM_KV_LOCK, .key = join->key, .session = join->session});
}

bool lost_locks_refuse(const struct lost_locks *lost, const struct sm *sm, uint64_t now_ms,
                       struct rk_bytes command, struct sm_result *ret)
{
    struct sm_command decoded;
    struct sm_kv_op op;

    if (sm_command_decode(sm_command_unguarded(command), &decoded) != RK_OK) {
        return false;
    }
    if (decoded.type == SM_COMMAND_ONCE) {
        return lost_locks_refuse(lost, sm, now_ms, decoded.once.command, ret);
    }
    if (decoded.type == SM_COMMAND_KV_OP && is_delayed(lost, sm, now_ms, &decoded.op)) {
        ret->reason = SM_LOCK_DELAYED;
    }
    if (decoded.type == SM_COMMAND_QUEUE_JOIN &&
        is_queue_delayed(lost, sm, now_ms, &decoded.queue)) {
        ret->reason = SM_LOCK_DELAYED;
    }
    const bool is_txn = decoded.type == SM_COMMAND_TXN || decoded.type == SM_COMMAND_TXN_REGISTRY ||
                        decoded.type == SM_COMMAND_TXN_NODES;
    for (uint32_t i = 0; is_txn && sm_kv_op_next(&decoded.txn.ops, &op); i++) {
        if (is_delayed(lost, sm, now_ms, &op)) {
            ret->reason = SM_ROLLED_BACK;
            sm_txn_error_append(&(struct sm_txn_error){.op = i, .reason = SM_LOCK_DELAYED},
                                &ret->body);
        }
    }
    ret->accepted = ret->reason == SM_DONE;
    return !ret->accepted;
}
