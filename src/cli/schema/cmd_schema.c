/* raftkv schema: manages the schemas of key prefixes, and checks values against them. */
#include "base/net/http_status.h"
#include "cli/call.h"
#include "cli/input.h"
#include "cli/output.h"
#include "cli/reply.h"
#include "cli/schema/source.h"
#include "cli/violation.h"

static const char schema_path[] = "/v1/schema/";
static const char check_path[] = "/v1/schema-check/";

static void json_line_print(FILE *file, const json_t *value)
{
    (void)json_dumpf(value, file, JSON_COMPACT | JSON_ENSURE_ASCII);
    fputc('\n', file);
}

/* -- checking stored keys -- */

struct scan {
    uint64_t checked_count;
    uint64_t violations_count;
    bool is_filtered;
};

static void page_print(const struct cli *cli, const struct args *args, const json_t *page,
                       struct scan *scan)
{
    const json_t *violations = json_object_get(page, "Violations");

    for (size_t i = 0; i < json_array_size(violations); i++) {
        (args->json ? json_line_print : violation_print)(cli->out, json_array_get(violations, i));
    }
    scan->violations_count += json_array_size(violations);
    scan->checked_count += reply_take_number(page, "Checked");
    scan->is_filtered = json_is_true(json_object_get(page, "Filtered"));
}

/* Repeats the request for each page. With `expects_keys`, warns if no key was checked. */
static enum cli_exit keys_check(const struct cli *cli, const struct args *args, struct call *call,
                                bool expects_keys)
{
    const size_t url_size = call->url.size;
    struct scan scan = {.checked_count = 0};

    do {
        call->url.size = url_size;
        call_continue(call);
        if (call_fetch(call) == NULL) {
            return CLI_REFUSED;
        }
        page_print(cli, args, call->json, &scan);
        call_cursor_take(call);
    } while (call->cursor.size > 0);
    (void)fflush(cli->out);
    fprintf(cli->err, "Keys checked: %llu. Violations: %llu.\n",
            (unsigned long long)scan.checked_count, (unsigned long long)scan.violations_count);
    if (scan.checked_count == 0 && expects_keys) {
        cli_note(cli, "found no key that has a schema; see `raftkv schema list`");
    }
    if (scan.is_filtered) {
        cli_note(cli, "keys that this token may not read were not checked");
    }
    return scan.violations_count > 0 || scan.is_filtered ? CLI_INCOMPLETE : CLI_DONE;
}

static enum cli_exit stored_schemas_check(const struct cli *cli, const struct args *args,
                                          bool expects_keys)
{
    struct call call = call_begin(cli, "GET", check_path, args->words[2]);

    url_query(&call.url, "consistent");
    return call_end(&call, keys_check(cli, args, &call, expects_keys));
}

/* -- commands -- */

static enum cli_exit schema_put(const struct cli *cli, const struct args *args,
                                struct rk_bytes schema)
{
    struct call call = call_begin(cli, "PUT", schema_path, args->words[2]);

    url_parameter(&call.url, "format", args->format);
    call.request.body = schema;
    if (args_has(args, ARGS_DRY_RUN)) {
        url_query(&call.url, "dry-run");
        return call_end(&call, keys_check(cli, args, &call, false));
    }
    if (call_fetch(&call) == NULL) {
        return call_end(&call, CLI_REFUSED);
    }
    call_done(&call);
    /* The report in the response is only the first page, and misses writes that raced with the change. */
    if (stored_schemas_check(cli, args, false) == CLI_REFUSED) {
        cli_note(cli, "the schema is set, but the existing keys were not checked");
    }
    return CLI_DONE;
}

enum cli_exit cmd_schema_set(struct cli *cli, const struct args *args)
{
    struct rk_buf schema;

    rk_buf_init(&schema, INPUT_SIZE_MAX);
    enum cli_exit result =
        schema_source_read(cli, args->words[3],
                           args_has(args, ARGS_STRICT) ? SCHEMA_STRICT : SCHEMA_NO_TYPOS, &schema);
    if (result == CLI_DONE) {
        result = schema_put(cli, args, rk_buf_bytes(&schema));
    }
    rk_buf_done(&schema);
    return result;
}

