/* relay.h -- takes each client request to a member that can answer it, and the answer back.
 *
 * A response is held until it is complete, so that another member can take over if the first is lost. Only a stream, or a
 * response that is too large to hold, is passed on as it arrives.
 *
 * Thread: the main one. */
#ifndef RK_CLI_PROXY_RELAY_H
#define RK_CLI_PROXY_RELAY_H

#include "cli/proxy/proxy.h"
#include "http/server.h"

/* Returns the options of a server whose requests go to `proxy`. The caller adds the limits. */
struct http_server_options proxy_server_options(struct proxy *proxy);

/* Moves the requests whose members have failed, and answers those that cannot wait longer. */
void proxy_relays_tick(struct proxy *proxy, uint64_t now_ms);

#endif
