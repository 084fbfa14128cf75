/* registrations.h -- connects the store of a named proxy to its file, and to the writes of its clients.
 *
 * Thread: the main one. */
#ifndef RK_CLI_PROXY_REGISTRATIONS_H
#define RK_CLI_PROXY_REGISTRATIONS_H

#include "cli/proxy/proxy.h"

/* Loads the store from beside `members_file`, which may be NULL. */
void proxy_registrations_init(struct proxy *proxy, const char *members_file);
void proxy_registrations_done(struct proxy *proxy);
/* Begins to write the file if the store has changed. */
void proxy_registrations_save(struct proxy *proxy);

/* Call before a client's write is sent. It may add the maintenance of a lost instance to the request. */
void proxy_registrations_prepare(struct proxy *proxy, struct proxy_request *request);
/* Learns from a client's finished write. Returns whether the response should wait for proxy->saver. */
bool proxy_registrations_record(struct proxy *proxy, const struct proxy_request *request,
                                struct http_response *response);

/* Whether `address` is an IP address that this machine has, its host name, or localhost. */
bool proxy_has_address(const char *address);

#endif
