#include "api/kv/kv_scope.h"

#include "api/answer.h"
#include "api/propose.h"
#include "api/request.h"
#include "api/schema/validator.h"
#include "base/net/http_status.h"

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

enum api_action kv_scope_propose_delete_all(struct api_call *call, const struct sm_command *command,
                                            size_t bytes_size, struct http_response *response)
{
    if (!call->parameters.all && !propose_is_retry(call) && propose_is_authorized(call, command)) {
        if (api_waits_for_refresh(call)) { /* a node that lags would underestimate the store */
            return API_READ;
        }
        if (sm_versions_would_lose_all(call->root)) {
            answer_error(response, HTTP_STATUS_UNPROCESSABLE_CONTENT, ERROR_IRREVERSIBLE_DELETE,
                         "The request would delete every key, and the history is too small to undo "
                         "that. Name a prefix, or confirm with ?all");
            return API_RESPOND;
        }
    }
    return validator_propose(call, command, bytes_size, response);
}
