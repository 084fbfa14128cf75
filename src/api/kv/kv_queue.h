/* kv_queue.h -- the beginning of an acquire with ?queue, which server/gateway_queue.c continues.
 *
 * The request is authorized and validated as an ordinary acquire, and call->frame holds that command. The server
 * proposes it only to write a body. Thread: the HTTP loop that owns the request, or the worker. */
#ifndef RK_API_KV_KV_QUEUE_H
#define RK_API_KV_KV_QUEUE_H

#include "api/api.h"
#include "statemachine/command.h"

/* `acquire` is the request's SM_COMMAND_KV_OP. */
enum api_action kv_queue_begin(struct api_call *call, const struct sm_command *acquire,
                               struct http_response *response);

/* Returns the request's key, session and flags. The key is borrowed from the call. */
struct sm_command_queue kv_queue_command(const struct api_call *call);

/* Replaces call->frame by a join, which the state machine authorizes, or by a leave. Unlike propose(), it needs no
 * root, and the call holds none at that time. */
void kv_queue_propose(struct api_call *call, const struct sm_command *command);

#endif
