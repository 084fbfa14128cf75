#include "cli/kv/hotfix.h"

#include "cli/kv/kv_write.h"
#include "cli/output.h"

enum { HEADERS_SIZE_MAX = 64 * 1024 };

/* Without an app, the request lists the apps that use the key. */
static struct call hotfix_call(const struct cli *cli, const struct args *args, const char *app,
                               bool is_patch)
{
    struct call call = app == NULL ? call_begin(cli, "GET", "/v1/apps/hotfix", NULL)
                                   : call_begin(cli, "PUT", "/v1/apps/hotfix/", app);

    url_parameter(&call.url, "key", args_operand(args, 0));
    if (!is_patch) {
        url_query(&call.url, "raw");
    }
    return call;
}

struct call hotfix_begin(const struct cli *cli, const struct args *args, bool is_patch)
{
    return hotfix_call(cli, args, NULL, is_patch);
}

/* Continues after a failure, because the other apps need the hotfix just as urgently. */
enum cli_exit hotfix_send(struct call *listing, const struct args *args,
                          const struct client_request *write, uint32_t document)
{
    const struct cli *cli = listing->cli;
    const json_t *apps = call_json(listing);
    bool is_partial = false;
    FILE *report = args->json ? cli->err : cli->out;
    size_t fixed_count = 0;
    size_t failed_count = 0;

    for (size_t i = 0; i < json_array_size(apps); i++) {
        const char *name = json_string_value(json_array_get(apps, i));
        struct call call = hotfix_call(cli, args, name, write->is_merge_patch);
        char overridden[sizeof("true")];
        struct rk_buf headers;
        rk_buf_init(&headers, HEADERS_SIZE_MAX);
        call.response.headers = &headers;
        if (document > 0) {
            url_number(&call.url, "document", document);
        }
        call.request.body = write->body;
        call.is_paced = true;
        const bool is_done = call_require(&call) == CLI_DONE;
        const bool is_fixed =
            is_done && rk_bytes_has_prefix(rk_buf_bytes(&call.response.body), rk_bytes_of("true"));
        const char *outcome =
            is_done ? "takes none of these settings from this key" : "did not get the hotfix";
        client_header(&call.response, "X-Raftkv-Overridden:", overridden, sizeof(overridden));
        if (is_fixed) {
            is_partial |= *overridden != '\0';
            outcome = *overridden != '\0' ? "serves only some of the new values"
                                          : "the settings are stable";
        }
        output_escaped(report, rk_bytes_of(name));
        fprintf(report, ": %s\n", outcome);
        (void)fflush(report);
        fixed_count += is_fixed;
        failed_count += !is_done;
        call_done(&call);
        rk_buf_done(&headers);
    }
    if (failed_count > 0) {
        return cli_fail(cli, CLI_INCOMPLETE,
                        "the key was written, but %zu of %zu apps treat that as an ordinary change",
                        failed_count, json_array_size(apps));
    }
    return fixed_count > 0 && !is_partial
               ? CLI_DONE
               : cli_fail(cli, CLI_INCOMPLETE,
                          "the key was written, but other layers override these "
                          "settings, or their document is not active; see `raftkv app get NAME "
                          "--explain`");
}

/* Verifies the permissions before the write, so that a denied hotfix does not become an ordinary change. */
enum cli_exit hotfix_permit(struct call *call)
{
    if (!call_send(call)) {
        return call_refused(call);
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
    struct call apps = hotfix_begin(write.cli, args, false);
    enum cli_exit result = hotfix_permit(&apps);

    if (result != CLI_DONE) {
        call_done(&write);
        return call_end(&apps, result);
    }
    write.request.header = HOTFIX_HEADER;
    result = kv_write_run(write, args);
    if (result == CLI_DONE) {
        result = hotfix_send(&apps, args, &request, 0);
    }
    return call_end(&apps, result);
}
