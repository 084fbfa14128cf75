/* server.h -- an HTTP server that wraps libmicrohttpd and adds strict request validation.
 *
 * The library runs in external epoll mode (its own epoll thread stalls at 128 events), driven by the
 * caller's event loop. The client port has one server per HTTP thread, and the peer port has one on the
 * node loop. The caller accepts connections (listener.h) and passes them to http_server_add().
 *
 * Handlers see only complete, unambiguous requests: one Host, one length, an undecoded target and a body
 * within the limit. Other requests get a 4xx response, and their connection is closed. The default
 * timeouts (reaper.h) are 5 s for headers, 30 s and 1 KiB/s for a body, 30 s for a stalled response and 60
 * s for an idle connection.
 *
 * Thread: the event loop's. Only http_server_complete*() may be called from any thread. */
#ifndef RK_HTTP_SERVER_H
#define RK_HTTP_SERVER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/net/http.h"
#include "base/net/ledger.h"
#include "base/net/network.h"
#include "base/status.h"
#include "tls/state.h"

enum { HTTP_SMALL_BODY_SIZE = 8192, HTTP_DENIED_BODIES_SIZE = 1 << 20 };

/* The text of the 429 for a request that does not fit in the budget. */
#define HTTP_OVER_BUDGET_TEXT                                                 \
    "Other request bodies are using this node's memory; retry with backoff. " \
    "The client that holds the most is refused first"

struct http_budget; /* budget.h */
struct http_server;
struct http_exchange; /* a request and its response */

struct http_sender {
    struct ledger_client client;
    /* The handler will probably reject the request whatever its body is. A server buffers at most HTTP_DENIED_BODIES_SIZE
     * for all such bodies that are not small, and discards the others. */
    bool is_denied;
};

struct http_server_options {
    /* Called with a complete request. It must either respond or suspend the exchange (asserted). */
    void (*on_request)(void *context, struct http_exchange *exchange,
                       const struct http_request *request);
    /* Optional. Called after the headers of a request with a body. Returns a sink for the body, which the
     * exchange then owns, or NULL to buffer the body. */
    struct http_sink *(*on_head)(void *context, const struct http_request *request);
    /* Optional. Called for a body without a sink that is chunked or larger than HTTP_SMALL_BODY_SIZE. Returns a limit
     * that applies besides body_size_max, or 0 if the handler does not use the body. Unless it is small, such a body is
     * discarded as it arrives, and the handler sees a short placeholder that is not JSON. */
    size_t (*body_limit)(void *context, const struct http_request *request);
    /* Optional. Refines *sender, which has the connection's address, from the head of a request. Called at most once for a
     * request, and only if needed, which may be in http_exchange_charge_copies() or http_exchange_watch_hangup(). */
    void (*identify)(void *context, const struct http_request *request, struct http_sender *sender);
    /* Replaces on_request if the body was discarded because of is_denied. */
    void (*on_discarded)(void *context, struct http_exchange *exchange,
                         const struct http_request *request);
    /* Called after http_server_complete(). It must respond, or suspend the exchange again, which requires
     * another http_server_complete(). */
    void (*on_complete)(void *context, struct http_exchange *exchange, void *completion);
    /* Called when the client disconnects after http_exchange_watch_hangup(). The exchange stays suspended
     * and still needs http_server_complete(). May be NULL if hangups are never watched. */
    void (*on_hangup)(void *context, struct http_exchange *exchange);
    /* Called when an exchange that reached on_request ends, with or without a response, to free its user
     * data. Never called while the exchange is suspended. */
    void (*on_end)(void *context, struct http_exchange *exchange);
    /* Optional. Called after all pending input is handled, to flush work that on_request has batched. */
    void (*on_run_end)(void *context);
    /* Optional. May add headers to an error response that the server generates itself. */
    void (*on_refusal)(enum http_method method, struct http_response *response);
    /* Optional. May add headers to every response, whether it is the handler's or the server's. */
    void (*on_response)(void *context, const struct http_request *request,
                        struct http_response *response);
    void *context;
    uint32_t connections_max;
    size_t body_size_max;       /* a larger body gets 413, and the connection is closed */
    size_t body_size_swallowed; /* an oversized body up to this size is read before the 413 */
    bool origin_form_only;      /* reject absolute-form targets, as the peer port does */
    uint32_t header_timeout_ms; /* 0 selects 5000 */
    uint32_t body_timeout_ms;   /* 0 selects 30000 */
    uint32_t idle_timeout_ms;   /* 0 selects 60000 */
    uint32_t write_timeout_ms;  /* for a stalled response; 0 selects 30000 */
    /* Connections from these networks may start with a PROXY header, whose source becomes the client
     * address. The PROXY header has its own header_timeout_ms, before that of the first request. */
    struct rk_networks trusted_proxies;
    /* Borrowed; NULL for plaintext only. While TLS is enabled on this port, a connection has
     * header_timeout_ms for its first record, and again for the remaining handshake and first headers. */
    struct tls_state *tls;
    enum tls_port tls_port;
    struct http_quotas *quotas;         /* per-client limits; borrowed, may be NULL */
    struct http_budget *budget;         /* for buffered bodies; borrowed, may be NULL */
    const struct http_sharing *sharing; /* of connections; borrowed, may be NULL */
};

