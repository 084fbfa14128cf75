#include "node/status/outage_lines.h"

#include "api/timestamp.h"
#include "base/clock.h"
#include "base/equal.h"
#include "base/log.h"
#include "registry/mark.h"
#include "statemachine/journal/journal.h"
#include "statemachine/versions/versions.h"

static const char *const events[OUTAGE_EVENTS] = {"service_down", "service_up", "locks_lost"};

static const char *cause_of(const struct registry_item *check, const struct registry_output *facts)
{
    const struct rk_bytes output = registry_check_output(&check->record);

    if (registry_check_is_maintenance(check)) {
        return "drain";
    }
    if (registry_check_is_mark(check, REGISTRY_MARK_DEAD) ||
        registry_check_is_mark(check, REGISTRY_MARK_REPLACED)) {
        return "machine_dead";
    }
    if (rk_bytes_equal_text(check->id, REGISTRY_HOST_CHECK)) {
        return "host_failed";
    }
    return registry_output_kind(output) == REGISTRY_OUTPUT_TTL_EXPIRED ? "ttl_expired"
           : !facts->is_of_probe                                       ? "check_failed"
           : facts->cause == REGISTRY_CAUSE_REFUSED                    ? "refused"
           : facts->has_status                                         ? "status_code"
           : facts->has_timed_out                                      ? "timeout"
           : facts->cause == REGISTRY_CAUSE_SILENT                     ? "unreachable"
                                                                       : "check_failed";
}

void outage_reason_set_check(struct outage_reason *reason, const struct registry_item *check)
{
    const struct registry_output facts =
        registry_output_read(registry_check_output(&check->record));

    reason->cause = cause_of(check, &facts);
    reason->status = facts.is_of_probe ? facts.http_status : 0;
    rk_bytes_copy(reason->check, check->id);
    reason->check[check->id.size] = '\0';
}

uint64_t outage_wall_ms(const struct sm_root *root)
{
    const struct sm_versions_state *clock = &root->versions.state;
    const struct journal_state journal = journal_state_get(root->journal);

    if (journal.began_ms != 0) {
        return journal_wall_ms(&journal, root->time_ms);
    }
    return clock->is_enabled ? sm_versions_wall_ms(clock, root->time_ms) : rk_wall_ms();
}

void outage_lines_service(struct outage_lines *lines, enum outage_event event, const char *service,
                          const struct outage_reason *reason)
{
    char at[TIMESTAMP_SIZE];

    if (lines->counts[event]++ < OUTAGE_LINES_MAX) {
        timestamp_format(reason->wall_ms, at);
        rk_log(RK_LOG_INFO, "registry", events[event], RK_TEXT("service", service),
               RK_TEXT("cause", reason->cause), RK_TEXT("at", at), RK_TEXT("host", reason->host),
               RK_TEXT("instance", reason->instance),
               reason->check[0] != '\0' ? RK_TEXT("check", reason->check) : RK_END,
               reason->status != 0 ? RK_U64("status", reason->status) : RK_END, RK_END);
    }
}

void outage_lines_sessions(struct outage_lines *lines, const struct sm *sm)
{
    const struct sm_losses *losses = sm_losses(sm);
    struct sm_lost_session lost;
    char id[RK_UUID_TEXT_SIZE];
    char at[TIMESTAMP_SIZE];
    size_t offset = 0;

    for (uint64_t count = lines->counts[OUTAGE_LOCKS_LOST];
         count < OUTAGE_LINES_MAX &&
         rk_buf_read(&losses->sessions, &offset, (uint8_t *)&lost, sizeof(lost)) == sizeof(lost);
         count++) {
        const struct sm_root root = sm_view(sm);
        rk_uuid_format(&lost.id, id);
        timestamp_format(outage_wall_ms(&root), at);
        rk_log(RK_LOG_INFO, "session", events[OUTAGE_LOCKS_LOST], RK_TEXT("session", id),
               RK_TEXT("cause", lost.cause), RK_TEXT("at", at), RK_TEXT("host", lost.host),
               RK_U64("locks", lost.locks_count), RK_END);
    }
    lines->counts[OUTAGE_LOCKS_LOST] += losses->sessions_count;
}

void outage_lines_turn(struct outage_lines *lines, uint64_t now_ms)
{
    if (now_ms < lines->period_end_ms) {
        return;
    }
    for (uint32_t i = 0; i < OUTAGE_EVENTS; i++) {
        if (lines->counts[i] > OUTAGE_LINES_MAX) {
            rk_log(RK_LOG_INFO, "log", "lines_left_out", RK_TEXT("of", events[i]),
                   RK_U64("count", lines->counts[i] - OUTAGE_LINES_MAX), RK_END);
        }
    }
    *lines = (struct outage_lines){.period_end_ms = now_ms + OUTAGE_LINES_PERIOD_MS};
}
