#include "statemachine/apps/sequence.h"

#include "statemachine/apps/rows.h"
#include "statemachine/apps/store.h"
#include "statemachine/command_kind.h"

static bool has_sequence(struct rk_bytes command)
{
    return command.size >= SM_COMMAND_HEAD_SIZE && (command.data[2] & SM_OPTION_HAS_SEQUENCE) != 0;
}

void sm_sequence_append(struct rk_buf *command, uint64_t sequence)
{
    if (sequence != 0) {
        rk_write_u64(command, sequence);
    }
}

bool sm_sequence_take(struct rk_bytes *command, uint64_t *ret)
{
    *ret = 0;
    if (!has_sequence(*command)) {
        return true;
    }
    if (command->size < SM_COMMAND_SIZE_MIN + sizeof(*ret)) {
        return false;
    }
    command->size -= (uint32_t)sizeof(*ret);
    *ret = rk_le_u64(&command->data[command->size]);
    return *ret != 0;
}

static bool report_row_find(const struct sm_root *root, struct rk_bytes node,
                            struct rk_bytes service_id, struct omap_entry *ret)
{
    struct sm_app_report report;
    struct app_key key;

    return sm_app_report_get(root, node, service_id, &report) &&
           sm_app_row_find(root->apps.rows, sm_app_key_of_report(&key, APP_ROW_REPORT, &report),
                           ret);
}

uint64_t sm_sequence_get(const struct sm_root *root, struct rk_bytes node,
                         struct rk_bytes service_id)
{
    struct omap_entry row;

    return report_row_find(root, node, service_id, &row) ? row.flags : 0;
}

enum sm_sequence_order sm_sequence_compare(const struct sm_root *root, struct rk_bytes node,
                                           struct rk_bytes service_id, uint64_t sequence,
                                           struct sm_result *ret)
{
    struct omap_entry row;

    if (sequence == 0 || !report_row_find(root, node, service_id, &row)) {
        return SM_SEQUENCE_CURRENT;
    }
    if (sequence < row.flags) {
        ret->reason = SM_STALE_INDEX;
        rk_write_u64(&ret->body, row.flags);
        return SM_SEQUENCE_LATE;
    }
    rk_write_u64(&ret->body, sequence);
    return sequence > row.flags ? SM_SEQUENCE_NEW : SM_SEQUENCE_CURRENT;
}

void sm_sequence_store(struct sm_apps *apps, struct rk_bytes node, struct rk_bytes service_id,
                       uint64_t sequence)
{
    struct omap_entry row;

    if (sequence != 0 && report_row_find(APPS_ROOT(apps), node, service_id, &row)) {
        row.flags = sequence;
        omap_put(&apps->rows, &row);
    }
}
