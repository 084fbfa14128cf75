/* server_internal.h -- state and functions shared by the files of the HTTP server. */
#ifndef RK_HTTP_SERVER_INTERNAL_H
#define RK_HTTP_SERVER_INTERNAL_H

#include <microhttpd.h>

#include "base/assert.h"
#include "base/queue.h"
#include "http/answer_pool.h"
#include "http/exchange.h"
#include "http/hangups.h"
#include "http/reaper.h"
#include "http/secure.h"
#include "http/server.h"
#include "http/shards.h"

struct http_server {
    struct http_server_options options;
    struct http_shards *shards;
    struct rk_queue *completions;
    TAILQ_HEAD(, http_shard) backlog; /* the shards whose backlog is not empty */
    uint32_t other_responses_count;   /* responses without a long wait since the last slice */
    struct http_reaper reaper;
    struct http_hangups hangups;
    struct http_exchange_pool exchanges;
    struct http_account account;
    size_t denied_bodies_size;
    TAILQ_HEAD(, http_connection) pending; /* oldest first; see sharing.h */
    TAILQ_HEAD(, http_connection) admitted;
    uint32_t pending_count;
    bool is_crowded; /* so many connections are open that a client might be refused */
    struct http_answer_pool answers;
    uint64_t now_ms;
    uint64_t hold_due_ms; /* next check of held exchanges; UINT64_MAX if there are none */
    struct http_connection *starting; /* the list of connections with is_starting */
    bool has_added;                   /* see http_server_is_quiet() */
    bool is_draining;
    bool is_closed;
    struct http_server_counts counts;
    struct http_handshakes handshakes;
};

enum http_method http_method_of(const char *name);
void http_server_run_shards(struct http_server *server); /* then calls on_run_end */
/* Queues the response of an ANSWERED exchange; libmicrohttpd may end the exchange at once. Only for the access
 * handler, which returns the result. */
enum MHD_Result http_server_send(struct http_exchange *exchange);
void http_server_end_exchange(struct http_exchange *exchange);
void http_server_end_connection(struct http_connection *connection); /* it must have no exchange */

/* body.c, for a body without a sink. The first two return false if the budget has no room. */
bool http_body_begin(struct http_exchange *exchange);
/* body.received must already include `size`. */
bool http_body_append(struct http_exchange *exchange, const char *data, size_t size);
/* For every request: sets request.body, or returns false if the body is too large. */
bool http_body_finish(struct http_exchange *exchange);
void http_body_end(struct http_exchange *exchange); /* returns the whole charge */

/* refusal.c. A libmicrohttpd handler must return the MHD_Result of these functions. */
enum MHD_Result http_refuse(struct http_exchange *exchange, uint32_t status, const char *text,
                            bool closes);
enum MHD_Result http_refuse_size(struct http_exchange *exchange, bool closes);
/* Drops a response whose head does not fit in the connection's memory, and returns an error response. */
struct http_answer *http_refuse_answer(struct http_exchange *exchange, struct http_answer *answer);
/* Writes an error directly to the socket, because libmicrohttpd cannot respond during an upload or after
 * an oversized head. This is safe since nothing else is being sent and the socket is then closed. */
enum MHD_Result http_cut_off(struct http_exchange *exchange, uint32_t status, const char *text);
enum MHD_Result http_cut_off_size(struct http_exchange *exchange);
/* Writes a response that libmicrohttpd will not send, as far as the socket takes it. This happens when pipelined requests
 * fill the memory that the library needs for the response head, and when it resumes a half-closed connection. */
void http_send_directly(struct http_exchange *exchange);
/* Sends an error when libmicrohttpd silently closes a connection whose request head filled its memory. */
void http_refuse_unread_head(struct http_exchange *exchange);
/* Sends a timeout error for a partly received request, and gives the client a moment to read it. Returns
 * false if there is no error left to send. */
bool http_refuse_late(struct http_connection *connection);

/* linger.c: libmicrohttpd is done with a connection whose peer may still send. */
/* Keeps the connection open on a duplicate descriptor, without `mhd`. Returns false if it does not linger,
 * and the caller may end it. */
bool http_linger_begin(struct http_connection *connection);
void http_linger_go_on(struct http_connection *connection); /* call when it is readable */
void http_linger_end(struct http_connection *connection);
void http_linger_end_all(struct http_server *server); /* after libmicrohttpd closed all its own */

/* greeting.c: a new connection that may begin with a PROXY header or with TLS.
 * Having no `mhd`, it is ended like one that lingers. */
void http_greeting_begin(struct http_server *server, int socket);
void http_greeting_go_on(struct http_connection *connection); /* call when more data arrives */
/* Adds a connection whose ClientHello has arrived to a TLS daemon, or ends it if it cannot be served. */
void http_greeting_start_handshake(struct http_connection *connection);
/* Returns the connection that was added to a daemon with this socket, or NULL. The library may report a
 * connection while it is being added or during its next run. */
struct http_connection *http_greeting_take_starting(struct http_server *server, int socket);
/* Frees the connections that the library has not reported; it closes their sockets. Call it after a run, and
 * before the shards are freed. */
void http_greeting_drop_starting(struct http_server *server);

/* admission.c */
/* Call once the client address is known. On false, close the connection without a response. */
bool http_admit_connection(struct http_connection *connection);
/* Returns 0 to accept the request, or an error status with a static message in *ret_text. */
uint32_t http_admit_head(struct http_exchange *exchange, bool has_body, const char **ret_text);
bool http_admit_request(const struct http_exchange *exchange); /* false if rate-limited */

/* sharing.c */
const struct http_sender *http_sharing_sender(struct http_exchange *exchange);
void http_sharing_enter(struct http_connection *connection);
void http_sharing_leave(struct http_connection *connection);
/* Returns false if the request must be refused. Requests on an admitted connection are examined only in a shortage. */
bool http_sharing_admit(struct http_exchange *exchange, bool has_body);
/* Charges the connection to this request's client, before a long wait. A proxy may have opened it for another. */
void http_sharing_reassign(struct http_exchange *exchange);
void http_sharing_make_room(struct http_server *server); /* call it after running the shards */

/* completions.c: processes a bounded number of queued completions, and returns how many. */
uint32_t http_completions_run(struct http_server *server);

/* suspend.c */
/* Returns true if a complete request should be handled in the library's next run instead of this one. */
bool http_suspend_defer(struct http_exchange *exchange);
/* Calls on_complete, and returns the size of the body that is to be sent as a result. */
size_t http_suspend_complete(struct http_server *server, const struct http_completion *one);
void http_suspend_unwatch(struct http_connection *connection); /* call when its socket closes */
bool http_suspend_hear_hangups(struct http_server *server);    /* true: more may be pending */
/* Called when libmicrohttpd polls a held exchange. Suspends it if it has been held too long. */
void http_suspend_look_at_held(struct http_exchange *exchange);
/* Detaches a held exchange from its closed socket. The exchange lives until it is completed. */
void http_suspend_orphan(struct http_exchange *exchange);
/* Call these before and after running the shards, respectively. */
void http_suspend_wake_overdue(struct http_server *server);
void http_suspend_next_due(struct http_server *server);

#endif
