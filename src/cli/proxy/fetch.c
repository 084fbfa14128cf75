#include "cli/proxy/fetch.h"

#include <sys/epoll.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/net/http_status.h"
#include "base/text/slice.h"
#include "cli/lookup.h"
#include "cli/transfer_tls.h"

enum {
    EVENTS_MAX = 256,
    CONNECT_MS = 5000,
    CONNECTIONS_KEPT_MAX = 2048,
    /* A node closes an idle connection after 60 s, which must not race with a write. */
    IDLE_S_MAX = 30,
    LIFETIME_S_MAX = 3600, /* as in connections.h */
    KEEPALIVE_S = 3,
    UNACKNOWLEDGED_MS = 6000,
    /* A new handle reads the certificate files, so their replacement takes effect after this time. */
    HANDLE_REUSE_MS = 1000,
    UPLOAD_BYTES_PER_MS = 128,
};

static struct proxy_fetch *fetch_of(CURL *easy)
{
    char *fetch = NULL;

    curl_easy_getinfo(easy, CURLINFO_PRIVATE, &fetch);
    return (void *)fetch;
}

static int on_socket(CURL *easy, curl_socket_t socket, int what, void *context, void *unused)
{
    struct proxy_fetcher *fetcher = context;
    struct proxy_fetch *fetch = fetch_of(easy);

    (void)unused;
    if (what != CURL_POLL_REMOVE && fetch != NULL && fetch->socket != socket) {
        fetch->socket = socket;
        link_sockets_set_timeout(&fetcher->sockets, socket, UNACKNOWLEDGED_MS + fetch->upload_ms);
    }
    /* The set would take a paused connection for an idle one, and discard its data. */
    if (what == CURL_POLL_REMOVE && fetch != NULL && fetch->is_paused) {
        link_sockets_unwatch(&fetcher->sockets, socket);
        return 0;
    }
    return link_sockets_watch(&fetcher->sockets, socket, what, 0);
}

static int on_timer(CURLM *multi, long timeout_ms, void *context)
{
    struct proxy_fetcher *fetcher = context;

    (void)multi;
    fetcher->deadline_ms = timeout_ms < 0 ? UINT64_MAX : rk_monotonic_ms() + (uint64_t)timeout_ms;
    return 0;
}

void proxy_fetcher_init(struct proxy_fetcher *fetcher, const struct credentials *credentials)
{
    *fetcher = (struct proxy_fetcher){
        .multi = curl_multi_init(), .credentials = credentials, .deadline_ms = UINT64_MAX};
    RK_ASSERT(fetcher->multi != NULL);
    link_sockets_init(&fetcher->sockets);
    curl_multi_setopt(fetcher->multi, CURLMOPT_SOCKETFUNCTION, on_socket);
    curl_multi_setopt(fetcher->multi, CURLMOPT_SOCKETDATA, fetcher);
    curl_multi_setopt(fetcher->multi, CURLMOPT_TIMERFUNCTION, on_timer);
    curl_multi_setopt(fetcher->multi, CURLMOPT_TIMERDATA, fetcher);
    curl_multi_setopt(fetcher->multi, CURLMOPT_MAXCONNECTS, (long)CONNECTIONS_KEPT_MAX);
}

static void spares_clear(struct proxy_fetcher *fetcher)
{
    while (fetcher->spares_count > 0) {
        curl_easy_cleanup(fetcher->spares[--fetcher->spares_count]);
    }
}

void proxy_fetcher_done(struct proxy_fetcher *fetcher)
{
    spares_clear(fetcher);
    curl_multi_cleanup(fetcher->multi);
    link_sockets_done(&fetcher->sockets);
}

