/* raftkv kv forget: erases the history of a key or folder. */
#include "cli/change.h"
#include "cli/confirm.h"
#include "cli/history/history_call.h"

static enum cli_exit forget_run(struct history_call *call, const struct args *args)
{
    const char *of_folder = *call->key == '\0'
                                ? "Permanently erase the history of all keys?"
                                : "Permanently erase the history of every key in this folder?";

    /* With --recurse missing or misplaced, the user would otherwise believe that a secret is gone. */
    if (!history_call_versions(call, NULL, 1)) {
        return CLI_REFUSED;
    }
    if (json_array_size(call->body) == 0) {
        history_call_miss_report(call, "no history");
    }
    if (!confirm_ask(call->cli, args, call->what,
                     call->is_recursive ? of_folder
                                        : "Permanently erase the history of this key?")) {
        return CLI_REFUSED;
    }
    history_call_url(call, "/v1/history/kv/");
    if (!history_call_send(call, "DELETE")) {
        return history_call_refused(call);
    }
    if (args->json) {
        change_print(call->cli, &call->response);
    }
    return CLI_DONE;
}

enum cli_exit cmd_kv_forget(struct cli *cli, const struct args *args)
{
    struct history_call call;

    if (!history_call_init(&call, cli, args, "kv forget")) {
        return CLI_USAGE;
    }
    const enum cli_exit result = forget_run(&call, args);
    history_call_done(&call);
    return result;
}
