/* network.h -- parses and formats IP addresses and networks: 10.0.0.1, 10.0.0.0/8, fd00::/8.
 *
 * Every address is stored as 16 bytes, with IPv4 mapped into IPv6 (::ffff:10.0.0.1).
 * Thread: any. No allocation and no name resolution. */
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
        uint8_t bits; /* prefix length, out of 128 */
    } network[RK_NETWORKS_MAX];
};

struct rk_ip_ports {
    uint32_t count;
    struct rk_ip_port {
        uint8_t address[RK_IP_SIZE];
        uint16_t port;
    } items[RK_IP_PORTS_MAX];
};

/* Parses `size` bytes of `text`. Returns false, leaving `ret` undefined, if they are not an address. */
bool rk_ip_parse(const char *text, size_t size, uint8_t ret[RK_IP_SIZE]);
/* Formats the address as a NUL-terminated string. */
void rk_ip_write(const uint8_t address[RK_IP_SIZE], char text[RK_IP_TEXT_SIZE]);

/* Parses comma-separated addresses and networks, ignoring surrounding whitespace. Returns false, leaving
 * *ret undefined, if one is invalid or there are too many. */
bool rk_networks_parse(const char *text, struct rk_networks *ret);
bool rk_networks_have(const struct rk_networks *networks, const uint8_t address[RK_IP_SIZE]);

/* Whether RK_LOOPBACK_ONLY=1 is in the environment. Tests set it, so that a wrong rule or setting cannot make a node
 * contact another machine. */
bool rk_is_loopback_only(void);

#endif
