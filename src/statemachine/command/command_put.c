/* command_put.c -- sets a key. A put with a TTL has its own command type.
 *
 *     2 u16 options; bit 0: has_cas; bit 1, from feature level 15: is_hotfix
 *     4 u32 key_size    12 u64 flags              28 [u64 ttl_ms]: KV_PUT_TTL only
 *     8 u32 value_size  20 u64 cas; 0 if unused      key, value */
#include <string.h>

#include "statemachine/access/authorize.h"
#include "statemachine/access/subjects.h"
#include "statemachine/command_kind.h"
#include "statemachine/growth.h"
#include "statemachine/key_visitor.h"
#include "statemachine/quota_check.h"
#include "statemachine/sm_internal.h"

enum { FIXED_SIZE = 28, TTL_SIZE = 8, OPTION_IS_HOTFIX = 2 };

_Static_assert(FIXED_SIZE + TTL_SIZE + RK_KEY_SIZE_MAX + RK_VALUE_SIZE_MAX <= RK_COMMAND_SIZE_MAX,
               "the largest put is a legal command");

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    const struct sm_command_put *put = &command->put;
    const bool has_ttl = command->type == SM_COMMAND_KV_PUT_TTL;
    uint8_t fixed[FIXED_SIZE + TTL_SIZE];

    RK_ASSERT(put->key.size > 0 && put->key.size <= RK_KEY_SIZE_MAX);
    RK_ASSERT(put->value.size <= RK_VALUE_SIZE_MAX);
    RK_ASSERT((put->ttl_ms > 0) == has_ttl && put->ttl_ms <= SM_KEY_TTL_MS_MAX);
    sm_command_head(fixed, command->type,
                    (put->has_cas ? SM_OPTION_HAS_CAS : 0) |
                        (put->is_hotfix ? OPTION_IS_HOTFIX : 0));
    rk_le_put_u32(&fixed[4], put->key.size);
    rk_le_put_u32(&fixed[8], put->value.size);
    rk_le_put_u64(&fixed[12], put->flags);
    rk_le_put_u64(&fixed[20], put->has_cas ? put->cas : 0);
    rk_le_put_u64(&fixed[FIXED_SIZE], put->ttl_ms);
    rk_buf_append(buf, fixed, FIXED_SIZE + (has_ttl ? TTL_SIZE : 0));
    rk_buf_append(buf, put->key.data, put->key.size);
    rk_buf_append(buf, put->value.data, put->value.size);
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    const bool has_ttl = bytes.data[0] == SM_COMMAND_KV_PUT_TTL;
    const uint32_t key_at = FIXED_SIZE + (has_ttl ? TTL_SIZE : 0);
    if (bytes.size < key_at) {
        return RK_CORRUPT;
    }
    const uint64_t ttl_ms = has_ttl ? rk_le_u64(&bytes.data[FIXED_SIZE]) : 0;
    const uint32_t key_size = rk_le_u32(&bytes.data[4]);
    const uint32_t value_size = rk_le_u32(&bytes.data[8]);
    const bool has_cas = (rk_le_u16(&bytes.data[2]) & SM_OPTION_HAS_CAS) != 0;
    const uint64_t cas = rk_le_u64(&bytes.data[20]);
    if ((has_ttl && ttl_ms == 0) || ttl_ms > SM_KEY_TTL_MS_MAX || key_size == 0 ||
        key_size > RK_KEY_SIZE_MAX || value_size > RK_VALUE_SIZE_MAX ||
        bytes.size != key_at + key_size + value_size || (!has_cas && cas != 0)) {
        return RK_CORRUPT;
    }
    ret->type = (enum sm_command_type)bytes.data[0];
    ret->put = (struct sm_command_put){
        .key = sm_command_part(bytes, key_at, key_size),
        .value = sm_command_part(bytes, key_at + key_size, value_size),
        .flags = rk_le_u64(&bytes.data[12]),
        .has_cas = has_cas,
        .is_hotfix = (bytes.data[2] & OPTION_IS_HOTFIX) != 0,
        .cas = cas,
        .ttl_ms = ttl_ms,
    };
    return RK_OK;
}

/* A missing key has modify_index 0, so cas=0 means "create only". */
static bool cas_holds(const struct sm_command_put *put, const struct omap_entry *old)
{
    return !put->has_cas || old->modify_index == put->cas;
}

