/* raftkv app promote, abort, retry and rollback: steer the rollout of an app. */
#include "base/equal.h"
#include "cli/app/comparison.h"
#include "cli/app/rollout_wait.h"
#include "cli/confirm.h"
#include "cli/history/log_cells.h"
#include "cli/output.h"

static void writes_print(const struct cli *cli, const char *name, FILE *report)
{
    struct call call = call_begin(cli, "GET", "/v1/apps/promote/", name);
    const json_t *promotion = call_send(&call) ? call_json(&call) : NULL;
    const json_t *writes = json_object_get(promotion, "Writes");

    fputs(json_array_size(writes) > 0 ? "Written by:\n" : "", report);
    for (size_t i = 0; i < json_array_size(writes); i++) {
        fputs("  ", report);
        log_cells_field(report, json_array_get(writes, i), "Key");
        fputc('\t', report);
        log_cells_field(report, json_array_get(writes, i), "Time");
        fputc('\t', report);
        log_cells_attribution(report, json_array_get(writes, i));
    }
    if (promotion == NULL || reply_is_true(promotion, "Truncated")) {
        fputs("Not all authors are shown; see `raftkv kv log`.\n", report);
    }
    call_done(&call);
}

/* Shows what `promotion` would make stable, and limits it to that candidate. */
static enum cli_exit promotion_confirm(const struct cli *cli, const struct args *args,
                                       struct call *promotion)
{
    const char *name = args->words[2];
    struct call call = call_begin(cli, "GET", "/v1/apps/status/", name);
    FILE *report = args->json ? cli->err : cli->out;

    if (call_fetch(&call) == NULL) {
        return call_end(&call, CLI_REFUSED);
    }
    const json_t *rollout = json_object_get(call.json, "Rollout");
    url_parameter(&promotion->url, "expect",
                  json_string_value(json_object_get(rollout, "VersionID")));
    if (!rollout_is_in_progress(rollout)) {
        return call_end(&call, CLI_DONE);
    }
    /* A token may promote without the permission to read the settings, so a failure here only leaves the user less to go by. */
    (void)comparison_print(cli, report,
                           app_reference_of(name, reply_take_number(call.json, "Version")),
                           app_reference_of(name, reply_take_number(rollout, "Version")), NULL);
    writes_print(cli, name, report);
    (void)fflush(report);
    return call_end(&call, confirm_ask(cli, args, "Make all of these settings stable?")
                               ? CLI_DONE
                               : CLI_REFUSED);
}

enum cli_exit cmd_app_promote(struct cli *cli, const struct args *args)
{
    struct call call = call_begin(cli, "PUT", "/v1/apps/promote/", args->words[2]);

