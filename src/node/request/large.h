/* large.h -- large writes wait here until disks, lines and followers can take them: those of clients, and at
 * the leader batches that other nodes send on.
 *
 * A few hundred kilobytes are nothing to wait behind, a hundred times as many are seconds. So of large
 * writes only some megabytes are on their way at once, the rest waits, up to a bound, and is refused past
 * it; small ones pass them. Thread: the node thread. */
#ifndef RK_NODE_REQUEST_LARGE_H
#define RK_NODE_REQUEST_LARGE_H

#include "node/common/client_request.h"
#include "node/common/context.h"
#include "node/log/tail.h"
#include "node/peer/peers.h"
#include "node/propose/leader.h"

struct http_exchange;
struct node;

enum {
    LARGE_SIZE = 64 << 10,        /* a write from that on is a large one */
    LARGE_BYTES_MAX = 8 << 20,    /* on their way; below what the tail keeps */
    LARGE_TURN_BYTES = 1 << 20,   /* a turn proposes no more */
    LARGE_WAITING_MAX = 16 << 20, /* of clients' writes, wait here */
    LARGE_HELD_MAX = 16,          /* batches that wait here */
};

/* A batch that has not been looked into yet. */
struct large_held {
    struct http_exchange *exchange;
    uint64_t give_up_ms;
};

struct large_writes {
    const struct tail *tail;  /* borrowed, as are the */
    struct node_peers *peers; /* followers, each with how long it has been waited for */
    struct client_list own;   /* clients' */
    struct large_held held[LARGE_HELD_MAX]; /* oldest first */
    uint32_t held_count;
};

/* What waited longest: one of the two, the other is NULL. */
struct large_next {
    struct client_request *request;
    struct http_exchange *exchange;
};

/* `large` is zeroed memory; there is nothing to free. */
void large_open(struct large_writes *large, const struct tail *tail, struct node_peers *peers);

/* The parts of a restore come singly: none of them is. */
bool large_is(const struct client_request *request);
/* No more of clients' writes may wait here. */
bool large_is_full(const struct large_writes *large);

/* This node leads, and a batch that comes now may not be looked into yet. */
bool large_must_wait(const struct large_writes *large, const struct node_context *context,
                     struct node *node);
/* The batch waits for as long as any request does. False: too many do. */
RK_MUST_USE bool large_hold(struct large_writes *large, const struct node_context *context,
                            struct http_exchange *exchange);
/* Gives back the oldest batch that waits no longer than `until_ms`; NULL: there is none. */
struct http_exchange *large_release(struct large_writes *large, uint64_t until_ms);

/* This node leads, and something that waits may be proposed now. */
bool large_is_due(const struct large_writes *large, const struct node_context *context,
                  struct node *node);
/* Something waits (asserted). */
struct large_next large_take(struct large_writes *large);

#endif
