/* The channels put their sockets into one epoll descriptor, where an event's data is class and socket.
 *
 * Nothing is ever sent twice. When a kept-alive connection dies before the first byte of an answer,
 * curl sends the request again on a new connection, up to five times, also a POST, and has no
 * option against it. A peer may have acted on the first copy and died after, and a forwarded write
 * is not to be done twice. But curl calls PREREQFUNCTION before each sending: before_sending() lets
 * the first one pass, and a second one only as long as not a byte of the first has left (then the
 * connection was found dead in time). The count of bytes sent also tells RK_NOT_FOUND from
 * RK_UNKNOWN afterwards, whatever the error was. */
#include <curl/curl.h>
#include <string.h>
#include <sys/epoll.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/limits.h"
#include "network/link.h"
#include "network/link_channel.h"
#include "network/link_outcome.h"
#include "network/link_route.h"
#include "network/link_sockets.h"
#include "network/link_tls.h"

enum {
    EVENTS_MAX = 64, /* per epoll_wait */
    ROUNDS_MAX = 4,  /* of one link_run(): what callbacks post starts in the same run */
    ANSWER_HEADERS_SIZE_MAX = 16 * 1024,
    PREFETCH_MS = 1000,       /* between passes over the list of peers */
    NAMES_TAG = LINK_CLASSES, /* in place of a class, in events of the name cache */
    ANSWER_READ_SIZE =
        1024, /* at a time; each handle under way has such a buffer, made anew for each
                                request, and nearly every answer is shorter */
    PATH_SIZE_MAX = 256,
    URL_SIZE_MAX = sizeof "http://" + RK_ADDRESS_SIZE_MAX + PATH_SIZE_MAX,
};

struct request {
    struct request *next; /* among the idle or among those under way */
    struct request *previous;
    struct link *link;
    CURL *easy;
    enum link_class class;
    struct rk_buf body;
    struct rk_buf answer;
    uint32_t headers_size;
    uint64_t cookie;
    uint64_t posted_at_us;
    uint32_t timeout_ms;
    uint64_t expires_at_ms; /* UINT64_MAX until libcurl has the request */
    uint64_t limit_at_ms;   /* from link_expire(); progress does not move it */
    uint64_t measure_at_ms; /* when to look for progress; UINT64_MAX: not at all */
    uint64_t delivered;     /* the socket's count at the last progress; 0: not measured yet */
    curl_socket_t socket;
    enum link_lookup lookup; /* libcurl has the request only if this is LINK_LOOKUP_OK */
    struct link_route route;
    struct link_tls tls;
};

struct link {
    struct link_options options;
    struct link_sockets sockets;
    struct link_channel channels[LINK_CLASSES];
    struct curl_slist *headers;
    struct request *idle;
    struct request *under_way;
    uint32_t under_way_count;
    struct name_cache *names;
    uint64_t unresolved_at_ms; /* when to revisit requests that wait for a lookup */
    uint64_t expire_at_ms;     /* no request expires or is measured before this time */
    uint64_t prefetch_at_ms;
};

static uint64_t earlier(uint64_t a_ms, uint64_t b_ms)
{
    return a_ms < b_ms ? a_ms : b_ms;
}

static void schedule(const struct request *request)
{
    request->link->expire_at_ms = earlier(request->link->expire_at_ms,
                                          earlier(request->expires_at_ms, request->measure_at_ms));
}

static void set_expiry(struct request *request, uint64_t at_ms)
{
    request->expires_at_ms = earlier(at_ms, request->limit_at_ms);
    schedule(request);
}

/* ---- What curl calls ---- */

static void on_use(CURL *easy, curl_socket_t socket)
{
    struct request *request = NULL;

    /* libcurl also has handles of its own. */
    if (curl_easy_getinfo(easy, CURLINFO_PRIVATE, &request) == CURLE_OK && request != NULL) {
        request->socket = socket;
    }
}

