/* recursor.h -- completes responses that end in a host name outside the zone, by asking the `dns-recursors`.
 *
 * Stub resolvers and dnsmasq do not follow such a CNAME record themselves. Only host names from the catalog are
 * looked up, so the server does not become an open resolver. Nothing blocks and nothing is cached. Each attempt has
 * a random ID and a new socket, whose port the kernel chooses at random.
 *
 * Thread: the DNS server's.
 */
#ifndef RK_DNS_RECURSOR_H
#define RK_DNS_RECURSOR_H

#include <netinet/in.h>
#include <sys/socket.h>

#include "base/net/network.h"
#include "dns/resolve.h"

enum {
    DNS_RECURSIONS_MAX = 128, /* in progress; each has a socket */
    /* Attempts times timeout must stay below glibc's resolver timeout of five seconds. */
    DNS_RECURSION_ATTEMPTS = 3,
    DNS_RECURSION_TIMEOUT_MS = 1000,
};

/* Where a delayed response goes. All fields belong to the transport. */
struct dns_client {
    void (*deliver)(struct dns_client *client, struct rk_bytes response);
    void *transport;
    uint64_t connection;
    struct sockaddr_storage peer;
    socklen_t peer_size;
    _Alignas(struct cmsghdr) uint8_t control[CMSG_SPACE(sizeof(struct in6_pktinfo))];
    size_t control_size;
};

/* `servers` is copied and has at least one entry. The socket of recursion N gets the tag `tag` + N in `epoll`. */
struct dns_recursor *dns_recursor_new(const struct rk_ip_ports *servers, int epoll, uint32_t tag);
/* Drops the responses that still wait. NULL is allowed. */
void dns_recursor_free(struct dns_recursor *recursor);

/* Copies the response and the client, and calls client->deliver() exactly once from a later dns_recursor_run() or
 * dns_recursor_expire(). If the lookup fails, the response is delivered without addresses. Returns false if the
 * lookup cannot start; the caller then sends the response as it is. */
bool dns_recursor_start(struct dns_recursor *recursor, const struct dns_unresolved *unresolved,
                        const struct dns_client *client, uint64_t now_ms);
/* Call when the socket of recursion `number` is readable. */
void dns_recursor_run(struct dns_recursor *recursor, uint32_t number, uint64_t now_ms);
void dns_recursor_expire(struct dns_recursor *recursor, uint64_t now_ms);
uint64_t dns_recursor_deadline_ms(const struct dns_recursor *recursor); /* UINT64_MAX: none */

#endif
