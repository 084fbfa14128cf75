#include "node/propose/clock_guard.h"

#include "node/common/command_frame.h"
#include "statemachine/sm.h"
#include "statemachine/versions/versions.h"

enum { SKEW_MS_MAX = 2000 };

/* Any of the commands that are not applied yet may add a token before this one. */
static uint64_t token_eviction_ms(const struct node_context *context, uint32_t batch_count,
                                  const struct sm_command_acl *set)
{
    const uint64_t unapplied_count = context->view.last.index - context->last_applied + batch_count;
    const uint64_t count = acl_count(sm_registry(context->sm).rows, ACL_TOKENS) + unapplied_count;
    struct acl_item token = {.table = ACL_TOKENS};

    return set->table == ACL_TOKENS && set->index == 0 && count >= ACL_BASIC_TOKENS_MAX &&
                   acl_record_read(set->record, &token)
               ? acl_token_ms(&token, ACL_TOKEN_CREATED)
               : 0;
}

static uint64_t history_sweep_ms(const struct node_context *context,
                                 const struct sm_command_versions_config *config)
{
    return sm_feature_level(context->sm) < SM_TIMELINE_LEVEL &&
                   (config->fields & SM_VERSIONS_FIELD_VERSIONS) != 0
               ? config->wall_ms
               : 0;
}

/* Returns the time up to which the command may delete expired data, or 0. */
static uint64_t deletion_time_ms(const struct node_context *context, uint32_t batch_count,
                                 struct rk_bytes command)
{
    const uint8_t type = command_inner_type(command);
    struct sm_command decoded;

    if ((type != SM_COMMAND_ACL_SET && type != SM_COMMAND_VERSIONS_CONFIG) ||
        sm_command_decode(sm_command_unguarded(command), &decoded) != RK_OK) {
        return 0;
    }
    if (decoded.type == SM_COMMAND_ONCE) {
        return deletion_time_ms(context, batch_count, decoded.once.command);
    }
    return type == SM_COMMAND_ACL_SET ? token_eviction_ms(context, batch_count, &decoded.acl)
                                      : history_sweep_ms(context, &decoded.versions_config);
}

bool clock_guard_admits(const struct node_context *context, const struct node_peers *peers,
                        uint32_t batch_count, struct rk_bytes command)
{
    const uint64_t time_ms = deletion_time_ms(context, batch_count, command);

    return time_ms == 0 || time_ms < member_clocks_confirmed_ms(peers, context) + SKEW_MS_MAX;
}
