/* gateway_memory.c -- limits the connections to those that fit in the node's memory. */
#include "base/log.h"
#include "base/min.h"
#include "http/fields.h"
#include "options/memory.h"
#include "server/gateway_internal.h"

enum {
    CONNECTIONS_MIN = 512,
    PROGRAM_SIZE = 32 << 20, /* with the log cache and the history of changes */
    /* What a waiting request takes besides libmicrohttpd's buffer, including its socket, which a cgroup counts. */
    REQUEST_SIZE = 14 << 10,
    TLS_SIZE = 12 << 10,
};

/* The sizes are counted instead of measured. The heap keeps what a burst has freed, so a measurement would go on refusing
 * clients. */
static uint64_t connections_that_fit(const struct gateway *gateway)
{
    const struct options *options = gateway->options;
    const uint64_t memory = options_memory_usable(options->http_threads);
    const uint64_t state = node_state_bytes(gateway->node);
    const uint64_t used = PROGRAM_SIZE + state + ledger_used(gateway->streams_memory);
    const uint64_t unused = memory - rk_min_u64(used, memory);
    /* For a second state during a restore, and for bodies and cached responses. Clients matter more than that rare case. */
    const uint64_t kept = rk_min_u64(state + memory / 8, unused / 2);
    const bool has_tls = tls_is_accepted(options->tls, TLS_CLIENT_PORT);

    return (unused - kept) / (http_fields_memory_size() + REQUEST_SIZE + (has_tls ? TLS_SIZE : 0));
}

void gateway_limit_connections(struct gateway *gateway)
{
    const uint32_t wanted = gateway->options->max_connections;
    const uint32_t limit =
        (uint32_t)rk_min_u64(wanted, rk_max_u64(connections_that_fit(gateway), CONNECTIONS_MIN));

    if (limit < wanted && (gateway->logged_limit == 0 || limit < gateway->logged_limit / 4 * 3)) {
        gateway->logged_limit = limit;
        rk_log(RK_LOG_INFO, "node", "connections_limited_by_memory", RK_U64("wanted", wanted),
               RK_U64("client_connections", limit), RK_END);
    }
    http_sharing_limit(&gateway->sharing, limit);
}
