/* raftkv kv import: writes the keys of a file, in one transaction if they fit. The whole file is validated before the first
 * write. Writing a key twice has no effect, so an import that stopped can be repeated. */
#include "base/net/http_status.h"
#include "base/text/json_usage.h"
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
    struct key_set locks;   /* the keys that are skipped */
    struct rk_buf arranged; /* the entries to write, if the file has locks or TTLs */
    uint64_t total;
    uint64_t ttls_count;
    uint64_t slashes; /* keys that begin with one */
};

static enum cli_exit bad_file(const struct importing *importing)
{
    fprintf(importing->cli->err, "raftkv: kv import: %s; nothing was written\n",
            importing->file.reason);
    return CLI_USAGE;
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
        importing->ttls_count += status == RK_OK && entry.ttl_ms > 0 ? 1 : 0;
    }
    progress_end(&importing->progress);
    importing->file.usage = NULL;
    rk_json_usage_done(&usage);
    return status == RK_OK ? CLI_DONE : bad_file(importing);
}

/* Appends those entries with a TTL, or without, that name no held lock. Returns their number. */
static uint64_t entries_append(struct importing *importing, struct rk_bytes document, bool has_ttl)
{
    struct rk_buf *arranged = &importing->arranged;
    struct kv_file_entry entry;
    struct kv_file file;
    uint64_t count = 0;

    for (bool has = kv_file_begin(&file, document) == RK_OK;
         has && kv_file_next(&file, &entry, &has) == RK_OK && has;) {
        if ((entry.ttl_ms > 0) == has_ttl &&
            key_set_find(&importing->locks, entry.stored_key) == NULL) {
            rk_buf_append_text(arranged, arranged->size > 1 ? "," : "");
            rk_buf_append(arranged, entry.text.data, entry.text.size);
            count++;
        }
    }
    kv_file_done(&file);
    return count;
}

/* Returns the entries in the order of the writes. A transaction cannot set a TTL, so those keys come last, one by one. They
 * are thus never permanent, even if the import is interrupted. */
static struct rk_bytes entries_arrange(struct importing *importing, struct rk_bytes document)
{
    if (importing->ttls_count == 0 && importing->locks.count == 0) {
        return document;
    }
    rk_buf_reset(&importing->arranged);
    rk_buf_append_byte(&importing->arranged, '[');
    importing->total = entries_append(importing, document, false);
    importing->ttls_count = entries_append(importing, document, true);
    importing->total += importing->ttls_count;
    rk_buf_append_byte(&importing->arranged, ']');
    return rk_buf_bytes(&importing->arranged);
}

/* Opens the entries to write as importing->file, and prepares their undo. Returns false if the live keys cannot be read. */
static bool writes_prepare(struct importing *importing, struct rk_bytes document)
{
    /* Each lock that a survey finds changes the entries, and so their positions in the undo. */
    for (uint32_t known = UINT32_MAX; known != importing->locks.count;) {
        known = importing->locks.count;
        kv_file_done(&importing->file);
        undo_log_done(&importing->undo);
        importing->undo = (struct undo_log){.total = 0};
        if (kv_file_begin(&importing->file, entries_arrange(importing, document)) != RK_OK ||
            importing->total == 0) {
            break;
        }
        import_undo_scope(&importing->file, importing->scope);
        undo_log_init(&importing->undo, importing->cli, importing->args, importing->scope,
                      importing->total);
        if (!import_undo_survey(&importing->file, &importing->undo, &importing->locks)) {
            return false;
        }
    }
    for (uint32_t i = 0; i < importing->locks.count; i++) {
        key_report(importing->cli, importing->locks.items[i].record.key,
                   "skipped: a session holds its lock");
    }
    if (importing->total > 0) {
        undo_log_warn(&importing->undo);
    }
    return true;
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
    return classify_is_too_large(response) ||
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
    const bool is_sent =
        !batch->is_greedy || batch->ops_count == importing->total - importing->ttls_count;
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

static enum cli_exit ttl_write(struct importing *importing)
{
    struct kv_file_entry entry;
    bool has = false;

    if (kv_file_next(&importing->file, &entry, &has) != RK_OK) {
        return bad_file(importing);
    }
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
    if (!writes_prepare(importing, document)) {
        result = cli_fail(cli, CLI_REFUSED, "cannot check the keys for locks; nothing was written");
    } else if (is_dry_run) {
        result = dry_run_import(cli, importing->args, importing->file.document);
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
    rk_buf_init(&importing.arranged, FILE_SIZE_MAX);
    kv_batch_init(&importing.batch, RK_TXN_OPS_MAX);
    importing.batch.is_greedy = true;
    if (input_read(cli, "kv import", args->words_count > 2 ? args->words[2] : "-", &document) ==
        RK_OK) {
        result = import_run(&importing, rk_buf_bytes(&document));
    }
    if (result == CLI_DONE && args->json && !args_has(args, ARGS_DRY_RUN)) {
        fprintf(cli->out, "{\"Keys\":%llu", (unsigned long long)importing.total);
        if (importing.locks.count > 0) {
            fprintf(cli->out, ",\"Skipped\":%u", importing.locks.count);
        }
        fputs("}\n", cli->out);
    }
    result = result == CLI_DONE && importing.locks.count > 0 ? CLI_INCOMPLETE : result;
    key_set_done(&importing.locks);
    rk_buf_done(&importing.arranged);
    kv_batch_done(&importing.batch);
    rk_buf_done(&document);
    return result;
}
