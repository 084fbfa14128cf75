/* command_removal_clock.c -- records the clocks on which the leader measures how long checks have been critical.
 * It does not change the state: members read it as they apply the log (node/leader/check_silence.h).
 *
 *    4 u64 elapsed_ms    12 u64 instances_ms    20 u64 hosts_ms    28 u64 outage_ms
 */
#include "statemachine/command_kind.h"

enum { SIZE = 36 };

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    uint8_t bytes[SIZE];

    sm_command_head(bytes, command->type, 0);
    rk_le_put_u64(&bytes[4], command->removal_clock.elapsed_ms);
    rk_le_put_u64(&bytes[12], command->removal_clock.instances_ms);
    rk_le_put_u64(&bytes[20], command->removal_clock.hosts_ms);
    rk_le_put_u64(&bytes[28], command->removal_clock.outage_ms);
    rk_buf_append(buf, bytes, sizeof(bytes));
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    if (bytes.size != SIZE) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = SM_COMMAND_REMOVAL_CLOCK,
                               .removal_clock = {.elapsed_ms = rk_le_u64(&bytes.data[4]),
                                                 .instances_ms = rk_le_u64(&bytes.data[12]),
                                                 .hosts_ms = rk_le_u64(&bytes.data[20]),
                                                 .outage_ms = rk_le_u64(&bytes.data[28])}};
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
    rk_json_member_u64(json, "elapsed_ms", command->removal_clock.elapsed_ms);
    rk_json_member_u64(json, "instances_ms", command->removal_clock.instances_ms);
    rk_json_member_u64(json, "hosts_ms", command->removal_clock.hosts_ms);
    rk_json_member_u64(json, "outage_ms", command->removal_clock.outage_ms);
}

const struct sm_command_kind sm_kind_removal_clock = {
    .name = "removal-clock",
    .cause = SM_CAUSE_CHECK,
    .encode = encode,
    .decode = decode,
    .apply = apply,
    .show = show,
    .is_internal = true,
};
