/* raftkv schema: manages the schemas of key prefixes, and checks values against them. */
#include "cli/change.h"
#include "cli/input.h"
#include "cli/output.h"
#include "cli/reply.h"
#include "cli/violation.h"

enum { STATUS_VIOLATION = 422, QUERY_SIZE = CLIENT_URL_SIZE_MAX };

static const char schema_path[] = "/v1/schema/";
static const char check_path[] = "/v1/schema-check/";

static struct change request_of(const char *what, const char *method, const char *path,
                                const struct args *args)
{
    return (struct change){.what = what,
                           .method = method,
                           .path = path,
                           .member = args->words[2],
                           .timeout_ms = CLIENT_CALL_TIMEOUT_MS};
}

/* Returns the parsed response, or NULL after reporting the failure. */
static json_t *ask(const struct cli *cli, const struct change *request)
{
    struct client_response response;
    json_t *reply = NULL;

    client_response_init(&response);
    if (change_ask(cli, request, &response) == CLI_DONE) {
        /* reply_parse() turns integers into reals, which --json would print as 1.0. */
        reply = json_loadb((const char *)response.body.data, response.body.size, 0, NULL);
        if (reply == NULL) {
            fprintf(cli->err, "raftkv: %s: the response is not JSON\n", request->what);
        }
    }
    client_response_done(&response);
    return reply;
}

static void json_line_print(FILE *file, const json_t *value)
{
    (void)json_dumpf(value, file, JSON_COMPACT | JSON_ENSURE_ASCII);
    fputc('\n', file);
}

/* -- checking stored keys -- */

struct scan {
    struct change request;
    char query[QUERY_SIZE];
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

/* Repeats the request for each page. Its query must not be empty. With `expects_keys`, warns if no key was checked. */
static enum cli_exit keys_check(const struct cli *cli, const struct args *args,
                                const struct change *request, bool expects_keys)
{
    struct scan scan = {.request = *request};

    for (bool has_more = true; has_more;) {
        json_t *page = ask(cli, &scan.request);
        if (page == NULL) {
            return CLI_REFUSED;
        }
        page_print(cli, args, page, &scan);
        const char *after = json_string_value(json_object_get(page, "ContinueAfter"));
        has_more = after != NULL;
        (void)snprintf(scan.query, sizeof(scan.query), "%s&start-after=%s", request->query,
                       has_more ? after : "");
        scan.request.query = scan.query;
        json_decref(page);
    }
    (void)fflush(cli->out);
    fprintf(cli->err, "Keys checked: %llu. Violations: %llu.\n",
            (unsigned long long)scan.checked_count, (unsigned long long)scan.violations_count);
    if (scan.checked_count == 0 && expects_keys) {
        fputs("raftkv: schema check: found no key that has a schema; see `raftkv schema list`\n",
              cli->err);
    }
    if (scan.is_filtered) {
        fprintf(cli->err, "raftkv: %s: keys that this token may not read were not checked\n",
                request->what);
    }
    return scan.violations_count > 0 || scan.is_filtered ? CLI_INCOMPLETE : CLI_DONE;
}

static enum cli_exit stored_schemas_check(const struct cli *cli, const struct args *args,
                                          const char *what, bool expects_keys)
{
    struct change request = request_of(what, "GET", check_path, args);

    request.query = "?consistent";
    return keys_check(cli, args, &request, expects_keys);
}

/* -- commands -- */

static enum cli_exit schema_put(const struct cli *cli, const struct args *args,
                                struct rk_bytes schema)
{
    struct change request = request_of("schema set", "PUT", schema_path, args);
    char query[64];

    (void)snprintf(query, sizeof(query), "?format=%s%s",
                   args->format != NULL ? args->format : "json",
                   args_has(args, ARGS_DRY_RUN) ? "&dry-run" : "");
    request.query = query;
    request.body = schema;
    if (args_has(args, ARGS_DRY_RUN)) {
        return keys_check(cli, args, &request, false);
    }
    json_t *report = ask(cli, &request);
    if (report == NULL) {
        return CLI_REFUSED;
    }
    json_decref(report);
    /* The report in the response is only the first page, and misses writes that raced with the change. */
    if (stored_schemas_check(cli, args, request.what, false) == CLI_REFUSED) {
        fputs("raftkv: schema set: the schema is set, but the existing keys were not checked\n",
              cli->err);
    }
    return CLI_DONE;
}

enum cli_exit cmd_schema_set(struct cli *cli, const struct args *args)
{
    struct rk_buf schema;

