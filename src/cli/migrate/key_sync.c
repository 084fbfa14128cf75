#include "cli/migrate/key_sync.h"
#include "cli/classify.h"

#include "base/limits.h"
#include "base/net/http_status.h"
#include "base/text/parse.h"
#include "cli/kv/kv_batch.h"
#include "cli/migrate/key_listing.h"
#include "cli/url.h"

enum { ROUNDS_MAX = 5, RETRY_MS = 500, NOTES_MAX = 20 };

enum action {
    ACTION_NONE,
    ACTION_WRITE,
    ACTION_OVERWRITE, /* the target's value is not from the source */
    ACTION_DELETE,
    ACTION_CONFLICT,
    ACTION_UNFIT,       /* RaftKV cannot store the key */
    ACTION_TARGET_ONLY, /* the key stays */
};

/* The versions of one key; NULL: that spool lacks the key. */
struct versions {
    struct rk_bytes key;
    const struct key_record *source;
    const struct key_record *baseline;
    const struct key_record *target;
};

struct pass {
    const struct key_sync *sync;
    struct report *report;
    struct key_spool target;
    struct kv_batch batch;
    uint32_t batch_deletions_count;
    struct rk_buf name;      /* key of the current operation, as a JSON string */
    uint64_t attempts_count; /* operations in this round */
    uint64_t written_count;
    uint64_t matching_count;
    uint64_t target_only_count;
    uint64_t locked_count;
    bool is_batch_limit_lowered; /* the round ended early to retry with smaller batches */
};

static bool is_same(const struct key_record *a, const struct key_record *b)
{
    if (a == NULL || b == NULL) {
        return a == b;
    }
    return a->flags == b->flags && a->is_too_large == b->is_too_large &&
           rk_bytes_compare(a->value, b->value) == 0;
}

/* Why RaftKV cannot store the record; NULL: it can, or there is none. */
static const char *unfit_reason(const struct key_record *record)
{
    if (record == NULL) {
        return NULL;
    }
    if (record->key.size == 0 || record->key.size > RK_KEY_SIZE_MAX) {
        return "the name must have 1 to 4096 bytes";
    }
    for (uint32_t i = 0; i < record->key.size; i++) {
        if (record->key.data[i] < 0x20 || record->key.data[i] == 0x7f) {
            return "the name contains a control character";
        }
    }
    return record->is_too_large ? "the value is larger than 512 KiB" : NULL;
}

static enum action action_of(const struct pass *pass, const struct versions *key)
{
    if (is_same(key->source, key->target)) {
        return ACTION_NONE;
    }
    if (unfit_reason(key->source) != NULL) {
        return ACTION_UNFIT;
    }
    /* An oversized value was never written, so the key's absence is not a deletion by another client. */
    const bool is_untouched = key->target == NULL
                                  ? key->baseline == NULL || key->baseline->is_too_large
                                  : is_same(key->baseline, key->target) && !key->target->is_locked;
    if (is_untouched) {
        return key->source != NULL ? ACTION_WRITE : ACTION_DELETE;
    }
    if (key->source == NULL) {
        return key->baseline == NULL ? ACTION_TARGET_ONLY : ACTION_CONFLICT;
    }
    return pass->sync->want_overwrite ? ACTION_OVERWRITE : ACTION_CONFLICT;
}

/* Calls `visit` for each key that is in any of the three spools, in order. */
static bool merge(struct pass *pass, bool (*visit)(struct pass *, const struct versions *))
{
    enum { SOURCE, BASELINE, TARGET, COUNT };
    struct key_spool *spools[COUNT] = {pass->sync->source, pass->sync->baseline, &pass->target};
    bool is_good = key_spool_rewind(spools[SOURCE]) && key_spool_rewind(spools[BASELINE]) &&
                   key_spool_rewind(spools[TARGET]);

    while (is_good) {
        const struct key_record *records[COUNT];
        const struct key_record *least = NULL;

        for (uint32_t i = 0; i < COUNT; i++) {
            records[i] = spools[i]->has_current ? &spools[i]->current : NULL;
            if (records[i] != NULL &&
                (least == NULL || rk_bytes_compare(records[i]->key, least->key) < 0)) {
                least = records[i];
            }
        }
        if (least == NULL) {
            break;
        }
        for (uint32_t i = 0; i < COUNT; i++) {
            if (records[i] != NULL && rk_bytes_compare(records[i]->key, least->key) != 0) {
                records[i] = NULL;
            }
        }
        is_good = visit(pass, &(struct versions){.key = least->key,
                                                 .source = records[SOURCE],
                                                 .baseline = records[BASELINE],
                                                 .target = records[TARGET]});
        for (uint32_t i = 0; is_good && i < COUNT; i++) {
            is_good = records[i] == NULL || key_spool_advance(spools[i]);
        }
    }
    return is_good;
}

