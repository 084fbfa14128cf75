/* sockets.h -- the sockets for peer traffic: the listener, the HTTP server for requests from peers, and
 * the link for requests to them. Private to this folder. Thread: the node thread. */
#ifndef RK_NODE_SOCKETS_H
#define RK_NODE_SOCKETS_H

#include "http/server.h"
#include "network/link.h"

struct http_listener;
struct node;

struct node_sockets {
    struct http_listener *listener;
    bool is_listener_ready; /* epoll has reported the descriptor; likewise below */
    bool is_server_ready;
    bool is_link_ready;
};

/* Call it after opening the listener. `connections_max` applies to each direction; 0: the default. */
void node_sockets_open(struct node *node, uint32_t connections_max);
void node_sockets_close(struct node *node); /* leaves the link to node_free() */

void node_sockets_accept(struct node *node);
void node_sockets_run(struct node *node);
uint64_t node_sockets_deadline_ms(const struct node *node, uint64_t now_ms);

#endif
