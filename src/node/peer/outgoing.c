/* outgoing.c -- see outgoing.h. */
#include "node/peer/outgoing.h"

#include "base/heap.h"
#include "node/requests.h"

struct outgoing *outgoing_new(struct outgoing **first, enum outgoing_type type, raft_node_id peer)
{
    struct outgoing *outgoing = rk_heap_zalloc(1, sizeof(*outgoing));

    outgoing->type = type;
    outgoing->peer = peer;
    outgoing->next = *first;
    if (outgoing->next != NULL) {
        outgoing->next->previous = outgoing;
    }
    *first = outgoing;
    return outgoing;
}

void outgoing_free(struct outgoing **first, struct outgoing *outgoing)
{
    if (outgoing->next != NULL) {
        outgoing->next->previous = outgoing->previous;
    }
    if (outgoing->previous != NULL) {
        outgoing->previous->next = outgoing->next;
    } else {
        *first = outgoing->next;
    }
    rk_heap_free(outgoing);
}

/* Whether a write that was sent is done nobody knows; a read has changed nothing. */
static enum rk_status status_at_stop(const struct outgoing *outgoing)
{
    return outgoing->type == OUTGOING_FORWARD || outgoing->type == OUTGOING_ADMIN ? RK_UNKNOWN
                                                                                  : RK_NO_LEADER;
}

void outgoing_stop(struct outgoing *first, struct node *node)
{
    for (struct outgoing *outgoing = first; outgoing != NULL; outgoing = outgoing->next) {
        struct client_request *request = client_list_pop(&outgoing->items);
        while (request != NULL) {
            node_complete(node, request, status_at_stop(outgoing));
            request = client_list_pop(&outgoing->items);
        }
    }
}
