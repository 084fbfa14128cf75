/* raftkv log: prints the events of the cluster log. */
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/min.h"
#include "base/net/http_status.h"
#include "cli/call.h"
#include "cli/history/log_cells.h"
#include "cli/output.h"

enum { PAGE_SIZE_MAX = 1000, FOLLOW_PAUSE_MS = 500, FOLLOW_COUNT_MAX = 100000 };

static const char titles[] = "TIME\tAUTHOR\tACTION\tNAME\tDETAIL\tMESSAGE\n";

/* Reads the next page into call->json, and reports nothing. `since` may be NULL. */
static bool page_read(struct call *call, const struct args *args, const char *since, uint64_t limit)
{
    call_next(call, "GET", "/v1/log", NULL);
    url_number(&call->url, "limit", rk_min_u64(limit, PAGE_SIZE_MAX));
    url_parameter(&call->url, "since", since);
    url_parameter(&call->url, "until", args_has(args, ARGS_UNTIL) ? args->until.text : NULL);
    url_parameter(&call->url, "kind", args->kind);
    url_parameter(&call->url, "author", args->author);
    url_parameter(&call->url, "name", args->name);
    if (args_has(args, ARGS_STALE)) {
        url_query(&call->url, "stale");
    }
    call_continue(call);
    if (!call_send(call)) {
        return false;
    }
    return json_is_array(json_object_get(call_json(call), "Events"));
}

static enum cli_exit read_failed(const struct call *call)
{
    return call->response.status == HTTP_STATUS_OK
               ? cli_fail(call->cli, CLI_REFUSED, "the response is not a list of events")
               : call_refused(call);
}

static void row_print(FILE *file, const json_t *event)
{
    const struct rk_bytes name = reply_bytes(event, "Name");

    log_cells_field(file, event, "Time");
    fputc('\t', file);
    log_cells_author(file, event);
    fputc('\t', file);
    log_cells_field(file, event, "Action");
    fputc('\t', file);
    log_cells_text(file, name.size > 0 || reply_is_true(event, "Prefix") ? name : rk_bytes_of("-"));
    const bool is_folder = name.size > 0 && name.data[name.size - 1] == '/';
    fputs(reply_is_true(event, "Prefix") && !is_folder ? "*\t" : "\t", file);
    log_cells_field(file, event, "Detail");
    fputc('\t', file);
    log_cells_field(file, event, "Message");
    fputc('\n', file);
}

static void table_print(const struct cli *cli, const json_t *events, bool has_titles)
{
    char *text = NULL;
    size_t size = 0;
    FILE *table = open_memstream(&text, &size);

    RK_ASSERT(table != NULL);
    fputs(has_titles ? titles : "", table);
    for (size_t i = 0; i < json_array_size(events); i++) {
        row_print(table, json_array_get(events, i));
    }
    (void)fclose(table);
    output_tabbed(cli->out, (struct rk_bytes){(const uint8_t *)text, (uint32_t)size});
    free(text);
}

/* Removes the kinds that are complete since `time` from `complete`, and appends their names.
 * Returns true if they are so many that the time can only be the beginning of the journal. */
static bool kinds_take(json_t *complete, const json_t *time, struct rk_buf *kinds)
{
    enum { NAMED_MAX = 8 };
    const char *kind = NULL;
    json_t *other = NULL;
    void *next = NULL;
    size_t count = 0;

    json_object_foreach_safe(complete, next, kind, other)
    {
        if (json_equal(time, other)) {
            rk_buf_append_text(kinds, count++ > 0 ? ", " : "");
            output_append_safe(kinds, rk_bytes_of(kind));
            (void)json_object_del(complete, kind);
        }
    }
    if (count > NAMED_MAX) {
        rk_buf_reset(kinds);
        rk_buf_append_text(kinds, "most kinds of");
    }
    return count > NAMED_MAX;
}

/* Names the kinds that lack events after `shown_from`, with one line for each time. Times of the API sort like their text. */
static void gaps_note(const struct cli *cli, json_t *complete, const char *shown_from)
{
    static const char ever[] = "1970";
    struct rk_buf kinds;

    (void)fflush(cli->out);
    rk_buf_init(&kinds, CLIENT_BODY_SIZE_MAX);
    while (json_object_size(complete) > 0) {
        const char *first = json_object_iter_key(json_object_iter(complete));
        const bool is_of_keys = strcmp(first, "key") == 0;
        json_t *time = json_incref(json_object_get(complete, first));
        const char *since = json_string_value(time);
        bool is_beginning = false;
        rk_buf_reset(&kinds);
        if (is_of_keys) {
            rk_buf_append_text(&kinds, "key");
            (void)json_object_del(complete, "key");
        } else {
            is_beginning = kinds_take(complete, time, &kinds);
        }
        if (since == NULL) {
            cli_note(cli, "%.*s events are not recorded %s", (int)kinds.size, (char *)kinds.data,
                     is_of_keys ? "while the key history is disabled"
                                : "until all members are upgraded");
        } else if (is_beginning && strcmp(since, shown_from) > 0) {
            cli_note(cli, "the log begins at %.30s", since);
        } else if (strncmp(since, ever, strlen(ever)) != 0 && strcmp(since, shown_from) > 0) {
            cli_note(cli, "%.*s events are complete since %.30s", (int)kinds.size,
                     (char *)kinds.data, since);
        }
        json_decref(time);
    }
    rk_buf_done(&kinds);
}

