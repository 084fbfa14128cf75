/* restore_drive.c -- see restore_drive.h. */
#include "node/snapshot/restore_drive.h"

#include <stdio.h>

#include "base/assert.h"
#include "base/log.h"

static void finish(struct restore_drive *drive, enum rk_status status, struct node *node)
{
    struct client_request *request = drive->request;

    if (status != RK_OK) {
        rk_log(RK_LOG_WARN, "restore", "failed", RK_TEXT("why", rk_status_text(status)), RK_END);
    }
    if (drive->source != NULL && drive->source->why != NULL) {
        (void)snprintf(request->restore->why, sizeof(request->restore->why), "%s",
                       drive->source->why);
    }
    request->restore->index = drive->end_index;
    restore_source_free(drive->source);
    *drive = (struct restore_drive){.request = NULL};
    node_complete(node, request, status);
}

static void submit_job(struct restore_drive *drive, enum snap_job_type type, struct node *node)
{
    drive->is_with_worker = true;
    node_restore_work(node, type, drive->source);
}

static void send_part(struct restore_drive *drive, const struct sm_command *command,
                      struct node *node)
{
    drive->parts_open++;
    node_restore_send(node, command);
}

void restore_drive_begin(struct restore_drive *drive, struct client_request *request,
                         uint64_t unpacked_max, struct node *node)
{
    if (drive->request != NULL) {
        node_complete(node, request, RK_RESTORING);
        return;
    }
    if (request->restore->spool == NULL) { /* it could not be opened, and the body was empty */
        node_complete(node, request, RK_IO);
        return;
    }
    *drive = (struct restore_drive){.request = request};
    drive->source = restore_source_new(request->restore->spool, unpacked_max);
    request->restore->spool = NULL;
    rk_log(RK_LOG_WARN, "restore", "checking", RK_U64("bytes", spool_size(drive->source->spool)),
           RK_END);
    submit_job(drive, SNAP_CHECK, node);
}

static void send_begin(struct restore_drive *drive, struct rk_prng *prng, struct node *node)
{
    const struct backup_summary *summary = &drive->source->summary;
    struct sm_command command = {.type = summary->has_registry ? SM_COMMAND_RESTORE_BEGIN_REGISTRY
                                                               : SM_COMMAND_RESTORE_BEGIN};

    if (drive->request->restore->keeps_tokens) {
        command.type = SM_COMMAND_RESTORE_BEGIN_KEEP_TOKENS;
    }
    drive->id = rk_prng_next(prng) | 1;
    drive->records_count = summary->restored_count;
    command.restore = (struct sm_command_restore){
        .id = drive->id, .number = summary->restored_count, .digest = summary->restored_digest};
    rk_log(RK_LOG_WARN, "restore", "begins", RK_U64("records", drive->records_count),
           RK_U64("keys", summary->keys_count), RK_TEXT("from_node", summary->about.node),
           RK_U64("of_index", summary->about.id.index), RK_END);
    send_part(drive, &command, node);
}

void restore_drive_checked(struct restore_drive *drive, enum rk_status status, struct rk_prng *prng,
                           struct node *node)
{
    drive->is_with_worker = false;
    if (status != RK_OK) {
        finish(drive, status, node);
        return;
    }
    send_begin(drive, prng, node);
}

void restore_drive_read(struct restore_drive *drive, const struct snap_job *job, struct node *node)
{
    struct rk_bytes rest = rk_buf_bytes(&job->bytes);
    struct sm_command command = {.type = SM_COMMAND_RESTORE_RECORD};

    drive->is_with_worker = false;
    if (job->status != RK_OK) {
        finish(drive, job->status == RK_IO ? RK_IO : RK_CORRUPT, node);
        return;
    }
    command.restore.id = drive->id;
    while (restore_record_next(&rest, &command.restore.record_type, &command.restore.body)) {
        drive->sent_count++;
        command.restore.number = drive->sent_count;
        send_part(drive, &command, node);
    }
    RK_ASSERT(drive->parts_open > 0);
}

void restore_drive_answered(struct restore_drive *drive, enum rk_status status, raft_index index)
{
    RK_ASSERT(drive->parts_open > 0);
    drive->parts_open--;
    if (status != RK_OK && drive->status == RK_OK) {
        drive->status = status;
    }
    if (status == RK_OK) {
        drive->end_index = index;
    }
}

/* Without its end nothing has happened, whatever became of the other parts. */
static enum rk_status failure(const struct restore_drive *drive)
{
    return drive->status == RK_UNKNOWN && !drive->is_ending ? RK_CONFLICT : drive->status;
}

/* Every part of the piece has been answered. */
static void go_on(struct restore_drive *drive, struct node *node)
{
    if (drive->status != RK_OK) {
        finish(drive, failure(drive), node);
    } else if (drive->is_ending) {
        finish(drive, RK_OK, node);
    } else if (drive->sent_count < drive->records_count) {
        submit_job(drive, SNAP_RECORDS, node);
    } else {
        const struct sm_command end = {.type = SM_COMMAND_RESTORE_END,
                                       .restore = {.id = drive->id}};
        drive->is_ending = true;
        send_part(drive, &end, node);
    }
}

void restore_drive_turn(struct restore_drive *drive, struct node *node)
{
    if (drive->request != NULL && drive->parts_open == 0 && !drive->is_with_worker) {
        go_on(drive, node);
    }
}

void restore_drive_stop(struct restore_drive *drive, struct node *node)
{
    if (drive->request != NULL) {
        struct client_request *request = drive->request;
        drive->request = NULL;
        node_complete(node, request, drive->is_ending ? RK_UNKNOWN : RK_NO_LEADER);
    }
}
