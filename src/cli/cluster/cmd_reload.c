/* raftkv reload. Each node has its own files, so the request goes to every member, and to every other node in --addr. */
#include <string.h>

#include "cli/call.h"
#include "cli/member_status.h"
#include "cli/output.h"
#include "tls/restart.h"

enum { TEXT_SIZE_MAX = 64 * 1024 };

static void restart_warn(const struct cli *cli, const char *node,
                         const struct client_response *response)
{
    char names[TLS_RESTART_NAMES_SIZE];
    struct rk_buf safe;

    client_header(response, "X-Raftkv-Restart-Needed:", names, sizeof(names));
    rk_buf_init(&safe, TEXT_SIZE_MAX);
    output_append_safe(&safe, rk_bytes_of(names));
    if (strcmp(names, "unknown") == 0) {
        cli_note(cli,
                 "warning: %s cannot report which settings need a restart: its configuration file "
                 "changed during the reload",
                 node);
    } else if (names[0] != '\0' && strcmp(names, "none") != 0) {
        cli_note(cli, "warning: %s needs a restart to apply %.*s", node, (int)safe.size,
                 (const char *)safe.data);
    }
    rk_buf_done(&safe);
}

/* `shown` is the node's URL as the user knows it, and `name` is for warnings. */
static bool reload(const struct cli *cli, const char *node, const char *shown, const char *name)
{
    struct call call = call_begin(cli, "PUT", node, "/v1/agent/reload");
    struct rk_buf headers;

    rk_buf_init(&headers, TEXT_SIZE_MAX);
    call.response.headers = &headers;
    const bool is_done = call_send(&call);
    call.response.node = shown;
    call.response.outcome = CLIENT_OUTCOME_NONE; /* a reload is always safe to repeat */
    if (!is_done) {
        (void)call_refused(&call);
    } else if (!cli->json) {
        fprintf(cli->out, "%s: reloaded\n", shown);
    }
    if (is_done) {
        restart_warn(cli, name, &call.response);
    }
    call_done(&call);
    rk_buf_done(&headers);
    return is_done;
}

static void name_append(struct rk_buf *names, const char *name)
{
    rk_buf_printf(names, "%s%s", names->size > 0 ? ", " : "", name);
}

/* A script that reloads one node after another must not reload the others before their files are ready. */
static enum cli_exit reload_one(const struct cli *cli, struct survey *survey)
{
    const char *url = cli->nodes.urls[0];
    struct rk_buf others;

    /* First, because the reload may make the node reject this client. */
    struct call call = call_begin(cli, "GET", "/v1/cluster/members", NULL);
    (void)call_send(&call);
    (void)survey_begin_from(cli, &call.response, survey);
    call_done(&call);
    if (!reload(cli, url, url, url)) {
        return CLI_REFUSED;
    }
    rk_buf_init(&others, TEXT_SIZE_MAX);
    for (uint32_t i = 0; survey_has_members(survey) && i < survey->rows_count; i++) {
        if (survey->rows[i].chosen == NULL) {
            name_append(&others, survey->rows[i].name);
        }
    }
    if (!survey_has_members(survey)) {
        cli_note(cli, "warning: only the node in --addr was reloaded, and the other members, if "
                      "any, cannot be listed");
    } else if (others.size > 0) {
        cli_note(cli, "warning: not reloaded: %.*s; pass --all to reload every member",
                 (int)others.size, (const char *)others.data);
    }
    rk_buf_done(&others);
    return CLI_DONE;
}

static bool is_member(const struct survey *survey, const char *url)
{
    for (uint32_t i = 0; survey_has_members(survey) && i < survey->rows_count; i++) {
        if (survey->rows[i].chosen == url) {
            return true;
        }
    }
    return false;
}

/* A member is reloaded at its own address if possible, because an address in --addr may be a load balancer's. */
static enum cli_exit members_reload(const struct cli *cli, const struct survey *survey,
                                    struct rk_buf *missed)
{
    bool has_failed = false;
    char url[SURVEY_URL_SIZE];

    for (uint32_t i = 0; i < survey->rows_count; i++) {
        const struct survey_row *row = &survey->rows[i];
        survey_row_url(row, "", url);
        if (row->why[0] != '\0') {
            cli_note(cli, "%s: %s: %s", row->name, url, row->why);
            name_append(missed, row->name);
        } else if (!reload(cli, url, row->chosen != NULL ? row->chosen : url, row->name)) {
            has_failed = true;
            name_append(missed, row->name);
        }
    }
    return has_failed ? CLI_REFUSED : missed->size > 0 ? CLI_INCOMPLETE : CLI_DONE;
}

static enum cli_exit reload_all(const struct cli *cli, struct survey *survey)
{
    enum cli_exit result = CLI_DONE;
    struct rk_buf missed;

    if (survey_begin_thorough(cli, survey) != CLI_DONE && cli->nodes.count == 1) {
        return CLI_REFUSED; /* a reload would only repeat the error */
    }
    const bool is_complete = survey_is_complete(cli, survey);
    rk_buf_init(&missed, TEXT_SIZE_MAX);
    if (survey_has_members(survey)) {
        result = members_reload(cli, survey, &missed);
    }
    for (uint32_t i = 0; i < cli->nodes.count; i++) {
        const char *url = cli->nodes.urls[i];
        if (!is_member(survey, url) && !reload(cli, url, url, url)) {
            result = CLI_REFUSED;
        }
    }
    if (missed.size > 0) {
        cli_note(cli, "not reloaded: %.*s", (int)missed.size, (const char *)missed.data);
    }
    if (!is_complete && survey->rows_count > 0) {
        cli_note(cli, SURVEY_INCOMPLETE);
    }
    rk_buf_done(&missed);
    return result == CLI_DONE && !is_complete ? CLI_INCOMPLETE : result;
}

enum cli_exit cmd_reload(struct cli *cli, const struct args *args)
{
    static struct survey survey;
    const bool is_for_one =
        args->addr != NULL && cli->nodes.count == 1 && !args_has(args, ARGS_ALL);

    memset(&survey, 0, sizeof(survey));
    return is_for_one ? reload_one(cli, &survey) : reload_all(cli, &survey);
}
