/* members.c -- see members.h. */
#include "node/membership/members.h"

#include "base/log.h"
#include "base/min.h"
#include "node/bootstrap/record_member.h"
#include "node/common/completions.h"
#include "node/consensus/consensus.h"
#include "node/membership/admin_job.h"
#include "node/membership/member_change.h"
#include "node/peer/member_health.h"

void members_open(struct node_members *members, struct proposals *proposals,
                  struct node_status *status)
{
    struct transport *transport = proposals->consensus->transport;

    *members = (struct node_members){
        .context = proposals->context,
        .transport = transport,
        .proposals = proposals,
        .status = status,
        .forward = {.transport = transport},
        .serve = {.proposals = proposals},
    };
}

static bool leads_for_sure(const struct node_context *context)
{
    return context_is_leader(context) && context->view.is_term_committed;
}

/* -- what is due by itself -- */

static void due_turn(struct proposals *proposals)
{
    const struct node_context *context = proposals->context;
    struct member_facts facts;
    struct membership next;

    if (!context->membership.is_joint && context->view.config->learners_count == 0) {
        return;
    }
    member_facts_make(context, proposals->peers, &facts);
    if (!member_change_due(&context->membership, &facts, &next)) {
        return;
    }
    if (proposals_add_membership(proposals, &next) == RK_OK) {
        rk_log(RK_LOG_INFO, "members", next.is_joint ? "joint_entered" : "joint_left",
               RK_U64("index", context->membership_index), RK_END);
    } /* else leadership is being handed over: the next leader does it */
}

/* -- what is asked for -- */

void members_ask(struct node_members *members, struct client_request *request)
{
    client_list_push(&members->forward.queue, request);
}

static void requests_turn(struct node_members *members)
{
    struct client_request *request = NULL;

    admin_forward_expire(&members->forward);
    if (!leads_for_sure(members->context)) {
        admin_forward_send(&members->forward);
        return;
    }
    while ((request = client_list_pop(&members->forward.queue)) != NULL) {
        admin_serve_begin(&members->serve, admin_job_of_client(request, members->status));
    }
}

void members_received(struct node_members *members, struct http_exchange *exchange)
{
    struct wire_admin admin;
    const char *reason = NULL;

    if (wire_decode_admin(http_exchange_request(exchange)->body, &admin, &reason) != RK_OK) {
        transport_refuse(members->transport, exchange, 400, reason);
        return;
    }
    reason = transport_refusal(members->transport, &admin.envelope);
    if (reason != NULL) {
        transport_refuse(members->transport, exchange, 403, reason);
        return;
    }
    if (!leads_for_sure(members->context)) {
        admin_respond_not_leader(members->transport, exchange, admin.envelope.from);
        return;
    }
    struct admin_job *job = admin_job_of_peer(exchange, &admin, members->status);
    if (job != NULL) {
        admin_serve_begin(&members->serve, job);
    }
}

/* -- a turn -- */

void members_turn(struct node_members *members)
{
    if (leads_for_sure(members->context)) {
        member_facts_turn(members->transport->peers, members->context);
        due_turn(members->proposals);
        record_member_turn(members->context, members->proposals);
    }
    disk_handover_turn(&members->handover, members->proposals->consensus);
    admin_serve_turn(&members->serve);
    requests_turn(members);
}

uint64_t members_deadline_ms(const struct node_members *members)
{
    return rk_min_u64(admin_serve_deadline_ms(&members->serve),
                      admin_forward_deadline_ms(&members->forward));
}

bool members_are_idle(const struct node_members *members)
{
    return members->forward.queue.count == 0 && members->forward.in_flight == 0 &&
           admin_serve_is_idle(&members->serve);
}

void members_stop(struct node_members *members)
{
    struct client_request *request = NULL;

    admin_serve_stop(&members->serve);
    while ((request = client_list_pop(&members->forward.queue)) != NULL) {
        completions_add(members->context->completions, request, RK_NO_LEADER);
    }
}
