#include "http/loops.h"

#include <pthread.h>
#include <stdatomic.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/min.h"
#include "base/os/busy_poll.h"
#include "base/queue.h"
#include "base/thread.h"
#include "http/arrivals.h"
#include "http/budget.h"
#include "http/overflow.h"
#include "http/quotas.h"
#include "http/reaper.h"
#include "http/sharing.h"

enum {
    TURN_WAIT_MS_MAX = 1000,
    STOP_WAIT_MS_MAX = 20,
    /* So long without a request, from anybody, and in a stop ... */
    OPEN_QUIET_MS = 250, /* ... the port is closed: those who sent some know by now */
    KEPT_QUIET_MS = 500, /* ... connections that are kept for another request are closed */
    NEW_QUIET_MS = 1000, /* ... those that never saw one, too */
    OPEN_MS_MAX = 500,   /* a stop lets new ones in for no longer, quiet or not */
    HANDSHAKE_MS = 20,   /* those under way then may still end */
    ACCEPTS_PER_TURN_MAX = 64,
    STUCK_MS =
        2 * TURN_WAIT_MS_MAX, /* since a loop's last turn, which even an idle one takes sooner */
    LATE_MS = 100, /* a loop is behind if a full batch of connections has waited this long */
    /* A loop that is behind takes in far more than it serves, so that they wait where it can choose among them. */
    ADMITS_PER_TURN_MAX = 32,
    BEYOND_MEMORY_LIMIT_MAX = 2048, /* connections; most of them only wait to be read */
};

enum loops_phase { LOOPS_SERVE, LOOPS_DRAIN, LOOPS_STOP };

/* What wakes a loop besides the listener; a negative number stands for no socket. */
enum { INBOX_WAKE = -1 };

struct loop {
    struct http_loops *loops;
    struct http_server *server;
    struct rk_queue *inbox; /* int: a socket, or INBOX_WAKE */
    struct http_arrivals arrivals;
    struct rk_meter *meter;
    int epoll;
    pthread_t thread;
    bool is_running;
    _Atomic bool is_closed; /* it knows that the listener is closed */
    _Atomic bool is_drained;
    _Atomic bool is_swamped;     /* its queue of arrivals is full of clients that give up */
    uint32_t assigned_count;     /* sockets ever given to it; the accepting loop's own count */
    _Atomic uint32_t gone_count; /* of these, how many are closed */
    uint32_t taken_count;
    _Atomic uint32_t passed_count; /* of those taken, how many no longer wait for the server */
    uint64_t queued_since_ms; /* of the oldest work left for the next iteration; UINT64_MAX: none */
    _Atomic uint64_t turned_at_ms;
    _Atomic uint64_t asked_at_ms; /* when a request of its own last had come or was worked on */
    _Atomic uint32_t connections;
    _Atomic uint32_t suspended;
    _Atomic uint64_t requests;
    _Atomic uint64_t refused;
    _Atomic uint64_t body_bytes;
    _Atomic uint64_t reaped;
};

struct http_loops {
    struct http_loops_options options;
    struct http_listener *listener; /* the first loop's, once started */
    struct http_overflow *overflow; /* the same */
    uint16_t port;
    _Atomic int phase;
    _Atomic uint64_t stop_at_ms;
    _Atomic uint64_t open_until_ms; /* when it stops */
    uint64_t close_at_ms;           /* of the listener, once it refuses; the accepting loop's */
    _Atomic bool is_closed;         /* the listener; all who were let in are handed out */
    bool is_paused;                 /* the listener; the accepting loop's */
    _Atomic bool is_crowded;        /* near the limit of connections */
    _Atomic bool was_cut_off;
    _Atomic uint64_t turned_away;
    uint32_t count;
    struct loop loops[];
};

/* Takes the last socket of a full batch, behind which others have waited about as long. Nothing has been sent on it, so
 * the kernel's idle time is its age. Returns whether it is late. */
static bool note_queue_age(struct loop *loop, int socket)
{
    const uint32_t age_ms = http_watch_unsent_ms(&(struct http_watch){.socket = socket});
    const uint64_t now_ms = rk_monotonic_ms();

    if (age_ms == UINT32_MAX || age_ms >= now_ms) {
        return false;
    }
    loop->queued_since_ms = rk_min_u64(loop->queued_since_ms, now_ms - age_ms);
    return age_ms >= LATE_MS;
}

