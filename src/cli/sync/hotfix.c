#include "cli/sync/hotfix.h"

#include <stdlib.h>

#include "apps/paths.h"
#include "base/equal.h"
#include "base/heap.h"
#include "base/text/json_write.h"
#include "cli/history/history_call.h"
#include "cli/history/log_cells.h"
#include "cli/sync/history_scan.h"
#include "settings/settings.h"

enum {
    PARSE_STEPS = 100 * 1000 * 1000,
    ADOPTED_SIZE_MAX = 500 << 10, /* an adoption writes the value twice in one transaction */
};

struct search {
    struct plan_change change;
    bool is_changed; /* otherwise the key already equals its file */
    bool is_done;
    json_t *last;   /* owned: the newest version, or NULL */
    json_t *synced; /* owned: the newest version that a sync wrote before `last`, or NULL */
    /* A sync of the folder came before the last write, or may have. */
    bool follows_sync;
    uint64_t age; /* the position of the last write in the folder's history, from 1; 0 if unknown */
};

struct searches {
    struct search *items; /* in key order */
    uint32_t count;
    uint32_t open_count;
    /* These serve the search for the folder's first sync. */
    const struct key_set *live;
    bool *is_recorded; /* for each live key: the history has a write of it */
    uint64_t age;      /* of the current version */
    uint64_t sync_age; /* of the oldest write of a sync so far, or 0 */
};

/* -- reading the history -- */

/* A folder's history omits the writes that it has not recorded, so its newest version need not be the live one. */
static bool is_last_write_known(const struct search *search)
{
    const uint64_t index = reply_take_number(search->last, "Index"); /* 0 after a restore */
    const struct key_record *live = search->change.live;

    return search->last != NULL && !history_has_cause(search->last, "unknown") &&
           (live == NULL || index == 0 || index >= live->modify_index);
}

static bool is_from_sync(const json_t *version)
{
    return history_has_cause(version, "transaction") && !reply_is_true(version, "OutsideSync");
}

/* The history usually omits a write with a TTL, but a sync never sets one. */
static bool has_ttl(const struct search *search)
{
    return search->change.live != NULL && search->change.live->has_ttl;
}

static bool is_outside_sync(const struct search *search)
{
    return has_ttl(search) || (is_last_write_known(search) && !is_from_sync(search->last) &&
                               !history_has_cause(search->last, "expiry"));
}

static bool is_hotfix(const struct search *search)
{
    return is_outside_sync(search) && search->follows_sync;
}

/* Takes the next older version of the key, and returns whether more are needed. */
static bool search_step(void *context, json_t *version)
{
    struct search *search = context;

    /* An earlier write that has left the history may have been a sync. */
    search->follows_sync |=
        is_from_sync(version) || (search->last != NULL && history_has_cause(version, "unknown"));
    if (search->last == NULL) {
        search->last = json_incref(version);
        search->is_done = !is_outside_sync(search);
    } else if (is_from_sync(version)) {
        search->synced = json_incref(version);
        search->is_done = true;
    }
    return !search->is_done;
}

static int search_compare(const void *one, const void *other)
{
    return rk_bytes_compare(((const struct search *)one)->change.key,
                            ((const struct search *)other)->change.key);
}

static struct search *search_find(const struct searches *searches, struct rk_bytes key)
{
    return bsearch(&(struct search){.change.key = key}, searches->items, searches->count,
                   sizeof(struct search), search_compare);
}

static bool folder_step(void *context, json_t *version)
{
    struct searches *searches = context;
    struct rk_buf key;

    history_key_take(version, &key);
    struct search *search = search_find(searches, rk_buf_bytes(&key));
    rk_buf_done(&key);
    if (search != NULL && !search->is_done && !search_step(search, version)) {
        searches->open_count--;
    }
    return searches->open_count > 0;
}

static struct searches searches_make(const struct synced *synced, bool may_adopt)
{
    const struct plan *plan = synced->plan;
    struct searches searches = {
        .items =
            rk_heap_zalloc((size_t)plan->count + synced->wanted->count + 1, sizeof(struct search)),
        .live = synced->live};

