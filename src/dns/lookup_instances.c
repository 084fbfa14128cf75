/* lookup_instances.c -- the records of services and prepared queries. */
#include "dns/lookup.h"

/* One step of a shuffle, so that a response pays only for the instances that it has room for. Moves a random one
 * of the remaining instances to `place`. Returns false if no instance or no room is left. */
static bool draw(struct dns_lookup *lookup, struct dns_endpoints endpoints, uint32_t place)
{
    if (place == endpoints.count || place == DNS_INSTANCES_MAX || lookup->answer.is_full) {
        return false;
    }
    const uint32_t end =
        place < endpoints.preferred_count ? endpoints.preferred_count : endpoints.count;
    const uint64_t other = place + rk_prng_below(&lookup->resolver->prng, end - place);
    const struct dns_endpoint drawn = endpoints.all[other];
    endpoints.all[other] = endpoints.all[place];
    endpoints.all[place] = drawn;
    return true;
}

/* Whether an earlier instance has the same address. */
static bool is_listed(struct dns_endpoints endpoints, uint32_t place, enum dns_use use)
{
    const struct dns_address *address = &endpoints.all[place].addresses[use];

    for (uint32_t i = 0; i < place; i++) {
        const struct dns_address *other = &endpoints.all[i].addresses[use];
        if (other->type == address->type &&
            memcmp(other->bytes, address->bytes, sizeof(other->bytes)) == 0) {
            return true;
        }
    }
    return false;
}

static struct rk_bytes target_of(struct rk_bytes srv)
{
    if (srv.size == 0) {
        return srv;
    }
    return (struct rk_bytes){.data = srv.data + DNS_SRV_NUMBERS_SIZE,
                             .size = srv.size - DNS_SRV_NUMBERS_SIZE};
}

static void add_target_address(struct dns_lookup *lookup, const struct dns_address *address,
                               struct rk_bytes target)
{
    uint8_t owner[2];

    if (dns_name_at((uint32_t)(target.data - lookup->answer.data), owner)) {
        (void)dns_answer_add_bytes(&lookup->answer, DNS_ADDITIONAL,
                                   (struct rk_bytes){.data = owner, .size = 2}, address->type,
                                   lookup->ttl_s, dns_address_data(address));
    }
}

/* Adds the SRV records, and each distinct target address to the additional section. */
static void add_srv(struct dns_lookup *lookup, struct dns_endpoints endpoints)
{
    struct rk_bytes targets[DNS_INSTANCES_MAX];
    uint32_t count = 0;

    for (; draw(lookup, endpoints, count); count++) {
        const struct rk_bytes srv = endpoints.all[count].srv;
        targets[count] = target_of(srv.size > 0 ? dns_lookup_add(lookup, DNS_SRV, srv) : srv);
    }
    for (uint32_t i = 0; i < count && !lookup->answer.is_full; i++) {
        const struct dns_address *address = &endpoints.all[i].addresses[DNS_USE_SRV];
        if (address->type == DNS_CNAME) {
            dns_lookup_note_target(lookup, targets[i]);
        } else if (targets[i].size > 0 && !is_listed(endpoints, i, DNS_USE_SRV)) {
            add_target_address(lookup, address, targets[i]);
        }
    }
}

/* Returns whether the instance has a requested address of this type. */
static bool add_address(struct dns_lookup *lookup, struct dns_endpoints endpoints, uint32_t place,
                        enum dns_type type)
{
    const enum dns_use use = type == DNS_A ? DNS_USE_A : DNS_USE_AAAA;
    const struct dns_address *address = &endpoints.all[place].addresses[use];

    if (address->type != type || !dns_lookup_wants(lookup, type)) {
        return false;
    }
    if (!is_listed(endpoints, place, use)) {
        (void)dns_lookup_add(lookup, type, dns_address_data(address));
    }
    return true;
}

/* A CNAME record must stand alone (RFC 1034 3.6.2), so host names count only if no instance has an IP address. */
static void add_addresses(struct dns_lookup *lookup, struct dns_endpoints endpoints)
{
    struct rk_bytes alias = {.data = NULL, .size = 0};
    bool has_address = false;

    for (uint32_t i = 0; draw(lookup, endpoints, i); i++) {
        const struct dns_endpoint *endpoint = &endpoints.all[i];
        has_address |= add_address(lookup, endpoints, i, DNS_A);
        has_address |= add_address(lookup, endpoints, i, DNS_AAAA);
        if (endpoint->addresses[DNS_USE_SRV].type != DNS_CNAME) {
            has_address = true;
        } else if (alias.size == 0) {
            alias = target_of(endpoint->srv);
        }
    }
    if (alias.size > 0 && !has_address) {
        lookup->alias = dns_lookup_add(lookup, DNS_CNAME, alias);
    }
}

void dns_lookup_instances(struct dns_lookup *lookup, struct dns_endpoints endpoints)
{
    if (dns_lookup_wants(lookup, DNS_A) || lookup->type == DNS_AAAA || lookup->type == DNS_CNAME) {
        add_addresses(lookup, endpoints);
    }
    if (dns_lookup_wants(lookup, DNS_SRV) && lookup->alias.size == 0) {
        add_srv(lookup, endpoints);
    }
}
