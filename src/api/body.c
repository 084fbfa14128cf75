#include "api/body.h"

#include <inttypes.h>
#include <string.h>
#include <strings.h>

#include "api/answer.h"
#include "api/record_json.h"
#include "base/text/json_usage.h"
#include "base/text/slice.h"

void body_append_fault(const struct rk_json_fault *fault, struct rk_buf *text)
{
    rk_buf_printf(text, "%s (line %" PRIu32 ")", fault->reason, fault->line);
}

bool body_read(const struct api_call *call, struct http_response *response,
               struct rk_json_value *ret)
{
    struct rk_json_fault fault;

    if (rk_json_read(call->request->body, ret, &fault) == RK_OK) {
        if (call->body_usage != NULL) {
            rk_json_usage_begin(call->body_usage, ret);
        }
        return true;
    }
    answer_text_begin(response, 400);
    rk_buf_append_text(&response->body, "Request decode failed: ");
    body_append_fault(&fault, &response->body);
    return false;
}

bool body_read_object(const struct api_call *call, struct http_response *response,
                      struct rk_json_value *ret)
{
    if (call->request->body.size > BODY_OBJECT_SIZE_MAX) {
        answer_text(response, 413, "Request body too large");
        return false;
    }
    return body_read(call, response, ret) &&
           (ret->kind == RK_JSON_OBJECT || record_fault(response, "the body", "must be an object"));
}

bool body_has_type(const struct http_request *request, const char *type)
{
    const char *header = http_request_header(request, "Content-Type");
    const size_t size = strlen(type);

    return header != NULL && strcspn(header, "; \t") == size &&
           strncasecmp(header, type, size) == 0;
}

bool body_may_be_joined(const struct http_request *request)
{
    return body_has_type(request, BODY_FORM_TYPE) && !text_has_byte(request->body, '\n') &&
           !text_has_byte(request->body, '\r');
}