/* The options are copied. NULL: the process has no descriptors left. */
struct http_server *http_server_new(const struct http_server_options *options);
void http_server_free(struct http_server *server); /* no exchange may be suspended; NULL allowed */

/* Starts a graceful shutdown: every later response closes its connection. */
void http_server_drain(struct http_server *server);

/* Closes idle connections. Those that have not yet sent a request are probably about to, so they are
 * closed only if `new_ones_too` is set. */
void http_server_close_idle(struct http_server *server, bool new_ones_too);

/* Once the port refuses connections, requests must stop waiting for changes. Earlier, their clients would come straight back. */
void http_server_set_closed(struct http_server *server);
bool http_server_is_closed(const struct http_server *server);

/* Closes the connections of all suspended exchanges (on_end runs). Call it at shutdown, when no thread can
 * complete them any more. */
void http_server_abandon(struct http_server *server);

/* Takes ownership of an accepted socket. Errors: RK_BUSY (connections_max), which closes the socket. */
RK_MUST_USE enum rk_status http_server_add(struct http_server *server, int socket);

/* The owner's loop watches this for reading, and calls http_server_run() when it is readable, at
 * the deadline, and after every batch of completions. now_ms is rk_monotonic_ms(). */
int http_server_fd(const struct http_server *server);
uint64_t http_server_deadline_ms(struct http_server *server, uint64_t now_ms);
void http_server_run(struct http_server *server, uint64_t now_ms);
/* Whether all input has been read, and no connection was added since the last call. */
bool http_server_is_quiet(struct http_server *server);
/* Returns since when a handshake or a response has been queued for a later run, or UINT64_MAX if none is. */
uint64_t http_server_queued_since_ms(const struct http_server *server);

/* Returns the slot for the handler's user data, which is initially NULL. */
void **http_exchange_user(struct http_exchange *exchange);
const struct http_request *http_exchange_request(const struct http_exchange *exchange);
struct http_server *http_exchange_server(const struct http_exchange *exchange);
int http_exchange_socket(const struct http_exchange *exchange); /* only for caller.h */

/* Frees the request body, which is empty from then on. The charge for its copies remains. */
void http_exchange_drop_body(struct http_exchange *exchange);
/* Charges the budget for `size` bytes that the handler keeps for this request, in place of any earlier amount, until the
 * exchange ends. Returns false if they do not fit; the handler must then reject the request. */
RK_MUST_USE bool http_exchange_charge_copies(struct http_exchange *exchange, size_t size);

/* Sends *response and takes ownership of it. Its body or stream is freed after sending; a borrowed body is
 * copied immediately. A header with a line break in its value is omitted. */
void http_exchange_respond(struct http_exchange *exchange, struct http_response *response);

/* Defers the response. Exactly one http_server_complete() must follow. Call this before passing the
 * request to another thread. */
void http_exchange_suspend(struct http_exchange *exchange);

/* Like http_exchange_suspend(), but without system calls, for a response expected within milliseconds. If
 * it takes longer, the exchange is suspended. If the client disconnects, the request headers become
 * invalid, but the target and body remain. Hangups cannot be watched. */
void http_exchange_hold(struct http_exchange *exchange);
/* Whether the peer went away while the exchange was held. */
bool http_exchange_is_orphan(const struct http_exchange *exchange);
/* Returns how long the client has not accepted any data of the response that is being sent. */
uint32_t http_exchange_stalled_ms(const struct http_exchange *exchange);

/* Pauses a stream until http_server_complete(). Call it from the stream's read() before returning
 * HTTP_STREAM_WAIT. on_complete must then not respond: it either returns, which resumes the stream, or
 * pauses again. */
void http_exchange_pause(struct http_exchange *exchange);

/* Calls on_hangup once if the client disconnects before this suspended or paused exchange is completed.
 * This marks the wait as long: from now on, other completions may overtake those of this exchange. */
void http_exchange_watch_hangup(struct http_exchange *exchange);
/* Calls on_hangup for all hangups up to now. http_server_run() can deliver a request before an earlier hangup. */
void http_server_report_hangups(struct http_server *server);

/* Returns a static reason if the current TLS settings would reject the request, or NULL. */
const char *http_exchange_refusal(struct http_exchange *exchange);

/* From any thread: on_complete(exchange, completion) will run on the server's loop. */
void http_server_complete(struct http_server *server, struct http_exchange *exchange,
                          void *completion);

/* For completing several exchanges with one wake-up. */
struct http_completion {
    struct http_exchange *exchange;
    void *completion;
    bool is_urgent; /* other requests depend on it, so it is not delayed even after a long wait */
};
void http_server_complete_many(struct http_server *server,
                               const struct http_completion *completions, uint32_t count);

struct http_server_counts {
    uint32_t connections;
    uint32_t suspended;
    uint64_t requests;
    uint64_t refused;         /* rejected by validation or by a limit */
    uint64_t body_bytes;      /* charged to the budget */
    uint64_t body_bytes_max;  /* its size; set only by http_loops_counts() */
    uint32_t connections_max; /* the limit in force; likewise */
    uint64_t reaped;          /* connections closed as slow or idle */
};
struct http_server_counts http_server_counts(const struct http_server *server);

#endif
