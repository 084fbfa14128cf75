#include "cli/app/metrics/exporter.h"

#include <curl/curl.h>
#include <stdatomic.h>

#include "base/heap.h"
#include "base/net/http_status.h"

enum { TIMEOUT_MS = 10 * 1000, BODY_SIZE_MAX = 16 << 20 };

struct exporter {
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
    (void)curl_easy_setopt(easy, CURLOPT_URL, url);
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

const char *exporter_get(struct exporter *exporter, struct rk_bytes *ret)
{
    long status = 0;

    rk_buf_reset(&exporter->body);
    const CURLcode result = transfer_run(exporter);
    exporter->is_absent = result == CURLE_COULDNT_CONNECT;
    if (result != CURLE_OK) {
        return exporter->body.overflowed ? "the response exceeds 16 MiB"
                                         : curl_easy_strerror(result);
    }
    (void)curl_easy_getinfo(exporter->easy, CURLINFO_RESPONSE_CODE, &status);
    if (status != HTTP_STATUS_OK) {
        (void)snprintf(exporter->failure, sizeof(exporter->failure), "HTTP status %d", (int)status);
        return exporter->failure;
    }
    *ret = rk_buf_bytes(&exporter->body);
    return NULL;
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
