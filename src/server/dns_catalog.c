#include "server/dns_catalog.h"

#include <stdio.h>
#include <string.h>

#include "api/access.h"
#include "api/catalog/catalog_checks.h"
#include "api/catalog/query_resolve.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/log.h"
#include "base/net/network.h"
#include "base/text/parse.h"
#include "options/dns_token.h"
#include "registry/names.h"
#include "server/dns_addresses.h"
#include "server/dns_denials.h"
#include "server/gateway.h"
#include "statemachine/lookup.h"

enum {
    PRIORITY = 1,
    TOKEN_LOG_INTERVAL_MS = 60000,
    SPELLINGS_MAX = REGISTRY_SPELLINGS_MAX + 1,
    GENERATION_SHIFT = 48, /* above any log index, multiplied by SPELLINGS_MAX */
    WALKED_MAX = 1 << 17,  /* instances scanned per name; the result is cached */
};

#define TEXT(text) ((struct rk_bytes){.data = (const uint8_t *)(text), .size = sizeof(text) - 1})

struct dns_source {
    struct dns_catalog catalog;
    const struct node *node;
    struct root_board *board;
    uint32_t slot;
    bool only_passing;
    bool awaits_tokens;         /* acl = auto */
    struct api_access *token;   /* for dns-token; owned, with its guard; NULL if acl = off */
    struct api_access *access;  /* `token`, or NULL if ACLs are not enforced at the held root */
    const struct sm_root *root; /* valid only while acquired */
    struct catalog_node found;  /* valid until the next node lookup */
    struct query query;         /* the last prepared query, while has_query is set */
    bool has_query;
    struct dns_addresses *addresses; /* owned */
    const struct options *options;
    char secret[OPTIONS_SECRET_SIZE]; /* secret of the DNS token; "": anonymous */
    uint32_t secret_generation;
    uint64_t next_log_ms;
    struct dns_denials denials;
};

static void log_invalid_token(struct dns_source *source)
{
    const uint64_t now_ms = rk_monotonic_ms();

    if (now_ms >= source->next_log_ms) {
        source->next_log_ms = now_ms + TOKEN_LOG_INTERVAL_MS;
        rk_log(RK_LOG_ERROR, "dns", "token_invalid",
               RK_TEXT("meaning",
                       "the DNS token is unknown, deleted or expired; queries get SERVFAIL"),
               RK_END);
    }
}

static bool resolve_token(struct dns_source *source)
{
    options_dns_token_update(source->options, &source->secret_generation, source->secret);
    source->access->secret = source->secret[0] != '\0' ? source->secret : NULL;
    access_follow(source->access, source->root);
    return source->access->secret == NULL || source->access->token.exists;
}

/* An invalid token may read nothing, but NXDOMAIN would tell clients that their services are gone. After
 * SERVFAIL they keep their addresses or try another server. */
static bool follow_token(struct dns_source *source)
{
    const bool is_valid = resolve_token(source);

    dns_denials_follow(&source->denials, source->access);
    if (!is_valid) {
        log_invalid_token(source);
    }
    return is_valid;
}

/* Returns whether the root is recent enough to answer from. */
static bool acquire(struct dns_source *source)
{
    const bool has_caught_up = node_has_caught_up(source->node);

    source->root = root_acquire(source->board, source->slot);
    source->access = source->awaits_tokens && source->root->acl_index == 0 ? NULL : source->token;
    return has_caught_up;
}

static bool hold(void *context)
{
    struct dns_source *source = context;

    return acquire(source) && (source->access == NULL || follow_token(source));
}

static void close_query(struct dns_source *source)
{
    if (source->has_query) {
        query_close(&source->query);
        source->has_query = false;
    }
}

static void release(void *context)
{
    struct dns_source *source = context;

    close_query(source);
    root_release(source->board, source->slot);
    source->root = NULL;
}

/* ---- services ---- */

static bool has_tag(const struct registry_record *service, struct rk_bytes wanted)
{
    struct rk_bytes rest = registry_text(service, REGISTRY_SERVICE_TAGS);
    struct rk_bytes tag;

    while (rk_list_next(&rest, &tag)) {
        if (registry_equal_in_any_case(tag, wanted)) {
            return true;
        }
    }
    return wanted.size == 0;
}

