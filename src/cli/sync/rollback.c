/* The cluster does not know what a file contained earlier, so the history of its key has to show that. The search goes
 * back from the newest version and ends at the last transaction that was not reverted, because a sync writes with a
 * transaction. A change undoes a revert if it restores one of the states between that revert and the state that the
 * revert restored. */
#include "cli/sync/rollback.h"

#include <stdlib.h>
#include <string.h>

#include "base/heap.h"
#include "cli/history/history_call.h"
#include "cli/sync/history_scan.h"

enum verdict {
    VERDICT_OPEN, /* older versions may still matter */
    VERDICT_SAFE,
    VERDICT_UNDOES,
    VERDICT_UNKNOWN, /* the key was reverted, but the history lacks a state that the revert replaced */
};

struct search {
    struct plan_change *change;
    enum verdict verdict;
    bool is_oldest_known; /* the history has the write of the oldest version so far */
    bool has_transaction; /* a reverted transaction, probably the last sync, wrote another state */
    json_t *revert;       /* owned: the revert whose replaced states are being examined, or NULL */
};

struct reader {
    struct search *searches; /* in key order */
    uint32_t count;
    struct search *only; /* of the current scan; NULL if it reads the folder */
    uint32_t open_count; /* searches that the current scan has yet to end */
    struct call call;
};

/* -- one key -- */

static bool is_deleted(const json_t *version)
{
    return json_is_true(json_object_get(version, "Deleted"));
}

static bool is_same_state(const json_t *a, const json_t *b)
{
    return is_deleted(a) == is_deleted(b) &&
           json_equal(json_object_get(a, "Value"), json_object_get(b, "Value"));
}

static bool is_wanted(const json_t *version, const struct key_item *wanted)
{
    struct rk_buf value;

    if (wanted == NULL || is_deleted(version)) {
        return wanted == NULL && is_deleted(version);
    }
    history_value_take(version, &value);
    const bool is_equal = rk_bytes_compare(rk_buf_bytes(&value), wanted->record.value) == 0;
    rk_buf_done(&value);
    return is_equal;
}

/* Takes the next older version of the key. */
static void search_step(struct search *search, json_t *version)
{
    search->is_oldest_known = !history_has_cause(version, "unknown");
    if (search->revert != NULL) {
        if (json_is_true(json_object_get(version, "ValueMissing"))) {
            search->verdict = search->has_transaction ? VERDICT_SAFE : VERDICT_UNKNOWN;
            return;
        }
        if (is_same_state(version, search->revert)) {
            json_decref(search->revert);
            search->revert = NULL;
        } else if (is_wanted(version, search->change->wanted)) {
            search->verdict = VERDICT_UNDOES;
            return;
        }
    }
    search->has_transaction = search->has_transaction || history_has_cause(version, "transaction");
    if (search->revert == NULL && search->has_transaction) {
        search->verdict = VERDICT_SAFE;
    } else if (search->revert == NULL && history_has_cause(version, "revert")) {
        search->revert = json_incref(version);
    }
}

/* Call this after the last version in the key's own history. If the write of that version is known, it created the
 * key. */
static void search_finish(struct search *search)
{
    if (search->verdict != VERDICT_OPEN || search->revert == NULL || search->has_transaction) {
        return;
    }
    if (!search->is_oldest_known) {
        search->verdict = VERDICT_UNKNOWN;
    } else if (search->change->wanted == NULL && !is_deleted(search->revert)) {
        search->verdict = VERDICT_UNDOES;
    }
}

/* -- reading the history -- */

static int search_compare(const void *one, const void *other)
{
    return rk_bytes_compare(((const struct search *)one)->change->key,
                            ((const struct search *)other)->change->key);
}

static bool version_take(void *context, json_t *version)
{
    struct reader *reader = context;
    struct search *search = reader->only;

    if (search == NULL) {
        struct rk_buf key;
        history_key_take(version, &key);
        struct plan_change change = {.key = rk_buf_bytes(&key)};
        search = bsearch(&(struct search){.change = &change}, reader->searches, reader->count,
                         sizeof(*search), search_compare);
        rk_buf_done(&key);
    }
    if (search != NULL && search->verdict == VERDICT_OPEN) {
        search_step(search, version);
        reader->open_count -= search->verdict != VERDICT_OPEN ? 1 : 0;
    }
    return reader->open_count > 0;
}

/* Reads the history of one key, or of the folder `key` if `only` is NULL, for as long as a search is open. */
static bool history_read(struct reader *reader, struct rk_bytes key, struct search *only)
{
    reader->only = only;
    reader->open_count = only != NULL ? 1 : reader->count;
    return history_scan(&reader->call, key, only == NULL, version_take, reader);
}

static bool searches_run(struct reader *reader, const struct key_folder *folder)
{
    const bool reads_folder = reader->count > HISTORY_SCAN_KEYS_MAX;

    if (reads_folder && !history_read(reader, rk_bytes_of(folder->text), NULL)) {
        return false;
    }
    for (uint32_t i = 0; i < reader->count; i++) {
        struct search *search = &reader->searches[i];
        /* Reread undecided reverted keys: a folder's history omits values whose writes were evicted. */
        if (reads_folder && (search->verdict != VERDICT_OPEN || search->revert == NULL)) {
            continue;
        }
        json_decref(search->revert);
        *search = (struct search){.change = search->change};
        if (!history_read(reader, search->change->key, search)) {
            return false;
        }
        search_finish(search);
    }
    return true;
}

/* -- reports -- */

static void searches_conclude(const struct reader *reader, const struct cli *cli)
{
    char time[64];
    char text[256];

    for (uint32_t i = 0; i < reader->count; i++) {
        const struct search *search = &reader->searches[i];
        if (search->verdict == VERDICT_UNDOES || search->verdict == VERDICT_UNKNOWN) {
            search->change->is_kept = true;
            reply_take_text(search->revert, "Time", time, sizeof(time));
            (void)snprintf(text, sizeof(text), "left alone: %s the rollback of %s",
                           search->verdict == VERDICT_UNDOES
                               ? "the change undoes"
                               : "the history is incomplete, and the change may undo",
                           time);
            key_report(cli, search->change->key, text);
        }
    }
}

bool rollback_check(const struct cli *cli, const struct args *args, const struct key_folder *folder,
                    struct plan *plan)
{
    struct reader reader = {.searches = rk_heap_zalloc(plan->count + 1, sizeof(struct search)),
                            .count = plan->count,
                            .call = history_scan_begin(cli)};

    for (uint32_t i = 0; i < plan->count; i++) {
        reader.searches[i].change = &plan->changes[i];
    }
    qsort(reader.searches, reader.count, sizeof(struct search), search_compare);
    const bool is_read = searches_run(&reader, folder);
    if (is_read) {
        searches_conclude(&reader, cli);
        plan_set_aside_kept(plan);
    }
    if (plan->kept_count > 0) {
        cli_note(cli, "correct the files, or pass --no-keep-rollbacks to apply them as they are");
    }
    const bool may_go_on =
        is_read || history_scan_failure_report(&reader.call, args, ARGS_KEEP_ROLLBACKS);
    for (uint32_t i = 0; i < reader.count; i++) {
        json_decref(reader.searches[i].revert);
    }
    call_done(&reader.call);
    rk_heap_free(reader.searches);
    return may_go_on;
}
