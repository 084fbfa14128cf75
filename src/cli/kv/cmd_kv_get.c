/* raftkv kv get: prints one value, or a line for each key under a prefix. */
#include <jansson.h>

#include "base/net/http_status.h"
#include "cli/call.h"
#include "cli/entry.h"
#include "cli/kv/kv_file.h"
#include "cli/output.h"
#include "cli/readable.h"
#include "cli/terminal.h"

/* On a terminal, the shell prompt would follow the value on the same line. Other output gets the exact bytes. */
static bool lacks_line_end(struct rk_bytes value)
{
    return terminal_is_output() && (value.size == 0 || value.data[value.size - 1] != '\n');
}

static bool entry_print(void *context, struct rk_bytes element)
{
    const struct cli *cli = context;
    struct rk_buf line;
    /* Numbers are read as reals, because flags may exceed the range of jansson's integers. */
    json_t *object = json_loadb((const char *)element.data, element.size,
                                JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL, NULL);

    if (!json_is_object(object)) {
        json_decref(object);
        return false;
    }
    rk_buf_init(&line, ENTRY_LINE_SIZE_MAX);
    entry_append_text(&line, object, "Key");
    entry_append_value(&line, object);
    rk_buf_append_byte(&line, '\n');
    output_bytes(cli->out,
                 (struct rk_bytes){.data = line.data + 1, .size = (uint32_t)line.size - 1});
    rk_buf_done(&line);
    json_decref(object);
    return true;
}

/* Prints each key and its value, separated by a tab. */
static enum cli_exit tree_print(const struct cli *cli, struct rk_bytes listing)
{
    struct kv_split split;

    kv_split_init(&split);
    split.on_element = entry_print;
    split.context = (void *)(uintptr_t)cli; /* entry_print() does not modify it */
    const bool is_whole = kv_split_take(&split, listing) && split.is_closed;
    kv_split_done(&split);
    if (!is_whole) {
        return cli_fail(cli, CLI_REFUSED, "the response is not a list of entries");
    }
    return CLI_DONE;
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
