/* ledger_id.h -- identifies a client wherever a resource is shared between clients. Thread: any. */
#ifndef RK_BASE_NET_LEDGER_ID_H
#define RK_BASE_NET_LEDGER_ID_H

#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/net/ledger.h"

/* Returns RK_IP_SIZE bytes within *client: the accessor of its token, or else its address. */
static inline struct rk_bytes ledger_id_of(const struct ledger_client *client)
{
    _Static_assert(sizeof(client->accessor.bytes) == RK_IP_SIZE, "both kinds of ID have one size");
    return (struct rk_bytes){client->has_token ? client->accessor.bytes : client->address,
                             RK_IP_SIZE};
}

/* Returns the hash with which the IDs of the client's sessions begin. */
static inline uint16_t ledger_tag_of(const struct ledger_client *client)
{
    const struct rk_bytes id = ledger_id_of(client);

    return (uint16_t)rk_crc32c(0, id.data, id.size);
}

#endif