    if (args_has(args, ARGS_NOW) && !args_has(args, ARGS_ALL)) {
        return call_end(&call, cli_fail(cli, CLI_USAGE, "--now needs --all"));
    }
    if (args_has(args, ARGS_NOW)) {
        url_query(&call.url, "now");
    }
    if (args_has(args, ARGS_ALL)) {
        url_query(&call.url, "all");
    }
    if (args_has(args, ARGS_ALL) && !args_has(args, ARGS_YES) && confirm_is_possible(cli) &&
        promotion_confirm(cli, args, &call) != CLI_DONE) {
        return call_end(&call, CLI_REFUSED);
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

static bool keeps_secrets(const struct args *args)
{
    return args->secrets_choice != NULL && strcmp(args->secrets_choice, "keep") == 0;
}

static struct call rollback_call(const struct cli *cli, const struct args *args, const char *method,
                                 uint64_t target)
{
    struct call call = call_begin(cli, method, "/v1/apps/rollback/", args->words[2]);

    if (target > 0) {
        url_number(&call.url, "version", target);
    }
    url_parameter(&call.url, "secrets", args->secrets_choice);
    return call;
}

static void kept_print(FILE *report, const json_t *kept)
{
    struct rk_buf line;

    rk_buf_init(&line, CLIENT_BODY_SIZE_MAX);
    rk_buf_append_text(&line, "These secrets keep their current values (see --secrets): ");
    reply_append_joined(&line, kept, ", ");
    rk_buf_append_byte(&line, '\n');
    output_bytes(report, rk_buf_bytes(&line));
    rk_buf_done(&line);
}

/* Prints what the rollback will change. */
static enum cli_exit preview_print(const struct cli *cli, const struct args *args, FILE *report,
                                   uint64_t undone, uint64_t target)
{
    const char *name = args->words[2];
    struct call call = rollback_call(cli, args, "GET", target);

    if (call_fetch(&call) == NULL) {
        return call_end(&call, CLI_REFUSED);
    }
    const json_t *kept = json_object_get(call.json, "KeptSecrets");
    const enum cli_exit result = comparison_print(cli, report, app_reference_of(name, undone),
                                                  app_reference_of(name, target), kept);
    if (result == CLI_DONE && json_array_size(kept) > 0) {
        kept_print(report, kept);
    }
    if (result == CLI_DONE && reply_is_true(call.json, "OnlySecrets")) {
        fputs("This rollback changes nothing but secrets. If their old values have been revoked, "
              "the app will fail.\nTo undo the last change of other settings instead, use "
              "--secrets keep.\n",
              report);
    }
    return call_end(&call, result);
}

/* With --secrets keep, the server skips the versions that differ only in secrets. Returns false after reporting a failure. */
static bool target_choose(const struct cli *cli, const struct args *args, uint64_t *target)
{
    if (*target == 0 || args_has(args, ARGS_TO_VERSION) || !keeps_secrets(args)) {
        return true;
    }
    struct call call = rollback_call(cli, args, "GET", 0);
    const bool is_chosen = call_fetch(&call) != NULL;
    *target = reply_take_number(call.json, "Version");
    call_done(&call);
    return is_chosen;
}

static enum cli_exit rollback_run(const struct cli *cli, const struct args *args,
                                  const json_t *status)
{
    const char *name = args->words[2];
    const uint64_t stable = reply_take_number(status, "Version");
    uint64_t target =
        args_has(args, ARGS_TO_VERSION) ? args->to_version : reply_take_number(status, "Previous");
    const json_t *rollout = json_object_get(status, "Rollout");
    FILE *report = args->json ? cli->err : cli->out;

    if (!target_choose(cli, args, &target)) {
        return CLI_REFUSED;
    }
    if (target == 0 && rk_bytes_equal_text(reply_bytes(rollout, "State"), "failed")) {
        return cli_fail(cli, CLI_REFUSED,
                        "the latest rollout failed and is already undone; to withdraw the stable "
                        "version too, name a version with --to");
    }
    if (target == 0) {
        return cli_fail(cli, CLI_REFUSED, "there is no earlier version to restore");
    }
    /* A return to the stable version undoes the candidate. */
    const uint64_t undone = target == stable && rollout_is_in_progress(rollout)
                                ? reply_take_number(rollout, "Version")
                                : stable;
    if (preview_print(cli, args, report, undone, target) != CLI_DONE) {
        return CLI_REFUSED;
    }
    (void)fflush(report);
    if (!confirm_ask(cli, args,
                     args_has(args, ARGS_NOW) ? "Restore these settings on all instances at once?"
                                              : "Restore these settings?")) {
        return CLI_REFUSED;
    }
    struct call call = rollback_call(cli, args, "PUT", target);
    if (args_has(args, ARGS_NOW)) {
        url_query(&call.url, "now");
    }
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
    const char *secrets = args->secrets_choice;

    if (secrets != NULL && strcmp(secrets, "keep") != 0 && strcmp(secrets, "restore") != 0) {
        return call_end(&call, cli_fail(cli, CLI_USAGE, "--secrets must be keep or restore"));
    }
    return call_end(&call,
                    call_fetch(&call) != NULL ? rollback_run(cli, args, call.json) : CLI_REFUSED);
}
