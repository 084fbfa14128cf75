/* raftkv kv patch: changes settings in a JSON or YAML value. */
#include <string.h>

#include "cli/input.h"
#include "cli/kv/hotfix.h"
#include "cli/kv/kv_write.h"
#include "cli/kv/merge_patch.h"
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
    return args_has(args, ARGS_NOW) ? hotfix_run(call, args) : kv_write_run(call, args);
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
    } else {
        result = patch_send(cli, args, rk_buf_bytes(&patch));
    }
    rk_buf_done(&patch);
    return result;
}
