/* raftkv kv du: lists the subfolders of a folder by size. */
#include <inttypes.h>

#include "base/text/typed.h"
#include "cli/call.h"
#include "cli/output.h"

enum { TABLE_SIZE_MAX = 256 << 20 };

/* The caller appends the last cell. */
static void row_begin(struct rk_buf *lines, uint64_t size, uint64_t keys)
{
    char text[RK_SIZE_TEXT_SIZE];

    rk_buf_printf(lines, "%s\t%" PRIu64 "\t", rk_size_text(size, text), keys);
}

static enum cli_exit du_print(const struct cli *cli, const json_t *du)
{
    const json_t *folders = json_object_get(du, "Folders");
    const uint64_t omitted = reply_take_number(du, "FoldersCount") - json_array_size(folders);
    const uint64_t direct_size = reply_take_number(du, "DirectSize");
    const uint64_t direct_keys = reply_take_number(du, "DirectKeys");
    uint64_t other_size = reply_take_number(du, "Size") - direct_size;
    uint64_t other_keys = reply_take_number(du, "Keys") - direct_keys;
    struct rk_buf lines;

    rk_buf_init(&lines, TABLE_SIZE_MAX);
    rk_buf_append_text(&lines, "SIZE\tKEYS\tFOLDER\n");
    for (size_t i = 0; i < json_array_size(folders); i++) {
        const json_t *folder = json_array_get(folders, i);
        row_begin(&lines, reply_take_number(folder, "Size"), reply_take_number(folder, "Keys"));
        reply_append_cell(&lines, folder, "Prefix", '\n');
        other_size -= reply_take_number(folder, "Size");
        other_keys -= reply_take_number(folder, "Keys");
    }
    if (omitted > 0) {
        row_begin(&lines, other_size, other_keys);
        rk_buf_printf(&lines, "(%" PRIu64 " more folder%s)\n", omitted, omitted == 1 ? "" : "s");
    }
    if (direct_keys > 0) {
        row_begin(&lines, direct_size, direct_keys);
        rk_buf_append_text(&lines, "(not in a subfolder)\n");
    }
    row_begin(&lines, reply_take_number(du, "Size"), reply_take_number(du, "Keys"));
    rk_buf_append_text(&lines, "(total)\n");
    output_tabbed(cli->out, rk_buf_bytes(&lines));
    rk_buf_done(&lines);
    if (reply_is_true(du, "Filtered")) {
        cli_note(cli, "only the keys that the token may read are counted");
    }
    return CLI_DONE;
}

enum cli_exit cmd_kv_du(struct cli *cli, const struct args *args)
{
    struct call call = call_begin(cli, "GET", "/v1/du/", args->words[2]);

    url_number(&call.url, "limit", args->limit);
    if (args_has(args, ARGS_STALE)) {
        url_query(&call.url, "stale");
    }
    return call_run(call, du_print);
}
