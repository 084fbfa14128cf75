/* certificate.h -- creates P-256 keys and X.509 certificates for CAs, nodes and clients, using GnuTLS.
 *
 * Functions that return a string return NULL on success, or a static error message.
 * Thread: the main one. Memory: allocated by GnuTLS; call certificate_done() even after a failure. */
#ifndef RK_CLI_SECURITY_CERTIFICATE_H
#define RK_CLI_SECURITY_CERTIFICATE_H

#include <gnutls/x509.h>

#include "base/buf.h"
#include "tls/pem.h"

enum {
    CERTIFICATE_HOSTS_MAX = 32,
    CERTIFICATE_NAME_SIZE = 260,
    CERTIFICATE_PEM_SIZE_MAX = 1 << 20
};

enum certificate_kind {
    CERTIFICATE_CA,
    CERTIFICATE_NODE,   /* valid for the role server.raftkv, its name, loopback and `hosts` */
    CERTIFICATE_CLIENT, /* never valid for a host or that role, regardless of its name */
};

struct certificate_request {
    enum certificate_kind kind;
    const char *name;
    const char *hosts[CERTIFICATE_HOSTS_MAX]; /* names and addresses */
    uint32_t hosts_count;
    uint64_t days; /* validity, capped at the CA's expiry */
};

struct certificate {
    gnutls_x509_crt_t crt;
    gnutls_x509_privkey_t key; /* NULL in a renewed one */
};

struct certificate_ca {
    struct tls_certs file; /* all certificates of its PEM file */
    gnutls_x509_crt_t crt; /* the one of them that `key` belongs to */
    gnutls_x509_privkey_t key;
    gnutls_datum_t intermediates; /* PEM: `crt` and its issuers, without the root */
    int64_t expires_s;            /* earliest expiry in the chain, including the root */
};

/* Creates a key and a certificate signed by `ca`, or self-signed if `ca` is NULL. */
const char *certificate_make(const struct certificate_request *request,
                             const struct certificate_ca *ca, struct certificate *ret);

/* The first certificate in `pem` with a new serial number and validity, signed by `ca`. */
const char *certificate_renew(struct rk_bytes pem, uint64_t days, const struct certificate_ca *ca,
                              struct certificate *ret);

/* Loads a CA from PEM, choosing the certificate that matches `key`. Fails if that certificate is not a CA
 * or has expired. */
const char *certificate_read_ca(struct rk_bytes certificates, struct rk_bytes key,
                                struct certificate_ca *ret);
void certificate_ca_done(struct certificate_ca *ca);

/* Appends it as PEM, followed by the intermediates of `ca`, which may be NULL. */
const char *certificate_export(const struct certificate *certificate,
                               const struct certificate_ca *ca, struct rk_buf *pem);
const char *certificate_export_key(const struct certificate *certificate, struct rk_buf *pem);

void certificate_done(struct certificate *certificate);

/* Whether a CA in the PEM text `cas` has signed one of the certificates in `pem`. */
bool certificate_is_trusted(struct rk_bytes pem, struct rk_bytes cas);

/* Checks that `pem` holds a node's currently valid certificate for `host`, and its key. The error message continues
 * "the certificate". */
const char *certificate_check_node(struct rk_bytes pem, struct rk_bytes cas, const char *host);

/* Returns the Unix time at which the first certificate in `pem` expires, or 0 if there is none. */
int64_t certificate_expiry(struct rk_bytes pem);
/* Likewise for the start of its validity. */
int64_t certificate_activation(struct rk_bytes pem);

/* Whether both PEM texts begin with the same certificate. */
bool certificate_is_same(struct rk_bytes pem, struct rk_bytes other);

/* The NAME=HOST,FURTHER... from which certificate_make() has made a node's certificate. */
struct certificate_names {
    char node[CERTIFICATE_NAME_SIZE];
    char host[CERTIFICATE_NAME_SIZE];
    char further[CERTIFICATE_HOSTS_MAX * CERTIFICATE_NAME_SIZE]; /* a comma precedes each */
};

/* All are empty if `pem` has no certificate. */
struct certificate_names certificate_names(struct rk_bytes pem);

/* Whether `text` is an IP address or a DNS name, which may start with "*.". */
bool certificate_is_host(const char *text);

#endif
