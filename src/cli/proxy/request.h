/* request.h -- what the proxy reads from the target and headers of a request, and what it sends to a member.
 *
 * Thread: the main one. */
#ifndef RK_CLI_PROXY_REQUEST_H
#define RK_CLI_PROXY_REQUEST_H

#include <curl/curl.h>
#include <jansson.h>

#include "base/net/http.h"
#include "base/net/local_proxy.h"
#include "cli/credentials.h"
#include "cli/write_key.h"

struct proxy_request {
    const struct http_request *http; /* borrowed */
    const char *target; /* the path and query of http->target; it begins with a slash */
    char *token;        /* the one that the node will use; "" if none */
    bool has_default_token;
    bool is_write;
    bool is_repeatable; /* sending it twice cannot apply it twice */
    bool is_blocking;   /* a read that waits for a change, or a queued acquire */
    bool is_queued;     /* an acquire with ?queue, which waits for its turn */
    bool is_stream;     /* its response has no end */
    bool is_open_ended; /* one of those two, or a heartbeat, which a node also holds */
    bool is_ordinary;   /* a write to keys, sessions or the catalog, which can take a key */
    bool is_ttl_update;
    bool may_drain;  /* it changes maintenance, or deregisters an instance */
    bool takes_node; /* an agent route with ?node= */
    bool is_prepared_query;
    bool is_dns;         /* it is for PROXY_DNS_PATH */
    bool allows_stale;   /* it has ?stale or ?cached */
    bool is_lookup;      /* a lookup of services that may get an old answer in an outage */
    uint64_t index;      /* ?index, or 0 */
    uint64_t wait_ms;    /* how long it may block */
    uint64_t age_max_ms; /* of an old answer */
    struct rk_buf key;   /* of a lookup: everything except the token that selects its answer */
    char *place;         /* of a queued acquire: its session and key; otherwise NULL */
    char *node;          /* its own ?node=, or NULL */

    /* What the relay adds. */
    uint64_t queue_after;         /* for PROXY_QUEUE_HEADER */
    bool is_sliced;               /* this attempt waits for only BLOCKING_QUEUE_SLICE_MS */
    const char *machine;          /* the proxy's name, or NULL */
    const char *own_host;         /* of an errand; replaces ?node=, or removes it if it is "" */
    const char *local_checks;     /* of an errand, for PROXY_LOCAL_HEADER; usually NULL */
    char *other_host;             /* owned; replaces ?node=; usually NULL */
    char *maintenance;            /* owned; for PROXY_MAINTENANCE_HEADER; usually NULL */
    bool is_inspected;            /* the answer must not be compressed */
    char own_key[WRITE_KEY_SIZE]; /* or "" */
};

/* The token in `credentials` is the default token. */
void proxy_request_init(struct proxy_request *request, const struct http_request *http,
                        struct credentials *credentials);
void proxy_request_done(struct proxy_request *request);

bool proxy_request_has_path(const struct proxy_request *request, const char *path);

/* Returns a new object of the query parameters. */
json_t *proxy_request_parameters(const struct proxy_request *request);
/* Returns a percent-encoded copy, for rk_heap_free(). */
char *proxy_encode(const char *text);

/* Returns the static text of a 403 if the request must not be passed on, and otherwise NULL. */
const char *proxy_request_refusal(const struct proxy_request *request,
                                  const struct credentials *credentials);

/* Returns the target for a member, which the caller frees. A blocking query waits `elapsed_ms` less than it asked. */
char *proxy_request_target(const struct proxy_request *request, uint64_t elapsed_ms,
                           bool adds_cached);
/* Returns the headers for a member, which the caller frees. */
struct curl_slist *proxy_request_headers(const struct proxy_request *request);

/* Whether a header describes one connection, so that it is passed on in neither direction. */
bool proxy_is_hop_header(const char *name);

#endif
