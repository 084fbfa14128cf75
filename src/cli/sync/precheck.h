/* precheck.h -- asks the server whether the values of a sync satisfy their schemas, without writing them.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_SYNC_PRECHECK_H
#define RK_CLI_SYNC_PRECHECK_H

#include "cli/sync/plan.h"

/* Returns false, with the causes on cli->err, if a value violates its schema or cannot be checked. If the server
 * does not list its schemas, as older versions do not, nothing is checked. Writes are validated in any case. */
bool precheck_plan(const struct cli *cli, const struct plan *plan);

#endif
