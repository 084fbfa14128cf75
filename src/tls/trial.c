/* trial.c -- see trial.h. */
#include "tls/trial.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/log.h"
#include "tls/state.h"

enum { TIMEOUT_MS = 30000, BACKLOG = 16 };

struct ends {
    int listener;
    struct sockaddr_un address; /* abstract, chosen by the kernel */
    int socket;                 /* the server's; -1: not accepted yet */
    gnutls_session_t server;
    int server_result; /* GNUTLS_E_AGAIN: in progress */
    CURL *client;
    CURLcode client_result; /* CURLE_AGAIN: in progress */
    char client_error[CURL_ERROR_SIZE];
};

/* A socket pair would be simpler, but libcurl 7.88 cannot take over a socket that is already connected. */
static bool listener_open(struct ends *ends)
{
    struct sockaddr *address = (struct sockaddr *)&ends->address;
    socklen_t size = sizeof ends->address;

    ends->address.sun_family = AF_UNIX;
    ends->listener = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    return ends->listener >= 0 && bind(ends->listener, address, sizeof(sa_family_t)) == 0 &&
           getsockname(ends->listener, address, &size) == 0 && listen(ends->listener, BACKLOG) == 0;
}

static CURLcode client_open(struct ends *ends, const struct tls_trial *trial)
{
    CURL *easy = curl_easy_init();

    RK_ASSERT(easy != NULL);
    ends->client = easy;
    const CURLcode codes[] = {
        curl_easy_setopt(easy, CURLOPT_URL, "https://" TLS_PEER_ROLE),
        curl_easy_setopt(easy, CURLOPT_CONNECT_ONLY, 1L),
        curl_easy_setopt(easy, CURLOPT_PROXY, ""),
        curl_easy_setopt(easy, CURLOPT_ABSTRACT_UNIX_SOCKET, ends->address.sun_path + 1),
        curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L),
        curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, (long)TIMEOUT_MS),
        curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, ends->client_error),
        curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, trial->ca != NULL ? 1L : 0L),
        curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, trial->ca != NULL ? 2L : 0L),
        tls_client_trust(easy, trial->ca != NULL ? trial->ca : &(struct tls_bundle){.path = NULL}),
        trial->client != NULL ? tls_client_identify(easy, trial->client) : CURLE_OK,
    };
    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        if (codes[i] != CURLE_OK) {
            return codes[i];
        }
    }
    return CURLE_AGAIN;
}

static void server_open(struct ends *ends, const struct tls_trial *trial)
{
    const bool is_set =
        gnutls_init(&ends->server, GNUTLS_SERVER | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL) == 0 &&
        gnutls_credentials_set(ends->server, GNUTLS_CRD_CERTIFICATE, trial->server) == 0 &&
        gnutls_priority_set(ends->server, trial->priorities) == 0;

    RK_ASSERT(is_set);
    gnutls_certificate_server_set_request(ends->server, trial->client != NULL ? GNUTLS_CERT_REQUIRE
                                                                              : GNUTLS_CERT_IGNORE);
    gnutls_handshake_set_timeout(ends->server, TIMEOUT_MS);
}

/* Any process can connect to an abstract address, so connections of others are dropped. */
static void server_accept(struct ends *ends)
{
    const int socket = accept4(ends->listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
    struct ucred from;
    socklen_t size = sizeof from;

    if (socket < 0) {
        ends->server_result = errno == EAGAIN ? GNUTLS_E_AGAIN : GNUTLS_E_PULL_ERROR;
    } else if (getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &from, &size) == 0 &&
               from.pid == getpid()) {
        ends->socket = socket;
        gnutls_transport_set_int(ends->server, socket);
    } else {
        (void)close(socket);
    }
}

static void server_step(struct ends *ends)
{
    if (ends->socket < 0) {
        server_accept(ends);
        return;
    }
    const int result = gnutls_handshake(ends->server);
    ends->server_result = result == 0 || gnutls_error_is_fatal(result) ? result : GNUTLS_E_AGAIN;
}

static bool has_failed(const struct ends *ends)
{
    return (ends->client_result != CURLE_OK && ends->client_result != CURLE_AGAIN) ||
           (ends->server_result != 0 && ends->server_result != GNUTLS_E_AGAIN);
}

/* The ends take turns, so one of them can always proceed and nothing has to wait. Both have a timeout. */
static void shake_hands(struct ends *ends)
{
    CURLM *multi = curl_multi_init();
    int count = 0;

    RK_ASSERT(multi != NULL);
    CURLMcode code = curl_multi_add_handle(multi, ends->client);
    while (!has_failed(ends) && (ends->client_result != CURLE_OK || ends->server_result != 0)) {
        code = code != CURLM_OK ? code : curl_multi_perform(multi, &count);
        RK_ASSERT(code == CURLM_OK);
        const CURLMsg *message = curl_multi_info_read(multi, &count);
        if (message != NULL) {
            ends->client_result = message->data.result;
        }
        if (!has_failed(ends) && ends->server_result != 0) {
            server_step(ends);
        }
    }
    (void)curl_multi_remove_handle(multi, ends->client);
    (void)curl_multi_cleanup(multi);
}

static const char *failure_of(const struct ends *ends)
{
    if (ends->server_result == GNUTLS_E_NO_CIPHER_SUITES ||
        ends->server_result == GNUTLS_E_KEY_USAGE_VIOLATION) {
        return "the key cannot sign: its type is not supported, or the certificate's key usage "
               "lacks digitalSignature";
    }
    if (ends->server_result != 0 && ends->server_result != GNUTLS_E_AGAIN) {
        return gnutls_strerror(ends->server_result);
    }
    if (ends->client_result == CURLE_NOT_BUILT_IN) {
        return "this libcurl takes no certificates from memory: use one built with OpenSSL";
    }
    return ends->client_error[0] != '\0' ? ends->client_error
                                         : curl_easy_strerror(ends->client_result);
}

static void run(struct ends *ends, const struct tls_trial *trial)
{
    const CURLcode code = curl_global_init(CURL_GLOBAL_DEFAULT);

    RK_ASSERT(code == CURLE_OK);
    server_open(ends, trial);
    ends->client_result = client_open(ends, trial);
    shake_hands(ends);
    curl_easy_cleanup(ends->client);
    curl_global_cleanup();
    gnutls_deinit(ends->server);
    if (ends->socket >= 0) {
        (void)close(ends->socket);
    }
}

const char *tls_trial_run(const struct tls_trial *trial, char cause[TLS_TRIAL_CAUSE_SIZE])
{
    struct ends ends = {.socket = -1, .server_result = GNUTLS_E_AGAIN};
    const char *failure = NULL;

    if (listener_open(&ends)) {
        run(&ends, trial);
        failure = has_failed(&ends) ? failure_of(&ends) : NULL;
    } else if (errno == EAFNOSUPPORT || errno == EPERM || errno == EACCES) {
        /* A sandbox forbids Unix sockets, which the node does not otherwise need. */
        rk_log(RK_LOG_WARN, "tls", "test_handshake_skipped", RK_TEXT("cause", strerror(errno)),
               RK_TEXT("meaning", "cannot open a Unix socket; the certificate is used untested"),
               RK_END);
    } else {
        failure = strerror(errno);
    }
    if (failure != NULL) {
        (void)snprintf(cause, TLS_TRIAL_CAUSE_SIZE, "a test handshake failed: %s", failure);
    }
    if (ends.listener >= 0) {
        (void)close(ends.listener);
    }
    return failure != NULL ? cause : NULL;
}
