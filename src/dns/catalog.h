/* catalog.h -- what names are looked up in: a port that src/server fills in from the node's own state.
 * Services, tags and nodes are asked for in lower case, and found in any.
 *
 * Thread: the DNS server's; what is lent lives until release().
 */
#ifndef RK_DNS_CATALOG_H
#define RK_DNS_CATALOG_H

#include <stdbool.h>

#include "base/bytes.h"

/* Walking so many takes some milliseconds, in which nobody else is answered. Those beyond have no names. */
enum { DNS_SERVICE_INSTANCES_MAX = 1 << 13 };

struct dns_instance {
    struct rk_bytes address; /* IPv4, IPv6, or a name */
    uint16_t port;
    uint16_t priority;
    uint16_t weight;
};

struct dns_node {
    struct rk_bytes name;
    struct rk_bytes address;
    struct rk_bytes meta; /* a list of keys and values: next_text() takes them off */
};

struct dns_catalog {
    void *context;
    const char *datacenter;
    /* Around a few questions: what is lent between them is of one state. False: queries get SERVFAIL. */
    bool (*hold)(void *context);
    void (*release)(void *context);
    /* Changes with anything that instances() gives of the service. 0: it has no instance. */
    uint64_t (*service_index)(void *context, struct rk_bytes service);
    /* Gives `take` each healthy instance, of those with the tag where it is not empty; at most
     * DNS_SERVICE_INSTANCES_MAX. */
    void (*instances)(void *context, struct rk_bytes service, struct rk_bytes tag,
                      void (*take)(void *of, const struct dns_instance *instance), void *of);
    /* False: there is no such node. */
    bool (*node)(void *context, struct rk_bytes name, struct dns_node *ret);
    /* The node with that address, as a text. */
    bool (*node_at)(void *context, struct rk_bytes address, struct dns_node *ret);
    bool (*next_text)(struct rk_bytes *list, struct rk_bytes *ret);
};

#endif