/* Returns the SRV priority, which the metadata key dns-priority can override. */
static uint16_t priority_of(const struct registry_record *service)
{
    char text[RK_U64_DIGITS_MAX + 1] = "";
    struct rk_bytes value;
    uint64_t number = PRIORITY;

    if (registry_map_get(registry_text(service, REGISTRY_SERVICE_META), TEXT("dns-priority"),
                         &value) &&
        value.size < sizeof(text)) {
        rk_bytes_copy(text, value);
        if (rk_parse_u64(text, &number) != RK_OK || number > UINT16_MAX) {
            number = PRIORITY;
        }
    }
    return (uint16_t)number;
}

static struct rk_bytes map_value(struct rk_bytes map, struct rk_bytes key)
{
    struct rk_bytes value;

    return registry_map_get(map, key, &value) ? value : TEXT("");
}

static struct dns_tagged node_tagged(const struct registry_record *node)
{
    const struct rk_bytes map = registry_text(node, REGISTRY_NODE_TAGGED_ADDRESSES);

    return (struct dns_tagged){.ipv4 = map_value(map, TEXT("lan_ipv4")),
                               .ipv6 = map_value(map, TEXT("lan_ipv6"))};
}

/* A service stores each tagged address after its port. */
static struct rk_bytes service_tagged(const struct registry_record *service, struct rk_bytes key,
                                      struct rk_bytes fallback)
{
    const struct rk_bytes value =
        map_value(registry_text(service, REGISTRY_SERVICE_TAGGED_ADDRESSES), key);
    const uint32_t port_size = sizeof(uint16_t);

    if (value.size <= port_size) {
        return fallback;
    }
    return (struct rk_bytes){.data = value.data + port_size, .size = value.size - port_size};
}

/* Whether the instance's address is the DNS name of its own service. */
static bool is_own_name(const struct dns_source *source, const struct registry_record *service)
{
    const struct rk_bytes name = registry_text(service, REGISTRY_SERVICE_NAME);
    struct rk_bytes address = registry_text(service, REGISTRY_SERVICE_ADDRESS);
    char suffix[sizeof(".service..consul") + OPTIONS_NAME_SIZE];

    if (address.size <= name.size ||
        !registry_equal_in_any_case((struct rk_bytes){.data = address.data, .size = name.size},
                                    name)) {
        return false;
    }
    address.size -= name.size + (address.data[address.size - 1] == '.');
    address.data += name.size;
    const int size =
        snprintf(suffix, sizeof(suffix), ".service.%s.consul", source->catalog.datacenter);
    return registry_equal_in_any_case(address, TEXT(".service.consul")) ||
           registry_equal_in_any_case(
               address, (struct rk_bytes){.data = (uint8_t *)suffix, .size = (uint32_t)size});
}

/* An instance that advertises its service's name would be an alias of itself, so it gets its node's address. */
static struct dns_instance instance_of(const struct dns_source *source,
                                       const struct catalog_instance *instance, uint64_t status)
{
    const struct registry_record *service = &instance->service.record;
    const struct registry_record *node = &instance->node.item.record;
    const uint8_t weight = status == REGISTRY_PASSING ? REGISTRY_SERVICE_WEIGHT_PASSING
                                                      : REGISTRY_SERVICE_WEIGHT_WARNING;
    struct dns_instance found = {
        .address = registry_text(service, REGISTRY_SERVICE_ADDRESS),
        .port = (uint16_t)registry_number(service, REGISTRY_SERVICE_PORT),
        .priority = priority_of(service),
        .weight = (uint16_t)registry_number(service, weight),
    };

    if (found.address.size == 0 || is_own_name(source, service)) {
        found.address = registry_text(node, REGISTRY_NODE_ADDRESS);
        found.tagged = node_tagged(node);
    }
    found.tagged.ipv4 = service_tagged(service, TEXT("lan_ipv4"), found.tagged.ipv4);
    found.tagged.ipv6 = service_tagged(service, TEXT("lan_ipv6"), found.tagged.ipv6);
    return found;
}

