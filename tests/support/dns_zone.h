/* dns_zone.h -- a small fake catalog and a query builder for the DNS tests. */
#ifndef RK_TESTS_SUPPORT_DNS_ZONE_H
#define RK_TESTS_SUPPORT_DNS_ZONE_H

#include <stdio.h>
#include <string.h>

#include "base/equal.h"
#include "dns/catalog.h"
#include "dns/message.h"
#include "support/bytes.h"

/* How many instances `many` has. */
static uint32_t zone_many = 3;

/* web: 10.0.0.1:80 (tag v1) and [fd00::1]:81 (v2); alias: a name; both: an address and a name; many: 10.1.x.y;
 * twins: two ports of one address; dual: a tagged IPv6 address; hopN: N aliases before n1; loop: its own alias. */
static void zone_instances(void *context, struct rk_bytes service, struct rk_bytes tag,
                           void (*take)(void *of, const struct dns_instance *instance), void *of)
{
    static char addresses[2048][24];

    (void)context;
    if (service.size == 4 && memcmp(service.data, "hop", 3) == 0) {
        char next[] = "hop0.service.consul";
        next[3] = (char)(service.data[3] - 1);
        take(of,
             &(struct dns_instance){.address = bytes_of(next[3] == '0' ? "n1.node.consul" : next)});
    }
    if (rk_bytes_equal_text(service, "loop")) {
        take(of, &(struct dns_instance){.address = bytes_of("loop.service.consul")});
    }
    if (rk_bytes_equal_text(service, "dual")) {
        take(of, &(struct dns_instance){.address = bytes_of("10.0.0.4"),
                                        .tagged = {.ipv6 = bytes_of("fd00::4")}});
    }
    if (rk_bytes_equal_text(service, "web") && (tag.size == 0 || rk_bytes_equal_text(tag, "v1"))) {
        take(of, &(struct dns_instance){
                     .address = bytes_of("10.0.0.1"), .port = 80, .priority = 1, .weight = 5});
    }
    if (rk_bytes_equal_text(service, "web") && (tag.size == 0 || rk_bytes_equal_text(tag, "v2"))) {
        take(of, &(struct dns_instance){.address = bytes_of("fd00::1"), .port = 81, .priority = 2});
    }
    if (rk_bytes_equal_text(service, "alias") || rk_bytes_equal_text(service, "both")) {
        take(of, &(struct dns_instance){.address = bytes_of("db.example.com"), .port = 5432});
    }
    if (rk_bytes_equal_text(service, "both")) {
        take(of, &(struct dns_instance){.address = bytes_of("10.0.0.2"), .port = 5432});
    }
    for (uint16_t port = 1; port <= 2 && rk_bytes_equal_text(service, "twins"); port++) {
        take(of, &(struct dns_instance){.address = bytes_of("10.0.0.3"), .port = port});
    }
    for (uint32_t i = 0; i < zone_many && rk_bytes_equal_text(service, "many"); i++) {
        (void)snprintf(addresses[i], sizeof(addresses[i]), "10.1.%u.%u", i / 256, i % 256);
        take(of, &(struct dns_instance){.address = bytes_of(addresses[i]), .port = (uint16_t)i});
    }
}

static uint64_t zone_service_index(void *context, struct rk_bytes service, struct rk_bytes tag)
{
    (void)context;
    (void)tag;
    return rk_bytes_equal_text(service, "many") ? zone_many : 1;
}

/* n3 is n1 with metadata. */
static bool zone_node(void *context, struct rk_bytes name, struct dns_node *ret)
{
    (void)context;
    *ret = (struct dns_node){.name = bytes_of("n1"),
                             .address = bytes_of("10.0.0.9"),
                             .meta = bytes_of(rk_bytes_equal_text(name, "n3") ? "os=linux" : "")};
    return rk_bytes_equal_text(name, "n1") || rk_bytes_equal_text(name, "n3");
}

