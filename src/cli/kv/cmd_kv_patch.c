/* raftkv kv patch: changes settings in a JSON or YAML value. */
#include <string.h>

#include "base/net/http_status.h"
#include "cli/input.h"
#include "cli/kv/kv_write.h"
#include "cli/kv/merge_patch.h"
#include "cli/output.h"
#include "cli/sync/dry_run.h"

enum { WORDS_BEFORE_PATCH = 3 }; /* kv patch KEY */

static bool is_whole_patch(const char *operand)
{
    return strcmp(operand, "-") == 0 || operand[0] == '@' ||
           operand[strspn(operand, " \t\r\n")] == '{';
}

static bool patch_read(const struct cli *cli, const struct args *args, struct rk_buf *patch)
{
    const char *const *operands = args->words + WORDS_BEFORE_PATCH;

    if (operands[1] == NULL && is_whole_patch(operands[0])) {
        return input_read_operand(cli, operands[0], patch) == RK_OK;
    }
    for (uint32_t i = 0; operands[i] != NULL; i++) {
        if (is_whole_patch(operands[i])) {
            cli_note(cli, "a whole patch must be the only argument after the key; if a name begins "
                          "with @ or {, put a backslash before it");
            return false;
        }
    }
    return merge_patch_build(cli, operands, patch);
}

static enum cli_exit patch_send(const struct cli *cli, const struct args *args,
                                struct rk_bytes patch)
{
    struct call call = call_begin(cli, "PATCH", "/v1/kv/", args_operand(args, 0));

    call.request.body = patch;
    call.request.is_merge_patch = true;
    return kv_write_run(call, args);
}

/* -- hotfixes -- */

/* Continues after a failure, because the other apps need the hotfix just as urgently. */
static enum cli_exit hotfixes_send(const struct cli *cli, const struct args *args,
                                   struct rk_bytes patch, const json_t *apps)
{
    FILE *report = args->json ? cli->err : cli->out;
    size_t fixed_count = 0;
    size_t failed_count = 0;

    for (size_t i = 0; i < json_array_size(apps); i++) {
        const char *name = json_string_value(json_array_get(apps, i));
        struct call call = call_begin(cli, "PUT", "/v1/apps/hotfix/", name);
        url_parameter(&call.url, "key", args_operand(args, 0));
        call.request.body = patch;
        call.is_paced = true;
        const bool is_done = call_require(&call) == CLI_DONE;
        const bool is_fixed =
            is_done && rk_bytes_has_prefix(rk_buf_bytes(&call.response.body), output_text("true"));
        const char *outcome =
            is_done ? "takes none of these settings from this key" : "did not get the hotfix";
        output_escaped(report, output_text(name));
        fprintf(report, ": %s\n", is_fixed ? "the settings are stable" : outcome);
        (void)fflush(report);
        fixed_count += is_fixed;
        failed_count += !is_done;
        call_done(&call);
    }
    if (failed_count > 0) {
        return cli_fail(cli, CLI_INCOMPLETE,
                        "the key was written, but %zu of %zu apps treat that as an ordinary change",
                        failed_count, json_array_size(apps));
    }
    return fixed_count > 0 ? CLI_DONE
                           : cli_fail(cli, CLI_INCOMPLETE,
                                      "the key was written, but other layers override these "
                                      "settings; see `raftkv app get NAME --explain`");
}

/* The first request verifies the permissions, so that a denied hotfix does not become an ordinary change. */
static enum cli_exit hotfix_run(const struct cli *cli, const struct args *args,
                                struct rk_bytes patch)
{
    struct call call = call_begin(cli, "GET", "/v1/apps/hotfix", NULL);

    url_parameter(&call.url, "key", args_operand(args, 0));
    if (!call_send(&call)) {
        return call_end(&call,
                        call.response.status == HTTP_STATUS_NOT_FOUND
                            ? cli_fail(cli, CLI_REFUSED,
                                       "the server is too old for --now (nothing was written)")
                            : call_refused(&call));
    }
    const json_t *apps = call_json(&call);
    if (json_array_size(apps) == 0) {
        return call_end(&call, cli_fail(cli, CLI_REFUSED,
                                        "no app uses this key, so --now has nothing to hurry "
                                        "(nothing was written)"));
    }
    const enum cli_exit result = patch_send(cli, args, patch);
    return call_end(&call, result == CLI_DONE ? hotfixes_send(cli, args, patch, apps) : result);
}

enum cli_exit cmd_kv_patch(struct cli *cli, const struct args *args)
{
    enum cli_exit result = CLI_DONE;
    struct rk_buf patch;

    if (args_operand(args, 0)[0] == '\0') {
        return cli_fail(cli, CLI_USAGE, "the key is empty");
    }
    rk_buf_init(&patch, INPUT_SIZE_MAX);
    if (!patch_read(cli, args, &patch)) {
        result = CLI_USAGE;
    } else if (args_has(args, ARGS_DRY_RUN)) {
        result = dry_run_patch(cli, args, rk_buf_bytes(&patch));
    } else if (args_has(args, ARGS_NOW)) {
        result = hotfix_run(cli, args, rk_buf_bytes(&patch));
    } else {
        result = patch_send(cli, args, rk_buf_bytes(&patch));
    }
    rk_buf_done(&patch);
    return result;
}
