/* open.c -- a node made of what its log says, and taken apart again; no turn runs here. */
#include "base/assert.h"
#include "base/clock.h"
#include "base/heap.h"
#include "http/listener.h"
#include "node/internal.h"

enum rk_status node_open(const struct node_start_options *start, struct node **ret, char *message,
                         size_t message_size)
{
    struct node *node = node_new(start);
    enum rk_status status = node_startup(node, start, message, message_size);

    if (status == RK_OK) {
        RK_ASSERT(message_size >= HTTP_LISTENER_ERROR_SIZE);
        status = http_listener_open(start->options->peer_listen, &node->sockets.listener, message);
    }
    if (status != RK_OK) {
        snap_store_close(start->snaps);
        high_water_close(start->water);
        log_store_close(start->store);
        node_free(node);
        return status;
    }
    node_sockets_open(node, start->peer_connections_max);
    node->log.disk = disk_thread_start(start->store, start->water, start->dir,
                                       rk_meter_of(node->status.meters, RK_METER_DISK, 0));
    node->snaps.env.thread = snap_thread_start(start->snaps);
    node->context.is_status_stale = true;
    status_turn(&node->status);
    *ret = node;
    return RK_OK;
}

void node_free(struct node *node)
{
    if (node == NULL) {
        return;
    }
    node_sockets_close(node);
    disk_thread_stop(node->log.disk); /* not before: until now others could ask after its health */
    snap_thread_stop(node->snaps.env.thread);
    link_free(node->transport.link);
    node_delete(node);
}
