#include "tls/issuers.h"

#include <stdio.h>

#include "tls/credentials.h"
#include "tls/pem.h"
#include "tls/verify.h"

static void name_take(gnutls_datum_t name, struct tls_ca *ret)
{
    if (name.data != NULL) {
        (void)snprintf(ret->name, sizeof ret->name, "%.*s", (int)name.size, (char *)name.data);
        gnutls_free(name.data);
    }
}

static void describe(gnutls_x509_crt_t ca, struct tls_ca *ret)
{
    gnutls_datum_t name = {.data = NULL};
    uint8_t digest[TLS_FINGERPRINT_SIZE / 2];
    size_t size = sizeof digest;

    (void)gnutls_x509_crt_get_dn3(ca, &name, 0);
    name_take(name, ret);
    if (gnutls_x509_crt_get_fingerprint(ca, GNUTLS_DIG_SHA256, digest, &size) == 0) {
        for (size_t i = 0; i < sizeof digest; i++) {
            (void)snprintf(ret->fingerprint + 2 * i, 3, "%02x", digest[i]);
        }
    }
}

void tls_issuer_find(const struct tls_certs *chain, const struct tls_certs *cas, struct tls_ca *ret)
{
    gnutls_datum_t name = {.data = NULL};

    for (unsigned link = 0; link < chain->count; link++) {
        gnutls_x509_crt_t issuer = tls_find_issuer(chain->at[link], cas);
        if (issuer != NULL) {
            describe(issuer, ret);
            return;
        }
    }
    if (chain->count > 0) {
        (void)gnutls_x509_crt_get_issuer_dn3(chain->at[chain->count - 1], &name, 0);
        name_take(name, ret);
    }
}

void tls_trusted_list(const struct tls_certs *cas, struct tls_issuers *ret)
{
    ret->trusted_count = cas->count;
    for (unsigned i = 0; i < cas->count && i < TLS_LISTED_CAS_MAX; i++) {
        describe(cas->at[i], &ret->trusted[i]);
    }
}

void tls_issuers_get(struct tls_state *state, struct tls_issuers *ret)
{
    *ret = (struct tls_issuers){.trusted_count = 0};
    if (state != NULL) {
        struct tls_credentials *credentials = tls_hold(state);
        *ret = credentials->issuers;
        tls_credentials_drop(credentials);
    }
}

static void ca_render(struct rk_json *json, const struct tls_ca *ca)
{
    rk_json_object_begin(json);
    rk_json_member_text(json, "name", ca->name);
    rk_json_member_text(json, "fingerprint", ca->fingerprint);
    rk_json_object_end(json);
}

static void issuer_render(struct rk_json *json, const char *name, const struct tls_ca *issuer)
{
    if (issuer->name[0] != '\0' || issuer->fingerprint[0] != '\0') {
        rk_json_name(json, name);
        ca_render(json, issuer);
    }
}

void tls_issuers_render(struct rk_json *json, const struct tls_issuers *issuers)
{
    issuer_render(json, "peer_issuer", &issuers->peer);
    issuer_render(json, "client_issuer", &issuers->client_port);
    rk_json_member_array_begin(json, "trusted_cas");
    for (uint32_t i = 0; i < issuers->trusted_count && i < TLS_LISTED_CAS_MAX; i++) {
        ca_render(json, &issuers->trusted[i]);
    }
    rk_json_array_end(json);
    rk_json_member_u64(json, "trusted_cas_count", issuers->trusted_count);
}
