#include "cli/client.h"

#include <curl/curl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/text/parse.h"
#include "cli/auto_login.h"
#include "cli/classify.h"
#include "cli/keyed_write.h"
#include "cli/lookup.h"
#include "cli/transfer.h"

enum {
    STATUS_NO_ANSWER = 0,
    STATUS_OK = 200,
    STATUS_BUSY = 429,
    STATUS_FAILED = 500,
    STATUS_BAD_GATEWAY = 502,
    STATUS_UNAVAILABLE = 503,
    STATUS_GATEWAY_TIMEOUT = 504,
};

const int client_no_interrupts[CLIENT_INTERRUPTS_MAX] = {0};

static void (*ticker)(void *context);
static void *ticker_context;

void client_set_ticker(void (*tick)(void *context), void *context)
{
    ticker = tick;
    ticker_context = context;
}

void client_tick(void)
{
    if (ticker != NULL) {
        ticker(ticker_context);
    }
}

void client_response_init(struct client_response *response)
{
    memset(response, 0, sizeof(*response));
    rk_buf_init(&response->body, CLIENT_BODY_SIZE_MAX);
}

void client_response_done(struct client_response *response)
{
    rk_buf_done(&response->body);
}

void client_response_reset(struct client_response *response)
{
    struct rk_buf body = response->body;

    rk_buf_reset(&body);
    if (response->cursor != NULL) {
        rk_buf_reset(response->cursor);
    }
    if (response->headers != NULL) {
        rk_buf_reset(response->headers);
    }
    *response = (struct client_response){.body = body,
                                         .cursor = response->cursor,
                                         .headers = response->headers,
                                         .hides_warnings = response->hides_warnings};
}

void client_call(const struct client_request *request, struct client_response *response)
{
    static const struct transfer_kind plain = {.prepare = NULL};

    if (!keyed_write_send(request, response)) {
        auto_login_transfer(request, &plain, response);
    }
}

void client_call_paced(const struct client_request *request, struct client_response *response)
{
    enum { PAUSE_MS = 100, RETRIES_MAX = 50 };

    client_call(request, response);
    for (uint32_t i = 0; i < RETRIES_MAX && response->status == STATUS_BUSY &&
                         response->outcome != CLIENT_OUTCOME_UNKNOWN;
         i++) {
        client_pause(PAUSE_MS);
        client_call(request, response);
    }
}

bool client_is_key_missing(const struct client_response *response)
{
    return classify_error(response) == ERROR_KEY_NOT_FOUND;
}

bool client_has_no_leader(const struct client_response *response)
{
    return classify_error(response) == ERROR_NO_LEADER;
}

bool client_is_turned_away(const struct client_response *response)
{
    return client_has_no_leader(response) || classify_error(response) == ERROR_NODE_UNAVAILABLE;
}

bool client_is_other_cluster(const struct client_response *response, const char *cluster)
{
    return cluster[0] != '\0' && response->cluster[0] != '\0' &&
           strcmp(response->cluster, cluster) != 0;
}

bool client_may_pass(const struct client_response *response)
{
    switch (response->status) {
    case STATUS_NO_ANSWER:
        return !response->is_denied;
    case STATUS_BUSY:
    case STATUS_BAD_GATEWAY: /* the three of proxies */
    case STATUS_UNAVAILABLE:
    case STATUS_GATEWAY_TIMEOUT:
        return true;
    case STATUS_FAILED:
        return response->outcome == CLIENT_OUTCOME_UNKNOWN || client_is_turned_away(response);
    default:
        return false;
    }
}

/* ---- bodies that are read while they are sent ---- */

struct uploading {
    const struct client_upload *upload;
    struct transfer *transfer;
};

static size_t upload_give(char *data, size_t size, size_t count, void *context)
{
    const struct uploading *uploading = context;
    const struct client_upload *upload = uploading->upload;
    const size_t given = upload->read(upload->context, (uint8_t *)data, size * count);

    if (given == 0) {
        uploading->transfer->own_fault = "cannot read the data to upload";
        return CURL_READFUNC_ABORT;
    }
    return given;
}

static void upload_prepare(struct transfer *transfer, void *context)
{
    struct uploading *uploading = context;

    uploading->transfer = transfer;
    curl_easy_setopt(transfer->easy, CURLOPT_UPLOAD, 1L);
    curl_easy_setopt(transfer->easy, CURLOPT_INFILESIZE_LARGE, (curl_off_t)uploading->upload->size);
    curl_easy_setopt(transfer->easy, CURLOPT_READFUNCTION, upload_give);
    curl_easy_setopt(transfer->easy, CURLOPT_READDATA, uploading);
}

void client_send(const struct client_upload *upload, struct client_response *response)
{
    const struct client_request request = {.method = "PUT", .url = upload->url};
    struct uploading uploading = {.upload = upload};

    client_set_deadline(rk_monotonic_ms() + upload->timeout_ms);
    auto_login_transfer(&request,
                        &(struct transfer_kind){
                            .is_read_once = true, .prepare = upload_prepare, .context = &uploading},
                        response);
    client_clear_deadline();
}

/* ---- streams ---- */

struct streaming {
    const struct client_stream *stream;
    struct transfer *transfer;
};

