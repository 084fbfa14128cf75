#include "cli/service/definition_requests.h"

#include <stdlib.h>

#include "cli/call.h"
#include "cli/output.h"
#include "cli/reply.h"
#include "cli/service/definition_files.h"
#include "cli/service/registration.h"

struct kind {
    const char *name;
    const char *id_name;
    const char *register_path;
    const char *register_query;
    const char *deregister_path;
};

static const struct kind service_kind = {"service", "ID", REGISTRATION_PATH, REGISTRATION_QUERY,
                                         DEREGISTRATION_PATH};
static const struct kind check_kind = {"check", "CheckID", "/v1/agent/check/register", "",
                                       "/v1/agent/check/deregister/"};

struct run {
    struct cli *cli;
    const struct args *args;
    const char *node; /* of the latest request */
    bool is_registering;
    bool is_stopped;
    size_t done_count;
    json_t *report; /* for --json */
};

/* Uses the definition's own token, if it has one. */
static bool change_send(struct run *run, struct call *call, const char *token)
{
    struct credentials credentials = run->cli->credentials;

    if (*token != '\0') {
        credentials_set_token(&credentials, token);
        client_choose(&run->cli->nodes, &credentials);
    }
    const bool is_done = call_require(call) == CLI_DONE;
    run->is_stopped =
        !is_done && (call->response.status == 0 || client_is_turned_away(&call->response));
    client_choose(&run->cli->nodes, &run->cli->credentials);
    return is_done;
}

/* A check of an instance is on the host of that instance. */
static bool node_choose(struct run *run, const struct kind *kind, const json_t *definition)
{
    struct call call = call_begin(run->cli, "GET", "", NULL);
    const char *instance = reply_text(definition, kind == &check_kind ? "ServiceID" : "ID");
    const bool is_check = *instance == '\0';
    const char *id = is_check ? reply_text(definition, kind->id_name) : instance;
    const char *node = registration_node_choose(&call, run->args, id, is_check).node;

    run->is_stopped = node == NULL;
    if (run->is_stopped) {
        (void)call_refused(&call);
    } else {
        run->node = node;
    }
    call_done(&call);
    return !run->is_stopped;
}

static bool request_send(struct run *run, const struct kind *kind, const json_t *definition,
                         const json_t *request)
{
    char what[DEFINITION_MESSAGE_SIZE];
    char *body = run->is_registering ? json_dumps(request, JSON_COMPACT) : NULL;
    struct call call = run->is_registering ? call_begin(run->cli, "PUT", kind->register_path, NULL)
                                           : call_begin(run->cli, "PUT", kind->deregister_path,
                                                        reply_text(definition, kind->id_name));

    (void)snprintf(what, sizeof(what), "%s: %s", run->cli->what, reply_text(definition, "Source"));
    call.what = what;
    call.request.body = rk_bytes_of(body);
    url_parameter(&call.url, "node", run->node);
    rk_buf_append_text(&call.url, run->is_registering ? kind->register_query : "");
    const bool is_done = change_send(run, &call, reply_text(definition, "Token"));
    call_done(&call);
    free(body);
    return is_done;
}

static void done_print(const struct run *run, const struct kind *kind, const json_t *request)
{
    const bool is_dry = args_has(run->args, ARGS_DRY_RUN);
    const char *past = run->is_registering ? "Registered" : "Deregistered";
    const char *planned = run->is_registering ? "Would register" : "Would deregister";
    struct rk_buf id;

    rk_buf_init(&id, UINT32_MAX);
    output_append_safe(&id, rk_bytes_of(reply_text(request, kind->id_name)));
    fprintf(run->cli->out, "%s %s ", is_dry ? planned : past, kind->name);
    output_bytes(run->cli->out, rk_buf_bytes(&id));
    fputc('\n', run->cli->out);
    rk_buf_done(&id);
}

static void list_send(struct run *run, const struct kind *kind, const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list) && !run->is_stopped; i++) {
        json_t *definition = json_array_get(list, i);
        json_t *request = json_copy(definition);
        (void)json_object_del(request, "Source");
        (void)json_object_del(request, "Token");
        if (args_has(run->args, ARGS_DRY_RUN) ||
            (node_choose(run, kind, definition) && request_send(run, kind, definition, request))) {
            run->done_count++;
            if (run->args->json) {
                (void)json_array_append_new(run->report, json_pack("{sO}", kind->name, request));
            } else {
                done_print(run, kind, request);
            }
        }
        json_decref(request);
    }
}

static enum cli_exit definitions_send(struct run *run, const struct definitions *definitions)
{
    const size_t count =
        json_array_size(definitions->services) + json_array_size(definitions->checks);

    /* A check can exist only while its service does. */
    if (run->is_registering) {
        list_send(run, &service_kind, definitions->services);
        list_send(run, &check_kind, definitions->checks);
    } else {
        list_send(run, &check_kind, definitions->checks);
        list_send(run, &service_kind, definitions->services);
    }
    if (run->args->json) {
        (void)json_dumpf(run->report, run->cli->out, JSON_COMPACT);
        fputc('\n', run->cli->out);
    }
    if (run->done_count < count) {
        return cli_fail(run->cli, CLI_REFUSED, "%zu of %zu definitions succeeded on node %s",
                        run->done_count, count, run->node);
    }
    return CLI_DONE;
}

enum cli_exit definition_requests_run(struct cli *cli, const struct args *args,
                                      enum definition_action action)
{
    struct run run = {.cli = cli, .args = args, .is_registering = action == DEFINITION_REGISTER};
    struct definitions definitions;
    enum cli_exit result = CLI_USAGE;

    if (args->words_count > 2 || !args_has_only(args, ARGS_FILE, ARGS_NODE, ARGS_DRY_RUN)) {
        return cli_fail(cli, CLI_USAGE,
                        "--file cannot be combined with a name or with flags that describe an "
                        "instance; repeat --file for each file");
    }
    run.node = registration_node(args);
    run.report = json_array();
    definitions_init(&definitions);
    if (definition_files_load(cli, &args->files, &definitions)) {
        result = definitions_send(&run, &definitions);
    }
    definitions_done(&definitions);
    json_decref(run.report);
    return result;
}
