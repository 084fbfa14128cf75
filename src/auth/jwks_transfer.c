#include "auth/jwks_transfer.h"

#include <netinet/in.h>
#include <stdio.h>

#include "auth/jose.h"
#include "auth/jwt.h"
#include "base/heap.h"
#include "base/net/network.h"
#include "base/text/json_write.h"
#include "tls/client.h"
#include "tls/system_cas.h"

enum { REDIRECTS_MAX = 3 };

static size_t on_body(char *data, size_t size, size_t count, void *context)
{
    struct rk_buf *body = context;

    rk_buf_append(body, data, size * count);
    return body->overflowed ? 0 : size * count;
}

static bool trust_set(CURL *easy, struct rk_bytes ca_pem)
{
    if (ca_pem.size == 0) {
        tls_system_cas_trust(easy);
        return true;
    }
    const struct tls_bundle bundle = {.pem = {rk_heap_alloc(ca_pem.size), ca_pem.size}};
    rk_bytes_copy(bundle.pem.data, ca_pem);
    const CURLcode result = tls_client_trust(easy, &bundle);
    rk_heap_free(bundle.pem.data);
    return result == CURLE_OK;
}

static curl_socket_t loopback_open(void *context, curlsocktype purpose, struct curl_sockaddr *to)
{
    struct sockaddr_in address;

    (void)context;
    (void)purpose;
    memcpy(&address, &to->addr, sizeof(address));
    return to->family == AF_INET && ntohl(address.sin_addr.s_addr) >> 24 == IN_LOOPBACKNET
               ? socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, IPPROTO_TCP)
               : CURL_SOCKET_BAD;
}

/* libcurl resolver callback that allows only IP addresses. It is not given the host, so it parses the URL. */
static int name_refuse(void *resolver, void *reserved, void *easy)
{
    CURLU *url = curl_url();
    char *text = NULL;
    char *host = NULL;
    uint8_t address[RK_IP_SIZE];

    (void)resolver;
    (void)reserved;
    const bool is_numeric = url != NULL &&
                            curl_easy_getinfo(easy, CURLINFO_EFFECTIVE_URL, &text) == CURLE_OK &&
                            curl_url_set(url, CURLUPART_URL, text, 0) == CURLUE_OK &&
                            curl_url_get(url, CURLUPART_HOST, &host, 0) == CURLUE_OK &&
                            rk_ip_parse(host, strlen(host), address);
    curl_free(host);
    curl_url_cleanup(url);
    return is_numeric ? 0 : 1;
}

/* Tests set RK_LOOPBACK_ONLY so that no URL or redirect reaches another machine, a resolver or a proxy. */
static bool loopback_confine(CURL *easy)
{
    return !rk_is_loopback_only() ||
           (curl_easy_setopt(easy, CURLOPT_PROXY, "") == CURLE_OK &&
            curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, loopback_open) == CURLE_OK &&
            curl_easy_setopt(easy, CURLOPT_RESOLVER_START_FUNCTION, name_refuse) == CURLE_OK &&
            curl_easy_setopt(easy, CURLOPT_RESOLVER_START_DATA, easy) == CURLE_OK);
}

/* A request with credentials follows no redirects. */
static bool request_set(struct jwks_transfer *transfer, const struct auth_source *source)
{
    CURL *easy = transfer->easy;

    if (auth_document_is_public(source->document)) {
        return curl_easy_setopt(easy, CURLOPT_FOLLOWLOCATION, 1L) == CURLE_OK;
    }
    transfer->headers = curl_slist_append(NULL, "Accept: application/json");
    return transfer->headers != NULL &&
           (*source->header == '\0' ||
            curl_slist_append(transfer->headers, source->header) != NULL) &&
           curl_easy_setopt(easy, CURLOPT_HTTPHEADER, transfer->headers) == CURLE_OK &&
           (*source->form == '\0' ||
            curl_easy_setopt(easy, CURLOPT_COPYPOSTFIELDS, source->form) == CURLE_OK);
}

bool jwks_transfer_begin(struct jwks_transfer *transfer, CURLM *multi,
                         const struct auth_source *source, uint32_t timeout_ms)
{
    CURL *easy = curl_easy_init();

    if (easy == NULL) {
        rk_heap_exhausted("curl_easy_init");
    }
    *transfer = (struct jwks_transfer){.easy = easy, .document = source->document};
    rk_buf_init(&transfer->body, JWKS_SIZE_MAX);
    /* A redirect must not lead from https to http. */
    const bool is_plain = curl_strnequal(source->url, "http:", 5) != 0;
    return curl_easy_setopt(easy, CURLOPT_URL, source->url) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, is_plain ? "http,https" : "https") ==
               CURLE_OK &&
           request_set(transfer, source) &&
           curl_easy_setopt(easy, CURLOPT_MAXREDIRS, (long)REDIRECTS_MAX) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)timeout_ms) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L) == CURLE_OK &&
           /* Otherwise, ending a transfer waits for a name lookup that hangs. */
           curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, 1L) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_USERAGENT, "raftkv") == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_body) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_WRITEDATA, &transfer->body) == CURLE_OK &&
           trust_set(easy, source->ca_pem) && loopback_confine(easy) &&
           curl_multi_add_handle(multi, easy) == CURLM_OK;
}

/* RFC 6750, section 3: UserInfo may explain a refusal only in a header. That becomes a body like the token endpoint's. */
static void challenge_take(struct jwks_transfer *transfer)
{
    struct curl_header *header = NULL;
    struct rk_json json;

    if (curl_easy_header(transfer->easy, "WWW-Authenticate", 0, CURLH_HEADER, -1, &header) !=
            CURLHE_OK ||
        strstr(header->value, "error=") == NULL) {
        return;
    }
    rk_buf_reset(&transfer->body);
    rk_json_init(&json, &transfer->body, false);
    rk_json_object_begin(&json);
    rk_json_member_text(&json, "error_description", header->value);
    rk_json_object_end(&json);
}

static const char *body_problem(const struct jwks_transfer *transfer)
{
    const struct rk_bytes body = rk_buf_bytes(&transfer->body);
    struct rk_json_value object;

    if (transfer->document == AUTH_KEY_SET) {
        return jwks_problem(body);
    }
    return jose_object_read(body, &object) ? NULL : "the response is not a JSON object";
}

bool jwks_transfer_end(struct jwks_transfer *transfer, CURLM *multi, CURLcode result, char *error,
                       size_t error_size)
{
    long status = 0;
    const char *problem = NULL;

    (void)curl_easy_getinfo(transfer->easy, CURLINFO_RESPONSE_CODE, &status);
    transfer->status = (uint32_t)status;
    if (transfer->document == AUTH_USERINFO && status != 200) {
        challenge_take(transfer);
    }
    (void)curl_multi_remove_handle(multi, transfer->easy);
    curl_easy_cleanup(transfer->easy);
    curl_slist_free_all(transfer->headers);
    transfer->easy = NULL;
    /* Anonymous callers see the error, so it names neither the URL nor anything from the response body. */
    if (transfer->body.overflowed) {
        problem = "the response is larger than 128 KiB";
    } else if (result != CURLE_OK) {
        problem = curl_easy_strerror(result);
    } else if (status != 200) {
        (void)snprintf(error, error_size, "HTTP status %ld", status);
        return false;
    } else {
        problem = body_problem(transfer);
    }
    (void)snprintf(error, error_size, "%s", problem != NULL ? problem : "");
    return problem == NULL;
}
