#include "api/catalog/dns_view.h"

#include <stdio.h>

#include "api/catalog/catalog_checks.h"
#include "base/text/parse.h"
#include "registry/names.h"
#include "statemachine/lookup.h"

enum {
    PRIORITY = 1,
    SPELLINGS_MAX = REGISTRY_SPELLINGS_MAX + 1,
    GENERATION_SHIFT = 48, /* above any log index, multiplied by SPELLINGS_MAX */
    WALKED_MAX = 1 << 17,  /* instances scanned per name; the result is cached */
};

void dns_view_close(struct dns_view *view)
{
    if (view->has_query) {
        query_close(&view->query);
        view->has_query = false;
    }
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

    if (registry_map_get(registry_text(service, REGISTRY_SERVICE_META), rk_bytes_of("dns-priority"),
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

    return registry_map_get(map, key, &value) ? value : rk_bytes_of("");
}

static struct dns_tagged node_tagged(const struct registry_record *node)
{
    const struct rk_bytes map = registry_text(node, REGISTRY_NODE_TAGGED_ADDRESSES);

    return (struct dns_tagged){.ipv4 = map_value(map, rk_bytes_of("lan_ipv4")),
                               .ipv6 = map_value(map, rk_bytes_of("lan_ipv6"))};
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
static bool is_own_name(const struct dns_view *view, const struct registry_record *service)
{
    const struct rk_bytes name = registry_text(service, REGISTRY_SERVICE_NAME);
    struct rk_bytes address = registry_text(service, REGISTRY_SERVICE_ADDRESS);
    char suffix[sizeof(".service..consul") + DNS_NAME_SIZE_MAX];

    if (address.size <= name.size ||
        !registry_equal_in_any_case((struct rk_bytes){.data = address.data, .size = name.size},
                                    name)) {
        return false;
    }
    address.size -= name.size + (address.data[address.size - 1] == '.');
    address.data += name.size;
    const int size = snprintf(suffix, sizeof(suffix), ".service.%s.consul", view->datacenter);
    return registry_equal_in_any_case(address, rk_bytes_of(".service.consul")) ||
           registry_equal_in_any_case(
               address, (struct rk_bytes){.data = (uint8_t *)suffix, .size = (uint32_t)size});
}

/* An instance that advertises its service's name would be an alias of itself, so it gets its node's address. */
static struct dns_instance instance_of(const struct dns_view *view,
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

    if (found.address.size == 0 || is_own_name(view, service)) {
        found.address = registry_text(node, REGISTRY_NODE_ADDRESS);
        found.tagged = node_tagged(node);
    }
    found.tagged.ipv4 = service_tagged(service, rk_bytes_of("lan_ipv4"), found.tagged.ipv4);
    found.tagged.ipv6 = service_tagged(service, rk_bytes_of("lan_ipv6"), found.tagged.ipv6);
    return found;
}

static uint64_t spelling_index(const struct dns_view *view, struct rk_bytes service)
{
    bool is_absent = false;
    const raft_index index = sm_service_index(view->root, service, &is_absent);

    if (is_absent || !access_shows(view->access, ACL_SERVICE, service)) {
        return 0;
    }
    /* ACLs also affect the result. */
    return index > view->root->acl_index ? index : view->root->acl_index;
}

/* Iterates over a name's case variants. Lower case comes first, as the `consul` service has no row. */
struct spellings {
    struct rk_bytes name;
    bool has_begun;
    struct registry_spellings others;
};

static bool spellings_next(const struct dns_view *view, struct spellings *spellings,
                           struct rk_bytes *ret)
{
    if (!spellings->has_begun) {
        spellings->has_begun = true;
        registry_spellings_begin(&spellings->others, &view->root->registry, REGISTRY_SERVICE,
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
static uint64_t service_index(void *context, struct rk_bytes service, struct rk_bytes tag)
{
    const struct dns_view *view = context;
    struct spellings spellings = {.name = service};
    uint64_t latest = 0;
    uint64_t count = 0;

    (void)tag;
    while (spellings_next(context, &spellings, &service)) {
        const uint64_t index = spelling_index(context, service);
        latest = index > latest ? index : latest;
        count += index != 0;
    }
    const uint64_t generation = (uint64_t)view->secret_generation << GENERATION_SHIFT;
    return count == 0 ? 0 : generation + latest * SPELLINGS_MAX + count;
}

struct search {
    struct rk_bytes tag;
    void (*take)(void *of, const struct dns_instance *instance);
    void *of;
    uint32_t walked;
    uint32_t taken;
};

static void instance_offer(const struct dns_view *view, const struct catalog_instance *instance,
                           struct search *search)
{
    const uint64_t status = catalog_instance_status(view->root, instance);
    const bool is_healthy =
        status == REGISTRY_PASSING || (status == REGISTRY_WARNING && !view->only_passing);

    if (is_healthy && access_shows(view->access, ACL_NODE, instance->service.node) &&
        access_shows_service(view->access, &instance->service)) {
        const struct dns_instance found = instance_of(view, instance, status);
        search->take(search->of, &found);
        search->taken++;
    }
}

static void spelling_search(const struct dns_view *view, struct rk_bytes service,
                            struct search *search)
{
    struct catalog_instances walk;
    struct catalog_instance instance;

    catalog_instances_begin(&walk, view->root, service);
    while (search->taken < DNS_SERVICE_INSTANCES_MAX && search->walked++ < WALKED_MAX &&
           catalog_instances_next(&walk, view->root, &instance)) {
        if (has_tag(&instance.service.record, search->tag)) {
            instance_offer(view, &instance, search);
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
    struct dns_view *view = context;
    const struct query *query = &view->query;
    bool is_absent = false;

    dns_view_close(view);
    view->has_query = true;
    const enum query_outcome outcome = query_open(&view->query, view->root, view->access, name);
    if (outcome != QUERY_FOUND) {
        return outcome == QUERY_MISSING ? DNS_NO_NAME : DNS_FAILED;
    }
    const raft_index index = sm_service_index(view->root, query_service(query), &is_absent);
    if (is_absent || !access_shows(query->access, ACL_SERVICE, query_service(query))) {
        return DNS_NO_NAME;
    }
    const raft_index acl_index = view->root->acl_index;
    *ret = (struct dns_prepared){
        .definition_index = query->definition.modify_index,
        .service_index = ((uint64_t)view->secret_generation << GENERATION_SHIFT) +
                         (index > acl_index ? index : acl_index),
        .depends_on_client = registry_equal_in_any_case(
            registry_text(&query->definition.record, REGISTRY_QUERY_NEAR), rk_bytes_of("_ip")),
    };
    ret->has_ttl = query_dns_ttl(query, &ret->ttl_s);
    return DNS_NO_ERROR;
}

/* The query's own OnlyPassing applies instead of dns-only-passing, as in Consul. */
static void prepared_instances(void *context, const uint8_t client[RK_IP_SIZE],
                               void (*take)(void *of, const struct dns_instance *instance),
                               void *of)
{
    const struct dns_view *view = context;
    char address[RK_IP_TEXT_SIZE];
    struct catalog_instances walk;
    struct catalog_instance instance;

    rk_ip_write(client, address);
    const struct query_client sender = {
        .node = rk_bytes_of(view->own_node),
        .address = rk_bytes_of(address),
    };
    catalog_instances_begin(&walk, view->root, query_service(&view->query));
    for (uint32_t walked = 0, taken = 0; taken < DNS_SERVICE_INSTANCES_MAX && walked < WALKED_MAX &&
                                         catalog_instances_next(&walk, view->root, &instance);
         walked++) {
        if (query_selects(&view->query, view->root, &instance)) {
            struct dns_instance found =
                instance_of(view, &instance, catalog_instance_status(view->root, &instance));
            found.is_preferred = query_prefers(&view->query, &sender, &instance);
            take(of, &found);
            taken++;
        }
    }
}

/* ---- nodes ---- */

static void node_show(const struct dns_view *view, struct dns_node *ret)
{
    const struct registry_item *item = &view->found.item;

    *ret = (struct dns_node){
        .name = item->node,
        .address = registry_text(&item->record, REGISTRY_NODE_ADDRESS),
        .tagged = node_tagged(&item->record),
        .meta = registry_text(&item->record, REGISTRY_NODE_META),
    };
}

static bool node_find(void *context, struct rk_bytes name, struct dns_node *ret)
{
    struct dns_view *view = context;

    if (!catalog_node_get(view->root, name, &view->found) ||
        !access_shows(view->access, ACL_NODE, name)) {
        return false;
    }
    node_show(view, ret);
    return true;
}

static bool node_named(void *context, struct rk_bytes name, struct dns_node *ret)
{
    const struct dns_view *view = context;
    const struct acl_rights *rights = view->access != NULL ? &view->access->token.rights : NULL;
    struct rk_bytes found = sm_lookup_node(view->root, rights, name);

    if (found.size == 0) {
        found = sm_lookup_node_id(view->root, rights, name);
    }
    return found.size > 0 && node_find(context, found, ret);
}

static bool member_after(void *context, struct rk_bytes after, struct dns_node *ret)
{
    const struct dns_view *view = context;
    struct sm_node member;

    if (!access_shows(view->access, ACL_SERVICE, rk_bytes_of(SM_SERVICE_OF_MEMBERS))) {
        return false;
    }
    for (; sm_node_next(view->root, after, &member); after = member.name) {
        if (member.status == SM_CHECK_PASSING && node_find(context, member.name, ret)) {
            return true;
        }
    }
    return false;
}

struct dns_catalog dns_view_catalog(struct dns_view *view)
{
    return (struct dns_catalog){.context = view,
                                .datacenter = view->datacenter,
                                .service_index = service_index,
                                .instances = instances,
                                .prepared = prepared,
                                .prepared_instances = prepared_instances,
                                .node = node_named,
                                .member_after = member_after,
                                .next_text = rk_list_next};
}