static uint32_t limit_in_force(const struct http_loops *loops)
{
    const struct http_server_options *server = &loops->options.server;

    return server->sharing != NULL ? server->sharing->connections_max : server->connections_max;
}

/* A limit that comes from memory is enforced by the servers, which can tell a renewal from a watch. */
static uint32_t connections_max(const struct http_loops *loops)
{
    return (uint32_t)rk_min_u64(loops->options.server.connections_max,
                                limit_in_force(loops) + BEYOND_MEMORY_LIMIT_MAX);
}

/* ---- accepting: the first loop's ---- */

static uint32_t load_of(struct loop *loop)
{
    return loop->assigned_count - atomic_load(&loop->gone_count);
}

/* The one with the fewest connections; NULL when there may be no more. */
static struct loop *loop_for_next(struct http_loops *loops)
{
    struct loop *best = &loops->loops[0];
    uint32_t sum = 0;

    for (uint32_t i = 0; i < loops->count; i++) {
        sum += load_of(&loops->loops[i]);
        if (load_of(&loops->loops[i]) < load_of(best)) {
            best = &loops->loops[i];
        }
    }
    const uint32_t max = connections_max(loops);
    atomic_store_explicit(&loops->is_crowded, sum >= max - max / SHARE_FACTOR,
                          memory_order_relaxed);
    return sum < max ? best : NULL;
}

/* `loop` is the result of loop_for_next(). */
static void hand_out(struct http_loops *loops, struct loop *loop, int socket, uint64_t now_ms)
{
    if (loop == NULL || rk_queue_push(loop->inbox, &socket, 1) != RK_OK) {
        http_overflow_enter(loops->overflow, socket, now_ms);
        return;
    }
    loop->assigned_count++;
}

/* Sockets that no server has seen yet may be those of a client that is about to be refused. While they fill the port, a
 * newcomer is better off in the kernel's queue than with a 429. A stuck loop does not count, or probes would wait for it. */
static bool has_unseen(const struct http_loops *loops, uint64_t now_ms)
{
    for (uint32_t i = 0; i < loops->count; i++) {
        const struct loop *loop = &loops->loops[i];
        if (loop->assigned_count != loop->passed_count && now_ms < loop->turned_at_ms + STUCK_MS) {
            return true;
        }
    }
    return false;
}

static void accept_waiting(struct http_loops *loops, uint64_t now_ms)
{
    enum rk_status status = RK_OK;
    int count = ACCEPTS_PER_TURN_MAX;

    for (int i = 0; i < count && status == RK_OK; i++) {
        struct loop *loop = loop_for_next(loops);
        if (loop == NULL && has_unseen(loops, now_ms)) {
            return;
        }
        int socket = -1;
        status = http_listener_accept(loops->listener, &socket);
        if (status == RK_OK) {
            if (i == count - 1 && note_queue_age(&loops->loops[0], socket)) {
                count = HTTP_ARRIVALS_PER_TURN_MAX;
            }
            hand_out(loops, loop, socket, now_ms);
        } else if (status == RK_BUSY) {
            atomic_fetch_add(&loops->turned_away, 1);
        }
    }
}

/* When clients come back faster than they can even be dropped, the kernel's queue fills, and everybody has gone before being
 * accepted. A pause leaves the excess with the clients instead. A shorter listen() backlog would bring SYN cookies, with
 * which a full queue resets patient clients. */
static void pause_if_swamped(struct http_loops *loops)
{
    bool is_swamped = false;

    for (uint32_t i = 0; i < loops->count; i++) {
        is_swamped |= loops->loops[i].is_swamped;
    }
    if (is_swamped != loops->is_paused && loops->close_at_ms == 0) {
        loops->is_paused = is_swamped;
        http_listener_pause(loops->listener, is_swamped);
    }
}

/* ---- a loop's turn ---- */

/* Near the limit of connections nobody is held back, because only the server can make room for renewals (sharing.h). */
static void arrivals_run(struct loop *loop, uint64_t now_ms)
{
    const struct http_loops *loops = loop->loops;
    struct http_arrivals *arrivals = &loop->arrivals;

    http_arrivals_admit(
        arrivals, loops->is_crowded ? HTTP_ARRIVALS_PER_TURN_MAX : ADMITS_PER_TURN_MAX, now_ms);
    loop->is_swamped = http_queue_order_is_overloaded(&arrivals->order, now_ms) &&
                       arrivals->waiting.count > connections_max(loops) / 2 / loops->count;
}