static void transfer_stop(struct proxy_fetcher *fetcher, struct proxy_fetch *fetch,
                          bool is_complete)
{
    if (fetch->easy != NULL) {
        curl_multi_remove_handle(fetcher->multi, fetch->easy);
        if (is_complete && fetch->reusable_until_ms == fetcher->spares_until_ms &&
            fetcher->spares_count < PROXY_SPARES_MAX) {
            curl_easy_setopt(fetch->easy, CURLOPT_ERRORBUFFER,
                             NULL); /* the fetch may be freed first */
            curl_easy_setopt(fetch->easy, CURLOPT_PRIVATE, NULL);
            fetcher->spares[fetcher->spares_count++] = fetch->easy;
        } else {
            curl_easy_cleanup(fetch->easy);
        }
        curl_slist_free_all(fetch->headers);
        curl_slist_free_all(fetch->resolve);
        fetch->easy = NULL;
        fetch->is_paused = false;
    }
}

void proxy_fetcher_run(struct proxy_fetcher *fetcher, bool reads_sockets)
{
    struct epoll_event events[EVENTS_MAX];
    const int count =
        reads_sockets ? epoll_wait(fetcher->sockets.epoll_fd, events, EVENTS_MAX, 0) : 0;
    int unused = 0;

    for (int i = 0; i < count; i++) {
        const curl_socket_t socket = (curl_socket_t)events[i].data.u64;
        if (!link_sockets_drop_idle(&fetcher->sockets, socket)) {
            /* With 0, libcurl polls the socket itself. */
            curl_multi_socket_action(fetcher->multi, socket,
                                     events[i].events == EPOLLIN ? CURL_CSELECT_IN : 0, &unused);
        }
    }
    if (rk_monotonic_ms() >= fetcher->deadline_ms) {
        fetcher->deadline_ms = UINT64_MAX;
        curl_multi_socket_action(fetcher->multi, CURL_SOCKET_TIMEOUT, 0, &unused);
    }
    for (const CURLMsg *done = curl_multi_info_read(fetcher->multi, &unused); done != NULL;
         done = curl_multi_info_read(fetcher->multi, &unused)) {
        struct proxy_fetch *fetch = fetch_of(done->easy_handle);
        const CURLcode code = done->data.result;
        transfer_stop(fetcher, fetch, code == CURLE_OK);
        if (code != CURLE_OK && fetch->is_sent) { /* the same fault may have hit the idle ones */
            link_sockets_end_idle(&fetcher->sockets);
        }
        if (code == CURLE_ABORTED_BY_CALLBACK || fetch->error[0] == '\0') {
            (void)snprintf(fetch->error, sizeof(fetch->error), "the connection broke");
        }
        if (fetch->on_done != NULL) {
            fetch->on_done(fetch->context, code);
        }
    }
}

/* libcurl calls this each time it is about to send the request. It would silently send it again when a kept
 * connection breaks, but only the caller can decide whether a write may be repeated, and must know if it was. */
/* NOLINTNEXTLINE(readability-non-const-parameter): libcurl defines the signature */
static int on_send(void *context, char *remote_ip, char *local_ip, int remote_port, int local_port)
{
    struct proxy_fetch *fetch = context;

    (void)remote_ip;
    (void)snprintf(fetch->answer->local_address, RK_IP_TEXT_SIZE, "%s", local_ip);
    (void)remote_port;
    fetch->unclaimed_port = (uint16_t)local_port;
    if (fetch->is_sent && fetch->is_write) {
        return CURL_PREREQFUNC_ABORT;
    }
    fetch->is_sent = true;
    return CURL_PREREQFUNC_OK;
}

static void progress_report(const struct proxy_fetch *fetch)
{
    if (fetch->on_progress != NULL) {
        fetch->on_progress(fetch->context);
    }
}

/* NOLINTNEXTLINE(readability-non-const-parameter): libcurl defines the signature */
static size_t on_header(char *data, size_t size, size_t count, void *context)
{
    struct proxy_fetch *fetch = context;
    const struct rk_bytes line = {(const uint8_t *)data, (uint32_t)(size * count)};
    long status = 0;

    if (text_trim(line).size == 0 &&
        curl_easy_getinfo(fetch->easy, CURLINFO_RESPONSE_CODE, &status) == CURLE_OK &&
        status >= HTTP_STATUS_OK) {
        fetch->answer->status = (uint32_t)status;
        progress_report(fetch);
    }
    return proxy_answer_add_header(fetch->answer, line) ? line.size : 0;
}

