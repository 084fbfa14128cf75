/* agent_address.h -- the tagged addresses that follow from a service's own.
 *
 * Thread: the HTTP loop that has the request.
 */
#ifndef RK_API_AGENT_AGENT_ADDRESS_H
#define RK_API_AGENT_AGENT_ADDRESS_H

#include "api/catalog/registration.h"

/* With an IPv4 address, lan_ipv4 and wan_ipv4 are this one where they are not given; the same with IPv6. False:
 * one that is given is none of its kind, and the response says so. */
bool agent_addresses_take(struct registration *registration);

#endif
