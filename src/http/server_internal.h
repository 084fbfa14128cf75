/* server_internal.h -- an HTTP server's own state, for server.c and those it is split into. */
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
    struct http_reaper reaper;
    struct http_hangups hangups;
    struct http_exchange_pool exchanges;
    struct http_answer_pool answers;
    uint64_t now_ms;
    uint64_t hold_due_ms; /* when to look at those that are held; UINT64_MAX: there are none */
    struct http_connection *starting; /* the list of connections with is_starting */
    bool is_draining;
    struct http_server_counts counts;
    struct http_handshakes handshakes;
};

void http_server_run_shards(struct http_server *server); /* and then on_run_end */
/* Queues the response of an ANSWERED exchange; libmicrohttpd may end the exchange at once. Only for the access
 * handler, which returns the result. */
enum MHD_Result http_server_send(struct http_exchange *exchange);
void http_server_end_exchange(struct http_exchange *exchange);
void http_server_end_connection(struct http_connection *connection); /* without an exchange */

/* refusal.c: what a handler of libmicrohttpd's returns. */
enum MHD_Result http_refuse(struct http_exchange *exchange, uint32_t status, const char *text,
                            bool closes);
enum MHD_Result http_refuse_size(struct http_exchange *exchange, bool closes);
/* In place of an answer, which is dropped, whose head has no room beside that of its request. */
struct http_answer *http_refuse_answer(struct http_exchange *exchange, struct http_answer *answer);
/* In mid-upload libmicrohttpd takes no answer, and beside too long a head it has no room for one. What
 * is said then is written by hand: nothing else is under way on this socket, and it is closed right
 * after. */
enum MHD_Result http_cut_off(struct http_exchange *exchange, uint32_t status, const char *text);
enum MHD_Result http_cut_off_size(struct http_exchange *exchange);
/* Writes a response that libmicrohttpd accepted and then could not send, as far as the socket takes it. This
 * happens when pipelined requests fill the memory that the library needs for the response head. */
void http_send_directly(struct http_exchange *exchange);
/* The connection closes before libmicrohttpd has shown the head to anybody: its memory was full of it,
 * and it has not said so. */
void http_refuse_unread_head(struct http_exchange *exchange);
/* Its request has not come in time: says so, if it has begun, and leaves the peer a moment to hear it.
 * False: there is nothing to say (any more). */
bool http_refuse_late(struct http_connection *connection);

/* linger.c: libmicrohttpd is done with a connection whose peer may still send. */
/* False: nothing more would come, and the connection may end. True: it lives on, without `mhd`, on a
 * descriptor of its own. */
bool http_linger_begin(struct http_connection *connection);
void http_linger_go_on(struct http_connection *connection); /* there is something to read */
void http_linger_end(struct http_connection *connection);
void http_linger_end_all(struct http_server *server); /* once libmicrohttpd has none any more */

/* greeting.c: a new connection that may begin with a PROXY header or with TLS.
 * Having no `mhd`, it is ended like one that lingers. */
void http_greeting_begin(struct http_server *server, int socket);
void http_greeting_go_on(struct http_connection *connection); /* more has come */
/* Returns the connection that was added to a daemon with this socket, or NULL. The library may report a
 * connection while it is being added or during its next run. */
struct http_connection *http_greeting_take_starting(struct http_server *server, int socket);
/* Frees the connections that the library has not reported; it closes their sockets. Call it after a run, and
 * before the shards are freed. */
void http_greeting_drop_starting(struct http_server *server);

/* admission.c */
/* Once its peer is known. False: it is to be closed without an answer. */
bool http_admit_connection(struct http_connection *connection);
/* 0, or the status with which the request is refused; *ret_text is then static. */
uint32_t http_admit_head(struct http_exchange *exchange, bool has_body, const char **ret_text);
bool http_admit_request(const struct http_exchange *exchange); /* false: over its client's rate */

/* suspend.c */
/* Completes what was handed in, up to a bound; returns how many. */
uint32_t http_suspend_complete_some(struct http_server *server);
void http_suspend_hear_hangups(struct http_server *server);
/* libmicrohttpd asks about a held exchange: suspends it if it has taken long. */
void http_suspend_look_at_held(struct http_exchange *exchange);
/* The connection of a held exchange ends: it stays until its completion has come. */
void http_suspend_orphan(struct http_exchange *exchange);
/* Around a run of the shards. */
void http_suspend_wake_overdue(struct http_server *server);
void http_suspend_next_due(struct http_server *server);

#endif
