#include "node/snapshot/restore.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/heap.h"
#include "base/min.h"
#include "node/common/command_frame.h"
#include "node/common/completions.h"
#include "node/propose/proposals.h"
#include "node/propose/quota.h"
#include "node/propose/restore_gate.h"
#include "statemachine/journal/journal.h"

enum { UNDO_STALL_MS = 10000, UNDO_AGAIN_MS = 2000, UNDO_POLL_MS = 5 };

/* One write of a restore. */
struct restore_part {
    struct client_request request; /* first, so that part_completed() can cast it */
    struct restore_progress *progress;
};

static void part_completed(struct client_request *request)
{
    struct restore_part *part = (struct restore_part *)request;
    struct restore_progress *progress = part->progress;
    const bool is_refused = request->status == RK_OK && !request->result.accepted;
    const enum rk_status status = is_refused ? RK_CONFLICT : request->status;

    RK_ASSERT(progress->parts_pending > 0);
    progress->parts_pending--;
    if (status == RK_OK) {
        progress->end_index = request->result.index;
    } else if (progress->status == RK_OK) {
        progress->status = status;
    }
    sm_result_done(&request->result);
    rk_buf_done(&request->frame);
    rk_heap_free(part);
}

static void send_part(struct node_restore *restore, const struct sm_command *command)
{
    struct node_context *context = restore->env->context;
    struct restore_part *part = rk_heap_zalloc(1, sizeof(*part));

    part->progress = &restore->progress;
    part->request.kind = CLIENT_WRITE;
    part->request.completed = part_completed;
    part->request.is_restore_part = true;
    part->request.give_up_ms = context->now_ms + context_leader_wait_ms(context);
    part->request.frame = command_frame(command);
    sm_result_init(&part->request.result);
    restore->progress.parts_pending++;
    writes_wait(restore->writes, &part->request);
    context->is_turn_due = true;
}

static void submit_job(struct node_restore *restore, enum snap_job_type type)
{
    struct snap_job *job = snap_job_new(type);

    job->restore = restore->progress.source;
    restore->progress.is_job_running = true;
    snap_submit(restore->env->thread, job);
}

static void finish(struct node_restore *restore, enum rk_status status)
{
    struct restore_progress *progress = &restore->progress;
    struct client_request *request = progress->request;

    RK_ASSERT(progress->parts_pending == 0 && !progress->is_job_running);
    if (progress->source->why != NULL) {
        (void)snprintf(request->restore->why, sizeof(request->restore->why), "%s",
                       progress->source->why);
    }
    if (status != RK_OK) {
        const char *why = request->restore->why;
        rk_log(RK_LOG_WARN, "restore", "failed",
               RK_TEXT("why", *why != '\0' ? why : rk_status_text(status)), RK_END);
    }
    request->restore->index = progress->end_index;
    restore_source_free(progress->source);
    *progress = (struct restore_progress){.request = NULL};
    completions_add(restore->env->context->completions, request, status);
}

void restore_begin(struct node_restore *restore, struct client_request *request)
{
    const struct node_context *context = restore->env->context;
    struct restore_progress *progress = &restore->progress;

    if (progress->request != NULL) {
        completions_add(context->completions, request, RK_RESTORING);
        return;
    }
    if (request->restore->spool == NULL) { /* it could not be opened, and the body was empty */
        completions_add(context->completions, request, RK_IO);
        return;
    }
    *progress = (struct restore_progress){
        .request = request,
        .source = restore_source_new(request->restore->spool, context->options->max_restore_size,
                                     request->restore->cluster_id),
    };
    request->restore->spool = NULL;
    rk_log(RK_LOG_WARN, "restore", "checking", RK_U64("bytes", spool_size(progress->source->spool)),
           RK_END);
    submit_job(restore, SNAP_CHECK);
}

static void send_begin(struct node_restore *restore)
{
    struct restore_progress *progress = &restore->progress;
    const struct backup_summary *summary = &progress->source->summary;
    struct sm_command command = {.type = progress->request->restore->tokens == RESTORE_KEEP
                                             ? SM_COMMAND_RESTORE_BEGIN_N_KEEP
                                             : SM_COMMAND_RESTORE_BEGIN_N};

    progress->records_count = summary->restored_count;
    command.restore = (struct sm_command_restore){.id = progress->id,
                                                  .number = summary->restored_count,
                                                  .digest = summary->restored_digest,
                                                  .level = summary->feature_level,
                                                  .options = progress->options};
    rk_log(RK_LOG_WARN, "restore", "begins", RK_U64("records", progress->records_count),
           RK_U64("keys", summary->keys_count), RK_TEXT("from_node", summary->about.node),
           RK_U64("of_index", summary->about.id.index), RK_END);
    send_part(restore, &command);
}

