/* raftkv app list and status: show the versions, rollouts and instances of apps. */
#include <string.h>

#include "base/equal.h"
#include "cli/app/app_timeline.h"
#include "cli/app/comparison.h"
#include "cli/app/freeze_text.h"
#include "cli/app/metrics_source.h"
#include "cli/app/rollout_wait.h"
#include "cli/history/log_cells.h"
#include "cli/output.h"
#include "cli/secrets.h"

enum { NOTED_APPS_MAX = 5 };

/* An instance can run a version from its cache that the cluster no longer has. */
static void version_append(struct rk_buf *table, const json_t *object, const char *number,
                           const char *id)
{
    if (reply_take_number(object, number) > 0) {
        reply_append_field(table, "", object, number);
    } else {
        rk_buf_append_text(table, reply_bytes(object, id).size > 0 ? "unknown" : "-");
    }
}

/* The other final states already imply that settings are held back. */
static bool state_hides_hold(const json_t *rollout)
{
    const struct rk_bytes state = reply_bytes(rollout, "State");

    return reply_is_true(rollout, "Held") &&
           (rk_bytes_equal_text(state, "succeeded") || rk_bytes_equal_text(state, "cancelled"));
}

static void app_append(struct rk_buf *table, const json_t *app)
{
    const json_t *counts = json_object_get(app, "Counts");

    reply_append_cell(table, app, "Name", '\t');
    reply_append_cell(table, app, "Service", '\t');
    version_append(table, app, "Version", "VersionID");
    reply_append_field(table, "\t", counts, "Healthy");
    reply_append_field(table, "/", counts, "Instances");
    rk_buf_append_byte(table, '\t');
    if (reply_is_true(app, "Stalled")) {
        rk_buf_append_text(table, "stalled\t");
    } else if (app_gate_is(app, "waiting") &&
               !rollout_is_in_progress(json_object_get(app, "Rollout"))) {
        rk_buf_append_text(table, "waiting\t");
    } else if (app_only_inherits(app) || state_hides_hold(json_object_get(app, "Rollout"))) {
        rk_buf_append_text(table, "held\t");
    } else {
        reply_append_cell(table, json_object_get(app, "Rollout"), "State", '\t');
    }
    reply_append_cell(table, app, "Fault", '\n');
}

static bool is_frozen(const json_t *app)
{
    return json_object_get(app, "Freeze") != NULL;
}

static bool has_exits(const json_t *app)
{
    return app_exits_count(app) > 0;
}

/* This goes to standard error, because scripts read the columns of the table. */
static void apps_note(const struct cli *cli, const json_t *apps, bool (*matches)(const json_t *app),
                      const char *label, const char *command)
{
    struct rk_buf names;
    size_t count = 0;

    rk_buf_init(&names, CLIENT_BODY_SIZE_MAX);
    for (size_t i = 0; i < json_array_size(apps); i++) {
        if (matches(json_array_get(apps, i)) && ++count <= NOTED_APPS_MAX) {
            reply_append_field(&names, count > 1 ? ", " : "", json_array_get(apps, i), "Name");
        }
    }
    if (count > NOTED_APPS_MAX) {
        rk_buf_printf(&names, " and %zu more", count - NOTED_APPS_MAX);
    }
    if (count > 0) {
        cli_note(cli, "%s: %.*s (see `%s`)", label, (int)names.size, (const char *)names.data,
                 command);
    }
    rk_buf_done(&names);
}

static enum cli_exit apps_print(const struct cli *cli, const json_t *apps)
{
    const enum cli_exit result = reply_print_table(
        cli, "APP\tSERVICE\tVERSION\tHEALTHY\tROLLOUT\tFAULT\n", apps, app_append);

    (void)fflush(cli->out);
    apps_note(cli, apps, is_frozen, "frozen", "raftkv app freezes");
    apps_note(cli, apps, has_exits, "exits with the stable version", "raftkv app status NAME");
    return result;
}

static enum cli_exit masked_run(struct call call, call_printer *print)
{
    const enum cli_exit result = call_require(&call);

    if (result != CLI_DONE) {
        return call_end(&call, result);
    }
    if (call.name == NULL) { /* the list of apps */
        cli_omission_tell(call.cli, call.what, &call.response);
    }
    secrets_mask_apps(&call);
    app_timeline_attach(&call);
    return call_end(&call, call_print(&call, print));
}

enum cli_exit cmd_app_list(struct cli *cli, const struct args *args)
{
    struct call call = call_begin(cli, "GET", "/v1/apps", NULL);

    url_flags(&call.url, args);
    return masked_run(call, apps_print);
}

