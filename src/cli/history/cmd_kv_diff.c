/* raftkv kv diff: compares a key or folder at two points in the history. */

#include "cli/history/cmd_kv_diff.h"

#include <string.h>

#include "base/min.h"
#include "base/net/http_status.h"
#include "base/text/json_write.h"
#include "cli/diff.h"
#include "cli/history/history_call.h"
#include "cli/history/revert_batches.h"
#include "cli/output.h"
#include "cli/reply.h"
#include "cli/secrets.h"

enum { PAGE_SIZE_MAX = 1000 };

/* The keys at one point. */
struct side {
    json_t *entries; /* in key order */
    uint64_t index;
    bool is_current;
};

struct comparison {
    struct history_call call;
    struct side before;
    struct side after;
    json_t *changed_keys; /* an object whose names are the keys with a version after before.index */
    json_t *erased; /* Maps each key or prefix whose history was erased to "key" or "prefix". */
    struct secrets secrets;
    bool as_json;
    uint64_t count; /* differences printed so far */
};

static void erased_take(struct comparison *comparison, const json_t *change)
{
    const char *key = json_string_value(json_object_get(change, "Key"));
    json_t *kind = json_object_get(change, "Erased");
    FILE *err = comparison->call.http.cli->err;

    if (key != NULL && kind != NULL && json_object_get(comparison->erased, key) == NULL) {
        (void)json_object_set(comparison->erased, key, kind);
        fputs("raftkv: kv diff: skipped, because its history was erased: ", err);
        output_escaped(err, rk_bytes_of(key));
        fputc('\n', err);
    }
}

/* The plan of a revert to `point` names the keys whose state at that point was erased. */
static bool erased_read(struct comparison *comparison, const struct point *point)
{
    struct history_call *call = &comparison->call;

    do {
        history_call_url(call, REVERT_PATH);
        url_parameter(&call->http.url, "to", point->text);
        call_continue(&call->http);
        if (!history_call_send(call, "GET")) {
            return false;
        }
        const json_t *changes = json_object_get(call->http.json, "Changes");
        for (size_t i = 0; i < json_array_size(changes); i++) {
            erased_take(comparison, json_array_get(changes, i));
        }
        call_cursor_take(&call->http);
    } while (call->http.cursor.size > 0);
    return true;
}

static bool side_request(struct history_call *call, const struct point *point, bool skips_erased)
{
    history_call_url(call, "/v1/kv/");
    if (point != NULL) {
        url_parameter(&call->http.url, "at", point->text);
    }
    if (skips_erased) {
        url_parameter(&call->http.url, "skip-erased", "");
    }
    return history_call_send(call, "GET") || history_call_is_empty(call);
}

/* Reads the current keys if `point` is NULL. */
static bool side_read(struct comparison *comparison, const struct point *point, struct side *ret)
{
    struct history_call *call = &comparison->call;
    bool is_read = side_request(call, point, false);

    if (!is_read && call->http.response.status == HTTP_STATUS_GONE && call->is_recursive &&
        point != NULL) {
        is_read = erased_read(comparison, point) && side_request(call, point, true);
    }
    if (!is_read) {
        (void)history_call_refused(call);
        return false;
    }
    if (!history_call_is_empty(call) &&
        (!json_is_array(call->http.json) || call->http.response.has_more)) {
        cli_note(call->http.cli, "the response is not a complete list of entries");
        return false;
    }
    *ret = (struct side){.entries = json_incref(call->http.json),
                         .index = call->http.response.at_index,
                         .is_current = point == NULL};
    return true;
}

/* The history omits locks, keys with a TTL and excluded prefixes. Those keys exist now, but are missing from
 * a read of the past, so only the log can tell them from new keys. */
static bool changed_keys_read(struct comparison *comparison)
{
    struct history_call *call = &comparison->call;
    const struct point since = point_of_index(comparison->before.index);

    comparison->changed_keys = json_object();
    do {
        if (!history_call_versions(call, &since, PAGE_SIZE_MAX)) {
            return false;
        }
        for (size_t i = 0; i < json_array_size(call->http.json); i++) {
            const char *key =
                json_string_value(json_object_get(json_array_get(call->http.json, i), "Key"));
            (void)json_object_set_new(comparison->changed_keys, key, json_true());
        }
    } while (call->http.cursor.size > 0);
    return true;
}

