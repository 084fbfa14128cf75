/* write_key.h -- the short-lived idempotency keys that the proxy and the commands add to a write.
 *
 * Every copy of the write has the same key, so it is applied only once, and none is applied after the key's deadline.
 * api/idempotency_key.h has the node's side. Thread: any. */
#ifndef RK_CLI_WRITE_KEY_H
#define RK_CLI_WRITE_KEY_H

#include "base/bytes.h"

enum {
    WRITE_KEY_SIZE = 80,
    /* A copy may still be applied this long after the deadline, because a new leader's clock can be behind. */
    WRITE_KEY_MARGIN_MS = 500,
};

/* Whether a write to this path takes a key. `target` may have a query. */
bool write_key_has_route(const char *target);
/* Whether the request is a transaction that only reads, which needs no key. */
bool write_key_is_needless(const char *target, struct rk_bytes body);

/* `deadline_ms` is in cluster time. */
void write_key_make(char key[static WRITE_KEY_SIZE], uint64_t deadline_ms);
/* Call before sending a copy if an earlier one may have reached a node. */
void write_key_repeat(char key[static WRITE_KEY_SIZE]);

#endif
