/* peers.c -- the node's own peers, and what is under way to them. */
#include "node/peer/peers.h"

#include "base/clock.h"
#include "node/internal.h"

struct peer *node_peer(struct node *node, raft_node_id id)
{
    return contacts_find(&node->peers, id);
}

struct outgoing *node_outgoing_new(struct node *node, enum outgoing_type type, raft_node_id peer)
{
    return outgoing_new(&node->peers.outgoings, type, peer);
}

void node_outgoing_free(struct node *node, struct outgoing *outgoing)
{
    outgoing_free(&node->peers.outgoings, outgoing);
}

void node_peers_close(struct node *node)
{
    while (node->peers.outgoings != NULL) {
        node_outgoing_free(node, node->peers.outgoings);
    }
}

enum rk_status node_post(struct node *node, enum link_class class, const char *path,
                         struct rk_buf *body, uint32_t timeout_ms, struct outgoing *outgoing)
{
    const struct peer *peer = node_peer(node, outgoing->peer);

    if (peer == NULL) {
        rk_buf_done(body);
        return RK_INVALID;
    }
    return link_post(node->sockets.link, class, peer->address, path, body, timeout_ms,
                     (uint64_t)(uintptr_t)outgoing);
}

void node_link_result(void *context, const struct link_result *result)
{
    struct node *node = context;
    struct outgoing *outgoing = (struct outgoing *)(uintptr_t)result->cookie;

    node->context.now_ms = rk_monotonic_ms();
    node->is_turn_due = true;
    switch (outgoing->type) {
    case OUTGOING_MESSAGE:
        node_message_result(node, outgoing, result);
        break;
    case OUTGOING_IDENTITY:
        node_identity_result(node, outgoing, result);
        break;
    case OUTGOING_READ_INDEX:
        reads_answered(&node->reads, &outgoing->items, result, node);
        break;
    case OUTGOING_ADMIN:
        admin_waiting_answered(&node->members.waiting, &outgoing->items, result, node);
        break;
    case OUTGOING_FORWARD:
        forwards_answered(&node->writes.forwards, outgoing, result, node);
        break;
    case OUTGOING_SNAPSHOT:
        sending_answered(&node->context, outgoing, result, node);
        break;
    }
    node_outgoing_free(node, outgoing);
}
