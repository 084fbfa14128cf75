/* raftkv app set, apply, show and delete: manage the definitions of apps. */
#include <stdlib.h>

#include "base/equal.h"
#include "base/net/http_status.h"
#include "cli/app/app_definition.h"
#include "cli/app/app_summary.h"
#include "cli/app/manifest.h"
#include "cli/call.h"
#include "cli/confirm.h"
#include "cli/diff.h"
#include "cli/flags.h"
#include "cli/output.h"
#include "cli/preview/preview.h"
#include "cli/secrets.h"
#include "cli/warning.h"

static const char definition_path[] = "/v1/apps/definition/";

/* Returns the stored definition, which the caller owns. It is an empty object if there is none, or NULL after an error. */
static json_t *definition_fetch(struct call *call, const char *name)
{
    call_next(call, "GET", definition_path, name);
    if (call_send(call) && call_json(call) != NULL) {
        return json_incref(call->json);
    }
    if (call->response.status == HTTP_STATUS_NOT_FOUND) {
        return json_object();
    }
    (void)call_refused(call);
    return NULL;
}

/* Leaves the definition, as the server has completed it, in call->json. */
static bool definition_put(struct call *call, const char *name, const json_t *definition,
                           uint64_t cas, bool is_dry_run)
{
    char *body = json_dumps(definition, JSON_COMPACT);

    call_next(call, "PUT", definition_path, name);
    url_number(&call->url, "cas", cas);
    if (is_dry_run) {
        url_query(&call->url, "dry-run");
    }
    call->request.body = rk_bytes_of(body);
    const bool is_ok = call_fetch(call) != NULL;
    free(body);
    secrets_mask_apps(call);
    return is_ok;
}

static void fault_warn(const struct call *call)
{
    FILE *err = call->cli->err;
    const json_t *warnings = json_object_get(call->json, "Warnings");

    for (size_t i = 0; i < json_array_size(warnings); i++) {
        warning_print(rk_bytes_of(json_string_value(json_array_get(warnings, i))));
    }
    if (reply_bytes(call->json, "Fault").size > 0) {
        fprintf(err, "raftkv: warning: the layers of %s cannot be merged: ", call->name);
        output_escaped(err, reply_bytes(call->json, "FaultDetail"));
        fputc('\n', err);
    }
}

/* -- app set -- */

static json_t *layers_of_flags(const struct args *args)
{
    json_t *layers = json_array();
    const char *const *required = args->layers.values;
    const char *const *optional = args->optional_layers.values;

    for (uint32_t i = 0; i < args->order_count; i++) {
        if (args->order[i] == ARGS_LAYER) {
            app_definition_add_layer(layers, *required++, false);
        } else if (args->order[i] == ARGS_OPTIONAL_LAYER) {
            app_definition_add_layer(layers, *optional++, true);
        }
    }
    return layers;
}

/* A layer that the token may not read has no name, so it counts as dropped. */
static bool layers_are_kept(const struct cli *cli, const json_t *present, const json_t *wanted)
{
    bool are_kept = true;

    for (size_t i = 0; i < json_array_size(present); i++) {
        const struct rk_bytes name = reply_bytes(json_array_get(present, i), "Name");
        size_t at = 0;
        while (at < json_array_size(wanted) &&
               !rk_bytes_equal(name, reply_bytes(json_array_get(wanted, at), "Name"))) {
            at++;
        }
        if (at == json_array_size(wanted)) {
            fprintf(cli->err, "raftkv: %s: the app would lose the layer ", cli->what);
            output_escaped(cli->err, name.size > 0 ? name : rk_bytes_of("that is hidden"));
            fputc('\n', cli->err);
            are_kept = false;
        }
    }
    return are_kept;
}

