/* descriptors.h -- divides the process's file descriptor limit among its users.
 *
 * If connections used up all descriptors, the node could not write a snapshot and would have to exit. The
 * node's own needs are therefore reserved first, then those of peers and health checks. Clients get the
 * rest, up to max-connections. */
#ifndef RK_SERVER_DESCRIPTORS_H
#define RK_SERVER_DESCRIPTORS_H

#include <stddef.h>
#include <stdint.h>

#include "base/status.h"
#include "options/options.h"

struct descriptors {
    uint32_t clients_max; /* client connections */
    uint32_t peers_max;   /* peer connections in each direction */
    uint32_t probes_max;  /* concurrent health checks */
};

/* The most descriptors that a node with these options can use, and the fewest that it needs. */
uint64_t descriptors_wanted(const struct options *options);
uint64_t descriptors_needed(const struct options *options);

/* Divides `allowed` descriptors, which must be at least descriptors_needed(). */
struct descriptors descriptors_share(const struct options *options, uint64_t allowed);

/* Raises the soft limit as far as useful and permitted, lowers options->max_connections to fit, and logs
 * that. Errors: RK_BUSY (too few descriptors to run), described in `message`. Thread: call before the
 * node's other threads start. */
RK_MUST_USE enum rk_status descriptors_settle(struct options *options, struct descriptors *ret,
                                              char *message, size_t message_size);

#endif