static size_t on_answer(char *data, size_t size, size_t count, void *context)
{
    struct request *request = context;

    rk_buf_append(&request->answer, data, size * count);
    return rk_buf_status(&request->answer) == RK_OK ? size * count : 0;
}

static size_t on_answer_header(char *data, size_t size, size_t count, void *context)
{
    (void)data;
    struct request *request = context;

    request->headers_size += (uint32_t)(size * count);
    return request->headers_size <= ANSWER_HEADERS_SIZE_MAX ? size * count : 0;
}

static int before_sending(void *context, char *remote_address, char *local_address, int remote_port,
                          int local_port)
{
    (void)remote_address;
    (void)local_address;
    (void)remote_port;
    (void)local_port;
    struct request *request = context;

    if (link_outcome_has_sent(request->easy)) {
        return CURL_PREREQFUNC_ABORT;
    }
    const uint64_t now_ms = rk_monotonic_ms();
    request->delivered = 0;
    request->measure_at_ms =
        request->class == LINK_CONTROL ? UINT64_MAX : now_ms + LINK_PROGRESS_MS;
    set_expiry(request, earlier(request->expires_at_ms, now_ms + request->timeout_ms));
    return CURL_PREREQFUNC_OK;
}

/* ---- Requests ---- */

static void set_number(CURL *easy, CURLoption option, long value)
{
    const CURLcode code = curl_easy_setopt(easy, option, value);

    RK_ASSERT(code == CURLE_OK);
}

static void set_pointer(CURL *easy, CURLoption option, const void *value)
{
    const CURLcode code = curl_easy_setopt(easy, option, value);

    RK_ASSERT(code == CURLE_OK);
}

/* The options that are the same for every request: the handle keeps them from use to use. */
static void set_up(struct request *request)
{
    const struct link *link = request->link;
    CURL *easy = request->easy;

    set_number(easy, CURLOPT_NOSIGNAL, 1);
    /* For link-local names: do not wait for libcurl's resolver thread when a request times out. */
    set_number(easy, CURLOPT_QUICK_EXIT, 1);
    set_number(easy, CURLOPT_HTTP_VERSION, CURL_HTTP_VERSION_1_1);
    set_number(easy, CURLOPT_FOLLOWLOCATION, 0);
    set_number(easy, CURLOPT_TCP_NODELAY, 1);
    set_number(easy, CURLOPT_BUFFERSIZE, ANSWER_READ_SIZE);
    set_number(easy, CURLOPT_HTTP_CONTENT_DECODING, 0);
    set_number(easy, CURLOPT_CONNECTTIMEOUT_MS, (long)link->options.connect_timeout_ms);
    set_pointer(easy, CURLOPT_PROXY, "");
    set_pointer(easy, CURLOPT_NOPROXY, "*");
    set_pointer(easy, CURLOPT_PROTOCOLS_STR, "http");
    set_pointer(easy, CURLOPT_HTTPHEADER, link->headers);
    set_pointer(easy, CURLOPT_PRIVATE, request);
    set_pointer(easy, CURLOPT_WRITEDATA, request);
    set_pointer(easy, CURLOPT_HEADERDATA, request);
    set_pointer(easy, CURLOPT_PREREQDATA, request);
    set_pointer(easy, CURLOPT_OPENSOCKETDATA, &link->sockets);
    set_pointer(easy, CURLOPT_CLOSESOCKETDATA, &link->sockets);
    /* Function pointers are no data pointers, so these go without set_pointer(). */
    CURLcode code = curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_answer);
    RK_ASSERT(code == CURLE_OK);
    code = curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, on_answer_header);
    RK_ASSERT(code == CURLE_OK);
    code = curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, before_sending);
    RK_ASSERT(code == CURLE_OK);
    code = curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, link_sockets_open);
    RK_ASSERT(code == CURLE_OK);
    code = curl_easy_setopt(easy, CURLOPT_CLOSESOCKETFUNCTION, link_sockets_close);
    RK_ASSERT(code == CURLE_OK);
}

