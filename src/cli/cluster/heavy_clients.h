/* heavy_clients.h -- ranks the clients that the members report at /v1/status/clients.
 *
 * Thread: the main one. */
#ifndef RK_CLI_CLUSTER_HEAVY_CLIENTS_H
#define RK_CLI_CLUSTER_HEAVY_CLIENTS_H

#include "api/findings/findings.h"
#include "base/net/network.h"
#include "cli/cluster/reports.h"

enum { HEAVY_CLIENTS_MAX = 5 };

/* The clients that cause the most load, heaviest first. */
struct heavy_clients {
    uint32_t count;
    struct heavy_client {
        char member[RK_NODE_NAME_SIZE_MAX + 1];
        char address[RK_IP_TEXT_SIZE];
        char token[1028]; /* its name, accessor ID or kind */
        char route[96];   /* with the method */
        uint64_t requests_per_s;
        uint64_t bytes_per_s;
        uint64_t cpu_us_per_s;
        uint64_t share_percent; /* of the load of its member */
    } items[HEAVY_CLIENTS_MAX];
};

/* Also adds a finding for each client that is heavy in absolute terms, and for each shortage. */
void heavy_clients_rank(const struct survey *survey, const struct reports *reports,
                        struct heavy_clients *ret, struct findings *findings);

/* Appends a blank line and a table, or nothing if there are no clients. */
void heavy_clients_render(const struct heavy_clients *clients, struct rk_buf *text);

#endif
