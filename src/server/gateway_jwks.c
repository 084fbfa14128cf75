/* gateway_jwks.c -- suspends a login until the key set of its auth method has been fetched. */
#include "api/access.h"
#include "server/gateway_internal.h"

static void on_jwks_fetched(void *context)
{
    struct client_request *request = context;

    http_server_complete(request->server, request->exchange, request);
}

void gateway_jwks_fetch(struct call *call)
{
    call->request.kind = CLIENT_READ;
    call->has_fetched_jwks = true;
    call->completions_due++;
    http_exchange_suspend(call->request.exchange);
    if (!jwks_cache_fetch(call->loop->gateway->jwks, rk_buf_bytes(&call->access->jwks_source),
                          on_jwks_fetched, &call->request)) {
        call->request.status = RK_BUSY;
        on_jwks_fetched(&call->request);
    }
}
