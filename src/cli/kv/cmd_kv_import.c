/* raftkv kv import: writes the keys of a file, in one transaction if they fit. The whole file is validated before the first
 * write. Writing a key twice has no effect, so an import that stopped can be repeated. */
#include "base/heap.h"
#include "base/net/http_status.h"
#include "base/text/parse.h"
#include "cli/call.h"
#include "cli/classify.h"
#include "cli/input.h"
#include "cli/kv/dry_run.h"
#include "cli/kv/import_undo.h"
#include "cli/kv/kv_batch.h"
#include "cli/kv/kv_file.h"
#include "cli/progress.h"
#include "cli/schema/precheck.h"

enum { FILE_SIZE_MAX = 1 << 30 };

struct importing {
    const struct cli *cli;
    const struct args *args;
    struct kv_file file;
    struct progress progress;
    struct kv_batch batch;
    struct undo_log undo;
    char scope[RK_KEY_SIZE_MAX + 1];
    struct key_set locks; /* the keys that are skipped */
    uint32_t ttls_count;
};

static enum cli_exit file_read(struct importing *importing, const char *path)
{
    const struct cli *cli = importing->cli;
    struct rk_buf document;

    rk_buf_init(&document, FILE_SIZE_MAX);
    enum rk_status status = input_read(cli, "kv import", path, &document);
    if (status == RK_OK) {
        progress_begin(&importing->progress, cli->err, "checking", NULL, document.size);
        status = kv_file_read(&importing->file, rk_buf_bytes(&document), &importing->progress);
        progress_end(&importing->progress);
        if (status != RK_OK) {
            fprintf(cli->err, "raftkv: kv import: %s; nothing was written\n",
                    importing->file.reason);
        }
    }
    rk_buf_done(&document);
    return status == RK_OK ? CLI_DONE : CLI_USAGE;
}

/* Drops the entries that name a held lock, and puts the others in the order of the writes. A transaction cannot set a TTL, so
 * those keys come last, one by one. They are thus never permanent, even if the import is interrupted. */
static void entries_arrange(struct importing *importing)
{
    struct kv_file *file = &importing->file;
    struct kv_file_entry *expiring = rk_heap_alloc((file->count + 1) * sizeof(*expiring));
    uint32_t count = 0;

    importing->ttls_count = 0;
    for (uint32_t i = 0; i < file->count; i++) {
        const struct kv_file_entry entry = file->entries[i];
        if (key_set_find(&importing->locks, entry.stored_key) == NULL) {
            *(entry.ttl_ms > 0 ? &expiring[importing->ttls_count++] : &file->entries[count++]) =
                entry;
        }
    }
    for (uint32_t i = 0; i < importing->ttls_count; i++) {
        file->entries[count++] = expiring[i];
    }
    file->count = count;
    rk_heap_free(expiring);
}

/* Leaves the entries to write in importing->file, and prepares their undo. Returns false if the live keys cannot be read. */
static bool writes_prepare(struct importing *importing)
{
    /* Each lock that a survey finds changes the entries, and so their positions in the undo. */
    for (uint32_t known = UINT32_MAX; known != importing->locks.count;) {
        known = importing->locks.count;
        undo_log_done(&importing->undo);
        importing->undo = (struct undo_log){.total = 0};
        entries_arrange(importing);
        if (importing->file.count == 0) {
            break;
        }
        import_undo_scope(&importing->file, importing->scope);
        undo_log_init(&importing->undo, importing->cli, importing->args, importing->scope,
                      importing->file.count);
        if (!import_undo_survey(&importing->file, &importing->undo, &importing->locks)) {
            return false;
        }
    }
    for (uint32_t i = 0; i < importing->locks.count; i++) {
        key_report(importing->cli, importing->locks.items[i].record.key,
                   "skipped: a session holds its lock");
    }
    if (importing->file.count > 0) {
        undo_log_warn(&importing->undo);
    }
    return true;
}

/* A violation in a later transaction would leave the earlier ones written. A small file is checked too, because the
 * server can reject its only transaction as too large, which splits it. */
static bool values_are_valid(const struct importing *importing)
{
    struct precheck precheck;

    precheck_begin(&precheck, importing->cli);
    for (uint32_t i = 0; json_array_size(precheck.schemas) > 0 && i < importing->file.count; i++) {
        const struct kv_file_entry *entry = &importing->file.entries[i];
        if (precheck_wants(&precheck, entry->stored_key)) {
            (void)precheck_rejects(&precheck, entry->stored_key, entry->value);
        }
    }
    return precheck_end(&precheck);
}

/* A transaction is also rolled back if its response, which repeats the keys, could be too large. */
static bool may_be_too_large(const struct kv_batch *batch, const struct client_response *response)
{
    return classify_is_too_large(response) ||
           (response->status == HTTP_STATUS_CONFLICT && batch->size > RK_COMMAND_SIZE_MAX / 2);
}

/* The first attempt is greedy, and is sent only if it takes the whole file. After it, batches have a size that every server
 * and proxy accepts. If the server still finds one too large, the next call writes the first half of its entries. */