static struct request *request_new(struct link *link)
{
    struct request *request = rk_heap_zalloc(1, sizeof *request);

    request->link = link;
    request->easy = curl_easy_init();
    RK_ASSERT(request->easy != NULL);
    rk_buf_init(&request->answer, link->options.answer_size_max);
    set_up(request);
    return request;
}

static void request_free(struct request *request)
{
    curl_easy_cleanup(request->easy);
    link_tls_done(&request->tls);
    link_route_done(&request->route);
    rk_buf_done(&request->body);
    rk_buf_done(&request->answer);
    rk_heap_free(request);
}

static struct request *take_idle(struct link *link)
{
    struct request *request = link->idle;

    if (request == NULL) {
        return request_new(link);
    }
    link->idle = request->next;
    return request;
}

static void push_idle(struct link *link, struct request *request)
{
    request->next = link->idle;
    link->idle = request;
}

static void push_under_way(struct link *link, struct request *request)
{
    request->previous = NULL;
    request->next = link->under_way;
    if (link->under_way != NULL) {
        link->under_way->previous = request;
    }
    link->under_way = request;
    link->under_way_count++;
}

static void remove_under_way(struct link *link, struct request *request)
{
    RK_ASSERT(link->under_way_count > 0);
    if (request->previous == NULL) {
        link->under_way = request->next;
    } else {
        request->previous->next = request->next;
    }
    if (request->next != NULL) {
        request->next->previous = request->previous;
    }
    link->under_way_count--;
    if (link->under_way == NULL) {
        link->expire_at_ms = UINT64_MAX;
    }
}

static void set_request(struct request *request, const char *path, bool is_post)
{
    CURL *easy = request->easy;
    char url[URL_SIZE_MAX] = "http://";
    const size_t address_size = strlen(request->route.address);

    memcpy(url + 7, request->route.address, address_size);
    memcpy(url + 7 + address_size, path, strlen(path) + 1);
    link_tls_aim(&request->tls, request->link->options.tls, easy, url,
                 request->link->options.connect_timeout_ms);
    if (is_post) {
        const CURLcode code =
            curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)request->body.size);
        RK_ASSERT(code == CURLE_OK);
        set_pointer(easy, CURLOPT_POSTFIELDS,
                    request->body.data == NULL ? (const void *)"" : request->body.data);
    } else {
        set_number(easy, CURLOPT_HTTPGET, 1);
    }
}

/* The buffer's bytes move to *ret; the buffer stays usable, and empty. */
static void take_body(struct rk_buf *body, struct rk_buf *ret)
{
    if (body == NULL) {
        rk_buf_init(ret, 0);
        return;
    }
    *ret = *body;
    rk_buf_init(body, ret->size_max);
}

/* Hands the request to libcurl if its peer has an address. Otherwise returns whether to give it up. */
static bool start_or_expire(struct link *link, struct request *request, uint64_t now_ms)
{
    const uint64_t due_ms = request->posted_at_us / 1000 +
                            earlier(request->timeout_ms, link->options.connect_timeout_ms);

    request->lookup =
        link_route_apply(&request->route, link->names, request->easy, !request->tls.is_on);
    if (request->lookup == LINK_LOOKUP_OK) {
        /* This limits the wait for a free connection. before_sending() starts the real timeout. */
        const long connect_ms =
            link_tls_connect_ms(&request->tls, link->options.connect_timeout_ms);
        set_expiry(request, now_ms + request->timeout_ms + (uint64_t)connect_ms);
        const CURLMcode code =
            curl_multi_add_handle(link->channels[request->class].multi, request->easy);
        RK_ASSERT(code == CURLM_OK);
        return false;
    }
    if (request->lookup == LINK_LOOKUP_FAILED || now_ms >= due_ms) {
        return true;
    }
    link->unresolved_at_ms = earlier(link->unresolved_at_ms, due_ms);
    return false;
}

