/* command_versions.c -- configures, trims and purges the key history.
 *
 *   config                                 trim                  forget
 *    4 u8  fields     16 u64 max_size       4 u64 wall_ms         2 u16 options; bit 0: is_prefix
 *    5 u8  switches   24 u64 max_age_ms    12 u64 size_cap        4 u32 key_size
 *    6 u16 zero       32 u64 wall_ms                              8 key
 *    8 u64 max_versions
 *   40 excluded prefixes, each a u16 size and its bytes
 *
 * `switches` has the bits of SM_VERSIONS_FIELD_ENABLED, SM_VERSIONS_FIELD_LOCKS and SM_VERSIONS_FIELD_TTL.
 */
#include "statemachine/access/authorize.h"
#include "statemachine/access/subjects.h"
#include "statemachine/command_kind.h"
#include "statemachine/growth.h"
#include "statemachine/sm_internal.h"
#include "statemachine/versions/erased.h"
#include "statemachine/versions/evict.h"
#include "statemachine/versions/purge.h"

enum {
    CONFIG_FIXED_SIZE = 40,
    TRIM_SIZE = 20,
    FORGET_FIXED_SIZE = 8,
    OPTION_IS_PREFIX = 1,
    SWITCHES = SM_VERSIONS_FIELD_ENABLED | SM_VERSIONS_FIELD_LOCKS | SM_VERSIONS_FIELD_TTL,
};

/* -- config -- */

void sm_versions_exclude_append(struct rk_bytes prefix, struct rk_buf *buf)
{
    uint8_t size[2];

    RK_ASSERT(prefix.size <= RK_KEY_SIZE_MAX);
    rk_le_put_u16(size, (uint16_t)prefix.size);
    rk_buf_append(buf, size, sizeof(size));
    rk_buf_append(buf, prefix.data, prefix.size);
}

bool sm_versions_exclude_next(struct rk_bytes *rest, struct rk_bytes *ret)
{
    if (rest->size < 2 || rest->size - 2 < rk_le_u16(rest->data)) {
        return false;
    }
    *ret = sm_command_part(*rest, 2, rk_le_u16(rest->data));
    *rest = sm_command_part(*rest, 2 + ret->size, rest->size - 2 - ret->size);
    return true;
}

static bool excludes_are_legal(struct rk_bytes rest)
{
    struct rk_bytes prefix;

    for (uint32_t count = 0; sm_versions_exclude_next(&rest, &prefix); count++) {
        if (count == SM_VERSIONS_EXCLUDES_MAX || prefix.size == 0 ||
            !sm_versions_key_is_legal(prefix)) {
            return false;
        }
    }
    return rest.size == 0;
}

bool sm_versions_config_is_legal(const struct sm_command_versions_config *config)
{
    return config->fields <= SM_VERSIONS_FIELDS_ALL && config->wall_ms <= SM_WALL_MS_MAX &&
           ((config->fields & SM_VERSIONS_FIELD_SIZE) == 0 ||
            config->max_size >= SM_VERSIONS_SIZE_MIN) &&
           config->max_size <= SM_VERSIONS_SIZE_MAX && config->max_versions != 1 &&
           config->max_versions <= SM_VERSIONS_PER_KEY_MAX &&
           (config->max_age_ms == 0 || config->max_age_ms >= SM_VERSIONS_AGE_MS_MIN) &&
           config->max_age_ms <= SM_KEY_TTL_MS_MAX && excludes_are_legal(config->excludes);
}

static void config_encode(const struct sm_command *command, struct rk_buf *buf)
{
    const struct sm_command_versions_config *config = &command->versions_config;
    uint8_t fixed[CONFIG_FIXED_SIZE] = {0};

    RK_ASSERT(sm_versions_config_is_legal(config));
    sm_command_head(fixed, command->type, 0);
    fixed[4] = config->fields;
    fixed[5] = (uint8_t)((config->is_enabled ? SM_VERSIONS_FIELD_ENABLED : 0) |
                         (config->includes_locks ? SM_VERSIONS_FIELD_LOCKS : 0) |
                         (config->includes_ttl ? SM_VERSIONS_FIELD_TTL : 0));
    rk_le_put_u64(&fixed[8], config->max_versions);
    rk_le_put_u64(&fixed[16], config->max_size);
    rk_le_put_u64(&fixed[24], config->max_age_ms);
    rk_le_put_u64(&fixed[32], config->wall_ms);
    rk_buf_append(buf, fixed, sizeof(fixed));
    rk_buf_append(buf, config->excludes.data, config->excludes.size);
}

