/* link_tls.h -- configures mutual TLS on one easy handle of the link. Thread: the link's.
 *
 * The URL's host is the peer role (TLS_PEER_ROLE), while the connection goes to the peer's address.
 * libcurl thus verifies the role like a host name. It reuses a connection only with the same certificate
 * and CAs. */
#ifndef RK_NETWORK_LINK_TLS_H
#define RK_NETWORK_LINK_TLS_H

#include <curl/curl.h>

#include "base/bytes.h"
#include "tls/state.h"

/* Initialize with zeros. The easy handle keeps pointers into this struct. */
struct link_tls {
    struct tls_credentials *credentials; /* held for link_tls_widen_trust() */
    uint32_t generation;                 /* generation of `credentials` */
    bool is_on;
    bool has_all_cas; /* false: only own_ca of the credentials */
    char error[CURL_ERROR_SIZE];
};

/* Call before each request. Applies the current TLS settings and `url`, given as "http://HOST:PORT/PATH". */
void link_tls_aim(struct link_tls *tls, struct tls_state *state, CURL *easy, const char *url,
                  uint32_t connect_timeout_ms);
/* The time allowed for a new connection, including its TLS handshake. Call link_tls_aim() first. */
long link_tls_connect_ms(const struct link_tls *tls, uint32_t connect_timeout_ms);

void link_tls_done(struct link_tls *tls); /* after the handle's last transfer */

/* Call this when a request has ended with `code`. If the peer's certificate was rejected while `easy` trusted only some
 * of the configured CAs, makes it trust all of them and returns true. Nothing was sent, so the caller retries. */
bool link_tls_widen_trust(struct link_tls *tls, CURL *easy, CURLcode code);

/* Logs a failed request if TLS was the cause. */
void link_tls_report(const struct link_tls *tls, const char *address, CURLcode code);
/* Logs that the peer responded with TLS_PEER_REFUSED_STATUS and `text`. */
void link_tls_report_refusal(CURL *easy, struct rk_bytes text);

/* Makes libcurl see EOF on an idle connection that has received the peer's close_notify. libcurl 7.88
 * would otherwise consider the connection alive and lose the next request on it. Does nothing with libcurl
 * 8.14 or later, which discards such a connection itself. */
void link_tls_end_idle(int socket);

#endif
