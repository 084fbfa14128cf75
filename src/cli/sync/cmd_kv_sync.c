/* raftkv kv sync: makes the keys under a prefix equal to the files of a directory. */
#include "cli/confirm.h"
#include "cli/sync/apply.h"
#include "cli/sync/directory_read.h"
#include "cli/sync/hotfix.h"
#include "cli/sync/rollback.h"
#include "cli/sync/wait.h"

struct sync {
    const struct cli *cli;
    const struct args *args;
    struct key_folder folder;
    struct exclusions exclusions;
    struct directory files;
    struct key_set live;
    struct secrets secrets;
};

static enum cli_exit wanted_read(struct sync *sync)
{
    const char *directory = sync->args->words[2];

    if (!directory_read(sync->cli, sync->args, directory, &sync->exclusions, &sync->files)) {
        return cli_fail(sync->cli, CLI_USAGE, "nothing was written");
    }
    /* An empty directory may be the result of a failed checkout or a missing mount. */
    if (sync->files.keys.count == 0) {
        key_report(sync->cli, rk_bytes_of(directory),
                   "the directory has no files to sync; to delete every key of the folder, use "
                   "`raftkv kv delete --recurse`");
        return CLI_USAGE;
    }
    return CLI_DONE;
}

static enum cli_exit live_read(struct sync *sync)
{
    struct key_source source = {.prefix = sync->folder.text, .progress = "reading"};
    const enum cli_exit result = key_set_fetch(&sync->live, sync->cli, sync->args, &source);

    if (result != CLI_DONE) {
        return result;
    }
    sync->secrets = secrets_fetch(sync->cli, sync->args, sync->folder.text);
    if (sync->secrets.prefixes == NULL && args_has(sync->args, ARGS_DELETE)) {
        return cli_fail(sync->cli, CLI_REFUSED,
                        "--delete needs the list of secret prefixes; nothing was written");
    }
    const bool misses_only_kept_keys =
        sync->secrets.reads_other_keys && plan_keeps_secrets(&sync->secrets, &sync->folder);
    if (source.is_partial && !misses_only_kept_keys &&
        args_has(sync->args, ARGS_DELETE, ARGS_CHECK)) {
        return cli_fail(sync->cli, CLI_REFUSED,
                        "--%s needs a token that may read every key under the prefix",
                        args_has(sync->args, ARGS_DELETE) ? "delete" : "check");
    }
    return result;
}

static bool hotfixes_adopt(const struct sync *sync, const struct hotfixes *hotfixes)
{
    const struct plan *adoptions = &hotfixes->adoptions;

    if (adoptions->count == 0) {
        return true;
    }
    if (apply_plan(sync->cli, sync->args, adoptions, NULL, NULL) < adoptions->count) {
        cli_note(sync->cli, "cannot record which keys equal their files; to skip that, pass "
                            "--no-protect-hotfixes");
        return false;
    }
    if (!sync->args->json && !hotfixes->is_first_sync) {
        fprintf(sync->cli->out, "Hotfixes that the files now contain: %u\n", adoptions->count);
    }
    return true;
}

static enum cli_exit plan_run(const struct sync *sync, const struct plan *plan,
                              const struct hotfixes *hotfixes, struct preview *preview,
                              uint32_t *ret_applied)
{
    const struct cli *cli = sync->cli;
    const struct args *args = sync->args;

    if (json_array_size(hotfixes->endangered) > 0 && !args_has(args, ARGS_CHECK)) {
        return CLI_REFUSED;
    }
    /* With --json, a user who is asked to confirm still needs to see the diff. */
    if (!args->json || !args_has(args, ARGS_YES, ARGS_DRY_RUN, ARGS_CHECK)) {
        plan_print(plan, &sync->secrets, args->json ? cli->err : cli->out);
    }
    if (fflush(cli->out) != 0 || ferror(cli->out) != 0) {
        return cli_fail(cli, CLI_REFUSED, "cannot print the diff; nothing was written");
    }
    if (plan->count == 0) {
        preview->is_checked = true;
        return !args_has(args, ARGS_YES) || hotfixes_adopt(sync, hotfixes) ? CLI_DONE : CLI_REFUSED;
    }
    if (args_has(args, ARGS_CHECK)) {
        return CLI_INCOMPLETE;
    }
    if (!apply_check(cli, args, plan, sync->folder.text, &sync->files.expanded, preview)) {
        return CLI_REFUSED;
    }
    struct undo_log undo;
    apply_prepare(&undo, cli, args, plan, sync->folder.text);
    if (!args_has(args, ARGS_DRY_RUN) && confirm_ask(cli, args, "Apply these changes?") &&
        hotfixes_adopt(sync, hotfixes)) {
        *ret_applied = apply_plan(cli, args, plan, preview, &undo);
        if (!args->json && *ret_applied == plan->count) {
            fprintf(cli->out, "Applied %u change%s.\n", plan->count, plan->count == 1 ? "" : "s");
        }
        undo.may_be_silent = !args_has(args, ARGS_BATCHES);
        undo_log_finish(&undo, NULL);
    }
    undo_log_done(&undo);
    return args_has(args, ARGS_DRY_RUN) || *ret_applied == plan->count ? CLI_DONE : CLI_REFUSED;
}

