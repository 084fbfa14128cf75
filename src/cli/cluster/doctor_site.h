/* doctor_site.h -- the checks and remedies of `raftkv doctor` for a cluster that `raftkv cluster init` made.
 *
 * Thread: the main one. */
#ifndef RK_CLI_CLUSTER_DOCTOR_SITE_H
#define RK_CLI_CLUSTER_DOCTOR_SITE_H

#include "api/findings/findings.h"
#include "cli/member_status.h"

/* Checks the private folder beside client.env, and replaces general remedies with commands that run as printed on this
 * machine. Does nothing if it has no readable private folder for the surveyed cluster. */
void doctor_site_check(const struct args *args, const struct survey *survey, bool has_quorum,
                       struct findings *findings);

#endif
