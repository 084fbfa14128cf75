#include "cli/proxy/dns.h"

#include "base/heap.h"
#include "base/list.h"
#include "base/text/parse.h"
#include "cli/proxy/dns_names.h"
#include "cli/reply.h"
#include "dns/server.h"
#include "http/listener.h"

enum {
    SETTINGS_REFRESH_MS = 10000,
    TEXT_SIZE_MAX = 1 << 20,
};

/* A member's own DNS also reads its local state. */
static const char zone_target[] = PROXY_DNS_PATH "zone?stale";

struct proxy_dns {
    struct dns_server *server;
    struct dns_catalog catalog;
    struct proxy_dns_names names;
    uint64_t now_ms;
    struct dns_gaps gaps;      /* of the query that is being resolved */
    struct dns_gaps zone_gaps; /* of every query in the batch */
    const json_t *selected;    /* the instances of the last service or prepared query */
    struct rk_buf target;
    struct rk_buf meta; /* of the last node */
    uint64_t zone_serial;
    char datacenter[DNS_NAME_SIZE_MAX + 1];
};

/* --- lookups --- */

/* Returns NULL if the name is unknown, or does not exist. */
static const struct proxy_dns_name *find(struct proxy_dns *dns, const char *kind,
                                         struct rk_bytes name, struct rk_bytes tag)
{
    rk_buf_reset(&dns->target);
    rk_buf_append_text(&dns->target, kind);
    rk_percent_encode(name, "", &dns->target);
    rk_buf_append_text(&dns->target, tag.size > 0 ? "?stale&tag=" : "?stale");
    rk_percent_encode(tag, "", &dns->target);
    rk_buf_append_byte(&dns->target, '\0');
    const struct proxy_dns_name *found = proxy_dns_names_get(
        &dns->names, (const char *)dns->target.data, PROXY_DNS_REFRESH_MS, dns->now_ms, &dns->gaps);
    dns->selected = found != NULL ? json_object_get(found->data, "Nodes") : NULL;
    return json_array_size(dns->selected) > 0 ? found : NULL;
}

static struct dns_tagged tagged_of(const json_t *item)
{
    return (struct dns_tagged){reply_bytes(item, "IPv4"), reply_bytes(item, "IPv6")};
}

static void prepared_instances(void *context, const uint8_t client[RK_IP_SIZE],
                               void (*take)(void *of, const struct dns_instance *instance),
                               void *of)
{
    const struct proxy_dns *dns = context;

    (void)client; /* it is always on this machine, which the member has taken for it */
    for (size_t i = 0; i < json_array_size(dns->selected) && i < DNS_SERVICE_INSTANCES_MAX; i++) {
        const json_t *item = json_array_get(dns->selected, i);
        take(of, &(struct dns_instance){.address = reply_bytes(item, "Address"),
                                        .tagged = tagged_of(item),
                                        .port = (uint16_t)reply_take_number(item, "Port"),
                                        .priority = (uint16_t)reply_take_number(item, "Priority"),
                                        .weight = (uint16_t)reply_take_number(item, "Weight"),
                                        .is_preferred = reply_is_true(item, "Preferred")});
    }
}

static uint64_t service_index(void *context, struct rk_bytes service, struct rk_bytes tag)
{
    const struct proxy_dns_name *found = find(context, PROXY_DNS_PATH "service/", service, tag);

    return found != NULL ? found->serial : 0;
}

static void instances(void *context, struct rk_bytes service, struct rk_bytes tag,
                      void (*take)(void *of, const struct dns_instance *instance), void *of)
{
    (void)service_index(context, service, tag);
    prepared_instances(context, NULL, take, of);
}

static enum dns_code prepared(void *context, struct rk_bytes name, struct dns_prepared *ret)
{
    const struct proxy_dns_name *found =
        find(context, PROXY_DNS_PATH "query/", name, rk_bytes_of(""));

    if (found == NULL) {
        return DNS_NO_NAME;
    }
    *ret = (struct dns_prepared){.definition_index = found->serial,
                                 .has_ttl = json_object_get(found->data, "TTL") != NULL,
                                 .ttl_s = (uint32_t)reply_take_number(found->data, "TTL")};
    return DNS_NO_ERROR;
}

static bool node(void *context, struct rk_bytes name, struct dns_node *ret)
{
    struct proxy_dns *dns = context;
    const char *key = NULL;
    json_t *value = NULL;

    if (find(dns, PROXY_DNS_PATH "node/", name, rk_bytes_of("")) == NULL) {
        return false;
    }
    const json_t *item = json_array_get(dns->selected, 0);
    json_t *meta = json_object_get(item, "Meta");
    rk_buf_reset(&dns->meta);
    json_object_foreach(meta, key, value)
    {
        rk_list_put(&dns->meta, rk_bytes_of(key));
        rk_list_put(&dns->meta, reply_bytes(meta, key));
    }
    *ret = (struct dns_node){name, reply_bytes(item, "Address"), tagged_of(item),
                             rk_buf_bytes(&dns->meta)};
    return true;
}

