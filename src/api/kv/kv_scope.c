#include "api/kv/kv_scope.h"

#include <string.h>

#include "api/answer.h"
#include "api/request.h"
#include "api/router.h"

struct sm_versions_scope kv_scope(const struct api_call *call)
{
    return (struct sm_versions_scope){
        .key = request_key(call), .is_prefix = call->parameters.recurse || call->parameters.keys};
}

/* Unknown parameters are ignored, so a write with ?recurse&prefix=app/ would affect every key. */
static bool has_prefix_in_query(const struct api_call *call)
{
    for (uint32_t i = 0; i < call->fields_count && call->route->method != HTTP_GET; i++) {
        const char *name = call->fields[i].name;
        if (request_strip_slashes(rk_bytes_of(call->fields[i].value)).size > 0 &&
            (strcmp(name, "prefix") == 0 || strcmp(name, "key") == 0 ||
             strcmp(name, "path") == 0)) {
            return true;
        }
    }
    return false;
}

bool kv_scope_check(const struct api_call *call, struct http_response *response)
{
    const struct sm_versions_scope scope = kv_scope(call);

    if (call->key.size == 0 && has_prefix_in_query(call)) {
        answer_text(response, 400, "The key or prefix belongs in the path, not in a parameter");
        return false;
    }
    if (scope.key.size > 0 || (scope.is_prefix && call->key.size == 0)) {
        return true;
    }
    answer_text(response, 400,
                scope.is_prefix
                    ? "Keys cannot begin with a slash; to select all keys, use an empty prefix"
                    : "Missing key name");
    return false;
}
