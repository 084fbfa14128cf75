/* tls_fixture.h -- certificates in a temporary directory, settings that refer to them, and simulated clocks. */
#ifndef RK_TESTS_UNIT_TLS_TLS_FIXTURE_H
#define RK_TESTS_UNIT_TLS_TLS_FIXTURE_H

#include <gnutls/x509.h>

#include "tls/credentials.h"

enum { DAY_S = 24 * 3600, MESSAGE_SIZE = 2048 };

struct test_cert {
    gnutls_x509_crt_t cert;
    gnutls_x509_privkey_t key;
};

/* Zero values give a member's certificate that is valid from yesterday for 100 days. */
struct cert_spec {
    const char *name;               /* the common name, and the files NAME.pem and NAME.key */
    const struct test_cert *issuer; /* NULL: self-signed */
    const struct test_cert *renews; /* takes the key of this certificate */
    const char *dns_names[3];       /* none: TLS_PEER_ROLE */
    const char *only_purpose;       /* NULL: both serverAuth and clientAuth */
    unsigned key_usage;
    bool is_ca;
    int from_days;
    int until_days;
};

struct tls_fixture {
    int64_t start_s; /* the real time, to which the days of a cert_spec are relative */
    uint64_t wall_ms;
    uint64_t monotonic_ms;
    const struct test_cert *ca;   /* in ca.pem, valid for 1000 days */
    const struct test_cert *node; /* in node.pem and node.key */
    struct tls_settings settings; /* all modes are "require" */
    char message[MESSAGE_SIZE];
};

extern struct tls_fixture tls;

/* A Check fixture. It changes to the temporary directory, so paths are plain file names. */
void tls_fixture_open(void);
void tls_fixture_close(void);

/* The fixture owns the result. */
const struct test_cert *cert_make(struct cert_spec spec);
void cert_append(const char *path, const struct test_cert *cert);
void file_append(const char *path, const void *data, size_t size);
void path_set(char setting[TLS_PATH_SIZE], const char *path);
/* A state that reloads tls.settings. */
struct tls_state *state_make(void);
int descriptors_count(void);

#endif