static void inbox_take(struct loop *loop, uint64_t now_ms)
{
    int sockets[HTTP_ARRIVALS_PER_TURN_MAX];
    const uint32_t count = rk_queue_pop(loop->inbox, sockets, HTTP_ARRIVALS_PER_TURN_MAX);
    const bool is_late = count >= ACCEPTS_PER_TURN_MAX && note_queue_age(loop, sockets[count - 1]);
    const bool is_behind = is_late || loop->arrivals.waiting.count > 0;

    for (uint32_t i = 0; i < count; i++) {
        loop->taken_count += sockets[i] != INBOX_WAKE;
        if (sockets[i] != INBOX_WAKE && is_behind) {
            http_arrivals_enter(&loop->arrivals, sockets[i],
                                rk_min_u64(loop->queued_since_ms, now_ms));
        } else if (sockets[i] != INBOX_WAKE) {
            const enum rk_status status = http_server_add(loop->server, sockets[i]);
            RK_MAYBE(status != RK_OK); /* counted there */
        }
    }
    /* The kernel's queue is strictly in order, so probes and fresh clients are found only by emptying it. */
    if (is_behind && (count < HTTP_ARRIVALS_PER_TURN_MAX || loop->loops->is_crowded)) {
        arrivals_run(loop, now_ms);
    }
    loop->queued_since_ms =
        rk_min_u64(loop->queued_since_ms, http_arrivals_since_ms(&loop->arrivals));
}

/* Where the processor is scarce a turn takes long: silence begins when the answer is out, not when the turn
 * began that gave it. */
static void note_asked(struct loop *loop, const struct http_server_counts *counts)
{
    const uint64_t requests = atomic_load_explicit(&loop->requests, memory_order_relaxed);
    const uint32_t suspended = atomic_load_explicit(&loop->suspended, memory_order_relaxed);

    rk_busy_poll_count(counts->requests - requests);
    if (counts->requests != requests || counts->suspended > 0 || suspended > 0) {
        atomic_store_explicit(&loop->asked_at_ms, rk_monotonic_ms(), memory_order_relaxed);
    }
}

static void publish(struct loop *loop)
{
    const struct http_server_counts counts = http_server_counts(loop->server);

    note_asked(loop, &counts);
    loop->queued_since_ms =
        rk_min_u64(loop->queued_since_ms, http_server_queued_since_ms(loop->server));
    rk_meter_waiting(loop->meter, loop->queued_since_ms == UINT64_MAX ? 0 : loop->queued_since_ms);
    const uint32_t passed_count = loop->taken_count - loop->arrivals.waiting.count;
    atomic_store(&loop->gone_count, passed_count - counts.connections);
    atomic_store(&loop->passed_count, passed_count);
    atomic_store_explicit(&loop->connections, counts.connections, memory_order_relaxed);
    atomic_store_explicit(&loop->suspended, counts.suspended, memory_order_relaxed);
    atomic_store_explicit(&loop->requests, counts.requests, memory_order_relaxed);
    atomic_store_explicit(&loop->refused, counts.refused, memory_order_relaxed);
    atomic_store_explicit(&loop->body_bytes, counts.body_bytes, memory_order_relaxed);
    atomic_store_explicit(&loop->reaped, counts.reaped, memory_order_relaxed);
}

static bool is_first(const struct loop *loop)
{
    return loop == &loop->loops->loops[0];
}

static bool is_accepting(const struct loop *loop)
{
    return is_first(loop) && loop->loops->listener != NULL;
}

static int wait_ms(struct loop *loop, uint64_t now_ms)
{
    uint64_t until_ms = http_server_deadline_ms(loop->server, now_ms);
    const uint64_t overflow_ms =
        is_first(loop) ? http_overflow_deadline_ms(loop->loops->overflow) : UINT64_MAX;

    until_ms = overflow_ms < until_ms ? overflow_ms : until_ms;
    const bool polls = atomic_load(&loop->loops->phase) != LOOPS_SERVE ||
                       (is_first(loop) && loop->loops->is_paused);
    if (polls && now_ms + STOP_WAIT_MS_MAX < until_ms) {
        until_ms = now_ms + STOP_WAIT_MS_MAX;
    }
    if (until_ms <= now_ms || loop->arrivals.waiting.count > 0) {
        return 0;
    }
    return until_ms - now_ms < TURN_WAIT_MS_MAX ? (int)(until_ms - now_ms) : TURN_WAIT_MS_MAX;
}

