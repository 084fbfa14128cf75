/* errand.h -- a request that the proxy makes itself, with the same failover as a client's. Thread: the main one. */
#ifndef RK_CLI_PROXY_ERRAND_H
#define RK_CLI_PROXY_ERRAND_H

#include "cli/proxy/proxy.h"

enum { PROXY_ERRAND_HEADERS_MAX = 2 };

/* The host of an agent route. It replaces a ?node= in the target. */
enum proxy_errand_host {
    PROXY_ERRAND_MACHINE, /* the name, or the address for an ID that only that has */
    PROXY_ERRAND_NAME,
    PROXY_ERRAND_ADDRESS,
};

struct proxy_errand_plan {
    const char *target;
    const char *token;        /* NULL or "" for the default token */
    const char *body;         /* NULL for a GET */
    uint32_t body_size;       /* 0 if the body is a string */
    const char *local_checks; /* a static value of PROXY_LOCAL_HEADER; NULL for the usual one */
    enum proxy_errand_host host;
    bool is_ordered;                                     /* among the clients' writes */
    struct http_field headers[PROXY_ERRAND_HEADERS_MAX]; /* static names; NULL is skipped */
};

struct proxy_errand {
    struct relay *relay;                       /* NULL unless it is running */
    char *texts[PROXY_ERRAND_HEADERS_MAX + 3]; /* to which the fields below point */
    uint32_t texts_count;
    struct http_field headers[PROXY_ERRAND_HEADERS_MAX + 1];
    struct http_request http;
};

/* Copies what it needs from `plan`. */
void proxy_errand_start(struct proxy *proxy, struct proxy_errand *errand,
                        const struct proxy_errand_plan *plan);

/* Ends a finished errand and returns its answer, which the caller releases. That has the status 0 if no member gave one.
 * Returns NULL if no errand has finished. */
struct proxy_answer *proxy_errand_take(struct proxy_errand *errand);
void proxy_errand_cancel(struct proxy_errand *errand);

#endif
