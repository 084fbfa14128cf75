#include "cli/security/certificate.h"

#include <arpa/inet.h>
#include <gnutls/crypto.h>
#include <gnutls/x509-ext.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/array.h"
#include "base/assert.h"
#include "tls/expiry.h"
#include "tls/verify.h"

enum {
    DAY_S = 24 * 3600,
    BACKDATE_S = 3600, /* for hosts whose clock is behind */
    KEY_ID_SIZE = 20,
    HOST_SIZE_MAX = 253,
    P256_SIZE = 32,
    KEY_ATTEMPTS_MAX = 128,
    NODE_POSITION = 1, /* among the names that node_describe() adds */
    HOST_POSITION = 5,
};

/* A certificate being built. Keeps the first GnuTLS error; later steps are harmless. */
struct draft {
    gnutls_x509_crt_t crt;
    int error;
};

static void step(struct draft *draft, int result)
{
    draft->error = draft->error < 0 ? draft->error : result;
}

/* Returns the address size in bytes, or 0 if `text` is not an IP address. */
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

    for (size_t i = 0; i < RK_COUNT_OF(always); i++) {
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
    } else { /* without a DNS name, verifiers would treat the common name as a host name */
        host_add(draft, "client.raftkv");
    }
    step(draft, gnutls_x509_crt_set_basic_constraints(draft->crt, 0, -1));
    step(draft, gnutls_x509_crt_set_key_usage(draft->crt, GNUTLS_KEY_DIGITAL_SIGNATURE));
    step(draft, gnutls_x509_crt_set_key_purpose_oid(draft->crt, GNUTLS_KP_TLS_WWW_CLIENT, 0));
}

/* Each CA gets a unique name, because two CAs are trusted at the same time during a rotation. */
static void subject_set(struct draft *draft, const struct certificate_request *request)
{
    uint32_t random = 0;
    char unique[64];

    step(draft, gnutls_rnd(GNUTLS_RND_NONCE, &random, sizeof(random)));
    (void)snprintf(unique, sizeof(unique), "RaftKV CA %08x", (unsigned)random);
    const char *name = request->kind == CERTIFICATE_CA ? unique : request->name;
    step(draft, gnutls_x509_crt_set_dn_by_oid(draft->crt, GNUTLS_OID_X520_COMMON_NAME, 0, name,
                                              (unsigned int)strlen(name)));
}

static void serial_set(struct draft *draft)
{
    uint8_t serial[16] = {0};

    step(draft, gnutls_rnd(GNUTLS_RND_NONCE, serial, sizeof(serial)));
    serial[0] = (uint8_t)((serial[0] & 0x3f) | 0x40); /* positive, and no leading zero */
    step(draft, gnutls_x509_crt_set_version(draft->crt, 3));
    step(draft, gnutls_x509_crt_set_serial(draft->crt, serial, sizeof(serial)));
}

static void validity_set(struct draft *draft, uint64_t days, const struct certificate_ca *ca)
{
    const time_t now = time(NULL);
    const time_t wanted = now + (time_t)days * DAY_S;
    const time_t latest = ca != NULL ? (time_t)ca->expires_s : wanted;

    step(draft, gnutls_x509_crt_set_activation_time(draft->crt, now - BACKDATE_S));
    step(draft, gnutls_x509_crt_set_expiration_time(draft->crt, wanted < latest ? wanted : latest));
}

static void key_set(struct draft *draft, gnutls_x509_privkey_t key)
{
    uint8_t id[64] = {0};
    size_t size = sizeof(id);

    step(draft, gnutls_x509_crt_set_key(draft->crt, key));
    step(draft, gnutls_x509_privkey_get_key_id(key, 0, id, &size));
    step(draft, gnutls_x509_crt_set_subject_key_id(draft->crt, id, KEY_ID_SIZE));
}