static bool changes(const struct sm_command_put *put, const struct omap_entry *old)
{
    if (old->create_index == 0 || old->flags != put->flags || old->value.size != put->value.size) {
        return true;
    }
    return put->value.size > 0 && memcmp(old->value.data, put->value.data, put->value.size) != 0;
}

raft_index sm_kv_write(struct sm *sm, const struct sm_place *place,
                       const struct sm_command_put *put, const struct omap_entry *old)
{
    const bool is_change = changes(put, old) || sm_ttl_of(sm, put->key) != put->ttl_ms;

    if (is_change) {
        sm_versions_record(sm, old, put->ttl_ms > 0 ? SM_WRITE_TTL : SM_WRITE_PLAIN);
        sm_kv_store(sm, place->index,
                    &(struct omap_entry){.key = put->key,
                                         .value = put->value,
                                         .flags = put->flags,
                                         .lock_index = old->lock_index},
                    old);
    }
    sm_ttl_set(sm, place, put->key, put->ttl_ms);
    return is_change ? place->index : old->modify_index;
}

void sm_kv_apply_put(struct sm *sm, const struct sm_place *place, const struct sm_command_put *put,
                     struct sm_result *ret)
{
    struct omap_entry old;

    (void)sm_kv_find(sm, put->key, &old);
    if (cas_holds(put, &old)) {
        ret->modify_index =
            sm_queue_reported_index(sm, put->key, sm_kv_write(sm, place, put, &old));
    } else {
        ret->modify_index = old.modify_index;
        ret->reason = SM_STALE_INDEX;
    }
}

/* A put whose check-and-set fails is reported as a conflict, whatever its size. */
static bool fits_quotas(const struct sm *sm, const struct sm_command_put *put,
                        struct sm_result *ret)
{
    const struct sm_kv_op op = {
        .verb = SM_KV_SET, .key = put->key, .value = put->value, .flags = put->flags};
    struct omap_entry old = {.modify_index = 0};

    if (put->has_cas) {
        (void)sm_kv_find(sm, put->key, &old);
    }
    return !cas_holds(put, &old) || sm_quotas_admit(sm, &op, put->is_hotfix, ret);
}

static void apply(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret)
{
    if (!sm->registry.has_quotas || fits_quotas(sm, &command->put, ret)) {
        sm_kv_apply_put(sm, place, &command->put, ret);
    }
}

static void show(const struct sm_command *command, struct rk_json *json)
{
    const struct sm_command_put *put = &command->put;

    sm_show_key(json, put->key);
    sm_show_value(json, put->value);
    rk_json_member_u64(json, "flags", put->flags);
    if (put->has_cas) {
        rk_json_member_u64(json, "cas", put->cas);
    }
    if (put->is_hotfix) {
        rk_json_member_bool(json, "hotfix", true);
    }
    if (put->ttl_ms > 0) {
        rk_json_member_u64(json, "ttl_ms", put->ttl_ms);
    }
}

static bool authorize(const struct sm_authorizer *auth, const struct sm_command *command)
{
    return sm_authorize_write(auth, ACL_KEY, command->put.key);
}

static void audit(const struct sm_command *command, struct rk_buf *texts)
{
    sm_audit(texts, "put", command->put.key);
}

static void measure(struct sm_growth *growth, const struct sm_command *command)
{
    sm_growth_put(growth, &command->put);
}

static bool visit_keys(const struct sm_key_visitor *visitor, const struct sm_command *command)
{
    return sm_visit_value(visitor, command->put.key, command->put.value);
}

#define PUT                                           \
    {.name = "put",                                   \
     .options = SM_OPTION_HAS_CAS | OPTION_IS_HOTFIX, \
     .may_be_once = true,                             \
     .cause = SM_CAUSE_PUT,                           \
     .encode = encode,                                \
     .decode = decode,                                \
     .apply = apply,                                  \
     .show = show,                                    \
     .keys = SM_KEYS_STORED,                          \
     .authorize = authorize,                          \
     .audit = audit,                                  \
     .measure = measure,                              \
     .visit_keys = visit_keys}
const struct sm_command_kind sm_kind_kv_put = PUT;
const struct sm_command_kind sm_kind_kv_put_ttl = PUT;
