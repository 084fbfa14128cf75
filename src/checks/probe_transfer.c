#include "checks/probe_transfer.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/heap.h"
#include "checks/connector.h"
#include "checks/probe_headers.h"
#include "tls/credentials.h"

enum { CA_KEPT_S = 3600, NEVER_MS = 24 * 3600 * 1000 };

#define SET(transfer, option, value) \
    note((transfer), (curl_easy_setopt)((transfer)->easy, (option), (value)))

static void note(struct probe_transfer *transfer, CURLcode code)
{
    if (code != CURLE_OK) {
        transfer->refusal = code;
    }
}

static curl_socket_t on_open(void *context, curlsocktype purpose, struct curl_sockaddr *to)
{
    struct probe_transfer *transfer = context;

    (void)purpose;
    transfer->socket = connector_open(&to->addr, &transfer->address, transfer->port);
    transfer->open_errno = transfer->socket < 0 ? errno : 0;
    return transfer->socket;
}

static void set_route(struct probe_transfer *transfer)
{
    char address[RK_IP_TEXT_SIZE];
    char route[2 + PROBE_ENDPOINT_SIZE] = "::"; /* matches any host and port */

    rk_ip_write(transfer->address.bytes, address);
    probe_endpoint_write(address, transfer->port, route + 2);
    transfer->route = curl_slist_append(NULL, route);
    RK_ASSERT(transfer->route != NULL);
    SET(transfer, CURLOPT_CONNECT_TO, transfer->route);
    SET(transfer, CURLOPT_OPENSOCKETFUNCTION, on_open);
    SET(transfer, CURLOPT_OPENSOCKETDATA, transfer);
    SET(transfer, CURLOPT_PROXY, "");
    SET(transfer, CURLOPT_PROTOCOLS_STR, "http,https");
    SET(transfer, CURLOPT_FRESH_CONNECT, 1L);
    SET(transfer, CURLOPT_FORBID_REUSE, 1L);
    /* Disable this timer: there is only one address, and libcurl handles all expired timers in a single
     * call. */
    SET(transfer, CURLOPT_HAPPY_EYEBALLS_TIMEOUT_MS, (long)NEVER_MS);
    /* Disable the DNS cache: libcurl also caches literal addresses, and scans the cache after each
     * transfer. */
    SET(transfer, CURLOPT_DNS_CACHE_TIMEOUT, 0L);
}

/* Loading the system CAs takes tens of milliseconds. The multi handle caches them, but only for transfers
 * without a CA directory. */
static void set_trust(struct probe_transfer *transfer, const struct probe_plan *plan,
                      const struct tls_credentials *credentials)
{
    if (plan->verifies && credentials != NULL && credentials->check_ca.pem.size > 0) {
        note(transfer, tls_client_trust(transfer->easy, &credentials->check_ca));
        return;
    }
    (void)curl_easy_setopt(transfer->easy, CURLOPT_CAPATH, NULL);
    (void)curl_easy_setopt(transfer->easy, CURLOPT_CA_CACHE_TIMEOUT, (long)CA_KEPT_S);
    if (!plan->verifies) {
        SET(transfer, CURLOPT_CAINFO, NULL);
    }
}

static void set_tls(struct probe_transfer *transfer, const struct probe_plan *plan,
                    struct tls_state *tls)
{
    struct tls_credentials *credentials = tls != NULL ? tls_hold(tls) : NULL;

    set_trust(transfer, plan, credentials);
    if (credentials != NULL && credentials->check.cert.size > 0) {
        note(transfer, tls_client_identify(transfer->easy, &credentials->check));
    }
    tls_credentials_drop(credentials);
    /* A resumed session would skip the certificates, which a reload may have replaced. */
    SET(transfer, CURLOPT_SSL_SESSIONID_CACHE, 0L);
    SET(transfer, CURLOPT_SSL_VERIFYPEER, plan->verifies ? 1L : 0L);
    SET(transfer, CURLOPT_SSL_VERIFYHOST, plan->verifies ? 2L : 0L);
    SET(transfer, CURLOPT_SSL_ENABLE_ALPN, plan->kind == PROBE_KIND_TCP ? 0L : 1L);
}

