#include "node/leader/host_liveness.h"

#include "registry/report.h"

bool host_liveness_find_critical(const struct registry_root *root, struct rk_bytes node,
                                 struct registry_item *ret)
{
    return registry_host_check_get(root, node, ret) &&
           registry_check_status(ret) == REGISTRY_CRITICAL;
}

void host_liveness_report(const struct registry_item *check, struct rk_buf *items)
{
    struct rk_buf output;

    rk_buf_init(&output, REGISTRY_TEXT_SIZE_MAX);
    registry_output_write_revived(&output, registry_check_output(&check->record));
    registry_report_put(items, &(struct registry_report){.verb = REGISTRY_REPORT_STATUS,
                                                         .node = check->node,
                                                         .id = check->id,
                                                         .modify_index = check->modify_index,
                                                         .status = REGISTRY_PASSING,
                                                         .output = rk_buf_bytes(&output)});
    rk_buf_done(&output);
}

/* A check that this leader has not timed yet may have had an update under the previous one. */
static bool is_recently_updated(const struct host_liveness *liveness,
                                const struct registry_item *item, uint64_t limit_ms)
{
    if (!check_may_expire(item)) {
        return false;
    }
    const struct timed_check check = {
        .item = item, .timer = check_timers_find(liveness->timers, item), .clock = liveness->clock};
    return check.timer == NULL || check.timer->term != liveness->term ||
           check_is_updated_within(&check, limit_ms);
}

static bool is_contradicted(const struct host_liveness *liveness,
                            const struct registry_report *report)
{
    struct registry_item item;
    struct registry_walk walk;

    if (report->verb != REGISTRY_REPORT_STATUS || report->status != REGISTRY_CRITICAL ||
        !registry_get(liveness->root, REGISTRY_CHECK, report->node, report->id, &item) ||
        !registry_check_is_of_host(&item)) {
        return false;
    }
    const bool was_revived =
        registry_output_kind(registry_check_output(&item.record)) == REGISTRY_OUTPUT_HOST_REVIVED;
    const uint64_t limit_ms =
        was_revived ? HOST_LIVENESS_REVIVED_MS_MAX : REGISTRY_HOST_EVIDENCE_MS_MAX;
    registry_walk_all(&walk, liveness->root, REGISTRY_CHECK, report->node);
    while (registry_walk_next(&walk, &item)) {
        if (is_recently_updated(liveness, &item, limit_ms)) {
            return true;
        }
    }
    return false;
}

void host_liveness_filter(const struct host_liveness *liveness, struct rk_bytes items,
                          struct rk_buf *kept)
{
    struct registry_report report;

    while (registry_report_next(&items, &report)) {
        if (!is_contradicted(liveness, &report)) {
            registry_report_put(kept, &report);
        }
    }
}
