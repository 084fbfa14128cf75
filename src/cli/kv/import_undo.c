#include "cli/kv/import_undo.h"

#include <string.h>

#include "base/equal.h"
#include "base/net/http_status.h"
#include "base/utf8.h"
#include "cli/key_record.h"
#include "cli/kv/kv_batch.h"
#include "cli/progress.h"

void import_undo_scope(const struct kv_file *file, char ret[static RK_KEY_SIZE_MAX + 1])
{
    struct rk_bytes scope = {.data = (const uint8_t *)ret};
    bool is_one_key = true;

    for (uint32_t i = 0; i < file->count; i++) {
        const struct rk_bytes key = file->entries[i].stored_key;
        if (i == 0) {
            rk_bytes_copy((uint8_t *)ret, key);
            scope.size = key.size;
        }
        is_one_key = is_one_key && rk_bytes_equal(key, scope);
        while (!rk_bytes_has_prefix(key, scope)) {
            scope.size--;
        }
    }
    while (scope.size > 0 && (*ret == '/' || !rk_utf8_is_text(scope) ||
                              (!is_one_key && ret[scope.size - 1] != '/'))) {
        scope.size--;
        is_one_key = false;
    }
    ret[scope.size] = '\0';
}

/* The response has one result for each of the next entries. Returns how many it could compare. */
static uint32_t results_compare(struct kv_file *file, struct rk_bytes body, struct undo_log *log,
                                struct key_set *locks)
{
    struct rk_json_value value;
    struct rk_json_value member;
    struct rk_json_fault fault;
    struct rk_json_walk walk;
    struct key_decoder decoder;
    struct key_record live;
    uint32_t count = 0;

    if (rk_json_read(body, &value, &fault) != RK_OK || value.kind != RK_JSON_OBJECT) {
        return 0;
    }
    rk_json_pick(&value, (const char *const[]){"Results"}, 1, &member);
    if (member.kind != RK_JSON_ARRAY) {
        return 0;
    }
    key_decoder_init(&decoder, 2 * (size_t)RK_VALUE_SIZE_MAX);
    rk_json_walk_begin(&walk, &member);
    for (; rk_json_walk_element(&walk, &value) && value.kind == RK_JSON_OBJECT; count++) {
        rk_json_pick(&value, (const char *const[]){"KV"}, 1, &member);
        if (member.kind != RK_JSON_OBJECT || !key_decode(&decoder, member.text, &live) ||
            file->next == file->count) {
            break;
        }
        const struct kv_file_entry entry = file->entries[file->next++];
        if (live.is_locked &&
            !key_set_add(locks, &(struct key_record){.key = entry.stored_key}, "")) {
            break;
        }
        if (log->lacks_changes) {
            continue;
        }
        if (live.modify_index != 0 && live.flags == entry.flags &&
            rk_bytes_equal(live.value, entry.value)) {
            undo_log_cancel(log, entry.stored_key);
        } else {
            undo_log_expect(log, entry.stored_key, file->next - 1, live.value.size);
        }
    }
    key_decoder_done(&decoder);
    return count;
}

/* Reads by name, because the common folder may be far larger than the file. Returns false, with the cause on
 * cli->err, if the survey cannot go on. */
static bool batch_compare(struct kv_file *file, struct kv_batch *batch, struct undo_log *log,
                          struct key_set *locks)
{
    struct call call = call_begin(log->cli, "PUT", "/v1/txn", NULL);
    bool goes_on = false;

    kv_batch_fill(batch, file, "get-or-empty");
    call.is_paced = true;
    call.request.is_repeatable = true;
    call.request.body = kv_batch_finish(batch);
    if (call_send(&call)) {
        goes_on = results_compare(file, rk_buf_bytes(&call.response.body), log, locks) ==
                  batch->ops_count;
        if (!goes_on) {
            cli_note(log->cli, "the response is not a list of entries");
        }
    } else {
        /* A 409 may mean that the values are too large for one response. */
        batch->ops_max = batch->ops_count / 2;
        goes_on = batch->ops_max > 0 && (call.response.status == HTTP_STATUS_CONFLICT ||
                                         call.response.status == HTTP_STATUS_CONTENT_TOO_LARGE);
        if (!goes_on) {
            call.response.outcome = CLIENT_OUTCOME_NONE; /* the request was a read */
            (void)call_refused(&call);
        }
    }
    kv_batch_reset(batch);
    call_done(&call);
    return goes_on;
}

static bool scope_is_empty(const struct undo_log *log)
{
    struct call call = call_begin(log->cli, "GET", "/v1/kv/", log->command.key);

    call.is_paced = true;
    url_query(&call.url, "keys&limit=1");
    const bool is_empty = !call_send(&call) && call.response.status == HTTP_STATUS_NOT_FOUND;
    call_done(&call);
    return is_empty;
}

/* Takes as many entries as batch_compare(), so that a warning estimates the same size. */
static void batch_expect(struct kv_file *file, struct undo_log *log)
{
    for (uint32_t i = 0; i < KV_BATCH_OPS_MAX && file->next < file->count; i++, file->next++) {
        undo_log_expect(log, file->entries[file->next].stored_key, file->next, 0);
    }
}

bool import_undo_survey(struct kv_file *file, struct undo_log *log, struct key_set *locks)
{
    /* Most large imports fill a new folder, and one request then replaces the reading of every key. */
    const bool is_all_new = log->total > KV_BATCH_OPS_MAX && scope_is_empty(log);
    struct progress progress;
    struct kv_batch batch;
    bool is_read = true;

    kv_batch_init(&batch, KV_BATCH_OPS_MAX);
    progress_begin(&progress, log->cli->err, "comparing", "keys", log->total);
    while (is_read && file->next < log->total) {
        log->lacks_changes |= !undo_log_fits(log);
        if (!is_all_new) {
            is_read = batch_compare(file, &batch, log, locks);
        } else if (!log->lacks_changes) {
            batch_expect(file, log);
        } else {
            break;
        }
        progress_show(&progress, file->next);
    }
    progress_end(&progress);
    kv_batch_done(&batch);
    file->next = 0;
    key_set_sort(locks);
    return is_read;
}
