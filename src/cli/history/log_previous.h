/* log_previous.h -- finds the values that the versions on a page of `kv log` replaced.
 *
 * Thread: the main one. Memory: rk_heap; log_previous_free() frees.
 */
#ifndef RK_CLI_HISTORY_LOG_PREVIOUS_H
#define RK_CLI_HISTORY_LOG_PREVIOUS_H

#include "cli/history/history_call.h"

struct log_previous;

/* Takes the page from call->http.json, which is not empty. is_wanted[i] selects its version i. Reports no failure. */
struct log_previous *log_previous_find(const struct history_call *call, const bool *is_wanted);
void log_previous_free(struct log_previous *previous);

/* Returns the value that a selected version replaced. It is empty if there was none, or if it is unknown. */
struct rk_bytes log_previous_value(const struct log_previous *previous, size_t place);

#endif
