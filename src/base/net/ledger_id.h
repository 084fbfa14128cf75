/* ledger_id.h -- identifies a client wherever a resource is shared between clients. Thread: any. */
#ifndef RK_BASE_NET_LEDGER_ID_H
#define RK_BASE_NET_LEDGER_ID_H

#include "base/bytes.h"
#include "base/net/ledger.h"

/* Returns RK_IP_SIZE bytes within *client: the accessor of its token, or else its address. */
static inline struct rk_bytes ledger_id_of(const struct ledger_client *client)
{
    _Static_assert(sizeof(client->accessor.bytes) == RK_IP_SIZE, "both kinds of ID have one size");
    return (struct rk_bytes){client->has_token ? client->accessor.bytes : client->address,
                             RK_IP_SIZE};
}

#endif
