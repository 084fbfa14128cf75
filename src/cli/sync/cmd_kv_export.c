/* raftkv kv export: the keys under a prefix, as JSON or as the files of a directory. */

#include <string.h>

#include "base/equal.h"
#include "base/text/json_write.h"
#include "base/text/parse.h"
#include "base/utf8.h"
#include "cli/output.h"
#include "cli/sync/directory_write.h"
#include "cli/terminal.h"

#define NOTHING_MATCHES "warning: the export is empty, because no key matches the prefix"

enum { ENTRY_SIZE_MAX = 64 << 20 }; /* a snapshot of Consul can hold values above RaftKV's limit */
enum { SIBLINGS_MAX = 10 };

struct exporting {
    FILE *out;
    struct rk_bytes prefix;
    struct rk_buf sibling;  /* the latest folder or key that is next to the folder `prefix` */
    struct rk_buf siblings; /* the first ones, as text */
    uint64_t siblings_count;
    struct rk_buf entry;
    uint64_t count;
};

/* "keybytes" is for a key that "key" cannot name exactly. "key" is still written if possible, because other
 * programs know only that field. */
static void key_append(struct rk_buf *entry, struct rk_bytes key)
{
    struct rk_json json;
    bool is_exact = false;

    if (rk_utf8_is_text(key)) {
        rk_buf_append_text(entry, "\t\t\"key\": ");
        rk_json_init(&json, entry, false);
        is_exact = rk_json_bytes(&json, key) && key.size > 0 && key.data[0] != '/';
        rk_buf_append_text(entry, ",\n");
    }
    if (!is_exact) {
        rk_buf_append_text(entry, "\t\t\"keybytes\": \"");
        rk_base64_encode(key, entry);
        rk_buf_append_text(entry, "\",\n");
    }
}

/* The prefix "shop" also matches "shop-legacy/db", which an import would then overwrite. */
static void sibling_note(struct exporting *exporting, struct rk_bytes key)
{
    const struct rk_bytes prefix = exporting->prefix;

    if (prefix.size == 0 || prefix.data[prefix.size - 1] == '/' || key.size <= prefix.size ||
        key.data[prefix.size] == '/') {
        return;
    }
    const uint8_t *slash = memchr(key.data + prefix.size, '/', key.size - prefix.size);
    const struct rk_bytes name = {key.data,
                                  slash != NULL ? (uint32_t)(slash + 1 - key.data) : key.size};
    if (rk_bytes_equal(name, rk_buf_bytes(&exporting->sibling))) {
        return;
    }
    rk_buf_reset(&exporting->sibling);
    rk_buf_append(&exporting->sibling, name.data, name.size);
    if (exporting->siblings_count++ < SIBLINGS_MAX) {
        rk_buf_append_text(&exporting->siblings, exporting->siblings_count > 1 ? ", " : "");
        output_append_safe(&exporting->siblings, name);
    }
}

static void matches_warn(const struct cli *cli, const struct exporting *exporting)
{
    if (exporting->count == 0) {
        cli_note(cli, NOTHING_MATCHES);
    } else if (exporting->siblings_count > 0) {
        cli_note(cli,
                 "warning: the export includes %.*s%s; end the prefix with a slash to export only "
                 "that folder",
                 (int)exporting->siblings.size, (const char *)exporting->siblings.data,
                 exporting->siblings_count > SIBLINGS_MAX ? " and others" : "");
    }
}

static bool on_key(void *context, const struct key_record *record)
{
    struct exporting *exporting = context;
    struct rk_buf *entry = &exporting->entry;

    sibling_note(exporting, record->key);
    rk_buf_reset(entry);
    /* The array opens with its first entry, so that a rejected request prints nothing. */
    rk_buf_append_text(entry, exporting->count++ > 0 ? ",\n\t{\n" : "[\n\t{\n");
    key_append(entry, record->key);
    rk_buf_printf(entry, "\t\t\"flags\": %llu,\n\t\t\"value\": \"",
                  (unsigned long long)record->flags);
    rk_base64_encode(record->value, entry);
    rk_buf_append_text(entry, "\"\n\t}");
    output_bytes(exporting->out, rk_buf_bytes(entry));
    return ferror(exporting->out) == 0;
}

/* After an error the closing bracket is missing, so no reader accepts an incomplete export. */
static enum cli_exit export_json(const struct cli *cli, const struct args *args, const char *prefix)
{
    struct exporting exporting = {.out = cli->out,
                                  .prefix = rk_bytes_of(prefix + strspn(prefix, "/"))};
    struct key_source source = {.prefix = prefix,
                                .progress = terminal_is_output() ? NULL : "exporting",
                                .on_key = on_key,
                                .context = &exporting};

    rk_buf_init(&exporting.entry, ENTRY_SIZE_MAX);
    rk_buf_init(&exporting.sibling, ENTRY_SIZE_MAX);
    rk_buf_init(&exporting.siblings, ENTRY_SIZE_MAX);
    const enum cli_exit result = key_source_read(cli, args, &source);
    if (result == CLI_DONE) {
        fputs(exporting.count > 0 ? "\n]\n" : "[]\n", cli->out);
        matches_warn(cli, &exporting);
    }
    rk_buf_done(&exporting.entry);
    rk_buf_done(&exporting.sibling);
    rk_buf_done(&exporting.siblings);
    return ferror(cli->out) != 0 ? CLI_DONE : result; /* cli_run() reports a failed output */
}

static enum cli_exit export_directory(const struct cli *cli, const struct args *args,
                                      const char *prefix)
{
    struct key_folder folder;
    struct key_set keys = {.count = 0};
    struct key_source source = {.prefix = folder.text, .progress = "exporting"};

    if (!key_folder_init(&folder, cli, prefix)) {
        return CLI_USAGE;
    }
    enum cli_exit result = key_set_fetch(&keys, cli, args, &source);
    if (result == CLI_DONE && keys.count == 0) {
        cli_note(cli, NOTHING_MATCHES);
    }
    if (result == CLI_DONE) {
        result = directory_write(cli, args, &folder, &keys);
    }
    if (result == CLI_DONE && source.is_partial) {
        result = cli_fail(
            cli, CLI_INCOMPLETE,
            "the token may read only part of the prefix, so the directory may be incomplete");
    }
    key_set_done(&keys);
    return result;
}

enum cli_exit cmd_kv_export(struct cli *cli, const struct args *args)
{
    const char *prefix = args->words_count > 2 ? args->words[2] : "";

    return args_has(args, ARGS_DIR) ? export_directory(cli, args, prefix)
                                    : export_json(cli, args, prefix);
}
