/* resolve.h -- builds the response to a DNS query without blocking.
 *
 * No side effects other than catalog calls. Thread: one at a time for each resolver. */
#ifndef RK_DNS_RESOLVE_H
#define RK_DNS_RESOLVE_H

#include "base/prng.h"
#include "dns/cache.h"
#include "dns/message.h"

enum {
    DNS_INSTANCES_MAX = 1024, /* per response; chosen at random if there are more */
    DNS_ALIASES_MAX = 8,      /* CNAME records in one chain */
};

/* A response that ends in a CNAME record whose target is outside the zone, and that lacks the target's addresses. */
struct dns_unresolved {
    uint16_t type;            /* DNS_A or DNS_AAAA; 0: the response is complete */
    uint32_t ttl_s;           /* for the CNAME record, once the addresses are known */
    uint32_t target_offset;   /* offset of the CNAME target, which ends the last record */
    struct dns_answer answer; /* the unfinished response, to which the addresses are appended */
};

struct dns_recursor;
struct dns_waiter;

struct dns_resolver {
    const struct dns_catalog *catalog;
    struct rk_prng prng; /* shuffles instances */
    uint32_t ttl_s;
    bool is_ready; /* if false, local names get SERVFAIL so that clients try another server */
    uint8_t client[RK_IP_SIZE];       /* the sender of the next query */
    struct dns_unresolved unresolved; /* set by the last dns_resolve() */
    bool is_provisional;              /* likewise: the catalog expects newer data for that query */
    bool has_failed;                  /* likewise: the response is SERVFAIL */
    struct dns_waiter *waiters;       /* for that data, oldest first */
    uint32_t waiters_count;
    struct dns_recursor *recursor; /* resolves external CNAME targets; may be NULL */
    struct dns_cache cache;
};

/* Writes the response to `message` into `memory` (DNS_MESSAGE_SIZE_MAX bytes). Returns its size, or 0 if
 * there is nothing to send. A UDP response stays within the client's size limit. */
uint32_t dns_resolve(struct dns_resolver *resolver, struct rk_bytes message, bool is_udp,
                     uint8_t *memory);

#endif
