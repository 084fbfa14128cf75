/* host.h -- the serfHealth check of a host that is not a cluster member, by connecting to a registered
 * port.
 *
 * An accepted or refused connection shows that the host is up. A timeout counts only after some port has
 * responded, because a firewall may drop all packets for a healthy host. This "known port" is stored in
 * the check's output, so that every member has it.
 *
 * If all instances have other addresses, the host may be a laptop that has only registered them. A refusal then makes no
 * port known, so the host's departure goes unnoticed.
 *
 * Thread: any, while a reference to the state root is held. */
#ifndef RK_CHECKS_HOST_H
#define RK_CHECKS_HOST_H

#include "checks/probe.h"
#include "registry/read.h"

#define HOST_CHECK_META "raftkv-host-check" /* "off": the instance's port is not probed */

/* What one member remembers of its probes of a host. Starts zeroed. */
struct host_probes {
    uint16_t port;     /* of the latest probe */
    uint32_t misses;   /* consecutive probes without a response */
    uint32_t refusals; /* probes that have made no port known, up to the last refusal */
};

/* Returns the known port, or 0 if there is none or a healthy host no longer registers it. */
uint16_t host_known_port(const struct registry_root *root, const struct registry_item *check);
/* Records the result of the probe of probes->port, and appends the check's output. Returns the new known port, or 0. */
uint16_t host_result_write(const struct registry_root *root, const struct registry_item *check,
                           enum probe_connection connection, struct host_probes *probes,
                           struct rk_buf *output);
/* Returns the port to probe after `misses` attempts without a response, or 0 if there is none. Every
 * second attempt uses the known port, and the others cycle through the registered ports. */
uint16_t host_next_port(const struct registry_root *root, const struct registry_item *check,
                        uint32_t misses, uint32_t refusals);

/* Appends "ADDRESS:PORT". */
void host_target_write(const struct registry_item *check, uint16_t port, struct rk_buf *target);

#endif
