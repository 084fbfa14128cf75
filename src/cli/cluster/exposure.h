/* exposure.h -- finds members with weaker security settings than the rest. Each node enforces ACLs
 * and encrypts according to its own settings, so a cluster is only as secure as its weakest member.
 *
 * Thread: the main one. */
#ifndef RK_CLI_CLUSTER_EXPOSURE_H
#define RK_CLI_CLUSTER_EXPOSURE_H

#include "api/findings/findings.h"
#include "cli/member_status.h"

/* Adds the member's weaknesses. For a member that did not respond, finds only what the leader reports about its
 * encryption. */
void exposure_find(const struct survey *survey, const struct survey_row *row,
                   struct findings *findings);

/* Prints a warning on cli->err for each weakness of each member. If
 * ACLs are in use, also warns if the member with the ID `newcomer` (0 for none) did not respond. */
void exposure_warn(const struct cli *cli, const struct survey *survey, uint64_t newcomer);

#endif
