/* command_revert.c -- returns a key or a prefix to its state at an earlier index, with new writes.
 *
 *    2 u16 options; bit 0: is_prefix     12 u32 limit      24 u64 guard
 *    4 u32 key_size                      16 u64 to         32 key, after
 *    8 u32 after_size
 *
 * The result's body: u32 changes_count, u32 skipped_count, continue_after.
 */
#include "base/heap.h"
#include "statemachine/command_kind.h"
#include "statemachine/sm_internal.h"
#include "statemachine/versions/revert.h"

enum { FIXED_SIZE = 32, OUTCOME_FIXED_SIZE = 8, OPTION_IS_PREFIX = 1 };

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

void sm_revert_outcome_encode(const struct sm_revert_outcome *outcome, struct rk_buf *buf)
{
    uint8_t fixed[OUTCOME_FIXED_SIZE];

    rk_le_put_u32(fixed, outcome->changes_count);
    rk_le_put_u32(&fixed[4], outcome->skipped_count);
    rk_buf_append(buf, fixed, sizeof(fixed));
    rk_buf_append(buf, outcome->continue_after.data, outcome->continue_after.size);
}

enum rk_status sm_revert_outcome_decode(struct rk_bytes body, struct sm_revert_outcome *ret)
{
    if (body.size < OUTCOME_FIXED_SIZE) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_revert_outcome){
        .changes_count = rk_le_u32(body.data),
        .skipped_count = rk_le_u32(&body.data[4]),
        .continue_after = sm_command_part(body, OUTCOME_FIXED_SIZE, body.size - OUTCOME_FIXED_SIZE),
    };
    return RK_OK;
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

static void apply(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret)
{
    const struct sm_command_revert *revert = &command->revert;
    const struct sm_root root = sm_view(sm);
    struct sm_versions_point oldest;
    struct sm_revert_plan plan;
    struct sm_revert_change change;
    struct sm_revert_outcome outcome = {.changes_count = 0};
    const enum sm_versions_status status = sm_versions_check(
        &root, (struct sm_versions_scope){revert->key, revert->is_prefix}, revert->to, &oldest);

    if (status != SM_VERSIONS_AVAILABLE) {
        ret->reason = status == SM_VERSIONS_DISABLED ? SM_HISTORY_DISABLED : SM_HISTORY_GONE;
        return;
    }
    /* A write invalidates `root`, but not the keys and values that were read from it. */
    struct sm_revert_change *changes = rk_heap_alloc(SM_REVERT_CHANGES_MAX * sizeof(*changes));
    sm_revert_plan_init(&plan, &root, revert);
    while (sm_revert_plan_next(&plan, &change)) {
        if (change.action == SM_REVERT_SKIP) {
            outcome.skipped_count++;
        } else {
            changes[outcome.changes_count++] = change;
        }
    }
    if (plan.has_more && revert->limit == 0) {
        ret->reason = SM_RESULT_TOO_LARGE;
    } else if (plan.is_conflict) {
        ret->reason = SM_STALE_INDEX;
    } else {
        for (uint32_t i = 0; i < outcome.changes_count; i++) {
            apply_change(sm, place, &changes[i]);
        }
        if (plan.has_more) {
            outcome.continue_after = plan.last_key;
        }
        sm_revert_outcome_encode(&outcome, &ret->body);
    }
    rk_heap_free(changes);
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

const struct sm_command_kind sm_kind_kv_revert = {
    .name = "revert",
    .feature_level = SM_VERSIONS_LEVEL,
    .options = OPTION_IS_PREFIX,
    .may_be_once = true,
    .cause = SM_CAUSE_REVERT,
    .encode = encode,
    .decode = decode,
    .apply = apply,
    .show = show,
};