static void send_end(struct node_restore *restore)
{
    const struct backup_about *about = &restore->progress.source->summary.about;
    struct journal_event event = {
        .action = JOURNAL_RESTORE,
        .numbers = {about->id.index, rk_min_u64(about->made_ms, SM_WALL_MS_MAX)}};
    struct rk_buf encoded;

    rk_buf_init(&encoded, RK_COMMAND_SIZE_MAX);
    if (sm_author_decode(restore->progress.request->restore->author, &event.author) != RK_OK) {
        event.author = (struct sm_author){.has_accessor = false};
    }
    journal_event_write(&encoded, &event);
    restore->progress.is_ending = true;
    send_part(restore, &(struct sm_command){.type = SM_COMMAND_RESTORE_END,
                                            .restore = {.id = restore->progress.id,
                                                        .event = rk_buf_bytes(&encoded)}});
    rk_buf_done(&encoded);
}

/* --- storing the state that the restore replaces --- */

static void undo_request(struct node_restore *restore, raft_index begin_index, uint64_t wait_ms)
{
    struct restore_progress *progress = &restore->progress;
    struct restore_undo *undo = progress->request->restore->undo;

    progress->undo_progress = undo->progress;
    progress->undo_until_ms = restore->env->context->now_ms + wait_ms;
    undo->begin_index = begin_index;
    undo->wanted = progress->id + (begin_index != 0);
    (void)sem_post(&undo->wake);
}

static void undo_fail(struct node_restore *restore, int error)
{
    const struct options *options = restore->env->context->options;
    char *why = restore->progress.request->restore->why;
    char cause[128];

    (void)snprintf(
        why, sizeof(restore->progress.request->restore->why),
        "the present state could not be saved in %.160s on node %s: %s. %s, "
        "or restore without a way back with --no-undo (undo=false)",
        options->backup_dir[0] != '\0' ? options->backup_dir : options->data_dir, options->node_id,
        error != 0 ? strerror_r(error, cause, sizeof(cause)) : "the disk does not respond",
        error == ENOSPC
            ? "Free up more than twice its size, as by deleting earlier before-restore files"
            : "Correct that");
    restore->progress.status = RK_FULL;
    if (restore->progress.end_index !=
        0) { /* an end without the records lets the cluster write again */
        send_end(restore);
    }
}

/* The first file is stored while the cluster still accepts writes, however long that takes. If any arrived meanwhile, it is
 * stored again once the restore has shut them out. The restore cannot wait long for that, or the leader would abandon it, but
 * the backup thread keeps its root and finishes the file. */
static void undo_await(struct node_restore *restore)
{
    struct restore_progress *progress = &restore->progress;
    struct client_restore *request = progress->request->restore;
    struct restore_undo *undo = request->undo;
    const uint64_t now_ms = restore->env->context->now_ms;
    const bool is_first = undo->begin_index == 0;
    const bool is_done = undo->done == undo->wanted;

    if (is_first && progress->undo_progress != undo->progress) {
        progress->undo_progress = undo->progress;
        progress->undo_until_ms = now_ms + UNDO_STALL_MS;
    }
    if (!is_done && now_ms < progress->undo_until_ms) {
        return;
    }
    progress->undo_until_ms = 0;
    if (!is_done && !is_first) {
        request->is_undo_behind = true;
    } else if (!is_done || undo->error != 0) {
        undo->wanted = 0;
        undo_fail(restore, is_done ? undo->error : 0);
    } else if (is_first) {
        memcpy(request->undo_path, undo->path, sizeof(undo->path));
        progress->undo_index = undo->index;
        send_begin(restore);
    }
}

/* --- deciding what is restored --- */

/* A backup of this cluster is restored for its data, unless it undoes a restore that replaced more. */
static void choices_resolve(struct restore_progress *progress, const struct node_context *context)
{
    struct client_restore *request = progress->request->restore;
    const struct backup_about *about = &progress->source->summary.about;
    const bool is_own = backup_is_of_cluster(about, request->cluster_id);

    request->backup_has_acls = progress->source->summary.has_acls;
    if (request->tokens == RESTORE_BY_ORIGIN) {
        request->tokens = is_own && !about->undoes_tokens && sm_view(context->sm).acl_index > 0
                              ? RESTORE_KEEP
                              : RESTORE_REPLACE;
    }
    if (request->services == RESTORE_BY_ORIGIN) {
        request->services = is_own && !about->undoes_services ? RESTORE_KEEP : RESTORE_REPLACE;
    }
    progress->options = request->services == RESTORE_KEEP ? SM_RESTORE_KEEPS_SERVICES : 0;
    if (is_own && request->tokens == RESTORE_REPLACE) {
        progress->options |= !about->undoes_tokens      ? SM_RESTORE_JOINS_PREFIXES
                             : request->backup_has_acls ? 0
                                                        : SM_RESTORE_MAY_END_ACLS;
    }
}

