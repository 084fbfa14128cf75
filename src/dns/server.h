/* server.h -- the DNS server. It serves UDP and TCP on one port and runs in its own thread.
 *
 * Thread: start and stop it from the same thread. */
#ifndef RK_DNS_SERVER_H
#define RK_DNS_SERVER_H

#include "base/net/network.h"
#include "base/status.h"
#include "dns/catalog.h"

struct dns_server;

struct dns_server_options {
    const char *address; /* host:port; port 0: any */
    const struct dns_catalog *catalog;
    uint32_t ttl_s;               /* TTL of all records, unless a prepared query has its own */
    struct rk_ip_ports recursors; /* for host names in the catalog; may be empty */
};

/* Errors: RK_INVALID, RK_IO, RK_BUSY, with the reason in `error` (HTTP_LISTENER_ERROR_SIZE bytes). */
RK_MUST_USE enum rk_status dns_server_start(const struct dns_server_options *options,
                                            struct dns_server **ret, char *error);
void dns_server_stop(struct dns_server *server); /* also frees it; NULL is allowed */

uint16_t dns_server_port(const struct dns_server *server);

#endif
