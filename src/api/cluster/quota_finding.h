/* quota_finding.h -- reports the folders that have used most of their quota. Thread: any, on a held root. */
#ifndef RK_API_CLUSTER_QUOTA_FINDING_H
#define RK_API_CLUSTER_QUOTA_FINDING_H

#include "api/findings/findings.h"
#include "statemachine/query.h"

void quota_finding_check(const struct sm_root *root, struct findings *findings);

#endif
