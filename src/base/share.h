/* share.h -- the rule by which clients share a limited resource, such as connections or memory for bodies.
 *
 * A client gets more only while it holds at most SHARE_FACTOR times what would remain free. This has no effect until
 * eight ninths are in use. Then the client that holds the most is refused first, and the rest is left for the others.
 * Network switches share their buffers in this way (Choudhury and Hahne, "Dynamic queue length thresholds"). */
#ifndef RK_BASE_SHARE_H
#define RK_BASE_SHARE_H

#include <stdbool.h>
#include <stdint.h>

enum { SHARE_FACTOR = 8 };

struct share {
    uint64_t capacity;
    uint64_t used; /* by all clients together */
    uint64_t held; /* by the client that asks */
};

static inline bool share_admits(struct share share, uint64_t amount)
{
    return share.used <= share.capacity && amount <= share.capacity - share.used &&
           (share.held + SHARE_FACTOR - 1) / SHARE_FACTOR <= share.capacity - share.used - amount;
}

#endif
