/* inventory_fetch.h -- reads the inventory of a running cluster, which may be Consul or RaftKV.
 *
 * Each function adds to an initialized inventory, or returns false with an error in the report.
 * Thread: the main one.
 */
#ifndef RK_CLI_MIGRATE_INVENTORY_FETCH_H
#define RK_CLI_MIGRATE_INVENTORY_FETCH_H

#include "cli/migrate/endpoint.h"
#include "cli/migrate/inventory.h"

/* Reads everything, including the secrets of tokens, but not the services of agents. */
bool inventory_fetch_source(struct endpoint *source, struct inventory *ret);

/* Reads the objects that may correspond to, or collide with, those in `wanted`. */
bool inventory_fetch_target(struct endpoint *target, const struct inventory *wanted,
                            struct inventory *ret);

#endif
