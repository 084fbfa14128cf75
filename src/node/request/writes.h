/* writes.h -- clients' writes: gathered, proposed as one batch where this node leads, forwarded where
 * another does, held for a moment where nobody does. Thread: the node thread. */
#ifndef RK_NODE_REQUEST_WRITES_H
#define RK_NODE_REQUEST_WRITES_H

#include "node/propose/proposals.h"
#include "node/request/forward.h"
#include "node/request/large.h"

enum {
    WRITES_GATHER_MS = 2,
    WRITES_GATHER_BEHIND = 9, /* entries under way, at least: a few clients never wait */
};

struct node_writes {
    struct client_list waiting; /* for a leader or for the next step */
    struct large_writes large;  /* the same, and for their turn */
    struct forwards forwards;   /* to another leader */
    struct proposals proposals; /* of this one */
    uint64_t gather_until_ms;   /* those that wait are proposed then at the latest; 0: at once */
};

/* `writes` is zeroed; for the others see large.h. */
void writes_open(struct node_writes *writes, const struct tail *tail, struct node_peers *peers);
void writes_close(struct node_writes *writes);

/* A client's write comes in: it waits until its give_up_ms, or is refused with RK_BUSY. */
void writes_take(struct node_writes *writes, const struct node_context *context,
                 struct client_request *request, struct node *node);
/* The same for one that is refused nothing: it has waited, or is a part of a restore. */
void writes_wait(struct node_writes *writes, struct client_request *request);

void writes_turn(struct node_writes *writes, const struct node_context *context, struct node *node);
/* More may be proposed at once. */
bool writes_are_due(const struct node_writes *writes, const struct node_context *context,
                    struct node *node);
uint64_t writes_deadline_ms(const struct node_writes *writes, const struct node *node);
bool writes_are_idle(const struct node_writes *writes);
/* What is left is answered with the truth: unknown, or, where it never was appended, not done. */
void writes_stop(struct node_writes *writes, const struct node_context *context, struct node *node);

/* Answers it with RK_BEHIND and node_feature_reason(). */
void node_refuse_behind(struct node *node, struct client_request *request);

#endif
