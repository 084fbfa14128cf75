/* locks.h -- the clients that compete for the lock, and the oracles' model of their sessions and the queue. */
#ifndef RK_TESTS_SIM_NODE_LOCKS_H
#define RK_TESTS_SIM_NODE_LOCKS_H

#include "statemachine/command.h"

enum { HOLDERS_MAX = 3, WAITERS = 4, PLACES_MAX = 256, LEASES_MAX = 256 };

/* A client that competes for the lock. */
struct holder {
    char session[RK_UUID_TEXT_SIZE]; /* "": none */
    uint32_t ttl_ms;
    bool is_lazy; /* renews so late that the session may expire */
    bool has_lock;
    uint64_t renewed_us;
    bool uses_queue;
    struct op *request; /* its latest request with `queue`, or NULL */
};

/* A session's state according to the committed log. */
struct session_model {
    uint64_t withheld_until_ms; /* restores keep it from acquiring the lock */
    struct rk_uuid id;
    bool is_alive;
    bool is_exact;
    uint64_t ttl_ms;
    uint64_t delay_ms;
    raft_index renewed_index;
    uint64_t renewed_ms; /* in cluster time */
    uint64_t asked_us;   /* send time of the last acknowledged renewal */
    bool uses_queue;
    bool has_hung_up;
    uint32_t
        unsettled_count; /* its requests with `queue` that are open or have an unknown outcome */
};

/* The time for which a session held the lock. It belongs to the entry whose index is the fencing token. */
struct hold_model {
    const struct session_model *session; /* NULL: the entry gave nobody the lock */
    raft_index end_index;                /* 0: it has not ended */
    bool is_reported;                    /* a request with `queue` was answered `true` */
    bool is_shared;                      /* a second request of the session has found it held */
    bool is_given_back;
    bool was_offered; /* the entry went through the queue, even if only lapsed places were in it */
};

struct place_model {
    struct session_model *session;
    uint64_t ticket;
    uint64_t owner;
};

struct lease_model {
    uint64_t owner;
    uint64_t until_ms;
};

/* The lock's queue according to the committed log. Times are cluster times. */
struct queue_model {
    bool exists; /* from the first wait until nobody waits and the lock is available */
    struct place_model places[PLACES_MAX];
    uint32_t count;
    struct lease_model leases[LEASES_MAX];
    uint32_t leases_count;
    uint64_t granted_ticket; /* the request that may give the lock back; 0: none */
    uint64_t due_ms;         /* no hand-over happens before this time */
    uint64_t delay_end_ms;   /* of a lock delay that began while the queue existed */
    uint64_t busy_since_ms;
    uint32_t gaps_count; /* since the last hand-over */
    bool is_wanted;      /* by a client without `queue` */
};

#endif
