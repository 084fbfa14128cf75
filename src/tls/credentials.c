#include "tls/credentials.h"

#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/log.h"
#include "tls/expiry.h"
#include "tls/report.h"
#include "tls/trial.h"
#include "tls/verify.h"

enum { SMALL_BUNDLE_CAS_MAX = 8 };

/* Forward secrecy and AEAD only. */
static const char priorities[] =
    "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2:-RSA:-DHE-RSA:-GROUP-DH-ALL:-MAC-ALL:+AEAD";

/* A file, and the setting that names it in messages. */
struct source {
    const char *setting;
    const char *path;
};

/* A certificate and its key while they are loaded. */
struct pair {
    struct source cert;
    struct source key;
    bool is_for_server;
    struct tls_identity *pem;
    gnutls_certificate_credentials_t x509; /* receives both */
    struct tls_certs chain;                /* empty: the pair is not in use */
};

struct loading {
    const struct tls_settings *settings;
    struct tls_credentials *credentials;
    struct pair peer;
    struct pair client_port;
    struct pair check;
    struct tls_certs cas;
    bool has_large_check_ca;
    char cause[TLS_TRIAL_CAUSE_SIZE];
    char *message;
    size_t message_size;
};

/* The steps below return the cause of their failure, or NULL. This turns it into the caller's message. */
static bool passes(const struct loading *loading, struct source source, const char *cause)
{
    if (cause != NULL) {
        (void)snprintf(loading->message, loading->message_size, "%s = %.512s: %s", source.setting,
                       source.path, cause);
    }
    return cause == NULL;
}

/* ---- Certificates and keys ---- */

static const char *check_dates(struct loading *loading, gnutls_x509_crt_t cert)
{
    const int64_t now_s = (int64_t)(rk_wall_ms() / 1000);
    const int64_t from_s = gnutls_x509_crt_get_activation_time(cert);
    const int64_t until_s = gnutls_x509_crt_get_expiration_time(cert);
    char bound[TLS_TIME_SIZE];
    char now[TLS_TIME_SIZE];

    if (now_s >= from_s && now_s <= until_s) {
        return NULL;
    }
    (void)snprintf(loading->cause, sizeof loading->cause,
                   "the certificate %s %s; this machine's clock says %s",
                   now_s < from_s ? "is not valid before" : "expired at",
                   tls_time_text(now_s < from_s ? from_s : until_s, bound),
                   tls_time_text(now_s, now));
    return loading->cause;
}

static const char *check_purpose(const struct pair *pair)
{
    gnutls_x509_crt_t cert = pair->chain.at[0];

    if (pair->is_for_server) {
        return gnutls_x509_crt_check_key_purpose(cert, GNUTLS_KP_TLS_WWW_SERVER, 0)
                   ? NULL
                   : "the certificate is not for a server: it lacks serverAuth";
    }
    /* Whoever registers a check chooses the request that is sent with this certificate. */
    if (tls_has_role(cert)) {
        return "health checks must not present a member's certificate: it has the "
               "role " TLS_PEER_ROLE;
    }
    return gnutls_x509_crt_check_key_purpose(cert, GNUTLS_KP_TLS_WWW_CLIENT, 0)
               ? NULL
               : "the certificate is not for a client: it lacks clientAuth";
}

static const char *load_cert(struct loading *loading, struct pair *pair)
{
    const char *cause = tls_pem_read_file(pair->cert.path, &pair->pem->cert);

    if (cause != NULL) {
        return cause;
    }
    if (!tls_pem_parse_certs(&pair->pem->cert, &pair->chain) || pair->chain.count > TLS_CHAIN_MAX) {
        return "not a PEM certificate, or a chain of more than 8";
    }
    cause = check_purpose(pair);
    return cause != NULL ? cause : check_dates(loading, pair->chain.at[0]);
}

static const char *load_key(struct loading *loading, const struct pair *pair)
{
    static const char malformed[] = "not a PEM private key without a passphrase";
    const char *cause = tls_pem_read_file(pair->key.path, &pair->pem->key);
    gnutls_x509_privkey_t key = cause == NULL ? tls_pem_parse_key(&pair->pem->key) : NULL;

    if (key == NULL) {
        return cause != NULL ? cause : malformed;
    }
    const int error =
        gnutls_certificate_set_x509_key(pair->x509, pair->chain.at, (int)pair->chain.count, key);
    gnutls_x509_privkey_deinit(key);
    if (error == GNUTLS_E_CERTIFICATE_KEY_MISMATCH) {
        (void)snprintf(loading->cause, sizeof loading->cause,
                       "the key does not match the certificate in %s", pair->cert.setting);
        return loading->cause;
    }
    return error < 0 ? malformed : NULL;
}

