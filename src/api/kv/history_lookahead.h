/* history_lookahead.h -- makes paging through the history of a prefix take linear time in total.
 *
 * The records are ordered by key and listed by index, so finding a page means examining all newer records. After the
 * first page of a large history, one search therefore finds a fixed share of the whole history, and the following
 * pages are served from its result. Only keys and positions are kept. Every version is read from the current state,
 * so a version that has been evicted or forgotten is never listed.
 *
 * Thread: each HTTP loop has its own lookaheads.
 */
#ifndef RK_API_KV_HISTORY_LOOKAHEAD_H
#define RK_API_KV_HISTORY_LOOKAHEAD_H

#include "api/api.h"
#include "statemachine/versions/versions.h"

struct history_lookaheads *history_lookaheads_new(void);
void history_lookaheads_free(struct history_lookaheads *lookaheads); /* NULL is allowed */

/* The number of searches that have filled a lookahead. */
uint64_t history_lookaheads_searches(const struct history_lookaheads *lookaheads);

/* Returns the same as sm_versions_log(), with the help of call->lookaheads. */
uint32_t history_lookahead_log(const struct api_call *call, const struct sm_root *root,
                               const struct sm_versions_query *query, struct sm_version *ret,
                               uint32_t capacity);

#endif