static bool batch_send(struct pass *pass)
{
    struct endpoint *target = pass->sync->target;
    struct kv_batch *batch = &pass->batch;
    const struct key_spool *source = pass->sync->source;

    if (batch->ops_count == 0) {
        return true;
    }
    struct rk_buf url;
    url_begin(&url, "/v1/txn", NULL);
    /* The source has deleted these keys already, so an app must not stop the copy. */
    if (pass->batch_deletions_count > 0) {
        url_no_strict(&url);
    }
    endpoint_call(target, &(struct client_request){.method = "PUT",
                                                   .url = url_text(&url),
                                                   .body = kv_batch_finish(batch),
                                                   .timeout_ms = CLIENT_CALL_TIMEOUT_MS,
                                                   .is_repeatable = true});
    rk_buf_done(&url);
    const uint32_t status = target->response.status;
    if (status == HTTP_STATUS_OK) {
        pass->written_count += batch->ops_count - pass->batch_deletions_count;
        pass->report->counts[ITEM_KEY][OUTCOME_COPIED] +=
            batch->ops_count - pass->batch_deletions_count;
        pass->report->counts[ITEM_KEY][OUTCOME_DELETED] += pass->batch_deletions_count;
    } else if (classify_is_too_large(&target->response) && batch->ops_count > 1) {
        batch->ops_max = batch->ops_count / 2; /* the target's max-txn-ops may be lower */
        pass->is_batch_limit_lowered = true;
    }
    kv_batch_reset(batch);
    pass->batch_deletions_count = 0;
    progress_show(&pass->report->progress, source->count - source->unread_count);
    /* After a failed check-and-set, the next round reads the target again and decides anew. */
    return status == HTTP_STATUS_OK || status == HTTP_STATUS_CONFLICT ||
           endpoint_fail(target, "/v1/txn");
}

static bool key_write(struct pass *pass, const struct versions *key)
{
    const enum action action = action_of(pass, key);

    if (action != ACTION_WRITE && action != ACTION_OVERWRITE && action != ACTION_DELETE) {
        return true;
    }
    rk_buf_reset(&pass->name);
    rk_buf_append_byte(&pass->name, '"');
    rk_base64_encode(key->key, &pass->name);
    rk_buf_append_byte(&pass->name, '"');
    struct kv_file_entry entry = {
        .key = rk_buf_bytes(&pass->name), .key_size = key->key.size, .is_bytes = true};
    if (key->source != NULL) {
        entry.value = key->source->value;
        entry.flags = key->source->flags;
    }
    if (kv_batch_is_full(&pass->batch, &entry) && !batch_send(pass)) {
        return false;
    }
    if (action == ACTION_OVERWRITE) {
        report_item(pass->report, ITEM_KEY, OUTCOME_NOTE, key->key,
                    "overwriting the target's version");
    }
    kv_batch_add(&pass->batch, action == ACTION_DELETE ? "delete-cas" : "cas", &entry,
                 key->target != NULL ? key->target->modify_index : 0);
    pass->batch_deletions_count += action == ACTION_DELETE ? 1 : 0;
    pass->attempts_count++;
    return true;
}

static const char *conflict_reason(const struct versions *key)
{
    if (key->source == NULL) {
        return "deleted in the source, but another client changed or locked it in the target";
    }
    if (key->target == NULL) {
        return "another client deleted it in the target";
    }
    return key->baseline != NULL
               ? "the target has a value or a lock that is not from the source"
               : "the target has another value or other flags; --overwrite replaces them";
}