static bool load_pair(struct loading *loading, struct pair *pair)
{
    return passes(loading, pair->cert, load_cert(loading, pair)) &&
           passes(loading, pair->key, load_key(loading, pair));
}

/* ---- CAs ---- */

static const char *read_cas(const char *path, struct tls_bundle *bundle, struct tls_certs *ret)
{
    const char *cause = tls_pem_read_file(path, &bundle->pem);

    if (cause == NULL && !tls_pem_parse_certs(&bundle->pem, ret)) {
        cause = "not a list of PEM certificates";
    }
    if (cause != NULL) {
        tls_pem_free(&bundle->pem);
    }
    return cause;
}

static const char *load_ca(struct loading *loading)
{
    const struct tls_certs *cas = &loading->cas;
    const char *cause = read_cas(loading->settings->ca, &loading->credentials->ca, &loading->cas);

    for (unsigned i = 0; cause == NULL && i < cas->count; i++) {
        if (gnutls_x509_crt_get_ca_status(cas->at[i], NULL) > 0 ||
            gnutls_x509_crt_check_issuer(cas->at[i], cas->at[i])) {
            return NULL;
        }
    }
    return cause != NULL ? cause : "none of these certificates is a CA's";
}

static void select_own_cas(const struct loading *loading)
{
    const struct tls_certs *chain = &loading->peer.chain;
    struct tls_bundle *own = &loading->credentials->own_ca;

    for (unsigned i = 0; i < loading->cas.count; i++) {
        for (unsigned link = 0; link < chain->count; link++) {
            if (gnutls_x509_crt_check_issuer(chain->at[link], loading->cas.at[i])) {
                (void)tls_pem_append_cert(&own->pem, loading->cas.at[i]);
                break;
            }
        }
    }
}

/* The trust list takes the parsed certificates over. */
static void trust_cas(struct loading *loading)
{
    gnutls_x509_trust_list_t list = NULL;
    const bool is_added = gnutls_x509_trust_list_init(&list, 0) == 0 &&
                          gnutls_x509_trust_list_add_cas(list, loading->cas.at, loading->cas.count,
                                                         GNUTLS_TL_USE_IN_TLS) >= 0;

    RK_ASSERT(is_added);
    loading->cas.count = 0;
    gnutls_certificate_set_trust_list(loading->credentials->x509, list, 0);
}

static const char *load_check_ca(struct loading *loading, const char *path)
{
    struct tls_certs cas = {.at = NULL};
    const char *cause = read_cas(path, &loading->credentials->check_ca, &cas);

    loading->has_large_check_ca = cause == NULL && cas.count > SMALL_BUNDLE_CAS_MAX;
    tls_certs_done(&cas);
    return cause;
}

/* The variable may be meant for other programs, so a bad value does not stop the node. */
static bool load_check_trust(struct loading *loading)
{
    const struct tls_settings *settings = loading->settings;

    if (settings->check_ca[0] != '\0') {
        return passes(loading, (struct source){"check-tls-ca", settings->check_ca},
                      load_check_ca(loading, settings->check_ca));
    }
    const char *cause =
        settings->system_ca[0] != '\0' ? load_check_ca(loading, settings->system_ca) : NULL;
    if (cause != NULL) {
        rk_log(RK_LOG_WARN, "tls", "ssl_cert_file_ignored", RK_TEXT("path", settings->system_ca),
               RK_TEXT("cause", cause), RK_TEXT("meaning", "health checks trust the system's CAs"),
               RK_END);
    }
    return true;
}

/* ---- The whole set ---- */

static bool load_files(struct loading *loading)
{
    const struct tls_settings *settings = loading->settings;
    const bool has_peers = settings->modes.peer != RK_PEER_TLS_OFF;
    const bool has_clients = settings->modes.client != RK_CLIENT_TLS_OFF;

    if ((has_peers && !load_pair(loading, &loading->peer)) ||
        (has_clients && !load_pair(loading, &loading->client_port)) ||
        (settings->check_cert[0] != '\0' && !load_pair(loading, &loading->check)) ||
        !load_check_trust(loading)) {
        return false;
    }
    if (has_peers || settings->modes.client_certs != RK_CLIENT_CERTS_OFF) {
        return passes(loading, (struct source){"tls-ca", settings->ca}, load_ca(loading));
    }
    if (settings->ca[0] != '\0' && (has_clients || settings->check_cert[0] != '\0')) {
        (void)load_ca(loading); /* only for its expiry, so it need not exist */
    }
    return true;
}