static bool member_after(void *context, struct rk_bytes after, struct dns_node *ret)
{
    struct proxy_dns *dns = context;
    const struct proxy_dns_name *zone = proxy_dns_names_get(
        &dns->names, zone_target, PROXY_DNS_REFRESH_MS, dns->now_ms, &dns->gaps);
    const json_t *members = zone != NULL ? json_object_get(zone->data, "Members") : NULL;

    for (size_t i = 0; i < json_array_size(members); i++) {
        *ret =
            (struct dns_node){.name = rk_bytes_of(json_string_value(json_array_get(members, i)))};
        if (rk_bytes_compare(ret->name, after) > 0) {
            return true;
        }
    }
    return false;
}

/* --- the zone --- */

static void settings_take(struct proxy_dns *dns, const json_t *zone)
{
    const json_t *servers = json_object_get(zone, "Recursors");
    struct rk_ip_ports recursors = {.count = 0};

    for (size_t i = 0; i < json_array_size(servers) && i < RK_IP_PORTS_MAX; i++) {
        const char *address = reply_text(json_array_get(servers, i), "Address");
        struct rk_ip_port *server = &recursors.items[recursors.count];
        server->port = (uint16_t)reply_take_number(json_array_get(servers, i), "Port");
        recursors.count += rk_ip_parse(address, strlen(address), server->address);
    }
    reply_take_text(zone, "Datacenter", dns->datacenter, sizeof(dns->datacenter));
    dns_server_configure(dns->server, (uint32_t)reply_take_number(zone, "TTL"), &recursors);
}

/* Every name depends on the datacenter and the TTL. Those rarely change, so only the first queries wait for them. */
static bool hold(void *context)
{
    struct proxy_dns *dns = context;
    struct dns_gaps gaps = {.is_missing = false};
    const struct proxy_dns_name *zone =
        proxy_dns_names_get(&dns->names, zone_target, SETTINGS_REFRESH_MS, dns->now_ms, &gaps);

    if (zone != NULL && zone->serial != dns->zone_serial) {
        dns->zone_serial = zone->serial;
        settings_take(dns, zone->data);
    }
    dns->zone_gaps =
        zone != NULL && zone->checked_ms != 0 ? (struct dns_gaps){.is_missing = false} : gaps;
    dns->gaps = dns->zone_gaps;
    return zone != NULL;
}

static void release(void *context)
{
    (void)context;
}

static struct dns_gaps take_gaps(void *context)
{
    struct proxy_dns *dns = context;
    const struct dns_gaps gaps = dns->gaps;

    dns->gaps = dns->zone_gaps;
    return gaps;
}

/* --- the loop --- */

struct proxy_dns *proxy_dns_new(struct proxy *proxy, const char *address)
{
    struct proxy_dns *dns = rk_heap_zalloc(1, sizeof(*dns));
    char error[HTTP_LISTENER_ERROR_SIZE];

    dns->catalog = (struct dns_catalog){.context = dns,
                                        .datacenter = dns->datacenter,
                                        .hold = hold,
                                        .release = release,
                                        .service_index = service_index,
                                        .instances = instances,
                                        .prepared = prepared,
                                        .prepared_instances = prepared_instances,
                                        .node = node,
                                        .member_after = member_after,
                                        .take_gaps = take_gaps,
                                        .next_text = rk_list_next};
    if (dns_server_open(&(struct dns_server_options){.address = address, .catalog = &dns->catalog},
                        &dns->server, error) != RK_OK) {
        cli_note(proxy->cli, "warning: serving HTTP but not DNS: %s", error);
        rk_heap_free(dns);
        return NULL;
    }
    proxy_dns_names_init(&dns->names, proxy);
    rk_buf_init(&dns->target, TEXT_SIZE_MAX);
    rk_buf_init(&dns->meta, TEXT_SIZE_MAX);
    cli_note(proxy->cli, "answering DNS on %s", address);
    return dns;
}

void proxy_dns_free(struct proxy_dns *dns)
{
    if (dns != NULL) {
        dns_server_close(dns->server);
        proxy_dns_names_clear(&dns->names);
        rk_buf_done(&dns->target);
        rk_buf_done(&dns->meta);
        rk_heap_free(dns);
    }
}

int proxy_dns_fd(const struct proxy_dns *dns)
{
    return dns_server_fd(dns->server);
}

uint64_t proxy_dns_deadline_ms(const struct proxy_dns *dns)
{
    return dns_server_deadline_ms(dns->server);
}

/* The saved names of a new cluster are of no use without its zone, so that must be fetched with the first of them. */
void proxy_dns_leave_cluster(struct proxy_dns *dns)
{
    proxy_dns_names_clear(&dns->names);
}

void proxy_dns_turn(struct proxy_dns *dns, bool is_readable, uint64_t now_ms)
{
    const bool has_news = proxy_dns_names_turn(&dns->names, now_ms);

    dns->now_ms = now_ms;
    if (is_readable || has_news || now_ms >= proxy_dns_deadline_ms(dns)) {
        dns_server_turn(dns->server, has_news);
    }
}