static void pending_report(struct pass *pass, const struct versions *key, enum action action)
{
    if (!pass->report->is_dry_run) {
        report_item(pass->report, ITEM_KEY, OUTCOME_FAILED, key->key,
                    "the target still differs after %d attempts", ROUNDS_MAX);
        return;
    }
    pass->report->counts[ITEM_KEY][OUTCOME_COPIED]++;
    if (action == ACTION_OVERWRITE) {
        report_item(pass->report, ITEM_KEY, OUTCOME_NOTE, key->key,
                    "would overwrite the target's version");
    }
}

static bool key_report(struct pass *pass, const struct versions *key)
{
    const enum action action = action_of(pass, key);

    if (pass->sync->want_changes_only && is_same(key->source, key->baseline)) {
        return true;
    }
    pass->locked_count += key->source != NULL && key->source->is_locked ? 1 : 0;
    switch (action) {
    case ACTION_NONE:
        pass->matching_count += key->source != NULL ? 1 : 0;
        break;
    case ACTION_WRITE:
    case ACTION_OVERWRITE:
    case ACTION_DELETE:
        pending_report(pass, key, action);
        break;
    case ACTION_CONFLICT:
        report_item(pass->report, ITEM_KEY, OUTCOME_CONFLICT, key->key, "%s", conflict_reason(key));
        break;
    case ACTION_UNFIT:
        report_item(pass->report, ITEM_KEY, OUTCOME_FAILED, key->key, "%s",
                    unfit_reason(key->source));
        break;
    case ACTION_TARGET_ONLY:
        if (pass->report->is_json || ++pass->target_only_count <= NOTES_MAX) {
            report_item(pass->report, ITEM_KEY, OUTCOME_NOTE, key->key,
                        "exists only in the target, and stays there");
        }
        break;
    }
    return true;
}

static bool pass_report(struct pass *pass)
{
    struct report *report = pass->report;

    if (!merge(pass, key_report)) {
        return false;
    }
    if (pass->matching_count > pass->written_count) {
        report->counts[ITEM_KEY][OUTCOME_UNCHANGED] += pass->matching_count - pass->written_count;
    }
    if (pass->target_only_count > NOTES_MAX) {
        report_item(report, ITEM_OTHER, OUTCOME_NOTE, rk_bytes_of("keys"),
                    "%llu more exist only in the target; --json lists them all",
                    (unsigned long long)(pass->target_only_count - NOTES_MAX));
    }
    if (pass->locked_count > 0 && !pass->sync->want_changes_only) {
        report_item(report, ITEM_OTHER, OUTCOME_LEFT_OUT, rk_bytes_of("locks"),
                    "%llu in the source; their keys are copied without a holder",
                    (unsigned long long)pass->locked_count);
    }
    return true;
}

static bool round_write(struct pass *pass)
{
    struct report *report = pass->report;

    progress_begin(&report->progress, report->cli->err, "copying", "keys",
                   pass->sync->source->count);
    const bool is_good = merge(pass, key_write) && batch_send(pass);
    progress_end(&report->progress);
    return is_good;
}

/* Each round reads the target and writes what differs. The round that finds nothing to write is the
 * verification. */
static bool pass_run(struct pass *pass)
{
    for (uint32_t round = 0;; round += pass->is_batch_limit_lowered ? 0 : 1) {
        const bool is_last = round == ROUNDS_MAX || pass->report->is_dry_run;

        pass->attempts_count = 0;
        pass->is_batch_limit_lowered = false;
        if (key_listing_fetch(pass->sync->target, false, &pass->target, NULL) &&
            (is_last || round_write(pass))) {
            if (pass->attempts_count == 0) {
                return pass_report(pass);
            }
        } else if (pass->report->is_error_transient && !is_last) {
            client_pause((round + 1) * RETRY_MS);
        } else if (!pass->is_batch_limit_lowered) {
            return false;
        }
    }
}

bool key_sync_run(const struct key_sync *sync)
{
    struct pass pass = {.sync = sync, .report = sync->target->report};

    key_spool_init(&pass.target, pass.report);
    kv_batch_init(&pass.batch, KV_BATCH_OPS_MAX);
    rk_buf_init(&pass.name, 2 * RK_KEY_SIZE_MAX);
    const bool is_good = pass_run(&pass);
    rk_buf_done(&pass.name);
    kv_batch_done(&pass.batch);
    key_spool_done(&pass.target);
    return is_good;
}