enum rk_status link_post(struct link *link, enum link_class class, const char *address,
                         const char *path, struct rk_buf *body, uint32_t timeout_ms,
                         uint64_t cookie)
{
    struct rk_buf taken;

    RK_ASSERT(class < LINK_CLASSES);
    take_body(body, &taken);
    struct request *request = take_idle(link);
    const bool is_url = link_route_set(&request->route, address) && path[0] == '/' &&
                        link_is_url_part(path, PATH_SIZE_MAX - 1, "#\\");
    if (!is_url || link->under_way_count >= link->options.requests_max) {
        rk_buf_done(&taken);
        push_idle(link, request);
        return is_url ? RK_BUSY : RK_INVALID;
    }
    request->timeout_ms = timeout_ms;
    request->expires_at_ms = request->limit_at_ms = request->measure_at_ms = UINT64_MAX;
    request->socket = CURL_SOCKET_BAD;
    request->class = class;
    request->cookie = cookie;
    request->posted_at_us = rk_monotonic_us();
    request->headers_size = 0;
    request->body = taken;
    rk_buf_reset(&request->answer);
    set_request(request, path, body != NULL);
    push_under_way(link, request);
    if (start_or_expire(link, request, request->posted_at_us / 1000)) {
        link->unresolved_at_ms = 0; /* results come only from link_run() */
    }
    return RK_OK;
}

void link_expire(struct link *link, uint64_t cookie, uint64_t at_ms)
{
    for (struct request *request = link->under_way; request != NULL; request = request->next) {
        if (request->cookie == cookie) {
            request->limit_at_ms = earlier(request->limit_at_ms, at_ms);
            set_expiry(request, request->expires_at_ms);
        }
    }
}

/* ---- Results ---- */

static struct link_result result_of(const struct request *request, CURLcode code)
{
    struct link_result result = {.cookie = request->cookie, .lookup = request->lookup};

    result.round_trip_us = rk_monotonic_us() - request->posted_at_us;
    if (request->lookup != LINK_LOOKUP_OK) {
        result.status = RK_NOT_FOUND;
        return result;
    }
    if (code != CURLE_OK) {
        link_tls_report(&request->tls, request->route.address, code);
    }
    link_outcome_fill(request->easy, code, rk_buf_bytes(&request->answer), &result);
    return result;
}

static void detach(struct link *link, const struct request *request)
{
    if (request->lookup == LINK_LOOKUP_OK) {
        const CURLMcode code =
            curl_multi_remove_handle(link->channels[request->class].multi, request->easy);
        RK_ASSERT(code == CURLM_OK);
    }
}

/* The callback may post: so this one is no longer counted, but not yet up for reuse. */
static void finish(struct link *link, struct request *request, CURLcode code)
{
    const struct link_result result = result_of(request, code);

    detach(link, request);
    remove_under_way(link, request);
    if (result.http_status != 200) {
        link_route_recheck(&request->route, link->names);
    }
    rk_buf_done(&request->body);
    link->options.on_result(link->options.context, &result);
    push_idle(link, request);
}

/* Each round takes a message away, and only a transfer under way can have one. */
static void deliver(struct link *link, struct link_channel *channel)
{
    int left;

    for (uint32_t i = 0; i <= link->options.requests_max; i++) {
        const CURLMsg *message = curl_multi_info_read(channel->multi, &left);
        if (message == NULL) {
            return;
        }
        /* The message dies with curl_multi_remove_handle(). */
        const CURLcode code = message->data.result;
        struct request *request = NULL;
        RK_ASSERT(message->msg == CURLMSG_DONE);
        const CURLcode found = curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &request);
        RK_ASSERT(found == CURLE_OK && request != NULL);
        if (link_tls_widen_trust(&request->tls, request->easy, code)) {
            detach(link, request);
            const CURLMcode added = curl_multi_add_handle(channel->multi, request->easy);
            RK_ASSERT(added == CURLM_OK);
        } else {
            finish(link, request, code);
        }
    }
}

