/* raftkv kv diff with two names: compares two folders or two keys. */
#include "base/text/json_write.h"
#include "cli/history/cmd_kv_diff.h"
#include "cli/output.h"
#include "cli/sync/key_comparison.h"

static void item_write(struct rk_json *json, const char *name, const struct key_item *item,
                       bool is_masked)
{
    rk_json_name(json, name);
    if (item == NULL) {
        rk_json_null(json);
        return;
    }
    rk_json_object_begin(json);
    rk_json_member_bytes(json, "Key", "KeyBytes", item->record.key);
    rk_json_member_u64(json, "Flags", item->record.flags);
    rk_json_name(json, "Value");
    if (is_masked) {
        rk_json_text(json, SECRETS_MASK);
        rk_json_member_bool(json, "Secret", true);
    } else {
        rk_json_base64(json, item->record.value);
    }
    rk_json_member_bool(json, "Expires", item->record.has_ttl);
    rk_json_object_end(json);
}

static void json_print(const struct key_comparison *comparison)
{
    FILE *out = comparison->cli->out;
    struct rk_json json;
    struct rk_buf text;

    rk_buf_init(&text, CLIENT_BODY_SIZE_MAX);
    fputc('[', out);
    for (uint32_t i = 0; i < comparison->count; i++) {
        const struct key_difference *difference = &comparison->differences[i];
        const bool is_masked = key_comparison_hides(comparison, difference);
        rk_buf_reset(&text);
        rk_json_init(&json, &text, false);
        rk_json_object_begin(&json);
        item_write(&json, "First", difference->first, is_masked);
        item_write(&json, "Second", difference->second, is_masked);
        rk_json_object_end(&json);
        fputs(i > 0 ? "," : "", out);
        output_bytes(out, rk_buf_bytes(&text));
    }
    fputs("]\n", out);
    rk_buf_done(&text);
}

static enum cli_exit differences_print(const struct key_comparison *comparison)
{
    const struct cli *cli = comparison->cli;
    const bool checks = args_has(comparison->args, ARGS_CHECK);
    const bool is_incomplete = comparison->first.is_incomplete || comparison->second.is_incomplete;

    if (comparison->first.keys.count == 0) {
        key_comparison_report_empty(comparison, &comparison->first);
    }
    if (comparison->second.keys.count == 0) {
        key_comparison_report_empty(comparison, &comparison->second);
    }
    /* Two mistyped names must not pass as equal. */
    if (comparison->first.keys.count == 0 && comparison->second.keys.count == 0) {
        return CLI_REFUSED;
    }
    if (checks && is_incomplete) {
        return cli_fail(cli, CLI_REFUSED, "--check needs a token that may read both folders");
    }
    if (cli->json) {
        json_print(comparison);
    } else if (comparison->count == 0) {
        cli_note(cli, "no differences%s",
                 comparison->first.is_partial || comparison->second.is_partial
                     ? " in the keys that the token may read"
                     : "");
    }
    for (uint32_t i = 0; !cli->json && i < comparison->count; i++) {
        const struct key_difference *difference = &comparison->differences[i];
        key_comparison_print(cli->out, difference->first, difference->second,
                             key_comparison_hides(comparison, difference));
        if (difference->first != NULL && difference->second != NULL &&
            difference->first->record.has_ttl != difference->second->record.has_ttl) {
            fprintf(cli->out, "Only the %s key has a TTL.\n",
                    difference->first->record.has_ttl ? "first" : "second");
        }
    }
    return is_incomplete || (checks && comparison->count > 0) ? CLI_INCOMPLETE : CLI_DONE;
}

enum cli_exit cmd_kv_compare(struct cli *cli, const struct args *args)
{
    struct key_comparison comparison;

    if (args->words_count < 4) {
        return args_has(args, ARGS_CHECK, ARGS_EXCLUDE)
                   ? cli_fail(cli, CLI_USAGE, "--check and --exclude need two names to compare")
                   : cmd_kv_diff(cli, args);
    }
    if (args_has(args, ARGS_SINCE, ARGS_FROM, ARGS_TO)) {
        return cli_fail(cli, CLI_USAGE, "--since, --from and --to apply to only one key or folder");
    }
    if (!key_comparison_init(&comparison, cli, args)) {
        return CLI_USAGE;
    }
    const enum cli_exit result =
        key_comparison_read(&comparison) ? differences_print(&comparison) : CLI_REFUSED;
    key_comparison_done(&comparison);
    return result;
}
