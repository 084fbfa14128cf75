/* agent_address.h -- derives the addresses that a service's registration omits.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_AGENT_AGENT_ADDRESS_H
#define RK_API_AGENT_AGENT_ADDRESS_H

#include "api/catalog/registration.h"

/* A service without an address moves its host to the caller's address, which needs node:write. If the caller lacks
 * that permission, this gives the address to the instance instead, as the caller could have done itself. Returns false,
 * with an error response, if the record becomes too large, or if the caller's address is that of a load balancer. */
bool agent_address_default(const struct api_call *call, struct registration *registration);

/* Defaults lan_ipv4 and wan_ipv4 to the service's address if that is IPv4, and likewise for IPv6. Returns
 * false, with an error response, if a supplied tagged address is not of its tag's address family or the
 * record becomes too large. */
bool agent_addresses_take(struct registration *registration);

/* Stores an edited copy of the service's record. `field` names the changed field in the error response. */
bool agent_service_replace(struct registration *registration, struct registry_record *service,
                           const char *field);

#endif
