/* client.h -- the CAs and the certificate of outgoing connections, in the form that libcurl takes.
 *
 * Thread: any.
 */
#ifndef RK_TLS_CLIENT_H
#define RK_TLS_CLIENT_H

#include <curl/curl.h>
#include <gnutls/gnutls.h>
#include <stdbool.h>

/* Canonical PEM (pem.h); empty: none. */
struct tls_identity {
    gnutls_datum_t cert;
    gnutls_datum_t key;
};

/* Trusted CAs. libcurl parses CAs from memory for every connection, but those from a file once for each multi
 * handle. The configured file may have changed since it was validated, so libcurl gets a copy in an anonymous
 * file. */
struct tls_bundle {
    gnutls_datum_t pem; /* canonical; empty: none */
    const char *path;   /* static; NULL: there is no file, and libcurl gets `pem` */
};

/* Sets bundle->path to an anonymous file with the content of bundle->pem. Returns NULL, or the cause of a
 * failure, after which the bundle is still usable. */
const char *tls_bundle_publish(struct tls_bundle *bundle);

/* Trusts these CAs and no others. `bundle` is copied. */
CURLcode tls_client_trust(CURL *easy, const struct tls_bundle *bundle);
/* Presents this certificate to servers that request one. `identity` is copied. */
CURLcode tls_client_identify(CURL *easy, const struct tls_identity *identity);

#endif
