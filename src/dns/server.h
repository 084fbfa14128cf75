/* server.h -- the DNS server. It serves UDP and TCP on one port.
 *
 * Thread: its own between dns_server_start() and dns_server_stop(), or else that of the event loop that opens it. */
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

/* The same without a thread. The caller then runs dns_server_turn() when the descriptor is readable, when the deadline has come,
 * and when the catalog has news for the queries that wait. */
RK_MUST_USE enum rk_status dns_server_open(const struct dns_server_options *options,
                                           struct dns_server **ret, char *error);
void dns_server_close(struct dns_server *server);
int dns_server_fd(const struct dns_server *server);
uint64_t dns_server_deadline_ms(const struct dns_server *server); /* UINT64_MAX: none */
void dns_server_turn(struct dns_server *server, bool has_news);
/* Replaces these options. It may be called from the catalog's hold(). */
void dns_server_configure(struct dns_server *server, uint32_t ttl_s,
                          const struct rk_ip_ports *recursors);

uint16_t dns_server_port(const struct dns_server *server);

#endif
