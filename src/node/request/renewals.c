/* renewals.c -- see renewals.h. */
#include "node/request/renewals.h"

#include "base/assert.h"
#include "base/heap.h"
#include "node/request/acl_reset.h"
#include "node/request/propose.h"
#include "node/requests.h"
#include "statemachine/command/command_guarded.h"

struct renewal {
    struct renewal *next;
    struct origin origin;
    struct rk_buf frame;
    raft_term term;
    uint64_t round;
};

/* -- at the node that was asked -- */

void renewals_gather(struct renewals *renewals, struct client_request *request)
{
    client_list_push(&renewals->gathered, request);
}

static void hand_on(struct renewals *renewals, struct node *node)
{
    while (renewals->gathered.count > 0) {
        node_writes_add(node, client_list_pop(&renewals->gathered));
    }
}

/* A message and a round cost as much as dozens of heartbeats. So the more came together, the longer the next
 * ones wait for others; a client that sends one after the other gets 500 through in a second. */
void renewals_send(struct renewals *renewals, const struct node_context *context, struct node *node)
{
    const uint32_t count = renewals->gathered.count;

    if (count > 0 && context->now_ms >= renewals->gather_until_ms) {
        renewals->gather_until_ms =
            context->now_ms + sooner_ms(4 * (uint64_t)count - 2, RENEWALS_GATHER_MS_MAX);
        hand_on(renewals, node);
    }
}

/* -- at the leader -- */

static void push(struct renewals *renewals, struct renewal *renewal)
{
    *(renewals->first == NULL ? &renewals->first : &renewals->last->next) = renewal;
    renewals->last = renewal;
    renewals->count++;
}

static void drop_first(struct renewals *renewals)
{
    struct renewal *first = renewals->first;

    renewals->first = first->next;
    renewals->count--;
    rk_buf_done(&first->frame);
    rk_heap_free(first);
}

static struct renewal *renewal_new(struct rk_buf *frame, struct origin origin)
{
    struct renewal *renewal = rk_heap_alloc(sizeof(*renewal));

    *renewal = (struct renewal){.origin = origin, .frame = *frame};
    rk_buf_init(frame, RK_FRAME_SIZE_MAX);
    return renewal;
}

static void decode(struct rk_bytes bytes, struct sm_command *ret)
{
    const enum rk_status status = sm_command_decode(bytes, ret);

    RK_ASSERT(status == RK_OK); /* made here, or looked at when it was forwarded */
}

/* Renews the TTL, if the token may. True: an entry is needed; else *ret is the answer. */
static bool renew(struct renewals *renewals, const struct node_context *context,
                  const struct sm *sm, const struct renewal *renewal, struct sm_result *ret)
{
    struct sm_command command;

    decode(rk_frame_body(rk_buf_bytes(&renewal->frame)), &command);
    if (command.type == SM_COMMAND_GUARDED) {
        if (!sm_admits(sm, &command.guarded, ret)) {
            return false;
        }
        decode(command.guarded.command, &command);
    }
    return command.type == SM_COMMAND_CHECK_SET &&
           check_expiry_renew(renewals->expiry, context, sm, &command.check, &ret->reason);
}

/* The TTL is renewed now as well, so that it does not run out during the round. */
enum rk_status renewals_add(struct renewals *renewals, const struct node_context *context,
                            const struct sm *sm, struct rk_buf *frame, struct origin origin)
{
    struct sm_result unused;

    if (renewals->count == RENEWALS_MAX) {
        return RK_BUSY;
    }
    struct renewal *renewal = renewal_new(frame, origin);
    renewal->term = context->view.hard_state.term;
    renewal->round = reads_want_round(renewals->reads);
    push(renewals, renewal);
    sm_result_init(&unused);
    (void)renew(renewals, context, sm, renewal, &unused);
    sm_result_done(&unused);
    return RK_OK;
}

static void give_back(struct renewal *renewal, struct node *node)
{
    if (renewal->origin.type != ORIGIN_CLIENT) {
        origin_done(renewal->origin, RK_NOT_LEADER, NULL, node);
        return;
    }
    renewal->origin.client->frame = renewal->frame;
    rk_buf_init(&renewal->frame, 0);
    node_writes_add(node, renewal->origin.client);
}

static void propose_first(struct renewals *renewals, const struct node_context *context,
                          struct node *node)
{
    struct renewal *first = renewals->first;
    const enum rk_status status =
        proposals_add(renewals->proposals, context, &first->frame, first->origin, node);

    if (status == RK_NOT_LEADER) { /* it goes when all members can read it */
        give_back(first, node);
        node_retry_later(node);
    } else if (status != RK_OK) {
        origin_done(first->origin, status, NULL, node);
    }
}

static void settle_first(struct renewals *renewals, const struct node_context *context,
                         const struct sm *sm, struct node *node)
{
    struct renewal *first = renewals->first;
    const bool is_bootstrap =
        *rk_frame_body(rk_buf_bytes(&first->frame)).data == SM_COMMAND_ACL_BOOTSTRAP;
    struct sm_result result;

    sm_result_init(&result);
    if (is_bootstrap ? acl_reset_admits(context->options, sm, &first->frame, &result)
                     : renew(renewals, context, sm, first, &result)) {
        propose_first(renewals, context, node);
    } else {
        result.accepted = result.reason == SM_DONE;
        result.index = context->last_applied;
        origin_done(first->origin, RK_OK, &result, node);
    }
    sm_result_done(&result);
}

static bool is_first_due(const struct renewals *renewals, const struct node_context *context)
{
    const struct renewal *first = renewals->first;

    return first != NULL && (!context_leads_in(context, first->term) ||
                             reads_round_is_over(renewals->reads, first->round));
}

void renewals_turn(struct renewals *renewals, const struct node_context *context,
                   const struct sm *sm, struct node *node)
{
    for (uint32_t i = 0; i < RENEWALS_TURN_MAX && is_first_due(renewals, context); i++) {
        if (context_leads_in(context, renewals->first->term)) {
            settle_first(renewals, context, sm, node);
        } else {
            give_back(renewals->first, node);
            node_retry_later(node);
        }
        drop_first(renewals);
    }
    proposals_flush(renewals->proposals, context, node);
}

uint64_t renewals_deadline_ms(const struct renewals *renewals, const struct node_context *context)
{
    if (is_first_due(renewals, context)) {
        return context->now_ms;
    }
    return renewals->gathered.count > 0 ? renewals->gather_until_ms : UINT64_MAX;
}

bool renewals_are_idle(const struct renewals *renewals)
{
    return renewals->gathered.count == 0 && renewals->first == NULL;
}

void renewals_stop(struct renewals *renewals, struct node *node)
{
    hand_on(renewals, node);
    while (renewals->first != NULL) {
        give_back(renewals->first, node);
        drop_first(renewals);
    }
}
