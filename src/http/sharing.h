/* sharing.h -- divides the connections of a port among its clients, by the rule of base/share.h.
 *
 * A new connection is pending, and counts toward its address. Its first request names the client, and the connection is
 * admitted if that client may have another. Otherwise the request gets 429, unless it is essential, and the response closes
 * the connection. Some connections are never admitted, so that a node can always read one more request.
 *
 * When others need the room, a client that holds too much loses connections on which no work is being done.
 *
 * Thread: any for the struct; server_internal.h has the functions for the event loops. */
#ifndef RK_HTTP_SHARING_H
#define RK_HTTP_SHARING_H

#include "base/net/ledger.h"

struct http_sharing {
    struct ledger *admitted;
    struct ledger *pending;
    uint32_t reserved_count;
    _Atomic uint32_t connections_max;
};

void http_sharing_init(struct http_sharing *sharing, uint32_t connections_max);
/* Changes the limit, which must not exceed the first one, and must leave eight times the reserve. Connections beyond it are
 * closed as in any shortage. */
void http_sharing_limit(struct http_sharing *sharing, uint32_t connections_max);
void http_sharing_done(struct http_sharing *sharing); /* all connections must be closed */

#endif
