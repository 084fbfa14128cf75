/* command_revert.c -- returns a key or a prefix to its state at an earlier index, with new writes.
 *
 *    2 u16 options; bit 0: is_prefix     12 u32 limit      24 u64 guard
 *    4 u32 key_size                      16 u64 to         32 key, after
 *    8 u32 after_size
 *
 * A batch, and each of its changes:
 *
 *    4 u32 key_size                       0 u16 action        8 u64 flags
 *    8 u64 guard                          2 u16 key_size     16 key, value
 *   16 key, changes                       4 u32 value_size
 *
 * The result's body: u32 changes_count, u32 skipped_count, continue_after, skipped_keys.
 */
#include "base/heap.h"
#include "statemachine/access/authorize.h"
#include "statemachine/access/subjects.h"
#include "statemachine/command_kind.h"
#include "statemachine/growth.h"
#include "statemachine/key_visitor.h"
#include "statemachine/quota_check.h"
#include "statemachine/sm_internal.h"
#include "statemachine/versions/revert.h"

enum {
    FIXED_SIZE = 32,
    BATCH_FIXED_SIZE = 16,
    OUTCOME_FIXED_SIZE = 8,
    OPTION_IS_PREFIX = 1,
    SKIPPED_KEYS_SIZE_MAX = 16 << 10,
    WRITE_COST = 4 << 10, /* any write takes about as long as copying this many bytes */
};

struct sm_revert_writes {
    uint32_t count;
    uint32_t done_count;
    struct sm_revert_change changes[SM_REVERT_CHANGES_MAX];
};

_Static_assert(SM_REVERT_CHANGE_FIXED_SIZE + RK_KEY_SIZE_MAX + RK_VALUE_SIZE_MAX <=
                   SM_REVERT_BATCH_SIZE_MAX,
               "the largest change fits a batch");

static bool is_legal(const struct sm_command_revert *revert)
{
    return sm_versions_key_is_legal(revert->key) && sm_versions_key_is_legal(revert->after) &&
           (revert->key.size > 0 || revert->is_prefix) && revert->limit <= SM_REVERT_CHANGES_MAX;
}

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    const struct sm_command_revert *revert = &command->revert;
    uint8_t fixed[FIXED_SIZE];

    RK_ASSERT(is_legal(revert));
    sm_command_head(fixed, command->type, revert->is_prefix ? OPTION_IS_PREFIX : 0);
    rk_le_put_u32(&fixed[4], revert->key.size);
    rk_le_put_u32(&fixed[8], revert->after.size);
    rk_le_put_u32(&fixed[12], revert->limit);
    rk_le_put_u64(&fixed[16], revert->to);
    rk_le_put_u64(&fixed[24], revert->guard);
    rk_buf_append(buf, fixed, sizeof(fixed));
    rk_buf_append(buf, revert->key.data, revert->key.size);
    rk_buf_append(buf, revert->after.data, revert->after.size);
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    if (bytes.size < FIXED_SIZE) {
        return RK_CORRUPT;
    }
    const uint32_t key_size = rk_le_u32(&bytes.data[4]);
    const uint32_t after_size = rk_le_u32(&bytes.data[8]);
    if (bytes.size != (uint64_t)FIXED_SIZE + key_size + after_size) {
        return RK_CORRUPT;
    }
    const struct sm_command_revert revert = {
        .key = sm_command_part(bytes, FIXED_SIZE, key_size),
        .is_prefix = (bytes.data[2] & OPTION_IS_PREFIX) != 0,
        .after = sm_command_part(bytes, FIXED_SIZE + key_size, after_size),
        .limit = rk_le_u32(&bytes.data[12]),
        .to = rk_le_u64(&bytes.data[16]),
        .guard = rk_le_u64(&bytes.data[24]),
    };
    if (!is_legal(&revert)) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = SM_COMMAND_KV_REVERT, .revert = revert};
    return RK_OK;
}

/* -- batches -- */

