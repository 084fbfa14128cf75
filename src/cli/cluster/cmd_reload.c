/* raftkv reload. Each node has files of its own, so every one that --addr names is asked, not the first that
 * answers. */
#include "cli/cli.h"

enum { STATUS_OK = 200 };

static bool reload(const struct cli *cli, const struct args *args, const char *node)
{
    char url[NODES_URL_SIZE + 32];
    struct client_response response;

    (void)snprintf(url, sizeof(url), "%s/v1/agent/reload", node);
    client_response_init(&response);
    client_call(
        &(struct client_request){.method = "PUT", .url = url, .timeout_ms = CLIENT_CALL_TIMEOUT_MS},
        &response);
    response.node = node;
    response.outcome = CLIENT_OUTCOME_NONE; /* it may always be repeated */
    const bool is_done = response.status == STATUS_OK;
    if (!is_done) {
        (void)cli_refused(cli, "reload", &response);
    } else if (!args->json) {
        fprintf(cli->out, "%s: reloaded\n", node);
    }
    client_response_done(&response);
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