/* gnutls_x509_crt_set_authority_key_id() would not replace the identifier of a previous issuer. */
static void authority_set(struct draft *draft, const struct certificate_ca *ca)
{
    uint8_t id[64] = {0};
    size_t size = sizeof(id);
    gnutls_x509_aki_t authority = NULL;
    gnutls_datum_t extension = {.data = NULL};

    if (gnutls_x509_crt_get_subject_key_id(ca->crt, id, &size, NULL) < 0) {
        size = sizeof(id);
        step(draft, gnutls_x509_crt_get_key_id(ca->crt, 0, id, &size));
    }
    const int error = gnutls_x509_aki_init(&authority);
    RK_ASSERT(error == 0);
    step(draft, gnutls_x509_aki_set_id(authority, &(gnutls_datum_t){id, (unsigned int)size}));
    step(draft, gnutls_x509_ext_export_authority_key_id(authority, &extension));
    if (draft->error >= 0) {
        step(draft,
             gnutls_x509_crt_set_extension_by_oid(draft->crt, GNUTLS_X509EXT_OID_AUTHORITY_KEY_ID,
                                                  extension.data, extension.size, 0));
    }
    gnutls_free(extension.data);
    gnutls_x509_aki_deinit(authority);
}

/* Completes a draft that has its subject and public key. `ca` NULL: `own_key` signs it. */
static const char *sign(struct draft *draft, uint64_t days, const struct certificate_ca *ca,
                        gnutls_x509_privkey_t own_key)
{
    serial_set(draft);
    validity_set(draft, days, ca);
    if (ca != NULL) {
        authority_set(draft, ca);
    }
    step(draft, gnutls_x509_crt_sign2(draft->crt, ca != NULL ? ca->crt : draft->crt,
                                      ca != NULL ? ca->key : own_key, GNUTLS_DIG_UNKNOWN, 0));
    return draft->error < 0 ? gnutls_strerror(draft->error) : NULL;
}

/* RFC 5915 requires 32 bytes, but GnuTLS exports the private number as a signed integer of any length. Choosing a number
 * that has this length costs one bit, and keeps the key valid when GnuTLS exports it again. */
static gnutls_x509_privkey_t key_generate(void)
{
    gnutls_x509_privkey_t key = NULL;

    for (int i = 0; i < KEY_ATTEMPTS_MAX && gnutls_x509_privkey_init(&key) >= 0; i++) {
        gnutls_datum_t number = {.data = NULL};
        if (gnutls_x509_privkey_generate(
                key, GNUTLS_PK_ECDSA, GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1), 0) >= 0 &&
            gnutls_x509_privkey_export_ecc_raw(key, NULL, NULL, NULL, &number) >= 0) {
            const bool fits =
                number.size == P256_SIZE && number.data[0] > 0 && number.data[0] < 0x80;
            gnutls_memset(number.data, 0, number.size);
            gnutls_free(number.data);
            if (fits) {
                return key;
            }
        }
        gnutls_x509_privkey_deinit(key);
    }
    return NULL;
}

const char *certificate_make(const struct certificate_request *request,
                             const struct certificate_ca *ca, struct certificate *ret)
{
    *ret = (struct certificate){.key = key_generate()};
    if (ret->key == NULL || gnutls_x509_crt_init(&ret->crt) < 0) {
        return "GnuTLS cannot make a P-256 key";
    }
    struct draft draft = {.crt = ret->crt};
    subject_set(&draft, request);
    key_set(&draft, ret->key);
    use_set(&draft, request);
    return sign(&draft, request->days, ca, ret->key);
}

static bool certs_parse(struct rk_bytes pem, struct tls_certs *ret)
{
    gnutls_datum_t text = tls_pem_copy(pem.data, pem.size);
    const bool is_parsed = tls_pem_parse_certs(&text, ret);

    tls_pem_free(&text);
    return is_parsed;
}

const char *certificate_renew(struct rk_bytes pem, uint64_t days, const struct certificate_ca *ca,
                              struct certificate *ret)
{
    static const char key_label[] = "PRIVATE KEY-----";
    struct tls_certs old = {.at = NULL};

    *ret = (struct certificate){.crt = NULL};
    if (pem.size > 0 && memmem(pem.data, pem.size, key_label, strlen(key_label)) != NULL) {
        return "the file also holds a private key, which renewal would overwrite; move the key to "
               "its own file";
    }
    if (!certs_parse(pem, &old)) {
        tls_certs_done(&old);
        return "not a PEM certificate";
    }
    ret->crt = old.at[0];
    old.at[0] = old.at[--old.count];
    tls_certs_done(&old);
    if (gnutls_x509_crt_get_ca_status(ret->crt, NULL) > 0) {
        return "this is a CA certificate; only node and client certificates can be renewed";
    }
    return sign(&(struct draft){.crt = ret->crt}, days, ca, NULL);
}

