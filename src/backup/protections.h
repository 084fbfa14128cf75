/* protections.h -- lists the parts of a state that restrict reads, writes or rollouts, so that a restore can report which
 * of them it has removed. A list has only names and checksums, and does not refer to its root.
 *
 * Thread: any, one at a time. */
#ifndef RK_BACKUP_PROTECTIONS_H
#define RK_BACKUP_PROTECTIONS_H

#include "statemachine/query.h"

struct protections;

/* Tokens that have expired at `wall_ms` are left out. */
struct protections *protections_new(const struct sm_root *root, uint64_t wall_ms);
void protections_free(struct protections *list); /* NULL is allowed */

/* Calls `report` with a sentence for each difference that may protect less, with tokens last. The sentence contains
 * unescaped names, and is valid during the call. */
void protections_compare(const struct protections *before, const struct protections *after,
                         void (*report)(void *context, const char *sentence), void *context);

/* The same for the first few instances, held locks and tokens that are gone, with a count of the others. */
void protections_list_losses(const struct protections *before, const struct protections *after,
                             void (*report)(void *context, const char *sentence), void *context);

#endif