static void instance_append(struct rk_buf *table, const json_t *instance)
{
    reply_append_cell(table, instance, "ID", '\t');
    reply_append_cell(table, instance, "Node", '\t');
    if (reply_is_true(instance, "Restarting")) {
        rk_buf_append_text(table, "restarting\t");
    } else {
        reply_append_cell(table, instance, "Health", '\t');
    }
    version_append(table, instance, "Applied", "AppliedID");
    rk_buf_append_byte(table, '\t');
    reply_append_cell(table, instance, "Progress", '\t');
    const size_t start = table->size;
    if (reply_bytes(instance, "Reason").size > 0) {
        rk_buf_append_text(table, "rejected version ");
        version_append(table, instance, "Rejected", "RejectedID");
        reply_append_field(table, " (", instance, "Reason");
        rk_buf_append_byte(table, ')');
        reply_append_field(table, ": ", instance, "Detail");
    }
    if (!rk_bytes_equal_text(reply_bytes(instance, "Health"), "passing") &&
        !rk_bytes_equal(reply_bytes(instance, "Output"), reply_bytes(instance, "Detail"))) {
        reply_append_field(table, table->size > start ? "; " : "", instance, "Output");
    }
    rk_buf_append_text(table, table->size > start ? "\n" : "-\n");
}

static void stall_append(struct rk_buf *text, const json_t *app)
{
    const json_t *holders = json_object_get(app, "Holders");

    rk_buf_append_text(text, "\nStalled:    ");
    app_stall_describe(app, text);
    for (size_t i = 0; i < json_array_size(holders); i++) {
        const json_t *holder = json_array_get(holders, i);
        reply_append_field(text, i == 0 ? "\nWaits for:  " : "\n            ", holder, "ID");
        reply_append_field(text, " of node ", holder, "Node");
        rk_buf_append_text(text, reply_is_true(holder, "Registered") ? "" : " (not registered)");
    }
}

static void gate_append(struct rk_buf *text, const json_t *app)
{
    const json_t *gate = json_object_get(app, "Gate");

    reply_append_field(text, "\nAfter:      ", app, "After");
    reply_append_field(text, "; ", gate, "Message");
    if (json_array_size(json_object_get(gate, "Settings")) > 0) {
        rk_buf_append_text(text, ": ");
        reply_append_joined(text, json_object_get(gate, "Settings"), ", ");
    }
    if (reply_is_true(gate, "Partial")) {
        rk_buf_append_text(text, " (not all waiting or untested settings can be shown)");
    }
    if (json_array_size(json_object_get(gate, "Untested")) > 0) {
        rk_buf_append_text(text, "\nUntested:   ");
        reply_append_joined(text, json_object_get(gate, "Untested"), ", ");
    }
}

static bool has_failed_by_check(const json_t *rollout)
{
    const struct rk_bytes reason = reply_bytes(rollout, "Reason");

    return rk_bytes_equal_text(reply_bytes(rollout, "State"), "failed") &&
           (rk_bytes_equal_text(reason, "not-ready") || rk_bytes_equal_text(reason, "unhealthy"));
}

static void rollout_append(const struct cli *cli, struct rk_buf *text, const json_t *app)
{
    /* An old failure would look like the reason for a hold that comes from a predecessor. */
    if (json_is_object(json_object_get(app, "Rollout")) && !app_only_inherits(app)) {
        rk_buf_append_text(text, "\nRollout:    ");
        rollout_describe(app, text);
        if (has_failed_by_check(json_object_get(app, "Rollout"))) {
            rk_buf_append_text(text, "\nCheck:      for its output, search the log of the node "
                                     "that was the leader for event=rollout_failed");
        }
        app_traffic_describe(cli, app, "\nTraffic:    ", text);
    }
    const json_t *freeze = json_object_get(app, "Freeze");
    if (freeze != NULL) {
        rk_buf_append_text(text, "\nFreeze:     ");
        freeze_describe(freeze, text);
    }
    if (freeze != NULL && reply_is_true(app, "Deferred")) {
        rk_buf_append_text(text, "\nDeferred:   changes wait for `raftkv app unfreeze");
        reply_append_field(text, " ", freeze, "Prefix");
        reply_append_field(text, "` or `raftkv app promote ", app, "Name");
        rk_buf_append_text(text,
                           "`\n            `raftkv app freezes` shows if other freezes apply too");
    } else if (reply_is_true(app, "Deferred")) {
        rk_buf_append_text(text,
                           "\nDeferred:   newer changes wait for the first step of this rollout");
    }
    if (reply_is_true(app, "Stalled")) {
        stall_append(text, app);
    }
    if (json_array_size(json_object_get(app, "HeldBack")) > 0) {
        rk_buf_append_text(text, "\nHeld back:  ");
        reply_append_joined(text, json_object_get(app, "HeldBack"), ", ");
    }
    reply_append_field(text, "\nTo undo:    ", app, "Undo");
    if (json_array_size(json_object_get(app, "Revert")) > 0) {
        rk_buf_append_text(text, "\nTo revert:  ");
        reply_append_joined(text, json_object_get(app, "Revert"), "\n            ");
    }
}

