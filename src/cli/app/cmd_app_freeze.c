/* raftkv app freeze, unfreeze and freezes: keep apps from changing. */
#include "base/equal.h"
#include "cli/app/freeze_text.h"
#include "cli/call.h"
#include "cli/history/log_cells.h"
#include "cli/output.h"

void freeze_describe(const json_t *freeze, struct rk_buf *out)
{
    const json_t *author = json_object_get(freeze, "Author");
    const bool has_description = reply_bytes(author, "Description").size > 0;

    rk_buf_append_text(out, "frozen");
    reply_append_field(out, " by ", author, has_description ? "Description" : "Address");
    reply_append_field(out, " since ", freeze, "Time");
    reply_append_field(out, " until ", freeze, "Until");
    reply_append_field(out, ": ", freeze, "Message");
}

static struct call freeze_call(const struct cli *cli, const struct args *args, const char *method)
{
    return call_begin(cli, method, "/v1/apps/freeze/", args->words[2]);
}

/* Makes the request replace the current freeze of the prefix, if there is one. */
static enum cli_exit cas_add(struct call *request, const char *prefix)
{
    struct call call = call_begin(request->cli, "GET", "/v1/apps/freezes", NULL);
    const json_t *freezes = call_fetch(&call);

    for (size_t i = 0; i < json_array_size(freezes); i++) {
        const json_t *freeze = json_array_get(freezes, i);
        if (rk_bytes_equal_text(reply_bytes(freeze, "Prefix"), prefix != NULL ? prefix : "")) {
            url_number(&request->url, "cas", reply_take_number(freeze, "Index"));
        }
    }
    return call_end(&call, freezes != NULL ? CLI_DONE : CLI_REFUSED);
}

enum cli_exit cmd_app_freeze(struct cli *cli, const struct args *args)
{
    if (args->message == NULL || args->message[0] == '\0') {
        return cli_fail(cli, CLI_USAGE, "give the reason with -m, so that others know why");
    }
    struct call call = freeze_call(cli, args, "PUT");
    if (args_has(args, ARGS_OVERWRITE) && cas_add(&call, args->words[2]) != CLI_DONE) {
        return call_end(&call, CLI_REFUSED);
    }
    if (args_has(args, ARGS_FOR)) {
        url_number(&call.url, "ttl", args->for_ms);
        rk_buf_append_text(&call.url, "ms");
    }
    const enum cli_exit result = call_require(&call);
    return call_end(&call, result == CLI_DONE ? call_print(&call, NULL) : result);
}

enum cli_exit cmd_app_unfreeze(struct cli *cli, const struct args *args)
{
    return call_run(freeze_call(cli, args, "DELETE"), NULL);
}

static enum cli_exit freezes_print(const struct cli *cli, const json_t *freezes)
{
    char *table = NULL;
    size_t size = 0;
    FILE *file = open_memstream(&table, &size);

    if (file == NULL) {
        return cli_fail(cli, CLI_REFUSED, "out of memory");
    }
    fputs("PREFIX\tSINCE\tUNTIL\tAUTHOR\tREASON\n", file);
    for (size_t i = 0; i < json_array_size(freezes); i++) {
        const json_t *freeze = json_array_get(freezes, i);
        const struct rk_bytes prefix = reply_bytes(freeze, "Prefix");
        log_cells_text(file, prefix.size > 0 ? prefix : rk_bytes_of("(all)"));
        fputc('\t', file);
        log_cells_field(file, freeze, "Time");
        fputc('\t', file);
        log_cells_field(file, freeze, "Until");
        fputc('\t', file);
        log_cells_attribution(file, freeze);
    }
    (void)fclose(file);
    output_tabbed(cli->out, (struct rk_bytes){(const uint8_t *)table, (uint32_t)size});
    free(table);
    return CLI_DONE;
}

enum cli_exit cmd_app_freezes(struct cli *cli, const struct args *args)
{
    struct call call = call_begin(cli, "GET", "/v1/apps/freezes", NULL);

    url_flags(&call.url, args);
    return call_run(call, freezes_print);
}