static bool last_change_find(struct history_call *call, struct point *ret)
{
    if (!history_call_versions(call, NULL, 1)) {
        return false;
    }
    const json_t *version = json_array_get(call->http.json, 0);
    const uint64_t index = reply_take_number(version, "Index");
    const bool has_time = json_is_string(json_object_get(version, "Time"));
    if (index == 0 && has_time) {
        cli_note(call->http.cli, "the last change comes from a restored backup and cannot be "
                                 "compared; `raftkv kv log --json` prints its versions");
        return false;
    }
    if (!has_time) {
        history_call_miss_report(call, "the history has no change");
        return false;
    }
    *ret = point_of_index(index);
    return true;
}

/* Without `from`, the comparison shows the single change at `to`, which defaults to the last change. */
static bool sides_read(struct comparison *comparison, const struct point *from,
                       const struct point *to)
{
    struct history_call *call = &comparison->call;
    struct point found;

    if (from != NULL) {
        return side_read(comparison, from, &comparison->before) &&
               side_read(comparison, to, &comparison->after);
    }
    if ((to == NULL && !last_change_find(call, &found)) ||
        !side_read(comparison, to != NULL ? to : &found, &comparison->after)) {
        return false;
    }
    found = point_of_index(comparison->after.index > 0 ? comparison->after.index - 1 : 0);
    return side_read(comparison, &found, &comparison->before);
}

static void label_make(const struct side *side, const json_t *entry, struct rk_buf *label)
{
    struct rk_buf key;

    rk_buf_init(label, (4 * RK_KEY_SIZE_MAX) + 64);
    if (entry == NULL) {
        rk_buf_append_text(label, "/dev/null");
        return;
    }
    history_key_take(entry, &key);
    rk_buf_append(label, key.data, key.size);
    rk_buf_done(&key);
    rk_buf_append_text(label, side->is_current ? "\t(current)" : "\t(index ");
    if (!side->is_current) {
        rk_buf_append_u64(label, side->index);
        rk_buf_append_byte(label, ')');
    }
}

static bool member_differs(const json_t *before, const json_t *after, const char *name)
{
    return !json_equal(json_object_get(before, name), json_object_get(after, name));
}

static bool is_hidden(const struct comparison *comparison, const json_t *before,
                      const json_t *after)
{
    return secrets_hide(&comparison->secrets, reply_bytes(before != NULL ? before : after, "Key"));
}

static void unified_print(const struct comparison *comparison, const json_t *before,
                          const json_t *after)
{
    FILE *out = comparison->call.http.cli->out;
    struct rk_buf labels[2];
    struct rk_buf values[2];

    label_make(&comparison->before, before, &labels[0]);
    label_make(&comparison->after, after, &labels[1]);
    history_value_take(before, &values[0]);
    history_value_take(after, &values[1]);
    (is_hidden(comparison, before, after) ? diff_print_masked : diff_print)(
        out, (struct diff_side){rk_buf_bytes(&labels[0]), rk_buf_bytes(&values[0])},
        (struct diff_side){rk_buf_bytes(&labels[1]), rk_buf_bytes(&values[1])});
    if (before != NULL && after != NULL && member_differs(before, after, "Flags")) {
        fputs("The flags differ.\n", out);
    }
    for (size_t i = 0; i < 2; i++) {
        rk_buf_done(&labels[i]);
        rk_buf_done(&values[i]);
    }
}

static void json_value_write(struct rk_json *json, const char *name, const json_t *entry,
                             bool is_masked)
{
    const char *base64 =
        is_masked ? SECRETS_MASK : json_string_value(json_object_get(entry, "Value"));

    rk_json_name(json, name);
    if (entry == NULL) {
        rk_json_null(json);
    } else {
        rk_json_text(json, base64 != NULL ? base64 : "");
    }
}

static void json_print(const struct comparison *comparison, const json_t *before,
                       const json_t *after)
{
    const char *action = after == NULL ? "delete" : "update";
    const bool is_masked = is_hidden(comparison, before, after);
    struct rk_json json;
    struct rk_buf text;
    struct rk_buf key;

    rk_buf_init(&text, CLIENT_BODY_SIZE_MAX);
    history_key_take(before != NULL ? before : after, &key);
    rk_json_init(&json, &text, false);
    rk_json_object_begin(&json);
    rk_json_member_bytes(&json, "Key", "KeyBytes", rk_buf_bytes(&key));
    rk_json_member_text(&json, "Action", before == NULL ? "create" : action);
    json_value_write(&json, "Before", before, is_masked);
    json_value_write(&json, "After", after, is_masked);
    if (is_masked) {
        rk_json_member_bool(&json, "Secret", true);
    }
    rk_json_object_end(&json);
    fputc(comparison->count == 0 ? '[' : ',', comparison->call.http.cli->out);
    output_bytes(comparison->call.http.cli->out, rk_buf_bytes(&text));
    rk_buf_done(&key);
    rk_buf_done(&text);
}