static enum cli_exit batch_write(struct importing *importing)
{
    struct kv_batch *batch = &importing->batch;
    enum cli_exit result = CLI_DONE;

    kv_batch_fill(batch, &importing->file, "set");
    struct call call = call_begin(importing->cli, "PUT", "/v1/txn", NULL);
    const bool is_sent =
        !batch->is_greedy || batch->ops_count == importing->file.count - importing->ttls_count;
    call.is_paced = true;
    call.request.body = kv_batch_finish(batch);
    if (is_sent && undo_log_send(&importing->undo, &call, batch->ops_count)) {
        importing->file.next += batch->ops_count;
        progress_show(&importing->progress, importing->undo.written);
    } else if (!is_sent || (batch->is_greedy && may_be_too_large(batch, &call.response))) {
        batch->is_greedy = false;
        batch->ops_max = KV_BATCH_OPS_PORTABLE;
    } else if (kv_batch_was_too_large(&call.response) && batch->ops_count > 1) {
        batch->ops_max = batch->ops_count / 2;
    } else {
        progress_end(&importing->progress);
        result = call_refused(&call);
    }
    kv_batch_reset(batch);
    return call_end(&call, result);
}

static enum cli_exit ttl_write(struct importing *importing)
{
    const struct kv_file_entry entry = importing->file.entries[importing->file.next++];
    struct call call = call_begin(importing->cli, "PUT", "/v1/kv/", NULL);

    rk_percent_encode(entry.stored_key, "/", &call.url);
    url_number(&call.url, "flags", entry.flags);
    url_number(&call.url, "ttl", entry.ttl_ms);
    rk_buf_append_text(&call.url, "ms");
    call.is_paced = true;
    call.request.body = entry.value;
    if (!undo_log_send(&importing->undo, &call, 1)) {
        progress_end(&importing->progress);
        return call_end(&call, call_refused(&call));
    }
    progress_show(&importing->progress, importing->undo.written);
    return call_end(&call, CLI_DONE);
}

static enum cli_exit write_all(struct importing *importing)
{
    const struct cli *cli = importing->cli;
    struct undo_log *undo = &importing->undo;
    enum cli_exit result = CLI_DONE;

    progress_begin(&importing->progress, cli->err, "importing", "keys", undo->total);
    while (result == CLI_DONE && undo->written < undo->total && !undo_log_is_interrupted(undo)) {
        result = undo->written < undo->total - importing->ttls_count ? batch_write(importing)
                                                                     : ttl_write(importing);
    }
    progress_end(&importing->progress);
    if (result != CLI_DONE && !undo_log_is_interrupted(undo)) {
        cli_note(cli, "%llu of %llu keys were written; import the file again to finish",
                 (unsigned long long)undo->written, (unsigned long long)undo->total);
    }
    undo_log_finish(undo, NULL);
    return undo->written == undo->total ? CLI_DONE : CLI_REFUSED;
}

static enum cli_exit import_run(struct importing *importing)
{
    const struct cli *cli = importing->cli;
    const bool is_dry_run = args_has(importing->args, ARGS_DRY_RUN);
    enum cli_exit result = CLI_DONE;
    uint32_t slashes = 0;

    if (!is_dry_run && importing->file.count > 0 && !values_are_valid(importing)) {
        return CLI_REFUSED;
    }
    for (uint32_t i = 0; i < importing->file.count; i++) {
        slashes += importing->file.entries[i].has_slash;
    }
    if (slashes > 0) {
        fprintf(cli->err, "raftkv: kv import: keys whose leading slash was removed: %u\n", slashes);
    }
    if (!writes_prepare(importing)) {
        result = cli_fail(cli, CLI_REFUSED, "cannot check the keys for locks; nothing was written");
    } else if (is_dry_run) {
        result = dry_run_import(cli, importing->args, &importing->file);
    } else if (importing->file.count > 0) {
        result = write_all(importing);
    }
    undo_log_done(&importing->undo);
    return result;
}

enum cli_exit cmd_kv_import(struct cli *cli, const struct args *args)
{
    struct importing importing = {.cli = cli, .args = args};
    enum cli_exit result = file_read(&importing, args->words_count > 2 ? args->words[2] : "-");

    kv_batch_init(&importing.batch, RK_TXN_OPS_MAX);
    importing.batch.is_greedy = true;
    if (result == CLI_DONE) {
        result = import_run(&importing);
    }
    if (result == CLI_DONE && args->json && !args_has(args, ARGS_DRY_RUN)) {
        fprintf(cli->out, "{\"Keys\":%llu", (unsigned long long)importing.file.count);
        if (importing.locks.count > 0) {
            fprintf(cli->out, ",\"Skipped\":%u", importing.locks.count);
        }
        fputs("}\n", cli->out);
    }
    result = result == CLI_DONE && importing.locks.count > 0 ? CLI_INCOMPLETE : result;
    key_set_done(&importing.locks);
    kv_file_done(&importing.file);
    kv_batch_done(&importing.batch);
    return result;
}
