/* source_address.h -- decides when an instance must register again because its host's address has changed.
 *
 * Members report the address that a request came from, which is the only way to notice a new NAT gateway. The
 * client decides, and not the server, because a TTL update may also come from an operator's machine.
 *
 * Thread: any.
 */
#ifndef RK_CLI_SERVICE_SOURCE_ADDRESS_H
#define RK_CLI_SERVICE_SOURCE_ADDRESS_H

#include "base/net/network.h"

enum {
    SOURCE_ADDRESS_STREAK = 3,    /* consecutive updates from one new address */
    SOURCE_ADDRESS_DOUBLINGS = 5, /* how often the required streak may double */
};

/* Zeroed: no address is known. Addresses are strings; "" stands for a server that reports none. */
struct source_address {
    char registered[RK_IP_TEXT_SIZE];
    bool was_local; /* `registered` belonged to this machine at the time of the registration */
    char candidate[RK_IP_TEXT_SIZE];
    uint32_t streak;
    uint32_t doublings;
};

/* Records the source address of a successful registration. */
void source_address_registered(struct source_address *source, const char *address);
/* Records the source address of a successful TTL update. Returns true if the instance should register again; if
 * that fails, it returns true again after some more updates. */
bool source_address_has_changed(struct source_address *source, const char *address);

#endif
