/* writes.h -- decides when each ordinary write may be sent.
 *
 * Writes normally run side by side. One that a fault has delayed, or whose client has left, holds back all later ones until it is
 * answered or can no longer be applied. The proxy cannot tell which connections belong to the same client.
 *
 * After a stall, the proxy can read connections in any order. A write whose client has already closed is therefore dropped if
 * a client that still waits may have sent its write later, but was read first.
 *
 * Thread: the main one. */
#ifndef RK_CLI_PROXY_WRITES_H
#define RK_CLI_PROXY_WRITES_H

#include "cli/proxy/proxy.h"

/* What the earlier writes hold back. Zero-initialize it. */
struct proxy_write_holds {
    bool holds_writes;
    bool holds_ttl_updates; /* a check must not expire because of a key */
};

enum proxy_write_step {
    PROXY_WRITE_WAIT, /* for its running attempt */
    PROXY_WRITE_HOLD,
    PROXY_WRITE_SEND,
    PROXY_WRITE_DROP,
};

/* These two do no I/O. For each unanswered write, oldest first, take its step and then add it to `holds`. */
enum proxy_write_step proxy_write_decide(const struct relay *relay, struct proxy_write_holds holds,
                                         uint64_t now_ms);
void proxy_write_holds_add(struct proxy_write_holds *holds, const struct relay *relay,
                           uint64_t now_ms);

/* Call after each run of the server. */
void proxy_writes_advance(struct proxy *proxy, uint64_t now_ms);

/* Decides the step of a queued acquire that has no running attempt. It waits behind earlier writes like any other, but holds back
 * none. PROXY_WRITE_DROP means that its outcome is unknown and that it must not be repeated. */
enum proxy_write_step proxy_queued_acquire_decide(const struct relay *relay, uint64_t now_ms);

/* Whether an unanswered write may change the machine's registrations. */
bool proxy_writes_change_registrations(const struct proxy *proxy);

#endif
