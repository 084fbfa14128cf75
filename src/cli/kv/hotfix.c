#include "cli/kv/hotfix.h"

#include "base/net/http_status.h"
#include "cli/kv/kv_write.h"
#include "cli/output.h"

/* Without an app, the request lists the apps that use the key. */
static struct call hotfix_call(const struct cli *cli, const struct args *args, const char *app,
                               const struct client_request *write)
{
    struct call call = app == NULL ? call_begin(cli, "GET", "/v1/apps/hotfix", NULL)
                                   : call_begin(cli, "PUT", "/v1/apps/hotfix/", app);

    url_parameter(&call.url, "key", args_operand(args, 0));
    if (!write->is_merge_patch) {
        url_query(&call.url, "raw");
    }
    return call;
}

/* Continues after a failure, because the other apps need the hotfix just as urgently. */
static enum cli_exit hotfixes_send(const struct cli *cli, const struct args *args,
                                   const struct client_request *write, const json_t *apps)
{
    FILE *report = args->json ? cli->err : cli->out;
    size_t fixed_count = 0;
    size_t failed_count = 0;

    for (size_t i = 0; i < json_array_size(apps); i++) {
        const char *name = json_string_value(json_array_get(apps, i));
        struct call call = hotfix_call(cli, args, name, write);
        call.request.body = write->body;
        call.is_paced = true;
        const bool is_done = call_require(&call) == CLI_DONE;
        const bool is_fixed =
            is_done && rk_bytes_has_prefix(rk_buf_bytes(&call.response.body), output_text("true"));
        const char *outcome =
            is_done ? "takes none of these settings from this key" : "did not get the hotfix";
        output_escaped(report, output_text(name));
        fprintf(report, ": %s\n", is_fixed ? "the settings are stable" : outcome);
        (void)fflush(report);
        fixed_count += is_fixed;
        failed_count += !is_done;
        call_done(&call);
    }
    if (failed_count > 0) {
        return cli_fail(cli, CLI_INCOMPLETE,
                        "the key was written, but %zu of %zu apps treat that as an ordinary change",
                        failed_count, json_array_size(apps));
    }
    return fixed_count > 0 ? CLI_DONE
                           : cli_fail(cli, CLI_INCOMPLETE,
                                      "the key was written, but other layers override these "
                                      "settings; see `raftkv app get NAME --explain`");
}

/* Verifies the permissions before the write, so that a denied hotfix does not become an ordinary change. */
static enum cli_exit apps_fetch(struct call *call)
{
    if (!call_send(call)) {
        return call->response.status == HTTP_STATUS_NOT_FOUND
                   ? cli_fail(call->cli, CLI_REFUSED,
                              "the server is too old for --now (nothing was written)")
                   : call_refused(call);
    }
    return json_array_size(call_json(call)) > 0
               ? CLI_DONE
               : cli_fail(
                     call->cli, CLI_REFUSED,
                     "no app uses this key, so --now has nothing to hurry (nothing was written)");
}

enum cli_exit hotfix_run(struct call write, const struct args *args)
{
    const struct client_request request = write.request;
    struct call apps = hotfix_call(write.cli, args, NULL, &request);
    enum cli_exit result = apps_fetch(&apps);

    if (result != CLI_DONE) {
        call_done(&write);
        return call_end(&apps, result);
    }
    write.request.header = "X-Raftkv-Hotfix: true";
    result = kv_write_run(write, args);
    if (result == CLI_DONE) {
        result = hotfixes_send(apps.cli, args, &request, call_json(&apps));
    }
    return call_end(&apps, result);
}
