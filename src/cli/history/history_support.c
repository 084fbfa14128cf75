#include "cli/history/history_support.h"

#include "base/net/http_status.h"
#include "cli/call.h"

static void old_node_report(const struct cli *cli, const char *node)
{
    cli_note(cli,
             "%s: the node's version has no key history; upgrade all nodes, and then run "
             "`raftkv history enable`",
             node);
}

bool history_support_require(const struct cli *cli)
{
    struct call call = call_begin(cli, "GET", "/v1/history/config", NULL);

    (void)call_send(&call);
    const uint32_t status = call.response.status; /* even a 403 shows that the route exists */
    if (status == HTTP_STATUS_NOT_FOUND) {
        old_node_report(cli, call.response.node);
    } else if (status == 0) {
        (void)cli_refused(cli, cli->what, &call.response);
    }
    call_done(&call);
    return status != HTTP_STATUS_NOT_FOUND && status != 0;
}

bool history_support_honors_at(const struct cli *cli, const struct client_response *response)
{
    if (response->has_at ||
        (response->status != HTTP_STATUS_OK && response->status != HTTP_STATUS_NOT_FOUND)) {
        return true;
    }
    old_node_report(cli, response->node);
    return false;
}

enum cli_exit history_support_refused(const struct cli *cli, const struct client_response *response)
{
    const bool may_be_old =
        response->status == HTTP_STATUS_BAD_REQUEST || response->status == HTTP_STATUS_NOT_FOUND;

    return may_be_old && !history_support_require(cli) ? CLI_REFUSED
                                                       : cli_refused(cli, cli->what, response);
}
