/* raftkv kv patch: changes settings in a settings file. */
#include <string.h>

#include "cli/input.h"
#include "cli/kv/dry_run.h"
#include "cli/kv/hotfix.h"
#include "cli/kv/kv_write.h"
#include "cli/kv/merge_patch.h"
#include "cli/kv/patch_changes.h"
#include "cli/output.h"
#include "cli/secrets.h"
#include "settings/patch.h"

enum { WORDS_BEFORE_PATCH = 3 }; /* kv patch KEY */
enum { ATTEMPTS_MAX = 200, HEADERS_SIZE_MAX = 64 * 1024 };

struct patching {
    const struct cli *cli;
    const struct args *args;
    const char *const *assignments; /* NULL for a whole patch */
    struct settings_source source;  /* without the text */
    bool is_masked;
    struct merge_patch patch;
    struct rk_buf text; /* the value that the assignments were resolved against */
    uint64_t index;     /* of that value */
};

static bool is_whole_patch(const char *operand)
{
    return strcmp(operand, "-") == 0 || operand[0] == '@' ||
           operand[strspn(operand, " \t\r\n")] == '{';
}

static bool operands_read(struct patching *it)
{
    const struct cli *cli = it->cli;
    const char *const *operands = it->args->words + WORDS_BEFORE_PATCH;

    if (operands[1] == NULL && is_whole_patch(operands[0])) {
        return input_read_operand(cli, operands[0], &it->patch.body) == RK_OK;
    }
    for (uint32_t i = 0; operands[i] != NULL; i++) {
        if (is_whole_patch(operands[i])) {
            cli_note(cli, "a whole patch must be the only argument after the key; if a name begins "
                          "with @ or {, put a backslash before it");
            return false;
        }
    }
    it->assignments = operands;
    return merge_patch_check(cli, operands);
}

/* The server knows which format an app or a schema declares for a key without an extension. */
static enum cli_exit format_fetch(struct patching *it)
{
    struct call call = call_begin(it->cli, "GET", "/v1/kv/", args_operand(it->args, 0));
    char name[sizeof("properties")];
    struct rk_buf headers;

    rk_buf_init(&headers, HEADERS_SIZE_MAX);
    call.response.headers = &headers;
    call.is_paced = true;
    url_parameter(&call.url, "pointer", "/");
    const enum cli_exit result =
        !call_send(&call) && client_may_pass(&call.response) ? call_refused(&call) : CLI_DONE;
    client_header(&call.response, "X-Raftkv-Format:", name, sizeof(name));
    it->source.format = settings_format_parse(rk_bytes_of(name));
    rk_buf_done(&headers);
    return call_end(&call, result);
}

static enum cli_exit assignments_resolve(struct patching *it)
{
    const char *key = args_operand(it->args, 0);
    struct call call = call_begin(it->cli, "GET", "/v1/kv/", key);
    struct settings_source source = it->source;
    struct schema_budget budget = {SETTINGS_PATCH_STEPS};
    struct schema_violation violation;
    struct settings_value value;
    enum cli_exit result = CLI_REFUSED;

    url_query(&call.url, "raw");
    call.is_paced = true;
    if (!call_send(&call)) {
        return call_end(&call, client_is_key_missing(&call.response)
                                   ? cli_fail(it->cli, CLI_REFUSED, "no such key: %s", key)
                                   : call_refused(&call));
    }
    if (it->index == 0 && !args_has(it->args, ARGS_DRY_RUN)) {
        struct secrets secrets = secrets_fetch(it->cli, it->args, (const char *)source.key.data);
        it->is_masked = secrets_hide(&secrets, source.key);
        secrets_done(&secrets);
    }
    it->index = call.response.index;
    source.text = rk_buf_bytes(&call.response.body);
    rk_buf_reset(&it->text);
    rk_buf_append(&it->text, source.text.data, source.text.size);
    if (settings_value_parse(&source, &budget, &value, &violation) == RK_OK &&
        settings_value_has_document(&value, source.document, &violation)) {
        result = merge_patch_build(it->cli, it->assignments, &source, &value, &it->patch);
    } else {
        dry_run_patch_fail(it->cli, it->args, &violation);
    }
    settings_value_done(&value);
    return call_end(&call, result);
}

