/* raftkv kv revert: shows the plan of a rollback, asks for confirmation, and applies it. */
#include <string.h>

#include "cli/classify.h"
#include "cli/confirm.h"
#include "cli/history/batch_series.h"
#include "cli/history/cmd_kv_diff.h"
#include "cli/history/history_call.h"
#include "cli/history/log_cells.h"
#include "cli/history/revert_batches.h"
#include "cli/history/undo_command.h"
#include "cli/output.h"
#include "cli/reply.h"
#include "cli/schema/precheck.h"

enum {
    SHOWN_MAX = 100, /* changes listed before the question */
};

enum action { ACTION_CREATE, ACTION_UPDATE, ACTION_DELETE, ACTION_SKIP, ACTIONS_COUNT };
static const char *const action_names[ACTIONS_COUNT] = {"create", "update", "delete", "skip"};

struct revert {
    struct history_call call;
    const struct args *args;
    struct revert_progress progress; /* `to` is resolved to an index by the first response */
    json_t *changes;
    json_t *last_change; /* the version to undo, or NULL with --to */
    uint64_t to_index;
    struct preview preview;
    uint64_t counts[ACTIONS_COUNT];
    uint64_t erased_count; /* keys and prefixes skipped because their history was erased */
    bool has_pages;        /* the plan is too large for one atomic revert */
};

static bool allows_batches(const struct revert *revert)
{
    return args_has(revert->args, ARGS_BATCHES) && revert->call.is_recursive;
}

static void revert_url_begin(struct revert *revert)
{
    history_call_url(&revert->call, REVERT_PATH);
    url_parameter(&revert->call.http.url, "to", revert->progress.to.text);
}

static bool is_erased(const json_t *change)
{
    return json_object_get(change, "Erased") != NULL;
}

/* Returns ACTIONS_COUNT for an unknown action. */
static enum action action_of(const json_t *change)
{
    const char *name = json_string_value(json_object_get(change, "Action"));
    enum action action = ACTION_CREATE;

    while (action < ACTIONS_COUNT && (name == NULL || strcmp(name, action_names[action]) != 0)) {
        action++;
    }
    return action;
}

static bool page_take(struct revert *revert)
{
    const json_t *changes = json_object_get(revert->call.http.json, "Changes");

    for (size_t i = 0; i < json_array_size(changes); i++) {
        const enum action action = action_of(json_array_get(changes, i));
        if (action == ACTIONS_COUNT) {
            return false;
        }
        revert->counts[action]++;
        revert->progress.planned += action != ACTION_SKIP;
        revert->erased_count += is_erased(json_array_get(changes, i));
        (void)json_array_append(revert->changes, json_array_get(changes, i));
    }
    return json_is_array(changes) && json_is_number(json_object_get(revert->call.http.json, "To"));
}

/* Reads all pages. Every batch is conditional on the first page's index, so no later write is overwritten. */
static bool plan_read(struct revert *revert)
{
    struct history_call *call = &revert->call;

    for (bool is_first = true; is_first || call->http.cursor.size > 0; is_first = false) {
        revert_url_begin(revert);
        call_continue(&call->http);
        if (!history_call_send(call, "GET")) {
            (void)history_call_refused(call);
            return false;
        }
        if (!page_take(revert)) {
            cli_note(call->http.cli, "the response is not a plan");
            return false;
        }
        call_cursor_take(&call->http);
        revert->has_pages = revert->has_pages || call->http.cursor.size > 0;
        if (revert->has_pages && !allows_batches(revert)) {
            cli_note(call->http.cli,
                     "too large for one atomic revert, which can examine 65,536 keys, change "
                     "16,384 and write 32 MiB; pass --batches to revert in several steps");
            return false;
        }
        if (is_first) {
            revert->to_index = reply_take_number(call->http.json, "To");
            revert->progress.to = point_of_index(revert->to_index);
            revert->progress.guard = reply_take_number(call->http.json, "Index");
        }
    }
    return true;
}

