/* raftkv kv revert: shows the plan of a rollback, asks for confirmation, and applies it. */
#include <string.h>

#include "base/min.h"
#include "cli/confirm.h"
#include "cli/history/history_call.h"
#include "cli/output.h"
#include "cli/reply.h"
#include "cli/schema/precheck.h"

enum {
    STATUS_OK = 200,
    STATUS_TOO_LARGE = 413,
    BATCH_SIZE = 10000,
    SHOWN_MAX = 100, /* changes listed before the question */
};

enum action { ACTION_CREATE, ACTION_UPDATE, ACTION_DELETE, ACTION_SKIP, ACTIONS_COUNT };
static const char *const action_names[ACTIONS_COUNT] = {"create", "update", "delete", "skip"};

struct revert {
    struct history_call call;
    const struct args *args;
    struct point to; /* resolved to an index by the first response */
    uint64_t guard;
    uint64_t batch_size; /* changes per request, with --batches */
    json_t *changes;
    uint64_t counts[ACTIONS_COUNT];
    uint64_t changed; /* keys written so far */
    uint64_t index;   /* of the last write */
};

/* Returns whether the status is 200, and reports nothing. */
static bool request_send(struct revert *revert, bool is_write)
{
    struct history_call *call = &revert->call;

    history_call_url(call, "/v1/history/revert/");
    history_call_parameter(call, "to", revert->to.text);
    if (is_write) {
        history_call_number(call, "cas", revert->guard);
    }
    if (args_has(revert->args, ARGS_BATCHES) && args_has(revert->args, ARGS_RECURSE)) {
        history_call_number(call, "limit", revert->batch_size);
        history_call_continue(call);
    }
    if (!history_call_send(call, is_write ? "PUT" : "GET")) {
        return false;
    }
    const char *cursor = json_string_value(json_object_get(call->body, "ContinueAfter"));
    rk_buf_append_text(&call->cursor, cursor != NULL ? cursor : "");
    return true;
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
    const json_t *changes = json_object_get(revert->call.body, "Changes");

    for (size_t i = 0; i < json_array_size(changes); i++) {
        const enum action action = action_of(json_array_get(changes, i));
        if (action == ACTIONS_COUNT) {
            return false;
        }
        revert->counts[action]++;
        (void)json_array_append(revert->changes, json_array_get(changes, i));
    }
    return json_is_array(changes) && json_is_number(json_object_get(revert->call.body, "To"));
}

/* The guard of the first page covers all batches, so no batch can overwrite a write that the plan did not show. */
static bool plan_read(struct revert *revert)
{
    struct history_call *call = &revert->call;

    for (bool is_first = true; is_first || call->cursor.size > 0; is_first = false) {
        if (!request_send(revert, false)) {
            (void)history_call_refused(call);
            return false;
        }
        if (!page_take(revert)) {
            fputs("raftkv: kv revert: the response is not a plan\n", call->cli->err);
            return false;
        }
        if (call->cursor.size > 0 && !args_has(revert->args, ARGS_BATCHES)) {
            fputs(
                "raftkv: kv revert: too large for one atomic revert, which can examine 65,536 "
                "keys, change 16,384 and write 32 MiB; pass --batches to revert in several steps\n",
                call->cli->err);
            return false;
        }
        if (is_first) {
            revert->to = point_of_index(reply_take_number(call->body, "To"));
            revert->guard = reply_take_number(call->body, "Index");
        }
    }
    return true;
}

static void plan_print(const struct revert *revert, FILE *file)
{
    const size_t count = json_array_size(revert->changes);
    const size_t shown =
        count > SHOWN_MAX && !args_has(revert->args, ARGS_DRY_RUN) ? SHOWN_MAX : count;

    for (size_t i = 0; i < shown; i++) {
        const json_t *change = json_array_get(revert->changes, i);
        struct rk_buf key;
        history_key_take(change, &key);
        fprintf(file, "%-6s ", action_names[action_of(change)]);
        output_escaped(file, rk_buf_bytes(&key));
        fputc('\n', file);
        rk_buf_done(&key);
    }
    if (shown < count) {
        fprintf(file, "... and %zu more (--dry-run lists all)\n", count - shown);
    }
    fprintf(file, "Revert to index %s: %llu to create, %llu to update, %llu to delete.\n",
            revert->to.text, (unsigned long long)revert->counts[ACTION_CREATE],
            (unsigned long long)revert->counts[ACTION_UPDATE],
            (unsigned long long)revert->counts[ACTION_DELETE]);
    if (revert->counts[ACTION_SKIP] > 0) {
        fprintf(file, "Skipped because of a lock or a TTL: %llu.\n",
                (unsigned long long)revert->counts[ACTION_SKIP]);
    }
}

static bool plan_is_valid(const struct revert *revert)
{
    struct precheck check;

    precheck_begin(&check, revert->call.cli, revert->call.what);
    for (size_t i = 0; i < json_array_size(revert->changes); i++) {
        const json_t *change = json_array_get(revert->changes, i);
        const enum action action = action_of(change);
        struct rk_buf key;
        history_key_take(change, &key);
        if ((action == ACTION_CREATE || action == ACTION_UPDATE) && key.size <= RK_KEY_SIZE_MAX &&
            precheck_wants(&check, rk_buf_bytes(&key))) {
            precheck_old_value(&check, rk_buf_bytes(&key), &revert->to);
        }
        rk_buf_done(&key);
    }
    return precheck_end(&check);
}