    for (uint32_t i = 0; i < plan->count; i++) {
        searches.items[searches.count++] =
            (struct search){.change = plan->changes[i], .is_changed = true};
    }
    for (uint32_t i = 0; may_adopt && i < synced->wanted->count; i++) {
        const struct key_item *wanted = &synced->wanted->items[i];
        const struct key_item *live = key_set_find(synced->live, wanted->record.key);
        if (live != NULL && !live->record.has_ttl && !live->record.is_locked &&
            live->record.value.size <= ADOPTED_SIZE_MAX &&
            rk_bytes_equal(live->record.value, wanted->record.value)) {
            searches.items[searches.count++].change = (struct plan_change){
                .key = wanted->record.key, .live = &live->record, .wanted = wanted};
        }
    }
    qsort(searches.items, searches.count, sizeof(struct search), search_compare);
    searches.open_count = searches.count;
    return searches;
}

static bool searches_run(struct searches *searches, struct call *call,
                         const struct key_folder *folder)
{
    if (searches->count > HISTORY_SCAN_KEYS_MAX) {
        return history_scan(call, rk_bytes_of(folder->text), true, folder_step, searches);
    }
    for (uint32_t i = 0; i < searches->count; i++) {
        struct search *search = &searches->items[i];
        if (!history_scan(call, search->change.key, false, search_step, search)) {
            return false;
        }
    }
    return true;
}

/* -- the first sync of the folder -- */

static bool is_undecided(const struct search *search)
{
    return is_outside_sync(search) && !search->follows_sync;
}

/* Goes back until a sync precedes the last writes of all undecided keys. */
static bool first_sync_step(void *context, json_t *version)
{
    struct searches *searches = context;
    struct rk_buf key;

    history_key_take(version, &key);
    struct search *search = search_find(searches, rk_buf_bytes(&key));
    const struct key_item *live = key_set_find(searches->live, rk_buf_bytes(&key));
    rk_buf_done(&key);
    searches->age++;
    if (live != NULL) {
        searches->is_recorded[live - searches->live->items] = true;
    }
    if (search != NULL && search->age == 0 && is_undecided(search) && !has_ttl(search)) {
        search->age = searches->age;
        searches->open_count--;
    }
    searches->sync_age = is_from_sync(version) ? searches->age : searches->sync_age;
    return searches->open_count > 0 || !is_from_sync(version);
}

/* The syncs of a quiet folder leave the history with age. A key that has a file and no recorded write may come from one. */
static bool may_lack_syncs(const struct searches *searches, const struct key_set *wanted)
{
    for (uint32_t i = 0; i < searches->live->count; i++) {
        const struct key_record *live = &searches->live->items[i].record;
        if (!searches->is_recorded[i] && !live->has_ttl && !live->is_locked &&
            key_set_find(wanted, live->key) != NULL) {
            return true;
        }
    }
    return false;
}

/* Decides follows_sync for the keys that no sync has written. */
static bool first_sync_find(struct searches *searches, struct call *call,
                            const struct synced *synced)
{
    bool is_needed = false;

    searches->open_count = 0;
    for (uint32_t i = 0; i < searches->count; i++) {
        is_needed |= is_undecided(&searches->items[i]);
        searches->open_count += is_undecided(&searches->items[i]) && !has_ttl(&searches->items[i]);
    }
    if (!is_needed) {
        return true;
    }
    searches->is_recorded = rk_heap_zalloc(searches->live->count + 1, sizeof(bool));
    const bool is_read =
        history_scan(call, rk_bytes_of(synced->folder->text), true, first_sync_step, searches);
    const bool lacks_syncs = may_lack_syncs(searches, synced->wanted);
    for (uint32_t i = 0; i < searches->count; i++) {
        searches->items[i].follows_sync |=
            lacks_syncs || searches->items[i].age < searches->sync_age;
    }
    rk_heap_free(searches->is_recorded);
    return is_read;
}

/* -- comparing a hotfix with its file -- */

/* Returns NULL unless the text is a single document of settings. The caller frees the result with settings_free(). */
static struct settings *settings_parse(struct rk_bytes text, enum settings_format format)
{
    if (format == SETTINGS_NONE) {
        return NULL;
    }
    struct settings *settings = rk_heap_alloc(sizeof(*settings));
    struct schema_budget budget = {PARSE_STEPS};
    struct schema_violation violation;

