#include "api/body_limit.h"

#include "api/request.h"

enum { MEMBERS_SIZE_MAX = 64 << 10, ACL_SIZE_MAX = 256 << 10, OBJECT_SIZE_MAX = 512 << 10 };

static uint32_t default_limit(const struct api_route *route)
{
    if (route->method == HTTP_GET || route->method == HTTP_DELETE || route->takes_get ||
        route->finish_restore != NULL) { /* a backup goes to a file */
        return 0;
    }
    if (route->has_raw_body) {
        return RK_REQUEST_SIZE_MAX;
    }
    if (route->finish_admin != NULL) {
        return MEMBERS_SIZE_MAX;
    }
    return route->is_of_acl ? ACL_SIZE_MAX : OBJECT_SIZE_MAX;
}

static uint32_t body_limit_of_route(const struct api_route *route,
                                    const struct api_options *options)
{
    switch (route->body_limit) {
    case 0:
        return default_limit(route);
    case BODY_IGNORED:
        return 0;
    case BODY_OF_VALUE:
        return options->value_size_max;
    default:
        return (uint32_t)route->body_limit;
    }
}

uint32_t body_limit_of_request(const struct http_request *request,
                               const struct api_options *options)
{
    struct request_target target;
    const struct api_route *route = NULL;
    struct rk_bytes rest;

    if (request_split(request->target, &target) != REQUEST_OK ||
        route_find(target.path, request->method, &route, &rest) != ROUTE_FOUND) {
        return 0;
    }
    return body_limit_of_route(route, options);
}
