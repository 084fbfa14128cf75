#include "node/leader/initial_token.h"

#include "base/assert.h"
#include "base/log.h"

enum { RETRY_MS = 20 };

uint64_t initial_token_deadline_ms(const struct initial_token *initial)
{
    return initial->command.size > 0 &&
                   context_may_propose(initial->proposals->context, initial->proposed)
               ? initial->retry_ms
               : UINT64_MAX;
}

void initial_token_turn(struct initial_token *initial)
{
    struct node_context *context = initial->proposals->context;
    struct sm_command command;

    if (initial->command.size == 0) {
        return;
    }
    context->awaits_initial_token =
        acl_mark_index(sm_registry(context->sm).rows, ACL_BOOTSTRAPPED) == 0;
    if (!context->awaits_initial_token) {
        initial->command.size = 0;
        context->is_status_stale = true;
        return;
    }
    if (context->now_ms < initial_token_deadline_ms(initial)) {
        return;
    }
    const enum rk_status status = sm_command_decode(initial->command, &command);
    RK_ASSERT(status == RK_OK);
    initial->proposed = proposals_add_own(initial->proposals, &command);
    initial->retry_ms = context->now_ms + RETRY_MS;
    if (initial->proposed.index != 0) {
        rk_log(RK_LOG_INFO, "acl", "initial_token_proposed",
               RK_U64("index", initial->proposed.index), RK_END);
    }
}