static void change_print(const json_t *change, FILE *file)
{
    struct rk_buf key;

    history_key_take(change, &key);
    fprintf(file, "%-6s ", action_names[action_of(change)]);
    output_escaped(file, rk_buf_bytes(&key));
    fputs(is_erased(change) ? " (history erased)\n" : "\n", file);
    rk_buf_done(&key);
}

/* Skipped keys are always listed, because the user may have to repair them by hand. */
static void plan_print(const struct revert *revert, FILE *file)
{
    size_t omitted = 0;

    for (size_t i = 0; i < json_array_size(revert->changes); i++) {
        const json_t *change = json_array_get(revert->changes, i);
        if (i < SHOWN_MAX || args_has(revert->args, ARGS_DRY_RUN) ||
            action_of(change) == ACTION_SKIP) {
            change_print(change, file);
        } else {
            omitted++;
        }
    }
    if (omitted > 0) {
        fprintf(file, "... and %zu more (--dry-run lists all)\n", omitted);
    }
    fprintf(file, "Revert to index %s: %llu to create, %llu to update, %llu to delete.\n",
            revert->progress.to.text, (unsigned long long)revert->counts[ACTION_CREATE],
            (unsigned long long)revert->counts[ACTION_UPDATE],
            (unsigned long long)revert->counts[ACTION_DELETE]);
    if (revert->counts[ACTION_SKIP] > revert->erased_count) {
        fprintf(file, "Skipped because of a lock or a TTL: %llu.\n",
                (unsigned long long)(revert->counts[ACTION_SKIP] - revert->erased_count));
    }
    if (revert->erased_count > 0) {
        fprintf(file, "Skipped because the history was erased: %llu.\n",
                (unsigned long long)revert->erased_count);
    }
}

/* Sets *ret to whether the folder has a live key or a recent version whose name is longer than `size_min`. */
static bool folder_has_keys(struct history_call *call, size_t size_min, bool *ret)
{
    enum { VERSIONS_COUNT = 16 };

    history_call_url(call, "/v1/kv/");
    url_parameter(&call->http.url, "keys", "");
    url_number(&call->http.url, "limit", 2);
    if (!history_call_send(call, "GET") && !history_call_is_empty(call)) {
        (void)history_call_refused(call);
        return false;
    }
    *ret = false;
    for (size_t i = 0; i < json_array_size(call->http.json); i++) {
        *ret = *ret || json_string_length(json_array_get(call->http.json, i)) > size_min;
    }
    rk_buf_reset(&call->http.cursor);
    if (!*ret && !history_call_versions(call, NULL, VERSIONS_COUNT)) {
        return false;
    }
    for (size_t i = 0; i < json_array_size(call->http.json); i++) {
        *ret = *ret || json_string_length(
                           json_object_get(json_array_get(call->http.json, i), "Key")) > size_min;
    }
    rk_buf_reset(&call->http.cursor);
    return true;
}

/* A folder may have a key with its own name, such as `app/`. Reverting only that key is not what the user meant. */
static bool names_no_folder(struct history_call *call)
{
    const size_t size = strlen(call->key);
    bool has_keys = false;

    if (call->is_recursive || call->key[size - 1] != '/') {
        return true;
    }
    call->is_recursive = true;
    const bool is_read = folder_has_keys(call, size, &has_keys);
    call->is_recursive = false;
    if (has_keys) {
        fputs("raftkv: kv revert: ", call->http.cli->err);
        output_escaped(call->http.cli->err, rk_bytes_of(call->key));
        fputs(" is a folder; add --recurse\n", call->http.cli->err);
    }
    return is_read && !has_keys;
}