enum cli_exit cmd_schema_get(struct cli *cli, const struct args *args)
{
    struct call call = call_begin(cli, "GET", schema_path, args->words[2]);
    const json_t *schema = call_fetch(&call);

    if (schema == NULL) {
        return call_end(&call, CLI_REFUSED);
    }
    const struct rk_bytes text = rk_bytes_of(json_string_value(json_object_get(schema, "Schema")));
    if (args->json) {
        json_line_print(cli->out, schema);
    } else if (text.size > 0) {
        output_bytes(cli->out, text);
        fputs(text.data[text.size - 1] == '\n' ? "" : "\n", cli->out);
    }
    return call_end(&call, CLI_DONE);
}

static void schemas_print(FILE *file, const json_t *schemas)
{
    struct rk_buf lines;

    rk_buf_init(&lines, CLIENT_BODY_SIZE_MAX);
    rk_buf_append_text(&lines, "PREFIX\tFORMAT\tINDEX\n");
    for (size_t i = 0; i < json_array_size(schemas); i++) {
        const json_t *schema = json_array_get(schemas, i);
        output_append_safe(&lines,
                           rk_bytes_of(json_string_value(json_object_get(schema, "Prefix"))));
        rk_buf_append_byte(&lines, '\t');
        output_append_safe(&lines,
                           rk_bytes_of(json_string_value(json_object_get(schema, "Format"))));
        rk_buf_append_byte(&lines, '\t');
        if (json_object_get(schema, "ModifyIndex") != NULL) {
            rk_buf_append_u64(&lines, reply_take_number(schema, "ModifyIndex"));
        } else {
            rk_buf_append_byte(&lines, '-'); /* the token may not read the prefix */
        }
        rk_buf_append_byte(&lines, '\n');
    }
    output_tabbed(file, rk_buf_bytes(&lines));
    rk_buf_done(&lines);
}

enum cli_exit cmd_schema_list(struct cli *cli, const struct args *args)
{
    struct call call = call_begin(cli, "GET", "/v1/schemas", args->words[2]);
    const json_t *schemas = call_fetch(&call);

    if (schemas == NULL) {
        return call_end(&call, CLI_REFUSED);
    }
    (args->json ? json_line_print : schemas_print)(cli->out, schemas);
    return call_end(&call, CLI_DONE);
}

enum cli_exit cmd_schema_delete(struct cli *cli, const struct args *args)
{
    return call_run(call_begin(cli, "DELETE", schema_path, args->words[2]), NULL);
}

static enum cli_exit value_check(const struct cli *cli, const struct args *args,
                                 struct rk_bytes value)
{
    struct call call = call_begin(cli, "POST", check_path, args->words[2]);

    call.request.body = value;
    enum cli_exit result = call_require(&call);
    const json_t *reply = call_json(&call);
    if (json_is_false(json_object_get(reply, "HasSchema"))) {
        /* A misspelt key must not pass a check in a pipeline. */
        result = cli_fail(cli, CLI_REFUSED, "no schema applies to this key");
    }
    /* A 422 is a schema violation. */
    if (call.response.status == HTTP_STATUS_UNPROCESSABLE_CONTENT) {
        result = CLI_INCOMPLETE;
    }
    if (result != CLI_REFUSED) {
        (void)call_print(&call, NULL);
    }
    return call_end(&call, result);
}

enum cli_exit cmd_schema_check(struct cli *cli, const struct args *args)
{
    struct rk_buf value;

    if (args->words_count < 4) {
        return stored_schemas_check(cli, args, true);
    }
    rk_buf_init(&value, INPUT_SIZE_MAX);
    const enum cli_exit result = input_read(cli, "schema check", args->words[3], &value) == RK_OK
                                     ? value_check(cli, args, rk_buf_bytes(&value))
                                     : CLI_USAGE;
    rk_buf_done(&value);
    return result;
}
