/* command_secret_prefix.c -- adds or removes a secret prefix (acl/secret_prefixes.h).
 *
 *    4 u32 prefix_size      8 prefix
 */
#include "acl/secret_prefixes.h"
#include "statemachine/access/authorize.h"
#include "statemachine/access/subjects.h"
#include "statemachine/command_kind.h"
#include "statemachine/growth.h"
#include "statemachine/sm_internal.h"

enum { FIXED_SIZE = 8 };

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    uint8_t fixed[FIXED_SIZE];

    sm_command_head(fixed, command->type, 0);
    rk_le_put_u32(&fixed[4], command->secret_prefix.size);
    rk_buf_append(buf, fixed, sizeof(fixed));
    rk_buf_append(buf, command->secret_prefix.data, command->secret_prefix.size);
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    const uint32_t size = rk_le_u32(&bytes.data[4]);

    if (size == 0 || size > SECRET_PREFIX_SIZE_MAX || bytes.size != FIXED_SIZE + size) {
        return RK_CORRUPT;
    }
    ret->type = (enum sm_command_type)bytes.data[0];
    ret->secret_prefix = sm_command_part(bytes, FIXED_SIZE, size);
    return RK_OK;
}

static void apply(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret)
{
    struct omap *rows = &sm->registry.rows;
    const struct rk_bytes prefix = command->secret_prefix;

    if (command->type == SM_COMMAND_SECRET_ADD) {
        ret->reason =
            secret_prefixes_add(rows, place->index, prefix) ? SM_DONE : SM_TOO_MANY_SERVICES;
    } else if (secret_prefixes_match(secret_prefixes_get(rows->root).rules, prefix) ==
               prefix.size) {
        secret_prefixes_remove(rows, place->index, prefix);
    } else {
        ret->reason = SM_KEY_MISSING;
    }
    /* Invalidate cached permissions. An acl_index of 0 must remain, because it means that there are no tokens. */
    if (sm->registry.acl_index > 0 && secret_prefixes_get(rows->root).index == place->index) {
        acl_mark(rows, place->index, ACL_CHANGED);
        sm->registry.acl_index = place->index;
    }
}

static void show(const struct sm_command *command, struct rk_json *json)
{
    sm_show_bytes(json, "prefix", command->secret_prefix);
}

static bool authorize(const struct sm_authorizer *auth, const struct sm_command *command)
{
    (void)command;
    return sm_authorize_write(auth, ACL_ACL, (struct rk_bytes){.size = 0});
}

static void audit(const struct sm_command *command, struct rk_buf *texts)
{
    sm_audit(texts, sm_kind_of(command)->name, command->secret_prefix);
}

/* The list is small, and a full cluster must still be able to protect its keys. */
#define KIND(name_)                                                                           \
    .name = (name_), .may_be_once = true, .encode = encode, .decode = decode, .apply = apply, \
    .show = show, .keys = SM_KEYS_UNTOUCHED, .authorize = authorize, .audit = audit,          \
    .measure = sm_measure_nothing

const struct sm_command_kind sm_kind_secret_add = {KIND("secret-add")};
const struct sm_command_kind sm_kind_secret_remove = {KIND("secret-remove")};
