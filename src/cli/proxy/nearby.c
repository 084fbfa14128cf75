#include "cli/proxy/nearby.h"

#include <ifaddrs.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netinet/in.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/equal.h"

enum { KEPT_MS = 2000, V4_AT = 12, REPLY_SIZE = 32 << 10, REPLIES_MAX = 1024 };

static const uint8_t v4_prefix[V4_AT] = {[10] = 0xff, 0xff};

/* Returns false for anything but an IP address. An IPv4 netmask is read correctly except for its first V4_AT bytes. */
static bool ip_read(const struct sockaddr *address, uint8_t ret[RK_IP_SIZE])
{
    const sa_family_t family = address != NULL ? address->sa_family : AF_UNSPEC;

    if (family == AF_INET) {
        memcpy(ret, v4_prefix, V4_AT);
        memcpy(ret + V4_AT, (const char *)address + offsetof(struct sockaddr_in, sin_addr),
               RK_IP_SIZE - V4_AT);
    } else if (family == AF_INET6) {
        memcpy(ret, (const char *)address + offsetof(struct sockaddr_in6, sin6_addr), RK_IP_SIZE);
    }
    return family == AF_INET || family == AF_INET6;
}

static bool ip_is_v4(const uint8_t ip[RK_IP_SIZE])
{
    return memcmp(ip, v4_prefix, V4_AT) == 0;
}

/* Finds the address from which the machine would reach `ip`. With `is_from_itself`, that must be `ip`. Connecting a UDP socket
 * sends nothing. */
static bool source_find(const uint8_t ip[RK_IP_SIZE], bool is_from_itself, uint8_t ret[RK_IP_SIZE])
{
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } name = {.v6 = {.sin6_family = AF_INET6}};
    socklen_t size = sizeof(name);

    memcpy(&name.v6.sin6_addr, ip, RK_IP_SIZE);
    if (ip_is_v4(ip)) {
        name.v4 = (struct sockaddr_in){.sin_family = AF_INET};
        memcpy(&name.v4.sin_addr, ip + V4_AT, sizeof(name.v4.sin_addr));
    }
    const int trial = socket(name.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (trial < 0) {
        return false;
    }
    const bool is_found = (!is_from_itself || bind(trial, &name.any, size) == 0) &&
                          connect(trial, &name.any, size) == 0 &&
                          getsockname(trial, &name.any, &size) == 0 && ip_read(&name.any, ret);
    (void)close(trial);
    return is_found;
}

/* With ip_nonlocal_bind, bind() takes any address, so this asks for a route. IPv4 has none from a foreign address, and IPv6
 * chooses the destination as the source only if the machine has it. */
bool proxy_has_ip(const uint8_t ip[RK_IP_SIZE])
{
    const bool is_v4 = ip_is_v4(ip);
    uint8_t source[RK_IP_SIZE];

    return source_find(ip, is_v4, source) && (is_v4 || memcmp(source, ip, RK_IP_SIZE) == 0);
}

/* Finds an attribute in a sequence of netlink attributes. Returns nothing if it is missing. */
static struct rk_bytes attribute_find(struct rk_bytes rest, uint16_t type)
{
    struct rtattr head;

    while (rest.size >= sizeof(head)) {
        memcpy(&head, rest.data, sizeof(head));
        if (head.rta_len < sizeof(head) || RTA_ALIGN(head.rta_len) > rest.size) {
            break;
        }
        if ((head.rta_type & NLA_TYPE_MASK) == type) {
            return (struct rk_bytes){rest.data + sizeof(head),
                                     (uint32_t)(head.rta_len - sizeof(head))};
        }
        rest = (struct rk_bytes){rest.data + RTA_ALIGN(head.rta_len),
                                 rest.size - RTA_ALIGN(head.rta_len)};
    }
    return rk_bytes_of("");
}

/* Whether the link in this message is the bridge `index` but of another kind, or a port of it that may lead to other machines. */
static bool link_objects(struct rk_bytes message, uint32_t index)
{
    const uint32_t head_size = NLMSG_LENGTH(sizeof(struct ifinfomsg));
    const struct rk_bytes all = {message.data + head_size, message.size - head_size};
    const struct rk_bytes kind = attribute_find(attribute_find(all, IFLA_LINKINFO), IFLA_INFO_KIND);
    struct ifinfomsg link;

    memcpy(&link, message.data + NLMSG_HDRLEN, sizeof(link));
    if ((uint32_t)link.ifi_index == index) {
        return !rk_bytes_has_prefix(kind, rk_bytes_of("bridge"));
    }
    return rk_bytes_equal(attribute_find(all, IFLA_MASTER),
                          (struct rk_bytes){(const uint8_t *)&index, sizeof(index)}) &&
           !rk_bytes_has_prefix(kind, rk_bytes_of("veth"));
}

