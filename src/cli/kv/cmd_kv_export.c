/* raftkv kv export: all keys below a prefix, as one state of the store had them. They are written as
 * they come: nothing but one entry is held. */
#include <string.h>
#include <unistd.h>

#include "base/limits.h"
#include "base/text/parse.h"
#include "cli/cli.h"
#include "cli/kv/kv_file.h"
#include "cli/output.h"
#include "cli/progress.h"
#include "cli/readable.h"

enum { STATUS_OK = 200, STATUS_NOT_FOUND = 404, SILENCE_S = 30 };

struct exporting {
    const struct cli *cli;
    struct kv_split split;
    struct progress progress;
    uint64_t count;
    const char *fault; /* static; NULL: none */
};

/* A node that does not say KeyBytes writes each byte that is no UTF-8 so: the key would be another one. */
static bool has_lost_bytes(const struct kv_file_entry *entry)
{
    return !entry->is_bytes && memmem(entry->key.data, entry->key.size, "\xef\xbf\xbd", 3) != NULL;
}

/* Where a text says it too, it stands there: other programs, and older ones, know only that. */
static void key_write(FILE *out, const struct kv_file_entry *entry)
{
    if (entry->text.size > 0) {
        fputs("\"key\": ", out);
        output_bytes(out, entry->text);
        fputs(",\n\t\t", out);
    }
    fputs(entry->is_bytes ? "\"keybytes\": " : "\"key\": ", out);
    output_bytes(out, entry->key);
}

static void entry_write(struct exporting *exporting, const struct kv_file_entry *entry)
{
    FILE *out = exporting->cli->out;
    struct rk_buf value;

    rk_buf_init(&value, 2 * RK_VALUE_SIZE_MAX);
    rk_base64_encode(entry->value, &value);
    /* The array opens with its first entry, so that a rejected request prints nothing. */
    fputs(exporting->count > 0 ? ",\n\t{\n\t\t" : "[\n\t{\n\t\t", out);
    key_write(out, entry);
    fprintf(out, ",\n\t\t\"flags\": %llu,\n\t\t\"value\": \"", (unsigned long long)entry->flags);
    output_bytes(out, rk_buf_bytes(&value));
    fputs("\"\n\t}", out);
    rk_buf_done(&value);
    exporting->count++;
}

/* An element of the listing has the members of one in a file, and others. */
static bool on_element(void *context, struct rk_bytes element)
{
    struct exporting *exporting = context;
    struct rk_buf document;
    struct kv_file file;
    struct kv_file_entry entry;
    bool has = false;

    rk_buf_init(&document, (size_t)element.size + 2);
    rk_buf_append_byte(&document, '[');
    rk_buf_append(&document, element.data, element.size);
    rk_buf_append_byte(&document, ']');
    if (kv_file_begin(&file, rk_buf_bytes(&document)) != RK_OK ||
        kv_file_next(&file, &entry, &has) != RK_OK || !has) {
        exporting->fault = "the response is not a list of entries";
    } else if (has_lost_bytes(&entry)) {
        exporting->fault = "a key is not valid UTF-8, and this node's version cannot return such "
                           "keys exactly: upgrade the node";
    } else {
        entry_write(exporting, &entry);
    }
    kv_file_done(&file);
    rk_buf_done(&document);
    return exporting->fault == NULL && ferror(exporting->cli->out) == 0;
}

static bool on_bytes(void *context, struct rk_bytes bytes)
{
    struct exporting *exporting = context;

    progress_show(&exporting->progress, exporting->count);
    return kv_split_take(&exporting->split, bytes);
}

/* A file that ends without its bracket is none: whoever reads it sees that it broke off. */
static enum cli_exit export_end(const struct exporting *exporting,
                                const struct client_response *response)
{
    const struct cli *cli = exporting->cli;

    if (ferror(cli->out) != 0) {
        return CLI_DONE; /* for the node; that the output failed is said of all commands alike */
    }
    if (exporting->fault != NULL) {
        fprintf(cli->err, "raftkv: kv export: %s\n", exporting->fault);
        return CLI_REFUSED;
    }
    if (response->status != STATUS_OK &&
        (response->status != STATUS_NOT_FOUND || response->body.size > 0)) {
        return cli_refused(cli, "kv export", response);
    }
    if (response->status == STATUS_OK && !exporting->split.is_closed) {
        fprintf(cli->err,
                "raftkv: kv export: %s: the response was cut off after %llu keys; the export is "
                "incomplete\n",
                response->node, (unsigned long long)exporting->count);
        return CLI_REFUSED;
    }
    cli_omission_tell(cli, "kv export", response);
    fputs(exporting->count > 0 ? "\n]\n" : "[]\n", cli->out);
    return CLI_DONE;
}

static enum cli_exit export_run(const struct cli *cli, const char *prefix, const char *url)
{
    struct exporting exporting = {.cli = cli};
    struct client_response response;
    const struct client_stream stream = {.url = url,
                                         .last_event_id = "",
                                         .silence_s = SILENCE_S,
                                         .on_bytes = on_bytes,
                                         .context = &exporting};

    kv_split_init(&exporting.split);
    exporting.split.on_element = on_element;
    exporting.split.context = &exporting;
    client_response_init(&response);
    if (isatty(fileno(cli->out)) == 0) { /* else the line would stand amid the keys */
        progress_begin(&exporting.progress, cli->err, "exporting", "keys", 0);
    }
    client_stream(&stream, &response);
    progress_end(&exporting.progress);
    (void)readable_require(cli, prefix, &response);
    const enum cli_exit result = export_end(&exporting, &response);
    client_response_done(&response);
    kv_split_done(&exporting.split);
    return result;
}

enum cli_exit cmd_kv_export(struct cli *cli, const struct args *args)
{
    const char *prefix = args->words_count > 2 ? args->words[2] : "";
    struct rk_buf url;
    enum cli_exit result = CLI_USAGE;

    rk_buf_init(&url, CLIENT_URL_SIZE_MAX);
    rk_buf_append_text(&url, "/v1/kv/");
    client_append_key(&url, prefix);
    rk_buf_append_text(&url, "?recurse");
    rk_buf_append_text(&url, args_has(args, ARGS_STALE)        ? "&stale"
                             : args_has(args, ARGS_CONSISTENT) ? "&consistent"
                                                               : "");
    rk_buf_append_byte(&url, '\0');
    if (rk_buf_status(&url) == RK_OK) {
        result = export_run(cli, prefix, (const char *)url.data);
    } else {
        fputs("raftkv: the prefix is too long\n", cli->err);
    }
    rk_buf_done(&url);
    return result;
}
