/* preflight.h -- the checks that must pass before a migration trusts its two sides.
 *
 * Each function returns false with an error in the report. Thread: the main one.
 */
#ifndef RK_CLI_MIGRATE_PREFLIGHT_H
#define RK_CLI_MIGRATE_PREFLIGHT_H

#include "cli/migrate/endpoint.h"

/* Checks that the target is a RaftKV cluster and that the source is another cluster. It sends no token, because
 * a wrong address may lead to the other side. `source` has no nodes if the source is a file. */
bool preflight_check_clusters(struct endpoint *source, struct endpoint *target,
                              char ret_target_id[CLUSTER_ID_SIZE]);

/* Checks that the source has no ACLs, or that its token can read everything. Consul before 1.11 filters a
 * listing without any sign, so only the token's policies show whether a listing is complete. */
bool preflight_check_source_token(struct endpoint *source);

#endif
