#include "node/bootstrap/handshake.h"

#include <string.h>

#include "base/assert.h"
#include "base/log.h"
#include "base/net/http_status.h"
#include "encryption/keyring.h"
#include "node/bootstrap/forming.h"
#include "node/bootstrap/join.h"
#include "node/bootstrap/record_member.h"
#include "node/bootstrap/transitions.h"
#include "node/common/context.h"
#include "node/common/identity.h"
#include "node/consensus/consensus.h"
#include "node/peer/formation.h"
#include "node/peer/member_health.h"
#include "node/peer/peer_reports.h"
#include "node/peer/peers.h"
#include "node/peer/transport.h"

enum {
    IDENTITY_SIZE = 8192,                 /* an upper bound for the encoded message */
    HTTP_NO_PEER = HTTP_STATUS_NOT_FOUND, /* a client port's response to a peer request */
};

void handshake_fill(const struct bootstrap *bootstrap, struct wire_identity *identity)
{
    const struct node_context *context = bootstrap->context;
    const struct options *options = context->options;
    const bool has_no_cluster = !context->knows_cluster && (context->standing == STANDING_ASKING ||
                                                            context->standing == STANDING_FORMING);

    *identity = (struct wire_identity){
        .envelope = transport_envelope(bootstrap->transport, 0),
        .is_forming =
            has_no_cluster && context->view.hard_state.term == 0 && !context_is_joining(context),
        .knows_cluster = context->knows_cluster,
        .formation = bootstrap->formation,
        .term = context->view.hard_state.term,
        .leader = context->view.leader,
    };
    identity->envelope.encryption = (uint8_t)keyring_state();
    memcpy(identity->node_name, options->node_id, sizeof(identity->node_name));
    memcpy(identity->peer_address, options->peer_advertise, sizeof(identity->peer_address));
    memcpy(identity->client_address, options->client_advertise, sizeof(identity->client_address));
}

/* -- sending requests -- */

/* Whether the peer's incarnation is unrecorded, or the peer rejects the leader's messages. The leader
 * contacts such a peer, which may be unable to find the leader by itself. */
static bool is_awaited(const struct peer *peer)
{
    return peer->incarnation == 0 || peer->refusals_reported != 0;
}

/* Whether a node that has been a member has a reason to send handshakes. */
static bool member_needs_handshakes(const struct bootstrap *bootstrap)
{
    const struct node_context *context = bootstrap->context;

    for (uint32_t i = 0; context_leads_with_cluster_id(context) && i < bootstrap->peers->count;
         i++) {
        if (is_awaited(&bootstrap->peers->items[i])) {
            return true;
        }
    }
    return join_suspects_removal(context) || join_client_address_changed(context);
}

static uint32_t timeout_of(const struct node_context *context)
{
    const uint32_t election_ms = context->options->election_timeout_ms;

    return election_ms > HANDSHAKE_INTERVAL_MS ? election_ms : HANDSHAKE_INTERVAL_MS;
}

bool handshake_post(struct bootstrap *bootstrap, struct outgoing *outgoing, const char *address,
                    const struct wire_identity *request)
{
    struct rk_buf body;

    rk_buf_init(&body, IDENTITY_SIZE);
    wire_encode_identity(request, &body);
    return transport_post_to(bootstrap->transport, outgoing, address, "/raft/identity", &body,
                             timeout_of(bootstrap->context)) == RK_OK;
}

static void send_request(struct bootstrap *bootstrap, const struct peer *peer)
{
    struct outgoing sent = {.type = OUTGOING_IDENTITY, .peer = peer->id};
    struct wire_identity identity;

    sent.round = bootstrap->round.number;
    handshake_fill(bootstrap, &identity);
    if (handshake_post(bootstrap, &sent, peer->address, &identity)) {
        bootstrap->round.pending++;
    } /* otherwise the next round retries */
}

