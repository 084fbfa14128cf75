/* exchange.h -- connections and exchanges (a request and its response). Private to the HTTP server.
 *
 * Exchanges are pooled with their small buffers to save allocations. An idle connection has no exchange.
 * Thread: the server's event loop. */
#ifndef RK_HTTP_EXCHANGE_H
#define RK_HTTP_EXCHANGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "base/buf.h"
#include "base/limits.h"
#include "base/net/http.h"
#include "http/budget.h"
#include "http/compat.h"
#include "http/quotas.h"
#include "http/reaper.h"
#include "http/server.h"

struct http_server;
struct http_shard;
struct MHD_Connection;
struct http_answer;

enum http_exchange_state {
    EXCHANGE_HEAD,      /* the request line is known */
    EXCHANGE_BODY,      /* the head is valid; receiving the body */
    EXCHANGE_CUT_OFF,   /* will be closed without sending anything more */
    EXCHANGE_HANDED,    /* in a handler */
    EXCHANGE_SUSPENDED, /* waiting for http_server_complete() */
    EXCHANGE_ANSWERED,  /* `answer` waits for libmicrohttpd to ask for it */
    EXCHANGE_SENDING,
    EXCHANGE_PAUSED, /* stream waiting for http_server_complete() */
};

/* An accepted connection. If it closes while its request is held, this struct lives until the request is
 * completed, with `mhd` NULL and watch.socket -1. */
struct http_connection {
    struct http_watch watch; /* must be first: it is cast to the connection */
    struct http_server *server;
    struct http_shard *shard;
    struct http_exchange *exchange; /* NULL between requests */
    struct MHD_Connection *mhd;
    uint8_t peer[HTTP_PEER_SIZE]; /* see http_request */
    struct http_secure *secure;   /* TLS state; NULL if plaintext or closed */
    struct http_claim claim;
    struct ledger_hold hold; /* see sharing.h; empty after an eviction */
    TAILQ_ENTRY(http_connection) in_sharing;
    bool is_admitted;
    bool is_surplus;    /* it was not admitted, so its response closes it */
    bool skips_linger;  /* it is surplus, and no body can follow */
    uint64_t socket_id; /* see http_socket_id() */
    struct http_connection *next_starting;
    bool is_starting; /* added to a daemon, which has not reported it yet: it has no `mhd` */
    bool is_greeting; /* waiting for the first bytes; no `mhd` or `shard` yet */
    bool awaits_proxy_header;
    bool is_blocking; /* in a long wait, even if watching for a hangup failed */
    bool is_hangup_watched;
    bool is_cut_short; /* answered before its request was read to the end */
};

/* See body.c. */
struct http_body {
    struct rk_buf buf;
    uint64_t announced;        /* Content-Length; 0 if it is chunked */
    uint64_t received;         /* bytes, including discarded ones */
    size_t limit;              /* a larger body is discarded */
    bool is_ignored;           /* the handler gets the request even if the body was discarded */
    bool is_denied;            /* see http_sender */
    bool is_discarded;         /* for that reason */
    size_t denied_size;        /* its part of the server's denied_bodies_size */
    struct http_charge charge; /* for `buf` and the handler's copies */
};

struct http_exchange {
    struct http_connection *connection;
    struct http_exchange *next_spare;
    enum http_exchange_state state;
    enum error_code refusal_code; /* for the response of refusal.c; usually ERROR_NONE */
    bool was_handed;              /* on_request has run, so on_end must run too */
    bool is_resuming;             /* in on_complete; still suspended in libmicrohttpd */
    bool is_held;       /* SUSPENDED, but not in libmicrohttpd, which polls it on every run */
    bool is_stream;     /* SENDING a streamed response */
    bool is_chunked;    /* the request body uses chunked encoding */
    bool has_long_wait; /* it has paused or watched for a hangup; see completions.c */
    bool was_deferred;  /* see http_suspend_defer() */
    bool target_too_long;
    bool has_sender;
    struct http_sender sender; /* see http_sharing_sender() */
    struct http_compat_target target_position;
    size_t room; /* bytes of connection memory left for the response head */
    void *user;
    struct http_answer *answer; /* NULL, or to be queued, or being sent */
    struct rk_buf target;       /* NUL-terminated */
    struct http_body body;
    struct http_request request;
    struct http_field fields[RK_HEADERS_MAX];
};

/* Zero-initialize it. */
struct http_exchange_pool {
    struct http_exchange *spares;
    uint32_t spares_count;
};

void http_exchange_pool_done(struct http_exchange_pool *pool);

/* Attaches a fresh exchange to `connection`, which must not have one. */
struct http_exchange *http_exchange_take(struct http_exchange_pool *pool,
                                         struct http_connection *connection);
void http_exchange_put_back(struct http_exchange_pool *pool, struct http_exchange *exchange);

#endif
