#include "checks/probe.h"

#include <limits.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/heap.h"
#include "checks/connector.h"
#include "checks/probe_internal.h"

enum {
    EVENTS_MAX = 2,       /* events per clock check; a TLS handshake step takes milliseconds */
    CONNECTIONS_MAX = 64, /* plain connections per event */
    SHARE_US = 2000,      /* time budget for each kind of work in one prober_run() */
};

/* If epoll_ctl() fails, the probe times out. Returning an error to libcurl would abort all other probes. */
static int on_socket(CURL *easy, curl_socket_t socket, int what, void *context, void *is_watched)
{
    struct prober *prober = context;
    struct epoll_event event = {
        .events = (what & CURL_POLL_IN ? (uint32_t)EPOLLIN : 0) |
                  (what & CURL_POLL_OUT ? (uint32_t)EPOLLOUT : 0),
        .data.fd = socket,
    };

    (void)easy;
    if (what == CURL_POLL_REMOVE) {
        (void)epoll_ctl(prober->epoll, EPOLL_CTL_DEL, socket, NULL);
    } else {
        (void)epoll_ctl(prober->epoll, is_watched != NULL ? EPOLL_CTL_MOD : EPOLL_CTL_ADD, socket,
                        &event);
        (void)curl_multi_assign(prober->multi, socket, prober);
    }
    return 0;
}

static bool multi_open(struct prober *prober)
{
    prober->multi = curl_multi_init();
    return prober->multi != NULL &&
           curl_multi_setopt(prober->multi, CURLMOPT_SOCKETFUNCTION, on_socket) == CURLM_OK &&
           curl_multi_setopt(prober->multi, CURLMOPT_SOCKETDATA, prober) == CURLM_OK;
}

static bool watch(const struct prober *prober, int fd)
{
    struct epoll_event event = {.events = EPOLLIN, .data.fd = fd};

    return epoll_ctl(prober->epoll, EPOLL_CTL_ADD, fd, &event) == 0;
}

static bool resolver_open(struct prober *prober)
{
    const struct prober_options *options = &prober->options;

    prober->resolver = resolver_new(options->resolve != NULL ? options->resolve : connector_resolve,
                                    options->probes_max + PROBE_OWN_PORTS_MAX);
    return prober->resolver != NULL && watch(prober, resolver_fd(prober->resolver));
}

enum rk_status prober_new(const struct prober_options *options, struct prober **ret)
{
    struct prober *prober = rk_heap_zalloc(1, sizeof *prober);
    const CURLcode code = curl_global_init(CURL_GLOBAL_DEFAULT);

    RK_ASSERT(code == CURLE_OK && options->done != NULL);
    prober->options = *options;
    for (int phase = 0; phase < PROBE_PHASES_COUNT; phase++) {
        TAILQ_INIT(&prober->probes[phase]);
    }
    prober->epoll = epoll_create1(EPOLL_CLOEXEC);
    prober->plain_epoll = epoll_create1(EPOLL_CLOEXEC);
    if (!watch(prober, prober->plain_epoll) || !multi_open(prober) || !resolver_open(prober)) {
        prober_free(prober);
        return RK_IO;
    }
    *ret = prober;
    return RK_OK;
}

static struct probe *first(const struct prober *prober, enum probe_phase phase)
{
    return TAILQ_FIRST(&prober->probes[phase]);
}

void prober_free(struct prober *prober)
{
    if (prober == NULL) {
        return;
    }
    for (enum probe_phase phase = PROBE_READY; phase < PROBE_PHASES_COUNT; phase++) {
        while (first(prober, phase) != NULL) {
            probe_free(first(prober, phase));
        }
    }
    (void)curl_multi_cleanup(prober->multi);
    if (prober->epoll >= 0) {
        (void)close(prober->epoll);
    }
    if (prober->plain_epoll >= 0) {
        (void)close(prober->plain_epoll);
    }
    resolver_free(prober->resolver);
    curl_global_cleanup();
    rk_heap_free(prober);
}

void prober_set_rules(struct prober *prober, const struct rk_networks *allowed,
                      const struct probe_own_port *own, uint32_t own_count)
{
    probe_rules_set(&prober->rules, allowed, own, own_count);
}

enum rk_status prober_start(struct prober *prober, const struct probe_request *request)
{
    if (prober->count >= prober->options.probes_max) {
        return RK_BUSY;
    }
    prober->count++;
    probe_begin(prober, request);
    return RK_OK;
}

int prober_fd(const struct prober *prober)
{
    return prober->epoll;
}

int prober_timeout_ms(const struct prober *prober)
{
    const uint64_t now_ms = rk_monotonic_ms();
    long curl_ms = -1;

    if (prober->count == 0) {
        return -1;
    }
    if (first(prober, PROBE_READY) != NULL || first(prober, PROBE_ENDED) != NULL ||
        prober->due_ms <= now_ms) {
        return 0;
    }
    const int own_ms = prober->due_ms - now_ms < INT_MAX ? (int)(prober->due_ms - now_ms) : INT_MAX;
    (void)curl_multi_timeout(prober->multi, &curl_ms);
    return curl_ms >= 0 && curl_ms < own_ms ? (int)curl_ms : own_ms;
}

