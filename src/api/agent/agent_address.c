#include "api/agent/agent_address.h"

#include <string.h>

#include "api/access.h"
#include "api/answer.h"
#include "api/caller.h"
#include "base/array.h"
#include "base/assert.h"
#include "base/le.h"
#include "base/net/network.h"

enum { PORT_SIZE = 2 };

/* Sorted bytewise, like the keys in the record. */
static const struct tag {
    const char *name;
    bool is_v4;
} tags[] = {{"lan_ipv4", true}, {"lan_ipv6", false}, {"wan_ipv4", true}, {"wan_ipv6", false}};
enum { TAGS_COUNT = RK_COUNT_OF(tags) };

static bool is_ip(struct rk_bytes text, bool is_v4)
{
    uint8_t address[RK_IP_SIZE];

    return (text.size == 0 || memchr(text.data, ':', text.size) == NULL) == is_v4 &&
           rk_ip_parse((const char *)text.data, text.size, address);
}

static bool given_check(struct rk_bytes map, struct http_response *response)
{
    for (int i = 0; i < TAGS_COUNT; i++) {
        struct rk_bytes value;
        if (!registry_map_get(map, rk_bytes_of(tags[i].name), &value)) {
            continue;
        }
        value.data += PORT_SIZE;
        value.size -= PORT_SIZE;
        if (!is_ip(value, tags[i].is_v4)) {
            answer_text_begin(response, 500);
            rk_buf_printf(&response->body,
                          "Service tagged address \"%s\" must be a valid %s address", tags[i].name,
                          tags[i].is_v4 ? "ipv4" : "ipv6");
            return false;
        }
    }
    return true;
}

/* Copies `map` to `ret` and inserts the missing tags in sorted order. */
static void map_join(struct rk_bytes map, const struct registry_record *service, bool is_v4,
                     struct rk_buf *ret)
{
    const struct rk_bytes address = registry_text(service, REGISTRY_SERVICE_ADDRESS);
    struct rk_bytes rest = map;
    struct rk_bytes key = {.data = NULL, .size = 0};
    struct rk_bytes value = {.size = 0};
    struct rk_buf own;

    rk_buf_init(&own, PORT_SIZE + REGISTRY_NAME_SIZE_MAX);
    rk_le_put_u16(rk_buf_extend(&own, PORT_SIZE),
                  (uint16_t)registry_number(service, REGISTRY_SERVICE_PORT));
    rk_buf_append(&own, address.data, address.size);
    bool has_key = rk_list_next(&rest, &key) && rk_list_next(&rest, &value);
    for (int i = 0; i <= TAGS_COUNT; i++) {
        const struct rk_bytes tag = i < TAGS_COUNT ? rk_bytes_of(tags[i].name) : key;
        while (has_key && (i == TAGS_COUNT || rk_bytes_compare(key, tag) < 0)) {
            rk_list_put(ret, key);
            rk_list_put(ret, value);
            has_key = rk_list_next(&rest, &key) && rk_list_next(&rest, &value);
        }
        if (i < TAGS_COUNT && tags[i].is_v4 == is_v4 &&
            !(has_key && rk_bytes_compare(key, tag) == 0)) {
            rk_list_put(ret, tag);
            rk_list_put(ret, rk_buf_bytes(&own));
        }
    }
    rk_buf_done(&own);
}

bool agent_service_replace(struct registration *registration, struct registry_record *service,
                           const char *field)
{
    struct rk_buf record;

    rk_buf_init(&record, REGISTRY_RECORD_SIZE_MAX);
    registry_record_write(service, &record);
    rk_buf_done(&registration->service_record);
    registration->service_record = record;
    return registry_record_read(REGISTRY_SERVICE, rk_buf_bytes(&record), service) ||
           record_fault(registration->response, field, "is too long");
}

/* Only a member, and a node from the catalog API, have an address that does not come from the request. */
static bool would_get_balancers_address(const struct api_call *call, struct rk_bytes name)
{
    struct registry_item node;
    struct sm_node member;

    return caller_is_behind_unlisted_proxy(call) &&
           (call->parameters.host == NULL ||
            !(sm_node_get(call->root, name, &member) ||
              (registry_get(&call->root->registry, REGISTRY_NODE, name, rk_bytes_of(""), &node) &&
               registry_number(&node.record, REGISTRY_NODE_IS_HOST) == 0)));
}

bool agent_address_default(const struct api_call *call, struct registration *registration)
{
    const struct api_access *access = call->access;
    const struct registry_registration it = {
        .has_node = true,
        .node = rk_buf_bytes(&registration->node),
        .node_record = rk_buf_bytes(&registration->node_record),
        .service_id = rk_buf_bytes(&registration->service_id),
        .service_record = rk_buf_bytes(&registration->service_record),
    };
    struct registry_record service;
    struct sm_node member;
    const bool is_legal = registry_record_read(REGISTRY_SERVICE, it.service_record, &service);

    RK_ASSERT(is_legal); /* validated during parsing */
    if (registry_text(&service, REGISTRY_SERVICE_ADDRESS).size > 0) {
        return true;
    }
    if (would_get_balancers_address(call, it.node)) {
        char balancer[RK_IP_TEXT_SIZE];
        caller_text(call, balancer);
        answer_text_begin(registration->response, 400);
        rk_buf_printf(
            &registration->response->body,
            "Missing Address: this request came through the proxy or load balancer at %s, "
            "and the instance would get that address. Add the balancer to trusted-proxies, or "
            "give the instance an Address and list the targets of its checks in check-targets",
            balancer);
        return false;
    }
    if (access == NULL || acl_allows(&access->token.rights, ACL_NODE, it.node, ACL_WRITE) ||
        sm_node_get(access->root, it.node, &member) ||
        !registry_defines_node(&access->root->registry, &it)) {
        return true;
    }
    service.fields[REGISTRY_SERVICE_ADDRESS] = rk_bytes_of(registration->origin);
    return agent_service_replace(registration, &service, "Address");
}

bool agent_addresses_take(struct registration *registration)
{
    struct registry_record service;
    struct rk_buf map;
    const bool is_legal = registry_record_read(
        REGISTRY_SERVICE, rk_buf_bytes(&registration->service_record), &service);

    RK_ASSERT(is_legal); /* validated during parsing */
    const struct rk_bytes given = registry_text(&service, REGISTRY_SERVICE_TAGGED_ADDRESSES);
    const struct rk_bytes address = registry_text(&service, REGISTRY_SERVICE_ADDRESS);
    if (!given_check(given, registration->response)) {
        return false;
    }
    if (address.size == 0 || (!is_ip(address, true) && !is_ip(address, false))) {
        return true;
    }
    rk_buf_init(&map, REGISTRY_RECORD_SIZE_MAX);
    map_join(given, &service, is_ip(address, true), &map);
    service.fields[REGISTRY_SERVICE_TAGGED_ADDRESSES] = rk_buf_bytes(&map);
    const bool fits = agent_service_replace(registration, &service, "TaggedAddresses");
    rk_buf_done(&map);
    return fits;
}
