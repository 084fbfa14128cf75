/* nearby.h -- tells the addresses of this machine and its containers from those of other machines.
 *
 * A container is in the network of a bridge whose ports are all virtual, and through which the machine does not reach the cluster.
 *
 * Thread: the main one. */
#ifndef RK_CLI_PROXY_NEARBY_H
#define RK_CLI_PROXY_NEARBY_H

#include "base/net/network.h"

/* A cache of the last network that was found. Initialize with zeros. */
struct proxy_nearby {
    struct rk_networks bridge; /* with the machine's own address there */
    uint64_t until_ms;
};

/* Whether this machine has the address. */
bool proxy_has_ip(const uint8_t ip[RK_IP_SIZE]);

/* `uplink` is the address from which the machine reaches the cluster. Returns false if the kernel gives no answer. */
bool proxy_is_nearby(struct proxy_nearby *nearby, const uint8_t ip[RK_IP_SIZE], const char *uplink);

#endif
