#include "rollouts/timeline.h"

#include <inttypes.h>
#include <string.h>

void timeline_event_add_instance(struct timeline_event *event, struct rk_bytes node,
                                 struct rk_bytes service_id)
{
    const uint32_t size = node.size + 1 + service_id.size + 1;

    event->instances_count++;
    if (event->names_count < TIMELINE_NAMES_MAX &&
        size <= TIMELINE_NAMES_SIZE - event->names_size) {
        char *at = event->names + event->names_size;
        memset(at, 0, size);
        rk_bytes_copy(at, node);
        rk_bytes_copy(at + node.size + 1, service_id);
        event->names_size += size;
        event->names_count++;
    }
}

static struct rk_bytes name_take(const char **at)
{
    const struct rk_bytes name = {(const uint8_t *)*at, (uint32_t)strlen(*at)};

    *at += name.size + 1;
    return name;
}

struct timeline_name timeline_event_name(const struct timeline_event *event, uint32_t place)
{
    struct timeline_name name = {.node.size = 0};
    const char *at = event->names;

    for (uint32_t i = 0; i <= place; i++) {
        name.node = name_take(&at);
        name.service_id = name_take(&at);
    }
    return name;
}

const char *timeline_kind_text(enum timeline_kind kind)
{
    static const char *const texts[] = {
        [TIMELINE_STARTED] = "started",   [TIMELINE_STEP] = "step",
        [TIMELINE_CHOSEN] = "chosen",     [TIMELINE_PASSED] = "passed",
        [TIMELINE_FAILURE] = "failure",   [TIMELINE_REPLACED] = "replaced",
        [TIMELINE_ENDED] = "ended",       [TIMELINE_RETURNED] = "returned",
        [TIMELINE_SWITCHED] = "switched", [TIMELINE_STEPPED_BACK] = "stepped-back",
        [TIMELINE_RESUMED] = "resumed",
    };

    return texts[kind];
}

const char *timeline_gap_text(enum timeline_gap gap)
{
    static const char *const texts[] = {
        [TIMELINE_COMPLETE] = "",
        [TIMELINE_NEW_LEADER] = "new-leader",
        [TIMELINE_DROPPED] = "dropped",
    };

    return texts[gap];
}

static void instances_append(const struct timeline_event *event, bool has_names, struct rk_buf *out)
{
    if (!has_names || event->names_count == 0) {
        rk_buf_printf(out, "%" PRIu32 " instance%s", event->instances_count,
                      event->instances_count == 1 ? "" : "s");
        return;
    }
    for (uint32_t i = 0; i < event->names_count; i++) {
        const struct timeline_name name = timeline_event_name(event, i);
        rk_buf_printf(out, "%s%s on %s", i > 0 ? ", " : "", (const char *)name.service_id.data,
                      (const char *)name.node.data);
    }
    if (event->instances_count > event->names_count) {
        rk_buf_printf(out, " and %" PRIu32 " more", event->instances_count - event->names_count);
    }
}

static void end_describe(const struct timeline_event *event, struct rk_buf *out)
{
    const bool is_failed_rollback = event->state == SM_ROLLOUT_FAILED && event->step == 0;

    rk_buf_printf(out, "The %s version %" PRIu64 " ended: %s",
                  is_failed_rollback ? "rollback to" : "rollout of", event->number,
                  sm_rollout_state_text(event->state));
}

void timeline_event_describe(const struct timeline_event *event, bool has_names, struct rk_buf *out)
{
    char amount[SM_APP_AMOUNT_TEXT_SIZE];

    switch (event->kind) {
    case TIMELINE_STARTED:
        rk_buf_printf(out, "The rollout of version %" PRIu64 " started", event->number);
        break;
    case TIMELINE_STEP:
        sm_app_amount_format(event->amount, amount);
        rk_buf_printf(out, "Step %" PRIu32 " (%s) began", event->step, amount);
        break;
    case TIMELINE_CHOSEN:
        rk_buf_append_text(out, "Chose ");
        instances_append(event, has_names, out);
        rk_buf_append_text(out, event->is_cure ? " to try the candidate as a cure" : "");
        break;
    case TIMELINE_PASSED:
        rk_buf_printf(out, "Step %" PRIu32 " passed", event->step);
        break;
    case TIMELINE_FAILURE:
        rk_buf_append_text(out, "Counted a failure of ");
        instances_append(event, has_names, out);
        break;
    case TIMELINE_REPLACED:
        rk_buf_printf(out, "Version %" PRIu64 " replaced the candidate", event->other_number);
        break;
    case TIMELINE_ENDED:
        end_describe(event, out);
        break;
    case TIMELINE_STEPPED_BACK:
        rk_buf_printf(out, "Stepped back, because %s", event->cause);
        break;
    case TIMELINE_RESUMED:
        rk_buf_printf(out, "Step %" PRIu32 " resumed", event->step);
        break;
    case TIMELINE_RETURNED:
    case TIMELINE_SWITCHED:
        rk_buf_append_text(out, "Told ");
        instances_append(event, has_names, out);
        rk_buf_printf(out, " to %s to version %" PRIu64,
                      event->kind == TIMELINE_RETURNED ? "return" : "switch", event->other_number);
        break;
    }
    if (event->reason != SM_ROLLOUT_NO_REASON) {
        rk_buf_printf(out, " (%s)", sm_rollout_reason_text(event->reason));
    }
    rk_buf_append_byte(out, '.');
}
