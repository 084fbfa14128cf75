/* client.h -- HTTP to the nodes: one call at a time, or the same GET to many at once.
 *
 * A URL that is only a path is for any of the chosen nodes, and goes on to the next when one does not
 * answer (transfer.h); a write that a node may have carried out is sent again only if it may be.
 * Paths are sent as they are made here: dots and doubled slashes are part of a key. No redirect is
 * followed, and no proxy of the environment is used.
 *
 * Thread: the main one. Memory: rk_heap; client_response_done() frees.
 */
#ifndef RK_CLI_CLIENT_H
#define RK_CLI_CLIENT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/net/network.h"
#include "base/status.h"
#include "cli/credentials.h"
#include "cli/nodes.h"

enum {
    CLIENT_URL_SIZE_MAX = 20 * 1024,     /* a fully escaped key and its query */
    CLIENT_BODY_SIZE_MAX = 1 << 30,      /* a listing is held whole */
    CLIENT_CALL_TIMEOUT_MS = 30 * 1000,  /* longer than a node takes to give a write up */
    CLIENT_STATUS_TIMEOUT_MS = 1000,     /* twice there and back to the other side of the earth */
    CLIENT_FETCHES_MAX = 32 + NODES_MAX, /* every member, and every node of --addr */
    CLIENT_INTERRUPTS_MAX = 2,
    CLIENT_TOKEN_SIZE = 64, /* of an Idempotency-Key, with its NUL */
    CLIENT_CLUSTER_ID_SIZE = 33,
};

enum client_outcome {
    CLIENT_OUTCOME_NONE,     /* nothing was said */
    CLIENT_OUTCOME_NOT_DONE, /* the write was never appended */
    CLIENT_OUTCOME_UNKNOWN,  /* it may still happen */
};

/* Keeps connections open between requests. A long series of requests would otherwise use up the local ports. */
struct client_pool;

struct client_pool *client_pool_new(void);
void client_pool_free(struct client_pool *pool);

struct client_request {
    const char *method;   /* GET, PUT, POST, PATCH, DELETE */
    const char *url;      /* path and query; with scheme and host it is for that node alone */
    struct rk_bytes body; /* of a PUT, POST or PATCH */
    uint32_t timeout_ms;  /* of each node that is asked */
    const char *token;    /* an Idempotency-Key; NULL: none */
    bool is_repeatable;   /* a write that changes nothing the second time */
    bool is_blocking; /* the answer may take all of timeout_ms; the next node is not asked then */
    /* Only for a request that may be repeated. NULL: the request gets a connection of its own. */
    struct client_pool *pool;
    /* Descriptors: once one of them can be read, nobody waits for the answer any more. 0: none. */
    int interrupts[CLIENT_INTERRUPTS_MAX];
};

/* X-Raftkv-Readable: how much of what was requested the token's rules cover. */
struct client_readable {
    enum client_extent {
        CLIENT_READS_UNKNOWN, /* the response has no such header */
        CLIENT_READS_ALL,
        CLIENT_READS_SOME,
        CLIENT_READS_NONE,
    } extent;
    char resource[16]; /* of SOME and NONE: on which read permission is missing */
    char rules[24];    /* of SOME: a digest of the token's rules */
};

struct client_response {
    uint32_t status; /* of HTTP; 0: no answer came, see error */
    struct rk_buf body;
    enum client_outcome outcome;
    bool has_more; /* a listing goes on behind this page */
    /* Set by a caller that wants X-Raftkv-Continue-After, which is stored as it was sent. Borrowed. */
    struct rk_buf *cursor;
    bool has_at; /* the response has X-Raftkv-At */
    uint64_t at_index;
    uint64_t index;                       /* X-Consul-Index; 0: there was none */
    char source[RK_IP_TEXT_SIZE];         /* X-Raftkv-Source; "": there was none */
    char cluster[CLIENT_CLUSTER_ID_SIZE]; /* X-Raftkv-Cluster; "": there was none */
    char error[256];                      /* "" when an answer came */
    const char *node;     /* URL of who was asked last; "": the failure is this side's own */
    const char *advice;   /* static: cause and remedy of a failure; NULL: none */
    const char *omission; /* static: why a listing may lack entries; NULL: it has all */
    bool is_denied;       /* for a certificate or a token: asking again will not help */
    bool lacks_right;     /* is_denied, although the token is valid */
    struct client_readable readable;
};

