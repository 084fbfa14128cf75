#include "tls/report.h"

#include <pthread.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/crc32c.h"
#include "base/log.h"

enum { WINDOW_MS = 10000, LINES_MAX = 32, HOUR_S = 3600 };

static struct {
    pthread_mutex_t lock;
    uint64_t until_ms;
    uint32_t count;
    uint32_t said[LINES_MAX];
} window = {.lock = PTHREAD_MUTEX_INITIALIZER};

const char *tls_time_text(int64_t time_s, char ret[TLS_TIME_SIZE])
{
    const time_t seconds = (time_t)time_s;
    struct tm parts;

    if (time_s == 0 || gmtime_r(&seconds, &parts) == NULL ||
        strftime(ret, TLS_TIME_SIZE, "%Y-%m-%dT%H:%M:%SZ", &parts) == 0) {
        ret[0] = '\0';
    }
    return ret;
}

void tls_report_modes(const char *event, struct rk_tls_modes modes)
{
    char expires[TLS_TIME_SIZE];

    rk_log(RK_LOG_INFO, "tls", event, RK_TEXT("client_tls", rk_client_tls_name(modes.client)),
           RK_TEXT("peer_tls", rk_peer_tls_name(modes.peer)),
           RK_TEXT("client_certs", rk_client_certs_name(modes.client_certs)),
           RK_TEXT("expires", tls_time_text(modes.expires_s, expires)), RK_END);
}

void tls_report_expiry(struct rk_tls_modes modes, int64_t *next_s)
{
    const int64_t now_s = (int64_t)(rk_wall_ms() / 1000);
    const bool is_over = now_s > modes.expires_s;
    char expires[TLS_TIME_SIZE];

    if (modes.expires_s == 0 || now_s < modes.renew_s || now_s < *next_s) {
        return;
    }
    *next_s = is_over || now_s + HOUR_S < modes.expires_s ? now_s + HOUR_S : modes.expires_s + 1;
    rk_log(is_over ? RK_LOG_ERROR : RK_LOG_WARN, "tls",
           is_over ? "certificate_expired" : "certificate_expires_soon",
           RK_TEXT("expires", tls_time_text(modes.expires_s, expires)),
           RK_TEXT("setting", modes.expiring),
           RK_TEXT("meaning", "new connections will fail once the certificate expires: renew the "
                              "certificate that this setting names, then reload"),
           RK_END);
}

static bool window_takes(uint32_t line, uint64_t now_ms)
{
    if (now_ms >= window.until_ms) {
        window.until_ms = now_ms + WINDOW_MS;
        window.count = 0;
    }
    for (uint32_t i = 0; i < window.count; i++) {
        if (window.said[i] == line || window.count == LINES_MAX) {
            return false;
        }
    }
    window.said[window.count++] = line;
    return true;
}

void tls_report_fault(const char *event, const char *address, const char *cause)
{
    const uint32_t line = rk_crc32c(rk_crc32c(0, event, strlen(event)), cause, strlen(cause));

    (void)pthread_mutex_lock(&window.lock);
    const bool is_new = window_takes(line, rk_monotonic_ms());
    (void)pthread_mutex_unlock(&window.lock);
    if (is_new) {
        rk_log(RK_LOG_WARN, "tls", event, RK_TEXT("address", address), RK_TEXT("cause", cause),
               RK_END);
    }
}

void tls_report_refusal(enum tls_port port, const uint8_t from[RK_IP_SIZE], const char *cause)
{
    char address[RK_IP_TEXT_SIZE];

    rk_ip_write(from, address);
    tls_report_fault(port == TLS_PEER_PORT ? "peer_connection_refused"
                                           : "client_connection_refused",
                     address, cause);
}
