/*   traffic    u8 state, u64 stable_number, group candidate, group stable, and evidence if HAS_EVIDENCE is added to the state
 *   evidence   u8 is_suspect, u8 is_against_usual, group usual, and declined for the candidate, stable and usual groups
 *   group      u64 requests_count, u32 errors_ppm, u32 latency_us
 *   declined   u8 has_declined, u32 declined_ppm
 */
#include "statemachine/apps/traffic.h"

#include "statemachine/apps/apps.h"
#include "statemachine/levels.h"

enum { HAS_EVIDENCE = 128 };

const char *sm_traffic_source_text(enum sm_traffic_source source)
{
    static const char *const texts[] = {
        [SM_TRAFFIC_SOURCE_NONE] = "",
        [SM_TRAFFIC_SOURCE_IDLE] = "idle",
        [SM_TRAFFIC_SOURCE_COUNTING] = "counting",
        [SM_TRAFFIC_SOURCE_INEXACT] = "inexact",
        [SM_TRAFFIC_SOURCE_PROBLEM] = "problem",
    };

    return texts[source];
}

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
        [SM_TRAFFIC_UNVISITED] = "unvisited",
        [SM_TRAFFIC_UNREADABLE] = "unreadable",
        [SM_TRAFFIC_SUSPECT] = "suspect",
        [SM_TRAFFIC_DECLINED] = "declined",
        [SM_TRAFFIC_LOST] = "lost",
    };

    return texts[state];
}

static bool has_evidence(const struct sm_traffic *traffic)
{
    return traffic->is_suspect || traffic->is_against_usual || traffic->usual.requests_count > 0 ||
           traffic->candidate.has_declined || traffic->stable.has_declined;
}

uint32_t sm_traffic_level(const struct sm_traffic *traffic)
{
    if (traffic->state == SM_TRAFFIC_NONE) {
        return SM_APPS_LEVEL;
    }
    return traffic->state > SM_TRAFFIC_LATENCY || has_evidence(traffic) ? SM_EVIDENCE_LEVEL
                                                                        : SM_GUARANTEES_LEVEL;
}

bool sm_traffic_differs(const struct sm_traffic *traffic, const struct sm_traffic *stored)
{
    return traffic->state != SM_TRAFFIC_NONE &&
           (traffic->state != stored->state || traffic->is_suspect != stored->is_suspect ||
            (traffic->usual.requests_count > 0) != (stored->usual.requests_count > 0));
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

static void declined_write(struct rk_buf *out, const struct sm_traffic_group *group)
{
    rk_buf_append_byte(out, group->has_declined);
    rk_write_u32(out, group->declined_ppm);
}

static void declined_read(struct rk_reader *in, struct sm_traffic_group *ret)
{
    ret->has_declined = rk_read_u8(in, 0, 1) != 0;
    ret->declined_ppm = rk_read_u32(in, 0, SM_TRAFFIC_MILLION);
}

void sm_traffic_write(struct rk_buf *out, const struct sm_traffic *traffic)
{
    const bool is_extended = sm_traffic_level(traffic) == SM_EVIDENCE_LEVEL;

    if (traffic->state == SM_TRAFFIC_NONE) {
        return;
    }
    rk_buf_append_byte(out, (uint8_t)(traffic->state | (is_extended ? HAS_EVIDENCE : 0)));
    rk_write_u64(out, traffic->stable_number);
    group_write(out, &traffic->candidate);
    group_write(out, &traffic->stable);
    if (is_extended) {
        rk_buf_append_byte(out, traffic->is_suspect);
        rk_buf_append_byte(out, traffic->is_against_usual);
        group_write(out, &traffic->usual);
        declined_write(out, &traffic->candidate);
        declined_write(out, &traffic->stable);
        declined_write(out, &traffic->usual);
    }
}

void sm_traffic_read(struct rk_reader *in, struct sm_traffic *ret)
{
    const bool is_extended = in->rest.size > 0 && (in->rest.data[0] & HAS_EVIDENCE) != 0;
    const uint8_t state = is_extended ? rk_read_u8(in, HAS_EVIDENCE | SM_TRAFFIC_COMPARING,
                                                   HAS_EVIDENCE | (SM_TRAFFIC_STATES_COUNT - 1))
                                      : rk_read_u8(in, SM_TRAFFIC_COMPARING, SM_TRAFFIC_LATENCY);

    *ret = (struct sm_traffic){.state = (enum sm_traffic_state)(state & ~HAS_EVIDENCE)};
    ret->stable_number = rk_read_u64(in, 0, INT64_MAX);
    group_read(in, &ret->candidate);
    group_read(in, &ret->stable);
    if (is_extended) {
        ret->is_suspect = rk_read_u8(in, 0, 1) != 0;
        ret->is_against_usual = rk_read_u8(in, 0, 1) != 0;
        group_read(in, &ret->usual);
        declined_read(in, &ret->candidate);
        declined_read(in, &ret->stable);
        declined_read(in, &ret->usual);
        in->has_failed |= sm_traffic_level(ret) != SM_EVIDENCE_LEVEL;
    }
}