static bool is_pair(gnutls_x509_crt_t crt, gnutls_x509_privkey_t key)
{
    uint8_t ids[2][KEY_ID_SIZE];
    size_t size = KEY_ID_SIZE;

    return gnutls_x509_crt_get_key_id(crt, 0, ids[0], &size) >= 0 &&
           gnutls_x509_privkey_get_key_id(key, 0, ids[1], &size) >= 0 &&
           memcmp(ids[0], ids[1], KEY_ID_SIZE) == 0;
}

bool certificate_is_trusted(struct rk_bytes pem, struct rk_bytes cas)
{
    struct tls_certs certs = {.at = NULL};
    struct tls_certs issuers = {.at = NULL};
    const bool is_parsed = certs_parse(pem, &certs) && certs_parse(cas, &issuers);
    bool is_trusted = false;

    for (unsigned int i = 0; is_parsed && !is_trusted && i < certs.count; i++) {
        is_trusted = tls_find_issuer(certs.at[i], &issuers) != NULL;
    }
    tls_certs_done(&certs);
    tls_certs_done(&issuers);
    return is_trusted;
}

static const char *node_check(gnutls_x509_crt_t crt, gnutls_x509_privkey_t key, const char *host)
{
    const time_t now = time(NULL);

    if (key == NULL || !is_pair(crt, key)) {
        return "lacks its key";
    }
    if (!tls_has_role(crt) || gnutls_x509_crt_check_hostname(crt, host) == 0) {
        return "is not for this node";
    }
    if (now < gnutls_x509_crt_get_activation_time(crt) ||
        now > gnutls_x509_crt_get_expiration_time(crt)) {
        return "has expired or is not valid yet; check the clocks of both machines";
    }
    return NULL;
}

const char *certificate_check_node(struct rk_bytes pem, struct rk_bytes cas, const char *host)
{
    gnutls_datum_t text = tls_pem_copy(pem.data, pem.size);
    gnutls_x509_privkey_t key = tls_pem_parse_key(&text);
    struct tls_certs certs = {.at = NULL};
    const char *fault = !certs_parse(pem, &certs)           ? "is not in PEM"
                        : !certificate_is_trusted(pem, cas) ? "is not signed by the CA"
                                                            : node_check(certs.at[0], key, host);

    if (key != NULL) {
        gnutls_x509_privkey_deinit(key);
    }
    tls_certs_done(&certs);
    tls_pem_free(&text);
    return fault;
}

static int64_t time_get(struct rk_bytes pem, time_t (*get)(gnutls_x509_crt_t crt))
{
    struct tls_certs certs = {.at = NULL};
    const int64_t time_s = certs_parse(pem, &certs) ? get(certs.at[0]) : 0;

    tls_certs_done(&certs);
    return time_s;
}

int64_t certificate_expiry(struct rk_bytes pem)
{
    return time_get(pem, gnutls_x509_crt_get_expiration_time);
}

int64_t certificate_activation(struct rk_bytes pem)
{
    return time_get(pem, gnutls_x509_crt_get_activation_time);
}

bool certificate_is_same(struct rk_bytes pem, struct rk_bytes other)
{
    struct tls_certs first = {.at = NULL};
    struct tls_certs second = {.at = NULL};
    const bool is_same = certs_parse(pem, &first) && certs_parse(other, &second) &&
                         gnutls_x509_crt_equals(first.at[0], second.at[0]) != 0;

    tls_certs_done(&first);
    tls_certs_done(&second);
    return is_same;
}

static bool name_get(gnutls_x509_crt_t crt, unsigned int position, char ret[CERTIFICATE_NAME_SIZE])
{
    char raw[CERTIFICATE_NAME_SIZE] = "";
    size_t size = sizeof(raw) - 1;
    const int type = gnutls_x509_crt_get_subject_alt_name(crt, position, raw, &size, NULL);

    if (type == GNUTLS_SAN_DNSNAME && certificate_is_host(raw)) {
        memcpy(ret, raw, sizeof(raw));
        return true;
    }
    return type == GNUTLS_SAN_IPADDRESS &&
           inet_ntop(size == 4 ? AF_INET : AF_INET6, raw, ret, CERTIFICATE_NAME_SIZE) != NULL;
}

struct certificate_names certificate_names(struct rk_bytes pem)
{
    struct certificate_names names = {.node = ""};
    struct tls_certs certs = {.at = NULL};
    char name[CERTIFICATE_NAME_SIZE];

