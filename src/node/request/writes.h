/* writes.h -- the queue of local clients' writes. A leader proposes them in batches, a follower forwards
 * them, and without a leader they wait until their deadline. Thread: the node thread. */
#ifndef RK_NODE_REQUEST_WRITES_H
#define RK_NODE_REQUEST_WRITES_H

#include "node/common/client_request.h"
#include "node/common/context.h"
#include "node/leader/check_expiry.h"
#include "node/propose/proposals.h"
#include "node/request/forward.h"
#include "node/request/large_writes.h"
#include "node/request/reads.h"
#include "node/request/write_router.h"

enum {
    WRITES_BATCH_WAIT_MS = 2,     /* the longest that a small batch waits to grow */
    WRITES_BATCH_BACKLOG_MIN = 9, /* with fewer uncommitted entries, no batch waits */
    WRITES_TTL_WAIT_MS_MAX = 10,  /* the longest that TTL updates are held for batching */
    /* The same, if all of them are heartbeats that may then wait for at least WRITES_LONG_POLL_MS. */
    WRITES_HEARTBEAT_WAIT_MS_MAX = 50,
    WRITES_LONG_POLL_MS = 2000,
};

struct node_writes {
    struct node_context *context; /* borrowed, like the next */
    struct proposals *proposals;

    struct client_list waiting;
    uint64_t batch_until_ms;        /* 0: no batch is waiting to grow */
    struct client_list ttl_updates; /* they join `waiting` in groups */
    uint64_t ttl_batch_until_ms;
    uint64_t ttl_first_ms; /* when the first of them arrived */
    bool is_ttl_urgent;    /* the client of one of them expects a prompt response */
    struct large_writes large;

    struct write_router router; /* on the leader */
    struct forwards forwards;
};

/* `writes` is zeroed. */
void writes_open(struct node_writes *writes, struct proposals *proposals, struct node_reads *reads,
                 struct check_expiry *expiry);

/* Queues a client's write until its give_up_ms, or completes it with RK_BUSY. */
void writes_take(struct node_writes *writes, struct client_request *request);

/* Queues a write regardless of the limits: a retry, or a part of a restore. */
void writes_wait(struct node_writes *writes, struct client_request *request);

void writes_turn(struct node_writes *writes);

/* Whether more large writes can be proposed at once. */
bool writes_are_due(const struct node_writes *writes);

uint64_t writes_deadline_ms(const struct node_writes *writes);
bool writes_are_idle(const struct node_writes *writes);

/* Completes all writes: with RK_UNKNOWN those that were appended, with RK_NO_LEADER the others. */
void writes_stop(struct node_writes *writes);

#endif
