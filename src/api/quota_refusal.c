#include "api/quota_refusal.h"

#include <inttypes.h>

#include "api/answer.h"
#include "base/net/http_status.h"
#include "base/text/typed.h"
#include "statemachine/quotas.h"

void quota_refusal_respond(const struct sm_result *result, struct http_response *response)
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
