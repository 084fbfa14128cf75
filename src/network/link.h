/* link.h -- asynchronous HTTP requests to peers, built on libcurl's multi interface.
 *
 * Each request in flight has an easy handle, and connections are reused. Classes never share a connection,
 * so votes and heartbeats never wait behind entries, and neither waits behind a snapshot. If peer-tls is
 * send or require, the link uses mutual TLS and never falls back to plain HTTP. It uses no proxy, follows
 * no redirects, and never sends a request twice. Responses are limited in size. One without Content-Length
 * is treated as truncated, because truncation could not be detected.
 *
 * Host names are resolved in the background, and requests use the last known addresses. A request waits
 * only for a name's first lookup, and for no longer than it would wait for a connection.
 *
 * A request's timeout starts when the request has a connection. Connecting takes up to three round trips
 * and has its own timeout, so a timeout that suits an open connection also suits a new one.
 *
 * Except in LINK_CONTROL, the timeout restarts whenever the request makes progress, which means that
 * its TCP connection has delivered another LINK_PROGRESS_BYTES. That also restarts the timeouts of the
 * later requests of its class to that peer, because their responses may depend on it.
 *
 * Event loop: the owner calls link_run() when the epoll descriptor link_fd() is readable or
 * link_deadline_ms() has passed. Results are delivered from inside link_run().
 *
 * Thread: the node thread. Memory: the link owns request bodies; response bodies are valid during the
 * callback. */
#ifndef RK_NETWORK_LINK_H
#define RK_NETWORK_LINK_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/net/resolver.h"
#include "base/status.h"

enum {
    LINK_PROGRESS_MS = 100, /* the interval at which progress is measured */
    /* More than a packet, because the headers arrive even if a wrong MTU drops the rest. */
    LINK_PROGRESS_BYTES = 2048,
};

enum link_class {
    LINK_CONTROL,  /* votes, heartbeats, identity, read-index */
    LINK_BULK,     /* appends, forwarded writes, monitoring of the leader */
    LINK_SNAPSHOT, /* snapshot chunks */
    LINK_CLASSES,
};

enum link_lookup {
    LINK_LOOKUP_OK,      /* an IP address of the peer is known */
    LINK_LOOKUP_PENDING, /* the first lookup of its name has not finished */
    LINK_LOOKUP_FAILED,  /* its name has never resolved */
};

struct link_result {
    uint64_t cookie; /* as passed to link_post() */
    /* RK_OK: an HTTP response arrived, with any status code. RK_NOT_FOUND: no connection, so nothing was
     * sent. RK_UNKNOWN: sent, but without a complete response, so the peer may have processed the request. */
    enum rk_status status;
    uint32_t http_status; /* with RK_OK */
    struct rk_bytes body; /* with RK_OK; valid during the callback */
    uint64_t round_trip_us;
    enum link_lookup lookup; /* with RK_NOT_FOUND: whether the peer's name is the cause */
    bool is_refused;         /* with RK_NOT_FOUND: the connection was refused, not timed out */
    bool is_timed_out;       /* no connection (RK_NOT_FOUND) or no response (RK_UNKNOWN) in time */
};

struct link_options {
    void (*on_result)(void *context, const struct link_result *result); /* once per request */
    /* Optional. Reports that a request which is still being transmitted has made progress. */
    void (*on_progress)(void *context, uint64_t cookie);
    /* Optional. Lists the peers, ending with NULL. Their names are kept resolved even without requests:
     * an election must not wait for a lookup. */
    const char *(*peer_address)(void *context, uint32_t index);
    void *context;
    resolver_function resolve;   /* NULL: the system resolver */
    struct tls_state *tls;       /* borrowed; NULL disables TLS */
    uint32_t connect_timeout_ms; /* for each round trip of a new connection */
    uint32_t requests_max;       /* in flight, over all classes; more get RK_BUSY */
    uint32_t answer_size_max;
    uint32_t connections_max; /* at least 8, or 0 for no limit; excess requests wait */
};

struct link;

struct link *link_new(const struct link_options *options);
void link_free(struct link *link); /* pending requests get no result; NULL is allowed */

/* Starts a POST, or a GET if `body` is NULL. Takes ownership of the buffer's contents and leaves it empty,
 * even on error. Errors: RK_BUSY, RK_INVALID (malformed address). */
RK_MUST_USE enum rk_status link_post(struct link *link, enum link_class class, const char *address,
                                     const char *path, struct rk_buf *body, uint32_t timeout_ms,
                                     uint64_t cookie);

/* Makes the request with this cookie time out at `at_ms` at the latest. Its result comes from link_run(). */
void link_expire(struct link *link, uint64_t cookie, uint64_t at_ms);

int link_fd(const struct link *link);
uint64_t link_deadline_ms(const struct link *link); /* rk_monotonic_ms() time; UINT64_MAX: none */
void link_run(struct link *link, uint64_t now_ms);

#endif
