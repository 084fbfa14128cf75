/* raftkv kv import: writes the keys of a file, in one transaction if they fit. The whole file is validated before the first
 * write. Writing a key twice has no effect, so an import that stopped can be repeated. */
#include <string.h>

#include "base/net/http_status.h"
#include "base/text/json_usage.h"
#include "cli/call.h"
#include "cli/input.h"
#include "cli/kv/dry_run.h"
#include "cli/kv/import_undo.h"
#include "cli/kv/kv_batch.h"
#include "cli/kv/kv_file.h"
#include "cli/output.h"
#include "cli/progress.h"
#include "cli/schema/precheck.h"
#include "cli/warning.h"

enum {
    FILE_SIZE_MAX = 1 << 30,
    EMPTIED_SHOWN_MAX = 10,
    KEY_SHOWN_SIZE_MAX = 200,
    WARNING_SIZE = 512,
};

struct importing {
    const struct cli *cli;
    const struct args *args;
    struct kv_file file;
    struct progress progress;
    struct kv_batch batch;
    struct undo_log undo;
    char scope[RK_KEY_SIZE_MAX + 1];
    uint64_t total;
    uint64_t slashes; /* keys that begin with one */
    uint64_t emptied; /* entries that have an unknown field instead of a value */
};

static enum cli_exit bad_file(const struct importing *importing)
{
    fprintf(importing->cli->err, "raftkv: kv import: %s; nothing was written\n",
            importing->file.reason);
    return CLI_USAGE;
}

static bool warn_about_field(void *context, const struct rk_json_unused *field)
{
    char text[WARNING_SIZE];

    *(bool *)context = true;
    (void)snprintf(text, sizeof(text), "field \"%.200s\" is ignored", field->path);
    warning_print(output_text(text));
    return true;
}

static void warn_about_entry(struct importing *importing, const struct kv_file_entry *entry)
{
    bool has_unused = false;
    struct rk_buf key;

    rk_json_usage_visit(importing->file.usage, warn_about_field, &has_unused);
    if (!has_unused || entry->has_value || ++importing->emptied > EMPTIED_SHOWN_MAX) {
        return;
    }
    rk_buf_init(&key, KEY_SHOWN_SIZE_MAX);
    output_append_safe(&key, entry->key);
    progress_end(&importing->progress);
    fprintf(importing->cli->err,
            "raftkv: warning: entry %llu has no \"value\" field, so key %.*s%s is set to an empty "
            "value\n",
            (unsigned long long)importing->file.number, (int)key.size, (const char *)key.data,
            key.overflowed ? "..." : "");
    rk_buf_done(&key);
}

/* Looks at every entry. */
static enum cli_exit check(struct importing *importing, struct rk_bytes document)
{
    struct kv_file_entry entry;
    struct rk_json_usage usage = {.marks = NULL};
    bool has = true;
    enum rk_status status = kv_file_begin(&importing->file, document);

    importing->file.usage = &usage;
    progress_begin(&importing->progress, importing->cli->err, "checking", NULL, document.size);
    while (status == RK_OK && has) {
        progress_show(&importing->progress, document.size - importing->file.walk.rest.size);
        status = kv_file_next(&importing->file, &entry, &has);
        importing->total += status == RK_OK && has ? 1 : 0;
        importing->slashes += status == RK_OK && entry.has_slash ? 1 : 0;
        if (status == RK_OK && has) {
            warn_about_entry(importing, &entry);
        }
    }
    progress_end(&importing->progress);
    importing->file.usage = NULL;
    rk_json_usage_done(&usage);
    if (importing->emptied > EMPTIED_SHOWN_MAX) {
        fprintf(importing->cli->err,
                "raftkv: warning: further keys that are set to an empty value: %llu\n",
                (unsigned long long)(importing->emptied - EMPTIED_SHOWN_MAX));
    }
    return status == RK_OK ? CLI_DONE : bad_file(importing);
}

/* A violation in a later transaction would leave the earlier ones written. A small file is checked too, because the
 * server can reject its only transaction as too large, which splits it. */
static bool values_are_valid(struct importing *importing, struct rk_bytes document)
{
    struct kv_file_entry entry;
    struct precheck precheck;
    bool has = kv_file_begin(&importing->file, document) == RK_OK;

    precheck_begin(&precheck, importing->cli);
    has = has && json_array_size(precheck.schemas) > 0;
    while (has && kv_file_next(&importing->file, &entry, &has) == RK_OK && has) {
        if (precheck_wants(&precheck, entry.stored_key)) {
            (void)precheck_rejects(&precheck, entry.stored_key, entry.value);
        }
    }
    kv_file_done(&importing->file);
    return precheck_end(&precheck);
}