/* During a rollout, and after a failed one, a rollback has another default target or none. */
static void rollback_append(struct rk_buf *text, const json_t *app)
{
    const json_t *runs = json_object_get(app, "Runs");

    if (reply_take_number(runs, "RollbackTo") == 0) {
        return;
    }
    reply_append_field(text, "\n            If the version is the cause: raftkv app rollback ", app,
                       "Name");
    if (reply_take_number(runs, "RollbackTo") != reply_take_number(app, "Previous")) {
        reply_append_field(text, " --to ", runs, "RollbackTo");
    }
    rk_buf_append_text(text, reply_is_true(app, "HasSecrets") ? " --secrets keep" : "");
}

static void runs_append(struct rk_buf *text, const json_t *app)
{
    const json_t *runs = json_object_get(app, "Runs");

    if (rk_bytes_equal_text(reply_bytes(runs, "Start"), "reloaded-only")) {
        reply_append_field(text, "\nUnproven:   no instance has started with version ", app,
                           "Version");
        rk_buf_append_text(text, "; it has only been reloaded. Restart one instance to test it.");
    }
    if (app_exits_count(app) > 0) {
        reply_append_field(text, "\nExits:      ", runs, "Exits");
        reply_append_field(text, " since version ", app, "Version");
        reply_append_field(text, " became stable, the last at ", runs, "LastExit");
        rollback_append(text, app);
    }
}

/* The output of such a check names localhost, which misleads if the program does respond there. */
static bool are_all_refusing_checks(const json_t *instances)
{
    for (size_t i = 0; i < json_array_size(instances); i++) {
        const char *output =
            json_string_value(json_object_get(json_array_get(instances, i), "Output"));
        if (output == NULL || strstr(output, "localhost:") == NULL ||
            strstr(output, "connection refused") == NULL) {
            return false;
        }
    }
    return json_array_size(instances) > 0;
}

static enum cli_exit status_print(const struct cli *cli, const json_t *app)
{
    const json_t *counts = json_object_get(app, "Counts");
    const json_t *instances = json_object_get(app, "Instances");
    struct rk_buf text;

    rk_buf_init(&text, CLIENT_BODY_SIZE_MAX);
    reply_append_field(&text, "Service:    ", app, "Service");
    rk_buf_append_text(&text, "\nVersion:    ");
    version_append(&text, app, "Version", "VersionID");
    reply_append_field(&text, "\nHealthy:    ", counts, "Healthy");
    reply_append_field(&text, " of ", counts, "Instances");
    if (json_array_size(instances) < reply_take_number(counts, "Instances")) {
        rk_buf_append_text(&text, " (listing them all needs service:read and node:read)");
    }
    if (reply_bytes(app, "Fault").size > 0) {
        rk_buf_append_text(&text, "\nBroken:     ");
        app_fault_describe(app, &text);
    }
    gate_append(&text, app);
    rollout_append(cli, &text, app);
    if (json_is_object(json_object_get(app, "LastAction"))) {
        rk_buf_append_text(&text, "\nAction:     ");
        log_cells_event(&text, json_object_get(app, "LastAction"));
    }
    app_metrics_describe(cli, app, "\nMetrics:    ", &text);
    runs_append(&text, app);
    if (reply_is_true(app, "Partial")) {
        rk_buf_append_text(&text, "\nPartial:    " APP_PARTIAL_TEXT);
    }
    if (json_array_size(json_object_get(app, "Warnings")) > 0) {
        rk_buf_append_text(&text, "\nWarnings:   ");
        reply_append_joined(&text, json_object_get(app, "Warnings"), "\n            ");
    }
    if (are_all_refusing_checks(instances)) {
        rk_buf_append_text(&text, "\nHint:       the nodes run the checks, so the program must "
                                  "listen on --port at an address that they can reach, unless its "
                                  "machine has `raftkv proxy --local-checks`");
    }
    app_timeline_describe(cli, app, &text);
    rk_buf_append_byte(&text, '\n');
    output_bytes(cli->out, rk_buf_bytes(&text));
    rk_buf_done(&text);
    if (json_array_size(instances) == 0) {
        return CLI_DONE;
    }
    fputc('\n', cli->out);
    return reply_print_table(cli, "INSTANCE\tNODE\tHEALTH\tVERSION\tROLLOUT\tNOTE\n", instances,
                             instance_append);
}

enum cli_exit cmd_app_status(struct cli *cli, const struct args *args)
{
    struct call call = call_begin(cli, "GET", "/v1/apps/status/", args->words[2]);

    url_flags(&call.url, args);
    if (!args_has(args, ARGS_WAIT_ROLLOUT)) {
        url_query(&call.url, "warnings");
        return args_has(args, ARGS_TIMEOUT) ? call_end(&call, cli_usage(cli, args))
                                            : masked_run(call, status_print);
    }
    const enum cli_exit result = rollout_wait(&call, args->timeout_ms);
    if (result != CLI_REFUSED) {
        app_timeline_attach(&call);
        (void)call_print(&call, status_print);
    }
    return call_end(&call, result);
}
