/*   traffic   u8 state, u64 stable_number, group candidate, group stable
 *   group     u64 requests_count, u32 errors_ppm, u32 latency_us
 */
#include "statemachine/apps/traffic.h"

const char *sm_traffic_state_text(enum sm_traffic_state state)
{
    static const char *const texts[] = {
        [SM_TRAFFIC_NONE] = "",
        [SM_TRAFFIC_COMPARING] = "comparing",
        [SM_TRAFFIC_MIN_REQUESTS] = "min-requests",
        [SM_TRAFFIC_MISSING] = "missing",
        [SM_TRAFFIC_OUTAGE] = "outage",
        [SM_TRAFFIC_NO_STABLE] = "no-stable",
        [SM_TRAFFIC_IDLE] = "idle",
        [SM_TRAFFIC_ERRORS] = "errors",
        [SM_TRAFFIC_LATENCY] = "latency",
    };

    return texts[state];
}

static void group_write(struct rk_buf *out, const struct sm_traffic_group *group)
{
    rk_write_u64(out, group->requests_count);
    rk_write_u32(out, group->errors_ppm);
    rk_write_u32(out, group->latency_us);
}

static void group_read(struct rk_reader *in, struct sm_traffic_group *ret)
{
    ret->requests_count = rk_read_u64(in, 0, UINT64_MAX);
    ret->errors_ppm = rk_read_u32(in, 0, SM_TRAFFIC_MILLION);
    ret->latency_us = rk_read_u32(in, 0, UINT32_MAX);
}

void sm_traffic_write(struct rk_buf *out, const struct sm_traffic *traffic)
{
    if (traffic->state != SM_TRAFFIC_NONE) {
        rk_buf_append_byte(out, (uint8_t)traffic->state);
        rk_write_u64(out, traffic->stable_number);
        group_write(out, &traffic->candidate);
        group_write(out, &traffic->stable);
    }
}

void sm_traffic_read(struct rk_reader *in, struct sm_traffic *ret)
{
    ret->state = (enum sm_traffic_state)rk_read_u8(in, SM_TRAFFIC_COMPARING, SM_TRAFFIC_LATENCY);
    ret->stable_number = rk_read_u64(in, 0, INT64_MAX);
    group_read(in, &ret->candidate);
    group_read(in, &ret->stable);
}
