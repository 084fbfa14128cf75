/* raftkv txn: the operations of a file, all of them or none. */
#include "cli/call.h"
#include "cli/input.h"

enum cli_exit cmd_txn(struct cli *cli, const struct args *args)
{
    struct rk_buf body;
    enum cli_exit result = CLI_USAGE;

    cli->json = true; /* the results have no other format */
    rk_buf_init(&body, INPUT_SIZE_MAX);
    if (input_read(cli, "txn", args->words[1], &body) == RK_OK) {
        struct call call = call_begin(cli, "PUT", "/v1/txn", NULL);
        call.request.body = rk_buf_bytes(&body);
        result = call_run(call, NULL);
    }
    rk_buf_done(&body);
    return result;
}
