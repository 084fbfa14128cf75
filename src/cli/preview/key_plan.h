/* key_plan.h -- asks the server what changes to keys would do to apps, and decides whether to go on.
 *
 * A plan can be larger than any request. Each request therefore names some of the apps, and has all changes to their layers.
 *
 * Thread: the main one. Memory: key_plan_done() frees.
 */
#ifndef RK_CLI_PREVIEW_KEY_PLAN_H
#define RK_CLI_PREVIEW_KEY_PLAN_H

#include "cli/preview/preview.h"
#include "schema/arena.h"

struct key_change {
    struct rk_bytes key;
    struct rk_bytes value; /* borrowed */
    uint64_t at_index;     /* if not 0, the key gets the value that it had at this index */
    bool is_deletion;
    bool is_selected; /* internal */
};

struct key_plan {
    const char *scope; /* the key, or the prefix of all keys; borrowed */
    bool is_prefix;
    bool is_transaction;
    struct rk_buf changes;
    struct arena keys;
};

void key_plan_init(struct key_plan *plan, const char *scope, bool is_prefix);
void key_plan_done(struct key_plan *plan);
/* Copies the key. */
void key_plan_add(struct key_plan *plan, struct key_change change);

/* Fills the preview, and prints it for a dry run. Otherwise prints only the apps that would break. Returns false, with the
 * cause on cli->err, if the command must fail without writing. */
RK_MUST_USE bool key_plan_check(struct key_plan *plan, const struct args *args,
                                struct preview *preview);

/* Whether the plan is known to need --no-strict, because it breaks an app. Reports nothing. */
bool key_plan_breaks_app(struct key_plan *plan, const struct cli *cli);

/* Adds ?strict=false to the URL of a write after --no-strict, and to a batch of a plan that passed a complete check. `preview`
 * may be NULL. */
void key_plan_confirm(struct rk_buf *url, const struct args *args, const struct preview *preview);

#endif