/* ---- The loop's side ---- */

static void run_sockets(struct link *link)
{
    struct epoll_event events[EVENTS_MAX];
    const int count = epoll_wait(link->sockets.epoll_fd, events, EVENTS_MAX, 0);

    for (int i = 0; i < count; i++) {
        const uint64_t tag = events[i].data.u64 >> 32;
        const curl_socket_t socket = (curl_socket_t)(events[i].data.u64 & UINT32_MAX);
        const uint32_t what = events[i].events;
        if (tag == NAMES_TAG) {
            link_route_collect(link->names);
            link->unresolved_at_ms = 0;
            continue;
        }
        if (link_sockets_drop_idle(&link->sockets, socket)) {
            continue;
        }
        link_channel_act(&link->channels[tag], socket,
                         (what & EPOLLIN ? CURL_CSELECT_IN : 0) |
                             (what & EPOLLOUT ? CURL_CSELECT_OUT : 0) |
                             (what & (EPOLLERR | EPOLLHUP) ? CURL_CSELECT_ERR : 0));
    }
}

uint64_t link_deadline_ms(const struct link *link)
{
    uint64_t deadline_ms =
        earlier(earlier(link->unresolved_at_ms, link->expire_at_ms), link->prefetch_at_ms);

    for (int class = 0; class < LINK_CLASSES; class++) {
        if (link->channels[class].timer_at_ms < deadline_ms) {
            deadline_ms = link->channels[class].timer_at_ms;
        }
    }
    return deadline_ms;
}

/* Oldest first, so that appends leave in order. Requests that callbacks post are not visited. */
static void run_unresolved(struct link *link)
{
    const uint64_t now_ms = rk_monotonic_ms();
    struct request *request = link->under_way;

    link->unresolved_at_ms = UINT64_MAX;
    while (request != NULL && request->next != NULL) {
        request = request->next;
    }
    for (uint32_t left = link->under_way_count; left > 0 && request != NULL; left--) {
        struct request *newer = request->previous;
        if (request->lookup != LINK_LOOKUP_OK && start_or_expire(link, request, now_ms)) {
            finish(link, request, CURLE_COULDNT_RESOLVE_HOST);
        }
        request = newer;
    }
}

static void measure_progress(struct link *link, struct request *request, uint64_t now_ms)
{
    bool is_sending = false;
    const uint64_t delivered = link_sockets_delivered(request->socket, &is_sending);

    request->measure_at_ms = now_ms + LINK_PROGRESS_MS;
    /* The first measurement is only a baseline. Most requests end before it, and cost no system call. */
    if (request->delivered == 0) {
        request->delivered = delivered;
    }
    if (delivered < request->delivered + LINK_PROGRESS_BYTES) {
        return;
    }
    request->delivered = delivered;
    for (struct request *later = request; later != NULL; later = later->previous) {
        if (later->class == request->class && later->expires_at_ms < now_ms + later->timeout_ms &&
            strcmp(later->route.address, request->route.address) == 0) {
            set_expiry(later, now_ms + later->timeout_ms);
        }
    }
    if (is_sending && link->options.on_progress != NULL) {
        link->options.on_progress(link->options.context, request->cookie);
    }
}

/* Removing an unfinished transfer makes libcurl close its connection. */
static void run_expired(struct link *link, uint64_t now_ms)
{
    for (struct request *request = link->under_way; request != NULL; request = request->next) {
        if (request->measure_at_ms <= now_ms) {
            measure_progress(link, request, now_ms);
        }
    }
    link->expire_at_ms = UINT64_MAX;
    for (struct request *request = link->under_way, *older; request != NULL; request = older) {
        older = request->next;
        if (request->expires_at_ms <= now_ms) {
            finish(link, request, CURLE_OPERATION_TIMEDOUT);
        } else {
            schedule(request);
        }
    }
}

