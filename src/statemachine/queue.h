/* queue.h -- reads the queues in which sessions wait for locks. See docs/internals/lock-queues.md.
 *
 * A session has at most one place in the queue of a key. The place records the request that waits for it (its ticket) and the
 * HTTP thread that serves that request (its owner). Each SM_COMMAND_QUEUE_JOIN renews the lease of its owner. A place has lapsed
 * while that lease is over, and a hand-over discards it.
 *
 * Thread: any, on a held root. All times are cluster times. */
#ifndef RK_STATEMACHINE_QUEUE_H
#define RK_STATEMACHINE_QUEUE_H

#include "omap/omap.h"
#include "statemachine/command.h"
#include "statemachine/query.h"

/* The state machine's results depend on these values, so changing one needs a new feature level. */
enum {
    SM_QUEUE_LENGTH_MAX = 4096,  /* places in one queue */
    SM_QUEUE_PLACES_MAX = 16384, /* places in all queues */
    SM_QUEUE_LEASE_MS = 10000,
    /* After hand-overs for this long, the next one leaves a gap for the clients that do not queue. */
    SM_QUEUE_BUSY_MS = 3000,
    SM_QUEUE_GAP_MS = 50,
    SM_QUEUE_WANTED_GAP_MS = 1500, /* if such a client was refused since the last gap */
    /* Gaps in a row while such clients are refused. With only one, the quickest of them would take every turn. */
    SM_QUEUE_GAPS_MAX = 4,
};

struct sm_waiter {
    struct rk_uuid session;
    raft_index position; /* the index of the entry that created the place */
    uint64_t ticket;
    uint64_t owner;
    uint64_t flags;    /* for the key, if the hand-over has to create it */
    uint64_t lapse_ms; /* the end of the owner's lease */
};

/* Finds the session's place in the queue of `key`. Returns false if it has none. */
bool sm_queue_find(const struct sm_root *root, struct rk_bytes key, const struct rk_uuid *session,
                   struct sm_waiter *ret);

/* Finds the first waiter whose position is above `after`, which is 0 at first. Lapsed places are included. Returns false at
 * the end. */
bool sm_queue_next(const struct sm_root *root, struct rk_bytes key, raft_index after,
                   struct sm_waiter *ret);

/* Returns the ticket for which the queue gave out the key's lock, or 0 if another request has since acquired it again. */
uint64_t sm_queue_grant(const struct sm_root *root, struct rk_bytes key);

/* Whether `op` releases a lock without a value, and no acquire of that holder has stored one. */
bool sm_queue_keeps_value(const struct sm_root *root, const struct sm_kv_op *op);

/* Returns the modify index to report for a put event. It is lowered by 1 if the same log entry gave the key to its present
 * holder afterwards, so that a cas with it fails. */
raft_index sm_queue_event_index(const struct sm_root *root, const struct sm_event *event);

/* Finds the first key after the cut that has a queue or a lock delay, which may be over. *ret borrows from the root. Returns false
 * at the end. */
bool sm_queue_next_key(const struct sm_root *root, struct omap_cut cut, struct rk_bytes *ret);

/* Returns the end of the key's lock delay, or of the delay that only its queue observes. It is 0 or in the past if there is none. */
uint64_t sm_queue_delay_end_ms(const struct sm_root *root, struct rk_bytes key);

#endif
