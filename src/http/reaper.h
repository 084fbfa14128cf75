/* reaper.h -- connection timeouts, with one list for each phase of a connection.
 *
 * libmicrohttpd has only an inactivity timeout, which a client evades by sending one byte per second. Each
 * phase has a constant delay, so each list is sorted by deadline and only expired entries cost time.
 *
 * The library does not report the first byte of a request, so the limits are as follows:
 *  - New connection: header_timeout from accept to the end of the headers.
 *  - Keep-alive: idle_timeout to the end of the next request line, then header_timeout for the headers.
 *  - Body: body_timeout in total. After a sixth of that, the average rate must be at least 1 KiB/s. Two checks that
 *    find the connection closed also end it.
 *  - Response: write_timeout without a TCP acknowledgment. This is checked every half timeout, so it may
 *    take 1.5 times as long. A response that delays others (is_bulk) must advance 1 MiB per check.
 *  - Lingering close: body_timeout in total, and at most a sixth of that without input.
 *  - Running or suspended requests: no deadline, because handlers respond in bounded time.
 *
 * A connection is also checked once shortly after each response, because no event reports a client that
 * closed its side together with its request.
 *
 * Thread: the server's event loop. Memory: each watch is embedded in its connection. */
#ifndef RK_HTTP_REAPER_H
#define RK_HTTP_REAPER_H

#include <stdbool.h>
#include <stdint.h>

enum { HTTP_BULK_BYTES_MIN = 1 << 20 };

enum http_phase {
    HTTP_PHASE_NONE,      /* no deadline, and in no list */
    HTTP_PHASE_SUSPENDED, /* no deadline, but in a list */
    HTTP_PHASE_QUEUED,    /* the same; see handshake_queue.h */
    HTTP_PHASE_HEADERS,
    HTTP_PHASE_BODY,
    HTTP_PHASE_ANSWER,
    HTTP_PHASE_ANSWERED, /* briefly after a response, before IDLE */
    HTTP_PHASE_IDLE,
    HTTP_PHASE_LINGER, /* the final response is sent, but the client is still sending */
    HTTP_PHASE_COUNT,
};

struct http_watch {
    struct http_watch *next;
    struct http_watch *previous;
    uint64_t deadline_ms;
    uint64_t since_ms; /* when the phase began */
    uint64_t progress; /* BODY: bytes received; ANSWER: bytes acknowledged at the last check */
    int socket;
    enum http_phase phase;
    uint32_t stalls_count; /* consecutive checks without progress */
    bool is_bulk;          /* ANSWER: less than HTTP_BULK_BYTES_MIN per check is a stall */
};

struct http_reaper {
    struct http_watch lists[HTTP_PHASE_COUNT]; /* heads of circular lists */
    uint32_t delays_ms[HTTP_PHASE_COUNT];
    uint32_t body_timeout_ms;
};

struct http_reaper_timeouts {
    uint32_t header_ms;
    uint32_t body_ms;
    uint32_t idle_ms;
    uint32_t write_ms;
};

void http_reaper_init(struct http_reaper *reaper, const struct http_reaper_timeouts *timeouts);

/* A watch starts in HTTP_PHASE_NONE and must return to that phase before it is freed. */
void http_watch_init(struct http_watch *watch, int socket);

/* Moves `watch` to `phase`. Entering the current phase again restarts its timer. */
void http_reaper_enter(struct http_reaper *reaper, struct http_watch *watch, enum http_phase phase,
                       uint64_t now_ms);

/* Returns the first or last watch in `phase`, or NULL. */
struct http_watch *http_reaper_first(const struct http_reaper *reaper, enum http_phase phase);
struct http_watch *http_reaper_last(const struct http_reaper *reaper, enum http_phase phase);

/* Returns the next watch in the same phase, or NULL. */
struct http_watch *http_reaper_next(const struct http_reaper *reaper,
                                    const struct http_watch *watch);

/* Returns the earliest deadline, or UINT64_MAX if there is none. */
uint64_t http_reaper_deadline_ms(const struct http_reaper *reaper);

/* Returns true if the socket has received bytes that nobody has read yet. */
bool http_watch_has_input(const struct http_watch *watch);

/* The time since the kernel last sent data on the watched socket; UINT32_MAX if it cannot tell. */
uint32_t http_watch_unsent_ms(const struct http_watch *watch);

/* Returns the next expired watch, moved to HTTP_PHASE_NONE, or NULL. The caller closes its connection. */
struct http_watch *http_reaper_expired(struct http_reaper *reaper, uint64_t now_ms);

#endif
