/* network.h -- IP addresses and networks as texts and as bytes: 10.0.0.1, 10.0.0.0/8, fd00::/8.
 *
 * An address is 16 bytes, an IPv6 one, in which an IPv4 address is mapped (::ffff:10.0.0.1).
 * Thread: any. Nothing is allocated; nothing is resolved.
 */
#ifndef RK_BASE_NET_NETWORK_H
#define RK_BASE_NET_NETWORK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { RK_IP_SIZE = 16, RK_IP_TEXT_SIZE = 46, RK_NETWORKS_MAX = 32, RK_IP_PORTS_MAX = 8 };

struct rk_networks {
    uint32_t count;
    struct rk_network {
        uint8_t address[RK_IP_SIZE];
        uint8_t bits; /* that an address of it has in common with this one */
    } network[RK_NETWORKS_MAX];
};

struct rk_ip_ports {
    uint32_t count;
    struct rk_ip_port {
        uint8_t address[RK_IP_SIZE];
        uint16_t port;
    } items[RK_IP_PORTS_MAX];
};

/* An address of `size` bytes. False: it is none; ret is then undefined. */
bool rk_ip_parse(const char *text, size_t size, uint8_t ret[RK_IP_SIZE]);
/* As people write it, with a NUL. */
void rk_ip_write(const uint8_t address[RK_IP_SIZE], char text[RK_IP_TEXT_SIZE]);

/* Addresses and networks, a comma between; blanks around each are allowed. False: something is neither, or
 * there are too many; *ret is then undefined. */
bool rk_networks_parse(const char *text, struct rk_networks *ret);
bool rk_networks_have(const struct rk_networks *networks, const uint8_t address[RK_IP_SIZE]);

/* Whether RK_LOOPBACK_ONLY=1 is in the environment. Tests set it, so that a wrong rule or setting cannot make a node
 * contact another machine. */
bool rk_is_loopback_only(void);

#endif
