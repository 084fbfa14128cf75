/* raftkv kv export: the keys under a prefix, as JSON or as the files of a directory. */

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text/json_write.h"
#include "base/text/parse.h"
#include "base/utf8.h"
#include "cli/output.h"
#include "cli/sync/directory_write.h"
#include "cli/terminal.h"

enum { ENTRY_SIZE_MAX = 64 << 20 }; /* a snapshot of Consul can hold values above RaftKV's limit */

struct exporting {
    const struct cli *cli;
    struct rk_bytes name; /* of the folder that must contain all keys; empty with --prefix */
    struct secrets secrets;
    bool is_open_file; /* the output is a file that other users can access */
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
static bool folder_check(const struct exporting *exporting, struct rk_bytes key)
{
    if (!key_is_outside_folder(exporting->name, key)) {
        return true;
    }
    key_report(exporting->cli, key,
               "the name also matches this key outside its folder; end the name with a slash, or "
               "pass --prefix to include such keys");
    return false;
}

static bool is_open_file(FILE *out)
{
    struct stat info;

    return out == stdout && fstat(STDOUT_FILENO, &info) == 0 && S_ISREG(info.st_mode) &&
           (info.st_mode & 077) != 0;
}

/* The shell has created the file with its umask. */
static bool output_protect(struct exporting *exporting, struct rk_bytes key)
{
    if (!exporting->is_open_file || !secrets_hide(&exporting->secrets, key)) {
        return true;
    }
    exporting->is_open_file = false;
    if (fchmod(STDOUT_FILENO, 0600) != 0) {
        cli_note(exporting->cli,
                 "cannot make the output file private, which has secrets: %s; choose another "
                 "file, or write to a pipe",
                 strerror(errno));
        return false;
    }
    return true;
}

static bool on_key(void *context, const struct key_record *record)
{
    struct exporting *exporting = context;
    struct rk_buf *entry = &exporting->entry;

    if (!folder_check(exporting, record->key) || !output_protect(exporting, record->key)) {
        return false;
    }
    rk_buf_reset(entry);
    /* The array opens with its first entry, so that a rejected request prints nothing. */
    rk_buf_append_text(entry, exporting->count++ > 0 ? ",\n\t{\n" : "[\n\t{\n");
    key_append(entry, record->key);
    if (record->has_ttl) {
        rk_buf_append_text(entry, "\t\t\"ttl\": \"");
        rk_duration_append(record->ttl_ms, entry);
        rk_buf_append_text(entry, "\",\n");
    }
    rk_buf_printf(entry, "\t\t\"flags\": %llu,\n\t\t\"value\": \"",
                  (unsigned long long)record->flags);
    rk_base64_encode(record->value, entry);
    rk_buf_append_text(entry, "\"\n\t}");
    output_bytes(exporting->cli->out, rk_buf_bytes(entry));
    return ferror(exporting->cli->out) == 0;
}

static enum cli_exit outcome_report(const struct cli *cli, const struct key_source *source,
                                    uint64_t count)
{
    if (source->is_partial) {
        return cli_fail(cli, CLI_INCOMPLETE,
                        "the token may read only part of the prefix, so the export may be "
                        "incomplete; use a token that may read all of it");
    }
    if (count == 0) {
        cli_note(cli, "warning: the export is empty, because no key matches the prefix");
    }
    return CLI_DONE;
}

/* After an error the closing bracket is missing, so no reader accepts an incomplete export. */
static enum cli_exit export_json(const struct cli *cli, const struct args *args, const char *prefix)
{
    struct exporting exporting = {
        .cli = cli,
        .name = rk_bytes_of(args_has(args, ARGS_PREFIX) ? "" : prefix + strspn(prefix, "/")),
        .is_open_file = is_open_file(cli->out)};
    struct key_source source = {.prefix = prefix,
                                .is_folder = !args_has(args, ARGS_PREFIX),
                                .progress = terminal_is_output() ? NULL : "exporting",
                                .on_key = on_key,
                                .context = &exporting,
                                .secrets = exporting.is_open_file ? &exporting.secrets : NULL};

    rk_buf_init(&exporting.entry, ENTRY_SIZE_MAX);
    enum cli_exit result = key_source_read(cli, args, &source);
    if (result == CLI_DONE) {
        fputs(exporting.count > 0 ? "\n]\n" : "[]\n", cli->out);
        result = outcome_report(cli, &source, exporting.count);
    }
    rk_buf_done(&exporting.entry);
    secrets_done(&exporting.secrets);
    return ferror(cli->out) != 0 ? CLI_DONE : result; /* cli_run() reports a failed output */
}

static enum cli_exit export_directory(const struct cli *cli, const struct args *args,
                                      const char *prefix)
{
    struct key_folder folder;
    struct key_set keys = {.count = 0};
    struct secrets secrets = {.prefixes = NULL};
    struct key_source source = {
        .prefix = folder.text, .progress = "exporting", .secrets = &secrets};

    if (!key_folder_init(&folder, cli, prefix)) {
        return CLI_USAGE;
    }
    enum cli_exit result = key_set_fetch(&keys, cli, args, &source);
    if (result == CLI_DONE) {
        result = directory_write(cli, args, &folder, &keys, &secrets);
    }
    if (result == CLI_DONE) {
        result = outcome_report(cli, &source, keys.count);
    }
    secrets_done(&secrets);
    key_set_done(&keys);
    return result;
}

enum cli_exit cmd_kv_export(struct cli *cli, const struct args *args)
{
    const char *prefix = args->words_count > 2 ? args->words[2] : "";

    /* An unset shell variable must not select the whole store. */
    if (args->words_count > 2 && *prefix == '\0') {
        return cli_fail(cli, CLI_USAGE,
                        "the name of the folder is empty; to export all keys, omit it");
    }
    if (!key_name_check(cli, prefix)) {
        return CLI_REFUSED;
    }
    return args_has(args, ARGS_DIR) ? export_directory(cli, args, prefix)
                                    : export_json(cli, args, prefix);
}
