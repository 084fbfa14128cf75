/* connector.h -- opens all sockets and makes all system resolver calls for health checks.
 *
 * If RK_LOOPBACK_ONLY=1 is set in the environment, only loopback addresses are allowed, so that tests
 * cannot reach other hosts even if the target rules have a bug.
 *
 * Thread: any. */
#ifndef RK_CHECKS_CONNECTOR_H
#define RK_CHECKS_CONNECTOR_H

#include <sys/socket.h>

#include "checks/target.h"

/* Whether RK_LOOPBACK_ONLY lets this address through. */
bool connector_permits(const struct target_address *address);

/* Returns an unconnected TCP socket for `to`, which the caller owns. On error, returns -1 and sets errno
 * as socket(2) does, or to EPERM if `to` is not permitted or differs from `validated` and
 * `port`. */
int connector_open(const struct sockaddr *to, const struct target_address *validated,
                   uint16_t port);
/* Opens a socket like connector_open(), and begins to connect it. The caller owns *ret_socket, which is -1 if none was
 * opened. Both functions return 0 when connected, EINPROGRESS until then, or the error. */
int connector_connect(const struct target_address *validated, uint16_t port, int *ret_socket);
int connector_progress(int socket);
bool connector_is_connected(int socket);

/* Whether `address` is a wildcard or belongs to this machine; true if unknown. Sends no packets. */
bool connector_is_local(const struct target_address *address);

/* Blocking lookup. Stores up to `max` addresses and returns their number, 0 under RK_LOOPBACK_ONLY. */
uint32_t connector_resolve(const char *name, struct target_address *ret, uint32_t max);

#endif
