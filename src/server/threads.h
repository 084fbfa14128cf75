/* threads.h -- checks at startup that the process can get the threads and initial memory that a node
 * needs.
 *
 * Both can be limited (ulimit -u, -v, -d; TasksMax). Checking first avoids failing after the data
 * directory has been created or changed. */
#ifndef RK_SERVER_THREADS_H
#define RK_SERVER_THREADS_H

#include <stddef.h>
#include <stdint.h>

#include "base/status.h"
#include "options/options.h"

/* Briefly starts as many threads as the node needs beyond the `running_count` existing ones. Errors:
 * RK_BUSY (too few threads or too little memory); `message` gives the shortfall and the limit to raise.
 * Thread: the main one. */
RK_MUST_USE enum rk_status threads_try(const struct options *options, uint32_t running_count,
                                       char *message, size_t message_size);

/* Enables busy polling, unless it is switched off, there is only one core, or a CPU quota applies. */
void threads_allow_polling(const struct options *options);

#endif