/* NOLINTNEXTLINE(readability-non-const-parameter): libcurl defines the signature */
static size_t on_body(char *data, size_t size, size_t count, void *context)
{
    struct proxy_fetch *fetch = context;
    const struct rk_bytes part = {(const uint8_t *)data, (uint32_t)(size * count)};

    fetch->is_paused = (fetch->is_streamed && fetch->answer->body.size >= CURL_MAX_WRITE_SIZE) ||
                       !proxy_answer_add_body(fetch->answer, part);
    /* If the response came at once, libcurl has not asked to poll the kept connection, which still counts as idle. */
    if (fetch->is_paused && fetch->unclaimed_port != 0) {
        link_sockets_claim(fetch->sockets, fetch->unclaimed_port);
        fetch->unclaimed_port = 0;
    }
    progress_report(fetch);
    return fetch->is_paused ? CURL_WRITEFUNC_PAUSE : part.size;
}

static void connection_set(struct proxy_fetcher *fetcher, CURL *easy)
{
    curl_easy_setopt(easy, CURLOPT_PROXY, "");
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, (long)CONNECT_MS);
    curl_easy_setopt(easy, CURLOPT_MAXAGE_CONN, (long)IDLE_S_MAX);
    curl_easy_setopt(easy, CURLOPT_MAXLIFETIME_CONN, (long)LIFETIME_S_MAX);
    curl_easy_setopt(easy, CURLOPT_TCP_KEEPALIVE, 1L);
    curl_easy_setopt(easy, CURLOPT_TCP_KEEPIDLE, (long)KEEPALIVE_S);
    curl_easy_setopt(easy, CURLOPT_TCP_KEEPINTVL, 1L);
    curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, link_sockets_open);
    curl_easy_setopt(easy, CURLOPT_OPENSOCKETDATA, &fetcher->sockets);
    curl_easy_setopt(easy, CURLOPT_CLOSESOCKETFUNCTION, link_sockets_close);
    curl_easy_setopt(easy, CURLOPT_CLOSESOCKETDATA, &fetcher->sockets);
    curl_easy_setopt(easy, CURLOPT_CA_CACHE_TIMEOUT, (long)IDLE_S_MAX);
    /* libcurl reuses a connection only if these files have not changed. */
    (void)transfer_tls_set(easy, fetcher->credentials);
}

/* Setting up a handle costs more than relaying a small request, so handles are reused. */
static CURL *handle_take(struct proxy_fetcher *fetcher, struct proxy_fetch *fetch)
{
    const uint64_t now_ms = rk_monotonic_ms();

    if (now_ms >= fetcher->spares_until_ms) {
        spares_clear(fetcher);
        fetcher->spares_until_ms = now_ms + HANDLE_REUSE_MS;
    }
    fetch->reusable_until_ms = fetch->uses_ca_directory ? 0 : fetcher->spares_until_ms;
    if (!fetch->uses_ca_directory && fetcher->spares_count > 0) {
        return fetcher->spares[--fetcher->spares_count];
    }
    CURL *easy = curl_easy_init();
    RK_ASSERT(easy != NULL);
    connection_set(fetcher, easy);
    if (!fetch->uses_ca_directory) { /* only then does libcurl keep the parsed CAs */
        curl_easy_setopt(easy, CURLOPT_CAPATH, NULL);
    }
    curl_easy_setopt(easy, CURLOPT_PATH_AS_IS, 1L);
    curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, on_send);
    curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, on_header);
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_body);
    return easy;
}

