/* comparisons.h -- the rules for the findings that no single node can make, because they need the versions, settings
 * or metrics of all members.
 *
 * Thread: the main one. */
#ifndef RK_CLI_CLUSTER_COMPARISONS_H
#define RK_CLI_CLUSTER_COMPARISONS_H

#include "api/findings/findings.h"
#include "cli/cluster/reports.h"

void comparisons_check(const struct survey *survey, const struct reports *reports, uint64_t now_s,
                       struct findings *findings);

#endif
