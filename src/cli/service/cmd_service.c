/* raftkv service: register, deregister, maintenance. */
#include <string.h>

#include "base/text/parse.h"
#include "cli/change.h"
#include "cli/output.h"
#include "cli/service/definition_files.h"
#include "cli/service/definition_requests.h"
#include "cli/service/registration.h"
#include "cli/service/service_node.h"
#include "cli/warning.h"

enum { STATUS_NOT_FOUND = 404 };

static void query_begin(const struct args *args, struct rk_buf *query)
{
    rk_buf_init(query, CLIENT_URL_SIZE_MAX);
    if (!args_has(args, ARGS_ALL)) {
        registration_node_append(args, query);
    }
}

static enum cli_exit service_ask(const struct cli *cli, const struct args *args,
                                 const struct change *change)
{
    const bool is_of_instance = change->member != NULL && !args_has(args, ARGS_ALL);
    struct client_response response;

    client_response_init(&response);
    const enum cli_exit result = change_ask(cli, change, &response);
    if (result == CLI_DONE && args->json) {
        change_print(cli, &response);
    } else if (response.status == STATUS_NOT_FOUND && is_of_instance) {
        service_node_hint(cli, args, change->what, change->member);
    }
    client_response_done(&response);
    return result;
}

/* Asks, and frees `query`. */
static enum cli_exit service_change(const struct cli *cli, const struct args *args,
                                    struct change change, struct rk_buf *query)
{
    enum cli_exit result = CLI_USAGE;

    rk_buf_append_byte(query, '\0');
    change.method = "PUT";
    change.query = (const char *)query->data;
    change.timeout_ms = CLIENT_CALL_TIMEOUT_MS;
    if (rk_buf_status(query) == RK_OK) {
        result = service_ask(cli, args, &change);
    } else {
        fprintf(cli->err, "raftkv: %s: the node's name or the reason is too long\n", change.what);
    }
    rk_buf_done(query);
    return result;
}

/* Validates the form without --file. The consul command takes a file where raftkv takes a name. Such a name is
 * valid, so it only causes a warning. */
static bool name_is_given(const struct args *args)
{
    char hint[DEFINITION_MESSAGE_SIZE];

    if (args->words_count < 3 || args_has(args, ARGS_DRY_RUN)) {
        return false;
    }
    if (definition_file_exists(args->words[2])) {
        (void)snprintf(hint, sizeof(hint),
                       "%.255s is used as the name of a service; to read the definitions in that "
                       "file, use --file %.255s",
                       args->words[2], args->words[2]);
        warning_print(output_text(hint));
    }
    return true;
}

enum cli_exit cmd_service_register(struct cli *cli, const struct args *args)
{
    struct change change = {.what = "service register", .path = REGISTRATION_PATH};
    const struct registration registration = {.what = change.what, .id = args->id};
    enum cli_exit result = CLI_USAGE;
    struct rk_buf query;
    struct rk_buf body;

    if (args_has(args, ARGS_FILE)) {
        return definition_requests_run(cli, args, DEFINITION_REGISTER);
    }
    if (!name_is_given(args)) {
        return cli_usage(cli, args);
    }
    rk_buf_init(&body, REGISTRATION_SIZE_MAX);
    if (registration_write(cli, args, &registration, &body)) {
        change.body = rk_buf_bytes(&body);
        query_begin(args, &query);
        rk_buf_append_text(&query, REGISTRATION_QUERY);
        result = service_change(cli, args, change, &query);
    }
    rk_buf_done(&body);
    return result;
}

enum cli_exit cmd_service_deregister(struct cli *cli, const struct args *args)
{
    const struct change change = {
        .what = "service deregister", .path = DEREGISTRATION_PATH, .member = args->words[2]};
    struct rk_buf query;

    if (args_has(args, ARGS_FILE)) {
        return definition_requests_run(cli, args, DEFINITION_DEREGISTER);
    }
    if (!name_is_given(args)) {
        return cli_usage(cli, args);
    }
    query_begin(args, &query);
    return service_change(cli, args, change, &query);
}

static struct change maintenance_target(const struct args *args)
{
    struct change change = {.what = "service maintenance", .path = "/v1/agent/maintenance"};

    if (!args_has(args, ARGS_HOST)) {
        change.path = args_has(args, ARGS_ALL) ? "/v1/catalog/maintenance/"
                                               : "/v1/agent/service/maintenance/";
        change.member = args->words[2];
    }
    return change;
}

static void maintenance_query(const struct args *args, bool is_on, const char *reason,
                              struct rk_buf *query)
{
    query_begin(args, query);
    rk_buf_append_byte(query, query->size == 0 ? '?' : '&');
    rk_buf_append_text(query, is_on ? "enable=true" : "enable=false");
    if (reason != NULL) {
        rk_buf_append_text(query, "&reason=");
        client_append_key(query, reason);
    }
    if (args->for_ms != 0) {
        rk_buf_append_text(query, "&for=");
        rk_duration_append(args->for_ms, query);
    }
}

enum cli_exit cmd_service_maintenance(struct cli *cli, const struct args *args)
{
    const uint32_t at = args_has(args, ARGS_HOST) ? 2 : 3; /* of "on" or "off" */
    const bool is_on = at < args->words_count && strcmp(args->words[at], "on") == 0;
    struct rk_buf query;

    if (args->words_count <= at || args->words_count > at + 2 || (!is_on && args->for_ms != 0)) {
        return cli_usage(cli, args);
    }
    if (!is_on && strcmp(args->words[at], "off") != 0) {
        fprintf(cli->err, "raftkv: service maintenance: expected on or off, got %s\n",
                args->words[at]);
        return CLI_USAGE;
    }
    if (is_on && args_has(args, ARGS_HOST) &&
        service_node_is_unknown(cli, args, "service maintenance")) {
        return CLI_REFUSED;
    }
    maintenance_query(args, is_on, args->words[at + 1], &query);
    return service_change(cli, args, maintenance_target(args), &query);
}
