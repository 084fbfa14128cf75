#include "node/membership/admin_serve.h"

#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "node/apps/rollouts.h"
#include "node/common/context.h"
#include "node/consensus/consensus.h"
#include "node/membership/config_edit.h"
#include "node/membership/member_change.h"
#include "node/peer/member_health.h"
#include "node/peer/peers.h"
#include "node/propose/journal_feed.h"

enum { ID_BITS = 53 }; /* a JSON number holds such an ID exactly */

/* Adds the request to the journal. `member` is the existing one that it concerns, or NULL. */
static void request_record(const struct admin_serve *serve, const struct admin_job *job,
                           const struct admin_item *item, const struct member *member)
{
    static const enum journal_action actions[] = {
        [ADMIN_ADD] = JOURNAL_MEMBER_ADD,          [ADMIN_PROMOTE] = JOURNAL_MEMBER_PROMOTE,
        [ADMIN_REMOVE] = JOURNAL_MEMBER_REMOVE,    [ADMIN_REPLACE] = JOURNAL_MEMBER_REPLACE,
        [ADMIN_MOVE] = JOURNAL_MEMBER_UPDATE,      [ADMIN_REPAIR] = JOURNAL_MEMBER_REPAIR,
        [ADMIN_TRANSFER] = JOURNAL_LEADER_TRANSFER};
    const enum admin_type type = job->call->admin->type;
    struct journal_event event = {
        .action = actions[type],
        .name = rk_bytes_of(member != NULL ? member->name : item->name),
        .id = rk_bytes_of(type == ADMIN_REPLACE ? item->name : item->peer_address)};

    if (sm_author_decode(job->author, &event.author) != RK_OK) {
        event.author = (struct sm_author){.has_accessor = false};
    }
    journal_feed_propose(serve->proposals, &event);
}

/* -- membership changes -- */

static raft_node_id unused_id(const struct membership *membership)
{
    raft_node_id id = 0;

    while (id == 0 || membership_by_id(membership, id) != NULL) {
        id = rk_random_u64() & ((UINT64_C(1) << ID_BITS) - 1);
    }
    return id;
}

static void begin_change(struct admin_serve *serve, struct admin_job *job)
{
    const struct node_context *context = serve->proposals->context;
    struct admin_request *request = job->call->admin;
    struct member_facts facts;
    const struct membership before = context->membership;
    struct membership next;

    RK_ASSERT(serve->change == NULL);
    for (uint32_t i = 0; i < request->items_count; i++) {
        request->items[i].id = unused_id(&context->membership);
    }
    member_facts_make(context, serve->proposals->peers, &facts);
    if (!member_change_plan(&context->membership, &facts, request, &next, &job->outcome)) {
        admin_job_finish(job, RK_OK); /* the outcome holds the refusal */
        return;
    }
    if (proposals_add_membership(serve->proposals, &next) != RK_OK) {
        admin_job_refuse(job, ADMIN_IN_FLIGHT); /* a leadership transfer or a restore */
        return;
    }
    for (uint32_t i = 0; i < request->items_count; i++) {
        const struct admin_item *item = &request->items[i];
        request_record(serve, job, item, item->who[0] != '\0' ? member_find(&before, item) : NULL);
    }
    serve->change = job;
    serve->change_index = context->membership_index;
    serve->change_term = context->view.hard_state.term;
    rk_log(RK_LOG_INFO, "members", "change", RK_U64("type", request->type),
           RK_TEXT("member", request->items[0].name), RK_U64("index", serve->change_index), RK_END);
}

/* A change is complete when the configuration is committed and no longer joint. A leader that removed itself
 * has stepped down by then, but is still in its term. In a later term the outcome is unknown, because the
 * configuration at or after that index may be another leader's. */
static void change_turn(struct admin_serve *serve)
{
    const struct node_context *context = serve->proposals->context;
    struct admin_job *job = serve->change;

    if (job == NULL) {
        return;
    }
    const bool is_same_term = context->view.hard_state.term == serve->change_term;
    if (is_same_term && context->membership_index >= serve->change_index &&
        context->view.is_config_committed && !context->membership.is_joint) {
        serve->change = NULL;
        job->outcome.index = context->membership_index;
        admin_job_finish(job, RK_OK);
    } else if (!is_same_term || !context_is_leader(context)) {
        serve->change = NULL;
        admin_job_finish(job, RK_UNKNOWN);
    }
}

/* -- leadership transfers -- */