static uint64_t spelling_index(const struct dns_source *source, struct rk_bytes service)
{
    bool is_absent = false;
    const raft_index index = sm_service_index(source->root, service, &is_absent);

    if (is_absent || !access_shows(source->access, ACL_SERVICE, service)) {
        return 0;
    }
    /* ACLs also affect the result. */
    return index > source->root->acl_index ? index : source->root->acl_index;
}

/* Iterates over a name's case variants. Lower case comes first, as the `consul` service has no row. */
struct spellings {
    struct rk_bytes name;
    bool has_begun;
    struct registry_spellings others;
};

static bool spellings_next(const struct dns_source *source, struct spellings *spellings,
                           struct rk_bytes *ret)
{
    if (!spellings->has_begun) {
        spellings->has_begun = true;
        registry_spellings_begin(&spellings->others, &source->root->registry, REGISTRY_SERVICE,
                                 spellings->name);
        *ret = spellings->name;
        return true;
    }
    while (registry_spellings_next(&spellings->others, ret)) {
        if (rk_bytes_compare(*ret, spellings->name) != 0) {
            return true;
        }
    }
    return false;
}

/* Returns a cache version that covers all case variants of the name. A new or changed variant raises the
 * index, and a removed one lowers the count. It includes the token's generation, as visibility depends on
 * it. */
static uint64_t service_index(void *context, struct rk_bytes service)
{
    const struct dns_source *source = context;
    struct spellings spellings = {.name = service};
    uint64_t latest = 0;
    uint64_t count = 0;

    while (spellings_next(context, &spellings, &service)) {
        const uint64_t index = spelling_index(context, service);
        latest = index > latest ? index : latest;
        count += index != 0;
    }
    const uint64_t generation = (uint64_t)source->secret_generation << GENERATION_SHIFT;
    return count == 0 ? 0 : generation + latest * SPELLINGS_MAX + count;
}

struct search {
    struct rk_bytes tag;
    void (*take)(void *of, const struct dns_instance *instance);
    void *of;
    uint32_t walked;
    uint32_t taken;
};

static void instance_offer(const struct dns_source *source, const struct catalog_instance *instance,
                           struct search *search)
{
    const uint64_t status = catalog_instance_status(source->root, instance);
    const bool is_healthy =
        status == REGISTRY_PASSING || (status == REGISTRY_WARNING && !source->only_passing);

    if (is_healthy && access_shows(source->access, ACL_NODE, instance->service.node) &&
        access_shows_service(source->access, &instance->service)) {
        const struct dns_instance found = instance_of(source, instance, status);
        search->take(search->of, &found);
        search->taken++;
    }
}

static void spelling_search(const struct dns_source *source, struct rk_bytes service,
                            struct search *search)
{
    struct catalog_instances walk;
    struct catalog_instance instance;

    catalog_instances_begin(&walk, source->root, service);
    while (search->taken < DNS_SERVICE_INSTANCES_MAX && search->walked++ < WALKED_MAX &&
           catalog_instances_next(&walk, source->root, &instance)) {
        if (has_tag(&instance.service.record, search->tag)) {
            instance_offer(source, &instance, search);
        }
    }
}

static void instances(void *context, struct rk_bytes service, struct rk_bytes tag,
                      void (*take)(void *of, const struct dns_instance *instance), void *of)
{
    struct spellings spellings = {.name = service};
    struct search search = {.tag = tag, .take = take, .of = of};

    while (spellings_next(context, &spellings, &service)) {
        if (spelling_index(context, service) != 0) {
            spelling_search(context, service, &search);
        }
    }
}

/* ---- prepared queries ---- */

static enum dns_code prepared(void *context, struct rk_bytes name, struct dns_prepared *ret)
{
    struct dns_source *source = context;
    const struct query *query = &source->query;
    bool is_absent = false;