void sm_revert_change_encode(const struct sm_revert_change *change, struct rk_buf *buf)
{
    uint8_t fixed[SM_REVERT_CHANGE_FIXED_SIZE];

    RK_ASSERT(change->action != SM_REVERT_SKIP);
    rk_le_put_u16(fixed, (uint16_t)change->action);
    rk_le_put_u16(&fixed[2], (uint16_t)change->key.size);
    rk_le_put_u32(&fixed[4], change->value.size);
    rk_le_put_u64(&fixed[8], change->flags);
    rk_buf_append(buf, fixed, sizeof(fixed));
    rk_buf_append(buf, change->key.data, change->key.size);
    rk_buf_append(buf, change->value.data, change->value.size);
}

bool sm_revert_change_next(struct rk_bytes *rest, struct sm_revert_change *ret)
{
    if (rest->size < SM_REVERT_CHANGE_FIXED_SIZE) {
        return false;
    }
    const uint16_t action = rk_le_u16(rest->data);
    const uint32_t key_size = rk_le_u16(&rest->data[2]);
    const uint32_t value_size = rk_le_u32(&rest->data[4]);
    const uint32_t value_at = SM_REVERT_CHANGE_FIXED_SIZE + key_size;
    if (action >= SM_REVERT_SKIP || value_size > RK_VALUE_SIZE_MAX ||
        rest->size < value_at + value_size) {
        return false;
    }
    *ret = (struct sm_revert_change){
        .action = (enum sm_revert_action)action,
        .key = sm_command_part(*rest, SM_REVERT_CHANGE_FIXED_SIZE, key_size),
        .value = sm_command_part(*rest, value_at, value_size),
        .flags = rk_le_u64(&rest->data[8]),
    };
    *rest = sm_command_part(*rest, value_at + value_size, rest->size - value_at - value_size);
    return true;
}

bool sm_revert_batch_is_legal(const struct sm_command_revert *revert)
{
    struct rk_bytes rest = revert->changes;
    struct rk_bytes previous = {.size = 0};
    struct sm_revert_change change;

    if (!sm_versions_key_is_legal(revert->key) || rest.size == 0 ||
        rest.size > SM_REVERT_BATCH_SIZE_MAX) {
        return false;
    }
    while (sm_revert_change_next(&rest, &change)) {
        if (!sm_versions_key_is_legal(change.key) ||
            !rk_bytes_has_prefix(change.key, revert->key) ||
            rk_bytes_compare(previous, change.key) >= 0) {
            return false;
        }
        previous = change.key;
    }
    return rest.size == 0;
}

static void batch_encode(const struct sm_command *command, struct rk_buf *buf)
{
    const struct sm_command_revert *revert = &command->revert;
    uint8_t fixed[BATCH_FIXED_SIZE];

    RK_ASSERT(sm_revert_batch_is_legal(revert));
    sm_command_head(fixed, command->type, 0);
    rk_le_put_u32(&fixed[4], revert->key.size);
    rk_le_put_u64(&fixed[8], revert->guard);
    rk_buf_append(buf, fixed, sizeof(fixed));
    rk_buf_append(buf, revert->key.data, revert->key.size);
    rk_buf_append(buf, revert->changes.data, revert->changes.size);
}

static enum rk_status batch_decode(struct rk_bytes bytes, struct sm_command *ret)
{
    if (bytes.size < BATCH_FIXED_SIZE ||
        rk_le_u32(&bytes.data[4]) > bytes.size - BATCH_FIXED_SIZE) {
        return RK_CORRUPT;
    }
    const uint32_t key_size = rk_le_u32(&bytes.data[4]);
    const uint32_t changes_at = BATCH_FIXED_SIZE + key_size;
    const struct sm_command_revert revert = {
        .key = sm_command_part(bytes, BATCH_FIXED_SIZE, key_size),
        .is_prefix = true,
        .guard = rk_le_u64(&bytes.data[8]),
        .changes = sm_command_part(bytes, changes_at, bytes.size - changes_at),
    };
    if (!sm_revert_batch_is_legal(&revert)) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = SM_COMMAND_KV_REVERT_BATCH, .revert = revert};
    return RK_OK;
}

/* -- results -- */

static void outcome_encode(const struct sm_revert_outcome *outcome, struct rk_buf *buf)
{
    uint8_t fixed[OUTCOME_FIXED_SIZE];

    rk_le_put_u32(fixed, outcome->changes_count);
    rk_le_put_u32(&fixed[4], outcome->skipped_count);
    rk_buf_append(buf, fixed, sizeof(fixed));
    rk_buf_append(buf, outcome->continue_after.data, outcome->continue_after.size);
    rk_buf_append(buf, outcome->skipped_keys.data, outcome->skipped_keys.size);
}

