#include "api/methods.h"

#include <string.h>

#include "api/answer.h"
#include "api/redirect.h"
#include "api/router.h"
#include "base/array.h"
#include "base/assert.h"
#include "base/net/http_status.h"
#include "base/text/slice.h"

enum { ALLOW_SIZE_MAX = 64 };

/* Returns the row that serves the method, or NULL. */
static const struct api_route *route_of(const struct api_call *call, struct rk_bytes path,
                                        enum http_method method)
{
    const struct api_route *route = NULL;
    struct rk_bytes rest;

    if (route_find(path, method, &route, &rest) != ROUTE_FOUND) {
        return NULL;
    }
    return method == HTTP_GET && route->takes_get && call->options->refuses_get_writes ? NULL
                                                                                       : route;
}

bool methods_is_probe(const struct api_call *call, const struct api_route *route)
{
    return call->request->method == HTTP_OPTIONS &&
           (strcmp(route->path, "/healthz") == 0 || strcmp(route->path, "/readyz") == 0);
}

/* Rows overlap: /v1/agent/service/register is also the path of the service "register". Only a lookup for each method
 * gives the truth. */
void methods_add_allow(const struct api_call *call, struct rk_bytes path,
                       struct http_response *response)
{
    static const enum http_method methods[] = {HTTP_GET,    HTTP_HEAD, HTTP_PUT,
                                               HTTP_DELETE, HTTP_POST, HTTP_PATCH};
    struct rk_buf allow;

    rk_buf_init(&allow, ALLOW_SIZE_MAX);
    rk_buf_append_text(&allow, "OPTIONS");
    for (size_t i = 0; i < RK_COUNT_OF(methods); i++) {
        if (route_of(call, path, methods[i]) != NULL) {
            rk_buf_printf(&allow, ",%s", route_method_name(methods[i]));
        }
    }
    rk_buf_append_byte(&allow, '\0');
    RK_ASSERT(rk_buf_status(&allow) == RK_OK);
    http_response_header(response, "Allow", (const char *)allow.data);
    rk_buf_done(&allow);
}

/* Returns the row for the request's method, or else for the one that it is often confused with. */
static const struct api_route *route_meant(const struct api_call *call, struct rk_bytes path)
{
    const enum http_method method = call->request->method;
    const struct api_route *route = route_of(call, path, method);

    if (route != NULL || (method != HTTP_PUT && method != HTTP_POST)) {
        return route;
    }
    return route_of(call, path, method == HTTP_PUT ? HTTP_POST : HTTP_PUT);
}

/* Returns the row that the request would reach without the slash at the end of its path, or NULL. */
static const struct api_route *route_without_slash(const struct api_call *call,
                                                   struct rk_bytes path)
{
    if (path.size < 2 || path.data[path.size - 1] != '/') {
        return NULL;
    }
    path.size--;
    const struct api_route *route = route_meant(call, path);
    return route != NULL && route->rest == NULL ? route : NULL;
}

enum api_action methods_respond_other(const struct api_call *call, struct rk_bytes path,
                                      struct http_response *response)
{
    methods_add_allow(call, path, response);
    if (call->request->method == HTTP_OPTIONS) {
        const struct api_route *patch = route_of(call, path, HTTP_PATCH);
        if (patch != NULL && strcmp(patch->path, "/v1/kv/") == 0) { /* RFC 5789 3.1 */
            http_response_header_static(response, "Accept-Patch", "application/merge-patch+json");
        }
        return API_RESPOND;
    }
    answer_text_begin(response, HTTP_STATUS_METHOD_NOT_ALLOWED);
    rk_buf_printf(&response->body, "method %s not allowed", call->request->method_name);
    const struct api_route *meant = route_meant(call, path);
    const struct api_route *trimmed = route_without_slash(call, path);
    if (meant != NULL) {
        rk_buf_printf(&response->body, "; use %s", route_method_name(meant->method));
    } else if (trimmed != NULL) {
        rk_buf_printf(&response->body, "; use %s %s, without the trailing slash",
                      route_method_name(trimmed->method), trimmed->path);
    } else if (call->request->method == HTTP_DELETE &&
               rk_bytes_has_prefix(path, rk_bytes_of("/v1/agent/service/"))) {
        rk_buf_append_text(&response->body, "; use PUT /v1/agent/service/deregister/ID");
    }
    return API_RESPOND;
}

enum api_action methods_respond_unknown(const struct api_call *call,
                                        const struct request_target *target,
                                        struct http_response *response)
{
    if (!request_escapes_are_whole(target->path)) {
        return answer_fault(call, REQUEST_MALFORMED, response);
    }
    if (redirect_to_clean_path(call->request->method, target, response)) {
        return API_RESPOND;
    }
    const struct api_route *trimmed = route_without_slash(call, target->path);
    answer_error(
        response, HTTP_STATUS_NOT_FOUND, ERROR_UNKNOWN_PATH,
        text_contains(target->path, "/v1/") || trimmed != NULL
            ? "Invalid URL path: not a recognized HTTP API endpoint\n"
            : "Invalid URL path: if attempting to use the HTTP API, ensure the path starts "
              "with '/v1/'\n");
    if (trimmed != NULL) {
        rk_buf_printf(&response->body, "Use %s %s, without the trailing slash\n",
                      route_method_name(trimmed->method), trimmed->path);
    }
    return API_RESPOND;
}
