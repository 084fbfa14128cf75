/* agent_address.h -- derives a service's default tagged addresses from its own address.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_AGENT_AGENT_ADDRESS_H
#define RK_API_AGENT_AGENT_ADDRESS_H

#include "api/catalog/registration.h"

/* Defaults lan_ipv4 and wan_ipv4 to the service's address if that is IPv4, and likewise for IPv6. Returns
 * false, with an error response, if a supplied tagged address is not of its tag's address family or the
 * record becomes too large. */
bool agent_addresses_take(struct registration *registration);

#endif