static size_t stream_take(char *data, size_t size, size_t count, void *context)
{
    const struct streaming *streaming = context;
    const struct client_stream *stream = streaming->stream;
    long status = 0;

    curl_easy_getinfo(streaming->transfer->easy, CURLINFO_RESPONSE_CODE, &status);
    if (status != STATUS_OK) {
        return transfer_body_take(data, size, count, &streaming->transfer->response->body);
    }
    const struct rk_bytes bytes = {.data = (const uint8_t *)data, .size = (uint32_t)(size * count)};
    if (!stream->on_bytes(stream->context, bytes)) {
        streaming->transfer->own_fault = "the command stopped reading the response";
        return 0;
    }
    return size * count;
}

static size_t stream_header_take(char *data, size_t size, size_t count, void *context)
{
    const struct streaming *streaming = context;
    const struct client_stream *stream = streaming->stream;
    struct transfer *transfer = streaming->transfer;
    const bool is_last = size * count > 0 && (*data == '\r' || *data == '\n');
    const size_t taken = transfer_header_take(data, size, count, transfer);
    long status = 0;

    curl_easy_getinfo(transfer->easy, CURLINFO_RESPONSE_CODE, &status);
    if (is_last && status == STATUS_OK && stream->on_head != NULL &&
        !stream->on_head(stream->context, transfer->response)) {
        transfer->own_fault = "the response body was not read";
        return 0;
    }
    return taken;
}

static void stream_prepare(struct transfer *transfer, void *context)
{
    struct streaming *streaming = context;
    const struct client_stream *stream = streaming->stream;
    char last_id[128];

    streaming->transfer = transfer;
    if (stream->last_event_id[0] != '\0') {
        (void)snprintf(last_id, sizeof(last_id), "Last-Event-ID: %s", stream->last_event_id);
        transfer->headers = curl_slist_append(transfer->headers, last_id);
        curl_easy_setopt(transfer->easy, CURLOPT_HTTPHEADER, transfer->headers);
    }
    curl_easy_setopt(transfer->easy, CURLOPT_LOW_SPEED_LIMIT, 1L);
    curl_easy_setopt(transfer->easy, CURLOPT_LOW_SPEED_TIME, (long)stream->silence_s);
    curl_easy_setopt(transfer->easy, CURLOPT_HEADERFUNCTION, stream_header_take);
    curl_easy_setopt(transfer->easy, CURLOPT_HEADERDATA, streaming);
    curl_easy_setopt(transfer->easy, CURLOPT_WRITEFUNCTION, stream_take);
    curl_easy_setopt(transfer->easy, CURLOPT_WRITEDATA, streaming);
}

void client_stream(const struct client_stream *stream, struct client_response *response)
{
    const struct client_request request = {.method = "GET", .url = stream->url};
    struct streaming streaming = {.stream = stream};

    auto_login_transfer(&request,
                        &(struct transfer_kind){
                            .is_stream = true, .prepare = stream_prepare, .context = &streaming},
                        response);
}

void client_fetch(const char *const *urls, uint32_t count, uint32_t timeout_ms,
                  const int interrupts[CLIENT_INTERRUPTS_MAX], struct client_response *responses)
{
    struct transfer transfers[CLIENT_FETCHES_MAX] = {{.easy = NULL}};
    CURLcode results[CLIENT_FETCHES_MAX];
    CURLM *multi = curl_multi_init();
    bool needs_token = false;

    RK_ASSERT(multi != NULL && count <= CLIENT_FETCHES_MAX);
    for (uint32_t i = 0; i < count; i++) {
        lookup_start(urls[i]);
        needs_token = needs_token || strstr(urls[i], "/v1/") != NULL; /* /readyz needs none */
    }
    if (needs_token) {
        auto_login_prepare(&(struct client_request){.timeout_ms = timeout_ms,
                                                    .interrupts = {interrupts[0], interrupts[1]}});
    }
    for (uint32_t i = 0; i < count; i++) {
        results[i] = CURLE_ABORTED_BY_CALLBACK;
        if (urls[i][0] != '\0') {
            const struct client_request request = {
                .method = "GET", .url = urls[i], .timeout_ms = timeout_ms};
            transfer_begin(&transfers[i], &request, &responses[i]);
            results[i] = transfer_add(&transfers[i], multi, interrupts);
        }
    }
    (void)transfers_run(multi, interrupts, UINT64_MAX);
    transfers_results(multi, transfers, count, results);
    for (uint32_t i = 0; i < count; i++) {
        if (transfers[i].easy != NULL) {
            transfer_end(&transfers[i], results[i]);
            auto_login_observe(&responses[i]);
        }
    }
    curl_multi_cleanup(multi);
}

void client_pause(uint32_t pause_ms)
{
    const struct timespec pause = {.tv_sec = pause_ms / 1000,
                                   .tv_nsec = (long)(pause_ms % 1000) * 1000000};

    nanosleep(&pause, NULL);
}

bool client_rest(const int interrupts[CLIENT_INTERRUPTS_MAX], uint64_t rest_ms)
{
    struct pollfd news[CLIENT_INTERRUPTS_MAX];
    nfds_t count = 0;

    for (; count < CLIENT_INTERRUPTS_MAX && interrupts[count] != 0; count++) {
        news[count] = (struct pollfd){.fd = interrupts[count], .events = POLLIN};
    }
    return poll(news, count, rest_ms < INT32_MAX ? (int)rest_ms : INT32_MAX) == 0;
}

void client_append_key(struct rk_buf *buf, const char *key)
{
    const struct rk_bytes bytes = {.data = (const uint8_t *)key, .size = (uint32_t)strlen(key)};

    rk_percent_encode(bytes, "/", buf);
}