static enum cli_exit patch_send(struct patching *it, bool *ret_is_written)
{
    struct call call = call_begin(it->cli, "PATCH", "/v1/kv/", args_operand(it->args, 0));
    const bool has_cas = args_has(it->args, ARGS_CAS);

    call.request.body = rk_buf_bytes(&it->patch.body);
    call.request.is_merge_patch = true;
    call.request.header = args_has(it->args, ARGS_NOW) ? HOTFIX_HEADER : NULL;
    if (it->patch.document > 0) {
        url_number(&call.url, "document", it->patch.document);
    }
    if (it->assignments == NULL || has_cas) {
        *ret_is_written = true;
        return kv_write_run(call, it->args);
    }
    url_number(&call.url, "cas", it->index);
    if (!call_send(&call)) {
        return call_end(&call, call_refused(&call));
    }
    *ret_is_written = rk_bytes_has_prefix(rk_buf_bytes(&call.response.body), rk_bytes_of("true"));
    return call_end(&call, *ret_is_written ? call_print(&call, NULL) : CLI_DONE);
}

/* An attempt fails only because another write has succeeded. */
static enum cli_exit patch_write(struct patching *it)
{
    for (uint32_t i = 0; i < ATTEMPTS_MAX; i++) {
        enum cli_exit result = it->assignments != NULL ? assignments_resolve(it) : CLI_DONE;
        bool is_written = false;
        if (result == CLI_DONE && args_has(it->args, ARGS_DRY_RUN)) {
            it->source.document = it->patch.document;
            output_bytes(it->cli->err, rk_buf_bytes(&it->patch.warnings));
            return dry_run_patch(it->cli, it->args, it->source, rk_buf_bytes(&it->patch.body));
        }
        result = result == CLI_DONE ? patch_send(it, &is_written) : result;
        if (result != CLI_DONE || it->assignments == NULL) {
            return result;
        }
        if (is_written) {
            output_bytes(it->cli->err, rk_buf_bytes(&it->patch.warnings));
            const struct settings_source source = {it->source.key, rk_buf_bytes(&it->text),
                                                   it->source.format, it->patch.document};
            patch_changes_print(it->cli, &source, rk_buf_bytes(&it->patch.body), it->is_masked);
            return CLI_DONE;
        }
    }
    return cli_fail(it->cli, CLI_REFUSED,
                    "nothing was written: other writes kept changing the key");
}

static enum cli_exit patch_run(struct patching *it)
{
    const bool is_dry = args_has(it->args, ARGS_DRY_RUN);

    if ((it->assignments != NULL || is_dry) &&
        settings_format_of(it->source.key) == SETTINGS_NONE && format_fetch(it) != CLI_DONE) {
        return CLI_REFUSED;
    }
    if (!args_has(it->args, ARGS_NOW)) {
        return patch_write(it);
    }
    struct call apps = hotfix_begin(it->cli, it->args, true);
    enum cli_exit result = hotfix_permit(&apps);
    result = result == CLI_DONE ? patch_write(it) : result;
    if (result == CLI_DONE) {
        const struct client_request write = {.body = rk_buf_bytes(&it->patch.body),
                                             .is_merge_patch = true};
        result = hotfix_send(&apps, it->args, &write, it->patch.document);
    }
    return call_end(&apps, result);
}

enum cli_exit cmd_kv_patch(struct cli *cli, const struct args *args)
{
    const char *key = args_operand(args, 0);
    struct patching it = {
        .cli = cli, .args = args, .source = {.key = rk_bytes_of(key + strspn(key, "/"))}};

    if (*key == '\0') {
        return cli_fail(cli, CLI_USAGE, "the key is empty");
    }
    if (args_has(args, ARGS_DOCUMENT) && (args->document == 0 || args->document > UINT32_MAX)) {
        return cli_fail(cli, CLI_USAGE, "--document must be a number from 1");
    }
    it.patch.document = it.source.document = (uint32_t)args->document;
    rk_buf_init(&it.patch.body, INPUT_SIZE_MAX);
    rk_buf_init(&it.patch.warnings, SIZE_MAX); /* the arguments limit it */
    rk_buf_init(&it.text, SIZE_MAX);
    const enum cli_exit result = operands_read(&it) ? patch_run(&it) : CLI_USAGE;
    rk_buf_done(&it.patch.body);
    rk_buf_done(&it.patch.warnings);
    rk_buf_done(&it.text);
    return result;
}