/* `web` and `a.b` have the instances 10.2.0.0 to 10.2.0.3, and prefer the one that ends like the client. */
static enum dns_code zone_prepared(void *context, struct rk_bytes name, struct dns_prepared *ret)
{
    (void)context;
    *ret = (struct dns_prepared){.definition_index = 1,
                                 .service_index = 1,
                                 .depends_on_client = true,
                                 .has_ttl = rk_bytes_equal_text(name, "web"),
                                 .ttl_s = 77};
    if (rk_bytes_equal_text(name, "broken")) {
        return DNS_FAILED;
    }
    return rk_bytes_equal_text(name, "web") || rk_bytes_equal_text(name, "a.b") ? DNS_NO_ERROR
                                                                                : DNS_NO_NAME;
}

static void zone_prepared_instances(void *context, const uint8_t client[RK_IP_SIZE],
                                    void (*take)(void *of, const struct dns_instance *instance),
                                    void *of)
{
    char address[] = "10.2.0.0";

    (void)context;
    for (uint8_t i = 0; i < 4; i++) {
        address[7] = (char)('0' + i);
        take(of, &(struct dns_instance){.address = bytes_of(address),
                                        .is_preferred = client[RK_IP_SIZE - 1] == i});
    }
}

static bool zone_member_after(void *context, struct rk_bytes after, struct dns_node *ret)
{
    return after.size == 0 && zone_node(context, bytes_of("n1"), ret);
}

static struct dns_owner zone_owner_of(void *context, struct rk_bytes address)
{
    (void)context;
    if (rk_bytes_equal_text(address, "10.0.0.9") || rk_bytes_equal_text(address, "fd00::9")) {
        return (struct dns_owner){.kind = DNS_OWNER_NODE, .name = bytes_of("n1")};
    }
    if (rk_bytes_equal_text(address, "10.0.0.1")) {
        return (struct dns_owner){.kind = DNS_OWNER_SERVICE, .name = bytes_of("web")};
    }
    return (struct dns_owner){.kind = DNS_OWNER_NONE};
}

/* Iterates over a list that holds a single "key=value" pair. */
static bool zone_next_text(struct rk_bytes *list, struct rk_bytes *ret)
{
    const uint8_t *equals = list->size > 0 ? memchr(list->data, '=', list->size) : NULL;
    const bool is_there = list->size > 0;

    *ret = *list;
    if (equals != NULL) {
        ret->size = (uint32_t)(equals - list->data);
        *list = (struct rk_bytes){.data = equals + 1, .size = list->size - ret->size - 1};
    } else {
        list->size = 0;
    }
    return is_there;
}

static bool zone_is_ready = true;

static bool zone_hold(void *context)
{
    (void)context;
    return zone_is_ready;
}

static void zone_release(void *context)
{
    (void)context;
}

static const struct dns_catalog zone = {
    .datacenter = "dc1",
    .hold = zone_hold,
    .release = zone_release,
    .service_index = zone_service_index,
    .instances = zone_instances,
    .prepared = zone_prepared,
    .prepared_instances = zone_prepared_instances,
    .node = zone_node,
    .member_after = zone_member_after,
    .owner_of = zone_owner_of,
    .next_text = zone_next_text,
};

/* Builds a query with ID 7 and the RD flag, using EDNS unless udp_size is 0. Returns its size. */
static inline uint32_t zone_ask(uint8_t *ret, const char *name, uint16_t type, uint16_t udp_size)
{
    struct dns_data data = {.size = 0};
    const uint16_t header[] = {7, 0x0100, 1, 0, 0, udp_size > 0};

    for (uint32_t i = 0; i < 6; i++) {
        dns_data_u16(&data, header[i]);
    }
    dns_data_name(&data, bytes_of(name));
    dns_data_u16(&data, type);
    dns_data_u16(&data, 1);
    if (udp_size > 0) {
        dns_data_bytes(&data, (struct rk_bytes){.data = (const uint8_t *)"", .size = 1});
        dns_data_u16(&data, DNS_OPT);
        dns_data_u16(&data, udp_size);
        dns_data_u32(&data, 0);
        dns_data_u16(&data, 0);
    }
    memcpy(ret, data.bytes, data.size);
    return data.size;
}

#endif
