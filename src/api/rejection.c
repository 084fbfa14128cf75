#include "api/rejection.h"

#include <inttypes.h>

#include "api/answer.h"
#include "api/error.h"
#include "base/net/http_status.h"
#include "base/text/typed.h"
#include "statemachine/quotas.h"

static void quota_respond(const struct sm_result *result, struct http_response *response)
{
    struct rk_buf *text = &response->body;
    struct sm_quota_excess it;
    char sizes[2][RK_SIZE_TEXT_SIZE];

    answer_error(response, HTTP_STATUS_CONTENT_TOO_LARGE, ERROR_QUOTA_EXCEEDED,
                 "The write would exceed the quota");
    if (!sm_quota_excess_decode(rk_buf_bytes(&result->body), &it)) {
        return;
    }
    rk_buf_printf(text, " of \"%.*s\"%s: the folder has ", (int)it.prefix.size, it.prefix.data,
                  it.had_margin ? " by more than a tenth" : "");
    if (it.is_of_keys) {
        rk_buf_printf(text, "%" PRIu64 " of %" PRIu64 " keys, and the write adds %" PRIu64, it.used,
                      it.limit, it.added);
    } else {
        rk_buf_printf(text, "%s of %s, and the write adds %" PRIu64 " byte%s",
                      rk_size_text(it.used, sizes[0]), rk_size_text(it.limit, sizes[1]), it.added,
                      it.added == 1 ? "" : "s");
    }
    rk_buf_append_text(
        text, ". Delete keys, or have an operator raise the limit with `raftkv quota set`");
}

bool rejection_respond(const struct sm_result *result, struct http_response *response)
{
    if (result->reason == SM_DENIED) {
        const bool is_gone =
            error_code_of_text(403, rk_buf_bytes(&result->body)) == ERROR_TOKEN_NOT_FOUND;
        answer_error(response, 403, is_gone ? ERROR_TOKEN_NOT_FOUND : ERROR_PERMISSION_DENIED, "");
        rk_buf_append(&response->body, result->body.data, result->body.size);
        return true;
    }
    if (result->reason == SM_QUOTA_EXCEEDED) {
        quota_respond(result, response);
        return true;
    }
    if (result->reason == SM_TOKEN_REUSED) {
        answer_text(response, 422, "Idempotency-Key was used for another request");
        return true;
    }
    if (result->reason == SM_VALIDATION_OUTDATED) {
        answer_text(response, 429, "The schema or the source key kept changing during validation");
        http_response_header_static(response, "Retry-After", "1");
        return true;
    }
    if (result->reason == SM_TOO_MANY_TOKENS) {
        answer_text(response, 429, "Too many Idempotency-Keys are remembered");
        http_response_header_static(response, "Retry-After", "1");
        return true;
    }
    return false;
}
