/* catalog.h -- the interface for DNS lookups, which a member implements on its local state, and the proxy on what
 * it has fetched from a member.
 * Service, tag and node names are passed in lower case and matched case-insensitively.
 *
 * Thread: the DNS server's. Returned data is valid until release(). */
#ifndef RK_DNS_CATALOG_H
#define RK_DNS_CATALOG_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/net/network.h"
#include "dns/name.h"

/* Further instances are ignored. Iterating over this many already blocks other queries for milliseconds. */
enum { DNS_SERVICE_INSTANCES_MAX = 1 << 13 };

/* The tagged addresses lan_ipv4 and lan_ipv6, which take precedence in A and AAAA records. Either may be empty. */
struct dns_tagged {
    struct rk_bytes ipv4;
    struct rk_bytes ipv6;
};

struct dns_instance {
    struct rk_bytes address; /* IPv4, IPv6, or a name */
    struct dns_tagged tagged;
    uint16_t port;
    uint16_t priority;
    uint16_t weight;
    bool is_preferred; /* by the Near field of a prepared query */
};

struct dns_node {
    struct rk_bytes name;
    struct rk_bytes address;
    struct dns_tagged tagged;
    struct rk_bytes meta; /* keys and values; iterate with next_text() */
};

/* The result of a reverse lookup. */
struct dns_owner {
    enum {
        DNS_OWNER_NONE,
        DNS_OWNER_UNKNOWN, /* the index of addresses is still being built */
        DNS_OWNER_NODE,
        DNS_OWNER_SERVICE,
    } kind;
    struct rk_bytes name;
};

/* A prepared query that was found for a name. */
struct dns_prepared {
    uint64_t definition_index; /* changes with the definition; never 0 */
    uint64_t service_index;    /* changes with anything else that affects its instances */
    bool depends_on_client;
    bool has_ttl;
    uint32_t ttl_s;
};

/* What a catalog that fetches its data lacks for a query. */
struct dns_gaps {
    bool is_missing; /* a lookup has reported nothing, although the name may exist */
    bool is_pending; /* newer data is on its way */
};

struct dns_catalog {
    void *context;
    const char *datacenter;
    /* Pins one version of the state for a batch of queries. If it returns false, they get SERVFAIL. */
    bool (*hold)(void *context);
    void (*release)(void *context);
    /* Returns an index that changes whenever the result of instances() does, or 0 without instances. */
    uint64_t (*service_index)(void *context, struct rk_bytes service, struct rk_bytes tag);
    /* Calls `take` for up to DNS_SERVICE_INSTANCES_MAX healthy instances. A non-empty `tag` filters them. */
    void (*instances)(void *context, struct rk_bytes service, struct rk_bytes tag,
                      void (*take)(void *of, const struct dns_instance *instance), void *of);
    /* Finds a prepared query by name or ID. Returns DNS_NO_ERROR, DNS_NO_NAME or DNS_FAILED. */
    enum dns_code (*prepared)(void *context, struct rk_bytes name, struct dns_prepared *ret);
    /* Like instances(), for the query that prepared() has just found. */
    void (*prepared_instances)(void *context, const uint8_t client[RK_IP_SIZE],
                               void (*take)(void *of, const struct dns_instance *instance),
                               void *of);
    /* False: there is no such node. */
    bool (*node)(void *context, struct rk_bytes name, struct dns_node *ret);
    /* Finds the next healthy member by name, or the first if `after` is empty. Returns false at the end. */
    bool (*member_after)(void *context, struct rk_bytes after, struct dns_node *ret);
    /* A node with this IP address, or else a service with an instance that was registered with it. If this is NULL,
     * reverse lookups are refused. */
    struct dns_owner (*owner_of)(void *context, struct rk_bytes address);
    /* Called for a query that gets NXDOMAIN. May be NULL. */
    void (*on_missing)(void *context, const struct dns_name *name);
    /* Returns the gaps of hold(), and of the lookups since the last call. NULL if the catalog has all data. */
    struct dns_gaps (*take_gaps)(void *context);
    /* Does a slice of background work; the catalog is not held. Returns true if more is left. May be NULL. */
    bool (*maintain)(void *context);
    bool (*next_text)(struct rk_bytes *list, struct rk_bytes *ret);
};

#endif