static void begin_transfer(struct admin_serve *serve, struct admin_job *job)
{
    const struct node_context *context = serve->proposals->context;
    const struct admin_request *request = job->call->admin;
    struct raft_event event = {.type = RAFT_EVENT_TRANSFER};

    RK_ASSERT(serve->transfer == NULL);
    const struct member *target =
        request->items_count > 0 ? member_find(&context->membership, &request->items[0]) : NULL;
    if (request->items_count > 0) {
        if (target == NULL) {
            memcpy(job->outcome.who, request->items[0].who, sizeof(job->outcome.who));
            admin_job_refuse(job, ADMIN_UNKNOWN_NODE);
            return;
        }
        if (target->id == context->id || !member_is_reachable(context, target->id)) {
            admin_job_refuse(job, ADMIN_NOT_TRANSFERABLE);
            return;
        }
        event.peer = target->id;
    }
    /* A leader that is handing over appends nothing, so the request is recorded before its outcome is known. */
    if (context->view.config->voters_count > 1 && (target == NULL || target->is_voter)) {
        request_record(serve, job, &request->items[0], target);
    }
    const enum rk_status status = consensus_step(serve->proposals->consensus, &event);
    if (status != RK_OK) {
        admin_job_refuse(job, status == RK_INVALID ? ADMIN_NOT_TRANSFERABLE : ADMIN_IN_FLIGHT);
        return;
    }
    serve->transfer = job;
    serve->transfer_target = event.peer;
    serve->transfer_deadline_ms = context->now_ms + 2 * context->view.sync_timeout_ms;
}

static void transfer_turn(struct admin_serve *serve)
{
    const struct node_context *context = serve->proposals->context;
    struct admin_job *job = serve->transfer;

    if (job == NULL) {
        return;
    }
    if (context_has_leader(context) &&
        (serve->transfer_target == 0 || context->view.leader == serve->transfer_target)) {
        serve->transfer = NULL;
        admin_job_finish(job, RK_OK);
    } else if (context->now_ms >= serve->transfer_deadline_ms) {
        serve->transfer = NULL;
        admin_job_refuse(job, ADMIN_TRANSFER_FAILED);
    }
}

/* -- repairs -- */

/* Every Raft heartbeat to the member carries the order to repair, until the member is no longer diverged. */
static void repair(struct admin_serve *serve, struct admin_job *job)
{
    const struct node_context *context = serve->proposals->context;
    struct admin_item *item = &job->call->admin->items[0];
    const struct member *member = member_find(&context->membership, item);
    struct peer *peer = member != NULL ? peers_find(serve->proposals->peers, member->id) : NULL;

    memcpy(job->outcome.who, item->who, sizeof(job->outcome.who));
    if (member == NULL) {
        admin_job_refuse(job, ADMIN_UNKNOWN_NODE);
        return;
    }
    if (peer == NULL || peer->differs == 0 || !member_is_reachable(context, member->id)) {
        admin_job_refuse(job, ADMIN_DOES_NOT_DIFFER);
        return;
    }
    peer->is_repair_wanted = true;
    item->id = member->id;
    memcpy(item->name, member->name, sizeof(item->name));
    memcpy(item->peer_address, member->peer_address, sizeof(item->peer_address));
    job->outcome.index = context->membership_index;
    request_record(serve, job, item, member);
    rk_log(RK_LOG_INFO, "members", "repair", RK_TEXT("member", member->name), RK_END);
    admin_job_finish(job, RK_OK);
}

/* -- dispatch -- */

void admin_serve_begin(struct admin_serve *serve, struct admin_job *job)
{
    const enum admin_type type = job->call->admin->type;

    if (type == ADMIN_LOOK) {
        const struct admin_request *request = job->call->admin;
        job->outcome.is_app_missing =
            request->notes != NULL &&
            !app_rollouts_notes(serve->rollouts, request->app, request->notes);
        admin_job_finish(job, RK_OK);
    } else if (type == ADMIN_REPAIR) {
        repair(serve, job);
    } else if ((type == ADMIN_TRANSFER ? serve->transfer : serve->change) != NULL) {
        admin_job_refuse(job, ADMIN_IN_FLIGHT);
    } else if (type == ADMIN_TRANSFER) {
        begin_transfer(serve, job);
    } else {
        begin_change(serve, job);
    }
}

void admin_serve_turn(struct admin_serve *serve)
{
    change_turn(serve);
    transfer_turn(serve);
}

uint64_t admin_serve_deadline_ms(const struct admin_serve *serve)
{
    return serve->transfer != NULL ? serve->transfer_deadline_ms : UINT64_MAX;
}

bool admin_serve_is_idle(const struct admin_serve *serve)
{
    return serve->change == NULL && serve->transfer == NULL;
}

void admin_serve_stop(struct admin_serve *serve)
{
    if (serve->change != NULL) {
        admin_job_finish(serve->change, RK_UNKNOWN);
        serve->change = NULL;
    }
    if (serve->transfer != NULL) {
        admin_job_finish(serve->transfer, RK_UNKNOWN);
        serve->transfer = NULL;
    }
}
