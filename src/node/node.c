/* node.c -- the node's thread: what wakes it, and how it ends. */
#include "node/node.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/os/busy_poll.h"
#include "base/thread.h"
#include "http/listener.h"
#include "node/internal.h"

enum { EVENTS_MAX = 8 };

static int wait_ms(struct node *node)
{
    const uint64_t deadline_ms = node_deadline_ms(node);
    const uint64_t now_us = rk_monotonic_us();
    const uint64_t now_ms = now_us / 1000;

    rk_meter_wake(node->context.meter, node->turned_us);
    rk_meter_rest(node->context.meter, now_us);
    return deadline_ms <= now_ms ? 0 : (int)(deadline_ms - now_ms);
}

static void note_ready(struct node *node, int fd)
{
    node->sockets.is_listener_ready =
        node->sockets.is_listener_ready || fd == http_listener_fd(node->sockets.listener);
    node->sockets.is_server_ready =
        node->sockets.is_server_ready || fd == http_server_fd(node->transport.server);
    node->sockets.is_link_ready =
        node->sockets.is_link_ready || fd == link_fd(node->transport.link);
}

/* A leader's entries are counted as its clients' requests too, which changes no ratio. */
static void turn_and_count(struct node *node)
{
    const raft_index before = node->context.last_applied;

    node_turn(node);
    if (node->context.last_applied > before) {
        rk_busy_poll_count(node->context.last_applied - before);
    }
}

static void *node_main(void *context)
{
    struct node *node = context;
    struct epoll_event events[EVENTS_MAX];

    do {
        const int count = rk_busy_poll_epoll(node->epoll, events, EVENTS_MAX, wait_ms(node));
        RK_ASSERT(count >= 0 || errno == EINTR);
        for (int i = 0; i < count; i++) {
            note_ready(node, events[i].data.fd);
        }
        turn_and_count(node);
#ifdef RK_TEST_HOOKS
        node_hook_turn(node);
#endif
    } while (!node_stop_turn(node));
    return NULL;
}

static void watch(struct node *node, int fd)
{
    struct epoll_event event = {.events = EPOLLIN, .data = {.fd = fd}};

    const int failed = epoll_ctl(node->epoll, EPOLL_CTL_ADD, fd, &event);
    RK_ASSERT(failed == 0);
}

static void node_watch_all(struct node *node)
{
    node->epoll = epoll_create1(EPOLL_CLOEXEC);
    RK_ASSERT(node->epoll >= 0);
    watch(node, rk_queue_fd(node->mailbox));
    watch(node, rk_queue_fd(disk_results(node->log.disk)));
    watch(node, rk_queue_fd(snap_results(node->snaps.env.thread)));
    watch(node, merge_thread_fd(node->merges.thread));
    watch(node, http_listener_fd(node->sockets.listener));
    watch(node, http_server_fd(node->transport.server));
    watch(node, link_fd(node->transport.link));
}

enum rk_status node_start(const struct node_start_options *start, struct node **ret, char *message,
                          size_t message_size)
{
    struct node *node = NULL;
    const enum rk_status status = node_open(start, &node, message, message_size);

    if (status != RK_OK) {
        return status;
    }
    node->merges.thread = merge_thread_new();
    node_watch_all(node);
    rk_thread_need(&node->thread, "rk-node", node_main, node);
    *ret = node;
    return RK_OK;
}

void node_begin_stop(struct node *node, uint32_t timeout_ms)
{
    atomic_store(&node->stop_clients, STOP_CLIENTS_ARRIVING);
    atomic_store(&node->stop_by_ms, rk_monotonic_ms() + timeout_ms);
}

void node_end_waits(struct node *node)
{
    atomic_store(&node->stop_clients, STOP_CLIENTS_LEAVING);
}

void node_stop(struct node *node)
{
    atomic_store(&node->stop_clients, STOP_CLIENTS_GONE);
    const int failed = pthread_join(node->thread, NULL);
    RK_ASSERT(failed == 0);
    (void)close(node->epoll);
    node_refuse_mailbox(node);
    merge_thread_free(node->merges.thread);
}
