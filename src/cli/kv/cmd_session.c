/* raftkv session: list, info, destroy. */
#include "cli/call.h"

static void row_append(struct rk_buf *buf, const json_t *session)
{
    reply_append_cell(buf, session, "ID", '\t');
    reply_append_cell(buf, session, "Name", '\t');
    reply_append_cell(buf, session, "Node", '\t');
    reply_append_cell(buf, session, "TTL", '\t');
    reply_append_cell(buf, session, "Behavior", '\n');
}

static enum cli_exit sessions_print(const struct cli *cli, const json_t *sessions)
{
    if (!json_is_array(sessions)) {
        fputs("raftkv: session: the response is not a list of sessions\n", cli->err);
        return CLI_REFUSED;
    }
    return reply_print_table(cli, "ID\tNAME\tNODE\tTTL\tBEHAVIOR\n", sessions, row_append);
}

enum cli_exit cmd_session_list(struct cli *cli, const struct args *args)
{
    (void)args;
    return call_run(call_begin(cli, "GET", "/v1/session/list", NULL), sessions_print);
}

enum cli_exit cmd_session_info(struct cli *cli, const struct args *args)
{
    struct call call = call_begin(cli, "GET", "/v1/session/info/", args->words[2]);
    enum cli_exit result = call_require(&call);
    const json_t *sessions = call_json(&call);

    if (json_is_array(sessions) && json_array_size(sessions) == 0) {
        fprintf(cli->err, "raftkv: %s: no such session: %s\n", call.what, call.name);
        result = CLI_REFUSED;
    }
    return call_end(&call, result == CLI_DONE ? call_print(&call, sessions_print) : result);
}

enum cli_exit cmd_session_destroy(struct cli *cli, const struct args *args)
{
    return call_run(call_begin(cli, "PUT", "/v1/session/destroy/", args->words[2]), NULL);
}
