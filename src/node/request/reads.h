/* reads.h -- linearizable reads by ReadIndex (dissertation 6.4). A read waits here until this node has
 * applied its read index, and then goes to blocking_queries.h, which completes it.
 *
 * A node without readers requests a read index once per election timeout anyway. That probe keeps
 * context->current_as_of_ms recent, on which readiness and ?max_stale depend.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_REQUEST_READS_H
#define RK_NODE_REQUEST_READS_H

#include "network/link.h"
#include "node/common/client_request.h"
#include "node/consensus/consensus.h"
#include "node/request/read_batches.h"

struct blocking_queries;
struct outgoing;

enum {
    NODE_READ_INDEX_MAX = 2, /* read-index requests in flight */
    NODE_EXPIRE_MS = 100,    /* interval at which batches are searched for timed-out reads */
};

struct node_reads {
    struct consensus *consensus; /* borrowed, like the next */
    struct blocking_queries *waits;
    struct client_list waiting;  /* reads for which no read index has been requested yet */
    struct remote_read *remotes; /* followers' requests that are not in a batch yet */
    struct read_batches batches;
    uint64_t number;      /* number of the latest batch that was passed to the core */
    uint64_t number_over; /* number of the latest batch whose read index is confirmed and applied */
    uint64_t expire_ms;   /* when the batches are next searched for timed-out reads */
    /* Of the oldest read that the last search left waiting; UINT64_MAX: none. */
    uint64_t give_up_ms;
    uint64_t probed_ms;         /* when the latest probe began */
    uint32_t clients_in_flight; /* reads that wait for a response of the leader */
    uint32_t in_flight;         /* read-index requests to the leader */
    bool wants_round;           /* start a heartbeat round even if no read waits */
};

/* `reads` must be zeroed. */
void reads_open(struct node_reads *reads, struct consensus *consensus,
                struct blocking_queries *waits);

/* Takes a client's read. At its give_up_ms it fails with RK_LAGGING if only this node is behind, and
 * otherwise with RK_NO_LEADER. */
void reads_ask(struct node_reads *reads, struct client_request *request);
/* Takes a follower's read-index request. */
void reads_received(struct node_reads *reads, struct http_exchange *exchange);
/* Takes the result of the read-index request `sent`, and empties its list of reads. */
void reads_answered(struct node_reads *reads, struct outgoing *sent,
                    const struct link_result *result);

/* Asks for a heartbeat round that starts after this call and confirms this node's leadership. Returns
 * its number. The round is not confirmed if the node loses its leadership first. */
uint64_t reads_want_round(struct node_reads *reads);
/* Whether that round or a later one was confirmed, and all entries committed before it are applied. */
bool reads_round_is_over(const struct node_reads *reads, uint64_t number);

/* Requests read indexes: from the core on the leader, and from the leader on a follower. */
void reads_turn(struct node_reads *reads);
/* Takes the core's confirmation of a batch. */
void reads_confirmed(struct node_reads *reads, const struct confirmed_read *confirmed);
/* Passes on the reads whose read index is applied. */
void reads_applied(struct node_reads *reads);
/* After a loss of leadership, queues the unconfirmed reads again. All confirmations in
 * consensus->results must have been delivered. */
void reads_retry(struct node_reads *reads);

uint64_t reads_deadline_ms(const struct node_reads *reads);
/* Whether no client waits. */
bool reads_are_idle(const struct node_reads *reads);
/* Fails all waiting reads with RK_NO_LEADER. */
void reads_stop(struct node_reads *reads);

#endif
