#include "node/request/heartbeats.h"

#include "node/common/command_frame.h"
#include "node/common/context.h"
#include "statemachine/apps/heartbeat.h"

/* Returns the highest sequence number of the holder that is known to equal the stored state. */
static uint64_t last_sequence(const struct check_timer *timer, const struct sm_incarnation *holder)
{
    return timer->incarnation == holder->number && timer->sequence > holder->sequence
               ? timer->sequence
               : holder->sequence;
}

bool heartbeat_renew(struct check_expiry *expiry, const struct sm_command_heartbeat *beat,
                     struct sm_result *ret)
{
    const struct sm_root root = sm_view(expiry->context->sm);
    const struct sm_command_check update = sm_heartbeat_update(beat);
    struct sm_heartbeat_match match;

    sm_heartbeat_match(&root, beat, &match);
    if (!sm_heartbeat_admit(&root, beat, &match, ret)) {
        return false;
    }
    if (beat->is_stopped || !match.has_check) {
        return !match.is_stored;
    }
    struct check_timer *timer = check_timers_get(&expiry->timers, &match.check);
    const uint64_t last = last_sequence(timer, &match.holder);
    if (beat->incarnation == match.holder.number && beat->sequence < last) {
        ret->reason = SM_STALE_INDEX;
        return false;
    }
    const bool needs_entry = check_expiry_renew(expiry, &update, &ret->reason) ||
                             !match.is_stored || beat->sequence > last + 1 ||
                             sm_heartbeat_is_awaited(&root, beat, &match);
    /* An instance that is critical but not silent is never removed. */
    check_registered(
        &(struct timed_check){.item = &match.check, .timer = timer, .clock = &expiry->clock});
    if (!needs_entry) {
        timer->incarnation = beat->incarnation;
        timer->sequence = beat->sequence;
    }
    return needs_entry;
}

void heartbeat_drop_traffic(struct rk_buf *frame)
{
    const struct rk_bytes whole = rk_frame_body(rk_buf_bytes(frame));
    const struct rk_bytes inner = sm_command_unguarded(whole);
    struct sm_command command;
    struct rk_buf reduced;

    if (*inner.data != SM_COMMAND_APP_HEARTBEAT || sm_command_decode(inner, &command) != RK_OK ||
        !command.heartbeat.has_traffic) {
        return;
    }
    command.heartbeat.has_traffic = false;
    rk_buf_init(&reduced, RK_FRAME_SIZE_MAX);
    const size_t begin = rk_frame_begin(&reduced, RAFT_ENTRY_COMMAND);
    rk_buf_append(&reduced, whole.data, whole.size - inner.size);
    sm_command_encode(&command, &reduced);
    rk_frame_end(&reduced, begin);
    rk_buf_done(frame);
    *frame = reduced;
}
