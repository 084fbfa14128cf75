/* probe_transfer.h -- the libcurl handle for one connection of a probe to a validated address.
 *
 * libcurl's name resolution, redirects, proxies and connection reuse are all disabled. A TCP check without TLS has
 * only a socket, because a handle would cost several times as much as the connection, and every host has such a check.
 * Thread: the prober's. */
#ifndef RK_CHECKS_PROBE_TRANSFER_H
#define RK_CHECKS_PROBE_TRANSFER_H

#include "checks/probe.h"
#include "checks/probe_answer.h"

struct probe_transfer {
    CURL *easy; /* NULL for a plain connection */
    CURLU *url;
    struct curl_slist *route;
    struct curl_slist *headers; /* replaces those of the plan, unless NULL */
    struct target_address address;
    uint16_t port;
    int socket; /* owned by `easy`, if any; -1 if none was opened */
    int open_errno; /* why the socket could not be opened; for a plain connection, see connector_progress() */
    CURLcode refusal; /* if not CURLE_OK, libcurl lacks a feature: do not start */
    char error[CURL_ERROR_SIZE];
    struct probe_answer answer;
};

/* `plan` is borrowed; `owner` becomes the handle's CURLINFO_PRIVATE. */
struct probe_transfer *probe_transfer_new(const struct probe_plan *plan,
                                          const struct target_address *address,
                                          struct tls_state *tls, void *owner);
/* Begins a plain connection. */
struct probe_transfer *probe_transfer_connect(const struct target_address *address, uint16_t port);
void probe_transfer_free(struct probe_transfer *transfer); /* detach from CURLM first */

/* These describe a transfer that ended with `code`. Strings are valid until the transfer is freed. */
enum probe_connection probe_transfer_connection(const struct probe_transfer *transfer,
                                                CURLcode code);
const char *probe_transfer_fault(struct probe_transfer *transfer, CURLcode code);
const char *probe_transfer_location(const struct probe_transfer *transfer); /* NULL: no redirect */

#endif