/* libcurl takes the TLS server name from the URL, so an explicit Host header must keep the original host. */
static void set_server_name(struct probe_transfer *transfer, const struct probe_plan *plan)
{
    char name[PROBE_ENDPOINT_SIZE];

    for (const struct curl_slist *at = plan->headers; at != NULL; at = at->next) {
        transfer->headers = curl_slist_append(transfer->headers, at->data);
        RK_ASSERT(transfer->headers != NULL);
    }
    probe_endpoint_write(plan->url.host, plan->url.port == 443 ? 0 : plan->url.port, name);
    probe_headers_default(&transfer->headers, "Host", name);
    probe_endpoint_write(plan->server_name, 0, name);
    if (curl_url_set(transfer->url, CURLUPART_HOST, name, 0) != CURLUE_OK) {
        note(transfer, CURLE_URL_MALFORMAT);
    }
}

static void set_url(struct probe_transfer *transfer, const struct probe_plan *plan)
{
    transfer->url = curl_url_dup(plan->url.parsed);
    RK_ASSERT(transfer->url != NULL);
    if (plan->url.is_tls && plan->server_name[0] != '\0') {
        set_server_name(transfer, plan);
    }
    SET(transfer, CURLOPT_CURLU, transfer->url);
}

static long version_of(const struct probe_plan *plan)
{
    if (plan->kind != PROBE_KIND_GRPC) {
        return CURL_HTTP_VERSION_1_1;
    }
    return plan->url.is_tls ? CURL_HTTP_VERSION_2TLS : CURL_HTTP_VERSION_2_PRIOR_KNOWLEDGE;
}

/* Some servers reject these methods without a Content-Length. */
static bool has_body(const struct probe_plan *plan)
{
    return plan->body.size > 0 || strcmp(plan->method, "POST") == 0 ||
           strcmp(plan->method, "PUT") == 0 || strcmp(plan->method, "PATCH") == 0;
}

static void set_request(struct probe_transfer *transfer, const struct probe_plan *plan)
{
    SET(transfer, CURLOPT_CONNECT_ONLY, plan->kind == PROBE_KIND_TCP ? 1L : 0L);
    SET(transfer, CURLOPT_HTTP_VERSION, version_of(plan));
    SET(transfer, CURLOPT_HTTPHEADER,
        transfer->headers != NULL ? transfer->headers : plan->headers);
    SET(transfer, CURLOPT_CUSTOMREQUEST, plan->method);
    if (strcmp(plan->method, "HEAD") == 0) {
        SET(transfer, CURLOPT_NOBODY, 1L);
    } else if (has_body(plan)) {
        SET(transfer, CURLOPT_POSTFIELDSIZE, (long)plan->body.size);
        SET(transfer, CURLOPT_POSTFIELDS, plan->body.size > 0 ? (const char *)plan->body.data : "");
    }
}

static void set_answer(struct probe_transfer *transfer)
{
    SET(transfer, CURLOPT_HEADERFUNCTION, probe_answer_on_header);
    SET(transfer, CURLOPT_HEADERDATA, &transfer->answer);
    SET(transfer, CURLOPT_WRITEFUNCTION, probe_answer_on_body);
    SET(transfer, CURLOPT_WRITEDATA, &transfer->answer);
    SET(transfer, CURLOPT_ERRORBUFFER, transfer->error);
    SET(transfer, CURLOPT_HTTP_CONTENT_DECODING, 0L);
}

struct probe_transfer *probe_transfer_new(const struct probe_plan *plan,
                                          const struct target_address *address,
                                          struct tls_state *tls, void *owner)
{
    struct probe_transfer *transfer = rk_heap_alloc(sizeof *transfer);

