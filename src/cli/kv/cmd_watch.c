/* raftkv kv watch: every change below a prefix, a line each, until it is interrupted. */
#include "cli/entry.h"
#include "cli/event_stream.h"
#include "cli/process/watch_handler.h"

static void key_cells_append(struct rk_buf *line, const json_t *object)
{
    entry_append_text(line, object, "Key");
    entry_append_text(line, object, "Prefix");
    entry_append_text(line, object, "Reason");
    entry_append_value(line, object);
}

/* In `kv watch -- WORD` the word is a prefix, which may begin with a dash. */
enum cli_exit cmd_kv_watch(struct cli *cli, const struct args *args)
{
    static const struct event_stream keys = {.operand = "prefix",
                                             .path = "/v1/watch/",
                                             .query = "",
                                             .listing_path = "/v1/kv/",
                                             .listing_query = "?keys&limit=1",
                                             .cells_append = key_cells_append};

    if (args->words_count > 3 || args_has(args, ARGS_OF_WATCH_COMMAND)) {
        return watch_handler_run(cli, args, (struct listing_source){.name = args->words[2]});
    }
    return event_stream_print(cli, args, &keys);
}
