/* raftkv session: list, info, destroy. */
#include <string.h>

#include "cli/call.h"

enum { SHORT_ID_SIZE = 8, ID_SIZE = 64 };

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

/* Counts the sessions of a response whose ID begins with `prefix`, and copies the last of those IDs. */
static size_t matches_count(const json_t *sessions, const char *prefix, char ret[ID_SIZE])
{
    size_t count = 0;

    for (size_t i = 0; i < json_array_size(sessions); i++) {
        const json_t *session = json_array_get(sessions, i);
        if (strncasecmp(reply_text(session, "ID"), prefix, strlen(prefix)) == 0) {
            reply_take_text(session, "ID", ret, ID_SIZE);
            count++;
        }
    }
    return count;
}

/* A node confirms the destruction of any ID, so only a read can tell that it matches nothing. The request is sent even
 * then, because the read may have hidden the session. */
enum cli_exit cmd_session_destroy(struct cli *cli, const struct args *args)
{
    const char *given = args->words[2];
    const bool is_short = strlen(given) == SHORT_ID_SIZE;
    struct call call = is_short ? call_begin(cli, "GET", "/v1/session/list", NULL)
                                : call_begin(cli, "GET", "/v1/session/info/", given);
    char id[ID_SIZE] = "";

    if (!call_send(&call) && is_short) {
        return call_end(&call, call_refused(&call));
    }
    const json_t *sessions = call_json(&call);
    const size_t count = is_short ? matches_count(sessions, given, id) : json_array_size(sessions);
    const bool is_missing = json_is_array(sessions) && count == 0;
    call_done(&call);
    if (count > 1) {
        return cli_fail(cli, CLI_REFUSED,
                        "%zu sessions begin with %s; `raftkv session list` shows their full IDs",
                        count, given);
    }
    const enum cli_exit result =
        call_run(call_begin(cli, "PUT", "/v1/session/destroy/", *id != '\0' ? id : given), NULL);
    if (result == CLI_DONE && is_missing) {
        cli_note(cli, "warning: no such session: %s%s", given,
                 strlen(given) < SHORT_ID_SIZE ? " (an abbreviation needs eight characters)" : "");
    }
    return result;
}
