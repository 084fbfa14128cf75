/* fuzz_tls_first_bytes.c -- sends arbitrary bytes to a port that requires TLS. Only health requests may
 * reach the handler, the event loop must become idle, and nothing may leak.
 *
 * Input: one byte that selects where the rest is split, then the first bytes from a trusted proxy. */
#include <gnutls/x509.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "fuzz/fuzz.h"
#include "http/server.h"

enum { INPUT_SIZE_MAX = 20000, RUNS_MAX = 10000, YEAR_S = 365 * 86400 };

static void must(bool is_done)
{
    RK_ASSERT(is_done);
}

static void keep_as_file(gnutls_datum_t pem, char path[TLS_PATH_SIZE])
{
    const int file = memfd_create("pem", MFD_CLOEXEC);

    must(write(file, pem.data, pem.size) == (ssize_t)pem.size);
    (void)snprintf(path, TLS_PATH_SIZE, "/proc/self/fd/%d", file);
    gnutls_free(pem.data);
}

static void make_cert(gnutls_x509_privkey_t key, char path[TLS_PATH_SIZE])
{
    gnutls_x509_crt_t cert = NULL;
    gnutls_datum_t pem = {0};

    must(gnutls_x509_crt_init(&cert) == 0 && gnutls_x509_crt_set_key(cert, key) == 0 &&
         gnutls_x509_crt_set_version(cert, 3) == 0 &&
         gnutls_x509_crt_set_serial(cert, "1", 1) == 0 &&
         gnutls_x509_crt_set_dn(cert, "CN=fuzz", NULL) == 0 &&
         gnutls_x509_crt_set_activation_time(cert, time(NULL) - YEAR_S) == 0 &&
         gnutls_x509_crt_set_expiration_time(cert, time(NULL) + YEAR_S) == 0 &&
         gnutls_x509_crt_sign2(cert, cert, key, GNUTLS_DIG_SHA256, 0) == 0 &&
         gnutls_x509_crt_export2(cert, GNUTLS_X509_FMT_PEM, &pem) == 0);
    keep_as_file(pem, path);
    gnutls_x509_crt_deinit(cert);
}

static struct tls_state *make_state(void)
{
    struct tls_settings settings = {.modes.client = RK_CLIENT_TLS_REQUIRE};
    struct tls_state *state = NULL;
    gnutls_x509_privkey_t key = NULL;
    gnutls_datum_t pem = {0};

    must(gnutls_x509_privkey_init(&key) == 0 &&
         gnutls_x509_privkey_generate(key, GNUTLS_PK_ECDSA, 256, 0) == 0 &&
         gnutls_x509_privkey_export2(key, GNUTLS_X509_FMT_PEM, &pem) == 0);
    keep_as_file(pem, settings.key);
    make_cert(key, settings.cert);
    gnutls_x509_privkey_deinit(key);
    must(tls_state_new(&settings, NULL, NULL, &state, NULL, 0) == RK_OK);
    return state;
}

static void on_request(void *context, struct http_exchange *exchange,
                       const struct http_request *request)
{
    struct http_response response;

    (void)context;
    must(strncmp(request->target, "/healthz", 8) == 0 ||
         strncmp(request->target, "/readyz", 7) == 0);
    http_response_init(&response, 16);
    http_response_text(&response, 200, "ok");
    http_exchange_respond(exchange, &response);
}

static struct http_server *server_new(void)
{
    static struct http_server_options options = {.on_request = on_request, .connections_max = 8};

    if (options.tls == NULL) {
        rk_log_set_level(RK_LOG_ERROR);
        options.tls = make_state();
        must(rk_networks_parse("::/0", &options.trusted_proxies));
    }
    return http_server_new(&options);
}

static void feed(struct http_server *server, int socket, const uint8_t *data, size_t size)
{
    const uint64_t now_ms = rk_monotonic_ms();
    int runs = 0;

    (void)send(socket, data, size, MSG_NOSIGNAL);
    do {
        http_server_run(server, now_ms);
        must(++runs < RUNS_MAX);
    } while (http_server_deadline_ms(server, now_ms) <= now_ms);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    int ends[2];

    if (size == 0 || size > INPUT_SIZE_MAX) {
        return 0;
    }
    const size_t first = data[0] % size;
    struct http_server *server = server_new();
    must(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends) == 0);
    must(http_server_add(server, ends[0]) == RK_OK);
    feed(server, ends[1], data + 1, first);
    feed(server, ends[1], data + 1 + first, size - 1 - first);
    (void)close(ends[1]);
    http_server_run(server, rk_monotonic_ms());
    http_server_free(server);
    return 0;
}
