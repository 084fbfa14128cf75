/* dns_addresses.h -- an index from IP addresses to catalog nodes and service instances, for reverse lookups.
 *
 * The index is local to this process and follows the replicated state in slices. Every result is verified against
 * the current state, so an outdated index can miss an address but never returns a wrong one.
 *
 * Thread: the DNS server's. The caller holds the root during each call.
 */
#ifndef RK_SERVER_DNS_ADDRESSES_H
#define RK_SERVER_DNS_ADDRESSES_H

#include "base/net/network.h"
#include "base/status.h"
#include "statemachine/query.h"

enum {
    DNS_ADDRESSES_SLICE = 512,      /* rows that one call indexes */
    DNS_ADDRESSES_VISITS_MAX = 256, /* entries that one lookup examines */
};

struct dns_addresses;

struct dns_addresses *dns_addresses_new(void);
void dns_addresses_free(struct dns_addresses *addresses);

/* Indexes a slice of the changes and removes some outdated entries. Returns true if more work is left. */
bool dns_addresses_maintain(struct dns_addresses *addresses, const struct sm_root *root);

/* Finds the first item with the address that `accepts` returns true for; nodes come before instances. An instance
 * counts only if it was registered with the address. *ret points into the root.
 * Errors: RK_NOT_FOUND; RK_BUSY if nothing was found and the index has never been complete for this state. */
RK_MUST_USE enum rk_status
dns_addresses_find(struct dns_addresses *addresses, const struct sm_root *root,
                   const uint8_t address[RK_IP_SIZE],
                   bool (*accepts)(void *context, const struct registry_item *item), void *context,
                   struct registry_item *ret);

/* Includes outdated entries. */
uint64_t dns_addresses_count(const struct dns_addresses *addresses);

#endif