static void send_round(struct bootstrap *bootstrap)
{
    const uint64_t now_ms = bootstrap->context->now_ms;

    bootstrap->round = (struct forming_round){
        .number = bootstrap->round.number + 1,
        .is_late = now_ms - bootstrap->first_round_ms >= FORMING_GRACE_MS,
        .has_listened = bootstrap->round.has_listened,
    };
    for (uint32_t i = 0; i < bootstrap->peers->count; i++) {
        struct peer *peer = &bootstrap->peers->items[i];
        peer->is_foreign = false;
        if (!context_leads_with_cluster_id(bootstrap->context) || is_awaited(peer)) {
            send_request(bootstrap, peer);
        }
    }
}

static void begin_forming(struct bootstrap *bootstrap)
{
    struct raft_restored restored = {.hard_state = bootstrap->context->view.hard_state};

    formation_config(bootstrap->context->options, &restored.config);
    identity_set_state(bootstrap->identity, bootstrap->context, STANDING_FORMING, "forming");
    consensus_start(bootstrap->consensus, &restored);
    const struct raft_event event = {.type = RAFT_EVENT_DEADLINE};
    const enum rk_status status = consensus_step(bootstrap->consensus, &event);
    RK_ASSERT(status == RK_OK);
}

/* A copy must not announce its addresses as those of the member. */
static bool is_paused(const struct bootstrap *bootstrap)
{
    return bootstrap->round.pending > 0 || bootstrap->context->is_copy ||
           bootstrap->context->awaits_copy_check;
}

void handshake_turn(struct bootstrap *bootstrap)
{
    struct node_context *context = bootstrap->context;
    const bool is_needed = member_needs_handshakes(bootstrap);
    const bool is_resumed = is_needed && bootstrap->due_ms == UINT64_MAX;

    if (is_paused(bootstrap) || (!is_resumed && context->now_ms < bootstrap->due_ms)) {
        return;
    }
    const bool is_settled =
        context->standing == STANDING_MEMBER && context->is_firm && !join_suspects_removal(context);
    if (is_settled) {
        peers_update(bootstrap->peers, context); /* drops a leader address that peers reported */
    }
    if (bootstrap->round.number == 0) {
        bootstrap->first_round_ms = context->now_ms;
    }
    bootstrap->round.has_listened =
        context->now_ms - bootstrap->first_round_ms >= forming_listen_ms(context->options);
    if (forming_may_begin(&bootstrap->round, context, bootstrap_lacks_entries(bootstrap))) {
        begin_forming(bootstrap);
    }
    send_round(bootstrap);
    if (is_needed) {
        bootstrap->due_ms = context->now_ms + HANDSHAKE_MEMBER_INTERVAL_MS;
    } else {
        bootstrap->due_ms = is_settled ? UINT64_MAX : context->now_ms + HANDSHAKE_INTERVAL_MS;
    }
}

uint64_t handshake_deadline_ms(const struct bootstrap *bootstrap)
{
    return is_paused(bootstrap) ? UINT64_MAX : bootstrap->due_ms;
}

/* -- receiving responses -- */

/* Until a cluster exists, only handshakes can show that a peer is down. A peer that merely starts a little later
 * is not reported. */
static void report_unreachable(const struct bootstrap *bootstrap, struct peer *peer,
                               const struct link_result *result)
{
    const bool is_unreachable = result->status != RK_OK || result->http_status == HTTP_NO_PEER;

    if (is_unreachable && bootstrap->context->standing == STANDING_ASKING &&
        bootstrap->round.is_late) {
        peer_report_down(peer, result);
    }
}

/* Returns false, and logs why, if the response cannot be used. */
static bool decode_response(const struct peer *peer, struct rk_bytes body,
                            struct wire_identity *ret)
{
    const char *reason = NULL;

