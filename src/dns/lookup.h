/* lookup.h -- the state of one query while its response is written. Internal to src/dns.
 *
 * Thread: the resolver's.
 */
#ifndef RK_DNS_LOOKUP_H
#define RK_DNS_LOOKUP_H

#include "dns/name.h"
#include "dns/resolve.h"

#define DNS_TEXT(text) \
    ((struct rk_bytes){.data = (const uint8_t *)(text), .size = sizeof(text) - 1})

enum { DNS_TARGETS_MAX = 8 };

struct dns_lookup {
    struct dns_resolver *resolver;
    struct dns_answer answer;
    /* The records to add next: their section, type, owner and TTL. In the additional section, DNS_ANY stands for
     * A and AAAA. */
    enum dns_section section;
    uint16_t type;
    struct rk_bytes owner; /* in wire format */
    uint32_t ttl_s;
    struct rk_bytes alias; /* the target of the CNAME record just added; points into the response */
    /* Host names in NS and SRV records, whose addresses belong in the additional section. They point into the
     * response. */
    struct rk_bytes targets[DNS_TARGETS_MAX];
    uint32_t targets_count;
};

/* ---- lookup.c ---- */

bool dns_lookup_wants(const struct dns_lookup *lookup, enum dns_type type);
/* Adds a record for the current owner. Returns the record's data in the response, or nothing if it did not fit. */
struct rk_bytes dns_lookup_add(struct dns_lookup *lookup, enum dns_type type, struct rk_bytes data);
/* Adds a name to `targets`, unless it is empty or listed already, or the list is full. */
void dns_lookup_note_target(struct dns_lookup *lookup, struct rk_bytes name);

/* ---- lookup_instances.c ---- */

/* Adds the requested records for the instances, in random order. It reorders the endpoints. */
void dns_lookup_instances(struct dns_lookup *lookup, struct dns_endpoints endpoints);

/* ---- lookup_nodes.c ---- */

enum dns_code dns_lookup_node(struct dns_lookup *lookup, const char *name);
enum dns_code dns_lookup_reverse(struct dns_lookup *lookup, const char *address);
/* Adds the NS records of the zone. */
void dns_lookup_name_servers(struct dns_lookup *lookup);

#endif
