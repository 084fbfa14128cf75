#include "unit/tls/tls_fixture.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "support/quick.h"
#include "support/test_dir.h"
#include "unit/support/log_capture.h"

enum { CERTS_MAX = 32, DESCRIPTORS_MAX = 256 };

struct tls_fixture tls;
static struct test_cert certs[CERTS_MAX];
static uint8_t certs_count;
static char directory[TEST_DIR_SIZE];

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker defines these names */
uint64_t __wrap_rk_wall_ms(void);
uint64_t __wrap_rk_monotonic_ms(void);
/* NOLINTEND(bugprone-reserved-identifier) */

uint64_t __wrap_rk_wall_ms(void)
{
    return tls.wall_ms;
}

uint64_t __wrap_rk_monotonic_ms(void)
{
    return tls.monotonic_ms;
}

void file_append(const char *path, const void *data, size_t size)
{
    const int file = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);

    quick_assert(file >= 0 && write(file, data, size) == (ssize_t)size);
    (void)close(file);
}

void cert_append(const char *path, const struct test_cert *cert)
{
    gnutls_datum_t pem;

    quick_assert(gnutls_x509_crt_export2(cert->cert, GNUTLS_X509_FMT_PEM, &pem) == 0);
    file_append(path, pem.data, pem.size);
    gnutls_free(pem.data);
}

static void files_write(const char *name, const struct test_cert *cert)
{
    char path[64];
    gnutls_datum_t pem;

    (void)snprintf(path, sizeof(path), "%s.pem", name);
    (void)unlink(path);
    cert_append(path, cert);
    (void)snprintf(path, sizeof(path), "%s.key", name);
    (void)unlink(path);
    quick_assert(gnutls_x509_privkey_export2(cert->key, GNUTLS_X509_FMT_PEM, &pem) == 0);
    file_append(path, pem.data, pem.size);
    gnutls_free(pem.data);
}

static int extensions_set(gnutls_x509_crt_t cert, struct cert_spec spec)
{
    const char *purposes[] = {GNUTLS_KP_TLS_WWW_SERVER, GNUTLS_KP_TLS_WWW_CLIENT};
    int errors = gnutls_x509_crt_set_basic_constraints(cert, spec.is_ca, -1);

    if (spec.is_ca) {
        return errors | gnutls_x509_crt_set_key_usage(cert, GNUTLS_KEY_KEY_CERT_SIGN);
    }
    errors |= gnutls_x509_crt_set_key_usage(
        cert, spec.key_usage != 0 ? spec.key_usage : GNUTLS_KEY_DIGITAL_SIGNATURE);
    for (size_t i = 0; i < 2; i++) {
        if (spec.only_purpose == NULL || strcmp(spec.only_purpose, purposes[i]) == 0) {
            errors |= gnutls_x509_crt_set_key_purpose_oid(cert, purposes[i], 0);
        }
    }
    spec.dns_names[0] = spec.dns_names[0] != NULL ? spec.dns_names[0] : TLS_PEER_ROLE;
    for (size_t i = 0; i < 3 && spec.dns_names[i] != NULL; i++) {
        const char *name = spec.dns_names[i];
        errors |= gnutls_x509_crt_set_subject_alt_name(cert, GNUTLS_SAN_DNSNAME, name,
                                                       (unsigned)strlen(name), GNUTLS_FSAN_APPEND);
    }
    return errors;
}

const struct test_cert *cert_make(struct cert_spec spec)
{
    const unsigned bits = GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1);
    const int from_days = spec.from_days != 0 ? spec.from_days : -1;
    const int until_days = spec.until_days != 0 ? spec.until_days : 100;

    quick_assert(certs_count < CERTS_MAX);
    struct test_cert *made = &certs[certs_count++];
    const struct test_cert *issuer = spec.issuer != NULL ? spec.issuer : made;
    quick_assert(gnutls_x509_privkey_init(&made->key) == 0 &&
                 gnutls_x509_crt_init(&made->cert) == 0);
    int errors = spec.renews != NULL
                     ? gnutls_x509_privkey_cpy(made->key, spec.renews->key)
                     : gnutls_x509_privkey_generate(made->key, GNUTLS_PK_ECDSA, bits, 0);
    errors |= gnutls_x509_crt_set_key(made->cert, made->key);
    errors |= gnutls_x509_crt_set_version(made->cert, 3);
    errors |= gnutls_x509_crt_set_serial(made->cert, &certs_count, 1);
    errors |= gnutls_x509_crt_set_dn_by_oid(made->cert, GNUTLS_OID_X520_COMMON_NAME, 0, spec.name,
                                            (unsigned)strlen(spec.name));
    errors |= gnutls_x509_crt_set_activation_time(made->cert, tls.start_s + from_days * DAY_S);
    errors |= gnutls_x509_crt_set_expiration_time(made->cert, tls.start_s + until_days * DAY_S);
    errors |= extensions_set(made->cert, spec);
    errors |= gnutls_x509_crt_sign2(made->cert, issuer->cert, issuer->key, GNUTLS_DIG_SHA256, 0);
    quick_assert(errors == 0);
    files_write(spec.name, made);
    return made;
}

void path_set(char setting[TLS_PATH_SIZE], const char *path)
{
    (void)snprintf(setting, TLS_PATH_SIZE, "%s", path);
}

void tls_fixture_open(void)
{
    test_dir_make(directory);
    quick_assert(chdir(directory) == 0);
    tls.start_s = time(NULL);
    tls.wall_ms = (uint64_t)tls.start_s * 1000;
    tls.monotonic_ms += 1000000;
    tls.ca = cert_make((struct cert_spec){.name = "ca", .is_ca = true, .until_days = 1000});
    tls.node = cert_make((struct cert_spec){.name = "node", .issuer = tls.ca});
    tls.settings = (struct tls_settings){.modes = {.client = RK_CLIENT_TLS_REQUIRE,
                                                   .client_certs = RK_CLIENT_CERTS_REQUIRE,
                                                   .peer = RK_PEER_TLS_REQUIRE},
                                         .cert = "node.pem",
                                         .key = "node.key",
                                         .ca = "ca.pem"};
    (void)log_capture_take();
}

void tls_fixture_close(void)
{
    while (certs_count > 0) {
        gnutls_x509_crt_deinit(certs[--certs_count].cert);
        gnutls_x509_privkey_deinit(certs[certs_count].key);
    }
    quick_assert(chdir("/") == 0);
    test_dir_remove(directory);
}

static enum rk_status settings_read(const void *context, struct tls_settings *ret, char *message,
                                    size_t message_size)
{
    *ret = *(const struct tls_settings *)context;
    (void)snprintf(message, message_size, "the source failed");
    return strcmp(ret->cert, "unreadable") == 0 ? RK_INVALID : RK_OK;
}

struct tls_state *state_make(void)
{
    struct tls_state *state = NULL;

    ck_assert_msg(tls_state_new(&tls.settings, settings_read, &tls.settings, &state, tls.message,
                                MESSAGE_SIZE) == RK_OK,
                  "%s", tls.message);
    return state;
}

int descriptors_count(void)
{
    int count = 0;

    for (int descriptor = 0; descriptor < DESCRIPTORS_MAX; descriptor++) {
        count += fcntl(descriptor, F_GETFD) >= 0;
    }
    return count;
}
