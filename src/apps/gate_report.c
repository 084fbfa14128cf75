/* The layout is u8 verdict, u8 place, u8 is_truncated, and for each setting u8 is_untested, u64 digest, u32 size, path. */
#include "apps/gate_report.h"

#include "base/codec.h"
#include "statemachine/apps/chain.h"

enum { TRUNCATED_OFFSET = 2, SETTING_FIXED_SIZE = 13 };

static struct app_gate_cause cause_read(struct rk_reader *in)
{
    struct app_gate_cause cause = {.verdict =
                                       (enum app_gate_verdict)rk_read_u8(in, 0, APP_GATE_UNPROVEN)};

    cause.place = rk_read_u8(in, 0, SM_APP_CHAIN_MAX - 1);
    return cause;
}

struct app_gate_cause app_gate_cause_of(const struct sm_app_hold *hold)
{
    const struct app_gate_cause cause = cause_read(&(struct rk_reader){.rest = hold->gate_report});
    const bool applies = cause.verdict == APP_GATE_HELD ? hold->inherits : hold->is_waiting;

    return applies ? cause : (struct app_gate_cause){.verdict = APP_GATE_PASSED};
}

void app_gate_report_open(struct rk_bytes stored, struct app_gate_report *ret)
{
    struct rk_reader in = {.rest = stored};

    ret->cause = cause_read(&in);
    ret->is_truncated = rk_read_u8(&in, 0, 1) != 0;
    app_paths_init(&ret->settings);
    app_paths_init(&ret->untested);
    for (;;) {
        struct app_paths *paths = rk_read_u8(&in, 0, 1) != 0 ? &ret->untested : &ret->settings;
        const uint64_t digest = rk_read_u64(&in, 0, UINT64_MAX);
        const struct rk_bytes path = rk_read_bytes(&in, rk_read_u32(&in, 1, SM_APP_GATE_SIZE_MAX));
        if (in.has_failed) {
            return;
        }
        app_paths_add(paths, path, &digest, sizeof(digest));
    }
}

void app_gate_report_close(struct app_gate_report *report)
{
    app_paths_done(&report->settings);
    app_paths_done(&report->untested);
}

static void paths_write(const struct app_paths *paths, bool is_untested, size_t size_max,
                        struct rk_buf *stored)
{
    for (size_t i = 0; i < paths->count; i++) {
        const struct rk_bytes path = paths->at[i].path;
        if (stored->size + SETTING_FIXED_SIZE + path.size > size_max) {
            stored->data[TRUNCATED_OFFSET] = 1;
            return;
        }
        rk_buf_append_byte(stored, is_untested);
        rk_write_u64(stored, *(const uint64_t *)paths->at[i].item);
        rk_write_u32(stored, path.size);
        rk_buf_append(stored, path.data, path.size);
    }
}

void app_gate_report_encode(const struct app_gate_report *report, struct rk_buf *stored)
{
    if (report->settings.count == 0 && report->untested.count == 0) {
        return;
    }
    rk_buf_append_byte(stored, (uint8_t)report->cause.verdict);
    rk_buf_append_byte(stored, report->cause.place);
    rk_buf_append_byte(stored, 0);
    paths_write(&report->untested, true, SM_APP_GATE_SIZE_MAX / 2, stored);
    paths_write(&report->settings, false, SM_APP_GATE_SIZE_MAX, stored);
}
