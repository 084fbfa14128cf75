/* raftkv kv diff: compares a key or folder at two points in the history. */

#include "cli/history/cmd_kv_diff.h"

#include <stdlib.h>
#include <string.h>

#include "base/equal.h"
#include "base/min.h"
#include "base/net/http_status.h"
#include "base/text/json_write.h"
#include "base/text/slice.h"
#include "cli/diff.h"
#include "cli/history/history_call.h"
#include "cli/history/revert_batches.h"
#include "cli/key_record.h"
#include "cli/output.h"
#include "cli/reply.h"
#include "cli/secrets.h"

enum {
    PAGE_SIZE_MAX = 1000,
    FEW_KEYS_MAX = 32, /* each takes two requests */
};

static const char incomplete[] = "the response is not a complete list of entries";

/* The keys at one point. */
struct side {
    struct rk_buf entries; /* a JSON array in key order; empty if there are no keys */
    uint64_t index;
    bool is_current;
    bool has_more; /* `entries` is only the first page */
};

struct comparison {
    struct history_call call;
    struct side before;
    struct side after;
    json_t *changed_keys; /* an object whose names are the keys with a version after before.index */
    uint64_t newest_index; /* of those versions */
    json_t *erased; /* Maps each key or prefix whose history was erased to "key" or "prefix". */
    struct secrets secrets;
    bool as_json;
    uint64_t count; /* differences printed so far */
};

/* Jansson rejects NULL, which an empty buffer has. */
static const char *name_of(struct rk_bytes key)
{
    return key.size > 0 ? (const char *)key.data : "";
}

static bool has_name(const json_t *object, struct rk_bytes key)
{
    return json_object_getn(object, name_of(key), key.size) != NULL;
}

