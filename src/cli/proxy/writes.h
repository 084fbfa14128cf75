/* writes.h -- decides when each ordinary write may be sent.
 *
 * Writes normally run side by side. One that a fault has delayed, or whose client has left, holds back all later ones until it is
 * answered or can no longer be applied. The proxy cannot tell which connections belong to the same client.
 *
 * Thread: the main one. */
#ifndef RK_CLI_PROXY_WRITES_H
#define RK_CLI_PROXY_WRITES_H

#include "cli/proxy/proxy.h"

/* Call after the server has run, so that a hangup is known before a write that followed it is sent. */
void proxy_writes_advance(struct proxy *proxy, uint64_t now_ms);

/* Whether an unanswered write may change the machine's registrations. */
bool proxy_writes_change_registrations(const struct proxy *proxy);

#endif
