/* command_rename.c -- renames a key, keeping its value, flags and TTL. A locked key cannot be renamed.
 *
 *     4 u32 key_size         12 u64 cas; 0 if unused
 *     8 u32 new_key_size     20 key, new key */
#include "statemachine/access/authorize.h"
#include "statemachine/access/subjects.h"
#include "statemachine/command_kind.h"
#include "statemachine/growth.h"
#include "statemachine/key_visitor.h"
#include "statemachine/quota_check.h"
#include "statemachine/sm_internal.h"

enum { FIXED_SIZE = 20 };

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    const struct sm_command_rename *rename = &command->rename;
    uint8_t fixed[FIXED_SIZE];

    RK_ASSERT(rename->key.size > 0 && rename->key.size <= RK_KEY_SIZE_MAX);
    RK_ASSERT(rename->new_key.size > 0 && rename->new_key.size <= RK_KEY_SIZE_MAX);
    sm_command_head(fixed, command->type, rename->has_cas ? SM_OPTION_HAS_CAS : 0);
    rk_le_put_u32(&fixed[4], rename->key.size);
    rk_le_put_u32(&fixed[8], rename->new_key.size);
    rk_le_put_u64(&fixed[12], rename->has_cas ? rename->cas : 0);
    rk_buf_append(buf, fixed, sizeof(fixed));
    rk_buf_append(buf, rename->key.data, rename->key.size);
    rk_buf_append(buf, rename->new_key.data, rename->new_key.size);
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    if (bytes.size < FIXED_SIZE) {
        return RK_CORRUPT;
    }
    const uint32_t key_size = rk_le_u32(&bytes.data[4]);
    const uint32_t new_key_size = rk_le_u32(&bytes.data[8]);
    const bool has_cas = (rk_le_u16(&bytes.data[2]) & SM_OPTION_HAS_CAS) != 0;
    const uint64_t cas = rk_le_u64(&bytes.data[12]);
    if (key_size == 0 || key_size > RK_KEY_SIZE_MAX || new_key_size == 0 ||
        new_key_size > RK_KEY_SIZE_MAX || (!has_cas && cas != 0) ||
        bytes.size != FIXED_SIZE + key_size + new_key_size) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = SM_COMMAND_KV_RENAME};
    ret->rename = (struct sm_command_rename){
        .key = sm_command_part(bytes, FIXED_SIZE, key_size),
        .new_key = sm_command_part(bytes, FIXED_SIZE + key_size, new_key_size),
        .has_cas = has_cas,
        .cas = cas,
    };
    return RK_OK;
}

static enum sm_reason check(const struct sm *sm, const struct sm_command_rename *rename,
                            const struct omap_entry *old)
{
    if (old->create_index == 0) {
        return SM_KEY_MISSING;
    }
    if (rename->has_cas && old->modify_index != rename->cas) {
        return SM_STALE_INDEX;
    }
    if (omap_find(sm->locks.root, rename->key) != NULL) {
        return SM_LOCK_HELD;
    }
    return omap_find(sm->kv.root, rename->new_key) != NULL ? SM_KEY_EXISTS : SM_DONE;
}

/* The new key inherits the old key's deadline. */
static void ttl_follow(struct sm *sm, raft_index index, const struct sm_command_rename *rename)
{
    struct omap_entry entry;

    if (sm_ttl_find(sm, rename->key, &entry)) {
        entry.key = rename->new_key;
        entry.create_index = index;
        entry.modify_index = index;
        omap_put(&sm->ttls, &entry);
        sm_deadline_follow(sm, SM_DEADLINE_KEY, &entry);
    }
}

static bool fits_quotas(const struct sm *sm, const struct sm_command_rename *rename,
                        struct rk_bytes value, struct sm_result *ret)
{
    struct sm_quota_check quotas;

    sm_quota_check_begin(&quotas, sm);
    sm_quota_check_op(&quotas, &(struct sm_kv_op){.verb = SM_KV_DELETE, .key = rename->key});
    sm_quota_check_op(
        &quotas, &(struct sm_kv_op){.verb = SM_KV_SET, .key = rename->new_key, .value = value});
    return sm_quota_check_end(&quotas, false, ret);
}

static void apply(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret)
{
    const struct sm_command_rename *rename = &command->rename;
    struct omap_entry old;

    (void)sm_kv_find(sm, rename->key, &old);
    ret->modify_index = old.modify_index;
    ret->reason = check(sm, rename, &old);
    if (ret->reason != SM_DONE ||
        (sm->registry.has_quotas && !fits_quotas(sm, rename, old.value, ret))) {
        return;
    }
    sm_versions_record(sm, &(struct omap_entry){.key = rename->new_key},
                       sm_ttl_of(sm, rename->key) > 0 ? SM_WRITE_TTL : SM_WRITE_PLAIN);
    sm_kv_store(
        sm, place->index,
        &(struct omap_entry){.key = rename->new_key, .value = old.value, .flags = old.flags},
        &(struct omap_entry){.create_index = 0});
    ttl_follow(sm, place->index, rename);
    sm_kv_remove(sm, place->index, rename->key);
    ret->modify_index = sm_queue_reported_index(sm, rename->new_key, place->index);
}

static void show(const struct sm_command *command, struct rk_json *json)
{
    sm_show_key(json, command->rename.key);
    rk_json_member_bytes(json, "new_key", "new_key_bytes", command->rename.new_key);
    if (command->rename.has_cas) {
        rk_json_member_u64(json, "cas", command->rename.cas);
    }
}

static bool authorize(const struct sm_authorizer *auth, const struct sm_command *command)
{
    return sm_authorize_write(auth, ACL_KEY, command->rename.key) &&
           sm_authorize_write(auth, ACL_KEY, command->rename.new_key);
}

static void audit(const struct sm_command *command, struct rk_buf *texts)
{
    sm_audit(texts, "rename-from", command->rename.key);
    sm_audit(texts, "rename-to", command->rename.new_key);
}

static void measure(struct sm_growth *growth, const struct sm_command *command)
{
    struct sm_kv_entry source = {.ttl_ms = 0};

    (void)sm_kv_get(growth->root, command->rename.key, &source);
    sm_growth_delete(growth, command->rename.key);
    sm_growth_put(growth, &(struct sm_command_put){.key = command->rename.new_key,
                                                   .value = source.value,
                                                   .ttl_ms = source.ttl_ms});
}

static bool visit_keys(const struct sm_key_visitor *visitor, const struct sm_command *command)
{
    struct sm_kv_entry source;

    return !sm_kv_get(visitor->root, command->rename.key, &source) ||
           (sm_visit_deletion(visitor, command->rename.key, SM_DELETION_KEY) &&
            sm_visit_value(visitor, command->rename.new_key, source.value));
}

const struct sm_command_kind sm_kind_kv_rename = {
    .name = "rename",
    .options = SM_OPTION_HAS_CAS,
    .may_be_once = true,
    .cause = SM_CAUSE_RENAME,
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
