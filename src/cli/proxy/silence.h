/* silence.h -- decides how long a request waits on a connection that carries no data, whatever the probes say.
 *
 * The kernel ends a connection whose peer acknowledges nothing (fetch.c). These limits also cover a load balancer that still
 * acknowledges for a member that has died. That looks like a slow member, so only a request that can be repeated ends early.
 *
 * Thread: the main one. */
#ifndef RK_CLI_PROXY_SILENCE_H
#define RK_CLI_PROXY_SILENCE_H

#include "cli/proxy/relay_internal.h"

/* Returns the time at which the running attempt must end, unless relay->active_ms advances. It does no I/O. */
uint64_t proxy_silence_end_ms(const struct relay *relay);

/* Call on each tick of a running attempt. Returns true if the caller must end it. The next one gets a new connection. */
bool proxy_silence_watch(struct relay *relay, uint64_t now_ms);

#endif
