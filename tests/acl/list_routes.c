/* list_routes -- the route table with its permissions, a row a line, for table.py. Fails if a row has none. */
#include <stdio.h>

#include "api/router.h"

int main(void)
{
    static const char *const scopes[] = {"unset", "open",   "token", "whole",
                                         "rest",  "lookup", "each",  "command"};
    bool is_complete = true;

    for (uint32_t i = 0; route_at(i) != NULL; i++) {
        const struct api_route *route = route_at(i);
        printf("%s,%s,%s,%s,%s,%s\n", route_method_name(route->method), route->path,
               route->rest != NULL ? route->rest : "", scopes[route->needs.scope],
               acl_resource_text(route->needs.resource), acl_level_text(route->needs.level));
        is_complete = is_complete && route->needs.scope != API_SCOPE_UNSET;
    }
    return is_complete ? 0 : 1;
}
