/* lifecycle.h -- starts a node's components in order, and stops them in reverse order.
 *
 * Thread: the main thread. */
#ifndef RK_SERVER_LIFECYCLE_H
#define RK_SERVER_LIFECYCLE_H

#include "options/options.h"

/* Runs a node until SIGTERM or SIGINT. Lowers options->max_connections to what the system allows. An error
 * means that the node could not start: `message` gives the reason, and nothing on disk was changed. */
RK_MUST_USE enum rk_status lifecycle_run(struct options *options, char *message,
                                         size_t message_size);

#endif
