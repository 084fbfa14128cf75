/* fetch.h -- sends requests to members without blocking, over connections that it keeps.
 *
 * Thread: the main one. */
#ifndef RK_CLI_PROXY_FETCH_H
#define RK_CLI_PROXY_FETCH_H

#include "cli/nodes.h"
#include "cli/proxy/answer.h"
#include "cli/proxy/request.h"
#include "network/link_sockets.h"

enum { PROXY_SPARES_MAX = 64 };

struct proxy_fetcher {
    CURLM *multi;
    const struct credentials *credentials;
    /* Call proxy_fetcher_run() when sockets.epoll_fd is readable, and at the deadline. */
    struct link_sockets sockets;
    uint64_t deadline_ms;
    /* Handles of finished requests, with their options still set. */
    CURL *spares[PROXY_SPARES_MAX];
    uint32_t spares_count;
    uint64_t spares_until_ms;
};

/* One request to one member. Zero-initialize it, and set the first three fields. */
struct proxy_fetch {
    /* Called from proxy_fetcher_run(). It may end and start fetches. */
    void (*on_done)(void *context, CURLcode code);
    /* Optional. Called when the head or a part of the body has arrived, or has found no room. It must not end a fetch. */
    void (*on_progress)(void *context);
    void *context;
    bool uses_ca_directory; /* the system's, besides its bundle; slow */
    bool needs_new_connection;

    struct proxy_answer *answer;
    bool is_sent;     /* the member may have received the request */
    bool is_paused;   /* the answer is full, and waits for proxy_fetch_resume() */
    bool is_streamed; /* set by the owner, so that only one part of the body is held at a time */
    char error[CURL_ERROR_SIZE];

    uint32_t upload_ms; /* extra time for the request's body, which a load balancer may hold */

    bool is_write;
    uint16_t unclaimed_port; /* of the connection, until the first pause */
    struct link_sockets *sockets;
    curl_socket_t socket;
    uint64_t delivered_size;    /* at the last proxy_fetch_has_progressed() */
    CURL *easy;                 /* NULL unless it is running */
    uint64_t reusable_until_ms; /* of `easy` */
    struct curl_slist *headers;
    struct curl_slist *resolve;
};

void proxy_fetcher_init(struct proxy_fetcher *fetcher, const struct credentials *credentials);
void proxy_fetcher_done(struct proxy_fetcher *fetcher); /* no fetch may be running */
/* Without `reads_sockets`, it only starts requests and handles timeouts. */
void proxy_fetcher_run(struct proxy_fetcher *fetcher, bool reads_sockets);

/* Sends `request`, or a plain GET if that is NULL, to `target` at `node`. `position` is as in lookup.h. Returns false, with
 * fetch->error set, if the node's name has no known address. */
bool proxy_fetch_start(struct proxy_fetcher *fetcher, struct proxy_fetch *fetch, const char *node,
                       struct nodes_addresses *position, const char *target,
                       const struct proxy_request *request);
/* Returns whether the connection has carried any data, in either direction, since the last call. */
bool proxy_fetch_has_progressed(struct proxy_fetch *fetch);
void proxy_fetch_resume(struct proxy_fetch *fetch);
/* Moves a running request to a new fetch without callbacks, so that its connection stays open while `fetch` is used again.
 * The caller ends the new fetch, and frees it with rk_heap_free(). */
struct proxy_fetch *proxy_fetch_detach(struct proxy_fetch *fetch);
/* Cancels the fetch if it is running, and releases its answer. */
void proxy_fetch_end(struct proxy_fetcher *fetcher, struct proxy_fetch *fetch);

#endif
