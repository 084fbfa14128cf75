/* command_freeze.c -- sets or lifts a freeze of apps (statemachine/apps/freeze.h).
 *
 *    2 u16 options; bit 0: it replaces a freeze; bit 1: is_lifted
 *    4 u64 duration_ms, or with is_lifted u64 index
 *   12 with bit 0 the u64 index of that freeze, and then the prefix
 */
#include "statemachine/access/authorize.h"
#include "statemachine/access/subjects.h"
#include "statemachine/apps/rows.h"
#include "statemachine/command_kind.h"
#include "statemachine/growth.h"
#include "statemachine/sm_internal.h"

enum { OPTION_IS_LIFTED = 2 };

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    const struct sm_command_app_freeze *it = &command->app_freeze;
    const uint16_t cas = !it->is_lifted && it->index != 0 ? SM_OPTION_HAS_CAS : 0;
    uint8_t head[SM_COMMAND_HEAD_SIZE];

    sm_command_head(head, command->type, it->is_lifted ? OPTION_IS_LIFTED : cas);
    rk_buf_append(buf, head, sizeof(head));
    rk_write_u64(buf, it->is_lifted ? it->index : it->duration_ms);
    if (cas != 0) {
        rk_write_u64(buf, it->index);
    }
    rk_buf_append(buf, it->prefix.data, it->prefix.size);
}

static bool has_cas(struct rk_bytes bytes)
{
    return bytes.size >= SM_COMMAND_HEAD_SIZE && (bytes.data[2] & SM_OPTION_HAS_CAS) != 0;
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    struct sm_command_app_freeze it = {.is_lifted = (bytes.data[2] & OPTION_IS_LIFTED) != 0};
    struct rk_reader in = {
        .rest = sm_command_part(bytes, SM_COMMAND_HEAD_SIZE, bytes.size - SM_COMMAND_HEAD_SIZE)};

    if (it.is_lifted) {
        it.index = rk_read_u64(&in, 0, UINT64_MAX);
    } else {
        it.duration_ms = rk_read_u64(&in, 0, SM_FREEZE_DURATION_MS_MAX);
        it.index = has_cas(bytes) ? rk_read_u64(&in, 1, UINT64_MAX) : 0;
    }
    it.prefix = in.rest;
    if (in.has_failed || (it.is_lifted && has_cas(bytes)) ||
        !sm_freeze_prefix_is_valid(it.prefix)) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = SM_COMMAND_APP_FREEZE, .app_freeze = it};
    return RK_OK;
}

static void apply(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret)
{
    (void)place;
    ret->reason = sm_apps_freeze(&sm->apps, &command->app_freeze, sm->feature_level);
}

static void show(const struct sm_command *command, struct rk_json *json)
{
    const struct sm_command_app_freeze *it = &command->app_freeze;

    sm_show_bytes(json, "prefix", it->prefix);
    if (it->is_lifted) {
        rk_json_member_bool(json, "lift", true);
    } else {
        rk_json_member_u64(json, "duration_ms", it->duration_ms);
    }
}

static bool authorize(const struct sm_authorizer *auth, const struct sm_command *command)
{
    return sm_authorize_write_all(auth, ACL_APP, command->app_freeze.prefix);
}

static void audit(const struct sm_command *command, struct rk_buf *texts)
{
    sm_audit(texts, command->app_freeze.is_lifted ? "app-unfreeze" : "app-freeze",
             command->app_freeze.prefix);
}

/* A freeze must work in a full cluster, and SM_FREEZES_MAX bounds the space that freezes take. */
const struct sm_command_kind sm_kind_app_freeze = {
    .name = "app-freeze",
    .options = SM_OPTION_HAS_CAS | OPTION_IS_LIFTED,
    .may_be_once = true,
    .encode = encode,
    .decode = decode,
    .apply = apply,
    .show = show,
    .keys = SM_KEYS_UNTOUCHED,
    .authorize = authorize,
    .audit = audit,
    .measure = sm_measure_nothing,
};
