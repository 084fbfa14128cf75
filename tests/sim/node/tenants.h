/* tenants.h -- clients that write to folders with nested quotas while the limits change, and the oracle O29. */
#ifndef RK_TESTS_SIM_NODE_TENANTS_H
#define RK_TESTS_SIM_NODE_TENANTS_H

#include "sim/node/world.h"
#include "statemachine/command.h"

void tenants_open(struct world *world);
void tenants_close(void);
void tenant_answered(struct op *op, const struct http_response *response);

/* Applies a committed command to the model. Returns false if it is not a tenant's. */
bool oracle_quota_committed(struct world *world, raft_index index,
                            const struct sm_command *command);
/* Call it for each committed entry, after the other oracles. */
void oracle_quota_entry_ended(const struct world *world, raft_index index);
void oracle_quota_applied(const struct host *host, const struct sm_root *root);

#endif
