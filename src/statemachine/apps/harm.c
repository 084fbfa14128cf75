/*   harm   u8 phase, u8 flags, u8 returns_count, u64 since_ms, u64 calm_ms, u32 excused_count, u32 chosen_count,
 *          u32 down_count, u32 fleet_count, and with HAS_OFFERS u32 offers_count
 */
#include "statemachine/apps/harm.h"

enum {
    EXCUSES_TRAFFIC = 1,
    HAS_TRAFFIC = 2,
    IS_OUTAGE = 4,
    IS_DOUBTFUL = 8,
    HAS_OFFERS = 16,
    HAS_FAILED_START = 32,
    HAS_SILENCE = 64
};

void sm_harm_write(struct rk_buf *out, const struct sm_harm *harm)
{
    if (harm->phase == SM_HARM_NONE) {
        return;
    }
    rk_buf_append_byte(out, (uint8_t)harm->phase);
    rk_buf_append_byte(out, (uint8_t)((harm->excuses_traffic ? EXCUSES_TRAFFIC : 0) |
                                      (harm->has_traffic ? HAS_TRAFFIC : 0) |
                                      (harm->legacy.is_outage ? IS_OUTAGE : 0) |
                                      (harm->legacy.is_doubtful ? IS_DOUBTFUL : 0) |
                                      (harm->offers_count > 0 ? HAS_OFFERS : 0) |
                                      (harm->legacy.has_failed_start ? HAS_FAILED_START : 0) |
                                      (harm->legacy.has_silence ? HAS_SILENCE : 0)));
    rk_buf_append_byte(out, harm->returns_count);
    rk_write_u64(out, harm->since_ms);
    rk_write_u64(out, harm->calm_ms);
    rk_write_u32(out, harm->legacy.excused_count);
    rk_write_u32(out, harm->chosen_count);
    rk_write_u32(out, harm->legacy.down_count);
    rk_write_u32(out, harm->fleet_count);
    if (harm->offers_count > 0) {
        rk_write_u32(out, harm->offers_count);
    }
}

void sm_harm_read(struct rk_reader *in, struct sm_harm *ret)
{
    ret->phase = (enum sm_harm_phase)rk_read_u8(in, SM_HARM_WATCHING, SM_HARM_UNKNOWN);
    const uint8_t flags = rk_read_u8(in, 0,
                                     EXCUSES_TRAFFIC | HAS_TRAFFIC | IS_OUTAGE | IS_DOUBTFUL |
                                         HAS_OFFERS | HAS_FAILED_START | HAS_SILENCE);
    ret->excuses_traffic = (flags & EXCUSES_TRAFFIC) != 0;
    ret->has_traffic = (flags & HAS_TRAFFIC) != 0;
    ret->legacy.is_outage = (flags & IS_OUTAGE) != 0;
    ret->legacy.is_doubtful = (flags & IS_DOUBTFUL) != 0;
    ret->legacy.has_failed_start = (flags & HAS_FAILED_START) != 0;
    ret->legacy.has_silence = (flags & HAS_SILENCE) != 0;
    ret->returns_count = rk_read_u8(in, 0, UINT8_MAX);
    ret->since_ms = rk_read_u64(in, 0, UINT64_MAX);
    ret->calm_ms = rk_read_u64(in, 0, UINT64_MAX);
    ret->legacy.excused_count = rk_read_u32(in, 0, UINT32_MAX);
    ret->chosen_count = rk_read_u32(in, 0, UINT32_MAX);
    ret->legacy.down_count = rk_read_u32(in, 0, UINT32_MAX);
    ret->fleet_count = rk_read_u32(in, 0, UINT32_MAX);
    ret->offers_count = (flags & HAS_OFFERS) != 0 ? rk_read_u32(in, 1, UINT32_MAX) : 0;
}
