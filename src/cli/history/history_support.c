#include "cli/history/history_support.h"

enum { STATUS_OK = 200, STATUS_BAD_REQUEST = 400, STATUS_NOT_FOUND = 404 };

static void old_node_report(const struct cli *cli, const char *what, const char *node)
{
    fprintf(cli->err,
            "raftkv: %s: %s: the node's version has no key history; upgrade all nodes, and then "
            "run `raftkv history enable`\n",
            what, node);
}

bool history_support_require(const struct cli *cli, const char *what)
{
    const struct client_request request = {
        .method = "GET", .url = "/v1/history/config", .timeout_ms = CLIENT_CALL_TIMEOUT_MS};
    struct client_response response;

    client_response_init(&response);
    client_call(&request, &response);
    const uint32_t status = response.status; /* even a 403 shows that the route exists */
    if (status == STATUS_NOT_FOUND) {
        old_node_report(cli, what, response.node);
    } else if (status == 0) {
        (void)cli_refused(cli, what, &response);
    }
    client_response_done(&response);
    return status != STATUS_NOT_FOUND && status != 0;
}

bool history_support_honors_at(const struct cli *cli, const char *what,
                               const struct client_response *response)
{
    if (response->has_at ||
        (response->status != STATUS_OK && response->status != STATUS_NOT_FOUND)) {
        return true;
    }
    old_node_report(cli, what, response->node);
    return false;
}

enum cli_exit history_support_refused(const struct cli *cli, const char *what,
                                      const struct client_response *response)
{
    const bool may_be_old =
        response->status == STATUS_BAD_REQUEST || response->status == STATUS_NOT_FOUND;

    return may_be_old && !history_support_require(cli, what) ? CLI_REFUSED
                                                             : cli_refused(cli, what, response);
}
