/* dry_run.h -- predicts the effect of a write, and prints it as `kv sync --dry-run` does.
 *
 * A dry run sends no request that writes.
 *
 * Each function returns CLI_DONE if the write would succeed. Otherwise the cause is on cli->err. Except for an import, the
 * key is the command's first operand.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_KV_DRY_RUN_H
#define RK_CLI_KV_DRY_RUN_H

#include "cli/cli.h"
#include "cli/kv/kv_file.h"
#include "settings/value.h"

enum cli_exit dry_run_put(const struct cli *cli, const struct args *args, struct rk_bytes value);
/* The text of `source` is ignored. */
enum cli_exit dry_run_patch(const struct cli *cli, const struct args *args,
                            struct settings_source source, struct rk_bytes patch);
/* Reports why the key cannot be patched, as the server would, but without names from a secret value. */
void dry_run_patch_fail(const struct cli *cli, const struct args *args,
                        struct schema_violation *violation);
enum cli_exit dry_run_delete(const struct cli *cli, const struct args *args, const char *name,
                             bool is_prefix);

enum cli_exit dry_run_import(const struct cli *cli, const struct args *args,
                             const struct kv_file *file);

#endif
