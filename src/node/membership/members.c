/* members.c -- see members.h. */
#include "node/membership/members.h"

#include "base/log.h"
#include "http/server.h"
#include "node/bootstrap/write_down.h"
#include "node/inbound.h"
#include "node/membership/admin_job.h"
#include "node/membership/member_change.h"
#include "node/request/propose.h"
#include "node/requests.h"

static bool leads_for_sure(const struct node_context *context)
{
    return context_is_leader(context) && context->view.is_term_committed;
}

/* -- what is due by itself -- */

static void due_turn(const struct node_context *context, struct node *node)
{
    struct member_facts facts;
    struct membership next;

    if (!context->membership.is_joint && context->view.config->learners_count == 0) {
        return;
    }
    member_facts_make(context, &facts, node);
    if (!member_change_due(&context->membership, &facts, &next)) {
        return;
    }
    if (node_propose_membership(node, &next) == RK_OK) {
        rk_log(RK_LOG_INFO, "members", next.is_joint ? "joint_entered" : "joint_left",
               RK_U64("index", context->membership_index), RK_END);
    } /* else leadership is being handed over: the next leader does it */
}

/* -- what is asked for -- */

void members_ask(struct node_members *members, struct client_request *request)
{
    client_list_push(&members->waiting.clients, request);
}

static void requests_turn(struct node_members *members, const struct node_context *context,
                          struct node *node)
{
    struct admin_waiting *waiting = &members->waiting;

    admin_waiting_expire(waiting, context, node);
    if (!leads_for_sure(context)) {
        admin_waiting_forward(waiting, context, node);
        return;
    }
    for (struct client_request *request = client_list_pop(&waiting->clients); request != NULL;
         request = client_list_pop(&waiting->clients)) {
        admin_serve_begin(&members->serve, context, admin_job_of_client(request), node);
    }
}

static void take(struct node_members *members, const struct node_context *context,
                 struct http_exchange *exchange, const struct wire_admin *admin, struct node *node)
{
    if (!leads_for_sure(context)) {
        admin_job_give_back(exchange, admin->envelope.from, node);
        return;
    }
    struct admin_job *job = admin_job_of_node(exchange, admin, node);
    if (job != NULL) {
        admin_serve_begin(&members->serve, context, job, node);
    }
}

void members_received(struct node_members *members, const struct node_context *context,
                      struct http_exchange *exchange, struct node *node)
{
    struct wire_admin admin;
    const char *reason = NULL;

    if (wire_decode_admin(http_exchange_request(exchange)->body, &admin, &reason) != RK_OK) {
        node_refuse(node, exchange, 400, reason);
        return;
    }
    reason = node_envelope_refusal(node, &admin.envelope);
    if (reason != NULL) {
        node_refuse(node, exchange, 403, reason);
        return;
    }
    take(members, context, exchange, &admin, node);
}

/* -- a turn -- */

void members_turn(struct node_members *members, const struct node_context *context,
                  struct node_peers *peers, struct node *node)
{
    if (leads_for_sure(context)) {
        member_facts_turn(peers, context, node);
        due_turn(context, node);
        write_down_turn(context, node);
    }
    admin_serve_turn(&members->serve, context, node);
    requests_turn(members, context, node);
}

uint64_t members_deadline_ms(const struct node_members *members, const struct node *node)
{
    return sooner_ms(admin_serve_deadline_ms(&members->serve),
                     admin_waiting_deadline_ms(&members->waiting, node));
}

bool members_are_idle(const struct node_members *members)
{
    return members->waiting.clients.count == 0 && members->waiting.in_flight == 0 &&
           admin_serve_is_idle(&members->serve);
}

void members_stop(struct node_members *members, struct node *node)
{
    struct client_request *request = NULL;

    admin_serve_stop(&members->serve, node);
    while ((request = client_list_pop(&members->waiting.clients)) != NULL) {
        node_complete(node, request, RK_NO_LEADER);
    }
}