    if (settings_read(text, format, &budget, settings, &violation) == RK_OK) {
        if (settings->documents_count <= 1 && settings->sections_count == 1 &&
            settings->sections[0].root.kind == DOCUMENT_OBJECT) {
            return settings;
        }
        settings_done(settings);
    }
    rk_heap_free(settings);
    return NULL;
}

static void settings_free(struct settings *settings)
{
    if (settings != NULL) {
        settings_done(settings);
        rk_heap_free(settings);
    }
}

static bool spares_fixed_settings(const struct settings *synced, const struct settings *live,
                                  const struct settings *wanted)
{
    struct app_paths fixed;
    struct app_paths planned;

    app_paths_compare(&synced->sections[0].root, &live->sections[0].root, &fixed);
    app_paths_compare(&live->sections[0].root, &wanted->sections[0].root, &planned);
    /* Without a changed path, the hotfix is something that the parser does not see. */
    bool spares = fixed.count > 0;
    for (size_t i = 0; spares && i < fixed.count; i++) {
        spares = app_paths_above(&planned, fixed.at[i].path) == NULL &&
                 app_paths_below(&planned, fixed.at[i].path) == NULL;
    }
    app_paths_done(&fixed);
    app_paths_done(&planned);
    return spares;
}

static bool ends_with_line_break(struct rk_bytes text)
{
    return text.size > 0 && text.data[text.size - 1] == '\n';
}

/* A value from the command line lacks the line break with which an editor ends a file. The key's readers accept one if the
 * last sync wrote one, unless its removal was the hotfix. */
static bool only_restores_line_break(struct rk_bytes synced, struct rk_bytes live,
                                     struct rk_bytes wanted)
{
    return ends_with_line_break(synced) && ends_with_line_break(wanted) &&
           !rk_bytes_equal(synced, wanted) &&
           rk_bytes_equal(live, (struct rk_bytes){.data = wanted.data, .size = wanted.size - 1});
}

/* Whether the file has all that was changed since the last sync. Other commits may have reached the file before the
 * hotfix did, so it might never be equal to the key. */
static bool is_in_file(const struct search *search)
{
    const struct plan_change *change = &search->change;
    const enum settings_format format = settings_format_of(change->key);
    struct rk_buf text;

    if (change->live != NULL && change->wanted != NULL &&
        rk_bytes_equal(change->live->value, change->wanted->record.value)) {
        return true; /* the sync only removes a TTL */
    }
    if (search->synced == NULL || change->live == NULL || change->wanted == NULL ||
        reply_is_true(search->synced, "Deleted") || reply_is_true(search->synced, "ValueMissing")) {
        return false;
    }
    history_value_take(search->synced, &text);
    struct settings *synced = settings_parse(rk_buf_bytes(&text), format);
    struct settings *live = settings_parse(change->live->value, format);
    struct settings *wanted = settings_parse(change->wanted->record.value, format);
    const bool has_all = only_restores_line_break(rk_buf_bytes(&text), change->live->value,
                                                  change->wanted->record.value) ||
                         (synced != NULL && live != NULL && wanted != NULL &&
                          spares_fixed_settings(synced, live, wanted));
    settings_free(synced);
    settings_free(live);
    settings_free(wanted);
    rk_buf_done(&text);
    return has_all;
}

/* -- reports -- */

static json_t *hotfix_json(const struct search *search)
{
    static const char *const names[] = {"Time", "Cause", "Author", "Message", NULL};
    struct rk_buf text;
    struct rk_json json;

    rk_buf_init(&text, 10 * (size_t)RK_KEY_SIZE_MAX);
    rk_json_init(&json, &text, false);
    rk_json_object_begin(&json);
    rk_json_member_bytes(&json, "Key", "KeyBytes", search->change.key);
    rk_json_object_end(&json);
    json_t *object = json_loadb((const char *)text.data, text.size, 0, NULL);
    rk_buf_done(&text);
    for (size_t i = 0; names[i] != NULL && is_last_write_known(search); i++) {
        (void)json_object_set(object, names[i], json_object_get(search->last, names[i]));
    }
    return object;
}

