/* apps.h -- the workload of `--apps`: authors who change apps and their layers, and instances that run the versions.
 * It replaces the other clients, and runs under the same faults. Oracle O22 verifies versions, and O23 rollouts. */
#ifndef RK_TESTS_SIM_NODE_APPS_APPS_H
#define RK_TESTS_SIM_NODE_APPS_APPS_H

#include "sim/node/oracles.h"

/* Adjusts the knobs and starts the workload. Call it before the hosts start. */
void sim_apps_open(struct world *world);
void sim_apps_close(struct world *world);
void sim_apps_stop(struct world *world); /* no further requests are sent */

void sim_apps_answered(struct op *op, const struct http_response *response);
void sim_apps_returned(struct world *world, struct op *op);

/* `command` is NULL if the entry has none. */
void sim_apps_committed(struct world *world, const struct rk_frame *frame,
                        const struct sm_command *command);
void sim_apps_backup_taken(struct world *world);
/* Whether every app is merged, every rollout that can end has ended, and the instances run the stable version. */
bool sim_apps_have_settled(struct world *world);

#endif