    if (certs_parse(pem, &certs) && name_get(certs.at[0], NODE_POSITION, names.node) &&
        name_get(certs.at[0], HOST_POSITION, names.host)) {
        for (unsigned int i = 1;
             i < CERTIFICATE_HOSTS_MAX && name_get(certs.at[0], HOST_POSITION + i, name); i++) {
            const size_t used = strlen(names.further);
            (void)snprintf(names.further + used, sizeof(names.further) - used, ",%s", name);
        }
    }
    tls_certs_done(&certs);
    return names;
}

/* Finds the CA certificate that matches the key. If several do, chooses the one that expires last. */
static void pair_find(struct certificate_ca *ca)
{
    for (unsigned int i = 0; i < ca->file.count; i++) {
        gnutls_x509_crt_t crt = ca->file.at[i];
        if (is_pair(crt, ca->key) &&
            (ca->crt == NULL || gnutls_x509_crt_get_expiration_time(crt) >
                                    gnutls_x509_crt_get_expiration_time(ca->crt))) {
            ca->crt = crt;
        }
    }
}

/* A verifier that trusts only the root needs every certificate below it. */
static const char *intermediates_collect(struct certificate_ca *ca)
{
    uint32_t count = 0;

    for (gnutls_x509_crt_t crt = ca->crt; crt != NULL && !gnutls_x509_crt_check_issuer(crt, crt);
         crt = tls_find_issuer(crt, &ca->file)) {
        if (++count == TLS_CHAIN_MAX) {
            return "the chain would have more than 8 certificates";
        }
        if (!tls_pem_append_cert(&ca->intermediates, crt)) {
            return "the CA's certificate is not in PEM";
        }
    }
    return NULL;
}

const char *certificate_read_ca(struct rk_bytes certificates, struct rk_bytes key,
                                struct certificate_ca *ret)
{
    gnutls_datum_t text = tls_pem_copy(key.data, key.size);

    *ret = (struct certificate_ca){.key = tls_pem_parse_key(&text)};
    tls_pem_free(&text);
    if (ret->key == NULL) {
        return "the CA's key is not in PEM, or has a password";
    }
    if (!certs_parse(certificates, &ret->file)) {
        return "the CA's certificate is not in PEM";
    }
    pair_find(ret);
    if (ret->crt == NULL) {
        return "the CA's key does not belong to its certificate";
    }
    if (gnutls_x509_crt_get_ca_status(ret->crt, NULL) <= 0) {
        return "the certificate is not that of a CA";
    }
    const int64_t own_s = gnutls_x509_crt_get_expiration_time(ret->crt);
    const int64_t issuers_s =
        tls_validity_of_issuers(&(struct tls_certs){&ret->crt, 1}, &ret->file).until_s;
    ret->expires_s = own_s < issuers_s ? own_s : issuers_s;
    return ret->expires_s > time(NULL) ? intermediates_collect(ret) : "the CA has expired";
}

void certificate_ca_done(struct certificate_ca *ca)
{
    tls_certs_done(&ca->file);
    tls_pem_free(&ca->intermediates);
    if (ca->key != NULL) {
        gnutls_x509_privkey_deinit(ca->key);
    }
}

static const char *exported(int result, gnutls_datum_t *text, struct rk_buf *pem)
{
    if (result < 0) {
        return gnutls_strerror(result);
    }
    rk_buf_append(pem, text->data, text->size);
    gnutls_free(text->data);
    return NULL;
}

const char *certificate_export(const struct certificate *certificate,
                               const struct certificate_ca *ca, struct rk_buf *pem)
{
    gnutls_datum_t text = {.data = NULL};
    const char *fault =
        exported(gnutls_x509_crt_export2(certificate->crt, GNUTLS_X509_FMT_PEM, &text), &text, pem);

    if (ca != NULL && ca->intermediates.size > 0) {
        rk_buf_append(pem, ca->intermediates.data, ca->intermediates.size);
    }
    return fault != NULL || rk_buf_status(pem) == RK_OK ? fault : "the chain is larger than 1 MiB";
}

const char *certificate_export_key(const struct certificate *certificate, struct rk_buf *pem)
{
    gnutls_datum_t text = {.data = NULL};

    return exported(gnutls_x509_privkey_export2_pkcs8(certificate->key, GNUTLS_X509_FMT_PEM, NULL,
                                                      GNUTLS_PKCS_PLAIN, &text),
                    &text, pem);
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
