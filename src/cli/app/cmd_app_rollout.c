/* raftkv app promote, abort, retry and rollback: steer the rollout of an app. */
#include "cli/app/comparison.h"
#include "cli/app/rollout_wait.h"
#include "cli/confirm.h"

enum cli_exit cmd_app_promote(struct cli *cli, const struct args *args)
{
    struct call call = call_begin(cli, "PUT", "/v1/apps/promote/", args->words[2]);

    if (args_has(args, ARGS_ALL)) {
        url_query(&call.url, "all");
    }
    return call_run(call, NULL);
}

enum cli_exit cmd_app_abort(struct cli *cli, const struct args *args)
{
    return call_run(call_begin(cli, "PUT", "/v1/apps/abort/", args->words[2]), NULL);
}

enum cli_exit cmd_app_retry(struct cli *cli, const struct args *args)
{
    return call_run(call_begin(cli, "PUT", "/v1/apps/retry/", args->words[2]), NULL);
}

static enum cli_exit rollback_run(const struct cli *cli, const struct args *args,
                                  const json_t *status)
{
    const char *name = args->words[2];
    const uint64_t stable = reply_take_number(status, "Version");
    const uint64_t target =
        args_has(args, ARGS_TO_VERSION) ? args->to_version : reply_take_number(status, "Previous");
    const json_t *rollout = json_object_get(status, "Rollout");
    FILE *report = args->json ? cli->err : cli->out;

    if (target == 0) {
        fputs("raftkv: app rollback: there is no earlier version to restore\n", cli->err);
        return CLI_REFUSED;
    }
    /* A return to the stable version undoes the candidate. */
    const uint64_t undone = target == stable && rollout_is_in_progress(rollout)
                                ? reply_take_number(rollout, "Version")
                                : stable;
    if (comparison_print(cli, report, app_reference_of(name, undone),
                         app_reference_of(name, target)) != CLI_DONE) {
        return CLI_REFUSED;
    }
    (void)fflush(report);
    if (!confirm_ask(cli, args, cli->what, "Restore these settings?")) {
        return CLI_REFUSED;
    }
    struct call call = call_begin(cli, "PUT", "/v1/apps/rollback/", name);
    url_number(&call.url, "version", target);
    /* The diff that the user confirmed is right only for this stable version. */
    url_parameter(&call.url, "expect", json_string_value(json_object_get(status, "VersionID")));
    const enum cli_exit result = call_run(call, NULL);
    if (result == CLI_DONE) {
        fprintf(
            report,
            "Rolled back to version %llu. The keys are unchanged; see `raftkv app status %s`.\n",
            (unsigned long long)target, name);
    }
    return result;
}

enum cli_exit cmd_app_rollback(struct cli *cli, const struct args *args)
{
    struct call call = call_begin(cli, "GET", "/v1/apps/status/", args->words[2]);

    return call_end(&call,
                    call_fetch(&call) != NULL ? rollback_run(cli, args, call.json) : CLI_REFUSED);
}
