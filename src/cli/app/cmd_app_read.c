/* raftkv app get, diff and log: read the versions of an app. */
#include <stdlib.h>

#include "apps/json.h"
#include "base/assert.h"
#include "base/equal.h"
#include "cli/app/comparison.h"
#include "cli/history/log_cells.h"
#include "cli/output.h"
#include "cli/secrets.h"

static const char versions_path[] = "/v1/apps/versions/";

/* -- app get -- */

static void value_append(struct rk_buf *table, const struct document_node *setting,
                         const char *if_missing, const struct secrets *secrets)
{
    const struct document_member *value =
        setting->kind == DOCUMENT_OBJECT ? document_find(setting, rk_bytes_of("Value")) : NULL;

    if (value != NULL && secrets_hide_value_of(secrets, setting)) {
        rk_buf_append_text(table, SECRETS_MASK);
    } else if (value != NULL) {
        app_json_node(table, &value->value);
    } else {
        rk_buf_append_text(table, if_missing);
    }
}

/* A list from a folder has no single key. */
static void source_append(struct rk_buf *table, const struct document_node *setting)
{
    const struct rk_bytes key = app_field_of(setting, "Key", DOCUMENT_STRING).text;

    output_append_safe(table,
                       key.size > 0 ? key : app_field_of(setting, "Layer", DOCUMENT_STRING).text);
}

static void setting_append(struct rk_buf *table, const struct document_node *setting,
                           const struct secrets *secrets)
{
    const struct document_node overrides = app_field_of(setting, "Overrides", DOCUMENT_ARRAY);

    output_append_safe(table, app_field_of(setting, "Path", DOCUMENT_STRING).text);
    rk_buf_append_byte(table, '\t');
    value_append(table, setting, "(removed)", secrets);
    rk_buf_append_byte(table, '\t');
    source_append(table, setting);
    for (uint32_t i = 0; i < overrides.count; i++) {
        rk_buf_append_text(table, i > 0 ? ", " : "\t");
        value_append(table, &overrides.items[i], "a value", secrets);
        rk_buf_append_text(table, " from ");
        source_append(table, &overrides.items[i]);
    }
    rk_buf_append_text(table, overrides.count > 0 ? "\n" : "\t-\n");
}

static void held_print(FILE *file, const struct document_node *explanation)
{
    const struct document_node names = app_field_of(explanation, "HeldBack", DOCUMENT_ARRAY);
    struct rk_buf line;

    rk_buf_init(&line, CLIENT_BODY_SIZE_MAX);
    for (uint32_t i = 0; i < names.count && names.items[i].kind == DOCUMENT_STRING; i++) {
        rk_buf_append_text(
            &line, i > 0 ? ", " : "\nThe keys have other values, which are held back, for: ");
        output_append_safe(&line, names.items[i].text);
    }
    if (line.size > 0) {
        rk_buf_append_byte(&line, '\n');
        output_bytes(file, rk_buf_bytes(&line));
    }
    rk_buf_done(&line);
}

static enum cli_exit explanation_print(struct call *call, const struct args *args)
{
    struct document *explanation = app_explanation_fetch(call);
    struct rk_buf table;

    if (explanation == NULL) {
        return CLI_REFUSED;
    }
    const struct document_node settings =
        app_field_of(document_root(explanation), "Settings", DOCUMENT_ARRAY);
    struct secrets secrets = secrets_fetch(call->cli, args, NULL);
    bool is_ok = true;
    rk_buf_init(&table, CLIENT_BODY_SIZE_MAX);
    if (args->json) {
        is_ok = secrets_mask_json(&secrets, call->cli, rk_buf_bytes(&call->response.body), &table);
        rk_buf_append_byte(&table, '\n');
        output_bytes(call->cli->out, rk_buf_bytes(&table));
    } else {
        rk_buf_append_text(&table, "SETTING\tVALUE\tFROM\tOVERRIDES\n");
        for (uint32_t i = 0; i < settings.count; i++) {
            setting_append(&table, &settings.items[i], &secrets);
        }
        output_tabbed(call->cli->out, rk_buf_bytes(&table));
        held_print(call->cli->out, document_root(explanation));
        if (rk_bytes_equal_text(
                app_field_of(document_root(explanation), "Partial", DOCUMENT_BOOLEAN).text,
                "true")) {
            fputs("\nPartial: " APP_PARTIAL_TEXT ".\n", call->cli->out);
        }
    }
    secrets_done(&secrets);
    rk_buf_done(&table);
    document_free(explanation);
    return is_ok ? CLI_DONE : CLI_REFUSED;
}

/* The node sends the warnings of a format only if the request names one. */
static enum cli_exit document_print(struct call *call, const struct args *args)
{
    url_parameter(&call->url, "format", app_format_name(args->app_format));
    url_parameter(&call->url, "env-separator", args->env_separator);
    const enum cli_exit result = call_require(call);
    const struct rk_bytes body = rk_buf_bytes(&call->response.body);
    if (result == CLI_DONE && body.size > 0) {
        output_bytes(call->cli->out, body);
        fputs(body.data[body.size - 1] == '\n' ? "" : "\n", call->cli->out);
    }
    return result;
}

