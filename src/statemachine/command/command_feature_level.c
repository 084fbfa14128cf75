/* command_feature_level.c -- raises the cluster's feature level (base/feature_levels.h).
 *
 *     4 u32 level, not 0 */
#include "statemachine/command_kind.h"
#include "statemachine/sm_internal.h"

enum { SIZE = 8 };

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    uint8_t bytes[SIZE];

    RK_ASSERT(command->feature_level.level > 0);
    sm_command_head(bytes, command->type, 0);
    rk_le_put_u32(&bytes[4], command->feature_level.level);
    rk_buf_append(buf, bytes, sizeof(bytes));
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    const uint32_t level = rk_le_u32(&bytes.data[4]);

    if (bytes.size != SIZE || level == 0) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = SM_COMMAND_FEATURE_LEVEL, .feature_level.level = level};
    return RK_OK;
}

static void apply(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret)
{
    (void)place;
    (void)ret;
    if (command->feature_level.level > sm->feature_level) {
        sm->feature_level = command->feature_level.level;
    }
}

static void show(const struct sm_command *command, struct rk_json *json)
{
    rk_json_member_u64(json, "level", command->feature_level.level);
}

const struct sm_command_kind sm_kind_feature_level = {
    .name = "feature-level",
    .cause = SM_CAUSE_EXPIRE,
    .encode = encode,
    .decode = decode,
    .apply = apply,
    .show = show,
    .is_internal = true,
};
