/* relay_internal.h -- one request on its way through the proxy, for the files that handle it. Thread: the main one. */
#ifndef RK_CLI_PROXY_RELAY_INTERNAL_H
#define RK_CLI_PROXY_RELAY_INTERNAL_H

#include "cli/proxy/relay.h"

enum {
    PROXY_PATIENCE_MS = 2400, /* without a usable member; as long as a node waits for a leader */
    PROXY_SILENCE_MS = 3000,  /* of a member, for a request that cannot move */
    PROXY_TICK_MS = 50,
    PROXY_LINGERING_MAX = 3,
};

#define RELAY_OUTCOME_HEADER "X-Raftkv-Outcome"

struct relay {
    struct http_stream stream; /* first, so that its functions can find the relay */
    LIST_ENTRY(relay) link;
    struct proxy *proxy;
    struct http_exchange *exchange;
    struct proxy_request request;
    uint64_t began_ms;
    uint64_t served_ms; /* when a member last had it waiting in good order, or began_ms */

    /* The running attempt. */
    struct proxy_member *member; /* NULL: there is none */
    struct proxy_fetch fetch;
    uint64_t active_ms; /* its start, or its latest data */

    /* The earlier attempts. */
    uint64_t failed_members;
    uint64_t next_round_ms;       /* 0 unless all members have failed */
    struct proxy_answer *refusal; /* the last error that a member sent, or NULL */
    uint32_t silences_count;      /* attempts that were ended for lack of a response */
    bool may_be_applied;
    bool is_degraded; /* the lookup now accepts a member's stale answer */

    /* Of a queued acquire. Closing a connection would end the place, so attempts that the proxy has left stay open. */
    struct proxy_fetch *lingering[PROXY_LINGERING_MAX]; /* a ring; NULL in unused slots */
    uint32_t left_count;                                /* all such attempts */
    uint64_t slice_end_ms; /* of the running attempt, if request.is_sliced */

    /* Of an ordinary write. */
    TAILQ_ENTRY(relay) order;
    bool is_ordered;   /* it is in proxy->writes */
    bool is_delayed;   /* by a fault */
    bool is_held;      /* behind another one */
    bool is_abandoned; /* its client has closed at least its sending side */
    bool is_closed;    /* and can no longer read the response */
    bool is_overtaken; /* it was closed on arrival, and a later write may have been read first */
    bool is_examined;  /* is_overtaken is known */
    bool is_key_refused;
    uint64_t deadline_ms; /* of request.own_key, in monotonic time */

    /* The client's side. */
    struct proxy_answer *result; /* for an errand, or NULL */
    struct http_response response;
    bool is_answered;     /* `response` is final */
    bool is_sending;      /* the server has taken it */
    bool is_suspended;    /* the exchange waits for http_server_complete() */
    bool is_whole;        /* the member has sent all of a stream */
    uint64_t saved_by_ms; /* until then, the response may wait for the file of registrations */
    size_t stream_offset;
    uint32_t references; /* the exchange and the stream, which end in either order */
};

/* `exchange` is NULL for a request of the proxy itself. `request` is borrowed until relay_end(). */
struct relay *relay_new(struct proxy *proxy, struct http_exchange *exchange,
                        const struct http_request *request);
void relay_end(struct relay *relay);
/* Starts the next attempt, answers, or leaves the request for a later tick. */
void relay_advance(struct relay *relay, uint64_t now_ms);
/* Whether the request can be sent again without being applied twice. */
bool relay_is_repeatable(const struct relay *relay);
/* Returns the health of the member that the proxy prefers. */
enum proxy_health relay_best_health(const struct relay *relay);
/* Sends relay->response, or breaks off the stream if one has begun. */
void relay_finish(struct relay *relay);
void relay_fail(struct relay *relay, uint32_t status, enum error_code code, const char *text);
/* Ends a request whose client has left. */
void relay_drop(struct relay *relay);

#endif