/* ---- prober_run() ---- */

static void act(struct prober *prober, curl_socket_t socket)
{
    int count = 0;

    (void)curl_multi_socket_action(prober->multi, socket, 0, &count);
    for (const CURLMsg *message = curl_multi_info_read(prober->multi, &count); message != NULL;
         message = curl_multi_info_read(prober->multi, &count)) {
        void *probe = NULL;
        (void)curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &probe);
        probe_transferred(probe, message->data.result);
    }
}

static void take_name(struct prober *prober)
{
    struct resolver_answer answer;
    struct probe *next = NULL;

    if (!resolver_take(prober->resolver, &answer)) {
        return;
    }
    probe_rules_learn(&prober->rules, &answer);
    for (struct probe *probe = first(prober, PROBE_RESOLVING); probe != NULL; probe = next) {
        next = TAILQ_NEXT(probe, link);
        probe_resolved(probe, &answer);
    }
}

static void take_connections(const struct prober *prober)
{
    struct epoll_event events[CONNECTIONS_MAX];
    const int count = epoll_wait(prober->plain_epoll, events, CONNECTIONS_MAX, 0);

    for (int i = 0; i < count; i++) {
        probe_poll(events[i].data.ptr);
    }
}

static bool take_events(struct prober *prober)
{
    struct epoll_event events[EVENTS_MAX];
    const int count = epoll_wait(prober->epoll, events, EVENTS_MAX, 0);

    for (int i = 0; i < count; i++) {
        if (events[i].data.fd == resolver_fd(prober->resolver)) {
            take_name(prober);
        } else if (events[i].data.fd == prober->plain_epoll) {
            take_connections(prober);
        } else {
            act(prober, events[i].data.fd);
        }
    }
    return count == EVENTS_MAX;
}

static bool advance_one(struct prober *prober)
{
    if (first(prober, PROBE_READY) != NULL) {
        probe_advance(first(prober, PROBE_READY));
    }
    act(prober, CURL_SOCKET_TIMEOUT);
    return first(prober, PROBE_READY) != NULL;
}

/* Returns an overdue probe. If there is none, recomputes prober->due_ms and returns NULL. */
static struct probe *find_overdue(struct prober *prober, uint64_t now_ms)
{
    uint64_t due_ms = UINT64_MAX;

    for (enum probe_phase phase = PROBE_RESOLVING; phase <= PROBE_TRANSFERRING; phase++) {
        for (struct probe *at = first(prober, phase); at != NULL; at = TAILQ_NEXT(at, link)) {
            if (at->due_ms <= now_ms) {
                return at;
            }
            due_ms = at->due_ms < due_ms ? at->due_ms : due_ms;
        }
    }
    prober->due_ms = due_ms;
    return NULL;
}

/* Reads any pending response before timing a probe out, because the delay may be this process's fault. */
static bool expire_one(struct prober *prober)
{
    const uint64_t now_ms = rk_monotonic_ms();
    struct probe *probe = prober->due_ms <= now_ms ? find_overdue(prober, now_ms) : NULL;

    if (probe == NULL) {
        return false;
    }
    if (probe->phase == PROBE_TRANSFERRING && probe->transfer->easy == NULL) {
        probe_poll(probe);
    } else if (probe->phase == PROBE_TRANSFERRING) {
        act(prober, probe->transfer->socket);
    }
    if (probe->phase == PROBE_TRANSFERRING || probe->phase == PROBE_RESOLVING) {
        probe_overdue(probe);
    }
    return true;
}

static bool deliver_one(struct prober *prober)
{
    struct probe *probe = first(prober, PROBE_ENDED);

    if (probe == NULL) {
        return false;
    }
    const struct probe_result result = {.status = probe->status,
                                        .connection = probe->connection,
                                        .address = probe->addresses.at[0],
                                        .output = rk_buf_bytes(&probe->output)};
    prober->count--;
    prober->options.done(prober->options.context, probe->cookie, &result);
    probe_free(probe);
    return true;
}

/* Calls `step` until it returns false or the time budget is spent. Returns whether work may remain. */
static bool repeat(struct prober *prober, bool (*step)(struct prober *))
{
    const uint64_t until_us = rk_monotonic_us() + SHARE_US;
    bool has_more = step(prober);

    while (has_more && rk_monotonic_us() < until_us) {
        has_more = step(prober);
    }
    return has_more;
}

void prober_run(struct prober *prober)
{
    /* Under overload, start probes slowly, so that queueing does not count towards their timeouts. */
    if (repeat(prober, take_events)) {
        (void)advance_one(prober);
    } else {
        (void)repeat(prober, advance_one);
    }
    (void)repeat(prober, expire_one);
    (void)repeat(prober, deliver_one);
}