static enum cli_exit definition_edit(const struct cli *cli, const struct args *args,
                                     json_t *definition)
{
    const json_t *layers = json_object_get(definition, "Layers");
    const bool has_layers = args_has(args, ARGS_LAYER, ARGS_OPTIONAL_LAYER);

    if (layers == NULL && !has_layers) {
        return cli_fail(cli, CLI_REFUSED, "there is no such app; to create it, pass --layer");
    }
    /* The schema is hidden together with any layer, and new layers would remove it. */
    for (size_t i = 0; i < json_array_size(layers); i++) {
        if (reply_is_true(json_array_get(layers, i), "Hidden") &&
            has_layers != args_has(args, ARGS_SCHEMA)) {
            return cli_fail(cli, CLI_REFUSED,
                            "this token may not read all layers of the app; to replace them, pass "
                            "--layer and --schema");
        }
    }
    if (has_layers) {
        json_t *wanted = layers_of_flags(args);
        const bool is_meant =
            args_has(args, ARGS_OVERWRITE) || layers_are_kept(cli, layers, wanted);
        json_object_set_new(definition, "Layers", wanted);
        if (!is_meant) {
            return cli_fail(cli, CLI_REFUSED,
                            "nothing was changed; list every layer that the app should have, or "
                            "pass --overwrite to drop the others");
        }
    }
    for (const struct app_field *field = app_fields; field < app_fields + app_fields_count;
         field++) {
        if (!args_has(args, field->flag)) {
            continue;
        }
        if (field->is_of_policy && field->flag != ARGS_STEPS &&
            !app_definition_has_policy(definition)) {
            return cli_fail(cli, CLI_USAGE, "--%s needs a rollout policy; pass --steps",
                            flag_table[field->flag].name);
        }
        if (!app_definition_set(cli, definition, field, args->given[field->flag], true)) {
            return CLI_USAGE;
        }
    }
    if (args_has(args, ARGS_SERVICE) && reply_is_true(definition, "ServiceDenied")) {
        json_object_set_new(definition, "GrantService", json_true());
    }
    app_definition_set_profiles(cli, definition, &args->profiles);
    if (args_has(args, ARGS_NO_KEEP_ORDER)) {
        json_object_del(definition, "KeepOrder");
    }
    json_object_del(definition, "CreateIndex");
    json_object_del(definition, "ModifyIndex");
    return CLI_DONE;
}

enum cli_exit cmd_app_set(struct cli *cli, const struct args *args)
{
    const char *name = args->words[2];
    struct call call = call_begin(cli, "GET", definition_path, name);
    json_t *definition = definition_fetch(&call, name);
    const uint64_t cas = reply_take_number(definition, "ModifyIndex");
    enum cli_exit result =
        definition != NULL ? definition_edit(cli, args, definition) : CLI_REFUSED;

    if (result == CLI_DONE) {
        result = definition_put(&call, name, definition, cas, false) ? call_print(&call, NULL)
                                                                     : CLI_REFUSED;
        fault_warn(&call);
    }
    json_decref(definition);
    return call_end(&call, result);
}

/* -- app apply -- */

struct apply {
    struct call call;
    FILE *report;    /* for the diff */
    json_t *wanted;  /* definitions by name */
    json_t *changes; /* [{"App", "ModifyIndex"}]; the index is 0 for a new app */
    json_t *omitted; /* the apps, by name, that lose their policy because the file has no `steps` */
    json_t *unsettled; /* the apps, by name, that the file changes, and their successors */
    size_t creates_count;
    size_t applied_count;
    bool is_dry_run;
    struct preview preview;
};

static void change_print(FILE *file, const char *name, const json_t *live, const json_t *wanted)
{
    struct rk_buf before;
    struct rk_buf after;

    rk_buf_init(&before, CLIENT_BODY_SIZE_MAX);
    rk_buf_init(&after, CLIENT_BODY_SIZE_MAX);
    app_definition_describe(live, &before);
    app_definition_describe(wanted, &after);
    diff_print(file,
               (struct diff_side){rk_bytes_of(before.size > 0 ? name : "/dev/null"),
                                  rk_buf_bytes(&before)},
               (struct diff_side){rk_bytes_of(name), rk_buf_bytes(&after)});
    rk_buf_done(&before);
    rk_buf_done(&after);
}

/* Returns whether to go on after the failed request. A dry run reports every definition that would be rejected. */
static bool rejection_note(struct apply *apply, const char *name)
{
    if (!apply->is_dry_run || apply->call.response.status != HTTP_STATUS_UNPROCESSABLE_CONTENT) {
        return false;
    }
    /* The server's message may quote a secret layer, and a preview is meant to be passed on. */
    json_t *app = json_pack("{sssssss[]s[]}", "Name", name, "Outcome", "rejected", "FaultDetail",
                            "see the error message", "Settings", "HeldBack");
    preview_add(&apply->preview, app);
    json_decref(app);
    return true;
}

