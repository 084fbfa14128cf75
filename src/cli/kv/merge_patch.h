/* merge_patch.h -- builds a JSON merge patch (RFC 7396) from arguments such as `db.pool=30`.
 *
 * docs/reference/cli/kv.md defines the syntax. Thread: the main one.
 */
#ifndef RK_CLI_KV_MERGE_PATCH_H
#define RK_CLI_KV_MERGE_PATCH_H

#include "cli/cli.h"
#include "settings/value.h"

struct merge_patch {
    struct rk_buf body;
    struct rk_buf warnings; /* lines for standard error */
    /* The document that has all the settings, if the value has several. Otherwise 0. */
    uint32_t document;
};

/* Checks what does not depend on the stored value. `assignments` is not empty, and ends with NULL. Both functions report
 * a failure on cli->err. No such message quotes a value, which may be secret. */
RK_MUST_USE bool merge_patch_check(const struct cli *cli, const char *const *assignments);

/* Resolves checked assignments against `value`, which was parsed from `source`, and replaces the contents of *patch. */
enum cli_exit merge_patch_build(const struct cli *cli, const char *const *assignments,
                                const struct settings_source *source, struct settings_value *value,
                                struct merge_patch *patch);

#endif
