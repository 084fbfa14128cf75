/* gateway_body.c -- limits the memory that requests take for their bodies. See also http/budget.h. */
#include "api/body_limit.h"
#include "base/assert.h"
#include "base/min.h"
#include "server/gateway_internal.h"

enum { BUDGET_SIZE_MIN = 16 << 20 };

_Static_assert(RK_REQUEST_SIZE_MAX <= BUDGET_SIZE_MIN / 16 * 9,
               "the largest body fits while it arrives");

size_t gateway_body_budget(const struct gateway *gateway)
{
    return (size_t)rk_min_u64(rk_max_u64(gateway->memory_share / 4, BUDGET_SIZE_MIN), SIZE_MAX / 4);
}

size_t gateway_body_limit(void *context, const struct http_request *request)
{
    const struct gateway_loop *loop = context;

    return body_limit_of_request(request, &loop->gateway->api_options);
}

bool gateway_body_keep(struct call *call)
{
    const struct api_call *api = &call->api;
    const size_t copies_size = api->frame.capacity + api->fallback_frame.capacity +
                               api->prepared_body.capacity + call->subjects.capacity;

    if (api->request->body.size > 0 && api->action == API_READ && !api->wants_refresh &&
        api->route->method == HTTP_GET) {
        http_exchange_drop_body(call->request.exchange);
    }
    return api->frame.capacity == 0 ||
           http_exchange_charge_copies(call->request.exchange, copies_size);
}

void gateway_body_release(struct call *call)
{
    http_exchange_drop_body(call->request.exchange);
    const bool fits = http_exchange_charge_copies(call->request.exchange, 0);
    RK_ASSERT(fits);
}
