/* reads.h -- linearizable reads by ReadIndex (dissertation 6.4): each waits until what this node has applied
 * is fresh enough. It then goes on to `waits`, which answers it. Thread: the node thread. */
#ifndef RK_NODE_REQUEST_READS_H
#define RK_NODE_REQUEST_READS_H

#include "network/link.h"
#include "node/common/context.h"
#include "node/request/read_batches.h"
#include "raft/raft.h"

struct node;
struct waits;

enum {
    NODE_READ_INDEX_MAX = 2, /* read-index questions under way */
    NODE_EXPIRE_MS = 100,    /* between two looks at whose time is up */
};

struct node_reads {
    struct waits *waits;         /* borrowed */
    struct client_list waiting;  /* for a read index to be asked for */
    struct remote_read *remotes; /* other nodes' questions, the same */
    uint64_t number;             /* of the last batch that the core was asked for */
    struct read_batches batches;
    uint64_t expire_ms;   /* when their clients' time is looked at again */
    uint32_t in_flight;   /* questions to the leader */
    bool wants_round;     /* even if no read waits */
    uint64_t number_over; /* the greatest of a batch that was confirmed, and applied up to */
};

/* `reads` is zeroed. */
void reads_open(struct node_reads *reads, struct waits *waits);

/* A client's read. Past its give_up_ms it ends with RK_LAGGING, if only this node is late, or
 * RK_NO_LEADER. */
void reads_ask(struct node_reads *reads, struct client_request *request);
/* Another node's question for a read index. */
void reads_received(struct node_reads *reads, struct http_exchange *exchange, struct node *node);
/* What came back for the question that was asked for `clients`, which are taken over. */
void reads_answered(struct node_reads *reads, struct client_list *clients,
                    const struct link_result *result, struct node *node);

/* This node leads, and wants that confirmed by a round which begins after now: its number. It never is
 * over if the leadership is lost first. */
uint64_t reads_want_round(struct node_reads *reads);
/* It was confirmed, and all that was committed before it is applied. */
bool reads_round_is_over(const struct node_reads *reads, uint64_t number);

/* Asks for read indexes: the core, where this node leads, else the leader. */
void reads_turn(struct node_reads *reads, const struct node_context *context, struct node *node);
/* After a step: the core's confirmations. */
void reads_confirmed(struct node_reads *reads, const struct node_context *context,
                     const struct raft_outputs *outputs, struct node *node);
/* Hands those on that what is applied is fresh enough for. */
void reads_applied(struct node_reads *reads, const struct node_context *context);
/* Leadership is lost: what is not confirmed is asked again. */
void reads_retry(struct node_reads *reads, const struct node_context *context, struct node *node);

uint64_t reads_deadline_ms(const struct node_reads *reads, const struct node *node);
bool reads_are_idle(const struct node_reads *reads);
/* Every one that waits ends with RK_NO_LEADER. */
void reads_stop(struct node_reads *reads, const struct node_context *context, struct node *node);

#endif