/* An empty plan is a success only if the name exists. Otherwise it is misspelled, or --recurse is missing or wrong. */
static bool empty_plan_is_valid(struct history_call *call)
{
    bool exists = false;

    if (call->is_recursive ? !folder_has_keys(call, 0, &exists)
                           : !history_call_versions(call, NULL, 1)) {
        return false;
    }
    exists = call->is_recursive ? exists : json_array_size(call->http.json) > 0;
    if (!exists) {
        history_call_miss_report(call, "no value and no history");
    }
    return exists;
}

static bool plan_is_valid(const struct revert *revert)
{
    struct precheck check;

    precheck_begin(&check, revert->call.http.cli);
    for (size_t i = 0; i < json_array_size(revert->changes); i++) {
        const json_t *change = json_array_get(revert->changes, i);
        const enum action action = action_of(change);
        struct rk_buf key;
        history_key_take(change, &key);
        if ((action == ACTION_CREATE || action == ACTION_UPDATE) && key.size <= RK_KEY_SIZE_MAX &&
            precheck_wants(&check, rk_buf_bytes(&key))) {
            precheck_old_value(&check, rk_buf_bytes(&key), &revert->progress.to);
        }
        rk_buf_done(&key);
    }
    return precheck_end(&check);
}

static bool apps_check(struct revert *revert)
{
    struct key_plan plan;

    key_plan_init(&plan, revert->call.key, revert->call.is_recursive);
    undo_changes_add(&plan, revert->changes, revert->to_index);
    const bool may_go_on = key_plan_check(&plan, revert->args, &revert->preview);
    key_plan_done(&plan);
    return may_go_on;
}

static bool plan_apply(struct revert *revert)
{
    struct history_call *call = &revert->call;

    if (revert->has_pages) {
        return revert_batches_apply(call, revert->args, &revert->preview, &revert->progress);
    }
    revert_url_begin(revert);
    url_number(&call->http.url, "cas", revert->progress.guard);
    key_plan_confirm(&call->http.url, revert->args, NULL);
    if (history_call_send(call, "PUT")) {
        revert->progress.changed = reply_take_number(call->http.json, "Changed");
        revert->progress.index = reply_take_number(call->http.json, "Index");
        return true;
    }
    const bool is_too_large = classify_is_too_large(&call->http.response);
    if (is_too_large && allows_batches(revert)) {
        return revert_batches_apply(call, revert->args, &revert->preview, &revert->progress);
    }
    (void)history_call_refused(call);
    if (is_too_large && call->is_recursive) {
        fputs("raftkv: pass --batches to revert in several steps, which are not atomic together\n",
              call->http.cli->err);
    }
    return false;
}

static void result_print(const struct revert *revert, bool is_applied)
{
    FILE *out = revert->call.http.cli->out;

    if (revert->args->json) {
        fprintf(out, "{\"To\":%s,\"Changes\":", revert->progress.to.text);
        (void)json_dumpf(revert->changes, out, JSON_COMPACT);
        if (args_has(revert->args, ARGS_DRY_RUN, ARGS_STRICT) || revert->preview.broken_count > 0) {
            preview_print_json(&revert->preview, true);
        }
        fprintf(out, ",\"Applied\":%s,\"Changed\":%llu,\"Index\":%llu}\n",
                is_applied ? "true" : "false", (unsigned long long)revert->progress.changed,
                (unsigned long long)(is_applied ? revert->progress.index : revert->progress.guard));
    } else if (is_applied) {
        fprintf(out, "Reverted %llu %s at index %llu.\n",
                (unsigned long long)revert->progress.changed,
                revert->progress.changed == 1 ? "key" : "keys",
                (unsigned long long)revert->progress.index);
    }
}

/* Returns the index of the newest version, or 0 if there is none that can be undone or the request fails. */
static uint64_t last_change_read(struct history_call *call)
{
    rk_buf_reset(&call->http.cursor);
    if (!history_call_versions(call, NULL, 1)) {
        return 0;
    }
    rk_buf_reset(&call->http.cursor);
    const json_t *version = json_array_get(call->http.json, 0);
    const bool is_recorded =
        *reply_text(version, "Time") != '\0' && !reply_is_true(version, "ValueMissing");
    return is_recorded ? reply_take_number(version, "Index") : 0;
}

