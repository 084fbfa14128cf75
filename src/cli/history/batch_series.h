/* batch_series.h -- finds the earlier batches of a folder's last change.
 *
 * The history does not link the batches of an import, a copy, a sync or a revert. Two writes count as batches of one change if
 * they are both transactions or both reverts, have the same author and message, are at most a minute apart, and have no key in
 * common. Separate changes can look the same, so the caller must leave the decision to the user.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_HISTORY_BATCH_SERIES_H
#define RK_CLI_HISTORY_BATCH_SERIES_H

#include "cli/history/history_call.h"

/* `last` is the newest version in the call's folder.
 * Returns the index of the first batch, which is that of `last` if there are no others.
 * Returns 0, with the cause on cli->err, if the history cannot be read. */
uint64_t batch_series_start(struct history_call *call, const json_t *last);

#endif