    close_query(source);
    source->has_query = true;
    const enum query_outcome outcome =
        query_open(&source->query, source->root, source->access, name);
    if (outcome != QUERY_FOUND) {
        return outcome == QUERY_MISSING ? DNS_NO_NAME : DNS_FAILED;
    }
    const raft_index index = sm_service_index(source->root, query_service(query), &is_absent);
    if (is_absent || !access_shows(query->access, ACL_SERVICE, query_service(query))) {
        return DNS_NO_NAME;
    }
    const raft_index acl_index = source->root->acl_index;
    *ret = (struct dns_prepared){
        .definition_index = query->definition.modify_index,
        .service_index = ((uint64_t)source->secret_generation << GENERATION_SHIFT) +
                         (index > acl_index ? index : acl_index),
        .depends_on_client = registry_equal_in_any_case(
            registry_text(&query->definition.record, REGISTRY_QUERY_NEAR), TEXT("_ip")),
    };
    ret->has_ttl = query_dns_ttl(query, &ret->ttl_s);
    return DNS_NO_ERROR;
}

/* The query's own OnlyPassing applies instead of dns-only-passing, as in Consul. */
static void prepared_instances(void *context, const uint8_t client[RK_IP_SIZE],
                               void (*take)(void *of, const struct dns_instance *instance),
                               void *of)
{
    const struct dns_source *source = context;
    const char *node = source->options->node_id;
    char address[RK_IP_TEXT_SIZE];
    struct catalog_instances walk;
    struct catalog_instance instance;

    rk_ip_write(client, address);
    const struct query_client sender = {
        .node = {.data = (const uint8_t *)node, .size = (uint32_t)strlen(node)},
        .address = {.data = (const uint8_t *)address, .size = (uint32_t)strlen(address)},
    };
    catalog_instances_begin(&walk, source->root, query_service(&source->query));
    for (uint32_t walked = 0, taken = 0; taken < DNS_SERVICE_INSTANCES_MAX && walked < WALKED_MAX &&
                                         catalog_instances_next(&walk, source->root, &instance);
         walked++) {
        if (query_selects(&source->query, source->root, &instance)) {
            struct dns_instance found =
                instance_of(source, &instance, catalog_instance_status(source->root, &instance));
            found.is_preferred = query_prefers(&source->query, &sender, &instance);
            take(of, &found);
            taken++;
        }
    }
}

/* ---- nodes ---- */

static void node_show(const struct dns_source *source, struct dns_node *ret)
{
    const struct registry_item *item = &source->found.item;

    *ret = (struct dns_node){
        .name = item->node,
        .address = registry_text(&item->record, REGISTRY_NODE_ADDRESS),
        .tagged = node_tagged(&item->record),
        .meta = registry_text(&item->record, REGISTRY_NODE_META),
    };
}

static bool node_find(void *context, struct rk_bytes name, struct dns_node *ret)
{
    struct dns_source *source = context;

    if (!catalog_node_get(source->root, name, &source->found) ||
        !access_shows(source->access, ACL_NODE, name)) {
        return false;
    }
    node_show(source, ret);
    return true;
}

static bool node_named(void *context, struct rk_bytes name, struct dns_node *ret)
{
    const struct dns_source *source = context;
    const struct acl_rights *rights = source->access != NULL ? &source->access->token.rights : NULL;
    struct rk_bytes found = sm_lookup_node(source->root, rights, name);

    if (found.size == 0) {
        found = sm_lookup_node_id(source->root, rights, name);
    }
    return found.size > 0 && node_find(context, found, ret);
}

static bool member_after(void *context, struct rk_bytes after, struct dns_node *ret)
{
    const struct dns_source *source = context;
    struct sm_node member;

    if (!access_shows(source->access, ACL_SERVICE, TEXT(SM_SERVICE_OF_MEMBERS))) {
        return false;
    }
    for (; sm_node_next(source->root, after, &member); after = member.name) {
        if (member.status == SM_CHECK_PASSING && node_find(context, member.name, ret)) {
            return true;
        }
    }
    return false;
}

/* ---- reverse lookups ---- */

static bool member_at(const struct dns_source *source, const uint8_t address[RK_IP_SIZE],
                      struct rk_bytes *ret)
{
    struct sm_node member;
    uint8_t other[RK_IP_SIZE];
    uint16_t port = 0;

