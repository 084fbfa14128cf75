/* idempotency_finding.h -- reports a shortage of idempotency keys, with the client that holds the most.
 * Thread: any, on a held root. */
#ifndef RK_API_CLUSTER_IDEMPOTENCY_FINDING_H
#define RK_API_CLUSTER_IDEMPOTENCY_FINDING_H

#include "api/findings/findings.h"
#include "statemachine/query.h"

void idempotency_finding_check(const struct sm_root *root, struct findings *findings);

#endif
