#include "statemachine/feature.h"

#include "acl/identity.h"
#include "acl/read_only.h"
#include "base/equal.h"
#include "base/feature_levels.h"
#include "statemachine/apps/apps.h"
#include "statemachine/command_kind.h"

enum { CONFIG_VERSION_MAX = 2 };

static uint32_t level_of(struct rk_bytes command)
{
    const struct sm_command_kind *kind = sm_command_kind(command.data[0]);

    if (kind == NULL || command.data[1] != SM_COMMAND_VERSION) {
        return 0;
    }
    const uint32_t level = kind->content_level != NULL ? kind->content_level(command) : 0;
    return level > kind->feature_level ? level : kind->feature_level;
}

/* The command inside has had its own check, and is none that holds another. */
static uint32_t level_of_once(struct rk_bytes command, uint32_t level)
{
    struct sm_command once;

    if (sm_command_decode(command, &once) != RK_OK) {
        return 0;
    }
    const uint32_t inside = level_of(once.once.command);
    return inside > level ? inside : level;
}

static uint32_t level_of_restore(struct rk_bytes command, uint32_t level)
{
    struct sm_command begin;

    if (sm_command_decode(command, &begin) != RK_OK) {
        return 0;
    }
    return begin.restore.level > level ? begin.restore.level : level;
}

static bool stores_acl_object(uint8_t type)
{
    return type == SM_COMMAND_ACL_SET || type == SM_COMMAND_ACL_PUT_BASIC ||
           type == SM_COMMAND_ACL_PUT || type == SM_COMMAND_ACL_PUT_9 ||
           type == SM_COMMAND_ACL_LOGIN;
}

static bool grants_app_identity(const struct acl_item *item)
{
    if (item->table == ACL_BINDING_RULES) {
        return rk_bytes_equal_text(item->fields[ACL_BINDING_TYPE], "app");
    }
    return (item->table == ACL_TOKENS || item->table == ACL_ROLES) &&
           acl_identities_have_app(item->fields[ACL_IDENTITIES]);
}

/* Older members cannot decode `app` rules or app identities, and lack the builtin read-only policy. */
static uint32_t level_of_acl_object(struct rk_bytes command, uint32_t level)
{
    struct sm_command put;

    if (sm_command_decode(command, &put) != RK_OK) {
        return level;
    }
    struct acl_item item = {.table = put.acl.table};
    if (!acl_record_read(put.acl.record, &item)) {
        return level;
    }
    if (item.table == ACL_POLICIES && acl_rules_cover_apps(item.fields[ACL_POLICY_RULES])) {
        return SM_APPS_LEVEL;
    }
    if ((item.table == ACL_TOKENS || item.table == ACL_ROLES) &&
        acl_links_have(item.fields[ACL_POLICY_LINKS], &acl_read_only_policy.id)) {
        return ACL_READ_ONLY_LEVEL;
    }
    return grants_app_identity(&item) ? SM_GUARANTEES_LEVEL : level;
}

static inline uint32_t level_of_unguarded(struct rk_bytes command)
{
    if (command.size < 2) {
        return 0;
    }
    const uint32_t level = level_of(command);
    if (level != 0 && sm_restore_carries_level((enum sm_command_type)command.data[0])) {
        return level_of_restore(command, level);
    }
    if (level != 0 && stores_acl_object(command.data[0])) {
        return level_of_acl_object(command, level);
    }
    return level != 0 && command.data[0] == SM_COMMAND_ONCE ? level_of_once(command, level) : level;
}

uint32_t feature_level_of_command(struct rk_bytes command)
{
    uint32_t level = level_of_unguarded(command);

    if (level != 0 && command.data[0] == SM_COMMAND_ANNOTATED) {
        const struct rk_bytes inner = sm_command_unannotated(command);
        const uint32_t inside =
            *inner.data == SM_COMMAND_ANNOTATED ? 0 : feature_level_of_command(inner);
        return inside == 0 || inside > level ? inside : level;
    }
    if (level == 0 || command.data[0] != SM_COMMAND_GUARDED) {
        return level;
    }
    if (command.size <= SM_GUARDED_FIXED_SIZE) {
        return 0;
    }
    if ((command.data[2] & SM_GUARDED_OPTION_STRICT) != 0) {
        level = SM_GUARDED_STRICT_LEVEL;
    }
    const uint32_t inside = level_of_unguarded(sm_command_unguarded(command));
    return inside == 0 || inside > level ? inside : level;
}

bool feature_command_downgrade(uint8_t *command, uint32_t size, uint32_t level)
{
    struct rk_bytes inner = sm_command_unguarded((struct rk_bytes){.data = command, .size = size});
    struct sm_command once;

    if (*inner.data == SM_COMMAND_ONCE && sm_command_decode(inner, &once) == RK_OK) {
        inner = once.once.command;
    }
    const struct sm_command_kind *kind = sm_command_kind(*inner.data);
    if (kind == NULL || kind->fallback == 0 || kind->feature_level <= level) {
        return false;
    }
    command[inner.data - command] = kind->fallback;
    return true;
}

uint32_t feature_level_of_config(struct rk_bytes config)
{
    const uint8_t version = config.size > 0 ? config.data[0] : 0;

    return version >= 1 && version <= CONFIG_VERSION_MAX ? 1 : 0;
}