/* A transaction is also rolled back if its response, which repeats the keys, could be too large. */
static bool may_be_too_large(const struct kv_batch *batch, const struct client_response *response)
{
    return response->status == HTTP_STATUS_CONTENT_TOO_LARGE ||
           (response->status == HTTP_STATUS_CONFLICT && batch->size > RK_COMMAND_SIZE_MAX / 2);
}

/* The first attempt is greedy, and is sent only if it takes the whole file. After it, batches have a size that every server
 * and proxy accepts. If the server still finds one too large, the next call writes the first half of its entries. */
static enum cli_exit batch_write(struct importing *importing)
{
    const struct kv_file_position start = kv_file_tell(&importing->file);
    struct kv_batch *batch = &importing->batch;
    enum cli_exit result = CLI_DONE;

    if (kv_batch_fill(batch, &importing->file, "set") != RK_OK) {
        return bad_file(importing);
    }
    struct call call = call_begin(importing->cli, "PUT", "/v1/txn", NULL);
    const bool is_sent = !batch->is_greedy || batch->ops_count == importing->total;
    call.is_paced = true;
    call.request.body = kv_batch_finish(batch);
    if (is_sent && undo_log_send(&importing->undo, &call, batch->ops_count)) {
        progress_show(&importing->progress, importing->undo.written);
    } else if (!is_sent || (batch->is_greedy && may_be_too_large(batch, &call.response))) {
        batch->is_greedy = false;
        batch->ops_max = KV_BATCH_OPS_PORTABLE;
        kv_file_seek(&importing->file, start);
    } else if (kv_batch_was_too_large(&call.response) && batch->ops_count > 1) {
        batch->ops_max = batch->ops_count / 2;
        kv_file_seek(&importing->file, start);
    } else {
        progress_end(&importing->progress);
        result = call_refused(&call);
    }
    kv_batch_reset(batch);
    return call_end(&call, result);
}

static enum cli_exit write_all(struct importing *importing)
{
    const struct cli *cli = importing->cli;
    struct undo_log *undo = &importing->undo;
    enum cli_exit result = CLI_DONE;

    progress_begin(&importing->progress, cli->err, "importing", "keys", undo->total);
    while (result == CLI_DONE && undo->written < undo->total && !undo_log_is_interrupted(undo)) {
        result = batch_write(importing);
    }
    progress_end(&importing->progress);
    if (result != CLI_DONE && !undo_log_is_interrupted(undo)) {
        cli_note(cli, "%llu of %llu keys were written; import the file again to finish",
                 (unsigned long long)undo->written, (unsigned long long)undo->total);
    }
    undo_log_finish(undo, NULL);
    return undo->written == undo->total ? CLI_DONE : CLI_REFUSED;
}

static enum cli_exit import_run(struct importing *importing, struct rk_bytes document)
{
    const struct cli *cli = importing->cli;
    enum cli_exit result = check(importing, document);

    kv_file_done(&importing->file);
    if (result != CLI_DONE) {
        return result;
    }
    const bool is_dry_run = args_has(importing->args, ARGS_DRY_RUN);
    if (!is_dry_run && importing->total > 0 && !values_are_valid(importing, document)) {
        return CLI_REFUSED;
    }
    if (importing->slashes > 0) {
        fprintf(cli->err, "raftkv: kv import: keys whose leading slash was removed: %llu\n",
                (unsigned long long)importing->slashes);
    }
    if (kv_file_begin(&importing->file, document) == RK_OK && importing->total > 0) {
        import_undo_scope(&importing->file, importing->scope);
        undo_log_init(&importing->undo, cli, importing->args, importing->scope, importing->total);
        import_undo_survey(&importing->file, &importing->undo);
        undo_log_warn(&importing->undo);
    }
    if (is_dry_run) {
        result = dry_run_import(cli, importing->args, document);
    } else if (importing->total > 0) {
        result = write_all(importing);
    }
    undo_log_done(&importing->undo);
    kv_file_done(&importing->file);
    return result;
}

enum cli_exit cmd_kv_import(struct cli *cli, const struct args *args)
{
    struct importing importing = {.cli = cli, .args = args};
    struct rk_buf document;
    enum cli_exit result = CLI_USAGE;

    rk_buf_init(&document, FILE_SIZE_MAX);
    kv_batch_init(&importing.batch, RK_TXN_OPS_MAX);
    importing.batch.is_greedy = true;
    if (input_read(cli, "kv import", args->words_count > 2 ? args->words[2] : "-", &document) ==
        RK_OK) {
        result = import_run(&importing, rk_buf_bytes(&document));
    }
    if (result == CLI_DONE && args->json && !args_has(args, ARGS_DRY_RUN)) {
        fprintf(cli->out, "{\"Keys\":%llu}\n", (unsigned long long)importing.total);
    }
    kv_batch_done(&importing.batch);
    rk_buf_done(&document);
    return result;
}
