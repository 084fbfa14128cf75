/* forward.h -- writes that reach a follower: sent to the leader in batches, answered one by one. A batch is
 * sent again only where it certainly never was appended (pitfalls 112, 113). Thread: the node thread. */
#ifndef RK_NODE_REQUEST_FORWARD_H
#define RK_NODE_REQUEST_FORWARD_H

#include "network/link.h"
#include "node/common/client_request.h"
#include "node/common/context.h"

struct node;
struct outgoing;

enum {
    FORWARDS_MAX = 8,            /* batches of small writes under way */
    FORWARDS_LARGE_MAX = 2,      /* of large ones */
    FORWARD_BYTES_MAX = 1 << 20, /* a batch goes past it by one write */
    FORWARD_ANSWER_MS = 5000,    /* it is answered within */
};

struct forward_line {
    struct client_list *waiting; /* borrowed: writes that wait for a leader */
    bool is_large;               /* the leader may let them wait for as long as this node would */
    uint32_t under_way;          /* batches */
    uint32_t under_way_max;
};

struct forwards {
    struct forward_line small;
    struct forward_line large;
};

void forwards_open(struct forwards *forwards, struct client_list *small, struct client_list *large);

/* Another node leads: it is sent what waits, as far as batches may be under way. */
void forwards_turn(struct forwards *forwards, const struct node_context *context,
                   struct node *node);
/* What came back for a batch: each of its writes is answered, or waits again in its old place. */
void forwards_answered(struct forwards *forwards, struct outgoing *outgoing,
                       const struct link_result *result, struct node *node);

bool forwards_are_idle(const struct forwards *forwards); /* nothing is under way */

#endif
