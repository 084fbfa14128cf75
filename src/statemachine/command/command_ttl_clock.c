/* command_ttl_clock.c -- records how long the leader of the entry's term has been accepting TTL updates.
 * It does not change the state: members read it as they apply the log (node/leader/check_silence.h).
 *
 *    4 u64 milliseconds
 */
#include "statemachine/command_kind.h"

enum { SIZE = 12 };

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    uint8_t bytes[SIZE];

    sm_command_head(bytes, command->type, 0);
    rk_le_put_u64(&bytes[4], command->ttl_clock_ms);
    rk_buf_append(buf, bytes, sizeof(bytes));
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    if (bytes.size != SIZE) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = SM_COMMAND_TTL_CLOCK,
                               .ttl_clock_ms = rk_le_u64(&bytes.data[4])};
    return RK_OK;
}

static void apply(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret)
{
    (void)sm;
    (void)place;
    (void)command;
    (void)ret;
}

static void show(const struct sm_command *command, struct rk_json *json)
{
    rk_json_member_u64(json, "elapsed_ms", command->ttl_clock_ms);
}

const struct sm_command_kind sm_kind_ttl_clock = {
    .name = "ttl-clock",
    .cause = SM_CAUSE_CHECK,
    .encode = encode,
    .decode = decode,
    .apply = apply,
    .show = show,
    .is_internal = true,
};
