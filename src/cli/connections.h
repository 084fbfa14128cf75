/* connections.h -- the connections and TLS sessions that the requests of one process share.
 *
 * Neither a kept connection nor a resumed session verifies the node's certificate again, so the cache is emptied
 * when the credentials change, and after at most an hour.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_CONNECTIONS_H
#define RK_CLI_CONNECTIONS_H

#include <curl/curl.h>
#include <stdbool.h>

/* Lets a request resume a session and, if it `is_repeatable`, use a kept connection. libcurl silently sends a
 * request again when a kept connection breaks. */
void connections_attach(CURL *easy, bool is_repeatable);
/* Records the connection for connections_disconnect(). Call it after every request, before curl_multi_remove_handle(). */
void connections_record(CURL *easy);
/* Ends the last request's connection, so that a load balancer can choose another node. Keeps the sessions. */
void connections_disconnect(void);
/* Discards all connections and sessions. Running requests are not affected. */
void connections_clear(void);
/* The same in a forked process. It touches no socket, because those belong to the parent. */
void connections_abandon(void);

/* Makes a new connection of the request fail once the node's kernel has acknowledged nothing for 8 s, as after a firewall
 * has lost its state. A node that is only slow still acknowledges. */
void connections_watch(CURL *easy);

#endif