/* HEAD becomes GET, because the server derives Content-Length from the body that it then omits. */
static void method_set(CURL *easy, const struct http_request *http)
{
    curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, NULL);
    curl_easy_setopt(easy, CURLOPT_POSTFIELDS, NULL);
    curl_easy_setopt(easy, CURLOPT_HTTPGET, 1L);
    if (http != NULL && http->method != HTTP_GET && http->method != HTTP_HEAD) {
        const void *body = http->body.size > 0 ? (const void *)http->body.data : "";
        curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, http->method_name);
        curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)http->body.size);
        curl_easy_setopt(easy, CURLOPT_POSTFIELDS, body);
    }
}

static void owner_set(struct proxy_fetch *fetch)
{
    curl_easy_setopt(fetch->easy, CURLOPT_ERRORBUFFER, fetch->error);
    curl_easy_setopt(fetch->easy, CURLOPT_PRIVATE, fetch);
    curl_easy_setopt(fetch->easy, CURLOPT_PREREQDATA, fetch);
    curl_easy_setopt(fetch->easy, CURLOPT_HEADERDATA, fetch);
    curl_easy_setopt(fetch->easy, CURLOPT_WRITEDATA, fetch);
}

bool proxy_fetch_start(struct proxy_fetcher *fetcher, struct proxy_fetch *fetch, const char *node,
                       struct nodes_addresses *position, const char *target,
                       const struct proxy_request *request)
{
    struct rk_buf url;

    proxy_fetch_end(fetcher, fetch);
    fetch->is_sent = false;
    fetch->sockets = &fetcher->sockets;
    fetch->socket = CURL_SOCKET_BAD;
    fetch->upload_ms = request != NULL ? request->http->body.size / UPLOAD_BYTES_PER_MS : 0;
    if (lookup_known(node, position, &fetch->resolve, fetch->error) != CURLE_OK) {
        return false;
    }
    CURL *easy = fetch->easy = handle_take(fetcher, fetch);
    fetch->answer = proxy_answer_new();
    fetch->is_write = request != NULL && (request->is_write || request->own_key[0] != '\0');
    fetch->headers = curl_slist_append(request != NULL ? proxy_request_headers(request) : NULL,
                                       PROXY_HEADER ": " PACKAGE_VERSION);
    if (request != NULL && request->own_host == NULL) {
        fetch->headers = curl_slist_append(fetch->headers, PROXY_RELAYED_HEADER ": 1");
    }
    rk_buf_init(&url, UINT32_MAX);
    rk_buf_printf(&url, "%s%s%c", node, target, '\0');
    curl_easy_setopt(easy, CURLOPT_URL, (const char *)url.data);
    rk_buf_done(&url);
    method_set(easy, request != NULL ? request->http : NULL);
    curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT, (long)fetch->needs_new_connection);
    curl_easy_setopt(easy, CURLOPT_HTTPHEADER, fetch->headers);
    curl_easy_setopt(easy, CURLOPT_RESOLVE, fetch->resolve);
    owner_set(fetch);
    curl_multi_add_handle(fetcher->multi, easy);
    return true;
}

bool proxy_fetch_has_progressed(struct proxy_fetch *fetch)
{
    const uint64_t earlier_size = fetch->delivered_size;
    bool is_sending = false;

    fetch->delivered_size = link_sockets_delivered(fetch->socket, &is_sending);
    return fetch->delivered_size != earlier_size;
}

void proxy_fetch_resume(struct proxy_fetch *fetch)
{
    if (fetch->is_paused) {
        fetch->is_paused = false;
        curl_easy_pause(fetch->easy, CURLPAUSE_CONT);
    }
}

struct proxy_fetch *proxy_fetch_detach(struct proxy_fetch *fetch)
{
    struct proxy_fetch *detached = rk_heap_alloc(sizeof(*detached));

    *detached = *fetch;
    detached->on_done = NULL;
    detached->on_progress = NULL;
    owner_set(detached);
    fetch->easy = NULL;
    fetch->answer = NULL;
    return detached;
}

void proxy_fetch_end(struct proxy_fetcher *fetcher, struct proxy_fetch *fetch)
{
    transfer_stop(fetcher, fetch, false);
    proxy_answer_release(fetch->answer);
    fetch->answer = NULL;
}