/* The server cannot judge a predecessor that the file has yet to create or change. manifest_read() has checked it, so the
 * dry run keeps the present one. */
static bool definition_try(struct apply *apply, const char *name, json_t *wanted,
                           const json_t *live)
{
    const uint64_t cas = reply_take_number(live, "ModifyIndex");
    json_t *after = json_object_get(wanted, "After");

    if (after == NULL || json_object_get(apply->unsettled, json_string_value(after)) == NULL) {
        return definition_put(&apply->call, name, wanted, cas, true);
    }
    json_t *present = json_object_get(live, "After");
    json_t *trial = json_copy(wanted);
    json_object_set_new(trial, "After", present != NULL ? json_incref(present) : json_string(""));
    const bool is_ok = definition_put(&apply->call, name, trial, cas, true);
    if (is_ok) {
        json_object_set(apply->call.json, "After", after);
    }
    json_object_set_new(apply->unsettled, name, json_true());
    json_decref(trial);
    return is_ok;
}

/* The server validates every definition before the first one is written. */
static bool changes_plan(struct apply *apply)
{
    struct call *call = &apply->call;

    for (void *at = json_object_iter(apply->wanted); at != NULL;
         at = json_object_iter_next(apply->wanted, at)) {
        const char *name = json_object_iter_key(at);
        json_t *live = definition_fetch(call, name);
        const uint64_t cas = reply_take_number(live, "ModifyIndex");
        if (live == NULL || !definition_try(apply, name, json_object_iter_value(at), live)) {
            cli_note(call->cli, "cannot define %s; no app was changed", name);
            json_decref(live);
            if (rejection_note(apply, name)) {
                continue;
            }
            return false;
        }
        fault_warn(call);
        if (!app_definition_equal(live, call->json)) {
            change_print(apply->report, name, live, call->json);
            preview_add(&apply->preview, json_object_get(call->json, "Preview"));
            json_object_set_new(apply->unsettled, name, json_true());
            json_array_append_new(apply->changes,
                                  json_pack("{sssI}", "App", name, "ModifyIndex", (json_int_t)cas));
            if (app_definition_has_policy(live) &&
                json_object_get(json_object_iter_value(at), "Policy") == NULL) {
                json_object_set_new(apply->omitted, name, json_true());
            }
            apply->creates_count += cas == 0;
        }
        json_decref(live);
    }
    return true;
}

/* Returns what all instances could get at once if the app lost its policy, or NULL. */
static const char *unreleased_change(const json_t *status)
{
    const json_t *rollout = json_object_get(status, "Rollout");

    if (rollout_is_in_progress(rollout) || reply_is_true(status, "Pending") ||
        app_gate_is(status, "waiting")) {
        return "a change is being rolled out";
    }
    if (reply_is_true(rollout, "Held")) {
        return "settings are held back";
    }
    return app_lag_of(status).healthy_count > 0 ? "its instances are still switching" : NULL;
}

/* The status reflects every write that was acknowledged before it, merged or not. */
static bool omission_check(struct apply *apply, const char *name)
{
    if (json_object_get(apply->omitted, name) == NULL) {
        return true;
    }
    call_next(&apply->call, "GET", "/v1/apps/status/", name);
    if (call_fetch(&apply->call) == NULL) {
        return false;
    }
    const char *change = unreleased_change(apply->call.json);
    if (change != NULL) {
        cli_note(apply->call.cli,
                 "the file omits the rollout policy of %s while %s; add its `steps`, or write "
                 "`steps: none` to switch all instances at once",
                 name, change);
    }
    return change == NULL;
}

static bool omissions_check(struct apply *apply)
{
    for (void *at = json_object_iter(apply->omitted); at != NULL;
         at = json_object_iter_next(apply->omitted, at)) {
        if (!omission_check(apply, json_object_iter_key(at))) {
            cli_note(apply->call.cli, "no app was changed");
            return false;
        }
    }
    return true;
}

static enum cli_exit changes_apply(struct apply *apply, const struct args *args)
{
    const struct cli *cli = apply->call.cli;
    const size_t count = json_array_size(apply->changes);

