/* gateway_jwks.c -- suspends a login until a document of its identity provider has been fetched. */
#include "api/access.h"
#include "base/heap.h"
#include "server/gateway_internal.h"

static void on_jwks_fetched(void *context)
{
    struct client_request *request = context;

    http_server_complete(request->server, request->exchange, request);
}

static bool fetch_start(struct call *call)
{
    struct jwks_cache *cache = call->loop->gateway->jwks;
    const struct rk_bytes source = rk_buf_bytes(&call->access->jwks_source);
    const enum auth_document document = auth_source_read(source).document;

    if (call->fetches == NULL) {
        call->fetches = rk_heap_zalloc(1, sizeof(*call->fetches));
    }
    struct jwks_response *response = &call->fetches->of[document];
    response->was_requested = true;
    return auth_document_is_public(document)
               ? jwks_cache_fetch(cache, source, on_jwks_fetched, &call->request)
               : jwks_cache_fetch_private(cache, source, response, on_jwks_fetched, &call->request);
}

void gateway_jwks_fetch(struct call *call)
{
    call->request.kind = CLIENT_READ;
    call->completions_due++;
    http_exchange_suspend(call->request.exchange);
    if (!fetch_start(call)) {
        call->request.status = RK_BUSY;
        on_jwks_fetched(&call->request);
    }
}
