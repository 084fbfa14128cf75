/* patch_changes.h -- prints what a patch has changed. Thread: the main one. */
#ifndef RK_CLI_KV_PATCH_CHANGES_H
#define RK_CLI_KV_PATCH_CHANGES_H

#include "cli/cli.h"
#include "settings/value.h"

/* Applies the merge patch `body` to `source` as the server did, and prints `name: old -> new` for each setting on cli->err. */
void patch_changes_print(const struct cli *cli, const struct settings_source *source,
                         struct rk_bytes body, bool is_masked);

#endif