enum rk_status sm_revert_outcome_decode(struct rk_bytes body, struct sm_revert_outcome *ret)
{
    if (body.size < OUTCOME_FIXED_SIZE) {
        return RK_CORRUPT;
    }
    uint32_t keys_at = OUTCOME_FIXED_SIZE;
    while (keys_at < body.size && body.data[keys_at] != 0) {
        keys_at++;
    }
    *ret = (struct sm_revert_outcome){
        .changes_count = rk_le_u32(body.data),
        .skipped_count = rk_le_u32(&body.data[4]),
        .continue_after = sm_command_part(body, OUTCOME_FIXED_SIZE, keys_at - OUTCOME_FIXED_SIZE),
        .skipped_keys = sm_command_part(body, keys_at, body.size - keys_at),
    };
    return RK_OK;
}

/* -- applying -- */

static void skipped_key_add(struct rk_buf *keys, struct rk_bytes key)
{
    if (keys->size + 1 + key.size <= SKIPPED_KEYS_SIZE_MAX) {
        rk_buf_append_byte(keys, 0);
        rk_buf_append(keys, key.data, key.size);
    }
}

static void apply_change(struct sm *sm, const struct sm_place *place,
                         const struct sm_revert_change *change)
{
    const struct sm_command_put put = {
        .key = change->key, .value = change->value, .flags = change->flags};
    struct sm_result ignored = {.reason = SM_DONE};

    if (change->action == SM_REVERT_DELETE) {
        sm_kv_remove(sm, place->index, change->key);
    } else {
        sm_kv_apply_put(sm, place, &put, &ignored);
    }
}

void sm_revert_write(struct sm *sm, const struct sm_place *place, uint64_t budget)
{
    struct sm_revert_writes *writes = sm->revert;

    for (uint64_t cost = 0; cost < budget && writes->done_count < writes->count;) {
        const struct sm_revert_change *change = &writes->changes[writes->done_count++];
        cost += (uint64_t)WRITE_COST + change->value.size + change->replaced_size;
        apply_change(sm, place, change);
    }
    if (writes->done_count == writes->count) {
        rk_heap_free(writes);
        sm->revert = NULL;
    }
}

/* Decides the result, and leaves the writes to sm_revert_write(). */
static void apply(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret)
{
    const struct sm_command_revert *revert = &command->revert;
    const struct sm_root root = sm_view(sm);
    struct rk_buf skipped;
    struct sm_revert_plan plan;
    struct sm_revert_change change;
    struct sm_revert_outcome outcome = {.changes_count = 0};
    const enum sm_versions_status status = sm_revert_plan_init(&plan, &root, revert);

    (void)place;
    if (status != SM_VERSIONS_AVAILABLE) {
        ret->reason = status == SM_VERSIONS_DISABLED ? SM_HISTORY_DISABLED : SM_HISTORY_GONE;
        return;
    }
    /* A write invalidates `root`, but not the keys and values that were read from it. */
    sm->revert = rk_heap_alloc(sizeof(*sm->revert));
    sm->revert->count = 0;
    sm->revert->done_count = 0;
    rk_buf_init(&skipped, SKIPPED_KEYS_SIZE_MAX);
    while (sm_revert_plan_next(&plan, &change)) {
        if (change.action == SM_REVERT_SKIP) {
            outcome.skipped_count++;
            if (command->type == SM_COMMAND_KV_REVERT_BATCH) {
                skipped_key_add(&skipped, change.key);
            }
        } else {
            sm->revert->changes[outcome.changes_count++] = change;
        }
    }
    if (plan.has_more && revert->limit == 0) {
        ret->reason = SM_RESULT_TOO_LARGE;
    } else if (plan.is_conflict) {
        ret->reason = SM_STALE_INDEX;
    } else if (sm_quotas_admit_revert(sm, sm->revert->changes, outcome.changes_count, ret)) {
        sm->revert->count = outcome.changes_count;
        if (plan.has_more) {
            outcome.continue_after = plan.last_key;
        }
        outcome.skipped_keys = rk_buf_bytes(&skipped);
        outcome_encode(&outcome, &ret->body);
    }
    rk_buf_done(&skipped);
}

