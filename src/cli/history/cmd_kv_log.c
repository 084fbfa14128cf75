/* raftkv kv log: prints the versions of a key or folder, newest first. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/min.h"
#include "base/utf8.h"
#include "cli/history/history_call.h"
#include "cli/history/log_cells.h"
#include "cli/input.h"
#include "cli/output.h"
#include "cli/reply.h"

enum { LIMIT_DEFAULT = 100, PAGE_SIZE_MAX = 1000, PREVIEW_SIZE_MAX = 32 };

static void value_print(FILE *file, const json_t *version)
{
    struct rk_buf value;

    history_value_take(version, &value);
    struct rk_bytes shown = rk_buf_bytes(&value);
    if (json_is_true(json_object_get(version, "Deleted"))) {
        fputs(json_is_true(json_object_get(version, "Prefix")) ? "(prefix deleted)" : "(deleted)",
              file);
    } else if (json_is_true(json_object_get(version, "ValueMissing"))) {
        fputs("(not recorded)", file);
    } else if (shown.size == 0) {
        fputs("(empty)", file);
    } else if (!rk_utf8_is_text(shown)) {
        fprintf(file, "(binary, %u bytes)", shown.size);
    } else {
        shown.size = rk_utf8_prefix_size(shown.data, shown.size, PREVIEW_SIZE_MAX);
        log_cells_text(file, shown);
        fputs(shown.size < value.size ? "..." : "", file);
    }
    rk_buf_done(&value);
}

static void row_print(FILE *file, const json_t *version, bool shows_key)
{
    const uint64_t index = reply_take_number(version, "Index"); /* 0: from a restored backup */

    fprintf(file, "%s\t", index > 0 ? point_of_index(index).text : "-");
    log_cells_field(file, version, "Time");
    fputc('\t', file);
    log_cells_field(file, version, "Cause");
    fputc('\t', file);
    if (shows_key) {
        struct rk_buf key;
        history_key_take(version, &key);
        log_cells_text(file, rk_buf_bytes(&key));
        rk_buf_done(&key);
        fputc('\t', file);
    }
    value_print(file, version);
    fputc('\t', file);
    log_cells_attribution(file, version);
}

static void table_print(const struct history_call *call, bool is_first)
{
    char *text = NULL;
    size_t size = 0;
    FILE *table = open_memstream(&text, &size);

    RK_ASSERT(table != NULL);
    if (is_first) {
        fprintf(table, "INDEX\tTIME\tCAUSE\t%sVALUE\tAUTHOR\tMESSAGE\n",
                call->is_recursive ? "KEY\t" : "");
    }
    for (size_t i = 0; i < json_array_size(call->http.json); i++) {
        row_print(table, json_array_get(call->http.json, i), call->is_recursive);
    }
    (void)fclose(table);
    output_tabbed(call->http.cli->out,
                  (struct rk_bytes){.data = (const uint8_t *)text, .size = (uint32_t)size});
    free(text);
}

/* Copies the elements of the page as the node wrote them, which keeps 64-bit flags exact. */
static void elements_print(const struct history_call *call, bool is_first)
{
    const struct rk_bytes array = input_trim(rk_buf_bytes(&call->http.response.body));

    fputc(is_first ? '[' : ',', call->http.cli->out);
    output_bytes(call->http.cli->out,
                 (struct rk_bytes){.data = array.data + 1, .size = array.size - 2});
}

static enum cli_exit log_finish(const struct history_call *call, const struct args *args,
                                uint64_t count)
{
    FILE *err = call->http.cli->err;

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
        fputs("raftkv: kv log: older versions follow; raise --limit, or use --limit 0 for all\n",
              err);
    }
    return CLI_DONE;
}

static enum cli_exit log_print(struct history_call *call, const struct args *args)
{
    const struct point *since = args_has(args, ARGS_SINCE) ? &args->since : NULL;
    uint64_t limit = args_has(args, ARGS_LIMIT) ? args->limit : LIMIT_DEFAULT;
    uint64_t count = 0;

    limit = limit == 0 ? UINT64_MAX : limit;
    do {
        if (!history_call_versions(call, since, rk_min_u64(limit - count, PAGE_SIZE_MAX))) {
            return CLI_REFUSED;
        }
        if (json_array_size(call->http.json) > 0) {
            (args->json ? elements_print : table_print)(call, count == 0);
        }
        count += json_array_size(call->http.json);
    } while (call->http.cursor.size > 0 && count < limit && ferror(call->http.cli->out) == 0);
    return log_finish(call, args, count);
}

enum cli_exit cmd_kv_log(struct cli *cli, const struct args *args)
{
    struct history_call call;

    if (!history_call_init(&call, cli, args)) {
        return CLI_USAGE;
    }
    const enum cli_exit result = log_print(&call, args);
    call_done(&call.http);
    return result;
}
