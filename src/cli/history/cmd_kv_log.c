/* raftkv kv log: prints the versions of a key or folder, newest first. */
#include <stdlib.h>

#include "base/assert.h"
#include "base/heap.h"
#include "base/min.h"
#include "base/text/json_read.h"
#include "base/utf8.h"
#include "cli/history/history_call.h"
#include "cli/history/log_cells.h"
#include "cli/history/log_changes.h"
#include "cli/history/log_previous.h"
#include "cli/output.h"
#include "cli/reply.h"
#include "cli/secrets.h"

enum { PAGE_SIZE_MAX = 1000, PREVIEW_SIZE_MAX = 32 };

/* Whether the version's value is text that is too long to be shown in full. */
static bool needs_previous(const json_t *version, const struct secrets *secrets)
{
    struct rk_buf value;

    history_value_take(version, &value);
    const bool is_long = value.size > PREVIEW_SIZE_MAX && rk_utf8_is_text(rk_buf_bytes(&value));
    rk_buf_done(&value);
    return is_long && !secrets_hide(secrets, reply_bytes(version, "Key"));
}

static void value_print(FILE *file, const json_t *version, struct rk_bytes before,
                        const struct secrets *secrets)
{
    struct rk_buf value;

    history_value_take(version, &value);
    struct rk_bytes shown = rk_buf_bytes(&value);
    if (json_is_true(json_object_get(version, "Deleted"))) {
        fputs(json_is_true(json_object_get(version, "Prefix")) ? "(prefix deleted)" : "(deleted)",
              file);
    } else if (json_is_true(json_object_get(version, "ValueMissing"))) {
        fputs("(not recorded)", file);
    } else if (secrets_hide(secrets, reply_bytes(version, "Key"))) {
        fputs(SECRETS_MASK, file);
    } else if (shown.size == 0) {
        fputs("(empty)", file);
    } else if (!rk_utf8_is_text(shown)) {
        fprintf(file, "(binary, %u bytes)", shown.size);
    } else if (before.size > 0 && rk_utf8_is_text(before)) {
        log_changes_print(file, before, shown);
    } else {
        shown.size = rk_utf8_prefix_size(shown.data, shown.size, PREVIEW_SIZE_MAX);
        log_cells_text(file, shown);
        fputs(shown.size < value.size ? "..." : "", file);
    }
    rk_buf_done(&value);
}

static void row_print(FILE *file, const struct history_call *call, size_t place,
                      struct rk_bytes before, const struct secrets *secrets)
{
    const json_t *version = json_array_get(call->http.json, place);
    const uint64_t index = reply_take_number(version, "Index"); /* 0: from a restored backup */

    fprintf(file, "%s\t", index > 0 ? point_of_index(index).text : "-");
    log_cells_field(file, version, "Time");
    fputc('\t', file);
    log_cells_field(file, version, "Cause");
    fputc('\t', file);
    if (call->is_recursive) {
        struct rk_buf key;
        history_key_take(version, &key);
        log_cells_text(file, rk_buf_bytes(&key));
        rk_buf_done(&key);
        fputc('\t', file);
    }
    value_print(file, version, before, secrets);
    fputc('\t', file);
    log_cells_attribution(file, version);
}

static bool table_print(const struct history_call *call, const struct secrets *secrets,
                        bool is_first)
{
    const size_t count = json_array_size(call->http.json);
    bool *is_wanted = rk_heap_zalloc(count, sizeof(*is_wanted));
    char *text = NULL;
    size_t size = 0;
    FILE *table = open_memstream(&text, &size);

    RK_ASSERT(table != NULL);
    if (is_first) {
        fprintf(table, "INDEX\tTIME\tCAUSE\t%sVALUE\tAUTHOR\tMESSAGE\n",
                call->is_recursive ? "KEY\t" : "");
    }
    for (size_t i = 0; i < count; i++) {
        is_wanted[i] = needs_previous(json_array_get(call->http.json, i), secrets);
    }
    struct log_previous *previous = log_previous_find(call, is_wanted);
    for (size_t i = 0; i < count; i++) {
        row_print(table, call, i, log_previous_value(previous, i), secrets);
    }
    log_previous_free(previous);
    rk_heap_free(is_wanted);
    (void)fclose(table);
    output_tabbed(call->http.cli->out,
                  (struct rk_bytes){.data = (const uint8_t *)text, .size = (uint32_t)size});
    free(text);
    return true;
}

/* Copies the elements of the page as the node wrote them, which keeps 64-bit flags exact. */
static bool elements_print(const struct history_call *call, const struct secrets *secrets,
                           bool is_first)
{
    const struct cli *cli = call->http.cli;
    struct rk_json_value value;
    struct rk_json_fault fault;
    struct rk_json_walk walk;
    struct rk_buf text;
    bool is_ok = true;

    if (rk_json_read(rk_buf_bytes(&call->http.response.body), &value, &fault) != RK_OK) {
        cli_note(cli, "cannot parse the response: %s", fault.reason);
        return false;
    }
    rk_buf_init(&text, CLIENT_BODY_SIZE_MAX);
    for (rk_json_walk_begin(&walk, &value); is_ok && rk_json_walk_element(&walk, &value);
         is_first = false) {
        rk_buf_reset(&text);
        rk_buf_append_byte(&text, is_first ? '[' : ',');
        is_ok = secrets_mask_json(secrets, cli, value.text, &text);
        output_bytes(cli->out, rk_buf_bytes(&text));
    }
    rk_buf_done(&text);
    return is_ok;
}

static enum cli_exit log_finish(const struct history_call *call, const struct args *args,
                                uint64_t count)
{
    cli_omission_tell(call->http.cli, call->http.what, &call->http.response);
    if (count == 0 && !call->is_recursive && !args_has(args, ARGS_SINCE)) {
        history_call_miss_report(call, "no history");
        return CLI_REFUSED;
    }
    if (args->json) {
        fputs(count == 0 ? "[]\n" : "]\n", call->http.cli->out);
    }
    if (call->http.cursor.size > 0) {
        (void)fflush(call->http.cli->out);
        cli_note(call->http.cli, "older versions follow; raise --limit, or use --limit 0 for all");
    }
    return CLI_DONE;
}

static enum cli_exit log_print(struct history_call *call, struct secrets *secrets,
                               const struct args *args)
{
    const struct point *since = args_has(args, ARGS_SINCE) ? &args->since : NULL;
    const uint64_t limit = args->limit == 0 ? UINT64_MAX : args->limit;
    uint64_t count = 0;

    do {
        if (!history_call_versions(call, since, rk_min_u64(limit - count, PAGE_SIZE_MAX))) {
            return CLI_REFUSED;
        }
        if (json_array_size(call->http.json) == 0) {
            continue;
        }
        if (count == 0) {
            *secrets = secrets_fetch(call->http.cli, args, NULL);
        }
        if (!(args->json ? elements_print : table_print)(call, secrets, count == 0)) {
            return CLI_REFUSED;
        }
        count += json_array_size(call->http.json);
    } while (call->http.cursor.size > 0 && count < limit && ferror(call->http.cli->out) == 0);
    return log_finish(call, args, count);
}

enum cli_exit cmd_kv_log(struct cli *cli, const struct args *args)
{
    struct history_call call;
    struct secrets secrets = {.prefixes = NULL};

    if (!history_call_init(&call, cli, args)) {
        return CLI_USAGE;
    }
    const enum cli_exit result = log_print(&call, &secrets, args);
    secrets_done(&secrets);
    call_done(&call.http);
    return result;
}
