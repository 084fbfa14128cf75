/* link_tls.h -- mutual TLS on one easy handle of the link. Thread: the link's.
 *
 * The URL names the role and the connection goes to the peer's address, so that libcurl checks the role as
 * it would a host name. It reuses a connection only under the same certificate and CAs.
 */
#ifndef RK_NETWORK_LINK_TLS_H
#define RK_NETWORK_LINK_TLS_H

#include <curl/curl.h>

#include "base/bytes.h"
#include "tls/state.h"

/* Zero at first. The handle points into it. */
struct link_tls {
    struct tls_credentials *credentials; /* held for link_tls_widen_trust() */
    uint32_t generation;                 /* of those */
    bool is_on;
    bool has_all_cas; /* false: only own_ca of the credentials */
    char error[CURL_ERROR_SIZE];
};

/* Before each request: gives the handle what is in force, and `url`, which is "http://HOST:PORT/PATH". */
void link_tls_aim(struct link_tls *tls, struct tls_state *state, CURL *easy, const char *url,
                  uint32_t connect_timeout_ms);
/* The time allowed for a new connection, including its TLS handshake. Call link_tls_aim() first. */
long link_tls_connect_ms(const struct link_tls *tls, uint32_t connect_timeout_ms);

void link_tls_done(struct link_tls *tls); /* after the handle's last transfer */

/* After a request has ended with `code`. True: nothing was sent because the peer's CA was not among those that
 * the handle had. It now has all, and the request is to be started again. */
bool link_tls_widen_trust(struct link_tls *tls, CURL *easy, CURLcode code);

/* Logs why a request failed, if TLS is why. */
void link_tls_report(const struct link_tls *tls, const char *address, CURLcode code);
/* The peer has answered with TLS_PEER_REFUSED_STATUS and `text`. */
void link_tls_report_refusal(CURL *easy, struct rk_bytes text);

/* Bytes on an idle connection are the peer's close_notify. libcurl 7.88 takes them for a sign of life, and
 * would lose the next request there; after this it sees the end. Does nothing with libcurl 8.14 or
 * later, which discards such a connection itself. */
void link_tls_end_idle(int socket);

#endif