    if (count == 0 && !apply->preview.is_rejected) {
        fputs("No changes.\n", apply->report);
        return CLI_DONE;
    }
    fprintf(apply->report, "%zu to create, %zu to update.\n", apply->creates_count,
            count - apply->creates_count);
    if (apply->is_dry_run) {
        preview_print(&apply->preview, apply->report);
    }
    if (apply->preview.is_rejected || (!args_has(args, ARGS_CHECK) && !omissions_check(apply))) {
        return CLI_REFUSED;
    }
    if (args_has(args, ARGS_CHECK, ARGS_DRY_RUN)) {
        return args_has(args, ARGS_CHECK) ? CLI_INCOMPLETE : CLI_DONE;
    }
    if (fflush(apply->report) != 0 || ferror(apply->report) != 0) {
        return cli_fail(cli, CLI_REFUSED, "cannot print the diff; no app was changed");
    }
    if (!confirm_ask(cli, args, "Apply these changes?")) {
        return CLI_REFUSED;
    }
    for (; apply->applied_count < count; apply->applied_count++) {
        const json_t *change = json_array_get(apply->changes, apply->applied_count);
        const char *name = json_string_value(json_object_get(change, "App"));
        /* A rollout may have begun while the user read the diff. */
        if (!omission_check(apply, name) ||
            !definition_put(&apply->call, name, json_object_get(apply->wanted, name),
                            reply_take_number(change, "ModifyIndex"), false)) {
            return cli_fail(
                cli, CLI_REFUSED,
                "stopped at %s after %zu of %zu changes; run the command again to apply the rest",
                name, apply->applied_count, count);
        }
    }
    fprintf(apply->report, "Applied %zu change%s.\n", count, count == 1 ? "" : "s");
    return CLI_DONE;
}

enum cli_exit cmd_app_apply(struct cli *cli, const struct args *args)
{
    struct apply apply = {.wanted = manifest_read(cli, args->words[2]),
                          .report = args->json ? cli->err : cli->out};

    if (apply.wanted == NULL) {
        return CLI_USAGE;
    }
    apply.changes = json_array();
    apply.omitted = json_object();
    apply.unsettled = json_object();
    apply.is_dry_run = args_has(args, ARGS_DRY_RUN);
    preview_init(&apply.preview, cli);
    apply.preview.is_checked = true;
    apply.call = call_begin(cli, "GET", definition_path, NULL);
    apply.call.is_paced = true;
    /* Check-and-set keeps a repeated write from overwriting a later one. */
    apply.call.request.is_repeatable = true;
    apply.call.request.keeps_connection = true;
    const bool is_planned = changes_plan(&apply);
    const enum cli_exit result = is_planned ? changes_apply(&apply, args) : CLI_REFUSED;
    if (is_planned && args->json) {
        fputs("{\"Changes\":", cli->out);
        (void)json_dumpf(apply.changes, cli->out, JSON_COMPACT);
        if (apply.is_dry_run) {
            preview_print_json(&apply.preview, true);
        }
        fprintf(cli->out, ",\"Applied\":%zu}\n", apply.applied_count);
    }
    preview_done(&apply.preview);
    json_decref(apply.changes);
    json_decref(apply.omitted);
    json_decref(apply.unsettled);
    json_decref(apply.wanted);
    return call_end(&apply.call, result);
}

/* -- app show and app delete -- */

static enum cli_exit definition_print(const struct cli *cli, const json_t *definition)
{
    struct rk_buf text;

    rk_buf_init(&text, CLIENT_BODY_SIZE_MAX);
    app_definition_describe(definition, &text);
    output_bytes(cli->out, rk_buf_bytes(&text));
    rk_buf_done(&text);
    return CLI_DONE;
}

enum cli_exit cmd_app_show(struct cli *cli, const struct args *args)
{
    return call_run(call_begin(cli, "GET", definition_path, args->words[2]), definition_print);
}

enum cli_exit cmd_app_delete(struct cli *cli, const struct args *args)
{
    if (!confirm_ask(cli, args, "Delete this app and all its versions?")) {
        return CLI_REFUSED;
    }
    return call_run(call_begin(cli, "DELETE", definition_path, args->words[2]), NULL);
}
