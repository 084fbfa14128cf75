/* hash.h -- a fast 64-bit hash that tells different bytes apart. It does not resist deliberate collisions.
 *
 * The result is the same on every machine. ETags, idempotency keys and the rows of lock queues depend on it, so it must not change. */
#ifndef RK_BASE_HASH_H
#define RK_BASE_HASH_H

#include "base/bytes.h"

/* `seed` may be an earlier result, to hash several pieces. */
uint64_t rk_hash(uint64_t seed, struct rk_bytes bytes);

#endif
