#include "dns/resolve.h"

#include "dns/lookup.h"

enum {
    SOA_REFRESH_S = 3600,
    SOA_RETRY_S = 600,
    SOA_EXPIRE_S = 86400,
};

/* Pointer to the queried name. */
static const struct rk_bytes asked = {.data = (const uint8_t *)"\xc0\x0c", .size = 2};
static const struct rk_bytes apex = {.data = (const uint8_t *)"\6consul", .size = 8};

/* ---- one name ---- */

static void add_soa(struct dns_lookup *lookup, enum dns_section section)
{
    struct dns_data data = {.size = 0};

    dns_data_name(&data, DNS_TEXT("ns.consul"));
    dns_data_name(&data, DNS_TEXT("hostmaster.consul"));
    dns_data_u32(&data, 1); /* the serial is constant, since there are no secondary servers */
    dns_data_u32(&data, SOA_REFRESH_S);
    dns_data_u32(&data, SOA_RETRY_S);
    dns_data_u32(&data, SOA_EXPIRE_S);
    dns_data_u32(&data, 0); /* TTL for negative caching */
    (void)dns_answer_add(&lookup->answer, section, apex, DNS_SOA, lookup->resolver->ttl_s, &data);
}

static void look_up_apex(struct dns_lookup *lookup)
{
    if (dns_lookup_wants(lookup, DNS_SOA)) {
        add_soa(lookup, DNS_ANSWERS);
    }
    if (lookup->type == DNS_SOA) {
        lookup->section = DNS_AUTHORITY;
    }
    if (lookup->type == DNS_SOA || dns_lookup_wants(lookup, DNS_NS)) {
        dns_lookup_name_servers(lookup);
    }
}

static enum dns_code look_up_service(struct dns_lookup *lookup, const struct dns_name *name)
{
    struct dns_resolver *resolver = lookup->resolver;
    const struct dns_endpoints endpoints = dns_cache_get(
        &resolver->cache, resolver->catalog, rk_bytes_of(name->name), rk_bytes_of(name->tag));
    const bool is_parent = name->name[0] == '_' && name->tag[0] == '\0'; /* parent of _NAME._TAG */

    dns_lookup_instances(lookup, endpoints);
    return endpoints.count > 0 || is_parent ? DNS_NO_ERROR : DNS_NO_NAME;
}

static enum dns_code look_up_prepared(struct dns_lookup *lookup, const char *name)
{
    struct dns_resolver *resolver = lookup->resolver;
    const struct dns_catalog *catalog = resolver->catalog;
    /* May be a parent of _NAME._PROTOCOL. */
    const enum dns_code missing = name[0] == '_' ? DNS_NO_ERROR : DNS_NO_NAME;
    struct dns_prepared prepared;
    const enum dns_code code = catalog->prepared(catalog->context, rk_bytes_of(name), &prepared);

    if (code != DNS_NO_ERROR) {
        return code == DNS_NO_NAME ? missing : code;
    }
    const struct dns_endpoints endpoints = dns_cache_get_prepared(
        &resolver->cache, catalog, rk_bytes_of(name), &prepared, resolver->client);
    if (prepared.has_ttl) {
        lookup->ttl_s = prepared.ttl_s;
    }
    dns_lookup_instances(lookup, endpoints);
    return endpoints.count > 0 ? DNS_NO_ERROR : missing;
}

static void look_up_address(struct dns_lookup *lookup, const char *text)
{
    const struct dns_address address = dns_address_parse(rk_bytes_of(text));

    if (dns_lookup_wants(lookup, address.type)) {
        (void)dns_lookup_add(lookup, address.type, dns_address_data(&address));
    }
}

static enum dns_code look_up_name(struct dns_lookup *lookup, const struct dns_name *name)
{
    lookup->alias.size = 0;
    lookup->ttl_s = lookup->resolver->ttl_s;
    switch (name->kind) {
    case DNS_NAME_FOREIGN:
        return DNS_REFUSED;
    case DNS_NAME_UNKNOWN:
        return DNS_NO_NAME;
    case DNS_NAME_EMPTY: /* NXDOMAIN would deny all names below it too (RFC 8020) */
        return DNS_NO_ERROR;
    case DNS_NAME_APEX:
        look_up_apex(lookup);
        return DNS_NO_ERROR;
    case DNS_NAME_SERVICE:
        return look_up_service(lookup, name);
    case DNS_NAME_QUERY:
        return look_up_prepared(lookup, name->name);
    case DNS_NAME_NODE:
        return dns_lookup_node(lookup, name->name);
    case DNS_NAME_ADDRESS:
        look_up_address(lookup, name->name);
        return DNS_NO_ERROR;
    case DNS_NAME_REVERSE:
        return dns_lookup_reverse(lookup, name->name);
    }
    return DNS_REFUSED;
}

/* ---- aliases ---- */

/* Follows `alias` while it is in the zone. Afterwards `alias` is empty or outside the zone. Returns false if a
 * lookup fails or the chain is too long, which is also how a loop ends. A target that does not exist just ends the chain. */
