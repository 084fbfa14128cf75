/* largest_folders.h -- names the largest folders in the finding about a store that is full or nearly so.
 *
 * Thread: the main one. */
#ifndef RK_CLI_CLUSTER_LARGEST_FOLDERS_H
#define RK_CLI_CLUSTER_LARGEST_FOLDERS_H

#include "cli/cli.h"
#include "cli/cluster/overview.h"

/* Does nothing if there is no such finding. Only the keys that the token may read are counted. */
void largest_folders_name(const struct cli *cli, const struct survey *survey,
                          struct findings *findings);

#endif