static enum rk_status config_decode(struct rk_bytes bytes, struct sm_command *ret)
{
    if (bytes.size < CONFIG_FIXED_SIZE || (bytes.data[5] & ~SWITCHES) != 0 ||
        rk_le_u16(&bytes.data[6]) != 0) {
        return RK_CORRUPT;
    }
    const struct sm_command_versions_config config = {
        .fields = bytes.data[4],
        .is_enabled = (bytes.data[5] & SM_VERSIONS_FIELD_ENABLED) != 0,
        .includes_locks = (bytes.data[5] & SM_VERSIONS_FIELD_LOCKS) != 0,
        .includes_ttl = (bytes.data[5] & SM_VERSIONS_FIELD_TTL) != 0,
        .max_versions = rk_le_u64(&bytes.data[8]),
        .max_size = rk_le_u64(&bytes.data[16]),
        .max_age_ms = rk_le_u64(&bytes.data[24]),
        .wall_ms = rk_le_u64(&bytes.data[32]),
        .excludes = sm_command_part(bytes, CONFIG_FIXED_SIZE, bytes.size - CONFIG_FIXED_SIZE),
    };
    if (!sm_versions_config_is_legal(&config)) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = SM_COMMAND_VERSIONS_CONFIG, .versions_config = config};
    return RK_OK;
}

static void config_apply(struct sm *sm, const struct sm_place *place,
                         const struct sm_command *command, struct sm_result *ret)
{
    (void)place;
    (void)ret;
    sm_versions_configure(sm, &command->versions_config);
}

static void config_show(const struct sm_command *command, struct rk_json *json)
{
    const struct sm_command_versions_config *config = &command->versions_config;

    if ((config->fields & SM_VERSIONS_FIELD_ENABLED) != 0) {
        rk_json_member_bool(json, "enabled", config->is_enabled);
    }
    if ((config->fields & SM_VERSIONS_FIELD_SIZE) != 0) {
        rk_json_member_u64(json, "max_size", config->max_size);
    }
    if ((config->fields & SM_VERSIONS_FIELD_VERSIONS) != 0) {
        rk_json_member_u64(json, "max_versions", config->max_versions);
    }
    if ((config->fields & SM_VERSIONS_FIELD_AGE) != 0) {
        rk_json_member_u64(json, "max_age_ms", config->max_age_ms);
    }
    if ((config->fields & SM_VERSIONS_FIELD_EXCLUDES) != 0) {
        rk_json_member_u64(json, "excludes_size", config->excludes.size);
    }
    if ((config->fields & SM_VERSIONS_FIELD_LOCKS) != 0) {
        rk_json_member_bool(json, "include_locks", config->includes_locks);
    }
    if ((config->fields & SM_VERSIONS_FIELD_TTL) != 0) {
        rk_json_member_bool(json, "include_ttl", config->includes_ttl);
    }
}

const struct sm_command_kind sm_kind_versions_config = {
    .name = "history-config",
    .may_be_once = true,
    .encode = config_encode,
    .decode = config_decode,
    .apply = config_apply,
    .show = config_show,
    .keys = SM_KEYS_UNTOUCHED,
    .authorize = sm_authorize_operator,
    .audit = sm_audit_kind,
    .measure = sm_measure_nothing,
};

/* -- trim -- */

static void trim_encode(const struct sm_command *command, struct rk_buf *buf)
{
    uint8_t bytes[TRIM_SIZE];

    sm_command_head(bytes, command->type, 0);
    rk_le_put_u64(&bytes[4], command->versions_trim.wall_ms);
    rk_le_put_u64(&bytes[12], command->versions_trim.size_cap);
    rk_buf_append(buf, bytes, sizeof(bytes));
}

