/* admin_serve.c -- see admin_serve.h. Which configuration follows is member_change.c's to say, by what
 * member_facts.c sees. */
#include "node/membership/admin_serve.h"

#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "node/consensus/step.h"
#include "node/membership/admin_job.h"
#include "node/membership/member_change.h"
#include "node/membership/member_find.h"
#include "node/peer/peers.h"
#include "node/request/propose.h"

enum { ID_BITS = 53 };

/* -- a change of the members -- */

static raft_node_id draw_id(const struct membership *membership)
{
    raft_node_id id = 0;

    while (id == 0 || membership_by_id(membership, id) != NULL) {
        id = rk_random_u64() & ((UINT64_C(1) << ID_BITS) - 1);
    }
    return id;
}

/* False: job->outcome says why not. */
static bool plan(const struct node_context *context, struct admin_job *job, struct membership *next,
                 struct node *node)
{
    struct admin_request *request = job->call->admin;
    struct member_facts facts;

    for (uint32_t i = 0; i < request->items_count; i++) {
        request->items[i].id = draw_id(&context->membership);
    }
    member_facts_make(context, &facts, node);
    return member_change_plan(&context->membership, &facts, request, next, &job->outcome);
}

static void change(struct admin_serve *serve, const struct node_context *context,
                   struct admin_job *job, struct node *node)
{
    const struct admin_request *request = job->call->admin;
    struct membership next;

    if (!plan(context, job, &next, node)) {
        admin_job_finish(job, RK_OK, node);
        return;
    }
    if (node_propose_membership(node, &next) != RK_OK) { /* leadership is being handed over */
        admin_job_refuse(job, ADMIN_IN_FLIGHT, node);
        return;
    }
    RK_ASSERT(serve->change == NULL); /* else one would have been in flight */
    job->index = context->membership_index;
    job->term = context->view.hard_state.term;
    serve->change = job;
    rk_log(RK_LOG_INFO, "members", "change", RK_U64("type", request->type),
           RK_TEXT("member", request->items[0].name), RK_U64("index", job->index), RK_END);
}

/* A change is over when it is committed and no old half is left. A leader that it removed has
 * stepped down by then, but is still in its term: in a later one another leader's configuration
 * may stand at that index or past it. */
static void change_turn(struct admin_serve *serve, const struct node_context *context,
                        struct node *node)
{
    struct admin_job *job = serve->change;

    if (job == NULL) {
        return;
    }
    const bool is_own = context->view.hard_state.term == job->term;
    if (is_own && context->membership_index >= job->index && context->view.is_config_committed &&
        !context->membership.is_joint) {
        serve->change = NULL;
        job->outcome.index = context->membership_index;
        admin_job_finish(job, RK_OK, node);
    } else if (!is_own || !context_is_leader(context)) {
        serve->change = NULL;
        admin_job_finish(job, RK_UNKNOWN, node);
    }
}

/* -- a transfer of the leadership -- */

static enum rk_status hand_over(const struct node_context *context, raft_node_id heir,
                                struct node *node)
{
    const struct raft_event event = {
        .type = RAFT_EVENT_TRANSFER,
        .now_ms = context->now_ms,
        .peer = heir,
    };
    const bool may = heir == 0 || (heir != context->id && member_answers(context, heir, node));

    return may ? node_step(node, &event) : RK_INVALID;
}

static void transfer(struct admin_serve *serve, const struct node_context *context,
                     struct admin_job *job, struct node *node)
{
    const struct admin_request *request = job->call->admin;

    if (request->items_count > 0) {
        const struct member *heir = member_find(&context->membership, &request->items[0]);
        if (heir == NULL) {
            memcpy(job->outcome.who, request->items[0].who, sizeof(job->outcome.who));
            admin_job_refuse(job, ADMIN_UNKNOWN_NODE, node);
            return;
        }
        job->heir = heir->id;
    }
    const enum rk_status status = hand_over(context, job->heir, node);
    if (status != RK_OK) {
        admin_job_refuse(job, status == RK_INVALID ? ADMIN_NOT_TRANSFERABLE : ADMIN_IN_FLIGHT,
                         node);
        return;
    }
    job->deadline_ms = context->now_ms + 2 * (uint64_t)context->options->election_timeout_ms;
    serve->transfer = job;
}

static void transfer_turn(struct admin_serve *serve, const struct node_context *context,
                          struct node *node)
{
    struct admin_job *job = serve->transfer;

    if (job == NULL) {
        return;
    }
    if (context_has_leader(context) && (job->heir == 0 || context->view.leader == job->heir)) {
        serve->transfer = NULL;
        admin_job_finish(job, RK_OK, node);
    } else if (context->now_ms >= job->deadline_ms) {
        serve->transfer = NULL;
        admin_job_refuse(job, ADMIN_TRANSFER_FAILED, node);
    }
}

/* -- a repair -- */

/* It is told with the next heartbeat, and with each until it does not differ any more. */
static void repair(const struct node_context *context, struct admin_job *job, struct node *node)
{
    struct admin_item *item = &job->call->admin->items[0];
    const struct member *member = member_find(&context->membership, item);
    struct peer *peer = member != NULL ? node_peer(node, member->id) : NULL;

    memcpy(job->outcome.who, item->who, sizeof(job->outcome.who));
    if (member == NULL) {
        admin_job_refuse(job, ADMIN_UNKNOWN_NODE, node);
        return;
    }
    if (peer == NULL || peer->differs == 0 || !member_answers(context, member->id, node)) {
        admin_job_refuse(job, ADMIN_DOES_NOT_DIFFER, node);
        return;
    }
    peer->is_repair_wanted = true;
    item->id = member->id;
    memcpy(item->name, member->name, sizeof(item->name));
    memcpy(item->peer_address, member->peer_address, sizeof(item->peer_address));
    job->outcome.index = context->membership_index;
    rk_log(RK_LOG_INFO, "members", "repair", RK_TEXT("member", member->name), RK_END);
    admin_job_finish(job, RK_OK, node);
}

/* -- all of them -- */

void admin_serve_begin(struct admin_serve *serve, const struct node_context *context,
                       struct admin_job *job, struct node *node)
{
    const enum admin_type type = job->call->admin->type;

    if (type == ADMIN_LOOK) {
        admin_job_finish(job, RK_OK, node);
    } else if (type == ADMIN_REPAIR) {
        repair(context, job, node);
    } else if ((type == ADMIN_TRANSFER ? serve->transfer : serve->change) != NULL) {
        admin_job_refuse(job, ADMIN_IN_FLIGHT, node);
    } else if (type == ADMIN_TRANSFER) {
        transfer(serve, context, job, node);
    } else {
        change(serve, context, job, node);
    }
}

void admin_serve_turn(struct admin_serve *serve, const struct node_context *context,
                      struct node *node)
{
    change_turn(serve, context, node);
    transfer_turn(serve, context, node);
}

uint64_t admin_serve_deadline_ms(const struct admin_serve *serve)
{
    return serve->transfer != NULL ? serve->transfer->deadline_ms : UINT64_MAX;
}

bool admin_serve_is_idle(const struct admin_serve *serve)
{
    return serve->change == NULL && serve->transfer == NULL;
}

void admin_serve_stop(struct admin_serve *serve, struct node *node)
{
    if (serve->change != NULL) {
        admin_job_finish(serve->change, RK_UNKNOWN, node);
        serve->change = NULL;
    }
    if (serve->transfer != NULL) {
        admin_job_finish(serve->transfer, RK_UNKNOWN, node);
        serve->transfer = NULL;
    }
}
