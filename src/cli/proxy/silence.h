/* silence.h -- decides when a request leaves its connection, because that carries no data or its member fails the probes.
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

/* Returns whether the running attempt must end because of what the probes say about its member. */
bool proxy_should_leave(const struct relay *relay, uint64_t now_ms);

/* Call before leaving a running attempt. If it is a queued acquire, its connection stays open until proxy_linger_end(). A member
 * that is only slow would otherwise see a hang-up, and could end the place before the next attempt has taken it over. */
void proxy_linger(struct relay *relay);
void proxy_linger_end(struct relay *relay);

#endif
