/* command_quota.c -- sets or deletes the quota of a folder (quotas.h).
 *
 *    4 u64 max_size     12 u64 max_keys     20 prefix
 */
#include "statemachine/access/authorize.h"
#include "statemachine/access/subjects.h"
#include "statemachine/command_kind.h"
#include "statemachine/growth.h"
#include "statemachine/sm_internal.h"

enum { FIXED_SIZE = SM_COMMAND_HEAD_SIZE + QUOTA_LIMITS_SIZE };

static void limits_write(const struct sm_quota *quota, uint8_t *to)
{
    rk_le_put_u64(to, quota->max_size);
    rk_le_put_u64(to + 8, quota->max_keys);
}

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    uint8_t fixed[FIXED_SIZE];

    sm_command_head(fixed, command->type, 0);
    limits_write(&command->quota, &fixed[SM_COMMAND_HEAD_SIZE]);
    rk_buf_append(buf, fixed, sizeof(fixed));
    rk_buf_append(buf, command->quota.prefix.data, command->quota.prefix.size);
}

static struct sm_quota kept_limits_fill(struct sm_quota quota, const struct sm_quota *old)
{
    quota.max_size = quota.max_size == SM_QUOTA_KEPT ? old->max_size : quota.max_size;
    quota.max_keys = quota.max_keys == SM_QUOTA_KEPT ? old->max_keys : quota.max_keys;
    return quota;
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    if (bytes.size <= FIXED_SIZE || bytes.size > FIXED_SIZE + QUOTA_PREFIX_SIZE_MAX) {
        return RK_CORRUPT;
    }
    const uint8_t *limits = &bytes.data[SM_COMMAND_HEAD_SIZE];
    const struct sm_quota quota = {.prefix =
                                       sm_command_part(bytes, FIXED_SIZE, bytes.size - FIXED_SIZE),
                                   .max_size = rk_le_u64(limits),
                                   .max_keys = rk_le_u64(limits + 8)};
    const struct sm_quota filled =
        kept_limits_fill(quota, &(struct sm_quota){.max_size = 1, .max_keys = 1});
    uint8_t row[QUOTA_LIMITS_SIZE];

    limits_write(&filled, row);
    if (bytes.data[0] == SM_COMMAND_QUOTA_SET ? !quota_row_parts_are_legal(quota.prefix, row)
                                              : (quota.max_size | quota.max_keys) != 0) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = (enum sm_command_type)bytes.data[0], .quota = quota};
    return RK_OK;
}

static void apply(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret)
{
    struct omap *rows = &sm->registry.rows;
    uint8_t room[SM_QUOTA_KEY_SIZE_MAX];
    uint8_t value[QUOTA_ROW_VALUE_SIZE];
    struct sm_quota old;
    const struct rk_bytes key = sm_quota_key(command->quota.prefix, room);
    const struct rk_bytes all = rk_bytes_of(QUOTA_ROW_TAG);

    if (!sm_quota_above(rows->root, command->quota.prefix, &old) ||
        old.prefix.size != command->quota.prefix.size) {
        old = (struct sm_quota){.max_size = 0};
    }
    const struct sm_quota quota = kept_limits_fill(command->quota, &old);
    if (command->type == SM_COMMAND_QUOTA_DELETE) {
        ret->reason = omap_delete(rows, key) ? SM_DONE : SM_KEY_MISSING;
    } else if (quota.max_size == 0 && quota.max_keys == 0) {
        ret->reason = SM_KEY_MISSING;
    } else if (old.max_size == quota.max_size && old.max_keys == quota.max_keys) {
        return; /* so that a repetition is no event */
    } else if (omap_find(rows->root, key) == NULL &&
               omap_prefix_total(rows->root, all).count >= SM_QUOTAS_MAX) {
        ret->reason = SM_TOO_MANY_SERVICES;
    } else {
        const struct omap_total found = omap_prefix_total(sm->kv.root, command->quota.prefix);
        limits_write(&quota, value);
        rk_le_put_u64(&value[QUOTA_LIMITS_SIZE], found.size);
        rk_le_put_u64(&value[QUOTA_LIMITS_SIZE + 8], found.count);
        omap_put(rows, &(struct omap_entry){.key = key,
                                            .value = {.data = value, .size = sizeof(value)},
                                            .create_index = place->index,
                                            .modify_index = place->index});
    }
    sm->registry.has_quotas = omap_prefix_total(rows->root, all).count > 0;
}

static void show(const struct sm_command *command, struct rk_json *json)
{
    sm_show_bytes(json, "prefix", command->quota.prefix);
    if (command->type == SM_COMMAND_QUOTA_SET) {
        rk_json_member_u64(json, "max_size", command->quota.max_size);
        rk_json_member_u64(json, "max_keys", command->quota.max_keys);
    }
}

static bool authorize(const struct sm_authorizer *auth, const struct sm_command *command)
{
    (void)command;
    return sm_authorize_write(auth, ACL_OPERATOR, (struct rk_bytes){.size = 0});
}

static void audit(const struct sm_command *command, struct rk_buf *texts)
{
    sm_audit(texts, sm_kind_of(command)->name, command->quota.prefix);
}

/* The quotas are few, and a full cluster must still be able to limit the folder that has filled it. */
#define KIND(name_)                                                                           \
    .name = (name_), .may_be_once = true, .encode = encode, .decode = decode, .apply = apply, \
    .show = show, .keys = SM_KEYS_UNTOUCHED, .authorize = authorize, .audit = audit,          \
    .measure = sm_measure_nothing

const struct sm_command_kind sm_kind_quota_set = {KIND("quota-set")};
const struct sm_command_kind sm_kind_quota_delete = {KIND("quota-delete")};