static enum rk_status trim_decode(struct rk_bytes bytes, struct sm_command *ret)
{
    if (bytes.size != TRIM_SIZE || rk_le_u64(&bytes.data[4]) > SM_WALL_MS_MAX ||
        rk_le_u64(&bytes.data[12]) > SM_VERSIONS_SIZE_MAX) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = SM_COMMAND_VERSIONS_TRIM};
    ret->versions_trim.wall_ms = rk_le_u64(&bytes.data[4]);
    ret->versions_trim.size_cap = rk_le_u64(&bytes.data[12]);
    return RK_OK;
}

static void trim_apply(struct sm *sm, const struct sm_place *place,
                       const struct sm_command *command, struct sm_result *ret)
{
    (void)place;
    (void)ret;
    sm_versions_trim(&sm->versions, &command->versions_trim);
}

static void trim_show(const struct sm_command *command, struct rk_json *json)
{
    rk_json_member_u64(json, "wall_ms", command->versions_trim.wall_ms);
    rk_json_member_u64(json, "size_cap", command->versions_trim.size_cap);
}

const struct sm_command_kind sm_kind_versions_trim = {
    .name = "history-trim",
    .encode = trim_encode,
    .decode = trim_decode,
    .apply = trim_apply,
    .show = trim_show,
    .is_internal = true,
};

/* -- forget -- */

static void forget_encode(const struct sm_command *command, struct rk_buf *buf)
{
    const struct sm_command_forget *forget = &command->forget;
    uint8_t fixed[FORGET_FIXED_SIZE];

    RK_ASSERT(sm_versions_key_is_legal(forget->key) && (forget->key.size > 0 || forget->is_prefix));
    sm_command_head(fixed, command->type, forget->is_prefix ? OPTION_IS_PREFIX : 0);
    rk_le_put_u32(&fixed[4], forget->key.size);
    rk_buf_append(buf, fixed, sizeof(fixed));
    rk_buf_append(buf, forget->key.data, forget->key.size);
}

static enum rk_status forget_decode(struct rk_bytes bytes, struct sm_command *ret)
{
    const struct sm_command_forget forget = {
        .key = sm_command_part(bytes, FORGET_FIXED_SIZE, bytes.size - FORGET_FIXED_SIZE),
        .is_prefix = (bytes.data[2] & OPTION_IS_PREFIX) != 0,
    };

    if (rk_le_u32(&bytes.data[4]) != forget.key.size || !sm_versions_key_is_legal(forget.key) ||
        (forget.key.size == 0 && !forget.is_prefix)) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = SM_COMMAND_KV_FORGET, .forget = forget};
    return RK_OK;
}

static void forget_apply(struct sm *sm, const struct sm_place *place,
                         const struct sm_command *command, struct sm_result *ret)
{
    const struct sm_versions_scope scope = {command->forget.key, command->forget.is_prefix};
    const struct sm_root root = sm_view(sm);

    if (!sm_forget_is_possible(&root)) {
        ret->reason = SM_HISTORY_DISABLED;
        return;
    }
    sm_apps_forget(&sm->apps, place->index, &command->forget, &ret->body);
    const struct gap_mark newest = versions_purge(&sm->versions, scope);
    if (newest.position > 0) {
        erased_add(&sm->versions, scope, newest);
        evict_to_limit(&sm->versions); /* the erasure mark can be larger than the records were */
    }
    sm_history_forget(&sm->history, scope.key, scope.is_prefix);
}

static void forget_show(const struct sm_command *command, struct rk_json *json)
{
    sm_show_key(json, command->forget.key);
    rk_json_member_bool(json, "recurse", command->forget.is_prefix);
}

static bool forget_authorize(const struct sm_authorizer *auth, const struct sm_command *command)
{
    return sm_authorize_write_keys(auth, command->forget.key, command->forget.is_prefix);
}

static void forget_audit(const struct sm_command *command, struct rk_buf *texts)
{
    sm_audit(texts, command->forget.is_prefix ? "forget-prefix" : "forget", command->forget.key);
}

const struct sm_command_kind sm_kind_kv_forget = {
    .name = "forget",
    .options = OPTION_IS_PREFIX,
    .may_be_once = true,
    .encode = forget_encode,
    .decode = forget_decode,
    .apply = forget_apply,
    .show = forget_show,
    .keys = SM_KEYS_UNTOUCHED,
    .authorize = forget_authorize,
    .audit = forget_audit,
    .measure = sm_measure_nothing,
};
