/* revert_batches.h -- applies a revert that is too large for one atomic write.
 *
 * All old values are read before the first write, and are sent back with the batches. The revert therefore completes
 * even if its own writes, or those of others, evict the values from the history.
 *
 * Thread: the main one. Failures are reported on cli->err.
 */
#ifndef RK_CLI_HISTORY_REVERT_BATCHES_H
#define RK_CLI_HISTORY_REVERT_BATCHES_H

#include "cli/history/history_call.h"
#include "cli/preview/key_plan.h"

#define REVERT_PATH "/v1/history/revert/"

enum { REVERT_BATCH_SIZE = 10000 }; /* changes */

/* A confirmed plan, and how much of it has been applied. */
struct revert_progress {
    struct point to; /* an index */
    uint64_t guard;
    uint64_t planned; /* keys to write */
    uint64_t changed;
    uint64_t index; /* index of the last write */
};

/* Returns whether it reached the end of the plan. Keys that were written in the meantime are skipped, named on
 * cli->err, and not counted in `changed`. */
RK_MUST_USE bool revert_batches_apply(struct history_call *call, const struct args *args,
                                      const struct preview *preview,
                                      struct revert_progress *progress);

#endif