static void expire_by(struct rk_tls_modes *modes, struct tls_validity validity, const char *setting)
{
    if (validity.until_s == INT64_MAX) {
        return;
    }
    if (modes->expires_s == 0 || validity.renew_s < modes->renew_s) {
        modes->renew_s = validity.renew_s;
    }
    if (modes->expires_s == 0 || validity.until_s < modes->expires_s) {
        modes->expires_s = validity.until_s;
        modes->expiring = setting;
    }
}

static void find_expiry(const struct loading *loading)
{
    const struct pair *pairs[] = {&loading->peer, &loading->client_port, &loading->check};
    struct rk_tls_modes *modes = &loading->credentials->modes;

    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        /* The CA goes first: on the same date, a new certificate alone would not help. */
        expire_by(modes, tls_validity_of_issuers(&pairs[i]->chain, &loading->cas), "tls-ca");
        expire_by(modes, tls_validity_of(&pairs[i]->chain), pairs[i]->cert.setting);
    }
    if (loading->client_port.chain.count > 0) {
        /* Clients may know a renewed CA or another path to one, so only the first certificate counts. */
        modes->client_from_s =
            gnutls_x509_crt_get_activation_time(loading->client_port.chain.at[0]);
        modes->client_until_s =
            gnutls_x509_crt_get_expiration_time(loading->client_port.chain.at[0]);
    }
}

static void find_issuers(const struct loading *loading)
{
    const struct rk_tls_modes *modes = &loading->credentials->modes;
    struct tls_issuers *issuers = &loading->credentials->issuers;

    tls_issuer_find(&loading->peer.chain, &loading->cas, &issuers->peer);
    tls_issuer_find(&loading->client_port.chain, &loading->cas, &issuers->client_port);
    if (modes->peer != RK_PEER_TLS_OFF || modes->client_certs != RK_CLIENT_CERTS_OFF) {
        tls_trusted_list(&loading->cas, issuers);
    }
}

/* Verifies this node's certificate as its peers would, so that a bad one cannot isolate the node. */
static const char *check_as_peer(const struct loading *loading)
{
    struct tls_chain borrowed = {.count = loading->peer.chain.count};

    for (unsigned i = 0; i < borrowed.count; i++) {
        borrowed.certs[i] = loading->peer.chain.at[i];
    }
    return tls_verify(loading->credentials, &borrowed, TLS_PEER_PORT).cause;
}

static const char *shake_hands(struct loading *loading, const struct pair *pair,
                               const struct tls_identity *client, const struct tls_bundle *ca)
{
    const struct tls_trial trial = {.server = pair->x509,
                                    .priorities = loading->credentials->priorities,
                                    .client = client,
                                    .ca = ca};

    return tls_trial_run(&trial, loading->cause);
}

static bool prove(struct loading *loading, const struct pair *pair,
                  const struct tls_identity *client)
{
    return pair->chain.count == 0 ||
           passes(loading, pair->cert, shake_hands(loading, pair, client, NULL));
}

/* A node whose certificate only libcurl rejects works while no peer connects to it with TLS. A reload can keep
 * the previous credentials, but a refused start would take that node out of service. */
static bool prove_peer(struct loading *loading)
{
    const struct tls_credentials *credentials = loading->credentials;
    const struct pair *peer = &loading->peer;

    if (peer->chain.count == 0) {
        return true;
    }
    if (!passes(loading, peer->cert, check_as_peer(loading))) {
        return false;
    }
    const char *cause =
        shake_hands(loading, peer, peer->pem,
                    credentials->needs_all_cas ? &credentials->ca : &credentials->own_ca);
    if (cause == NULL || !loading->settings->is_startup) {
        return passes(loading, peer->cert, cause);
    }
    if (!prove(loading, peer, NULL)) {
        return false;
    }
    rk_log(RK_LOG_WARN, "tls", "peer_certificate_unusable", RK_TEXT("path", peer->cert.path),
           RK_TEXT("cause", cause),
           RK_TEXT("meaning", "TLS connections between nodes may fail, and reloads are refused"),
           RK_END);
    return true;
}

static void publish(struct tls_bundle *bundle, const char *setting)
{
    const char *cause = tls_bundle_publish(bundle);

    if (cause != NULL) {
        rk_log(RK_LOG_WARN, "tls", "ca_file_not_cached", RK_TEXT("setting", setting),
               RK_TEXT("cause", cause),
               RK_TEXT("meaning", "new connections that need these CAs parse them again"), RK_END);
    }
}

