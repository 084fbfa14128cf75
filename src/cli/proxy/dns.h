/* dns.h -- runs the DNS server in the proxy's event loop, on a catalog that is made of the members' answers.
 *
 * Thread: the main one. */
#ifndef RK_CLI_PROXY_DNS_H
#define RK_CLI_PROXY_DNS_H

#include "cli/proxy/proxy.h"

struct proxy_dns;

/* Logs the reason and returns NULL if it cannot listen. */
struct proxy_dns *proxy_dns_new(struct proxy *proxy, const char *address);
void proxy_dns_free(struct proxy_dns *dns); /* NULL is allowed */
/* Makes the next queries fetch their data again. */
void proxy_dns_leave_cluster(struct proxy_dns *dns);

/* Call proxy_dns_turn() after the relays have run, and at the latest when this is readable or the deadline has come. */
int proxy_dns_fd(const struct proxy_dns *dns);
uint64_t proxy_dns_deadline_ms(const struct proxy_dns *dns);
void proxy_dns_turn(struct proxy_dns *dns, bool is_readable, uint64_t now_ms);

#endif
