#include "api/kv/kv_scope.h"

#include <string.h>

#include "api/answer.h"
#include "api/field_hints.h"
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
        const struct http_field *field = &call->fields[i];
        /* ?keys resembles "key", but is a flag of listings that a client may add to any request. */
        const bool is_flag = strcmp(field->name, "keys") == 0 &&
                             parameter_flag_word(field->value) != FLAG_WORD_OTHER;
        /* ?name=nightly-cleanup labels the request, whereas ?name=app/ seems to be a folder. */
        const bool is_label = strcmp(field->name, "name") == 0 && strchr(field->value, '/') == NULL;
        if (!is_flag && !is_label && request_strip_slashes(rk_bytes_of(field->value)).size > 0 &&
            field_hints_is_like(rk_bytes_of(field->name), field_hints_prefixes)) {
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
