/* gateway_warning.c -- logs the warnings of requests (api/warning.h) at a limited rate. */
#include <string.h>

#include "api/router.h"
#include "base/clock.h"
#include "base/crc32c.h"
#include "base/log.h"
#include "server/gateway_internal.h"

enum { INTERVAL_MS = 60000 };

/* Each warning is limited by the slot that it hashes to, so that a client that repeats one mistake does not hide the
 * mistakes of most others. */
static bool slot_take(struct gateway *gateway, const struct api_call *api)
{
    const uint32_t of_route = rk_crc32c(0, api->route->path, strlen(api->route->path));
    const uint32_t hash = rk_crc32c(of_route, api->warnings.data, api->warnings.size);
    _Atomic uint64_t *slot = &gateway->warning_due_ms[hash % GATEWAY_WARNING_SLOTS];
    const uint64_t now_ms = rk_monotonic_ms();
    uint64_t due_ms = atomic_load(slot);

    return now_ms >= due_ms && atomic_compare_exchange_strong(slot, &due_ms, now_ms + INTERVAL_MS);
}

void gateway_warning_log(const struct call *call)
{
    const struct api_call *api = &call->api;
    char client[RK_IP_TEXT_SIZE];

    if (!slot_take(call->loop->gateway, api)) {
        return;
    }
    rk_ip_write(api->request->peer, client);
    rk_log(RK_LOG_WARN, "api", "input_ignored",
           RK_TEXT("method", route_method_name(api->route->method)),
           RK_TEXT("route", api->route->path), RK_TEXT("client", client),
           RK_TEXT("warning", (const char *)api->warnings.data), RK_END);
}
