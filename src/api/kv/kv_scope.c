#include "api/kv/kv_scope.h"

#include "api/answer.h"
#include "api/request.h"

struct sm_versions_scope kv_scope(const struct api_call *call)
{
    return (struct sm_versions_scope){
        .key = request_key(call), .is_prefix = call->parameters.recurse || call->parameters.keys};
}

bool kv_scope_check(const struct api_call *call, struct http_response *response)
{
    const struct sm_versions_scope scope = kv_scope(call);

    if (scope.key.size > 0 || (scope.is_prefix && call->key.size == 0)) {
        return true;
    }
    answer_text(response, 400,
                scope.is_prefix
                    ? "Keys cannot begin with a slash; to select all keys, use an empty prefix"
                    : "Missing key name");
    return false;
}
