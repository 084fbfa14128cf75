/* raftkv kv get: prints one value, or a line for each key under a prefix. */
#include "base/net/http_status.h"
#include "cli/call.h"
#include "cli/entry.h"
#include "cli/key_record.h"
#include "cli/output.h"
#include "cli/readable.h"
#include "cli/terminal.h"

/* On a terminal, the shell prompt would follow the value on the same line. Other output gets the exact bytes. */
static bool lacks_line_end(struct rk_bytes value)
{
    return terminal_is_output() && (value.size == 0 || value.data[value.size - 1] != '\n');
}

/* Prints each key and its value, separated by a tab. */
static enum cli_exit tree_print(const struct cli *cli, struct rk_bytes listing)
{
    struct key_list list;
    struct key_record record;
    struct rk_buf name;
    struct rk_buf line;

    key_list_init(&list, listing);
    rk_buf_init(&name, ENTRY_LINE_SIZE_MAX);
    rk_buf_init(&line, ENTRY_LINE_SIZE_MAX);
    while (key_list_next(&list, &record)) {
        rk_buf_reset(&name);
        rk_buf_reset(&line);
        const bool has_name = rk_json_read_text(&list.decoder.shown_key, &name) == RK_OK;
        output_append_safe(&line, has_name ? rk_buf_bytes(&name) : record.key);
        if (list.decoder.has_value) {
            rk_buf_append_byte(&line, '\t');
            output_append_safe(&line, record.value);
        }
        rk_buf_append_byte(&line, '\n');
        output_bytes(cli->out, rk_buf_bytes(&line));
    }
    rk_buf_done(&line);
    rk_buf_done(&name);
    key_list_done(&list);
    return list.is_invalid ? cli_fail(cli, CLI_REFUSED, "the response is not a list of entries")
                           : CLI_DONE;
}

static enum cli_exit get_answer(const struct cli *cli, const struct args *args,
                                const struct client_response *response)
{
    if (client_is_key_missing(response)) {
        if (args_has(args, ARGS_RECURSE)) {
            fputs(args->json ? "[]\n" : "", cli->out); /* an empty prefix is not an error */
            return CLI_DONE;
        }
        return cli_fail(cli, CLI_REFUSED, "no such key: %s", args_operand(args, 0));
    }
    if (response->status != HTTP_STATUS_OK) {
        return cli_refused(cli, "kv get", response);
    }
    if (args_has(args, ARGS_RECURSE) && !args->json) {
        return tree_print(cli, rk_buf_bytes(&response->body));
    }
    output_bytes(cli->out, rk_buf_bytes(&response->body));
    if (args->json || lacks_line_end(rk_buf_bytes(&response->body))) {
        fputc('\n', cli->out);
    }
    return CLI_DONE;
}

enum cli_exit cmd_kv_get(struct cli *cli, const struct args *args)
{
    if (args_operand(args, 0)[0] == '\0' && !args_has(args, ARGS_RECURSE)) {
        return cli_fail(cli, CLI_USAGE, "the key is empty");
    }
    if (args_has(args, ARGS_DOCUMENT) && !args_has(args, ARGS_POINTER)) {
        return cli_fail(cli, CLI_USAGE, "--document needs --pointer");
    }
    struct call call = call_begin(cli, "GET", "/v1/kv/", args_operand(args, 0));
    url_flags(&call.url, args);
    url_parameter(&call.url, "pointer", args->pointer);
    if (args_has(args, ARGS_DOCUMENT)) {
        url_number(&call.url, "document", args->document);
    }
    if (!args->json && !args_has(args, ARGS_RECURSE)) {
        url_query(&call.url, "raw");
    }
    (void)call_send(&call);
    (void)readable_require(cli, call.name, &call.response);
    const enum cli_exit result = get_answer(cli, args, &call.response);
    if (result == CLI_DONE && args_has(args, ARGS_RECURSE)) {
        cli_omission_tell(cli, call.what, &call.response);
    }
    return call_end(&call, result);
}