static bool is_erased(const struct comparison *comparison, const char *key)
{
    const char *name = NULL;
    const json_t *kind = NULL;

    if (key == NULL || json_object_get(comparison->erased, key) != NULL) {
        return key != NULL;
    }
    json_object_foreach(comparison->erased, name, kind)
    {
        if (json_is_string(kind) && strcmp(json_string_value(kind), "prefix") == 0 &&
            strncmp(key, name, strlen(name)) == 0) {
            return true;
        }
    }
    return false;
}

/* One of the entries may be NULL. */
static void pair_compare(struct comparison *comparison, const json_t *before, const json_t *after)
{
    const char *key = json_string_value(json_object_get(after, "Key"));
    const bool is_unrecorded = before == NULL && comparison->changed_keys != NULL &&
                               json_object_get(comparison->changed_keys, key) == NULL;
    /* A key whose history was erased may have existed even though a historical read omits it. */
    const bool is_unknown =
        (before == NULL && is_erased(comparison, key)) ||
        (after == NULL && !comparison->after.is_current &&
         is_erased(comparison, json_string_value(json_object_get(before, "Key"))));

    if (!is_unrecorded && !is_unknown &&
        (member_differs(before, after, "Value") || member_differs(before, after, "Flags"))) {
        (comparison->as_json ? json_print : unified_print)(comparison, before, after);
        comparison->count++;
    }
}

/* NULL, the end of a side, sorts last. */
static int entries_order(const json_t *left, const json_t *right)
{
    struct rk_buf keys[2];

    if (left == NULL || right == NULL) {
        return left == NULL ? 1 : -1;
    }
    history_key_take(left, &keys[0]);
    history_key_take(right, &keys[1]);
    const size_t shared = rk_min_u64(keys[0].size, keys[1].size);
    int order = shared > 0 ? memcmp(keys[0].data, keys[1].data, shared) : 0;
    if (order == 0) {
        order = (int)keys[0].size - (int)keys[1].size;
    }
    rk_buf_done(&keys[0]);
    rk_buf_done(&keys[1]);
    return order;
}

static void sides_compare(struct comparison *comparison)
{
    const json_t *before = comparison->before.entries;
    const json_t *after = comparison->after.entries;

    for (size_t i = 0, j = 0; i < json_array_size(before) || j < json_array_size(after);) {
        const int order = entries_order(json_array_get(before, i), json_array_get(after, j));
        const json_t *left = order <= 0 ? json_array_get(before, i++) : NULL;
        const json_t *right = order >= 0 ? json_array_get(after, j++) : NULL;
        pair_compare(comparison, left, right);
    }
    if (before == NULL && after == NULL) {
        history_call_miss_report(&comparison->call, "at both points, there is no value");
    }
    if (comparison->as_json) {
        fputs(comparison->count == 0 ? "[]\n" : "]\n", comparison->call.http.cli->out);
    }
}

enum cli_exit cmd_kv_diff(struct cli *cli, const struct args *args)
{
    struct comparison comparison = {.as_json = args->json};
    struct history_call *call = &comparison.call;
    struct point from = args->since;

    if (args->from != NULL && !point_parse(args->from, &from)) {
        return cli_fail(cli, CLI_USAGE, "--from must be " POINT_FORMS);
    }
    if (args_has(args, ARGS_TO) && !args_has(args, ARGS_FROM, ARGS_SINCE) &&
        strchr(args->to.text, 'T') != NULL) {
        return cli_fail(cli, CLI_USAGE, "--to with a time or an age requires --from");
    }
    if (!history_call_init(call, cli, args)) {
        return CLI_USAGE;
    }
    comparison.erased = json_object();
    const bool is_read =
        sides_read(&comparison, args_has(args, ARGS_FROM, ARGS_SINCE) ? &from : NULL,
                   args_has(args, ARGS_TO) ? &args->to : NULL);
    if (is_read) {
        cli_omission_tell(cli, call->http.what, &call->http.response);
    }
    const bool is_complete = is_read && (!call->is_recursive || changed_keys_read(&comparison));
    if (is_complete) {
        comparison.secrets = secrets_fetch(cli, args, NULL);
        sides_compare(&comparison);
        secrets_done(&comparison.secrets);
    }
    json_decref(comparison.before.entries);
    json_decref(comparison.after.entries);
    json_decref(comparison.changed_keys);
    json_decref(comparison.erased);
    call_done(&call->http);
    return is_complete ? CLI_DONE : CLI_REFUSED;
}
