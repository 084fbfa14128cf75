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

/* Prepares a PUT that applies to one catalog node, unless --all was given. */
static struct call service_call(const struct cli *cli, const struct args *args, const char *path,
                                const char *name)
{
    struct call call = call_begin(cli, "PUT", path, name);

    url_parameter(&call.url, "node", args_has(args, ARGS_ALL) ? NULL : registration_node(args));
    return call;
}

/* Like call_run(), but suggests other nodes if the instance was not found. */
static enum cli_exit service_run(struct call call, const struct args *args)
{
    const enum cli_exit result = call_require(&call);

    if (call.response.status == HTTP_STATUS_NOT_FOUND && call.name != NULL &&
        !args_has(args, ARGS_ALL)) {
        service_node_hint(call.cli, args, call.name);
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
        struct call call = service_call(cli, args, REGISTRATION_PATH, NULL);
        rk_buf_append_text(&call.url, REGISTRATION_QUERY);
        call.request.body = rk_buf_bytes(&body);
        result = service_run(call, args);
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
    return service_run(service_call(cli, args, DEREGISTRATION_PATH, args->words[2]), args);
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
    if (is_on && args_has(args, ARGS_HOST) && service_node_is_unknown(cli, args)) {
        return CLI_REFUSED;
    }
    const char *path =
        args_has(args, ARGS_ALL) ? "/v1/catalog/maintenance/" : "/v1/agent/service/maintenance/";
    struct call call = args_has(args, ARGS_HOST)
                           ? service_call(cli, args, "/v1/agent/maintenance", NULL)
                           : service_call(cli, args, path, args->words[2]);
    url_parameter(&call.url, "enable", is_on ? "true" : "false");
    url_parameter(&call.url, "reason", args->words[at + 1]);
    if (args->for_ms != 0) {
        url_query(&call.url, "for=");
        rk_duration_append(args->for_ms, &call.url);
    }
    const bool is_kept =
        is_on && !args_has_any(args, ARGS_LIST(ARGS_HOST, ARGS_ALL, ARGS_UNTIL_RESTART));
    if (is_kept) {
        url_query(&call.url, "keep");
    }
    const enum cli_exit result = service_run(call, args);
    if (is_kept && result == CLI_DONE) {
        cli_note(cli,
                 "the maintenance lasts even if the instance restarts; to drain an instance for a "
                 "restart, use --until-restart");
    }
    return result;
}