enum cli_exit cmd_app_get(struct cli *cli, const struct args *args)
{
    struct app_reference reference;

    if (!app_reference_parse(cli, args->words[2], &reference)) {
        return CLI_USAGE;
    }
    if (args->env_separator != NULL && args->app_format != APP_FORMAT_ENV) {
        return cli_fail(cli, CLI_USAGE, "--env-separator requires --format env");
    }
    struct call call = app_reference_call(cli, &reference);
    url_flags(&call.url, args);
    if (args_has(args, ARGS_EXPLAIN)) {
        return call_end(&call, explanation_print(&call, args));
    }
    return call_end(&call, document_print(&call, args));
}

/* -- app diff -- */

/* Compares a version, by default the newest, with the stable version if that is older, or else with its predecessor. */
static enum cli_exit change_print(const struct cli *cli, const struct app_reference *reference,
                                  const json_t *versions)
{
    uint64_t after = 0;
    uint64_t before = 0;

    for (size_t i = 0; i < json_array_size(versions); i++) {
        const json_t *version = json_array_get(versions, i);
        const uint64_t number = reply_take_number(version, "Number");
        if (after > 0 &&
            (before == 0 || rk_bytes_equal_text(reply_bytes(version, "Stage"), "stable"))) {
            before = number;
        } else if (after == 0 &&
                   (*reference->version == '\0' ||
                    strcmp(app_reference_of("", number).version, reference->version) == 0 ||
                    rk_bytes_equal_text(reply_bytes(version, "ID"), reference->version))) {
            after = number;
        }
    }
    if (before == 0) {
        return cli_fail(cli, CLI_REFUSED, "%s has no %s version", reference->name,
                        after == 0 ? "such" : "earlier");
    }
    return comparison_print(cli, cli->out, app_reference_of(reference->name, before),
                            app_reference_of(reference->name, after), NULL);
}

enum cli_exit cmd_app_diff(struct cli *cli, const struct args *args)
{
    struct app_reference first;
    struct app_reference second;

    if (args->json) {
        return cli_fail(cli, CLI_USAGE, "a diff has no JSON form; use `raftkv app get`");
    }
    if (!app_reference_parse(cli, args->words[2], &first)) {
        return CLI_USAGE;
    }
    if (args->words[3] != NULL) {
        return app_reference_parse(cli, args->words[3], &second)
                   ? comparison_print(cli, cli->out, first, second, NULL)
                   : CLI_USAGE;
    }
    struct call call = call_begin(cli, "GET", versions_path, first.name);
    return call_end(&call,
                    call_fetch(&call) != NULL ? change_print(cli, &first, call.json) : CLI_REFUSED);
}

/* -- app log -- */

/* The author in the table made the version. These lines go to standard error, because scripts read the table's columns. */
static void withdrawals_note(const struct cli *cli, const json_t *versions)
{
    struct rk_buf line;

    (void)fflush(cli->out);
    rk_buf_init(&line, CLIENT_BODY_SIZE_MAX);
    for (size_t i = 0; i < json_array_size(versions); i++) {
        const json_t *version = json_array_get(versions, i);
        if (json_is_object(json_object_get(version, "Withdrawal"))) {
            rk_buf_reset(&line);
            reply_append_field(&line, "version ", version, "Number");
            rk_buf_append_text(&line, " was withdrawn: ");
            log_cells_event(&line, json_object_get(version, "Withdrawal"));
            cli_note(cli, "%.*s", (int)line.size, (const char *)line.data);
        }
    }
    rk_buf_done(&line);
}

static enum cli_exit versions_print(const struct cli *cli, const json_t *versions)
{
    char *text = NULL;
    size_t size = 0;
    FILE *table = open_memstream(&text, &size);

    RK_ASSERT(table != NULL);
    fputs("VERSION\tTIME\tSTAGE\tINSTANCES\tAUTHOR\tMESSAGE\n", table);
    for (size_t i = 0; i < json_array_size(versions); i++) {
        const json_t *version = json_array_get(versions, i);
        fprintf(table, "%llu\t", (unsigned long long)reply_take_number(version, "Number"));
        log_cells_field(table, version, "Time");
        fputc('\t', table);
        log_cells_field(table, version, "Stage");
        fprintf(table, "\t%llu\t", (unsigned long long)reply_take_number(version, "Running"));
        log_cells_attribution(table, version);
    }
    (void)fclose(table);
    output_tabbed(cli->out, rk_bytes_of(text));
    free(text);
    withdrawals_note(cli, versions);
    return CLI_DONE;
}

enum cli_exit cmd_app_log(struct cli *cli, const struct args *args)
{
    return call_run(call_begin(cli, "GET", versions_path, args->words[2]), versions_print);
}
