/* exposure.h -- members that let in whom the others keep out. Each node enforces tokens by its own settings,
 * so a cluster is as open as its most open member.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_CLUSTER_EXPOSURE_H
#define RK_CLI_CLUSTER_EXPOSURE_H

#include "cli/cluster/survey.h"

enum { EXPOSURES_MAX = 2 };

/* What `row` leaves open, as static texts that follow its name; returns how many. None if it did not answer,
 * or if no member enforces tokens. */
uint32_t exposure_find(const struct survey *survey, const struct survey_row *row,
                       const char *ret[EXPOSURES_MAX]);

/* A warning of the command `what` on cli->err for each exposure of each member. Where tokens are enforced,
 * also for the member with the id `newcomer` (0: none) if it did not answer. */
void exposure_warn(const struct cli *cli, const char *what, const struct survey *survey,
                   uint64_t newcomer);

#endif