static void erased_take(struct comparison *comparison, const json_t *change)
{
    json_t *kind = json_object_get(change, "Erased");
    FILE *err = comparison->call.http.cli->err;
    struct rk_buf key;

    history_key_take(change, &key);
    if (kind != NULL && !has_name(comparison->erased, rk_buf_bytes(&key))) {
        (void)json_object_setn_nocheck(comparison->erased, name_of(rk_buf_bytes(&key)), key.size,
                                       kind);
        fputs("raftkv: kv diff: skipped, because its history was erased: ", err);
        output_escaped(err, reply_bytes(change, "Key"));
        fputc('\n', err);
    }
    rk_buf_done(&key);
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

static bool side_request(struct history_call *call, const struct point *point, uint64_t limit,
                         bool skips_erased)
{
    history_call_url(call, "/v1/kv/");
    if (point != NULL) {
        url_parameter(&call->http.url, "at", point->text);
    }
    if (limit > 0) {
        url_number(&call->http.url, "limit", limit);
    }
    if (skips_erased) {
        url_parameter(&call->http.url, "skip-erased", "");
    }
    const bool is_read = history_call_send_raw(call, "GET") || history_call_is_empty(call);
    rk_buf_reset(&call->http.cursor);
    return is_read;
}

/* Reads the current keys if `point` is NULL, and all keys if `limit` is 0. */
static bool side_read(struct comparison *comparison, const struct point *point, uint64_t limit,
                      struct side *ret)
{
    struct history_call *call = &comparison->call;
    const struct client_response *response = &call->http.response;
    bool is_read = side_request(call, point, limit, false);

    if (!is_read && response->status == HTTP_STATUS_GONE && call->is_recursive && point != NULL) {
        /* Only a token that can read the whole folder learns the erased keys. Without them, an erased key would look new,
         * so any other token gets the first refusal again. */
        const bool knows_erased = erased_read(comparison, point);
        is_read = (knows_erased || response->status == HTTP_STATUS_FORBIDDEN) &&
                  side_request(call, point, limit, knows_erased);
    }
    if (!is_read) {
        (void)history_call_refused(call);
        return false;
    }
    rk_buf_done(&ret->entries);
    *ret = (struct side){.index = point != NULL ? response->at_index : response->index,
                         .is_current = point == NULL,
                         .has_more = response->has_more};
    rk_buf_init(&ret->entries, response->body.size_max);
    if (history_call_is_empty(call)) {
        return true;
    }
    rk_buf_append(&ret->entries, response->body.data, response->body.size);
    if (response->body.size == 0 || (response->has_more && limit == 0)) {
        cli_note(call->http.cli, "%s", incomplete);
        return false;
    }
    return true;
}

/* The history omits locks, keys with a TTL and excluded prefixes. Those keys exist now, but are missing from
 * a read of the past, so only the log can tell them from new keys. Stops early after more than `count_max` keys. */
static bool changed_keys_read(struct comparison *comparison, size_t count_max)
{
    struct history_call *call = &comparison->call;
    const struct point since = point_of_index(comparison->before.index);

    json_decref(comparison->changed_keys);
    comparison->changed_keys = json_object();
    do {
        if (!history_call_versions(call, &since, PAGE_SIZE_MAX)) {
            return false;
        }
        for (size_t i = 0; i < json_array_size(call->http.json); i++) {
            const json_t *version = json_array_get(call->http.json, i);
            struct rk_buf key;
            history_key_take(version, &key);
            (void)json_object_setn_new_nocheck(comparison->changed_keys,
                                               name_of(rk_buf_bytes(&key)), key.size, json_true());
            rk_buf_done(&key);
            comparison->newest_index =
                rk_max_u64(comparison->newest_index, reply_take_number(version, "Index"));
        }
    } while (call->http.cursor.size > 0 && json_object_size(comparison->changed_keys) <= count_max);
    rk_buf_reset(&call->http.cursor);
    return true;
}

static int name_compare(const void *left, const void *right)
{
    return strcmp(*(const char *const *)left, *(const char *const *)right);
}

/* Replaces the entries of `side` with those of `keys`, which end with NULL. Reports no failure. */
static bool side_pick(struct history_call *call, const char *const *keys, struct side *side)
{
    rk_buf_reset(&side->entries);
    rk_buf_append_byte(&side->entries, '[');
    for (; *keys != NULL; keys++) {
        call_next(&call->http, "GET", "/v1/kv/", *keys);
        url_number(&call->http.url, "at", side->index);
        const bool exists = call_send(&call->http);
        const struct rk_bytes text = text_trim(rk_buf_bytes(&call->http.response.body));
        /* A URL cannot name a key that begins with a slash. */
        if (**keys == '/' || !(exists ? text.size > strlen("[]") : history_call_is_empty(call))) {
            return false;
        }
        if (exists) {
            rk_buf_append_text(&side->entries, side->entries.size > 1 ? "," : "");
            rk_buf_append(&side->entries, text.data + 1, text.size - strlen("[]"));
        }
    }
    rk_buf_append_byte(&side->entries, ']');
    return !side->entries.overflowed;
}

/* Only a key with a version after the earlier point can differ, so the others need not be read. Returns false, and reports
 * nothing, if there are many such keys or anything is in doubt. */
static bool few_keys_read(struct comparison *comparison)
{
    struct side *after = &comparison->after;
    const struct point since = point_of_index(comparison->before.index);
    const char *keys[FEW_KEYS_MAX + 1] = {0};
    size_t count = 0;

    if (after->is_current) {
        after->index = rk_max_u64(rk_max_u64(after->index, comparison->newest_index),
                                  comparison->before.index);
    }
    if (json_object_size(comparison->changed_keys) > FEW_KEYS_MAX ||
        json_object_size(comparison->erased) > 0 || after->index < comparison->before.index) {
        return false;
    }
    for (void *at = json_object_iter(comparison->changed_keys); at != NULL;
         at = json_object_iter_next(comparison->changed_keys, at)) {
        keys[count++] = json_object_iter_key(at);
    }
    qsort(keys, count, sizeof(*keys), name_compare);
    /* The log does not tell whether versions are missing. A read of the folder does, if it comes afterwards. */
    return side_pick(&comparison->call, keys, &comparison->before) &&
           side_pick(&comparison->call, keys, after) &&
           side_request(&comparison->call, &since, 1, false);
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
                       const struct point *to, uint64_t limit)
{
    struct history_call *call = &comparison->call;
    struct point found;

    if (from != NULL) {
        return side_read(comparison, from, limit, &comparison->before) &&
               side_read(comparison, to, limit, &comparison->after);
    }
    if ((to == NULL && !last_change_find(call, &found)) ||
        !side_read(comparison, to != NULL ? to : &found, limit, &comparison->after)) {
        return false;
    }
    found = point_of_index(comparison->after.index > 0 ? comparison->after.index - 1 : 0);
    return side_read(comparison, &found, limit, &comparison->before);
}

/* Reads all that may differ. The first pages are the whole of a small folder. */
static bool comparison_read(struct comparison *comparison, const struct point *from,
                            const struct point *to)
{
    struct history_call *call = &comparison->call;
    bool is_read = sides_read(comparison, from, to, call->is_recursive ? PAGE_SIZE_MAX : 0);
    bool has_few = false;

    if (is_read && (comparison->before.has_more || comparison->after.has_more)) {
        is_read = changed_keys_read(comparison, FEW_KEYS_MAX);
        has_few = is_read && few_keys_read(comparison);
        is_read = has_few || (is_read && sides_read(comparison, from, to, 0));
    }
    if (is_read) {
        cli_omission_tell(call->http.cli, call->http.what, &call->http.response);
    }
    return is_read && (!call->is_recursive || has_few || changed_keys_read(comparison, SIZE_MAX));
}

static void label_make(const struct side *side, const struct key_record *entry,
                       struct rk_buf *label)
{
    rk_buf_init(label, (4 * RK_KEY_SIZE_MAX) + 64);
    if (entry == NULL) {
        rk_buf_append_text(label, "/dev/null");
        return;
    }
    rk_buf_append(label, entry->key.data, entry->key.size);
    rk_buf_append_text(label, side->is_current ? "\t(current)" : "\t(index ");
    if (!side->is_current) {
        rk_buf_append_u64(label, side->index);
        rk_buf_append_byte(label, ')');
    }
}

/* A key at the two points. One of the entries may be NULL. */
struct pair {
    struct rk_bytes key;
    const struct key_record *before;
    const struct key_record *after;
};

static struct rk_bytes value_of(const struct key_record *entry)
{
    return entry != NULL ? entry->value : (struct rk_bytes){.size = 0};
}

static void unified_print(const struct comparison *comparison, struct pair pair)
{
    FILE *out = comparison->call.http.cli->out;
    struct rk_buf labels[2];

    label_make(&comparison->before, pair.before, &labels[0]);
    label_make(&comparison->after, pair.after, &labels[1]);
    (secrets_hide(&comparison->secrets, pair.key) ? diff_print_masked : diff_print)(
        out, (struct diff_side){rk_buf_bytes(&labels[0]), value_of(pair.before)},
        (struct diff_side){rk_buf_bytes(&labels[1]), value_of(pair.after)});
    if (pair.before != NULL && pair.after != NULL && pair.before->flags != pair.after->flags) {
        fputs("The flags differ.\n", out);
    }
    rk_buf_done(&labels[0]);
    rk_buf_done(&labels[1]);
}

static void json_value_write(struct rk_json *json, const char *name, const struct key_record *entry,
                             bool is_masked)
{
    rk_json_name(json, name);
    if (entry == NULL) {
        rk_json_null(json);
    } else if (is_masked || entry->value.size == 0) {
        rk_json_text(json, is_masked ? SECRETS_MASK : "");
    } else {
        rk_json_base64(json, entry->value);
    }
}

static void json_print(const struct comparison *comparison, struct pair pair)
{
    const char *action = pair.after == NULL ? "delete" : "update";
    const bool is_masked = secrets_hide(&comparison->secrets, pair.key);
    struct rk_json json;
    struct rk_buf text;

    rk_buf_init(&text, CLIENT_BODY_SIZE_MAX);
    rk_json_init(&json, &text, false);
    rk_json_object_begin(&json);
    rk_json_member_bytes(&json, "Key", "KeyBytes", pair.key);
    rk_json_member_text(&json, "Action", pair.before == NULL ? "create" : action);
    json_value_write(&json, "Before", pair.before, is_masked);
    json_value_write(&json, "After", pair.after, is_masked);
    if (is_masked) {
        rk_json_member_bool(&json, "Secret", true);
    }
    rk_json_object_end(&json);
    fputc(comparison->count == 0 ? '[' : ',', comparison->call.http.cli->out);
    output_bytes(comparison->call.http.cli->out, rk_buf_bytes(&text));
    rk_buf_done(&text);
}

static bool is_erased(const struct comparison *comparison, struct rk_bytes key)
{
    const char *name = NULL;
    const json_t *kind = NULL;

    if (has_name(comparison->erased, key)) {
        return true;
    }
    json_object_foreach(comparison->erased, name, kind)
    {
        if (json_is_string(kind) && strcmp(json_string_value(kind), "prefix") == 0 &&
            rk_bytes_has_prefix(key, rk_bytes_of(name))) {
            return true;
        }
    }
    return false;
}

static bool pair_differs(const struct comparison *comparison, struct pair pair)
{
    /* A key whose history was erased may have existed even though a historical read omits it. */
    if (pair.before == NULL) {
        return (comparison->changed_keys == NULL || has_name(comparison->changed_keys, pair.key)) &&
               !is_erased(comparison, pair.key);
    }
    if (pair.after == NULL) {
        return comparison->after.is_current || !is_erased(comparison, pair.key);
    }
    return pair.before->flags != pair.after->flags ||
           !rk_bytes_equal(pair.before->value, pair.after->value);
}

static bool side_open(const struct side *side, struct key_list *list, struct key_record *ret)
{
    key_list_init(list, side->entries.size > 0 ? rk_buf_bytes(&side->entries) : rk_bytes_of("[]"));
    return key_list_next(list, ret);
}

static bool sides_compare(struct comparison *comparison)
{
    struct key_list lists[2];
    struct key_record before = {0};
    struct key_record after = {0};
    bool has_before = side_open(&comparison->before, &lists[0], &before);
    bool has_after = side_open(&comparison->after, &lists[1], &after);

    while ((has_before || has_after) && !lists[0].is_invalid && !lists[1].is_invalid) {
        const int order = has_before && has_after ? rk_bytes_compare(before.key, after.key)
                                                  : has_after - has_before;
        const struct pair pair = {.key = order <= 0 ? before.key : after.key,
                                  .before = order <= 0 ? &before : NULL,
                                  .after = order >= 0 ? &after : NULL};
        if (pair_differs(comparison, pair)) {
            (comparison->as_json ? json_print : unified_print)(comparison, pair);
            comparison->count++;
        }
        has_before = order <= 0 ? key_list_next(&lists[0], &before) : has_before;
        has_after = order >= 0 ? key_list_next(&lists[1], &after) : has_after;
    }
    key_list_done(&lists[0]);
    key_list_done(&lists[1]);
    if (lists[0].is_invalid || lists[1].is_invalid) {
        cli_note(comparison->call.http.cli, "%s", incomplete);
        return false;
    }
    if (comparison->before.entries.size == 0 && comparison->after.entries.size == 0) {
        history_call_miss_report(&comparison->call, "at both points, there is no value");
    }
    if (comparison->as_json) {
        fputs(comparison->count == 0 ? "[]\n" : "]\n", comparison->call.http.cli->out);
    }
    return true;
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
    bool is_complete =
        comparison_read(&comparison, args_has(args, ARGS_FROM, ARGS_SINCE) ? &from : NULL,
                        args_has(args, ARGS_TO) ? &args->to : NULL);
    if (is_complete) {
        comparison.secrets = secrets_fetch(cli, args, NULL);
        is_complete = sides_compare(&comparison);
        secrets_done(&comparison.secrets);
    }
    rk_buf_done(&comparison.before.entries);
    rk_buf_done(&comparison.after.entries);
    json_decref(comparison.changed_keys);
    json_decref(comparison.erased);
    call_done(&call->http);
    return is_complete ? CLI_DONE : CLI_REFUSED;
}
