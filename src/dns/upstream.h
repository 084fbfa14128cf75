/* upstream.h -- the messages exchanged with a recursive DNS server: an address query and its response.
 *
 * Pure: no socket, and nothing to free. Thread: any.
 */
#ifndef RK_DNS_UPSTREAM_H
#define RK_DNS_UPSTREAM_H

#include "dns/message.h"

enum {
    DNS_UPSTREAM_SIZE_MAX = 1232, /* size of a response; this size avoids IP fragmentation */
    /* These fit into 512 bytes. A truncated response makes glibc retry over TCP, and dnsmasq 2.90 closes that
     * connection if it has cached the CNAME record but not the addresses of both families. */
    DNS_UPSTREAM_ADDRESSES_MAX = 8,
};

struct dns_upstream_query {
    uint16_t id;
    uint16_t type;        /* DNS_A or DNS_AAAA */
    struct rk_bytes name; /* valid, uncompressed wire format */
};

struct dns_upstream_addresses {
    struct rk_bytes items[DNS_UPSTREAM_ADDRESSES_MAX]; /* point into the response */
    uint32_t count;
    uint32_t ttl_s; /* the lowest TTL of the addresses and of the aliases that lead to them */
};

enum dns_upstream_result {
    DNS_UPSTREAM_UNRELATED, /* not a response to this query */
    DNS_UPSTREAM_FAILED,    /* an error, or a malformed response */
    DNS_UPSTREAM_RESOLVED,  /* the name may have no addresses */
};

void dns_upstream_write(const struct dns_upstream_query *query, struct dns_data *ret);
/* Follows the CNAME records from the query's name, and ignores the records of all other names. *ret is valid only
 * after DNS_UPSTREAM_RESOLVED. */
enum dns_upstream_result dns_upstream_read(const struct dns_upstream_query *query,
                                           struct rk_bytes message,
                                           struct dns_upstream_addresses *ret);

#endif