    rk_buf_init(&schema, INPUT_SIZE_MAX);
    const enum cli_exit result =
        input_read_text(cli, "schema set", args->words[3], &schema) == RK_OK
            ? schema_put(cli, args, rk_buf_bytes(&schema))
            : CLI_USAGE;
    rk_buf_done(&schema);
    return result;
}

enum cli_exit cmd_schema_get(struct cli *cli, const struct args *args)
{
    const struct change request = request_of("schema get", "GET", schema_path, args);
    json_t *schema = ask(cli, &request);

    if (schema == NULL) {
        return CLI_REFUSED;
    }
    const struct rk_bytes text = output_text(json_string_value(json_object_get(schema, "Schema")));
    if (args->json) {
        json_line_print(cli->out, schema);
    } else if (text.size > 0) {
        output_bytes(cli->out, text);
        fputs(text.data[text.size - 1] == '\n' ? "" : "\n", cli->out);
    }
    json_decref(schema);
    return CLI_DONE;
}

static void schemas_print(FILE *file, const json_t *schemas)
{
    struct rk_buf lines;

    rk_buf_init(&lines, CLIENT_BODY_SIZE_MAX);
    rk_buf_append_text(&lines, "PREFIX\tFORMAT\tINDEX\n");
    for (size_t i = 0; i < json_array_size(schemas); i++) {
        const json_t *schema = json_array_get(schemas, i);
        output_append_safe(&lines,
                           output_text(json_string_value(json_object_get(schema, "Prefix"))));
        rk_buf_append_byte(&lines, '\t');
        output_append_safe(&lines,
                           output_text(json_string_value(json_object_get(schema, "Format"))));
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
    const struct change request = request_of("schema list", "GET", "/v1/schemas", args);
    json_t *schemas = ask(cli, &request);

    if (schemas == NULL) {
        return CLI_REFUSED;
    }
    (args->json ? json_line_print : schemas_print)(cli->out, schemas);
    json_decref(schemas);
    return CLI_DONE;
}

enum cli_exit cmd_schema_delete(struct cli *cli, const struct args *args)
{
    const struct change request = request_of("schema delete", "DELETE", schema_path, args);

    return change_run(cli, args, &request);
}

static enum cli_exit value_check(const struct cli *cli, const struct args *args,
                                 struct rk_bytes value)
{
    struct change request = request_of("schema check", "POST", check_path, args);
    struct client_response response;

    request.body = value;
    client_response_init(&response);
    enum cli_exit result = change_ask(cli, &request, &response);
    json_t *reply = reply_parse(&response);
    if (json_is_false(json_object_get(reply, "HasSchema"))) {
        /* A misspelt key must not pass a check in a pipeline. */
        fputs("raftkv: schema check: no schema applies to this key\n", cli->err);
        result = CLI_REFUSED;
    }
    if (response.status == STATUS_VIOLATION) {
        result = CLI_INCOMPLETE;
    }
    if (args->json && result != CLI_REFUSED) {
        change_print(cli, &response);
    }
    json_decref(reply);
    client_response_done(&response);
    return result;
}

enum cli_exit cmd_schema_check(struct cli *cli, const struct args *args)
{
    struct rk_buf value;

    if (args->words_count < 4) {
        return stored_schemas_check(cli, args, "schema check", true);
    }
    rk_buf_init(&value, INPUT_SIZE_MAX);
    const enum cli_exit result = input_read(cli, "schema check", args->words[3], &value) == RK_OK
                                     ? value_check(cli, args, rk_buf_bytes(&value))
                                     : CLI_USAGE;
    rk_buf_done(&value);
    return result;
}
