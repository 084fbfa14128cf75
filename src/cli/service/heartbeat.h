/* heartbeat.h -- keeps the instance of `service run` or `app run` registered, and reports outages and takeovers.
 *
 * Thread: the main one. Times are those of rk_boottime_ms(). */
#ifndef RK_CLI_SERVICE_HEARTBEAT_H
#define RK_CLI_SERVICE_HEARTBEAT_H

#include "cli/process/child.h"
#include "cli/service/instance.h"

enum {
    HEARTBEAT_FIRST_MS = 100, /* a command that fails at once should never pass */
    HEARTBEATS_IN_TTL = 3,
};

struct heartbeat {
    struct child *child;
    struct instance instance; /* the caller initializes and frees it */
    bool outlasts_refusal;    /* set by the caller: retry even a rejected first registration */
    bool is_move_refused;     /* a rejected instance_move() has been reported */
    uint64_t due_ms;          /* time of the next TTL update */
    uint64_t takeover_ms;     /* when to take the instance over from its owner; 0 if not waiting */
    uint64_t name_due_ms;     /* when to check again that the machine still has its name */
    bool is_failing;          /* a failure was reported */
    bool is_denied;           /* its cause was a rejected token or certificate */
};

/* Registers the instance, or starts to wait for its current owner. Returns CLI_DONE if the command may start, also
 * during an outage. Otherwise returns the exit status. Call heartbeat_end() in either case. */
int heartbeat_begin(struct heartbeat *heartbeat, struct child *child);

/* Takes the instance over if that is due, without reporting it healthy. ttl_update_send() includes this. */
void heartbeat_take_over(struct heartbeat *heartbeat);
/* Sends a TTL update unless another process owns the instance, and sets due_ms. Returns false if a request failed. */
bool ttl_update_send(struct heartbeat *heartbeat);
/* Handles the response to a TTL update in instance.call: sets due_ms, reports the start and end of an outage, and follows
 * the host's address. ttl_update_send() includes this. */
void heartbeat_record(struct heartbeat *heartbeat, uint64_t sent_ms, bool is_taken);

/* Deregisters the instance, and reports a failure. */
void heartbeat_end(struct heartbeat *heartbeat);

#endif