static void prefetch(struct link *link, uint64_t now_ms)
{
    link->prefetch_at_ms = now_ms + PREFETCH_MS;
    for (uint32_t i = 0; i < NAME_CACHE_NAMES_MAX; i++) {
        const char *address = link->options.peer_address(link->options.context, i);
        if (address == NULL) {
            return;
        }
        link_route_prefetch(link->names, address);
    }
}

static void run_channels(struct link *link, uint64_t now_ms)
{
    if (link->unresolved_at_ms <= now_ms) {
        run_unresolved(link);
    }
    for (int class = 0; class < LINK_CLASSES; class++) {
        struct link_channel *channel = &link->channels[class];
        if (channel->timer_at_ms <= now_ms) {
            link_channel_run_timer(channel);
        }
        deliver(link, channel);
    }
    if (link->expire_at_ms <= now_ms) {
        run_expired(link, now_ms);
    }
}

/* What is left after the last round is due at once, as link_deadline_ms() says. */
void link_run(struct link *link, uint64_t now_ms)
{
    if (link->prefetch_at_ms <= now_ms) {
        prefetch(link, now_ms);
    }
    run_sockets(link);
    run_channels(link, now_ms);
    for (int round = 1; round < ROUNDS_MAX && link_deadline_ms(link) <= now_ms; round++) {
        run_channels(link, now_ms);
    }
}

int link_fd(const struct link *link)
{
    return link->sockets.epoll_fd;
}

/* ---- Making and freeing ---- */

/* An empty value takes a header out. "Expect: 100-continue" would cost a round trip. */
static struct curl_slist *make_headers(void)
{
    static const char *const lines[] = {"Expect:", "Accept:", "Content-Type:"};
    struct curl_slist *headers = NULL;

    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        headers = curl_slist_append(headers, lines[i]);
        RK_ASSERT(headers != NULL);
    }
    return headers;
}

struct link *link_new(const struct link_options *options)
{
    RK_ASSERT(options->on_result != NULL);
    RK_ASSERT(options->requests_max > 0);
    const CURLcode code = curl_global_init(CURL_GLOBAL_DEFAULT);
    RK_ASSERT(code == CURLE_OK);
    struct link *link = rk_heap_zalloc(1, sizeof *link);
    link->options = *options;
    link_sockets_init(&link->sockets);
    link->names = name_cache_new(options->resolve != NULL ? options->resolve : resolver_system);
    RK_ASSERT(link->names != NULL);
    const int failed =
        link_sockets_watch(&link->sockets, name_cache_fd(link->names), CURL_POLL_IN, NAMES_TAG);
    RK_ASSERT(failed == 0);
    link->unresolved_at_ms = UINT64_MAX;
    link->expire_at_ms = UINT64_MAX;
    link->prefetch_at_ms = options->peer_address != NULL ? 0 : UINT64_MAX;
    link->headers = make_headers();
    for (int class = 0; class < LINK_CLASSES; class++) {
        link->channels[class].on_use = on_use;
        link_channel_open(&link->channels[class], (enum link_class)class, &link->sockets,
                          options->connections_max);
    }
    return link;
}

static void free_all(struct request *request)
{
    while (request != NULL) {
        struct request *next = request->next;
        request_free(request);
        request = next;
    }
}

void link_free(struct link *link)
{
    if (link == NULL) {
        return;
    }
    for (const struct request *request = link->under_way; request != NULL;
         request = request->next) {
        detach(link, request);
    }
    free_all(link->under_way);
    free_all(link->idle);
    for (int class = 0; class < LINK_CLASSES; class++) {
        (void)curl_multi_cleanup(link->channels[class].multi);
    }
    curl_slist_free_all(link->headers);
    name_cache_free(link->names);
    link_sockets_done(&link->sockets);
    curl_global_cleanup();
    rk_heap_free(link);
}