static void hotfix_print(const struct cli *cli, const struct search *search)
{
    key_report(cli, search->change.key,
               "the sync would overwrite a change that was made outside a sync");
    if (!is_last_write_known(search)) {
        fputs("Changed: by a write with a TTL\n", cli->err);
        return;
    }
    fputs("Changed: ", cli->err);
    log_cells_field(cli->err, search->last, "Time");
    fputs(" (", cli->err);
    log_cells_field(cli->err, search->last, "Cause");
    fputs(")\nAuthor:  ", cli->err);
    log_cells_author(cli->err, search->last);
    fputs("\nMessage: ", cli->err);
    log_cells_field(cli->err, search->last, "Message");
    fputc('\n', cli->err);
}

static bool is_endangered(const struct search *search, const struct args *args)
{
    const bool is_given_up = args_has(args, ARGS_NO_KEEP_ROLLBACKS) &&
                             is_last_write_known(search) &&
                             history_has_cause(search->last, "revert");

    return is_hotfix(search) && !is_given_up && !is_in_file(search);
}

static void searches_conclude(const struct searches *searches, struct hotfixes *hotfixes,
                              const struct cli *cli, const struct args *args,
                              const struct secrets *secrets)
{
    for (uint32_t i = 0; i < searches->count; i++) {
        const struct search *search = &searches->items[i];
        if (!search->is_changed) {
            if (is_hotfix(search)) {
                hotfixes->adoptions.changes[hotfixes->adoptions.count++] = search->change;
            }
        } else if (is_endangered(search, args)) {
            (void)json_array_append_new(hotfixes->endangered, hotfix_json(search));
            hotfix_print(cli, search);
            /* Jobs rely on --json to keep values out of their logs. */
            if (!args->json) {
                plan_print_change(&search->change, secrets, cli->err);
            }
        } else if (search->change.live != NULL && !has_ttl(search) &&
                   !is_last_write_known(search)) {
            /* Only warn: stopping would block every setting that is older than the history. */
            key_report(cli, search->change.key,
                       "warning: the history does not have the last write of the key, so it "
                       "cannot show a hotfix or a rollback");
        }
    }
    if (json_array_size(hotfixes->endangered) > 0) {
        cli_note(cli, "nothing was written; make the same changes in the files, or pass "
                      "--no-protect-hotfixes to overwrite them");
    }
}

/* A first sync without changes would leave no trace, and later hotfixes would seem to precede it. */
static void first_sync_record(const struct searches *searches, struct hotfixes *hotfixes)
{
    for (uint32_t i = 0; i < searches->count; i++) {
        if (hotfixes->adoptions.count == 0 && searches->sync_age == 0 &&
            is_undecided(&searches->items[i])) {
            hotfixes->adoptions.changes[hotfixes->adoptions.count++] = searches->items[i].change;
            hotfixes->is_first_sync = true;
        }
    }
}

bool hotfixes_find(struct hotfixes *hotfixes, const struct cli *cli, const struct args *args,
                   const struct synced *synced, const struct secrets *secrets)
{
    struct searches searches = searches_make(synced, !args_has(args, ARGS_DRY_RUN, ARGS_CHECK));
    struct call call = history_scan_begin(cli);
    const bool is_read =
        searches_run(&searches, &call, synced->folder) && first_sync_find(&searches, &call, synced);

    hotfixes->endangered = json_array();
    hotfixes->adoptions =
        (struct plan){.changes = rk_heap_zalloc(searches.count + 1, sizeof(struct plan_change)),
                      .is_adoption = true};
    if (is_read) {
        searches_conclude(&searches, hotfixes, cli, args, secrets);
    }
    if (is_read && synced->plan->count == 0) {
        first_sync_record(&searches, hotfixes);
    }
    const bool may_go_on =
        is_read || history_scan_failure_report(&call, args, ARGS_PROTECT_HOTFIXES);
    for (uint32_t i = 0; i < searches.count; i++) {
        json_decref(searches.items[i].last);
        json_decref(searches.items[i].synced);
    }
    call_done(&call);
    rk_heap_free(searches.items);
    return may_go_on;
}

void hotfixes_done(struct hotfixes *hotfixes)
{
    json_decref(hotfixes->endangered);
    plan_done(&hotfixes->adoptions);
}
