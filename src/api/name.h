/* name.h -- validates catalog names and addresses. Names must be usable in URL paths, on terminals and in
 * DNS.
 *
 * Thread: any; no state. */
#ifndef RK_API_NAME_H
#define RK_API_NAME_H

#include "base/bytes.h"
#include "registry/record.h"

/* Validates a node or service name, or an instance or check ID. Returns NULL, or an error of the form
 * "must ...". */
const char *name_fault(enum registry_kind kind, struct rk_bytes name);

/* Returns NULL if the address is an IP address, a host name or empty. Otherwise returns an error message. */
const char *address_fault(struct rk_bytes address);

#endif
