#include "api/catalog/sequence_header.h"

#include "api/answer.h"
#include "base/le.h"
#include "base/text/parse.h"
#include "statemachine/apps/apps.h"

#define HEADER "X-Raftkv-Sequence"

bool sequence_header_parse(const struct api_call *call, struct http_response *response,
                           uint64_t *ret)
{
    const char *text = http_request_header(call->request, HEADER);
    uint64_t sequence = 0;

    if (text != NULL && (rk_parse_u64(text, &sequence) != RK_OK || sequence == 0)) {
        answer_text(response, 400, "Invalid " HEADER ": expected a number from 1");
        return false;
    }
    *ret = sequence;
    return true;
}

bool sequence_header_finish(const struct sm_result *result, struct http_response *response)
{
    const bool is_late = result->reason == SM_STALE_INDEX;

    if (is_late) {
        answer_text(response, 409, "The instance has already sent a higher " HEADER);
    }
    if (result->body.size == sizeof(uint64_t)) {
        http_response_header_u64(response, HEADER, rk_le_u64(result->body.data));
    }
    return !is_late;
}
