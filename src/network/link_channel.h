/* link_channel.h -- the libcurl multi handle of one class of requests, with its timer. A multi handle
 * owns its connections, so the classes cannot share one. Thread: the link's. */
#ifndef RK_NETWORK_LINK_CHANNEL_H
#define RK_NETWORK_LINK_CHANNEL_H

#include "network/link.h"
#include "network/link_sockets.h"

struct link_channel {
    enum link_class class;
    struct link_sockets *sockets; /* borrowed; this channel's sockets are tagged with `class` */
    CURLM *multi;                 /* the owner calls curl_multi_cleanup() */
    uint64_t timer_at_ms;         /* UINT64_MAX: none; 0: at once */
    /* Set by the owner. Reports the socket that a transfer waits for. */
    void (*on_use)(CURL *easy, curl_socket_t socket);
};

/* `connections_max` is the limit for all classes together, or 0. The channel must not move. */
void link_channel_open(struct link_channel *channel, enum link_class class,
                       struct link_sockets *sockets, uint32_t connections_max);

/* Handles the CURL_CSELECT_ `events` of a socket. */
void link_channel_act(struct link_channel *channel, curl_socket_t socket, int events);

/* Call it when timer_at_ms has passed. */
void link_channel_run_timer(struct link_channel *channel);

#endif
