/* raftkv reload. Each node has its own files, so the request goes to every node in --addr. */
#include "cli/call.h"

static bool reload(const struct cli *cli, const struct args *args, const char *node)
{
    struct call call = call_begin(cli, "PUT", node, "/v1/agent/reload");
    const bool is_done = call_send(&call);

    call.response.node = node;
    call.response.outcome = CLIENT_OUTCOME_NONE; /* a reload is always safe to repeat */
    if (!is_done) {
        (void)call_refused(&call);
    } else if (!args->json) {
        fprintf(cli->out, "%s: reloaded\n", node);
    }
    call_done(&call);
    return is_done;
}

enum cli_exit cmd_reload(struct cli *cli, const struct args *args)
{
    bool are_done = true;

    for (uint32_t i = 0; i < cli->nodes.count; i++) {
        are_done = reload(cli, args, cli->nodes.urls[i]) && are_done;
    }
    return are_done ? CLI_DONE : CLI_REFUSED;
}