    for (*ret = TEXT(""); sm_node_next(source->root, *ret, &member);) {
        const struct rk_bytes host = sm_node_host(&member, &port);
        *ret = member.name;
        if (rk_ip_parse((const char *)host.data, host.size, other) &&
            memcmp(other, address, RK_IP_SIZE) == 0 &&
            access_shows(source->access, ACL_NODE, member.name)) {
            return true;
        }
    }
    return false;
}

static bool is_visible(void *context, const struct registry_item *item)
{
    const struct dns_source *source = context;

    return access_shows(source->access, ACL_NODE, item->node) &&
           (item->record.kind == REGISTRY_NODE || access_shows_service(source->access, item));
}

static struct dns_owner owner_of(void *context, struct rk_bytes text)
{
    const struct dns_source *source = context;
    struct dns_owner owner = {.kind = DNS_OWNER_NODE};
    uint8_t address[RK_IP_SIZE];
    struct registry_item item;

    if (!rk_ip_parse((const char *)text.data, text.size, address)) {
        return (struct dns_owner){.kind = DNS_OWNER_NONE};
    }
    if (member_at(source, address, &owner.name)) {
        return owner;
    }
    const enum rk_status status =
        dns_addresses_find(source->addresses, source->root, address, is_visible, context, &item);
    if (status != RK_OK) {
        owner.kind = status == RK_BUSY ? DNS_OWNER_UNKNOWN : DNS_OWNER_NONE;
    } else if (item.record.kind == REGISTRY_NODE) {
        owner.name = item.node;
    } else {
        owner.kind = DNS_OWNER_SERVICE;
        owner.name = registry_text(&item.record, REGISTRY_SERVICE_NAME);
    }
    return owner;
}

static void on_missing(void *context, const struct dns_name *name)
{
    struct dns_source *source = context;

    if (source->access != NULL) {
        dns_denials_check(&source->denials, source->access, source->root, name);
    }
}

static bool maintain(void *context)
{
    const struct dns_source *source = context;

    /* A new token or new permissions end a denial, even if no query follows. */
    if (dns_denials_totals().latest_ms != 0) {
        (void)hold(context);
        release(context);
    }
    const bool has_more =
        dns_addresses_maintain(source->addresses, root_acquire(source->board, source->slot));
    root_release(source->board, source->slot);
    return has_more;
}

/* ---- life cycle ---- */

static struct api_access *access_new(const struct options *options)
{
    struct api_access *access = rk_heap_zalloc(1, sizeof(*access));

    access->guard = gateway_guard_new(options);
    return access;
}

struct dns_source *dns_source_new(const struct options *options, const struct node *node,
                                  struct root_board *board, uint32_t slot)
{
    struct dns_source *source = rk_heap_alloc(sizeof(*source));

    *source = (struct dns_source){
        .catalog = {.context = source,
                    .datacenter = options->datacenter,
                    .hold = hold,
                    .release = release,
                    .service_index = service_index,
                    .instances = instances,
                    .prepared = prepared,
                    .prepared_instances = prepared_instances,
                    .node = node_named,
                    .member_after = member_after,
                    .owner_of = owner_of,
                    .on_missing = on_missing,
                    .maintain = maintain,
                    .next_text = rk_list_next},
        .node = node,
        .addresses = dns_addresses_new(),
        .options = options,
        .board = board,
        .slot = slot,
        .awaits_tokens = options->acl == OPTIONS_ACL_AUTO,
        .token = options->acl != OPTIONS_ACL_OFF ? access_new(options) : NULL,
        .only_passing = options->dns_only_passing,
    };
    return source;
}

void dns_source_free(struct dns_source *source)
{
    if (source == NULL) {
        return;
    }
    dns_addresses_free(source->addresses);
    if (source->token != NULL) {
        rk_heap_free(source->token->guard);
        rk_heap_free(source->token);
    }
    rk_heap_free(source);
}

const struct dns_catalog *dns_source_catalog(const struct dns_source *source)
{
    return &source->catalog;
}

bool dns_source_lacks_token(struct dns_source *source)
{
    const bool is_lacking = acquire(source) && source->access != NULL && !resolve_token(source);

    release(source);
    return is_lacking;
}
