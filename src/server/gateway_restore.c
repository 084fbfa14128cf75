/* gateway_restore.c -- PUT /v1/snapshot: the body goes into a file without a name, beside the data, until
 * it is there whole; then the node works on it. */
#include <stdio.h>
#include <string.h>

#include "api/answer.h"
#include "api/cluster/api_snapshot.h"
#include "backup/protections.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/log.h"
#include "server/gateway_internal.h"
#include "snapshots/restore_source.h"
#include "storage/spool.h"

enum { UPLOADS_MAX = 4, LOGGED_WARNINGS_MAX = 100, REPORT_SIZE_MAX = 4 << 20 };

struct restore_call {
    struct client_restore request; /* first */
    struct protections *before;
};

struct restore_sink {
    struct http_sink sink; /* first */
    struct gateway_loop *loop;
    struct spool *spool; /* NULL: there could not be one, or somebody has taken it over */
    bool is_one_too_many;
    bool is_refused; /* by its token: it takes neither disk nor one of the places */
    uint64_t dropped_size;
};

static bool fail(struct restore_sink *restore, uint32_t status, const char *text)
{
    restore->sink.fault_status = status;
    restore->sink.fault_text = text;
    return false;
}

/* As much as any request may send is read, so that the usual refusal can follow. */
static bool sink_drop(struct http_sink *sink, const uint8_t *data, size_t size)
{
    struct restore_sink *restore = (struct restore_sink *)(void *)sink;

    (void)data;
    restore->dropped_size += size;
    return restore->dropped_size <= restore->loop->gateway->options->max_request_size ||
           fail(restore, 403, "Permission denied: a restore needs a token with 'acl:write'");
}

/* A nearly full disk takes no writes, and least of all a whole state. */
static bool sink_write(struct http_sink *sink, const uint8_t *data, size_t size)
{
    struct restore_sink *restore = (struct restore_sink *)(void *)sink;
    struct gateway_loop *loop = restore->loop;

    node_view_refresh(loop->gateway->node, &loop->view, &loop->view_version);
    if (loop->view.is_disk_nearly_full) {
        restore->sink.fault_code = ERROR_DISK_FULL;
        return fail(restore, 500, "The backup was not restored: the disk is nearly full");
    }
    if (restore->is_one_too_many) {
        return fail(restore, 429,
                    "Other backups are being uploaded to this node; retry with backoff");
    }
    if (restore->spool == NULL || spool_append(restore->spool, data, size) != RK_OK) {
        return fail(restore, 500,
                    "The backup was not restored: this node could not write it to disk");
    }
    const uint64_t limit = loop->gateway->options->max_restore_size;
    if (spool_size(restore->spool) > limit && spool_size(restore->spool) - size <= limit &&
        restore_source_is_foreign(restore->spool, loop->view.cluster_id)) {
        restore->sink.fault_code = ERROR_BACKUP_TOO_LARGE;
        return fail(restore, 413,
                    "The backup was not restored: it is too large for max-restore-size, and is "
                    "not from this cluster");
    }
    return true;
}

static void sink_close(struct http_sink *sink)
{
    struct restore_sink *restore = (struct restore_sink *)(void *)sink;

    atomic_fetch_sub(&restore->loop->gateway->uploads_count, restore->is_refused ? 0 : 1);
    spool_close(restore->spool);
    rk_heap_free(restore);
}

struct http_sink *gateway_restore_sink(void *context, const struct http_request *request)
{
    struct gateway_loop *loop = context;
    const struct options *options = loop->gateway->options;

    if (!snapshot_takes_body(request)) {
        return NULL;
    }
    struct restore_sink *restore = rk_heap_zalloc(1, sizeof(*restore));
    /* The cluster's own backup may have any size that a state within max-state-size can give it. */
    restore->sink =
        (struct http_sink){.size_max = options->max_restore_size + 2 * options->max_state_size,
                           .write = sink_write,
                           .close = sink_close};
    restore->loop = loop;
    restore->sink.fault_code = gateway_acl_refusal(loop, request);
    restore->is_refused = restore->sink.fault_code != ERROR_NONE;
    if (restore->is_refused) {
        restore->sink.write = sink_drop;
        return &restore->sink;
    }
    restore->is_one_too_many = atomic_fetch_add(&loop->gateway->uploads_count, 1) >= UPLOADS_MAX;
    if (!restore->is_one_too_many) {
        const enum rk_status status =
            spool_open(options->log_store_memory ? "/tmp" : options->data_dir, &restore->spool);
        RK_MAYBE(status != RK_OK); /* the first write says so */
    }
    return &restore->sink;
}

struct restore_undo *gateway_restore_undo(struct gateway *gateway)
{
    return &gateway->undo;
}

static enum restore_choice choice_of(const struct api_parameters *parameters, parameter_set one,
                                     bool keeps)
{
    return (parameters->given & one) == 0 ? RESTORE_BY_ORIGIN
           : keeps                        ? RESTORE_KEEP
                                          : RESTORE_REPLACE;
}

bool gateway_restore_begin(struct call *call, struct http_sink *sink)
{
    const struct api_parameters *given = &call->api.parameters;
    struct restore_sink *restore = (struct restore_sink *)(void *)sink;
    struct restore_call *state = rk_heap_zalloc(1, sizeof(*state));
    struct root_board *board = call->loop->gateway->board;

    state->before = protections_new(root_acquire(board, call->loop->slots_first), rk_wall_ms());
    root_release(board, call->loop->slots_first);
    call->request.restore = &state->request;
    call->request.restore->spool = restore->spool;
    memcpy(state->request.cluster_id, call->loop->view.cluster_id,
           sizeof(state->request.cluster_id));
    state->request.author = rk_buf_bytes(&call->api.author);
    state->request.tokens = choice_of(given, PARAMETER(keep_tokens), given->keep_tokens);
    state->request.services = choice_of(given, PARAMETER(keep_services), given->keep_services);
    if (given->undo || (given->given & PARAMETER(undo)) == 0) {
        call->request.restore->undo = &call->loop->gateway->undo;
    }
    restore->spool = NULL;
    return !restore->is_refused;
}