    *transfer = (struct probe_transfer){
        .easy = curl_easy_init(), .address = *address, .port = plan->url.port, .socket = -1};
    RK_ASSERT(transfer->easy != NULL);
    SET(transfer, CURLOPT_PRIVATE, owner);
    SET(transfer, CURLOPT_NOSIGNAL, 1L);
    set_route(transfer);
    set_url(transfer, plan);
    set_request(transfer, plan);
    set_answer(transfer);
    if (plan->url.is_tls) {
        set_tls(transfer, plan, tls);
    }
    return transfer;
}

struct probe_transfer *probe_transfer_connect(const struct target_address *address, uint16_t port)
{
    struct probe_transfer *transfer = rk_heap_alloc(sizeof *transfer);

    *transfer = (struct probe_transfer){.address = *address, .port = port};
    transfer->open_errno = connector_connect(address, port, &transfer->socket);
    return transfer;
}

void probe_transfer_free(struct probe_transfer *transfer)
{
    if (transfer->easy == NULL && transfer->socket >= 0) {
        (void)close(transfer->socket);
    }
    curl_easy_cleanup(transfer->easy);
    curl_url_cleanup(transfer->url);
    curl_slist_free_all(transfer->route);
    curl_slist_free_all(transfer->headers);
    rk_heap_free(transfer);
}

static int errno_of(const struct probe_transfer *transfer)
{
    long number = 0;

    if (transfer->easy != NULL) {
        (void)curl_easy_getinfo(transfer->easy, CURLINFO_OS_ERRNO, &number);
    }
    return transfer->open_errno != 0 ? transfer->open_errno : (int)number;
}

enum probe_connection probe_transfer_connection(const struct probe_transfer *transfer,
                                                CURLcode code)
{
    const int number = errno_of(transfer);

    if (number == EMFILE || number == ENFILE || number == ENOBUFS || number == ENOMEM) {
        return PROBE_NO_SOCKET;
    }
    if (transfer->socket < 0) {
        return PROBE_NOT_TRIED;
    }
    if (number == ECONNRESET ||
        (code != CURLE_COULDNT_CONNECT && code != CURLE_OPERATION_TIMEDOUT)) {
        return PROBE_ANSWERED;
    }
    return number == ECONNREFUSED ? PROBE_REFUSED : PROBE_SILENT;
}

/* libcurl has limits of its own on the length and number of header lines. It reports them as
 * CURLE_TOO_LARGE since 8.6 and as CURLE_OUT_OF_MEMORY before. */
static bool has_oversized_headers(const struct probe_answer *answer, CURLcode code)
{
    const int too_large = 100; /* by number: the library may be newer than its header */

    return answer->head_size > PROBE_HEAD_SIZE_MAX ||
           (answer->head_size > 0 && (code == CURLE_OUT_OF_MEMORY || (int)code == too_large));
}

const char *probe_transfer_fault(struct probe_transfer *transfer, CURLcode code)
{
    char text[CURL_ERROR_SIZE];

    if (has_oversized_headers(&transfer->answer, code)) {
        return "the answer's headers are too many or larger than 64 KiB";
    }
    /* libcurl's message includes the elapsed time, which would change the check's output on every run. */
    if (errno_of(transfer) != 0) {
        (void)snprintf(transfer->error, sizeof transfer->error, "%s",
                       strerror_r(errno_of(transfer), text, sizeof text));
        transfer->error[0] = (char)tolower((unsigned char)transfer->error[0]);
    }
    return transfer->error[0] != '\0' ? transfer->error : curl_easy_strerror(code);
}

const char *probe_transfer_location(const struct probe_transfer *transfer)
{
    const uint32_t status = transfer->answer.status;
    const bool is_redirect = (status >= 301 && status <= 303) || status == 307 || status == 308;
    struct curl_header *header = NULL;

    if (!is_redirect ||
        curl_easy_header(transfer->easy, "Location", 0, CURLH_HEADER, -1, &header) != CURLHE_OK) {
        return NULL;
    }
    return header->value;
}
