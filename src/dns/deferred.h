/* deferred.h -- holds the queries that cannot be answered at once, so that they delay no others.
 *
 * A query waits either for data that the catalog is fetching, or for the recursor. Thread: the DNS server's. */
#ifndef RK_DNS_DEFERRED_H
#define RK_DNS_DEFERRED_H

#include "dns/recursor.h"

enum {
    DNS_WAITERS_MAX = 2048, /* half of the places are only for queries that have an older answer */
    DNS_WAIT_MS = 1500,     /* shorter than the timeouts of common resolvers */
};

/* Call after dns_resolve(). Returns true if client->deliver() will get a better response later, exactly once. Otherwise the
 * caller sends the response that it has. */
bool dns_defer(struct dns_resolver *resolver, struct rk_bytes question, bool is_udp,
               const struct dns_client *client, uint64_t now_ms);
/* Resolves the queries that wait for the catalog again, and delivers those that are complete or have waited too long. */
void dns_deferred_retry(struct dns_resolver *resolver, uint64_t now_ms);
/* Drops those queries. */
void dns_deferred_drop(struct dns_resolver *resolver);

#endif
