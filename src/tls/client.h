/* client.h -- the CAs and the certificate of outgoing connections, in the form that libcurl takes.
 *
 * Thread: any.
 */
#ifndef RK_TLS_CLIENT_H
#define RK_TLS_CLIENT_H

#include <curl/curl.h>
#include <gnutls/gnutls.h>
#include <stdbool.h>

enum { TLS_BUNDLE_PATH_SIZE = 96 };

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
    int file;
    char path[TLS_BUNDLE_PATH_SIZE]; /* empty: there is no file, and libcurl gets `pem` */
};

/* Copies bundle->pem to an anonymous file, if the system allows it. */
void tls_bundle_publish(struct tls_bundle *bundle);
void tls_bundle_done(struct tls_bundle *bundle);

/* Trusts these CAs and no others. `bundle` must outlive the transfers of `easy`. */
CURLcode tls_client_trust(CURL *easy, const struct tls_bundle *bundle);
/* Presents this certificate to servers that request one. `identity` is copied. */
CURLcode tls_client_identify(CURL *easy, const struct tls_identity *identity);

#endif