/* Undoing only the last batch of a change would leave a state that nobody intended. */
static bool last_change_is_whole(struct revert *revert)
{
    const struct cli *cli = revert->call.http.cli;
    const uint64_t start = batch_series_start(&revert->call, revert->last_change);
    struct undo_command last = {.key = revert->call.key,
                                .is_folder = true,
                                .to_index = revert->to_index,
                                .needs_batches = revert->has_pages,
                                .addr = revert->args->addr};
    struct undo_command all = last;

    if (start == 0 || start > revert->to_index) {
        return start != 0;
    }
    all.to_index = start - 1;
    all.needs_batches = true;
    /* Earlier transactions may have changed no value, such as the one in which a sync adopts hotfixes. */
    const uint32_t count = undo_command_count(cli, &all);
    if (count == revert->progress.planned) {
        return true;
    }
    (void)undo_command_count(cli, &last);
    cli_note(cli, "the last change may be one of several batches, which have the same author and "
                  "message; nothing was written");
    if (count > 0) {
        fputs("raftkv: to undo all of them, run: ", cli->err);
        undo_command_print(&all, cli->err);
    } else {
        cli_note(cli, "cannot plan a revert to index %llu, before the first of them",
                 (unsigned long long)all.to_index);
    }
    fputs("raftkv: to undo only the last one, run: ", cli->err);
    undo_command_print(&last, cli->err);
    return false;
}

/* Without --to, plans a revert to the index before the newest version. */
static bool undo_plan_read(struct revert *revert)
{
    struct history_call *call = &revert->call;
    const uint64_t index = last_change_read(call);

    if (index == 0) {
        if (json_array_size(call->http.json) > 0) {
            cli_note(call->http.cli,
                     "the last write is not in the history, or comes from a restored backup");
        } else if (history_call_is_empty(call)) {
            history_call_miss_report(call, "the history has no change");
        }
        return false;
    }
    revert->last_change = json_incref(json_array_get(call->http.json, 0));
    revert->progress.to = point_of_index(index - 1);
    if (!call->is_recursive && strcmp(reply_text(revert->last_change, "Cause"), "rename") == 0 &&
        !reply_is_true(revert->last_change, "Deleted")) {
        cli_note(call->http.cli, "the key got its name in the last change, so a revert would "
                                 "delete it; use `raftkv kv rename` instead");
        return false;
    }
    if (!plan_read(revert) || (call->is_recursive && !last_change_is_whole(revert))) {
        return false;
    }
    /* The plan would also undo a write that came after the lookup. Its guard rejects only later ones. */
    if (last_change_read(call) != index) {
        cli_note(call->http.cli, "there may be a newer change; nothing was written");
        return false;
    }
    return true;
}

/* Prints the newest version, and what `kv diff --since` prints for the target of the revert. */
static bool last_change_print(const struct revert *revert, FILE *file)
{
    const json_t *version = revert->last_change;
    struct cli cli = *revert->call.http.cli;
    struct args args = *revert->args;

    fprintf(file, "Last recorded change: index %llu, ", (unsigned long long)revert->to_index + 1);
    log_cells_field(file, version, "Cause");
    fputs(" at ", file);
    log_cells_field(file, version, "Time");
    fputs(" by ", file);
    log_cells_attribution(file, version);
    cli.out = file;
    args.json = false;
    args.since = revert->progress.to;
    args.given[ARGS_SINCE] = args.since.text;
    return revert->progress.planned > SHOWN_MAX || cmd_kv_diff(&cli, &args) == CLI_DONE;
}

