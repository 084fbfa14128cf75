/* command_delete.c -- deletes a key, or all keys with a prefix.
 *
 *    key                          prefix
 *     4 u32 key_size               4 u32 prefix_size
 *     8 u64 cas; 0 if unused       8 prefix
 *    16 key */
#include "statemachine/access/authorize.h"
#include "statemachine/access/subjects.h"
#include "statemachine/command_kind.h"
#include "statemachine/growth.h"
#include "statemachine/key_visitor.h"
#include "statemachine/sm_internal.h"

enum { FIXED_SIZE = 16, PREFIX_FIXED_SIZE = 8 };

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    const struct sm_command_delete *delete = &command->delete;
    uint8_t fixed[FIXED_SIZE];

    RK_ASSERT(delete->key.size > 0 && delete->key.size <= RK_KEY_SIZE_MAX);
    sm_command_head(fixed, command->type, delete->has_cas ? SM_OPTION_HAS_CAS : 0);
    rk_le_put_u32(&fixed[4], delete->key.size);
    rk_le_put_u64(&fixed[8], delete->has_cas ? delete->cas : 0);
    rk_buf_append(buf, fixed, sizeof(fixed));
    rk_buf_append(buf, delete->key.data, delete->key.size);
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    if (bytes.size < FIXED_SIZE) {
        return RK_CORRUPT;
    }
    const uint32_t key_size = rk_le_u32(&bytes.data[4]);
    const bool has_cas = (rk_le_u16(&bytes.data[2]) & SM_OPTION_HAS_CAS) != 0;
    const uint64_t cas = rk_le_u64(&bytes.data[8]);
    if (key_size == 0 || key_size > RK_KEY_SIZE_MAX || (!has_cas && cas != 0) ||
        bytes.size != FIXED_SIZE + key_size) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = SM_COMMAND_KV_DELETE};
    ret->delete = (struct sm_command_delete){
        .key = sm_command_part(bytes, FIXED_SIZE, key_size), .has_cas = has_cas, .cas = cas};
    return RK_OK;
}

void sm_kv_apply_delete(struct sm *sm, raft_index index, const struct sm_command_delete *command,
                        struct sm_result *ret)
{
    struct omap_entry old;

    if (!sm_kv_find(sm, command->key, &old)) {
        return;
    }
    if (command->has_cas && old.modify_index != command->cas) {
        ret->reason = SM_STALE_INDEX;
        ret->modify_index = old.modify_index;
        return;
    }
    sm_kv_remove(sm, index, command->key);
}

static void apply(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret)
{
    struct sm_kv_entry entry;

    if (!command->delete.has_cas && sm->locks.root != NULL) {
        const struct sm_root root = sm_view(sm);
        if (sm_kv_get(&root, command->delete.key, &entry) && entry.is_protected) {
            ret->reason = SM_LOCK_HELD;
            ret->modify_index = entry.modify_index;
            rk_buf_append(&ret->body, entry.session.bytes, RK_UUID_SIZE);
            return;
        }
    }
    sm_kv_apply_delete(sm, place->index, &command->delete, ret);
}

static void show(const struct sm_command *command, struct rk_json *json)
{
    sm_show_key(json, command->delete.key);
    if (command->delete.has_cas) {
        rk_json_member_u64(json, "cas", command->delete.cas);
    }
}

static bool authorize(const struct sm_authorizer *auth, const struct sm_command *command)
{
    return sm_authorize_write(auth, ACL_KEY, command->delete.key);
}

static void audit(const struct sm_command *command, struct rk_buf *texts)
{
    sm_audit(texts, "delete", command->delete.key);
}

static bool visit_keys(const struct sm_key_visitor *visitor, const struct sm_command *command)
{
    return sm_visit_deletion(visitor, command->delete.key, SM_DELETION_KEY);
}

const struct sm_command_kind sm_kind_kv_delete = {
    .name = "delete",
    .options = SM_OPTION_HAS_CAS,
    .may_be_once = true,
    .cause = SM_CAUSE_DELETE,
    .encode = encode,
    .decode = decode,
    .apply = apply,
    .show = show,
    .keys = SM_KEYS_DELETED,
    .authorize = authorize,
    .audit = audit,
    .measure = sm_measure_nothing,
    .visit_keys = visit_keys,
};

/* --- all keys with a prefix --- */

static void prefix_encode(const struct sm_command *command, struct rk_buf *buf)
{
    const struct rk_bytes prefix = command->delete_prefix.prefix;
    uint8_t fixed[PREFIX_FIXED_SIZE];

    RK_ASSERT(prefix.size <= RK_KEY_SIZE_MAX);
    sm_command_head(fixed, command->type, 0);
    rk_le_put_u32(&fixed[4], prefix.size);
    rk_buf_append(buf, fixed, sizeof(fixed));
    rk_buf_append(buf, prefix.data, prefix.size);
}

static enum rk_status prefix_decode(struct rk_bytes bytes, struct sm_command *ret)
{
    const uint32_t prefix_size = rk_le_u32(&bytes.data[4]);

    if (prefix_size > RK_KEY_SIZE_MAX || bytes.size != PREFIX_FIXED_SIZE + prefix_size) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = SM_COMMAND_KV_DELETE_PREFIX};
    ret->delete_prefix.prefix = sm_command_part(bytes, PREFIX_FIXED_SIZE, prefix_size);
    return RK_OK;
}

void sm_kv_apply_delete_prefix(struct sm *sm, raft_index index,
                               const struct sm_command_delete_prefix *command)
{
    sm_versions_record_delete_prefix(sm, command->prefix);
    sm_tell_removing_prefix(sm, index, command->prefix);
    sm_apps_removing_prefix(&sm->apps, index, sm->kv.root, command->prefix);
    if (omap_delete_prefix(&sm->kv, command->prefix) > 0) {
        sm_lock_drop_prefix(sm, command->prefix);
        sm_ttl_drop_prefix(sm, command->prefix);
        sm_tombstones_add_prefix(&sm->tombstones, command->prefix, index);
        sm->kv_index = index;
    }
}

static void prefix_apply(struct sm *sm, const struct sm_place *place,
                         const struct sm_command *command, struct sm_result *ret)
{
    (void)ret;
    sm_kv_apply_delete_prefix(sm, place->index, &command->delete_prefix);
}

static void prefix_show(const struct sm_command *command, struct rk_json *json)
{
    rk_json_member_bytes(json, "prefix", "prefix_bytes", command->delete_prefix.prefix);
}

static bool prefix_authorize(const struct sm_authorizer *auth, const struct sm_command *command)
{
    return sm_authorize_write_all(auth, ACL_KEY, command->delete_prefix.prefix);
}

static void prefix_audit(const struct sm_command *command, struct rk_buf *texts)
{
    sm_audit(texts, "delete-prefix", command->delete_prefix.prefix);
}

static bool prefix_visit_keys(const struct sm_key_visitor *visitor,
                              const struct sm_command *command)
{
    return sm_visit_deletion(visitor, command->delete_prefix.prefix, SM_DELETION_PREFIX);
}

const struct sm_command_kind sm_kind_kv_delete_prefix = {
    .name = "delete-prefix",
    .may_be_once = true,
    .cause = SM_CAUSE_DELETE_PREFIX,
    .encode = prefix_encode,
    .decode = prefix_decode,
    .apply = prefix_apply,
    .show = prefix_show,
    .keys = SM_KEYS_DELETED,
    .authorize = prefix_authorize,
    .audit = prefix_audit,
    .measure = sm_measure_nothing,
    .visit_keys = prefix_visit_keys,
};
