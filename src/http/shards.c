#include "http/shards.h"

#include <microhttpd.h>
#include <netinet/in.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/heap.h"
#include "http/server.h"

enum {
    EVENTS_PER_RUN_MAX = 64,
    QUIET_STREAM_RUNS_MAX = 8,
    WAKES_PER_IDLE_RUN = 6, /* 120 ms */
    SKIPS_AFTER_BACKLOG = 4,
    KINDS = 2, /* plain and TLS */
};

struct http_shards {
    struct http_shards_options options;
    int epoll; /* over every daemon's own, and wake_fds */
    struct http_shard *awake;
    uint32_t wakes_count; /* calls of http_shards_wake_held() */
    uint32_t count;
    uint32_t count_max;
    struct http_shard *shards[];
};

static bool watch_readable(struct http_shards *shards, int fd, struct http_shard *shard)
{
    struct epoll_event event = {.events = EPOLLIN, .data = {.ptr = shard}};

    return epoll_ctl(shards->epoll, EPOLL_CTL_ADD, fd, &event) == 0;
}

static void shard_free(struct http_shard *shard)
{
    if (shard->daemon != NULL) {
        MHD_stop_daemon(shard->daemon);
    }
    RK_ASSERT(shard->connections_count == 0);
    rk_ring_done(&shard->backlog);
    rk_heap_free(shard);
}

/* Opens one more; NULL when the process has no descriptors left for it. */
static struct http_shard *shard_open(struct http_shards *shards, bool is_tls)
{
    struct http_shard *shard = rk_heap_zalloc(1, sizeof *shard);

    RK_ASSERT(shards->count < shards->count_max);
    shard->owner = shards->options.owner;
    shard->shards = shards;
    shard->is_tls = is_tls;
    rk_ring_init(&shard->backlog, sizeof(struct http_completion));
    /* One more than is let in, so that the limit that is met is ours. */
    shard->daemon = shards->options.start(shard, HTTP_SHARD_CONNECTIONS_MAX + 1);
    const union MHD_DaemonInfo *info =
        shard->daemon == NULL ? NULL : MHD_get_daemon_info(shard->daemon, MHD_DAEMON_INFO_EPOLL_FD);
    if (info == NULL || !watch_readable(shards, info->epoll_fd, shard)) {
        shard_free(shard);
        return NULL;
    }
    shards->shards[shards->count++] = shard;
    return shard;
}

struct http_shards *http_shards_new(const struct http_shards_options *options)
{
    const uint32_t count_max = (options->connections_max + HTTP_SHARD_CONNECTIONS_MAX - 1) /
                               HTTP_SHARD_CONNECTIONS_MAX * KINDS;
    struct http_shards *shards =
        rk_heap_zalloc(1, sizeof *shards + count_max * sizeof shards->shards[0]);

    RK_ASSERT(options->connections_max > 0);
    shards->options = *options;
    shards->count_max = count_max;
    shards->epoll = epoll_create1(EPOLL_CLOEXEC);
    if (shards->epoll < 0 || !watch_readable(shards, options->wake_fds[0], NULL) ||
        !watch_readable(shards, options->wake_fds[1], NULL) || shard_open(shards, false) == NULL) {
        http_shards_free(shards);
        return NULL;
    }
    return shards;
}

void http_shards_free(struct http_shards *shards)
{
    if (shards == NULL) {
        return;
    }
    for (uint32_t i = 0; i < shards->count; i++) {
        RK_ASSERT(shards->shards[i] != NULL);
        shard_free(shards->shards[i]);
    }
    if (shards->epoll >= 0) {
        (void)close(shards->epoll);
    }
    rk_heap_free(shards);
}

int http_shards_fd(const struct http_shards *shards)
{
    return shards->epoll;
}

/* The first with room: the others stay empty and cost nothing. */
struct http_shard *http_shards_find_room(struct http_shards *shards, bool is_tls)
{
    for (uint32_t i = 0; i < shards->count; i++) {
        if (shards->shards[i]->is_tls == is_tls &&
            shards->shards[i]->connections_count < HTTP_SHARD_CONNECTIONS_MAX) {
            return shards->shards[i];
        }
    }
    return shards->count < shards->count_max ? shard_open(shards, is_tls) : NULL;
}

enum rk_status http_shard_add(struct http_shard *shard, int socket)
{
    const struct sockaddr_in nobody = {.sin_family = AF_INET};

    http_shard_wake(shard);
    /* On failure libmicrohttpd closes the socket. */
    const enum MHD_Result added =
        MHD_add_connection(shard->daemon, socket, (const struct sockaddr *)&nobody, sizeof nobody);
    return added == MHD_YES ? RK_OK : RK_BUSY;
}