/* Explains a plan that changes nothing. Returns false if that is a failure. */
static bool idle_plan_explain(struct revert *revert)
{
    const struct cli *cli = revert->call.http.cli;
    const unsigned long long index = revert->to_index;

    if (revert->last_change != NULL) {
        cli_note(cli, "the last change has no key that can be reverted");
    } else if (index > 0 && last_change_read(&revert->call) == index) {
        cli_note(cli,
                 "index %llu is the last change, and --to keeps the write that it names; to undo "
                 "that write, pass --to %llu, or omit --to",
                 index, index - 1);
    } else if (json_array_size(revert->changes) == 0) {
        history_call_miss_report(&revert->call, "the plan has no change");
    }
    return revert->last_change == NULL;
}

static enum cli_exit revert_run(struct revert *revert)
{
    const struct args *args = revert->args;
    const struct cli *cli = revert->call.http.cli;

    if (!names_no_folder(&revert->call) ||
        !(args_has(args, ARGS_TO) ? plan_read(revert) : undo_plan_read(revert)) ||
        (json_array_size(revert->changes) == 0 && !empty_plan_is_valid(&revert->call))) {
        return CLI_REFUSED;
    }
    const bool applies = revert->progress.planned > 0 && !args_has(args, ARGS_DRY_RUN);
    if (!args->json || (applies && !args_has(args, ARGS_YES))) {
        FILE *file = args->json ? cli->err : cli->out;
        if (revert->last_change != NULL && !last_change_print(revert, file)) {
            return CLI_REFUSED;
        }
        plan_print(revert, file);
    }
    if (fflush(cli->out) != 0 || ferror(cli->out) != 0) {
        return cli_fail(cli, CLI_REFUSED, "cannot print the plan; nothing was written");
    }
    /* An atomic revert needs no precheck, because the server rejects it as a whole. */
    if ((revert->progress.planned == 0 && !idle_plan_explain(revert)) ||
        (args_has(args, ARGS_DRY_RUN, ARGS_BATCHES) && !plan_is_valid(revert)) ||
        ((args_has(args, ARGS_DRY_RUN) || !args_has(args, ARGS_NO_STRICT)) &&
         !apps_check(revert))) {
        result_print(revert, false);
        return CLI_REFUSED;
    }
    const bool is_applied =
        applies && confirm_ask(cli, args, "Apply these changes?") && plan_apply(revert);
    result_print(revert, is_applied);
    if (is_applied && revert->progress.changed < revert->progress.planned) {
        return cli_fail(cli, CLI_INCOMPLETE,
                        "skipped %llu of the planned keys, which were written or erased after the "
                        "plan was made",
                        (unsigned long long)(revert->progress.planned - revert->progress.changed));
    }
    return is_applied || !applies ? CLI_DONE : CLI_REFUSED;
}

enum cli_exit cmd_kv_revert(struct cli *cli, const struct args *args)
{
    const char *key = args_operand(args, 0) + strspn(args_operand(args, 0), "/");
    struct args resolved = *args;
    struct revert revert = {.args = &resolved, .progress.to = args->to};

    /* As for `kv copy`, a final slash names a folder. With --to, it has always been refused. */
    if (!args_has(args, ARGS_TO) && *key != '\0' && key[strlen(key) - 1] == '/') {
        resolved.given[ARGS_RECURSE] = "";
    }
    if (!history_call_init(&revert.call, cli, &resolved)) {
        return CLI_USAGE;
    }
    if (revert.call.key[0] == '\0' && !args_has(args, ARGS_ALL, ARGS_DRY_RUN)) {
        cli_note(cli, "the revert changes and deletes keys throughout the store; to confirm that, "
                      "pass --all");
        return call_end(&revert.call.http, CLI_USAGE);
    }
    revert.changes = json_array();
    preview_init(&revert.preview, cli);
    const enum cli_exit result = revert_run(&revert);
    preview_done(&revert.preview);
    json_decref(revert.changes);
    json_decref(revert.last_change);
    call_done(&revert.call.http);
    return result;
}