void restore_checked(struct node_restore *restore, const struct snap_job *job)
{
    struct restore_source *source = restore->progress.source;
    struct client_restore *request = restore->progress.request->restore;

    restore->progress.is_job_running = false;
    if (job->status != RK_OK) {
        finish(restore, job->status);
        return;
    }
    if (source->summary.feature_level > context_serving_level(restore->env->context)) {
        source->why = "the backup has a higher feature level than the cluster, whose level rises "
                      "when all members "
                      "are upgraded and reachable, and none has feature-level-max. Remove a member "
                      "that cannot return";
        finish(restore, RK_BEHIND);
        return;
    }
    choices_resolve(&restore->progress, restore->env->context);
    source->why = quota_restore_refusal(&restore->writes->proposals->quota, restore->env->context,
                                        source->summary.state_size);
    restore->progress.id = rk_prng_next(restore->env->consensus->prng) | 1;
    request->backup_index = source->summary.about.id.index;
    if (source->why != NULL) {
        finish(restore, RK_TOO_LARGE);
    } else if (request->undo != NULL) {
        request->undo->undoes_services = request->services == RESTORE_REPLACE;
        request->undo->undoes_tokens =
            request->tokens == RESTORE_REPLACE &&
            (request->backup_has_acls || (restore->progress.options & SM_RESTORE_MAY_END_ACLS));
        undo_request(restore, 0, UNDO_STALL_MS);
    } else {
        send_begin(restore);
    }
}

void restore_read(struct node_restore *restore, const struct snap_job *job)
{
    struct restore_progress *progress = &restore->progress;
    struct rk_bytes rest = rk_buf_bytes(&job->bytes);
    struct sm_command command = {.type = SM_COMMAND_RESTORE_RECORD, .restore.id = progress->id};

    progress->is_job_running = false;
    if (job->status != RK_OK) {
        finish(restore, job->status == RK_IO ? RK_IO : RK_CORRUPT);
        return;
    }
    while (restore_record_next(&rest, &command.restore.record_type, &command.restore.body)) {
        command.restore.number = ++progress->sent_count;
        send_part(restore, &command);
    }
    RK_ASSERT(progress->parts_pending > 0);
}

static bool can_continue(const struct restore_progress *progress)
{
    return progress->request != NULL && progress->parts_pending == 0 && !progress->is_job_running;
}

static void continue_restore(struct node_restore *restore)
{
    struct restore_progress *progress = &restore->progress;

    if (progress->undo_until_ms != 0) {
        undo_await(restore);
    } else if (progress->status == RK_UNKNOWN && !progress->is_ending) {
        finish(restore, RK_CONFLICT); /* without the final write, nothing has changed */
    } else if (progress->status != RK_OK || progress->is_ending) {
        finish(restore, progress->status);
    } else if (progress->undo_index != 0 && progress->end_index > progress->undo_index + 1) {
        progress->undo_index = 0;
        undo_request(restore, progress->end_index, UNDO_AGAIN_MS);
    } else if (progress->sent_count < progress->records_count) {
        progress->undo_index = 0;
        submit_job(restore, SNAP_RECORDS);
    } else {
        send_end(restore);
    }
}

/* A final write without an ID makes every member discard the records that it has collected. */
static void end_abandoned(struct proposals *proposals)
{
    struct restore_gate *gate = &proposals->restore_gate;
    const struct restore_gate before = *gate;
    const struct sm_command end = {.type = SM_COMMAND_RESTORE_END};

    rk_log(RK_LOG_WARN, "restore", "given_up",
           RK_TEXT("meaning", "the node that was restoring a backup stopped; nothing was changed"),
           RK_END);
    gate->id = 0;
    if (proposals_add_own(proposals, &end).index == 0) { /* retry after another timeout */
        *gate = before;
        gate->heard_ms = proposals->context->now_ms;
    }
}

void restore_turn(struct node_restore *restore)
{
    struct proposals *proposals = restore->writes->proposals;
    const struct node_context *context = proposals->context;

    if (context->now_ms >= restore_gate_deadline_ms(&proposals->restore_gate, context)) {
        end_abandoned(proposals);
    }
    if (can_continue(&restore->progress)) {
        continue_restore(restore);
    }
}

uint64_t restore_deadline_ms(const struct node_restore *restore)
{
    const struct proposals *proposals = restore->writes->proposals;

    return can_continue(&restore->progress)
               ? proposals->context->now_ms +
                     (restore->progress.undo_until_ms != 0 ? UNDO_POLL_MS : 0)
               : restore_gate_deadline_ms(&proposals->restore_gate, proposals->context);
}

void restore_stop(struct node_restore *restore)
{
    struct restore_progress *progress = &restore->progress;

    if (progress->request != NULL) {
        completions_add(restore->env->context->completions, progress->request,
                        progress->is_ending ? RK_UNKNOWN : RK_NO_LEADER);
        progress->request = NULL;
    }
}

void restore_close(struct node_restore *restore)
{
    restore_source_free(restore->progress.source);
}
