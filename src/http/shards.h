/* shards.h -- spreads a server's connections over several libmicrohttpd daemons.
 *
 * To resume a connection, libmicrohttpd scans all suspended connections of its daemon. With 10,000
 * blocking queries, that tripled the cost of a write. With 256 connections per daemon, the scan takes a
 * few microseconds. Daemons are filled in order, so that a small number of connections shares one daemon
 * and its system calls.
 *
 * Thread: the server's event loop. */
#ifndef RK_HTTP_SHARDS_H
#define RK_HTTP_SHARDS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "base/ring.h"
#include "base/status.h"

struct MHD_Daemon;

enum { HTTP_SHARD_CONNECTIONS_MAX = 256 };

/* One daemon. This struct is the context of its callbacks. */
struct http_shard {
    void *owner; /* from http_shards_options */
    struct http_shards *shards;
    struct MHD_Daemon *daemon;
    struct http_shard *next_awake;
    bool is_awake;
    bool is_tls;               /* a daemon speaks either TLS or plain HTTP */
    uint32_t quiet_runs_count; /* consecutive runs without activity */
    uint32_t skips_count;      /* runs that it skips although it is awake */
    /* The owner updates the following fields from the daemon's callbacks. */
    uint32_t connections_count;
    uint32_t handshakes_count;
    uint32_t held_count;         /* waiting requests that are not suspended in libmicrohttpd */
    uint32_t busy_count;         /* requests being received or answered */
    uint32_t streams_count;      /* busy requests with a streamed response */
    bool is_stirred;             /* there was activity since the last run began */
    bool has_responses_to_queue; /* for requests that were held or suspended */
    bool has_served_backlog;     /* until those responses have been sent */
    struct rk_ring backlog;      /* struct http_completion; see completions.c */
    TAILQ_ENTRY(http_shard) in_backlog;
    uint64_t in_backlog_since_ms;
};

struct http_shards_options {
    /* Starts the daemon of `shard` in external epoll mode, its callbacks with `shard` as context;
     * NULL on failure. */
    struct MHD_Daemon *(*start)(struct http_shard *shard, uint32_t connections_max);
    void *owner;
    uint32_t connections_max;
    int wake_fds[2]; /* further descriptors that make http_shards_fd() readable */
};

struct http_shards;

/* Returns NULL if out of descriptors. */
struct http_shards *http_shards_new(const struct http_shards_options *options);
void http_shards_free(struct http_shards *shards); /* NULL is allowed */

int http_shards_fd(const struct http_shards *shards);

/* Returns a shard that can take another connection, or NULL (no room, or no descriptors). */
struct http_shard *http_shards_find_room(struct http_shards *shards, bool is_tls);

/* Takes `socket` over. Errors: RK_BUSY (the library refused it); it is then closed. */
RK_MUST_USE enum rk_status http_shard_add(struct http_shard *shard, int socket);

/* Schedules the shard for the next http_shards_run(), as needed after resuming a connection. */
void http_shard_wake(struct http_shard *shard);

/* Whether any shard has held requests or unfinished handshakes. */
bool http_shards_hold(const struct http_shards *shards);
/* Wakes the shards that hold requests or handshakes. One without a request is woken only on every sixth call. */
void http_shards_wake_held(struct http_shards *shards);

/* Runs every daemon that has something to do. */
void http_shards_run(struct http_shards *shards);

/* Whether http_shards_run() must be called again immediately. */
bool http_shards_are_awake(const struct http_shards *shards);

#endif
