/* command_report.c -- applies a batch of check results from a member.
 *
 *     4 a sequence of items: src/registry/report.c */
#include "registry/report.h"
#include "statemachine/command_kind.h"
#include "statemachine/sm_internal.h"

_Static_assert(SM_COMMAND_HEAD_SIZE + REGISTRY_REPORT_SIZE_MAX <= RK_COMMAND_SIZE_MAX,
               "the largest report is a command");

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    uint8_t head[SM_COMMAND_HEAD_SIZE];

    sm_command_head(head, command->type, 0);
    rk_buf_append(buf, head, sizeof(head));
    rk_buf_append(buf, command->reports.data, command->reports.size);
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    const struct rk_bytes items =
        sm_command_part(bytes, SM_COMMAND_HEAD_SIZE, bytes.size - SM_COMMAND_HEAD_SIZE);
    struct rk_bytes rest = items;
    struct registry_report report;

    for (uint32_t count = 0; rest.size > 0; count++) {
        if (count == REGISTRY_REPORT_ITEMS_MAX || !registry_report_next(&rest, &report)) {
            return RK_CORRUPT;
        }
    }
    *ret = (struct sm_command){.type = SM_COMMAND_CHECK_REPORT, .reports = items};
    return RK_OK;
}

static void apply(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret)
{
    struct rk_bytes rest = command->reports;
    struct registry_report report;

    (void)ret;
    sm->apps.is_removing_failed = true;
    while (registry_report_next(&rest, &report)) {
        const struct registry_root root = sm_registry(sm);
        struct registry_item check;
        const bool is_result =
            sm->apps.rows.root != NULL && report.verb == REGISTRY_REPORT_STATUS &&
            registry_get(&root, REGISTRY_CHECK, report.node, report.id, &check) &&
            check.modify_index == report.modify_index;
        if (report.verb == REGISTRY_REPORT_OVER) {
            journal_report_over(sm, &report);
        }
        registry_report_apply(&sm->registry, place->index, &report);
        if (is_result) {
            sm_apps_follow_check(&sm->apps, &check, report.status);
        }
    }
}

static void show_one(const struct registry_report *report, struct rk_json *json)
{
    static const char *const verbs[] = {
        [REGISTRY_REPORT_STATUS] = "status", [REGISTRY_REPORT_REAP] = "reap",
        [REGISTRY_REPORT_DOUBT] = "doubt",   [REGISTRY_REPORT_TRUST] = "trust",
        [REGISTRY_REPORT_OVER] = "over",
    };

    rk_json_object_begin(json);
    rk_json_member_text(json, "verb", verbs[report->verb]);
    sm_show_bytes(json, "node", report->node);
    sm_show_bytes(json, "check", report->id);
    rk_json_member_u64(json, "status", report->status);
    sm_show_bytes(json, "output", report->output);
    rk_json_object_end(json);
}

static void show(const struct sm_command *command, struct rk_json *json)
{
    struct rk_bytes rest = command->reports;
    struct registry_report report;

    rk_json_member_array_begin(json, "reports");
    while (registry_report_next(&rest, &report)) {
        show_one(&report, json);
    }
    rk_json_array_end(json);
}

const struct sm_command_kind sm_kind_check_report = {
    .name = "check-report",
    .cause = SM_CAUSE_CHECK,
    .encode = encode,
    .decode = decode,
    .apply = apply,
    .show = show,
    .is_internal = true,
};
