/* connections.c -- see connections.h. */
#include "cli/connections.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/assert.h"
#include "cli/backoff.h"

enum { LIFETIME_MS_MAX = 3600 * 1000, IDLE_S = 4, DEAD_MS = 8000 };

static CURLSH *share;
static uint64_t expires_ms; /* 0: `share` is NULL, or only running requests may use it */
static curl_socket_t last_socket = CURL_SOCKET_BAD;

/* A child command must not inherit an authenticated connection. Keepalive alone would not end a connection on which a
 * request is still unacknowledged. */
static int on_open(void *context, curl_socket_t socket, curlsocktype purpose)
{
    (void)purpose;
    if (context != NULL) {
        (void)setsockopt(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, context, sizeof(unsigned));
    }
    return fcntl(socket, F_SETFD, FD_CLOEXEC) == 0 ? CURL_SOCKOPT_OK : CURL_SOCKOPT_ERROR;
}

/* A forked supervisor process has a copy of the descriptor, so close() alone would not end the connection. */
static int on_close(void *context, curl_socket_t socket)
{
    (void)context;
    last_socket = socket == last_socket ? CURL_SOCKET_BAD : last_socket;
    (void)shutdown(socket, SHUT_RDWR);
    return close(socket);
}

void connections_clear(void)
{
    expires_ms = 0;
    if (share != NULL && curl_share_cleanup(share) == CURLSHE_OK) {
        share = NULL;
    }
}

void connections_abandon(void)
{
    share = NULL;
    expires_ms = 0;
    last_socket = CURL_SOCKET_BAD;
}

void connections_watch(CURL *easy)
{
    static unsigned dead_ms = DEAD_MS;

    curl_easy_setopt(easy, CURLOPT_TCP_KEEPALIVE, 1L);
    curl_easy_setopt(easy, CURLOPT_TCP_KEEPIDLE, (long)IDLE_S);
    curl_easy_setopt(easy, CURLOPT_TCP_KEEPINTVL, 1L);
    curl_easy_setopt(easy, CURLOPT_SOCKOPTFUNCTION, on_open);
    curl_easy_setopt(easy, CURLOPT_SOCKOPTDATA, &dead_ms);
}

void connections_attach(CURL *easy, bool is_repeatable)
{
    if (rk_boottime_ms() >= expires_ms) {
        connections_clear();
        if (share != NULL) { /* a parallel request still uses it, so this one bypasses the cache */
            return;
        }
        share = curl_share_init();
        RK_ASSERT(share != NULL);
        curl_share_setopt(share, CURLSHOPT_SHARE, CURL_LOCK_DATA_SSL_SESSION);
        curl_share_setopt(share, CURLSHOPT_SHARE, CURL_LOCK_DATA_CONNECT);
        expires_ms = rk_boottime_ms() + jitter_ms(LIFETIME_MS_MAX);
    }
    curl_easy_setopt(easy, CURLOPT_SHARE, share);
    curl_easy_setopt(easy, CURLOPT_PRIVATE, share);
    curl_easy_setopt(easy, CURLOPT_SOCKOPTFUNCTION, on_open);
    curl_easy_setopt(easy, CURLOPT_CLOSESOCKETFUNCTION, on_close);
    curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT, (long)!is_repeatable);
    curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, (long)!is_repeatable);
}

/* Only the socket of an attached request is recorded, because only on_close() can report that it was closed. */
void connections_record(CURL *easy)
{
    char *attached = NULL;

    last_socket = CURL_SOCKET_BAD;
    if (curl_easy_getinfo(easy, CURLINFO_PRIVATE, &attached) == CURLE_OK && attached != NULL) {
        curl_easy_getinfo(easy, CURLINFO_ACTIVESOCKET, &last_socket);
    }
}

void connections_disconnect(void)
{
    if (last_socket != CURL_SOCKET_BAD) {
        (void)shutdown(last_socket, SHUT_RDWR);
    }
}
