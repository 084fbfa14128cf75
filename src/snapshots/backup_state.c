#include "snapshots/backup_state.h"

#include "base/clock.h"
#include "base/feature_levels.h"
#include "base/frame.h"
#include "base/min.h"
#include "statemachine/command.h"
#include "statemachine/image/restore.h"

enum { RESTORE_ID = 1 };

enum rk_status offline_apply(struct sm **sm, const struct sm_place *place, struct rk_bytes command)
{
    struct sm_result result;

    sm_result_init(&result);
    const enum rk_status status = sm_apply(*sm, place, command, &result);
    sm_result_done(&result);
    struct sm *restored = sm_take_successor(*sm);
    if (restored != NULL) {
        sm_free(*sm);
        *sm = restored;
    }
    (void)sm_reclaim(*sm, sm_publish(*sm).version, UINT32_MAX);
    return status;
}

struct building {
    struct sm *sm;
    struct sm_place place; /* of the last command */
    enum rk_status status; /* the first error */
};

static void command_apply(struct building *building, const struct sm_command *command)
{
    struct rk_buf bytes;

    if (building->status != RK_OK) {
        return;
    }
    rk_buf_init(&bytes, RK_FRAME_SIZE_MAX);
    sm_command_encode(command, &bytes);
    building->place.index++;
    building->status = offline_apply(&building->sm, &building->place, rk_buf_bytes(&bytes));
    rk_buf_done(&bytes);
}

/* A new cluster keeps the key history, unless the backup has its own setting. */
static void cluster_begin(struct building *building, uint32_t level)
{
    command_apply(building, &(struct sm_command){.type = SM_COMMAND_FEATURE_LEVEL,
                                                 .feature_level.level = level});
    command_apply(building,
                  &(struct sm_command){.type = SM_COMMAND_VERSIONS_CONFIG,
                                       .versions_config = {.fields = SM_VERSIONS_FIELD_ENABLED,
                                                           .is_enabled = true,
                                                           .wall_ms = rk_wall_ms()}});
}

static void records_apply(struct building *building, const struct backup_source *source,
                          const char **ret_why)
{
    struct sm_command record = {.type = SM_COMMAND_RESTORE_RECORD, .restore.id = RESTORE_ID};
    struct backup_reader *reader = NULL;
    enum rk_status status =
        backup_open(source->read, source->context, UINT64_MAX, &reader, ret_why);

    while (status == RK_OK) {
        status = backup_next(reader, &record.restore.record_type, &record.restore.body, ret_why);
        if (status == RK_OK && sm_restore_takes(record.restore.record_type)) {
            record.restore.number++;
            command_apply(building, &record);
        }
    }
    backup_reader_free(reader);
    if (status != RK_NOT_FOUND) {
        building->status = status;
    }
}

enum rk_status backup_state_build(const struct backup_source *source, struct raft_entry_id first,
                                  struct sm **ret, const char **ret_why)
{
    const struct backup_summary *summary = &source->summary;
    struct building building = {.sm = sm_new(),
                                .place = {.term = first.term, .index = first.index}};

    *ret_why = "its records are invalid, or it has changed while it was read";
    sm_restart_at(building.sm, &building.place);
    cluster_begin(&building, (uint32_t)rk_max_u64(RK_FEATURE_LEVEL_MIN, summary->feature_level));
    command_apply(&building, &(struct sm_command){.type = source->drops_tokens
                                                              ? SM_COMMAND_RESTORE_BEGIN_N_KEEP
                                                              : SM_COMMAND_RESTORE_BEGIN_N,
                                                  .restore = {.id = RESTORE_ID,
                                                              .number = summary->restored_count,
                                                              .digest = summary->restored_digest}});
    records_apply(&building, source, ret_why);
    command_apply(&building,
                  &(struct sm_command){.type = SM_COMMAND_RESTORE_END, .restore.id = RESTORE_ID});
    if (building.status == RK_OK && sm_view(building.sm).restored_index != building.place.index) {
        building.status = RK_CORRUPT;
    }
    if (building.status != RK_OK) {
        sm_free(building.sm);
        return building.status;
    }
    *ret = building.sm;
    return RK_OK;
}
