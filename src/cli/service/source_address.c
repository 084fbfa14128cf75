/* source_address.c -- see source_address.h. */
#include "cli/service/source_address.h"

#include <ifaddrs.h>
#include <linux/if.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>

static bool interface_has(const struct ifaddrs *interface, const uint8_t wanted[RK_IP_SIZE])
{
    uint8_t address[RK_IP_SIZE] = {[10] = 0xff, [11] = 0xff};
    const void *socket_address = interface->ifa_addr;

    if (socket_address == NULL || (interface->ifa_flags & IFF_RUNNING) == 0) {
        return false;
    }
    if (interface->ifa_addr->sa_family == AF_INET) {
        const struct sockaddr_in *v4 = socket_address;
        memcpy(&address[RK_IP_SIZE - sizeof(v4->sin_addr)], &v4->sin_addr, sizeof(v4->sin_addr));
    } else if (interface->ifa_addr->sa_family == AF_INET6) {
        const struct sockaddr_in6 *v6 = socket_address;
        memcpy(address, &v6->sin6_addr, RK_IP_SIZE);
    } else {
        return false;
    }
    return memcmp(address, wanted, RK_IP_SIZE) == 0;
}

/* If the interfaces cannot be listed, every address is treated like that of a NAT gateway. */
static bool is_local(const char *text)
{
    uint8_t address[RK_IP_SIZE];
    struct ifaddrs *all = NULL;
    bool is_found = false;

    if (!rk_ip_parse(text, strlen(text), address) || getifaddrs(&all) != 0) {
        return false;
    }
    for (const struct ifaddrs *at = all; at != NULL && !is_found; at = at->ifa_next) {
        is_found = interface_has(at, address);
    }
    freeifaddrs(all);
    return is_found;
}

void source_address_registered(struct source_address *source, const char *address)
{
    (void)snprintf(source->registered, sizeof(source->registered), "%s", address);
    source->was_local = is_local(address);
    source->candidate[0] = '\0';
    source->streak = 0;
}

/* Restarts the streak if the address changes. That suggests a pool of NAT gateways, so each broken streak
 * doubles the length required for the next registration. */
static void streak_continue(struct source_address *source, const char *address)
{
    if (strcmp(address, source->candidate) != 0) {
        source->doublings += source->streak > 0 && source->doublings < SOURCE_ADDRESS_DOUBLINGS;
        source->streak = 0;
        (void)snprintf(source->candidate, sizeof(source->candidate), "%s", address);
    }
}

bool source_address_has_changed(struct source_address *source, const char *address)
{
    if (address[0] == '\0') {
        return false;
    }
    if (source->registered[0] == '\0') {
        source_address_registered(source, address);
    }
    streak_continue(source, address);
    /* A multi-homed host reaches some members from another address, and still has the registered one. */
    if (strcmp(address, source->registered) == 0 || is_local(source->registered)) {
        return false;
    }
    source->streak++;
    if (!source->was_local && source->streak < (uint32_t)SOURCE_ADDRESS_STREAK
                                                   << source->doublings) {
        return false;
    }
    source->was_local = false;
    source->streak = 0;
    return true;
}