/* Halves the batch size after a 413, which means that validating the batch takes too much work. Returns false if a
 * smaller batch is not allowed or cannot help. */
static bool batch_shrink(struct revert *revert)
{
    const uint64_t planned = json_array_size(revert->changes) - revert->counts[ACTION_SKIP];
    const uint64_t remaining = planned > revert->changed ? planned - revert->changed : 0;
    const uint64_t size = rk_min_u64(revert->batch_size, remaining);

    if (revert->call.response.status != STATUS_TOO_LARGE || !args_has(revert->args, ARGS_BATCHES) ||
        size < 2) {
        return false;
    }
    revert->batch_size = size / 2;
    return true;
}

/* A request clears the cursor, so a copy is needed to repeat a rejected batch. */
static bool batch_apply(struct revert *revert)
{
    struct rk_buf *cursor = &revert->call.cursor;
    struct rk_buf start;

    rk_buf_init(&start, CLIENT_URL_SIZE_MAX);
    rk_buf_append(&start, cursor->data, cursor->size);
    bool is_applied = request_send(revert, true);
    while (!is_applied && batch_shrink(revert)) {
        rk_buf_append(cursor, start.data, start.size);
        is_applied = request_send(revert, true);
    }
    rk_buf_done(&start);
    return is_applied;
}

static void failure_report(const struct revert *revert)
{
    const struct history_call *call = &revert->call;

    (void)history_call_refused(call);
    if (call->response.status == STATUS_TOO_LARGE && !args_has(revert->args, ARGS_BATCHES)) {
        fputs("raftkv: pass --batches to revert in several steps, which are not atomic together\n",
              call->cli->err);
    }
    if (revert->changed > 0) {
        fprintf(call->cli->err,
                "raftkv: kv revert: the revert is incomplete: earlier batches changed %llu "
                "%s; run the command again with --to %s to plan the rest\n",
                (unsigned long long)revert->changed, revert->changed == 1 ? "key" : "keys",
                revert->to.text);
    }
}

static bool plan_apply(struct revert *revert)
{
    struct history_call *call = &revert->call;

    do {
        if (!batch_apply(revert)) {
            failure_report(revert);
            return false;
        }
        revert->changed += reply_take_number(call->body, "Changed");
        revert->index = reply_take_number(call->body, "Index");
    } while (call->cursor.size > 0);
    return true;
}

static void result_print(const struct revert *revert, bool is_applied)
{
    FILE *out = revert->call.cli->out;

    if (revert->args->json) {
        fprintf(out, "{\"To\":%s,\"Changes\":", revert->to.text);
        (void)json_dumpf(revert->changes, out, JSON_COMPACT);
        fprintf(out, ",\"Applied\":%s,\"Changed\":%llu,\"Index\":%llu}\n",
                is_applied ? "true" : "false", (unsigned long long)revert->changed,
                (unsigned long long)(is_applied ? revert->index : revert->guard));
    } else if (is_applied) {
        fprintf(out, "Reverted %llu %s at index %llu.\n", (unsigned long long)revert->changed,
                revert->changed == 1 ? "key" : "keys", (unsigned long long)revert->index);
    }
}

static enum cli_exit revert_run(struct revert *revert)
{
    const struct args *args = revert->args;
    const struct cli *cli = revert->call.cli;

    if (!plan_read(revert)) {
        return CLI_REFUSED;
    }
    const bool applies = json_array_size(revert->changes) > revert->counts[ACTION_SKIP] &&
                         !args_has(args, ARGS_DRY_RUN);
    if (!args->json) {
        plan_print(revert, cli->out);
    } else if (applies && !args_has(args, ARGS_YES)) {
        plan_print(revert, cli->err);
    }
    if (fflush(cli->out) != 0 || ferror(cli->out) != 0) {
        fputs("raftkv: kv revert: cannot print the plan; nothing was written\n", cli->err);
        return CLI_REFUSED;
    }
    if (json_array_size(revert->changes) == 0) {
        history_call_miss_report(&revert->call, "the plan has no change");
    }
    /* An atomic revert needs no precheck, because the server rejects it as a whole. */
    if (args_has(args, ARGS_DRY_RUN, ARGS_BATCHES) && !plan_is_valid(revert)) {
        result_print(revert, false);
        return CLI_REFUSED;
    }
    const bool is_applied = applies &&
                            confirm_ask(cli, args, "kv revert", "Apply these changes?") &&
                            plan_apply(revert);
    result_print(revert, is_applied);
    return is_applied || !applies ? CLI_DONE : CLI_REFUSED;
}

enum cli_exit cmd_kv_revert(struct cli *cli, const struct args *args)
{
    struct revert revert = {.args = args, .to = args->to, .batch_size = BATCH_SIZE};

    if (!args_has(args, ARGS_TO)) {
        return cli_usage(cli, args);
    }
    if (!history_call_init(&revert.call, cli, args, "kv revert")) {
        return CLI_USAGE;
    }
    revert.changes = json_array();
    const enum cli_exit result = revert_run(&revert);
    json_decref(revert.changes);
    history_call_done(&revert.call);
    return result;
}