static struct restore_call *restore_of(const struct call *call)
{
    return (struct restore_call *)(void *)call->request.restore;
}

struct report {
    struct rk_json json; /* zeroed if the response has no body */
    uint64_t count;
    uint64_t omitted_count;
    struct protections *after; /* NULL if this node has not applied the restore */
};

static void report_add(void *context, const char *sentence)
{
    struct report *report = context;

    if (report->count++ < LOGGED_WARNINGS_MAX) {
        rk_log(RK_LOG_WARN, "restore", "protection_removed", RK_TEXT("what", sentence), RK_END);
    }
    if (report->json.buf != NULL && report->json.buf->size < REPORT_SIZE_MAX) {
        rk_json_text(&report->json, sentence);
    } else {
        report->omitted_count++;
    }
}

static void report_fill(struct report *report, const struct call *call, const struct sm_root *root)
{
    const struct restore_call *restore = restore_of(call);

    if (root->last_applied < restore->request.index) {
        report_add(report, "this node has not applied the restore yet, and cannot tell which "
                           "protections it removed");
        return;
    }
    if (root->acl_index > 0 && call->loop->guard == NULL) {
        report_add(report, "the ACLs are not enforced, because this node has acl = off");
    } else if (root->acl_index == 0 && restore->request.backup_has_acls) {
        report_add(report,
                   "any ACLs in the backup were dropped, and the cluster has none of its own");
    }
    if (restore->request.is_undo_behind) {
        report_add(report, "the file that undoes this lacks the last writes until the node logs "
                           "event=undo_completed");
    }
    report->after = protections_new(root, rk_wall_ms());
    protections_compare(restore->before, report->after, report_add, report);
}

static void note_add(void *context, const char *sentence)
{
    struct report *report = context;

    rk_log(RK_LOG_WARN, "restore", "note", RK_TEXT("what", sentence), RK_END);
    if (report->json.buf != NULL) {
        rk_json_text(&report->json, sentence);
    }
}

static void notes_fill(struct report *report, const struct call *call)
{
    const struct client_restore *request = call->request.restore;
    char sentence[PATH_MAX + 256];

    if (report->after != NULL) {
        protections_list_losses(restore_of(call)->before, report->after, note_add, report);
    }
    if (request->backup_index > request->index) {
        note_add(report, "this cluster's fencing tokens are lower than the backup's; see \"Fencing "
                         "tokens after a recovery\" in the manual");
    }
    if (request->tokens == RESTORE_KEEP && request->backup_has_acls) {
        note_add(report, "the present ACL objects were kept; --no-keep-tokens (keep-tokens=false) "
                         "restores those of the backup");
    } else if (request->backup_has_acls) {
        note_add(report, "only the tokens of the backup are valid now, so the next command, "
                         "including an undo, needs one of them");
    }
    if (request->services == RESTORE_KEEP) {
        note_add(report, "the hosts that registered through /v1/agent kept their instances; "
                         "--no-keep-services (keep-services=false) restores those of the backup");
    }
    if (request->undo != NULL) {
        (void)snprintf(sentence, sizeof(sentence), "to undo this, restore %s from node %s",
                       request->undo_path, call->loop->gateway->options->node_id);
        note_add(report, sentence);
    }
}

static void report_write(const struct call *call, struct http_response *response)
{
    struct root_board *board = call->loop->gateway->board;
    const bool has_body = snapshot_has_report(&call->api);
    struct report report = {.count = 0};

    if (has_body) {
        answer_json_begin(&call->api, response, &report.json);
        rk_json_object_begin(&report.json);
        rk_json_name(&report.json, "Warnings");
        rk_json_array_begin(&report.json);
    }
    report_fill(&report, call, root_acquire(board, call->loop->slots_first));
    root_release(board, call->loop->slots_first);
    if (has_body) {
        rk_json_array_end(&report.json);
        rk_json_member_u64(&report.json, "Omitted", report.omitted_count);
        rk_json_name(&report.json, "Notes");
        rk_json_array_begin(&report.json);
    }
    notes_fill(&report, call);
    protections_free(report.after);
    if (has_body) {
        rk_json_array_end(&report.json);
        rk_json_member_text(&report.json, "UndoFile", call->request.restore->undo_path);
        rk_json_object_end(&report.json);
    }
}

void gateway_restore_answer(struct call *call, struct http_response *response)
{
    const struct client_restore *restore = call->request.restore;

    /* The restore has succeeded, even if the read after it has not. */
    if (call->request.kind == CLIENT_READ) {
        call->request.kind = CLIENT_RESTORE;
        call->request.status = RK_OK;
    }
    if (call->request.status == RK_OK) {
        report_write(call, response);
    }
    api_finish_restore(&call->api, call->request.status,
                       restore->why[0] != '\0' ? restore->why : NULL, restore->index, response);
}

void gateway_restore_free(struct call *call)
{
    if (call->request.restore != NULL) {
        spool_close(call->request.restore->spool);
        protections_free(restore_of(call)->before);
        rk_heap_free(call->request.restore);
    }
}
