/* raftkv service: register, deregister, maintenance. */
#include <string.h>

#include "base/net/http_status.h"
#include "base/text/parse.h"
#include "cli/call.h"
#include "cli/service/definition_files.h"
#include "cli/service/definition_requests.h"
#include "cli/service/registration.h"
#include "cli/service/service_node.h"
#include "cli/warning.h"

/* Returns the catalog node for the instance `id`, as in own_host_choose(), or NULL after reporting a failure. */
static const char *node_choose(const struct cli *cli, const struct args *args, const char *id)
{
    struct call call = call_begin(cli, "GET", "", NULL);
    const char *node = registration_node_choose(&call, args, id, false).node;

    if (node == NULL) {
        (void)call_refused(&call);
    }
    call_done(&call);
    return node;
}

/* Prepares a PUT that applies to one catalog node, unless `node` is NULL. */
static struct call service_call(const struct cli *cli, const char *node, const char *path,
                                const char *name)
{
    struct call call = call_begin(cli, "PUT", path, name);

    url_parameter(&call.url, "node", node);
    return call;
}

/* Like call_run(), but suggests other nodes if the instance was not found. */
static enum cli_exit service_run(struct call call, const char *node)
{
    const enum cli_exit result = call_require(&call);

    if (call.response.status == HTTP_STATUS_NOT_FOUND && call.name != NULL && node != NULL) {
        service_node_hint(call.cli, node, call.name);
    }
    return call_end(&call, result == CLI_DONE ? call_print(&call, NULL) : result);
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
        warning_print(rk_bytes_of(hint));
    }
    return true;
}

enum cli_exit cmd_service_register(struct cli *cli, const struct args *args)
{
    const struct registration registration = {
        .what = cli->what, .name = args->words[2], .id = args->id};
    enum cli_exit result = CLI_USAGE;
    struct rk_buf body;

    if (args_has(args, ARGS_FILE)) {
        return definition_requests_run(cli, args, DEFINITION_REGISTER);
    }
    if (!name_is_given(args)) {
        return cli_usage(cli, args);
    }
    rk_buf_init(&body, REGISTRATION_SIZE_MAX);
    if (registration_write(cli, args, &registration, &body)) {
        const char *node = node_choose(cli, args, args->id != NULL ? args->id : args->words[2]);
        struct call call = service_call(cli, node, REGISTRATION_PATH, NULL);
        rk_buf_append_text(&call.url, REGISTRATION_QUERY);
        call.request.body = rk_buf_bytes(&body);
        result = node != NULL ? service_run(call, node) : call_end(&call, CLI_REFUSED);
    }
    rk_buf_done(&body);
    return result;
}

enum cli_exit cmd_service_deregister(struct cli *cli, const struct args *args)
{
    if (args_has(args, ARGS_FILE)) {
        return definition_requests_run(cli, args, DEFINITION_DEREGISTER);
    }
    if (!name_is_given(args)) {
        return cli_usage(cli, args);
    }
    const char *node = node_choose(cli, args, args->words[2]);
    return node != NULL
               ? service_run(service_call(cli, node, DEREGISTRATION_PATH, args->words[2]), node)
               : CLI_REFUSED;
}

static void maintenance_describe(struct call *call, const struct args *args, uint32_t at)
{
    url_parameter(&call->url, "enable", strcmp(args->words[at], "on") == 0 ? "true" : "false");
    url_parameter(&call->url, "reason", args->words[at + 1]);
    if (args->for_ms != 0) {
        url_query(&call->url, "for=");
        rk_duration_append(args->for_ms, &call->url);
    }
}

/* The machine may have instances under both its name and its address. */
static enum cli_exit host_maintain(struct cli *cli, const struct args *args, bool is_on)
{
    const char *node = node_choose(cli, args, NULL);

    if (node == NULL || (is_on && service_node_is_unknown(cli, node))) {
        return CLI_REFUSED;
    }
    struct call call = service_call(cli, node, "/v1/agent/maintenance", NULL);
    maintenance_describe(&call, args, 2);
    const enum cli_exit result = service_run(call, node);
    const char *other = result == CLI_DONE ? node_choose(cli, args, "") : NULL;
    if (other == NULL || strcmp(other, node) == 0) {
        return other != NULL ? CLI_DONE : CLI_REFUSED;
    }
    call = service_call(cli, other, "/v1/agent/maintenance", NULL);
    maintenance_describe(&call, args, 2);
    const bool is_done = call_send(&call);
    /* Scripts whose token may write only the name must keep working. */
    if (!is_done && call.response.is_denied) {
        cli_note(
            cli,
            "warning: this machine also has instances on node %s, which the token may not change",
            other);
        return call_end(&call, CLI_DONE);
    }
    return call_end(&call, is_done ? CLI_DONE : call_refused(&call));
}

enum cli_exit cmd_service_maintenance(struct cli *cli, const struct args *args)
{
    const uint32_t at = args_has(args, ARGS_HOST) ? 2 : 3; /* position of "on" or "off" */
    const bool is_on = at < args->words_count && strcmp(args->words[at], "on") == 0;

    if (args->words_count <= at || args->words_count > at + 2 ||
        (!is_on && (args->for_ms != 0 || args_has(args, ARGS_UNTIL_RESTART)))) {
        return cli_usage(cli, args);
    }
    if (!is_on && strcmp(args->words[at], "off") != 0) {
        return cli_fail(cli, CLI_USAGE, "expected on or off, got %s", args->words[at]);
    }
    if (args_has(args, ARGS_HOST)) {
        return host_maintain(cli, args, is_on);
    }
    const bool is_of_all = args_has(args, ARGS_ALL);
    const char *node = is_of_all ? NULL : node_choose(cli, args, args->words[2]);
    if (!is_of_all && node == NULL) {
        return CLI_REFUSED;
    }
    const char *path = is_of_all ? "/v1/catalog/maintenance/" : "/v1/agent/service/maintenance/";
    struct call call = service_call(cli, node, path, args->words[2]);
    maintenance_describe(&call, args, at);
    const bool is_kept = is_on && !is_of_all && !args_has(args, ARGS_UNTIL_RESTART);
    if (is_kept) {
        url_query(&call.url, "keep");
    }
    const enum cli_exit result = service_run(call, node);
    if (is_kept && result == CLI_DONE) {
        cli_note(cli,
                 "the maintenance lasts even if the instance restarts; to drain an instance for a "
                 "restart, use --until-restart");
    }
    return result;
}