/* The kernel prepares each reply within the call, so nothing blocks. */
static bool links_allow(int fd, uint32_t index)
{
    uint8_t reply[REPLY_SIZE];
    struct nlmsghdr head;

    for (uint32_t i = 0; i < REPLIES_MAX; i++) {
        const ssize_t size = recv(fd, reply, sizeof(reply), MSG_DONTWAIT);
        for (ssize_t at = 0; at + (ssize_t)sizeof(head) <= size;
             at += NLMSG_ALIGN(head.nlmsg_len)) {
            memcpy(&head, reply + at, sizeof(head));
            if (head.nlmsg_type != RTM_NEWLINK || head.nlmsg_len > size - at ||
                head.nlmsg_len < NLMSG_LENGTH(sizeof(struct ifinfomsg)) ||
                link_objects((struct rk_bytes){reply + at, head.nlmsg_len}, index)) {
                return head.nlmsg_type == NLMSG_DONE;
            }
        }
    }
    return false;
}

static bool is_container_bridge(const char *name)
{
    const struct {
        struct nlmsghdr head;
        struct ifinfomsg link;
    } request = {.head = {.nlmsg_len = sizeof(request),
                          .nlmsg_type = RTM_GETLINK,
                          .nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP}};
    const uint32_t index = if_nametoindex(name);
    const int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);

    if (fd < 0) {
        return false;
    }
    const bool is_bridge =
        index != 0 && send(fd, &request, sizeof(request), 0) > 0 && links_allow(fd, index);
    (void)close(fd);
    return is_bridge;
}

static const struct ifaddrs *interface_find(const struct ifaddrs *all, const uint8_t ip[RK_IP_SIZE])
{
    uint8_t own[RK_IP_SIZE];

    while (all != NULL && !(ip_read(all->ifa_addr, own) && memcmp(own, ip, RK_IP_SIZE) == 0)) {
        all = all->ifa_next;
    }
    return all;
}

/* Stores the network of the interface that has `source`, if that is a bridge of containers. */
static void bridge_find(const uint8_t source[RK_IP_SIZE], const char *uplink,
                        struct rk_networks *ret)
{
    struct ifaddrs *all = NULL;
    uint8_t ip[RK_IP_SIZE];

    *ret = (struct rk_networks){.count = 0};
    memcpy(ret->network[0].address, source, RK_IP_SIZE);
    if (!rk_ip_parse(uplink, strlen(uplink), ip) || getifaddrs(&all) != 0) {
        return;
    }
    const struct ifaddrs *own = interface_find(all, source);
    const struct ifaddrs *outward = interface_find(all, ip);
    if (own != NULL && outward != NULL && strcmp(own->ifa_name, outward->ifa_name) != 0 &&
        ip_read(own->ifa_netmask, ip) && is_container_bridge(own->ifa_name)) {
        memset(ip, 0xff, own->ifa_addr->sa_family == AF_INET ? V4_AT : 0);
        for (uint32_t i = 0; i < RK_IP_SIZE; i++) {
            ret->network[0].bits = (uint8_t)(ret->network[0].bits + __builtin_popcount(ip[i]));
        }
        ret->count = 1;
    }
    freeifaddrs(all);
}

bool proxy_is_nearby(struct proxy_nearby *nearby, const uint8_t ip[RK_IP_SIZE], const char *uplink)
{
    const uint64_t now_ms = rk_monotonic_ms();
    uint8_t source[RK_IP_SIZE];

    if (proxy_has_ip(ip)) {
        return true;
    }
    if (!source_find(ip, false, source)) {
        return false;
    }
    if (now_ms >= nearby->until_ms ||
        memcmp(source, nearby->bridge.network[0].address, RK_IP_SIZE) != 0) {
        bridge_find(source, uplink, &nearby->bridge);
        nearby->until_ms = now_ms + KEPT_MS;
    }
    return rk_networks_have(&nearby->bridge, ip);
}