static const char *since_of(const struct args *args)
{
    return args_has(args, ARGS_SINCE) ? args->since.text : NULL;
}

/* After the last page that is read: says what the listing lacks. */
static void listing_end(const struct call *call, const struct args *args)
{
    const json_t *events = json_object_get(call->json, "Events");
    const char *since = since_of(args);
    const char *shown_from = since != NULL && strchr(since, 'T') != NULL ? since : "";

    if (call->cursor.size > 0) {
        shown_from = reply_text(json_array_get(events, json_array_size(events) - 1), "Time");
    }
    gaps_note(call->cli, json_object_get(call->json, "CompleteSince"), shown_from);
    if (reply_is_true(call->json, "Filtered")) {
        cli_note(call->cli, "only the events of what the token may read are listed");
    }
    if (call->cursor.size > 0) {
        cli_note(call->cli, "older events are not shown; raise --limit, or use --limit 0 for all");
    }
}

static uint64_t limit_of(const struct args *args)
{
    return args->limit == 0 ? UINT64_MAX : args->limit;
}

static enum cli_exit list(struct call *call, const struct args *args)
{
    FILE *out = call->cli->out;
    uint64_t count = 0;

    do {
        if (!page_read(call, args, since_of(args), limit_of(args) - count)) {
            const enum cli_exit status = read_failed(call);
            if (call->response.status == HTTP_STATUS_INTERNAL_SERVER_ERROR &&
                !args_has(args, ARGS_STALE)) {
                cli_note(call->cli, "without a leader, --stale lists what this member knows");
            }
            return status;
        }
        const json_t *events = json_object_get(call->json, "Events");
        for (size_t i = 0; args->json && i < json_array_size(events); i++) {
            fputc(count + i == 0 ? '[' : ',', out);
            (void)json_dumpf(json_array_get(events, i), out, JSON_COMPACT);
        }
        if (!args->json && json_array_size(events) > 0) {
            table_print(call->cli, events, count == 0);
        }
        count += json_array_size(events);
    } while (call->cursor.size > 0 && count < limit_of(args) && ferror(out) == 0);
    fputs(!args->json ? "" : count == 0 ? "[]\n" : "]\n", out);
    listing_end(call, args);
    return CLI_DONE;
}

/* -- following -- */

/* Prints the events after `since`, oldest first. Sets *ret_index to the index up to which it has looked. */
static bool news_print(struct call *call, const struct args *args, const char *since,
                       uint64_t limit, uint64_t *ret_index)
{
    json_t *newest_first = json_array();
    json_t *events = json_array();
    uint64_t index = 0;
    bool is_read = true;

    rk_buf_reset(&call->cursor);
    do {
        is_read = page_read(call, args, since, limit - json_array_size(newest_first));
        index = index == 0 ? reply_take_number(call->json, "Index") : index;
        (void)json_array_extend(newest_first, json_object_get(call->json, "Events"));
    } while (is_read && call->cursor.size > 0 && json_array_size(newest_first) < limit);
    for (size_t i = json_array_size(newest_first); is_read && i > 0; i--) {
        (void)json_array_append(events, json_array_get(newest_first, i - 1));
        if (args->json) {
            (void)json_dumpf(json_array_get(newest_first, i - 1), call->cli->out, JSON_COMPACT);
            fputc('\n', call->cli->out);
        }
    }
    if (is_read && !args->json) {
        table_print(call->cli, events, *ret_index == 0);
    }
    /* With --stale, another member may be behind the previous one. */
    if (is_read && (index > *ret_index || !args_has(args, ARGS_STALE))) {
        *ret_index = index;
    }
    json_decref(newest_first);
    json_decref(events);
    return is_read;
}

/* It outlasts elections and restarts, but not a refusal of its token. */
static enum cli_exit follow(struct call *call, const struct args *args)
{
    uint64_t index = 0;
    bool was_read = true;

    if (!news_print(call, args, since_of(args), rk_min_u64(limit_of(args), FOLLOW_COUNT_MAX),
                    &index)) {
        return read_failed(call);
    }
    listing_end(call, args);
    while (fflush(call->cli->out) == 0) {
        (void)poll(NULL, 0, FOLLOW_PAUSE_MS);
        const bool is_read =
            news_print(call, args, point_of_index(index).text, FOLLOW_COUNT_MAX, &index);
        if (!is_read && call->response.status == HTTP_STATUS_FORBIDDEN) {
            return read_failed(call);
        }
        if (!is_read && was_read) {
            (void)read_failed(call);
            cli_note(call->cli, "trying again");
        } else if (is_read && call->cursor.size > 0) {
            cli_note(call->cli, "skipped older events, because there were too many");
        }
        was_read = is_read;
    }
    return CLI_REFUSED;
}

enum cli_exit cmd_log(struct cli *cli, const struct args *args)
{
    struct call call = call_begin(cli, "GET", "/v1/log", NULL);

    call.is_paced = true;
    call.request.keeps_connection = true;
    return call_end(&call, args_has(args, ARGS_FOLLOW) ? follow(&call, args) : list(&call, args));
}
