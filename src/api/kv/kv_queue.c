#include "api/kv/kv_queue.h"

#include <string.h>

#include "api/access.h"
#include "api/answer.h"
#include "api/propose.h"
#include "api/request.h"
#include "api/schema/validator.h"
#include "base/frame.h"
#include "base/net/local_proxy.h"
#include "base/text/parse.h"
#include "statemachine/queue.h"

_Static_assert((int)PROXY_PLACE_MS == SM_QUEUE_LEASE_MS, "a proxy retries while the place lasts");

static raft_index after_of(const char *header)
{
    const size_t size = strlen(PROXY_QUEUE_AFTER);
    raft_index index = 0;

    return header != NULL && strncmp(header, PROXY_QUEUE_AFTER, size) == 0 &&
                   rk_parse_u64(header + size, &index) == RK_OK
               ? index
               : 0;
}

enum api_action kv_queue_begin(struct api_call *call, const struct sm_command *acquire,
                               struct http_response *response)
{
    const struct sm_kv_op *op = &acquire->op;
    const char *header = http_request_header(call->request, PROXY_QUEUE_HEADER);
    struct sm_kv_entry entry;

    /* A proxy without this header would abandon the request and repeat it. */
    if (http_request_header(call->request, PROXY_HEADER) != NULL && header == NULL) {
        return answer_text(response, 400, "?queue needs a local proxy of version 0.9.0 or later");
    }
    call->is_queued = true;
    call->token = NULL; /* a recorded refusal would be the result of each later attempt */
    call->has_proxy_key = false;
    call->queue_after = after_of(header);
    call->queue_fence = sm_lock_fence(call->root, op->key, &op->session);
    if (op->value.size > 0) {
        struct sm_command write = *acquire;
        write.op.index = call->queue_fence;
        return validator_propose(call, &write, (size_t)op->key.size + op->value.size, response);
    }
    call->written_hash = 0;
    /* This frame only serves the checks and the audit log. The empty value is stored only in a new key. */
    return sm_kv_get(call->root, op->key, &entry)
               ? propose(call, acquire, op->key.size)
               : validator_propose(call, acquire, op->key.size, response);
}

struct sm_command_queue kv_queue_command(const struct api_call *call)
{
    struct sm_command_queue command = {
        .key = request_key(call), .flags = call->parameters.flags, .after = call->queue_after};

    request_session_id(rk_bytes_of(call->parameters.acquire), &command.session);
    return command;
}

void kv_queue_propose(struct api_call *call, const struct sm_command *command)
{
    rk_buf_done(&call->frame);
    rk_buf_init(&call->frame, RK_FRAME_SIZE_MAX);
    const size_t offset = rk_frame_begin(&call->frame, RAFT_ENTRY_COMMAND);
    if (call->access != NULL && command->type == SM_COMMAND_QUEUE_JOIN) {
        const struct acl_rights *rights = &call->access->token.rights;
        sm_command_encode(
            &(struct sm_command){.type = SM_COMMAND_GUARDED,
                                 .guarded = {.accessor = rights->accessor,
                                             .allows_by_default = rights->allows_by_default,
                                             .is_strict = true}},
            &call->frame);
    }
    sm_command_encode(command, &call->frame);
    rk_frame_end(&call->frame, offset);
    call->action = API_PROPOSE;
}
