/* pem.h -- reads certificates and keys in PEM, for the daemon and the command alike.
 *
 * libcurl parses the same texts with OpenSSL, which rejects some forms that GnuTLS accepts, such as indented
 * ones. The parsers therefore replace *text with its canonical form. Thread: any.
 */
#ifndef RK_TLS_PEM_H
#define RK_TLS_PEM_H

#include <gnutls/x509.h>
#include <stdbool.h>

struct tls_certs {
    gnutls_x509_crt_t *at;
    unsigned count;
};

/* Reads a regular file of at most 1 MiB. Returns the cause of a failure (static), or NULL. tls_pem_free() is
 * due in both cases. */
const char *tls_pem_read_file(const char *path, gnutls_datum_t *ret);
gnutls_datum_t tls_pem_copy(const void *data, size_t size); /* on the heap, NUL-terminated */
void tls_pem_free(gnutls_datum_t *text);                    /* wipes it first */

/* `text` is on the heap (base/heap.h). False: it holds no certificate, or a malformed one. tls_certs_done() is
 * due in both cases. */
bool tls_pem_parse_certs(gnutls_datum_t *text, struct tls_certs *ret);
void tls_certs_done(struct tls_certs *certs);
bool tls_pem_append_cert(gnutls_datum_t *text, gnutls_x509_crt_t cert);

/* NULL: `text` holds no private key without a passphrase. Otherwise the caller owns the key. */
gnutls_x509_privkey_t tls_pem_parse_key(gnutls_datum_t *text);

#endif