static bool follow_aliases(struct dns_lookup *lookup)
{
    struct dns_labels labels;
    struct dns_name name;
    uint8_t pointer[2];

    for (uint32_t count = 0; lookup->alias.size > 0; count++) {
        if (count == DNS_ALIASES_MAX || !dns_labels_read(lookup->alias, &labels)) {
            return false;
        }
        dns_name_read(&labels, lookup->resolver->catalog->datacenter, &name);
        if (!name.is_in_zone) {
            break;
        }
        const bool is_near =
            dns_name_at((uint32_t)(lookup->alias.data - lookup->answer.data), pointer);
        lookup->owner = is_near ? (struct rk_bytes){.data = pointer, .size = 2} : lookup->alias;
        const enum dns_code code = look_up_name(lookup, &name);
        lookup->owner = asked;
        if (code == DNS_FAILED) {
            return false;
        }
    }
    return true;
}

/* dnsmasq takes a CNAME record without addresses as proof that the target has none, and caches that for the TTL
 * of the record. The TTL is therefore 0 until the addresses are known. */
static void note_unresolved(struct dns_lookup *lookup)
{
    const uint32_t target_offset = (uint32_t)(lookup->alias.data - lookup->answer.data);

    dns_answer_set_ttl(&lookup->answer, target_offset, 0);
    if (lookup->type == DNS_A || lookup->type == DNS_AAAA) {
        lookup->resolver->unresolved = (struct dns_unresolved){.type = lookup->type,
                                                               .ttl_s = lookup->ttl_s,
                                                               .target_offset = target_offset,
                                                               .answer = lookup->answer};
    }
}

/* Clients look up the targets outside the zone themselves. */
static void add_target_addresses(struct dns_lookup *lookup)
{
    lookup->section = DNS_ADDITIONAL;
    lookup->type = DNS_ANY;
    for (uint32_t i = 0; i < lookup->targets_count && !lookup->answer.is_full; i++) {
        const struct dns_answer before = lookup->answer;
        lookup->alias = lookup->targets[i];
        if (!follow_aliases(lookup) || lookup->alias.size > 0) {
            lookup->answer = before;
        }
    }
}

/* ---- the response ---- */

/* Returns whether data was missing since the last call. */
static bool gaps_take(struct dns_resolver *resolver)
{
    const struct dns_catalog *catalog = resolver->catalog;

    if (catalog->take_gaps == NULL) {
        return false;
    }
    const struct dns_gaps gaps = catalog->take_gaps(catalog->context);
    resolver->is_provisional |= gaps.is_pending;
    return gaps.is_missing;
}

static enum dns_code look_up(struct dns_lookup *lookup, const struct dns_name *name)
{
    struct dns_answer *answer = &lookup->answer;
    const enum dns_code code = look_up_name(lookup, name);
    const struct dns_catalog *catalog = lookup->resolver->catalog;

    if (code == DNS_NO_NAME && catalog->on_missing != NULL) {
        catalog->on_missing(catalog->context, name);
    }
    const bool follows = lookup->alias.size > 0 && lookup->type != DNS_CNAME;
    if ((follows && !follow_aliases(lookup)) || gaps_take(lookup->resolver)) {
        dns_answer_clear(answer);
        return DNS_FAILED;
    }
    if (follows && lookup->alias.size > 0) {
        note_unresolved(lookup);
    }
    /* The SOA record of .consul says nothing about a reverse name (RFC 2308 3). */
    if (name->is_in_zone && code != DNS_FAILED && answer->counts[DNS_ANSWERS] == 0 &&
        !answer->is_full) {
        add_soa(lookup, DNS_AUTHORITY);
    }
    add_target_addresses(lookup);
    return code;
}

static uint32_t size_limit(const struct dns_query *query, bool is_udp)
{
    if (!is_udp) {
        return DNS_MESSAGE_SIZE_MAX;
    }
    return query->udp_size < DNS_UDP_SIZE_MAX ? query->udp_size : DNS_UDP_SIZE_MAX;
}

uint32_t dns_resolve(struct dns_resolver *resolver, struct rk_bytes message, bool is_udp,
                     uint8_t *memory)
{
    struct dns_lookup lookup = {.resolver = resolver, .section = DNS_ANSWERS, .owner = asked};
    struct dns_query query;
    struct dns_name name;

    resolver->unresolved.type = 0;
    resolver->is_provisional = false;
    if (!dns_query_read(message, &query)) {
        return 0;
    }
    lookup.type = query.type;
    dns_answer_begin(&lookup.answer, &query, memory, size_limit(&query, is_udp));
    if (query.fault != DNS_NO_ERROR) {
        return dns_answer_end(&lookup.answer, query.fault);
    }
    dns_name_read(&query.labels, resolver->catalog->datacenter, &name);
    if (name.kind == DNS_NAME_FOREIGN ||
        (!name.is_in_zone && resolver->catalog->owner_of == NULL)) {
        return dns_answer_end(&lookup.answer, DNS_REFUSED);
    }
    const enum dns_code code = resolver->is_ready ? look_up(&lookup, &name) : DNS_FAILED;
    resolver->has_failed = code == DNS_FAILED;
    (void)gaps_take(resolver); /* additional records are worth waiting for, but not an error */
    return dns_answer_end(&lookup.answer, code);
}