static bool load(struct loading *loading)
{
    struct tls_credentials *credentials = loading->credentials;

    if (!load_files(loading)) {
        return false;
    }
    find_expiry(loading);
    find_issuers(loading);
    const bool has_large_ca =
        loading->peer.chain.count > 0 && loading->cas.count > SMALL_BUNDLE_CAS_MAX;
    if (has_large_ca) {
        select_own_cas(loading);
    }
    credentials->needs_all_cas = credentials->own_ca.pem.size == 0;
    if (loading->cas.count > 0) {
        trust_cas(loading);
    }
    if (!prove_peer(loading) || !prove(loading, &loading->client_port, NULL) ||
        !prove(loading, &loading->check, loading->check.pem)) {
        return false;
    }
    if (has_large_ca) {
        publish(&credentials->ca, "tls-ca");
    }
    if (loading->has_large_check_ca) {
        publish(&credentials->check_ca,
                loading->settings->check_ca[0] != '\0' ? "check-tls-ca" : "SSL_CERT_FILE");
    }
    return true;
}

static gnutls_certificate_credentials_t x509_new(void)
{
    gnutls_certificate_credentials_t x509 = NULL;
    const int error = gnutls_certificate_allocate_credentials(&x509);

    RK_ASSERT(error == 0);
    return x509;
}

static struct tls_credentials *credentials_new(struct rk_tls_modes modes)
{
    struct tls_credentials *credentials = rk_heap_zalloc(1, sizeof *credentials);
    const bool is_made = gnutls_priority_init(&credentials->priorities, priorities, NULL) == 0 &&
                         gnutls_session_ticket_key_generate(&credentials->ticket_key) == 0;

    RK_ASSERT(is_made);
    credentials->holders = 1;
    credentials->modes = modes;
    credentials->modes.expires_s = 0;
    credentials->x509 = x509_new();
    credentials->peer_x509 = x509_new();
    return credentials;
}

static void identity_done(struct tls_identity *identity)
{
    tls_pem_free(&identity->cert);
    tls_pem_free(&identity->key);
}

struct tls_credentials *tls_credentials_load(const struct tls_settings *settings, char *message,
                                             size_t message_size)
{
    struct tls_credentials *credentials = credentials_new(settings->modes);
    struct tls_identity client_port = {.cert.data = NULL};
    const struct source cert = {"tls-cert", settings->cert};
    const struct source key = {"tls-key", settings->key};
    struct loading loading = {
        .settings = settings,
        .credentials = credentials,
        .peer = {cert, key, true, &credentials->peer, credentials->peer_x509, {NULL, 0}},
        .client_port = {cert, key, true, &client_port, credentials->x509, {NULL, 0}},
        .check = {.cert = {"check-tls-cert", settings->check_cert},
                  .key = {"check-tls-key", settings->check_key},
                  .pem = &credentials->check,
                  .x509 = x509_new()},
        .message_size = message_size,
    };

    loading.message = message;
    if (settings->client_cert[0] != '\0') {
        loading.client_port.cert = (struct source){"client-tls-cert", settings->client_cert};
        loading.client_port.key = (struct source){"client-tls-key", settings->client_key};
    }
    const bool is_good = load(&loading);
    tls_certs_done(&loading.peer.chain);
    tls_certs_done(&loading.client_port.chain);
    tls_certs_done(&loading.check.chain);
    tls_certs_done(&loading.cas);
    gnutls_certificate_free_credentials(loading.check.x509);
    identity_done(&client_port);
    if (!is_good) {
        tls_credentials_drop(credentials);
        return NULL;
    }
    return credentials;
}

void tls_credentials_drop(struct tls_credentials *credentials)
{
    if (credentials == NULL || atomic_fetch_sub(&credentials->holders, 1) > 1) {
        return;
    }
    gnutls_certificate_free_credentials(credentials->x509);
    gnutls_certificate_free_credentials(credentials->peer_x509);
    gnutls_priority_deinit(credentials->priorities);
    gnutls_memset(credentials->ticket_key.data, 0, credentials->ticket_key.size);
    gnutls_free(credentials->ticket_key.data);
    identity_done(&credentials->peer);
    identity_done(&credentials->check);
    tls_pem_free(&credentials->ca.pem);
    tls_pem_free(&credentials->own_ca.pem);
    tls_pem_free(&credentials->check_ca.pem);
    rk_heap_free(credentials);
}