    if (wire_decode_identity(body, ret, &reason) != RK_OK) {
        rk_log(RK_LOG_WARN, "identity", "answer_unreadable", RK_TEXT("peer", peer->name),
               RK_TEXT("reason", reason), RK_END);
        return false;
    }
    if (peer->name[0] != '\0' && strcmp(ret->node_name, peer->name) != 0) {
        rk_log(RK_LOG_WARN, "identity", "another_name_answers", RK_TEXT("peer", peer->name),
               RK_TEXT("name", ret->node_name), RK_END);
        return false;
    }
    return true;
}

void handshake_response(struct bootstrap *bootstrap, const struct outgoing *outgoing,
                        const struct link_result *result)
{
    struct wire_identity identity;
    struct peer *peer = peers_find(bootstrap->peers, outgoing->peer);
    const bool is_current = outgoing->round == bootstrap->round.number;

    if (is_current && bootstrap->round.pending > 0) {
        bootstrap->round.pending--;
    }
    if (peer == NULL) {
        return;
    }
    report_unreachable(bootstrap, peer, result);
    /* A response to an earlier round is ignored, so that no peer counts twice. */
    if (result->status == RK_OK && result->http_status == 200 && is_current &&
        decode_response(peer, result->body, &identity)) {
        transitions_follow(bootstrap, peer, &identity);
    }
}

/* -- serving requests -- */

static void fill_response(const struct bootstrap *bootstrap, const struct wire_identity *request,
                          struct wire_identity *response)
{
    const struct member *member =
        membership_by_name(&bootstrap->context->membership, request->node_name);

    handshake_fill(bootstrap, response);
    if (member != NULL) {
        response->asked_is_member = true;
        response->asked_incarnation = member->incarnation;
        response->asked_id = member->id;
        response->asked_needs_key =
            member_needs_key(bootstrap->context, bootstrap->peers, member->id);
        response->asked_is_there = bootstrap->context->view.is_config_committed &&
                                   strcmp(member->peer_address, request->peer_address) == 0;
    }
    response->cluster_level = sm_feature_level(bootstrap->context->sm);
    peers_copy_leader_address(bootstrap->peers, bootstrap->context, response->leader_address);
}

/* Adds to `response` what this node finds at the requester's address (copy_check.h). A requester that has just started makes
 * this node check that address at once, so that the result is there before the next election. */
static void consider_requester(struct bootstrap *bootstrap, const struct wire_identity *request,
                               struct wire_identity *response)
{
    for (uint32_t i = 0; i < bootstrap->peers->count; i++) {
        struct peer *peer = &bootstrap->peers->items[i];
        if (strcmp(peer->name, request->node_name) != 0 ||
            strcmp(peer->address, request->peer_address) != 0) {
            continue;
        }
        bootstrap_note_cluster(bootstrap, &request->envelope, request->knows_cluster);
        if (peer->incarnation == request->envelope.from_incarnation) {
            (void)occupant_recognizes(&peer->occupant, request->envelope.process);
            response->asked_answers = peer->occupant.is_answering;
            response->asked_process = peer->occupant.process;
            response->asked_checks = peer->occupant.checks;
        }
    }
}

void handshake_request(struct bootstrap *bootstrap, struct http_exchange *exchange,
                       struct rk_bytes body)
{
    struct wire_identity request;
    struct wire_identity response;
    const char *reason = NULL;
    struct rk_buf encoded;

    if (wire_decode_identity(body, &request, &reason) != RK_OK) {
        transport_refuse(bootstrap->transport, exchange, 400, reason);
        return;
    }
    fill_response(bootstrap, &request, &response);
    consider_requester(bootstrap, &request, &response);
    rk_buf_init(&encoded, IDENTITY_SIZE);
    wire_encode_identity(&response, &encoded);
    transport_respond(bootstrap->transport, exchange, &encoded);
    record_member_from_handshake(bootstrap->proposals, &request);
    if (peers_is_leader(&request)) {
        transitions_leader_seen(bootstrap, request.peer_address); /* see is_awaited() */
    }
}