void http_shard_wake(struct http_shard *shard)
{
    shard->skips_count = 0;
    if (!shard->is_awake) {
        shard->is_awake = true;
        shard->next_awake = shard->shards->awake;
        shard->shards->awake = shard;
    }
}

static void wake_the_ready(struct http_shards *shards)
{
    struct epoll_event events[EVENTS_PER_RUN_MAX];

    if (shards->count == 1) { /* it asks its own epoll anyway */
        http_shard_wake(shards->shards[0]);
        return;
    }
    const int count = epoll_wait(shards->epoll, events, EVENTS_PER_RUN_MAX, 0);
    for (int i = 0; i < count; i++) {
        if (events[i].data.ptr != NULL) {
            http_shard_wake(events[i].data.ptr);
        }
    }
}

static bool holds(const struct http_shard *shard)
{
    return shard->held_count > 0 || shard->handshakes_count > 0;
}

bool http_shards_hold(const struct http_shards *shards)
{
    for (uint32_t i = 0; i < shards->count; i++) {
        if (holds(shards->shards[i])) {
            return true;
        }
    }
    return false;
}

/* Each run retries every stalled handshake, and GnuTLS derives keys on each retry. A shard without requests
 * is therefore run less often; arriving bytes still wake it at once. */
void http_shards_wake_held(struct http_shards *shards)
{
    const bool wakes_all = ++shards->wakes_count % WAKES_PER_IDLE_RUN == 0;

    for (uint32_t i = 0; i < shards->count; i++) {
        struct http_shard *shard = shards->shards[i];
        if (holds(shard) && (wakes_all || shard->held_count > 0 || shard->busy_count > 0)) {
            http_shard_wake(shard);
        }
    }
}

/* A handshake that waits for its client looks like work for ever, and the loop would spin. Under TLS every
 * byte that moves stirs, so a quiet run would be followed by another; only a stream may need a few to make
 * its next piece. http_shards_wake_held() covers the cases that show no sign. */
static bool is_worth_a_run(struct http_shard *shard)
{
    const bool is_worth = shard->is_stirred || (shard->streams_count > 0 &&
                                                shard->quiet_runs_count < QUIET_STREAM_RUNS_MAX);

    shard->quiet_runs_count = is_worth && !shard->is_stirred ? shard->quiet_runs_count + 1 : 0;
    return is_worth;
}

/* While a request is held libmicrohttpd always says that it has something to do. Then it has if
 * another request went on in this run and is not over, or if an answer is being made. (A head larger
 * than half of a connection's memory shows no sign: it waits for the next run of any cause.) */
static bool has_more_to_do(struct http_shard *shard)
{
    MHD_UNSIGNED_LONG_LONG wait_ms = 1;

    if (MHD_get_timeout(shard->daemon, &wait_ms) != MHD_YES || wait_ms != 0) {
        return false;
    }
    if (shard->handshakes_count > 0) {
        return is_worth_a_run(shard);
    }
    return shard->held_count == 0 || shard->streams_count > 0 ||
           (shard->busy_count > 0 && shard->is_stirred);
}

static void daemon_run(struct http_shard *shard)
{
    const enum MHD_Result ran = MHD_run(shard->daemon);

    RK_ASSERT(ran == MHD_YES);
}

static void shard_postpone(struct http_shard *shard, uint32_t skips_count)
{
    http_shard_wake(shard);
    shard->skips_count = skips_count;
}

static void shard_run(struct http_shard *shard)
{
    if (shard->skips_count > 0) {
        shard_postpone(shard, shard->skips_count - 1);
        return;
    }
    shard->is_stirred = false;
    /* One run queues the responses and the next sends them; they should not wait for another iteration. */
    if (shard->has_responses_to_queue) {
        shard->has_responses_to_queue = false;
        daemon_run(shard);
    }
    daemon_run(shard);
    /* The clients that were just served are about to send their next blocking queries. Reading before those arrive would
     * cost three more system calls for each. A request on any other connection wakes the shard as usual. */
    const bool expects_queries = shard->has_served_backlog && shard->busy_count == 0;
    shard->has_served_backlog &= !expects_queries;
    if (has_more_to_do(shard)) {
        shard_postpone(shard, expects_queries ? SKIPS_AFTER_BACKLOG : 0);
    }
}

void http_shards_run(struct http_shards *shards)
{
    wake_the_ready(shards);
    struct http_shard *shard = shards->awake;
    shards->awake = NULL;
    while (shard != NULL) {
        struct http_shard *next = shard->next_awake;
        shard->is_awake = false;
        shard_run(shard);
        shard = next;
    }
}

bool http_shards_are_awake(const struct http_shards *shards)
{
    return shards->awake != NULL;
}