static void show(const struct sm_command *command, struct rk_json *json)
{
    const struct sm_command_revert *revert = &command->revert;

    sm_show_key(json, revert->key);
    rk_json_member_bool(json, "recurse", revert->is_prefix);
    rk_json_member_u64(json, "to", revert->to);
    rk_json_member_u64(json, "guard", revert->guard);
    if (revert->limit > 0) {
        rk_json_member_u64(json, "limit", revert->limit);
    }
    if (revert->after.size > 0) {
        rk_json_member_bytes(json, "after", "after_bytes", revert->after);
    }
}

static void batch_show(const struct sm_command *command, struct rk_json *json)
{
    sm_show_key(json, command->revert.key);
    rk_json_member_u64(json, "guard", command->revert.guard);
    rk_json_member_u64(json, "changes_size", command->revert.changes.size);
}

static bool authorize(const struct sm_authorizer *auth, const struct sm_command *command)
{
    return sm_authorize_write_keys(auth, command->revert.key, command->revert.is_prefix);
}

static void audit(const struct sm_command *command, struct rk_buf *texts)
{
    sm_audit(texts, command->revert.is_prefix ? "revert-prefix" : "revert", command->revert.key);
}

static void measure(struct sm_growth *growth, const struct sm_command *command)
{
    struct sm_revert_plan plan;
    struct sm_revert_change change;

    if (sm_revert_plan_init(&plan, growth->root, &command->revert) != SM_VERSIONS_AVAILABLE) {
        return;
    }
    while (sm_revert_plan_next(&plan, &change)) {
        if (change.action == SM_REVERT_DELETE) {
            sm_growth_delete(growth, change.key);
        } else if (change.action != SM_REVERT_SKIP) {
            sm_growth_put(growth,
                          &(struct sm_command_put){.key = change.key, .value = change.value});
        }
    }
}

static bool visit_change(const struct sm_key_visitor *visitor,
                         const struct sm_revert_change *change, raft_index written_index)
{
    const struct sm_schema_value value = {
        .key = change->key, .value = change->value, .written_index = written_index};

    if (change->action == SM_REVERT_DELETE) {
        return sm_visit_deletion(visitor, change->key, SM_DELETION_KEY);
    }
    return change->action == SM_REVERT_SKIP || visitor->on_store(visitor->context, &value);
}

static bool visit_keys(const struct sm_key_visitor *visitor, const struct sm_command *command)
{
    const struct sm_command_revert *revert = &command->revert;
    struct sm_revert_plan plan;
    struct sm_revert_change change;

    if ((visitor->is_relevant != NULL &&
         !visitor->is_relevant(visitor->root, revert->key, revert->is_prefix)) ||
        sm_revert_plan_init(&plan, visitor->root, revert) != SM_VERSIONS_AVAILABLE) {
        return true;
    }
    while (sm_revert_plan_next(&plan, &change)) {
        if (!visit_change(visitor, &change, change.index)) {
            return false;
        }
    }
    return true;
}

static bool batch_visit_keys(const struct sm_key_visitor *visitor, const struct sm_command *command)
{
    struct rk_bytes changes = command->revert.changes;
    struct sm_revert_change change;

    if (visitor->omits_skipped) {
        return visit_keys(visitor, command);
    }
    while (sm_revert_change_next(&changes, &change)) {
        if (!visit_change(visitor, &change, 0)) {
            return false;
        }
    }
    return true;
}

const struct sm_command_kind sm_kind_kv_revert = {
    .name = "revert",
    .options = OPTION_IS_PREFIX,
    .may_be_once = true,
    .cause = SM_CAUSE_REVERT,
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

const struct sm_command_kind sm_kind_kv_revert_batch = {
    .name = "revert-batch",
    .may_be_once = true,
    .cause = SM_CAUSE_REVERT,
    .encode = batch_encode,
    .decode = batch_decode,
    .apply = apply,
    .show = batch_show,
    .keys = SM_KEYS_STORED,
    .authorize = authorize,
    .audit = audit,
    .measure = measure,
    .visit_keys = batch_visit_keys,
};
