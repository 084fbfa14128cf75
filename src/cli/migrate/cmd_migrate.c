/* raftkv migrate consul: copies a Consul cluster or snapshot into this cluster. */
#include <string.h>
#include <unistd.h>

#include "cli/migrate/follow.h"
#include "cli/migrate/preflight.h"
#include "cli/migrate/snapshot_source.h"
#include "cli/migrate/strictness.h"

/* Like --addr, --from accepts HOST:PORT without a scheme. */
static bool is_address(const char *from)
{
    return strstr(from, "://") != NULL ||
           (strchr(from, ':') != NULL && strchr(from, '/') == NULL && access(from, F_OK) != 0);
}

static enum cli_exit fail(struct migration *migration, const char *suffix, enum cli_exit status)
{
    report_error_print(&migration->report, suffix);
    return status;
}

static enum cli_exit source_choose(struct migration *migration, const struct args *args)
{
    struct endpoint *source = &migration->source;

    if (!is_address(args->from)) {
        if (!args_has(args, ARGS_FOLLOW, ARGS_OF_SOURCE)) {
            return CLI_DONE;
        }
        (void)report_error(&migration->report,
                           "--follow and the --from-* flags need a URL in --from, not a file");
        return fail(migration, "", CLI_USAGE);
    }
    if (!credentials_load_source(migration->report.cli, args, &source->credentials)) {
        return CLI_USAGE;
    }
    if (nodes_parse(args->from, credentials_want_tls(&source->credentials), &source->nodes) !=
        RK_OK) {
        /* The message omits the value, which may contain a password or a token. */
        (void)report_error(&migration->report,
                           "--from: expected http://HOST:PORT, https://HOST:PORT or a file");
        return fail(migration, "", CLI_USAGE);
    }
    if (source->credentials.token[0] != '\0') { /* the first requests go without it */
        nodes_protect_token(&source->nodes);
    }
    return CLI_DONE;
}

static bool strictness_require(struct migration *migration, const struct args *args)
{
    const bool is_strict = strictness_check(migration);

    if (!args_has(args, ARGS_ALLOW_WEAKER_ACLS)) {
        return is_strict;
    }
    if (!is_strict) {
        report_item(&migration->report, ITEM_OTHER, OUTCOME_NOTE, rk_bytes_of("ACLs"), "%s",
                    migration->report.error);
    }
    migration->needs_anonymous_token = false;
    return true;
}

static enum cli_exit migrate(struct migration *migration, const struct args *args)
{
    static const char unchanged[] = "; nothing was written";
    const bool is_file = migration->source.nodes.count == 0;

    if (!preflight_check_clusters(&migration->source, &migration->target, migration->target_id) ||
        (!is_file && !migration_read(migration, true))) {
        return fail(migration, unchanged, CLI_REFUSED);
    }
    if (is_file && !snapshot_source_load(args->from, &migration->report, &migration->keys,
                                         &migration->objects)) {
        return fail(migration, unchanged, CLI_USAGE);
    }
    if (!strictness_require(migration, args)) {
        return fail(migration, "; nothing was written (--allow-weaker-acls accepts the risk)",
                    CLI_REFUSED);
    }
    if (!migration_apply(migration, true)) {
        return fail(migration,
                    migration->report.is_dry_run ? unchanged
                                                 : "; run the command again to continue",
                    CLI_REFUSED);
    }
    const enum cli_exit result = report_totals(&migration->report);
    return args_has(args, ARGS_FOLLOW) ? follow_run(migration) : result;
}

enum cli_exit cmd_migrate_consul(struct cli *cli, const struct args *args)
{
    struct migration migration;

    if (args->from == NULL) {
        return cli_usage(cli, args);
    }
    migration_init(&migration, cli);
    migration.report.is_json = args->json;
    migration.report.is_dry_run = args_has(args, ARGS_DRY_RUN);
    migration.want_overwrite = args_has(args, ARGS_OVERWRITE);
    enum cli_exit result = source_choose(&migration, args);
    if (result == CLI_DONE) {
        result = migrate(&migration, args);
    }
    migration_done(&migration);
    client_choose(&cli->nodes, &cli->credentials);
    return result;
}
