/* client.h -- the HTTP client: single requests, streams, and parallel GETs. Most commands use it through call.h.
 *
 * A URL without a host goes to the nodes in --addr, and fails over between them (transfer.h). A write that a node may have
 * applied is repeated only if the request allows it, or with a key (keyed_write.h).
 * Paths are not normalized, because dots and doubled slashes can be
 * part of a key. Redirects and proxy variables are ignored.
 *
 * Thread: the main one. Memory: rk_heap; client_response_done() frees.
 */
#ifndef RK_CLI_CLIENT_H
#define RK_CLI_CLIENT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/net/error_code.h"
#include "base/net/network.h"
#include "base/status.h"
#include "cli/credentials.h"
#include "cli/nodes.h"

enum {
    CLIENT_URL_SIZE_MAX = 20 * 1024,     /* a fully escaped key and its query */
    CLIENT_BODY_SIZE_MAX = 1 << 30,      /* a listing is kept in memory */
    CLIENT_CALL_TIMEOUT_MS = 30 * 1000,  /* longer than a node's own write timeout */
    CLIENT_STATUS_TIMEOUT_MS = 1000,     /* two intercontinental round trips */
    CLIENT_FETCHES_MAX = 32 + NODES_MAX, /* every member, and every node of --addr */
    CLIENT_INTERRUPTS_MAX = 2,
    CLIENT_IDEMPOTENCY_KEY_SIZE = 64, /* size of an Idempotency-Key, with its NUL */
    CLIENT_CLUSTER_ID_SIZE = 33,
};

enum client_outcome {
    CLIENT_OUTCOME_NONE,     /* the response states no outcome */
    CLIENT_OUTCOME_NOT_DONE, /* the write was never appended */
    CLIENT_OUTCOME_UNKNOWN,  /* the write may have been applied, or may still be */
};

struct client_request {
    const char *method;   /* GET, PUT, POST, PATCH, DELETE */
    const char *url;      /* path and query, or a full URL to address one node */
    struct rk_bytes body; /* body of a PUT, POST or PATCH */
    bool is_merge_patch;  /* the body is a JSON merge patch */
    uint32_t timeout_ms;  /* for each node that is tried */
    /* If set, a new TLS connection may take this long, and timeout_ms starts when the request is sent. */
    uint32_t handshake_ms;
    const char *token;  /* an Idempotency-Key; NULL: none */
    const char *header; /* a further header line; NULL: none */
    bool is_repeatable; /* the write is idempotent */
    bool is_blocking;   /* a blocking query: a slow response does not cause a failover */
    /* Also without TLS (connections.h), so that a long series of requests does not use up the local ports. Only for a
     * request that may be repeated. */
    bool keeps_connection;
    /* The request is abandoned when one of these descriptors becomes readable. 0 is unused. */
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
    char resource[16]; /* with SOME and NONE: the resource that lacks read permission */
    char rules[24];    /* with SOME: a digest of the token's rules */
};

struct client_response {
    uint32_t status; /* HTTP status, or 0 if there was no response */
    struct rk_buf body;
    enum client_outcome outcome;
    enum error_code stated_code; /* X-Raftkv-Error; read it through classify_error() */
    bool has_more;               /* the listing has a further page */
    /* Set by a caller that wants X-Raftkv-Continue-After, which is stored as it was sent. Borrowed. */
    struct rk_buf *cursor;
    /* Set by a caller that uses client_header(). Borrowed. */
    struct rk_buf *headers;
    bool hides_warnings; /* set by a caller that wants no X-Raftkv-Warning printed */
    uint64_t at_index;
    uint64_t index;                       /* X-Consul-Index; 0: there was none */
    char source[RK_IP_TEXT_SIZE];         /* X-Raftkv-Source; "": there was none */
    char cluster[CLIENT_CLUSTER_ID_SIZE]; /* X-Raftkv-Cluster; "": there was none */
    char error[256];                      /* why there was no response, or "" */
    const char *node;     /* URL of the last node tried, or "" for a local failure */
    const char *advice;   /* static: cause and remedy of a failure; NULL: none */
    const char *omission; /* static: why a listing may be incomplete, or NULL */
    bool is_denied;       /* the certificate or token was rejected, so a retry is useless */
    bool lacks_right;     /* is_denied, although the token is valid */
    bool had_proxy_token; /* a proxy added its default token to the request */
    struct client_readable readable;
};

