#include "cli/app/metrics/exporter.h"

#include <curl/curl.h>
#include <stdatomic.h>
#include <string.h>
#include <strings.h>

#include "base/heap.h"
#include "base/net/http_status.h"

enum { TIMEOUT_MS = 10 * 1000, BODY_SIZE_MAX = 16 << 20, REDIRECTS_MAX = 3 };

struct exporter {
    struct rk_buf url; /* NUL-terminated */
    uint32_t requests_count;
    CURLM *multi;
    CURL *easy;
    struct curl_slist *headers;
    atomic_bool is_cancelled;
    bool is_absent;
    struct rk_buf body;
    char failure[32];
};

static size_t body_append(const char *data, size_t size, size_t count, void *context)
{
    rk_buf_append(context, data, size * count);
    return rk_buf_status(context) == RK_OK ? size * count : 0;
}

struct exporter *exporter_open(const char *url)
{
    struct exporter *exporter = rk_heap_zalloc(1, sizeof(*exporter));
    CURL *easy = curl_easy_init();

    exporter->easy = easy;
    exporter->multi = curl_multi_init();
    exporter->headers = curl_slist_append(NULL, "Accept: text/plain;version=0.0.4,*/*;q=0.1");
    if (easy == NULL || exporter->multi == NULL || exporter->headers == NULL ||
        curl_slist_append(exporter->headers, "Connection: close") == NULL) {
        rk_heap_exhausted("libcurl");
    }
    rk_buf_init(&exporter->body, BODY_SIZE_MAX);
    rk_buf_init(&exporter->url, UINT32_MAX); /* bounded by the system's limit on arguments */
    rk_buf_append(&exporter->url, url, strlen(url) + 1);
    (void)curl_easy_setopt(easy, CURLOPT_HTTPHEADER, exporter->headers);
    (void)curl_easy_setopt(easy, CURLOPT_USERAGENT, "raftkv");
    (void)curl_easy_setopt(easy, CURLOPT_PROXY, "");
    (void)curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    (void)curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)TIMEOUT_MS);
#if CURL_AT_LEAST_VERSION(7, 87, 0)
    (void)curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L); /* do not wait for a name lookup */
#endif
    /* A reused connection always reaches the same worker, which would hide counters per worker. */
    (void)curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, 1L);
    (void)curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, body_append);
    (void)curl_easy_setopt(easy, CURLOPT_WRITEDATA, &exporter->body);
    return exporter;
}

void exporter_close(struct exporter *exporter)
{
    curl_easy_cleanup(exporter->easy);
    (void)curl_multi_cleanup(exporter->multi);
    curl_slist_free_all(exporter->headers);
    rk_buf_done(&exporter->body);
    rk_buf_done(&exporter->url);
    rk_heap_free(exporter);
}

static CURLcode transfer_run(struct exporter *exporter)
{
    int count = 0;

    if (curl_multi_add_handle(exporter->multi, exporter->easy) != CURLM_OK) {
        return CURLE_FAILED_INIT;
    }
    while (curl_multi_perform(exporter->multi, &count) == CURLM_OK && count > 0 &&
           exporter_rest(exporter, TIMEOUT_MS)) {
    }
    const CURLMsg *message = curl_multi_info_read(exporter->multi, &count);
    const CURLcode result = message != NULL ? message->data.result : CURLE_ABORTED_BY_CALLBACK;
    (void)curl_multi_remove_handle(exporter->multi, exporter->easy);
    return result;
}

/* Returns the host of a URL for curl_free(), or NULL. */
static char *host_copy(const char *text)
{
    CURLU *url = curl_url();
    char *value = NULL;

    if (url != NULL && curl_url_set(url, CURLUPART_URL, text, 0) == CURLUE_OK) {
        (void)curl_url_get(url, CURLUPART_HOST, &value, 0);
    }
    curl_url_cleanup(url);
    return value;
}

/* Returns why the redirect must not be followed, or NULL. */
static const char *redirect_fault(const struct exporter *exporter, const char *target)
{
    const char *first = (const char *)exporter->url.data;
    char *host = host_copy(first);
    char *next = host_copy(target);
    const bool is_same = host != NULL && next != NULL && strcasecmp(host, next) == 0;

    curl_free(host);
    curl_free(next);
    if (!is_same) {
        return "it redirects to another host";
    }
    /* HTTP may lead to HTTPS, but not the other way round. */
    if (strncasecmp(target, "https://", strlen("https://")) != 0 &&
        (strncasecmp(target, "http://", strlen("http://")) != 0 ||
         strncasecmp(first, "http://", strlen("http://")) != 0)) {
        return "it redirects to another protocol";
    }
    return exporter->requests_count > REDIRECTS_MAX ? "it redirects too often" : NULL;
}

/* libcurl cannot restrict redirects to a host, so this function follows them. */
static const char *redirects_follow(struct exporter *exporter)
{
    const char *fault = NULL;

    exporter->requests_count = 0;
    for (const char *url = (const char *)exporter->url.data; url != NULL && fault == NULL;) {
        (void)curl_easy_setopt(exporter->easy, CURLOPT_URL, url);
        rk_buf_reset(&exporter->body);
        exporter->requests_count++;
        const CURLcode result = transfer_run(exporter);
        exporter->is_absent = result == CURLE_COULDNT_CONNECT;
        if (result != CURLE_OK) {
            return exporter->body.overflowed ? "the response exceeds 16 MiB"
                                             : curl_easy_strerror(result);
        }
        char *target = NULL;
        (void)curl_easy_getinfo(exporter->easy, CURLINFO_REDIRECT_URL, &target);
        fault = target != NULL ? redirect_fault(exporter, target) : NULL;
        url = target;
    }
    return fault;
}

const char *exporter_get(struct exporter *exporter, struct rk_bytes *ret)
{
    const char *fault = redirects_follow(exporter);
    long status = 0;

    if (fault != NULL) {
        return fault;
    }
    (void)curl_easy_getinfo(exporter->easy, CURLINFO_RESPONSE_CODE, &status);
    if (status != HTTP_STATUS_OK) {
        (void)snprintf(exporter->failure, sizeof(exporter->failure), "HTTP status %d", (int)status);
        return exporter->failure;
    }
    *ret = rk_buf_bytes(&exporter->body);
    return NULL;
}

uint32_t exporter_requests_count(const struct exporter *exporter)
{
    return exporter->requests_count;
}

const char *exporter_last_url(const struct exporter *exporter)
{
    char *url = NULL;

    (void)curl_easy_getinfo(exporter->easy, CURLINFO_EFFECTIVE_URL, &url);
    return url != NULL ? url : (const char *)exporter->url.data;
}

bool exporter_is_absent(const struct exporter *exporter)
{
    return exporter->is_absent;
}

bool exporter_rest(struct exporter *exporter, uint64_t time_ms)
{
    if (!exporter->is_cancelled) {
        (void)curl_multi_poll(exporter->multi, NULL, 0, (int)time_ms, NULL);
    }
    return !exporter->is_cancelled;
}

void exporter_cancel(struct exporter *exporter)
{
    exporter->is_cancelled = true;
    (void)curl_multi_wakeup(exporter->multi);
}
