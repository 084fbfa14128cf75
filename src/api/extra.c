#include "api/extra.h"

#include <string.h>

#include "api/answer.h"
#include "api/body.h"
#include "api/propose.h"
#include "base/clock.h"

enum { BODY_SIZE_MAX = 32 * 1024 };

struct rk_bytes extra_id_generate(char text[RK_UUID_TEXT_SIZE])
{
    const struct rk_uuid id = rk_random_uuid();

    rk_uuid_format(&id, text);
    return rk_bytes_of(text);
}

bool extra_body_take(const struct api_call *call, struct http_response *response,
                     struct rk_json_value *ret)
{
    if (call->request->body.size > BODY_SIZE_MAX) {
        answer_text(response, 413, "Request body too large: at most 32768 bytes");
        return false;
    }
    return body_read(call, response, ret) &&
           (ret->kind == RK_JSON_OBJECT || record_fault(response, "the body", "must be an object"));
}

enum api_action extra_propose(struct api_call *call, enum sm_command_type type,
                              struct rk_bytes name, struct rk_bytes record)
{
    const struct sm_command command = {.type = type, .extra = {.name = name, .record = record}};

    return propose(call, &command, (size_t)name.size + record.size);
}

raft_index extra_index(const struct sm_root *root, enum sm_topic_kind table)
{
    return sm_topic_state(root, &(struct sm_topic){.kind = table}).index;
}
