#include "network/link_tls.h"

#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "base/assert.h"
#include "tls/credentials.h"
#include "tls/report.h"

enum { URL_SIZE = 1024, CONNECT_ROUND_TRIPS = 3 };

static bool set_trust(struct link_tls *tls, CURL *easy)
{
    const struct tls_credentials *credentials = tls->credentials;

    tls->has_all_cas = credentials->needs_all_cas;
    return tls_client_trust(easy, tls->has_all_cas ? &credentials->ca : &credentials->own_ca) ==
           CURLE_OK;
}

static bool set_credentials(struct link_tls *tls, CURL *easy)
{
    return tls_client_identify(easy, &tls->credentials->peer) == CURLE_OK && set_trust(tls, easy) &&
           curl_easy_setopt(easy, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_SSL_SESSIONID_CACHE, 0L) == CURLE_OK;
}

long link_tls_connect_ms(const struct link_tls *tls, uint32_t connect_timeout_ms)
{
    return (long)connect_timeout_ms * (tls->is_on ? CONNECT_ROUND_TRIPS : 1);
}

/* Applies the current credentials. If that fails, only http stays allowed, so every https request fails. */
static void follow(struct link_tls *tls, struct tls_state *state, CURL *easy,
                   uint32_t connect_timeout_ms)
{
    struct tls_credentials *credentials = tls_hold(state);

    link_tls_done(tls);
    tls->credentials = credentials;
    tls->generation = credentials->generation;
    tls->is_on = credentials->modes.peer >= RK_PEER_TLS_SEND;
    const bool is_ready = tls->is_on && set_credentials(tls, easy);
    const bool is_set =
        curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, is_ready ? "https" : "http") == CURLE_OK &&
        curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, tls->is_on ? tls->error : NULL) == CURLE_OK &&
        curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS,
                         link_tls_connect_ms(tls, connect_timeout_ms)) == CURLE_OK;
    RK_ASSERT(is_set);
}

void link_tls_done(struct link_tls *tls)
{
    tls_credentials_drop(tls->credentials);
}

/* Keeps the port in the URL, because libcurl uses it to count connections per peer. */
static const char *role_url(const char *url, char ret[URL_SIZE])
{
    const char *address = url + strlen("http://");
    const size_t size = strcspn(address, "/");
    const char *port = memrchr(address, ':', size);

    (void)snprintf(ret, URL_SIZE, "https://" TLS_PEER_ROLE "%s",
                   port != NULL ? port : address + size);
    return ret;
}

void link_tls_aim(struct link_tls *tls, struct tls_state *state, CURL *easy, const char *url,
                  uint32_t connect_timeout_ms)
{
    char room[URL_SIZE];

    if (tls->generation != tls_generation(state) ||
        (tls->is_on && tls->has_all_cas != tls->credentials->needs_all_cas)) {
        follow(tls, state, easy, connect_timeout_ms);
    }
    const CURLcode code =
        curl_easy_setopt(easy, CURLOPT_URL, tls->is_on ? role_url(url, room) : url);
    RK_ASSERT(code == CURLE_OK);
}

bool link_tls_widen_trust(struct link_tls *tls, CURL *easy, CURLcode code)
{
    if (code != CURLE_PEER_FAILED_VERIFICATION || !tls->is_on || tls->has_all_cas) {
        return false;
    }
    tls->credentials->needs_all_cas = true;
    return set_trust(tls, easy);
}

static const char *cause_of(const struct link_tls *tls, CURLcode code)
{
    if (strstr(tls->error, "wrong version number") != NULL) {
        return "it answers in plain HTTP: its peer-tls is off";
    }
    const bool is_of_tls = code == CURLE_SSL_CONNECT_ERROR ||
                           code == CURLE_PEER_FAILED_VERIFICATION ||
                           code == CURLE_SSL_CERTPROBLEM || code == CURLE_SSL_CACERT_BADFILE ||
                           strstr(tls->error, " alert ") != NULL;
    return is_of_tls ? tls->error : NULL;
}

void link_tls_report(const struct link_tls *tls, const char *address, CURLcode code)
{
    const char *cause = tls->is_on ? cause_of(tls, code) : NULL;

    if (cause != NULL) {
        tls_report_fault("peer_handshake_failed", address, cause);
    }
}

void link_tls_report_refusal(CURL *easy, struct rk_bytes text)
{
    char cause[CURL_ERROR_SIZE];
    char *address = NULL;

    (void)curl_easy_getinfo(easy, CURLINFO_PRIMARY_IP, &address);
    (void)snprintf(cause, sizeof cause, "%.*s", (int)text.size,
                   text.size > 0 ? (const char *)text.data : "");
    tls_report_fault("refused_by_peer", address != NULL ? address : "", cause);
}

void link_tls_end_idle(int socket)
{
    char bytes[256];

    if (curl_version_info(CURLVERSION_NOW)->version_num < CURL_VERSION_BITS(8, 14, 0) &&
        recvfrom(socket, bytes, sizeof bytes, MSG_DONTWAIT, NULL, NULL) > 0) {
        (void)shutdown(socket, SHUT_RDWR);
    }
}