/* Returns the phase in force. */
static int phase_follow(struct loop *loop)
{
    const int phase = atomic_load(&loop->loops->phase);

    if (phase != LOOPS_SERVE) {
        http_server_drain(loop->server);
    }
    return phase;
}

static void loop_turn(struct loop *loop)
{
    struct epoll_event events[4];
    const uint64_t rests_us = rk_monotonic_us();
    rk_meter_rest(loop->meter, rests_us);
    const int count = rk_busy_poll_epoll(loop->epoll, events, 4, wait_ms(loop, rests_us / 1000));
    const uint64_t now_us = rk_monotonic_us();
    const uint64_t now_ms = now_us / 1000;
    bool may_accept = false;

    rk_meter_wake(loop->meter, now_us);
    rk_meter_waiting(loop->meter, rk_min_u64(loop->queued_since_ms, now_ms));
    loop->queued_since_ms = UINT64_MAX;
    (void)phase_follow(loop); /* what was completed since a drain began says that it closes */
    atomic_store_explicit(&loop->turned_at_ms, now_ms, memory_order_relaxed);
    for (int i = 0; i < count; i++) {
        may_accept |= events[i].data.ptr == loop->loops;
    }
    if (may_accept && is_accepting(loop)) {
        accept_waiting(loop->loops, now_ms);
    }
    if (is_first(loop)) {
        http_overflow_run(loop->loops->overflow, now_ms);
    }
    inbox_take(loop, now_ms);
    if (is_accepting(loop)) {
        pause_if_swamped(loop->loops);
    }
    http_server_run(loop->server, now_ms);
    publish(loop);
}

/* Who has been let in is served: the accepting loop hands them out before it says that it has closed. */
static void close_listener(struct http_loops *loops, uint64_t now_ms)
{
    int socket = -1;

    if (loops->close_at_ms == 0) {
        http_listener_pause(loops->listener, true);
        loops->close_at_ms = now_ms + HANDSHAKE_MS;
    }
    if (now_ms < loops->close_at_ms) {
        return;
    }
    while (http_listener_accept(loops->listener, &socket) == RK_OK) {
        hand_out(loops, loop_for_next(loops), socket, now_ms);
    }
    http_listener_close(loops->listener);
    loops->listener = NULL;
    atomic_store(&loops->is_closed, true);
}

/* Of all loops. */
static bool is_quiet_for(const struct loop *loop, uint64_t now_ms, uint64_t wanted_ms)
{
    const struct http_loops *loops = loop->loops;
    bool is_quiet = true;

    for (uint32_t i = 0; i < loops->count; i++) {
        is_quiet = is_quiet && now_ms >= atomic_load(&loops->loops[i].asked_at_ms) + wanted_ms;
    }
    return is_quiet;
}

static bool is_empty(const struct loop *loop)
{
    return http_server_counts(loop->server).connections == 0 && rk_queue_count(loop->inbox) == 0 &&
           loop->arrivals.waiting.count == 0 &&
           (!is_first(loop) || http_overflow_count(loop->loops->overflow) == 0);
}

/* Until nobody asks any more, whoever comes is answered. */
static void loop_drain(struct loop *loop, uint64_t now_ms)
{
    if (is_accepting(loop) && (is_quiet_for(loop, now_ms, OPEN_QUIET_MS) ||
                               now_ms >= atomic_load(&loop->loops->open_until_ms))) {
        close_listener(loop->loops, now_ms);
    }
    if (!atomic_load(&loop->loops->is_closed)) {
        return;
    }
    http_server_set_closed(loop->server);
    atomic_store(&loop->is_closed, true);
    if (is_quiet_for(loop, now_ms, KEPT_QUIET_MS)) {
        http_server_close_idle(loop->server, is_quiet_for(loop, now_ms, NEW_QUIET_MS));
    }
    atomic_store(&loop->is_drained, is_empty(loop));
}