static enum cli_exit differences_sync(const struct sync *sync)
{
    const struct cli *cli = sync->cli;
    struct plan plan;
    const struct synced synced = {&sync->folder, &sync->files.keys, &sync->live, &plan};
    struct hotfixes hotfixes = {.endangered = NULL};
    struct preview preview;
    uint32_t applied = 0;
    enum cli_exit result = CLI_USAGE;

    preview_init(&preview, cli);
    plan_make(&plan, cli, &sync->exclusions, &sync->files, &sync->live, &sync->secrets);
    if (!plan_check_documents(&plan, cli, &sync->files.keys)) {
        cli_note(cli, "nothing was written");
    } else if ((!args_has(sync->args, ARGS_NO_KEEP_ROLLBACKS) &&
                !rollback_check(cli, sync->args, &sync->folder, &plan)) ||
               (!args_has(sync->args, ARGS_NO_PROTECT_HOTFIXES) &&
                !hotfixes_find(&hotfixes, cli, sync->args, &synced, &sync->secrets))) {
        result = CLI_REFUSED;
    } else {
        result = plan_run(sync, &plan, &hotfixes, &preview, &applied);
        if (sync->args->json) {
            plan_print_json(&plan, applied, cli->out);
            if (json_array_size(hotfixes.endangered) > 0) {
                fputs(",\"Hotfixes\":", cli->out);
                (void)json_dumpf(hotfixes.endangered, cli->out, JSON_COMPACT | JSON_ENSURE_ASCII);
            }
            /* Jobs rely on --json to keep values out of their logs, even those that are not marked as secret. */
            if (args_has(sync->args, ARGS_DRY_RUN, ARGS_STRICT) || preview.broken_count > 0) {
                preview_print_json(&preview, args_has(sync->args, ARGS_SHOW_VALUES));
            }
            fputs("}\n", cli->out);
        }
    }
    /* Also without changes, so that repeating a job whose rollout failed does not make it pass. */
    if (result == CLI_DONE && args_has(sync->args, ARGS_WAIT_ROLLOUT)) {
        result = sync_wait(cli, sync->args, &synced);
    }
    if (result == CLI_DONE && plan.kept_count > 0) {
        result = CLI_INCOMPLETE;
    }
    hotfixes_done(&hotfixes);
    preview_done(&preview);
    plan_done(&plan);
    return result;
}

enum cli_exit cmd_kv_sync(struct cli *cli, const struct args *args)
{
    struct sync sync = {
        .cli = cli,
        .args = args,
        .exclusions = {.args = args, .directory = args->words[2], .folder = &sync.folder}};

    if (args_has(args, ARGS_TIMEOUT) && !args_has(args, ARGS_WAIT_ROLLOUT)) {
        return cli_usage(cli, args);
    }
    /* An unset shell variable must not select the whole store. */
    if (args->words[3][0] == '\0') {
        return cli_fail(cli, CLI_USAGE, "the prefix is empty; to sync the whole store, pass /");
    }
    if (!exclusions_check(&sync.exclusions, cli) ||
        !key_folder_init(&sync.folder, cli, args->words[3])) {
        return CLI_USAGE;
    }
    if (!key_name_check(cli, args->words[3])) {
        return CLI_REFUSED;
    }
    if (sync.folder.size == 0 && args_has(args, ARGS_DELETE) &&
        !args_has(args, ARGS_ALL, ARGS_DRY_RUN, ARGS_CHECK)) {
        return cli_fail(cli, CLI_USAGE,
                        "with the prefix /, --delete deletes throughout the store; to confirm "
                        "that, pass --all");
    }
    enum cli_exit result = wanted_read(&sync);
    if (result == CLI_DONE) {
        result = live_read(&sync);
    }
    if (result == CLI_DONE) {
        result = differences_sync(&sync);
    }
    secrets_done(&sync.secrets);
    key_set_done(&sync.live);
    directory_done(&sync.files);
    exclusions_done(&sync.exclusions);
    return result;
}
