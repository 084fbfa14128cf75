/* gateway_body.c -- limits the memory that requests take for their bodies. See also http/budget.h. */
#include "api/body_limit.h"
#include "api/head.h"
#include "base/assert.h"
#include "base/hash.h"
#include "base/net/http_status.h"
#include "base/net/ledger_id.h"
#include "server/gateway_internal.h"

size_t gateway_body_limit(void *context, const struct http_request *request)
{
    const struct gateway_loop *loop = context;

    return body_limit_of_request(request, &loop->gateway->api_options);
}

enum api_action gateway_body_deny(struct call *call, struct http_response *response)
{
    struct api_call *api = &call->api;
    struct http_sender sender;

    if (!call->is_fresh) {
        api_validate_again(api);
        return api->action;
    }
    gateway_acl_identify(call->loop, api->request, &sender);
    if (sender.is_denied && api->action == API_RESPOND &&
        response->status == HTTP_STATUS_FORBIDDEN) {
        return API_RESPOND;
    }
    http_response_done(response);
    http_response_init(response, 128);
    if (sender.is_denied) {
        http_response_error(response, HTTP_STATUS_FORBIDDEN, ERROR_PERMISSION_DENIED,
                            "Permission denied: the token may not make this request");
    } else {
        http_response_text(response, HTTP_STATUS_TOO_MANY_REQUESTS,
                           "This node has only just learned of the token; retry");
        http_response_header_static(response, "Retry-After", "1");
    }
    api_seal_refusal(api->request->method, response);
    api->action = API_RESPOND;
    return API_RESPOND;
}

uint64_t gateway_body_sender(const struct call *call)
{
    const struct ledger_client client = head_client(&call->api);

    return rk_hash(0, ledger_id_of(&client));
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
