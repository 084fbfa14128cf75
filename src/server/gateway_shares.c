/* gateway_shares.c -- creates the resources that clients share, and lets the API report their shortages. */
#include "base/min.h"
#include "http/budget.h"
#include "server/gateway_internal.h"

enum { BUDGET_SIZE_MIN = 16 << 20, STREAMS_MEMORY_MAX = 256 << 20 };

_Static_assert(RK_REQUEST_SIZE_MAX <= BUDGET_SIZE_MIN / 4 * 3, "the largest body fits");

void gateway_shares_init(struct gateway *gateway)
{
    struct client_loads *loads = gateway->api_options.client_loads;
    const size_t budget_size =
        (size_t)rk_min_u64(rk_max_u64(gateway->memory_share / 4, BUDGET_SIZE_MIN), SIZE_MAX / 4);

    http_sharing_init(&gateway->sharing, gateway->options->max_connections);
    gateway->budget = http_budget_new(budget_size, gateway->options->http_threads);
    gateway->streams_memory = ledger_new("watch-bytes", STREAMS_MEMORY_MAX);
    client_loads_add_ledger(loads, gateway->sharing.admitted);
    client_loads_add_ledger(loads, gateway->sharing.pending);
    client_loads_add_ledger(loads, http_budget_ledger(gateway->budget));
    client_loads_add_ledger(loads, gateway->streams_memory);
}

void gateway_shares_done(struct gateway *gateway)
{
    http_sharing_done(&gateway->sharing);
    http_budget_free(gateway->budget);
    ledger_free(gateway->streams_memory);
}