/* Whether the thread is to end. */
static bool loop_obey(struct loop *loop)
{
    const int phase = phase_follow(loop);

    if (phase == LOOPS_SERVE) {
        return false;
    }
    const uint64_t now_ms = rk_monotonic_ms();
    loop_drain(loop, now_ms);
    return phase == LOOPS_STOP &&
           (atomic_load(&loop->is_drained) || now_ms >= atomic_load(&loop->loops->stop_at_ms));
}

static void *loop_main(void *context)
{
    struct loop *loop = context;

    while (!loop_obey(loop)) {
        loop_turn(loop);
    }
    if (http_server_counts(loop->server).connections > 0) {
        atomic_store(&loop->loops->was_cut_off, true);
        http_server_abandon(loop->server);
    }
    publish(loop);
    return NULL;
}

/* ---- the owner's side ---- */

static bool watch(struct loop *loop, int fd, void *tag)
{
    struct epoll_event event = {.events = EPOLLIN, .data = {.ptr = tag}};

    return epoll_ctl(loop->epoll, EPOLL_CTL_ADD, fd, &event) == 0;
}

static bool loop_open(struct http_loops *loops, uint32_t index)
{
    struct loop *loop = &loops->loops[index];
    struct http_server_options server = loops->options.server;

    if (loops->options.contexts != NULL) {
        server.context = loops->options.contexts[index];
    }
    if (loops->options.meters != NULL) {
        loop->meter = rk_meter_of(loops->options.meters, RK_METER_HTTP, index);
    }
    loop->loops = loops;
    loop->queued_since_ms = UINT64_MAX;
    /* A busy loop must not lose connections. The drain and the stop each add an INBOX_WAKE. */
    loop->inbox = rk_queue_new(server.connections_max + 2, sizeof(int));
    loop->server = http_server_new(&server);
    http_arrivals_init(&loop->arrivals, loop->server);
    loop->epoll = epoll_create1(EPOLL_CLOEXEC);
    atomic_store(&loop->turned_at_ms, rk_monotonic_ms());
    return loop->server != NULL && loop->epoll >= 0 &&
           watch(loop, http_server_fd(loop->server), loop) &&
           watch(loop, rk_queue_fd(loop->inbox), loop) &&
           (index > 0 || (watch(loop, http_listener_fd(loops->listener), loops) &&
                          watch(loop, http_overflow_fd(loops->overflow), loop)));
}

struct http_loops *http_loops_new(const struct http_loops_options *options,
                                  struct http_listener **listener)
{
    const uint32_t count = options->loops_count;

    RK_ASSERT(count > 0 && count <= HTTP_LOOPS_MAX);
    struct http_loops *loops = rk_heap_zalloc(1, sizeof *loops + count * sizeof loops->loops[0]);
    loops->options = *options;
    loops->options.server.quotas =
        http_quotas_new(options->client_connections_max, options->client_requests_max);
    loops->listener = *listener;
    *listener = NULL;
    loops->port = http_listener_port(loops->listener);
    loops->overflow = http_overflow_new(options->on_health,
                                        options->contexts == NULL ? options->server.context
                                                                  : options->contexts[0],
                                        &options->server.trusted_proxies);
    if (loops->overflow == NULL) {
        http_loops_free(loops);
        return NULL;
    }
    http_overflow_accept_tls(loops->overflow, options->server.tls);
    for (uint32_t i = 0; i < count; i++) {
        loops->count++;
        if (!loop_open(loops, i)) {
            http_loops_free(loops);
            return NULL;
        }
    }
    return loops;
}

enum rk_status http_loops_start(struct http_loops *loops)
{
    for (uint32_t i = 0; i < loops->count; i++) {
        struct loop *loop = &loops->loops[i];
        loop->is_running = rk_thread_start(&loop->thread, "rk-http", loop_main, loop) == RK_OK;
        if (!loop->is_running) {
            const enum rk_status status = http_loops_stop(loops, 0);
            RK_MAYBE(status != RK_OK);
            return RK_BUSY;
        }
    }
    return RK_OK;
}

static void set_phase(struct http_loops *loops, enum loops_phase phase)
{
    const int wake = INBOX_WAKE;

    atomic_store(&loops->phase, (int)phase);
    for (uint32_t i = 0; i < loops->count; i++) {
        const enum rk_status status = rk_queue_push(loops->loops[i].inbox, &wake, 1);
        RK_MAYBE(status != RK_OK); /* a full inbox wakes its loop as well */
    }
}

