#include "cli/cluster/restore_upload.h"

#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "base/heap.h"
#include "base/net/http_status.h"
#include "cli/call.h"
#include "cli/classify.h"
#include "cli/member_status.h"
#include "cli/output.h"
#include "cli/progress.h"
#include "cli/url.h"

#define PREFIX  "raftkv: snapshot restore: "
#define WARNING PREFIX "warning: "

struct upload {
    const struct cli *cli;
    struct rk_buf url;
    bool keeps_tokens;
    uint64_t deadline_ms;
    snap_read *read;
    void *context;
    uint64_t size;
    uint64_t sent_size;
    struct progress progress;
    struct client_response response;
};

static size_t upload_read(void *context, uint8_t *to, size_t size)
{
    struct upload *upload = context;
    size_t given = 0;

    if (upload->read(upload->context, upload->sent_size, to, size, &given) != RK_OK) {
        return 0;
    }
    upload->sent_size += given;
    progress_show(&upload->progress, upload->sent_size);
    if (upload->sent_size == upload->size) {
        progress_say(&upload->progress,
                     "uploaded; the cluster is verifying and installing the backup");
    }
    return given;
}

static void upload_send(struct upload *upload, snap_read *read, void *context, uint64_t size)
{
    const uint64_t now_ms = rk_monotonic_ms();
    const struct client_upload request = {
        .url = url_text(&upload->url),
        .size = size,
        .timeout_ms = upload->deadline_ms > now_ms ? upload->deadline_ms - now_ms : 1,
        .read = upload_read,
        .context = upload,
    };

    upload->read = read;
    upload->context = context;
    upload->size = size;
    upload->sent_size = 0;
    client_response_reset(&upload->response);
    progress_begin(&upload->progress, upload->cli->err, "sending", NULL, size);
    client_send(&request, &upload->response);
    progress_end(&upload->progress);
}

static bool node_lacks_key(const struct client_response *response)
{
    return response->outcome == CLIENT_OUTCOME_NOT_DONE &&
           classify_error(response) == ERROR_BACKUP_KEY_MISSING;
}

static void decrypted_send(struct upload *upload, struct backup_disk *disk, uint64_t size)
{
    struct backup_reader *reader = NULL;
    const char *why = NULL;

    if (backup_open_sealed(backup_disk_read, disk, &reader, &why) != RK_OK) {
        fprintf(upload->cli->err, PREFIX "%s\n", why);
        return;
    }
    if (strcmp(nodes_scheme(upload->response.node), "http://") == 0) {
        fputs(WARNING
              "the node lacks the backup's key, so the backup is sent decrypted, without TLS\n",
              upload->cli->err);
    }
    upload_send(upload, backup_decrypt, reader, size);
    backup_reader_free(reader);
}

/* The survey has no rows if it fails, which must not prevent a restore. */
static struct survey *survey_try(const struct cli *cli)
{
    struct survey *survey = rk_heap_zalloc(1, sizeof(*survey));
    struct call call = call_begin(cli, "GET", "/v1/cluster/members", NULL);

    (void)call_send(&call);
    (void)survey_begin_from(cli, &call.response, survey);
    call_done(&call);
    return survey;
}

static void plaintext_members_print(FILE *err, const struct survey *survey)
{
    bool is_complete = survey->rows_count > 0 && survey->denial == NULL;

    for (uint32_t i = 0; i < survey->rows_count; i++) {
        const struct survey_row *row = &survey->rows[i];
        if (row->why[0] != '\0') {
            is_complete = false;
        } else if (row->encryption.key == 0) {
            fprintf(err,
                    WARNING
                    "the backup was encrypted, but member %s stores its data in plaintext\n",
                    row->name);
        }
    }
    if (!is_complete) {
        fputs(WARNING "not every member is known to encrypt the restored data; run `raftkv "
                      "encryption status`\n",
              err);
    }
}

static void warnings_print(const struct upload *upload)
{
    FILE *err = upload->cli->err;
    json_t *report = reply_parse(&upload->response);
    const json_t *warnings = json_object_get(report, "Warnings");
    const json_t *notes = json_object_get(report, "Notes");
    const uint64_t omitted_count = reply_take_number(report, "Omitted");

    if (json_object_get(report, "UndoFile") == NULL) {
        fprintf(
            err,
            WARNING "this node is not upgraded yet, so it has replaced the instances, and can undo "
                    "that only if it names a file below%s\n",
            upload->keeps_tokens
                ? ". The present tokens were kept; --no-keep-tokens restores those of the backup"
                : "");
    }
    for (size_t i = 0; i < json_array_size(warnings); i++) {
        fputs(WARNING, err);
        output_escaped(err, rk_bytes_of(json_string_value(json_array_get(warnings, i))));
        fputc('\n', err);
    }
    if (omitted_count > 0) {
        fprintf(err, WARNING "%" PRIu64 " more changes are not shown\n", omitted_count);
    }
    for (size_t i = 0; i < json_array_size(notes); i++) {
        fputs(PREFIX, err);
        output_escaped(err, rk_bytes_of(json_string_value(json_array_get(notes, i))));
        fputc('\n', err);
    }
    json_decref(report);
}

static void failure_print(const struct upload *upload)
{
    const struct client_response *response = &upload->response;

    (void)cli_refused(upload->cli, "snapshot restore", response);
    if (node_lacks_key(response)) {
        fputs(PREFIX "pass the backup's key file with --encryption-key-file\n", upload->cli->err);
    }
}

bool restore_upload(const struct cli *cli, const struct args *args, struct backup_disk *disk,
                    const struct backup_summary *summary)
{
    const bool keeps_tokens = args_has(args, ARGS_KEEP_TOKENS);
    struct upload upload = {.cli = cli,
                            .keeps_tokens = keeps_tokens,
                            .deadline_ms = rk_monotonic_ms() + args->timeout_ms};

    /* The members are queried first, because the restore may invalidate the caller's token. */
    client_set_deadline(upload.deadline_ms);
    struct survey *survey = summary->about.key.number != 0 ? survey_try(cli) : NULL;
    client_clear_deadline();

    client_response_init(&upload.response);
    url_begin(&upload.url, "/v1/snapshot/restore", NULL);
    if (keeps_tokens || args_has(args, ARGS_NO_KEEP_TOKENS)) {
        url_query(&upload.url,
                  args_has(args, ARGS_NO_KEEP_TOKENS) ? "keep-tokens=false" : "keep-tokens");
    }
    if (args_has(args, ARGS_KEEP_SERVICES) || args_has(args, ARGS_NO_KEEP_SERVICES)) {
        url_query(&upload.url,
                  args_has(args, ARGS_NO_KEEP_SERVICES) ? "keep-services=false" : "keep-services");
    }
    url_parameter(&upload.url, "undo", args_has(args, ARGS_NO_UNDO) ? "false" : NULL);
    upload_send(&upload, backup_disk_read, disk, disk->size);
    if (node_lacks_key(&upload.response) && summary->decrypted_size > 0) {
        decrypted_send(&upload, disk, summary->decrypted_size);
    }
    const bool is_restored = upload.response.status == HTTP_STATUS_OK;
    if (is_restored && survey != NULL) {
        plaintext_members_print(cli->err, survey);
    }
    if (is_restored) {
        warnings_print(&upload);
    } else {
        failure_print(&upload);
    }
    client_response_done(&upload.response);
    rk_buf_done(&upload.url);
    rk_heap_free(survey);
    return is_restored;
}
