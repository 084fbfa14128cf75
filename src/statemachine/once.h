/* once.h -- how clients share the table of idempotency keys, by the rule in base/share.h.
 *
 * From feature level 12 on, SM_COMMAND_ONCE names its client, which is stored with the key. The state machine applies
 * the rule, because only it can tell a new key from the repeat of a write that was still in flight.
 *
 * Thread: any, on a held root. */
#ifndef RK_STATEMACHINE_ONCE_H
#define RK_STATEMACHINE_ONCE_H

#include "statemachine/query.h"

/* A client is one of these bytes, followed by an IPv6 address or the accessor ID of an ACL token. */
enum { SM_ONCE_CLIENT_ADDRESS = 1, SM_ONCE_CLIENT_TOKEN = 2 };
enum { SM_ONCE_CLIENT_SIZE = 17 };
enum { SM_ONCE_FIXED_SIZE = 32 }; /* of the command, without the key and the client */

/* How full the table is, by keys or by bytes, whichever is more. Thread: the one that owns `sm`. */
struct sm;

struct sm_once_usage {
    uint32_t used_percent;
    struct rk_bytes client; /* the one that holds the most; empty if no key has a client */
    uint64_t client_keys_count;
    uint64_t client_bytes;
};

struct sm_once_usage sm_once_usage(const struct sm_root *root);

#endif
