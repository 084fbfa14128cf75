#include "cli/certificate.h"

#include <arpa/inet.h>
#include <gnutls/crypto.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

enum {
    DAY_S = 24 * 3600,
    BACKDATE_S = 3600, /* for hosts whose clock is behind */
    KEY_ID_SIZE = 20,
    HOST_SIZE_MAX = 253,
};

/* The first error of GnuTLS counts; the steps after it do no harm. */
struct draft {
    gnutls_x509_crt_t crt;
    int error;
};

static void step(struct draft *draft, int result)
{
    draft->error = draft->error < 0 ? draft->error : result;
}

/* Returns its size in bytes; 0: it is no address. */
static unsigned int address_parse(const char *text, uint8_t ret[16])
{
    if (inet_pton(AF_INET, text, ret) == 1) {
        return 4;
    }
    return inet_pton(AF_INET6, text, ret) == 1 ? 16 : 0;
}

bool certificate_is_host(const char *text)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
    const char *name = strncmp(text, "*.", 2) == 0 ? text + 2 : text;
    const size_t size = strspn(name, allowed);
    uint8_t address[16];

    return address_parse(text, address) > 0 ||
           (size > 0 && size <= HOST_SIZE_MAX && name[size] == '\0' && name[0] != '.');
}

static void host_add(struct draft *draft, const char *host)
{
    uint8_t address[16];
    const unsigned int size = address_parse(host, address);

    if (size > 0) {
        step(draft, gnutls_x509_crt_set_subject_alt_name(draft->crt, GNUTLS_SAN_IPADDRESS, address,
                                                         size, GNUTLS_FSAN_APPEND));
    } else {
        step(draft,
             gnutls_x509_crt_set_subject_alt_name(draft->crt, GNUTLS_SAN_DNSNAME, host,
                                                  (unsigned int)strlen(host), GNUTLS_FSAN_APPEND));
    }
}

static void node_describe(struct draft *draft, const struct certificate_request *request)
{
    const char *const always[] = {"server.raftkv", request->name, "localhost", "127.0.0.1", "::1"};

    for (size_t i = 0; i < sizeof(always) / sizeof(always[0]); i++) {
        host_add(draft, always[i]);
    }
    for (uint32_t i = 0; i < request->hosts_count; i++) {
        host_add(draft, request->hosts[i]);
    }
    step(draft, gnutls_x509_crt_set_key_purpose_oid(draft->crt, GNUTLS_KP_TLS_WWW_SERVER, 0));
}

static void use_set(struct draft *draft, const struct certificate_request *request)
{
    if (request->kind == CERTIFICATE_CA) {
        step(draft, gnutls_x509_crt_set_basic_constraints(draft->crt, 1, 0));
        step(draft, gnutls_x509_crt_set_key_usage(draft->crt,
                                                  GNUTLS_KEY_KEY_CERT_SIGN | GNUTLS_KEY_CRL_SIGN));
        return;
    }
    if (request->kind == CERTIFICATE_NODE) {
        node_describe(draft, request);
    } else { /* without any name of DNS, verifiers would take the common name for one */
        host_add(draft, "client.raftkv");
    }
    step(draft, gnutls_x509_crt_set_basic_constraints(draft->crt, 0, -1));
    step(draft, gnutls_x509_crt_set_key_usage(draft->crt, GNUTLS_KEY_DIGITAL_SIGNATURE));
    step(draft, gnutls_x509_crt_set_key_purpose_oid(draft->crt, GNUTLS_KP_TLS_WWW_CLIENT, 0));
}

/* Two CAs are trusted at once while one replaces the other, so each has a name of its own. */
static void identity_set(struct draft *draft, const struct certificate_request *request)
{
    uint8_t serial[16] = {0};
    char unique[64];

    step(draft, gnutls_rnd(GNUTLS_RND_NONCE, serial, sizeof(serial)));
    serial[0] = (uint8_t)((serial[0] & 0x3f) | 0x40); /* positive, and no leading zero */
    (void)snprintf(unique, sizeof(unique), "RaftKV CA %02x%02x%02x%02x", serial[1], serial[2],
                   serial[3], serial[4]);
    const char *name = request->kind == CERTIFICATE_CA ? unique : request->name;
    step(draft, gnutls_x509_crt_set_version(draft->crt, 3));
    step(draft, gnutls_x509_crt_set_serial(draft->crt, serial, sizeof(serial)));
    step(draft, gnutls_x509_crt_set_dn_by_oid(draft->crt, GNUTLS_OID_X520_COMMON_NAME, 0, name,
                                              (unsigned int)strlen(name)));
}

static void validity_set(struct draft *draft, uint64_t days, const struct certificate *ca)
{
    const time_t now = time(NULL);
    const time_t wanted = now + (time_t)days * DAY_S;
    const time_t latest = ca != NULL ? gnutls_x509_crt_get_expiration_time(ca->crt) : wanted;

    step(draft, gnutls_x509_crt_set_activation_time(draft->crt, now - BACKDATE_S));
    step(draft, gnutls_x509_crt_set_expiration_time(draft->crt, wanted < latest ? wanted : latest));
}