extern const int client_no_interrupts[CLIENT_INTERRUPTS_MAX];

/* Sets the nodes and credentials of later requests. Both are borrowed. With a token, applies nodes_protect_token(). */
void client_choose(struct nodes *chosen, struct credentials *shown);

/* Sends `text` as X-Raftkv-Message with every write from now on. The text is borrowed; NULL sends none. */
void client_set_message(const char *text);

/* Sends a further header with every request from now on. The line is borrowed; NULL sends none. */
void client_set_header(const char *line);

/* Until client_clear_deadline(), each request ends at `deadline_ms` (rk_monotonic_ms()) at the latest, however many
 * nodes it tries. A node that hangs gets only its share of the time, if the request may go to the next one.
 * client_fetch() has its own timeout. */
void client_set_deadline(uint64_t deadline_ms);
void client_clear_deadline(void);

/* Has `tick` called at least once a second while a request waits for a node. It must send no request. NULL removes it. */
void client_set_ticker(void (*tick)(void *context), void *context);
void client_tick(void);

/* Makes the next request start at the next of the chosen nodes. */
void client_skip_node(void);

void client_response_init(struct client_response *response);
void client_response_reset(struct client_response *response); /* clears it for reuse */
void client_response_done(struct client_response *response);

/* Copies the value of the header `name`, given with its colon, from response->headers. A value that is missing or does
 * not fit reads as "". */
void client_header(const struct client_response *response, const char *name, char *ret,
                   size_t ret_size);

/* Sends the request. Fills *response even if no node responds. */
void client_call(const struct client_request *request, struct client_response *response);

/* Like client_call(), but retries for about 5 s after HTTP 429. For commands that send enough requests to reach the
 * server's rate limit. */
void client_call_paced(const struct client_request *request, struct client_response *response);

/* Whether the failure is temporary: no response, an unavailable node, a full queue, or an unknown outcome. */
bool client_may_pass(const struct client_response *response);

/* Whether the node did nothing because it knows no leader, is stopping or lags. Another node may succeed. */
bool client_is_turned_away(const struct client_response *response);
bool client_has_no_leader(const struct client_response *response);

/* Whether a node reports that the key, or every key with the prefix, is missing. False for any other 404. */
bool client_is_key_missing(const struct client_response *response);

/* Whether the response comes from a cluster other than `cluster`. False if either ID is unknown. */
bool client_is_other_cluster(const struct client_response *response, const char *cluster);

/* A PUT of a body that is read while it is sent. */
struct client_upload {
    const char *url;
    uint64_t size;
    uint64_t timeout_ms; /* for the whole upload, across all nodes */
    /* Reads up to `size` bytes and returns their number, or 0 on an error. */
    size_t (*read)(void *context, uint8_t *to, size_t size);
    void *context;
};
void client_send(const struct client_upload *upload, struct client_response *response);

/* A GET whose response is processed as it arrives. */
struct client_stream {
    const char *url;
    const char *last_event_id; /* "" if none */
    uint32_t silence_s;        /* the stream fails after this long without data */
    /* Receives the headers of a 200. Returns false to skip the body. May be NULL. */
    bool (*on_head)(void *context, const struct client_response *response);
    /* Receives the next part of the body of a 200. Returns false to end the stream. */
    bool (*on_bytes)(void *context, struct rk_bytes bytes);
    void *context;
};

/* Returns when the connection ends. *response then holds the status or the error, and the body unless the status is 200. */
void client_stream(const struct client_stream *stream, struct client_response *response);

/* GETs all `urls` at the same time; an empty one is skipped. `count` <= CLIENT_FETCHES_MAX. */
void client_fetch(const char *const *urls, uint32_t count, uint32_t timeout_ms,
                  const int interrupts[CLIENT_INTERRUPTS_MAX], struct client_response *responses);

/* Sleeps before a retry. A signal ends the sleep early. */
void client_pause(uint32_t pause_ms);

/* Sleeps for `rest_ms`. Returns false as soon as one of `interrupts` is readable. */
bool client_rest(const int interrupts[CLIENT_INTERRUPTS_MAX], uint64_t rest_ms);

/* Appends `key` as part of a path: everything but A-Z a-z 0-9 - . _ ~ and / becomes %XX. */
void client_append_key(struct rk_buf *buf, const char *key);

#endif