extern const int client_no_interrupts[CLIENT_INTERRUPTS_MAX];

/* Who is asked from now on, and with what; borrowed. The token file is reread for each request. */
void client_choose(struct nodes *chosen, struct credentials *shown);

/* Sends `text` as X-Raftkv-Message with every write from now on. The text is borrowed; NULL sends none. */
void client_set_message(const char *text);

/* Until client_clear_deadline(), each request ends at `deadline_ms` (rk_monotonic_ms()) at the latest, however many
 * nodes it tries. A node that hangs gets only its share of the time, if the request may go to the next one.
 * client_fetch() has its own timeout. */
void client_set_deadline(uint64_t deadline_ms);
void client_clear_deadline(void);

/* Makes the next request start at the next of the chosen nodes. */
void client_skip_node(void);

void client_response_init(struct client_response *response);
void client_response_reset(struct client_response *response); /* to what init makes */
void client_response_done(struct client_response *response);

/* Fills *response, also when nobody answers. */
void client_call(const struct client_request *request, struct client_response *response);

/* Like client_call(), but retries for about 5 s after HTTP 429. For commands that send enough requests to reach the
 * server's rate limit. */
void client_call_paced(const struct client_request *request, struct client_response *response);

/* Whether the same request may be answered otherwise in a moment: no answer came, the node cannot serve
 * now, a queue is full, or the outcome is open. */
bool client_may_pass(const struct client_response *response);

/* The node cannot serve now, and did nothing: it knows no leader, is stopping or lags. Another one may. */
bool client_is_turned_away(const struct client_response *response);
bool client_has_no_leader(const struct client_response *response);

/* Whether the response comes from a cluster other than `cluster`. False if either ID is unknown. */
bool client_is_other_cluster(const struct client_response *response, const char *cluster);

/* A PUT of a body that is read while it is sent. */
struct client_upload {
    const char *url;
    uint64_t size;
    uint64_t timeout_ms; /* of all of it, at all nodes together */
    /* Fills up to `size` bytes, returns how many; 0: it cannot be read. */
    size_t (*read)(void *context, uint8_t *to, size_t size);
    void *context;
};
void client_send(const struct client_upload *upload, struct client_response *response);

/* A GET whose answer does not end. */
struct client_stream {
    const char *url;
    const char *last_event_id; /* "": none */
    uint32_t silence_s;        /* so long without a byte is the end of it */
    /* The headers of a 200 have arrived; false: its body is not wanted. May be NULL. */
    bool (*on_head)(void *context, const struct client_response *response);
    /* What has come of the body of a 200; false: enough of it. */
    bool (*on_bytes)(void *context, struct rk_bytes bytes);
    void *context;
};

/* Returns when the connection ends; *response then holds the status, the body of another one than
 * 200, and, when no answer came, the error. */
void client_stream(const struct client_stream *stream, struct client_response *response);

/* GETs all `urls` at the same time; an empty one is skipped. `count` <= CLIENT_FETCHES_MAX. */
void client_fetch(const char *const *urls, uint32_t count, uint32_t timeout_ms,
                  const int interrupts[CLIENT_INTERRUPTS_MAX], struct client_response *responses);

/* Waits before the same thing is asked again; a signal cuts it short. */
void client_pause(uint32_t pause_ms);

/* Waits, or until one of `interrupts` (as in client_request) can be read; then it returns false. */
bool client_rest(const int interrupts[CLIENT_INTERRUPTS_MAX], uint64_t rest_ms);

/* Appends `key` as part of a path: everything but A-Z a-z 0-9 - . _ ~ and / becomes %XX. */
void client_append_key(struct rk_buf *buf, const char *key);

#endif
