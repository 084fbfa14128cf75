#include "api/kv/kv_queue.h"

#include "api/access.h"
#include "api/propose.h"
#include "api/request.h"
#include "api/schema/validator.h"
#include "api/warning.h"
#include "base/feature_levels.h"
#include "base/frame.h"
#include "base/heap.h"
#include "base/net/local_proxy.h"
#include "statemachine/queue.h"
#include "statemachine/txn.h"

_Static_assert((int)PROXY_PLACE_MS == SM_QUEUE_LEASE_MS, "a proxy retries while the place lasts");

enum { ACQUIRE_OP = 1 }; /* its position in the transaction of keeping_propose() */

/* The call's memo, if its frame is that transaction. */
struct kept_entry {
    raft_index modify_index;
    raft_index fence; /* 0 unless the session holds the lock already */
};

/* Without a queue, only a transaction can acquire a lock and keep a value that is being written concurrently. */
static enum api_action keeping_propose(struct api_call *call, struct sm_kv_op acquire,
                                       const struct sm_kv_entry *entry,
                                       struct http_response *response)
{
    const bool exists = entry->modify_index != 0;
    const struct sm_kv_op check = {.verb = exists ? SM_KV_CHECK_INDEX : SM_KV_CHECK_NOT_EXISTS,
                                   .key = acquire.key,
                                   .index = entry->modify_index};
    struct kept_entry *kept = rk_heap_alloc(sizeof(*kept));
    struct rk_buf ops;

    *kept = (struct kept_entry){.modify_index = entry->modify_index,
                                .fence = sm_lock_fence(call->root, acquire.key, &acquire.session)};
    call->memo = kept;
    call->is_derived = true;
    acquire.value = entry->value;
    acquire.flags = exists ? entry->flags : acquire.flags;
    rk_buf_init(&ops, SM_TXN_SIZE_MAX);
    sm_kv_op_append(&check, &ops);
    sm_kv_op_append(&acquire, &ops);
    const struct sm_command txn = {.type = SM_COMMAND_TXN,
                                   .txn = {.count = 2, .ops = rk_buf_bytes(&ops)}};
    const enum api_action action =
        exists ? propose(call, &txn, ops.size) : validator_propose(call, &txn, ops.size, response);
    rk_buf_done(&ops);
    return action;
}

void kv_queue_set_unavailable(struct api_call *call, const char *reason)
{
    call->queueing = API_QUEUE_UNAVAILABLE;
    warning_add(call, reason);
}

enum api_action kv_queue_begin(struct api_call *call, const struct sm_command *acquire,
                               struct http_response *response)
{
    const struct sm_kv_op *op = &acquire->op;
    struct sm_kv_entry entry = {.modify_index = 0};
    struct sm_session session;

    if (http_request_header(call->request, PROXY_HEADER) != NULL &&
        http_request_header(call->request, PROXY_QUEUE_HEADER) == NULL) {
        kv_queue_set_unavailable(call, "?queue is ignored, because the local proxy is too old to "
                                       "wait for a lock");
    } else {
        call->queueing =
            call->root->feature_level >= SM_QUEUES_LEVEL ? API_QUEUE_JOIN : API_QUEUE_TRY_FIRST;
        call->token = NULL; /* a recorded refusal would be the result of each later attempt */
        call->has_proxy_key = false;
    }
    /* On an outdated root, the request could overtake a queue that this node does not know yet. */
    if (call->queueing != API_QUEUE_JOIN && api_waits_for_refresh(call)) {
        return API_READ;
    }
    const bool exists = sm_kv_get(call->root, op->key, &entry);
    /* A refused attempt would count as that of a client without a queue, for which the queue then leaves a long gap. */
    if (call->queueing == API_QUEUE_TRY_FIRST && entry.is_locked &&
        !rk_uuid_equal(&entry.session, &op->session) &&
        sm_session_get(call->root, &op->session, &session)) {
        call->queueing = API_QUEUE_JOIN;
    }
    if (op->value.size > 0) {
        return validator_propose(call, acquire, (size_t)op->key.size + op->value.size, response);
    }
    call->written_hash = 0;
    if (call->queueing != API_QUEUE_JOIN) {
        return keeping_propose(call, *op, &entry, response);
    }
    /* This frame only serves the checks and the audit log. The empty value is stored only in a new key. */
    return exists ? propose(call, acquire, op->key.size)
                  : validator_propose(call, acquire, op->key.size, response);
}

struct sm_command_queue kv_queue_command(const struct api_call *call)
{
    struct sm_command_queue command = {.key = request_key(call), .flags = call->parameters.flags};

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

void kv_queue_adapt(const struct api_call *call, struct sm_result *result)
{
    const struct kept_entry *kept = call->memo;
    struct rk_bytes rest = rk_buf_bytes(&result->body);
    struct sm_kv_entry entry = {.modify_index = result->index};
    struct sm_txn_error error;
    bool has_value = false;

    if (kept == NULL) {
        return;
    }
    if (result->accepted) {
        while (sm_txn_entry_next(&rest, &entry, &has_value)) {
        }
        result->modify_index = entry.modify_index;
        result->fence = kept->fence != 0 ? kept->fence : entry.modify_index;
    }
    while (result->reason == SM_ROLLED_BACK && sm_txn_error_next(&rest, &error)) {
        if (error.op == ACQUIRE_OP) {
            result->reason = error.reason;
            result->modify_index = kept->modify_index;
        }
    }
}