static void key_set(struct draft *draft, gnutls_x509_privkey_t key, const struct certificate *ca)
{
    uint8_t id[64] = {0};
    size_t size = sizeof(id);

    step(draft, gnutls_x509_crt_set_key(draft->crt, key));
    step(draft, gnutls_x509_privkey_get_key_id(key, 0, id, &size));
    step(draft, gnutls_x509_crt_set_subject_key_id(draft->crt, id, KEY_ID_SIZE));
    size = sizeof(id);
    if (ca != NULL && gnutls_x509_crt_get_subject_key_id(ca->crt, id, &size, NULL) >= 0) {
        step(draft, gnutls_x509_crt_set_authority_key_id(draft->crt, id, size));
    }
}

const char *certificate_make(const struct certificate_request *request,
                             const struct certificate *ca, struct certificate *ret)
{
    const struct certificate *issuer = ca != NULL ? ca : ret;

    *ret = (struct certificate){.crt = NULL};
    if (gnutls_x509_crt_init(&ret->crt) < 0 || gnutls_x509_privkey_init(&ret->key) < 0 ||
        gnutls_x509_privkey_generate(ret->key, GNUTLS_PK_ECDSA,
                                     GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1), 0) < 0) {
        return "GnuTLS cannot make a P-256 key";
    }
    struct draft draft = {.crt = ret->crt};
    identity_set(&draft, request);
    validity_set(&draft, request->days, ca);
    key_set(&draft, ret->key, ca);
    use_set(&draft, request);
    step(&draft, gnutls_x509_crt_sign2(ret->crt, issuer->crt, issuer->key, GNUTLS_DIG_UNKNOWN, 0));
    return draft.error < 0 ? gnutls_strerror(draft.error) : NULL;
}

static gnutls_datum_t datum(struct rk_bytes bytes)
{
    return (gnutls_datum_t){.data = (uint8_t *)(uintptr_t)bytes.data, .size = bytes.size};
}

static bool is_pair(gnutls_x509_crt_t crt, gnutls_x509_privkey_t key)
{
    uint8_t ids[2][KEY_ID_SIZE];
    size_t size = KEY_ID_SIZE;

    return gnutls_x509_crt_get_key_id(crt, 0, ids[0], &size) >= 0 &&
           gnutls_x509_privkey_get_key_id(key, 0, ids[1], &size) >= 0 &&
           memcmp(ids[0], ids[1], KEY_ID_SIZE) == 0;
}

static const char *pair_find(gnutls_datum_t pem, struct certificate *ca)
{
    gnutls_x509_crt_t *list = NULL;
    unsigned int count = 0;

    if (pem.size == 0 ||
        gnutls_x509_crt_list_import2(&list, &count, &pem, GNUTLS_X509_FMT_PEM, 0) < 0) {
        return "the CA's certificate is not in PEM";
    }
    for (unsigned int i = 0; i < count; i++) {
        if (ca->crt == NULL && is_pair(list[i], ca->key)) {
            ca->crt = list[i];
        } else {
            gnutls_x509_crt_deinit(list[i]);
        }
    }
    gnutls_free(list);
    return ca->crt != NULL ? NULL : "the CA's key does not belong to its certificate";
}

const char *certificate_read_ca(struct rk_bytes certificates, struct rk_bytes key,
                                struct certificate *ret)
{
    const gnutls_datum_t pem = datum(key);

    *ret = (struct certificate){.crt = NULL};
    if (pem.size == 0 || gnutls_x509_privkey_init(&ret->key) < 0 ||
        gnutls_x509_privkey_import(ret->key, &pem, GNUTLS_X509_FMT_PEM) < 0) {
        return "the CA's key is not in PEM, or has a password";
    }
    const char *fault = pair_find(datum(certificates), ret);
    if (fault != NULL) {
        return fault;
    }
    if (gnutls_x509_crt_get_ca_status(ret->crt, NULL) <= 0) {
        return "the certificate is not that of a CA";
    }
    return gnutls_x509_crt_get_expiration_time(ret->crt) > time(NULL) ? NULL : "the CA has expired";
}

const char *certificate_export(const struct certificate *certificate, struct rk_buf *crt,
                               struct rk_buf *key)
{
    gnutls_datum_t pems[2] = {{.data = NULL}};
    int error = gnutls_x509_crt_export2(certificate->crt, GNUTLS_X509_FMT_PEM, &pems[0]);

    if (error >= 0) {
        error = gnutls_x509_privkey_export2_pkcs8(certificate->key, GNUTLS_X509_FMT_PEM, NULL,
                                                  GNUTLS_PKCS_PLAIN, &pems[1]);
    }
    rk_buf_append(crt, pems[0].data, pems[0].size);
    rk_buf_append(key, pems[1].data, pems[1].size);
    gnutls_free(pems[0].data);
    gnutls_free(pems[1].data);
    return error < 0 ? gnutls_strerror(error) : NULL;
}

void certificate_done(struct certificate *certificate)
{
    if (certificate->crt != NULL) {
        gnutls_x509_crt_deinit(certificate->crt);
    }
    if (certificate->key != NULL) {
        gnutls_x509_privkey_deinit(certificate->key);
    }
}
