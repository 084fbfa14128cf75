/* raftkv leader: transfer. */
#include "cli/call.h"

enum cli_exit cmd_leader_transfer(struct cli *cli, const struct args *args)
{
    const char *heir = args->words_count > 2 ? args->words[2] : NULL;
    struct call call = call_begin(cli, "POST", "/v1/operator/raft/transfer-leader", NULL);

    url_parameter(&call.url, "id", heir);
    return call_run(call, NULL);
}