void http_loops_drain(struct http_loops *loops)
{
    atomic_store(&loops->open_until_ms, rk_monotonic_ms() + OPEN_MS_MAX);
    set_phase(loops, LOOPS_DRAIN);
}

bool http_loops_are_closed(const struct http_loops *loops)
{
    for (uint32_t i = 0; i < loops->count; i++) {
        if (loops->loops[i].is_running && !atomic_load(&loops->loops[i].is_closed)) {
            return false;
        }
    }
    return true;
}

bool http_loops_are_drained(const struct http_loops *loops)
{
    for (uint32_t i = 0; i < loops->count; i++) {
        if (loops->loops[i].is_running && !atomic_load(&loops->loops[i].is_drained)) {
            return false;
        }
    }
    return true;
}

enum rk_status http_loops_stop(struct http_loops *loops, uint32_t timeout_ms)
{
    const uint64_t now_ms = rk_monotonic_ms();
    const uint32_t open_ms = timeout_ms / 2 < OPEN_MS_MAX ? timeout_ms / 2 : OPEN_MS_MAX;

    atomic_store(&loops->open_until_ms, now_ms + open_ms);
    atomic_store(&loops->stop_at_ms, now_ms + timeout_ms);
    set_phase(loops, LOOPS_STOP);
    for (uint32_t i = 0; i < loops->count; i++) {
        struct loop *loop = &loops->loops[i];
        if (loop->is_running) {
            const int failed = pthread_join(loop->thread, NULL);
            RK_ASSERT(failed == 0);
            loop->is_running = false;
        }
    }
    return atomic_load(&loops->was_cut_off) ? RK_BUSY : RK_OK;
}

static void inbox_free(struct rk_queue *inbox)
{
    int socket = INBOX_WAKE;

    while (inbox != NULL && rk_queue_pop(inbox, &socket, 1) == 1) {
        if (socket != INBOX_WAKE) {
            (void)close(socket);
        }
    }
    rk_queue_free(inbox);
}

void http_loops_free(struct http_loops *loops)
{
    if (loops == NULL) {
        return;
    }
    for (uint32_t i = 0; i < loops->count; i++) {
        struct loop *loop = &loops->loops[i];
        RK_ASSERT(!loop->is_running);
        http_server_free(loop->server);
        http_arrivals_done(&loop->arrivals);
        inbox_free(loop->inbox);
        if (loop->epoll >= 0) {
            (void)close(loop->epoll);
        }
    }
    http_listener_close(loops->listener);
    http_overflow_free(loops->overflow);
    http_quotas_free(loops->options.server.quotas);
    rk_heap_free(loops);
}

uint32_t http_loops_count(const struct http_loops *loops)
{
    return loops->count;
}

struct http_server *http_loops_server(struct http_loops *loops, uint32_t loop)
{
    RK_ASSERT(loop < loops->count);
    return loops->loops[loop].server;
}

uint16_t http_loops_port(const struct http_loops *loops)
{
    return loops->port;
}

uint64_t http_loops_turned_at_ms(const struct http_loops *loops, uint32_t loop)
{
    RK_ASSERT(loop < loops->count);
    return atomic_load_explicit(&loops->loops[loop].turned_at_ms, memory_order_relaxed);
}

struct http_server_counts http_loops_counts(const struct http_loops *loops)
{
    struct http_server_counts sum = {
        .refused = atomic_load(&loops->turned_away) + http_overflow_refused_count(loops->overflow),
        .connections_max = limit_in_force(loops),
        .body_bytes_max = http_budget_size(loops->options.server.budget)};

    for (uint32_t i = 0; i < loops->count; i++) {
        const struct loop *loop = &loops->loops[i];
        sum.connections += atomic_load_explicit(&loop->connections, memory_order_relaxed);
        sum.suspended += atomic_load_explicit(&loop->suspended, memory_order_relaxed);
        sum.requests += atomic_load_explicit(&loop->requests, memory_order_relaxed);
        sum.refused += atomic_load_explicit(&loop->refused, memory_order_relaxed);
        sum.body_bytes += atomic_load_explicit(&loop->body_bytes, memory_order_relaxed);
        sum.reaped += atomic_load_explicit(&loop->reaped, memory_order_relaxed);
    }
    return sum;
}
