/* errand.h -- a request that the proxy makes itself, with the same failover as a client's. Thread: the main one. */
#ifndef RK_CLI_PROXY_ERRAND_H
#define RK_CLI_PROXY_ERRAND_H

#include "cli/proxy/proxy.h"

struct proxy_errand {
    struct relay *relay; /* NULL unless it is running */
    json_t *texts;
    struct http_field headers[2];
    struct http_request http;
};

/* Takes over `texts`, an object with "target", and optionally "token", "maintenance" and, for a PUT, "body". */
void proxy_errand_start(struct proxy *proxy, struct proxy_errand *errand, json_t *texts,
                        bool is_ordered);

/* Ends a finished errand and returns its answer, which the caller releases. That has the status 0 if no member gave one.
 * Returns NULL if no errand has finished. */
struct proxy_answer *proxy_errand_take(struct proxy_errand *errand);
void proxy_errand_cancel(struct proxy_errand *errand);

#endif
