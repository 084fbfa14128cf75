/* identity_ask.c -- a node that looks for its cluster, or for its leader, asks the others who they are, and says
 * who it is. */
#include <string.h>

#include "base/assert.h"
#include "base/log.h"
#include "node/bootstrap/write_down.h"
#include "node/internal.h"
#include "node/peer/formation.h"

enum {
    IDENTITY_SIZE = 8192, /* of the message; enough */
    HTTP_NO_PEER = 404,   /* what a client address knows of peers' paths */
};

static void identity_fill(const struct node *node, struct wire_identity *identity)
{
    const struct options *options = node->context.options;

    *identity = (struct wire_identity){
        .envelope = node_envelope(node, 0),
        .is_forming = (node->context.standing == STANDING_ASKING ||
                       node->context.standing == STANDING_FORMING) &&
                      node->context.view.hard_state.term == 0 &&
                      !context_is_joining(&node->context),
        .formation = node->identity.formation,
        .term = node->context.view.hard_state.term,
        .leader = node->context.view.leader,
    };
    memcpy(identity->node_name, options->node_id, sizeof(identity->node_name));
    memcpy(identity->peer_address, options->peer_advertise, sizeof(identity->peer_address));
    memcpy(identity->client_address, options->client_advertise, sizeof(identity->client_address));
}

/* -- asking -- */

static void ask(struct node *node, const struct peer *peer)
{
    struct outgoing *outgoing = node_outgoing_new(node, OUTGOING_IDENTITY, peer->id);
    struct wire_identity identity;
    struct rk_buf body;

    outgoing->round = node->identity.round.number;
    identity_fill(node, &identity);
    rk_buf_init(&body, IDENTITY_SIZE);
    wire_encode_identity(&identity, &body);
    if (node_post(node, LINK_CONTROL, "/raft/identity", &body, NODE_IDENTITY_MS, outgoing) !=
        RK_OK) {
        node_outgoing_free(node, outgoing);
    }
}

static void ask_round(struct node *node)
{
    node->identity.round = (struct forming_round){.number = node->identity.round.number + 1};
    for (uint32_t i = 0; i < node->peers.count; i++) {
        node->peers.items[i].is_foreign = false;
        if (asking_is_for(&node->context, &node->peers.items[i])) {
            ask(node, &node->peers.items[i]);
        }
    }
}

static void forming_begin(struct node *node)
{
    struct raft_restored restored = {.hard_state = node->context.view.hard_state};

    formation_config(node->context.options, &restored.config);
    node_standing_set(node, STANDING_FORMING, "forming");
    node_restart_core(node, &restored);
    const struct raft_event event = {.type = RAFT_EVENT_DEADLINE, .now_ms = node->context.now_ms};
    const enum rk_status status = node_step(node, &event);
    RK_ASSERT(status == RK_OK);
}

uint64_t node_identity_deadline_ms(const struct node *node)
{
    return node->identity.due_ms;
}

static void next_round(struct node *node, bool is_lost)
{
    const bool is_settled = asking_is_settled(&node->context);

    if (is_settled) {
        node_set_peers(node); /* without the leader that others named: there is one */
    }
    if (forming_may_begin(&node->identity.round, &node->context, node_lacks_entries(node))) {
        forming_begin(node);
    }
    ask_round(node);
    node->identity.due_ms = asking_next_ms(node->context.now_ms, is_settled, is_lost);
}

void node_identity_turn(struct node *node)
{
    const bool is_lost = asking_is_lost(&node->context, &node->peers);

    if (is_lost && node->identity.due_ms == UINT64_MAX) {
        node->identity.due_ms = node->context.now_ms;
    }
    if (node->context.now_ms >= node->identity.due_ms) {
        next_round(node, is_lost);
    }
}

/* -- answers -- */

/* Until there is a cluster nothing else is sent to the others. Who starts a moment later is no news. */
static void silence_report(const struct node *node, struct peer *peer,
                           const struct link_result *result)
{
    const bool is_silent = result->status != RK_OK || result->http_status == HTTP_NO_PEER;

    if (is_silent && node->context.standing == STANDING_ASKING &&
        forming_is_late(&node->identity.round)) {
        node_peer_report_down(peer, result);
    }
}

/* False: nothing can be made of it, as the log says. */
static bool decode_answer(const struct peer *peer, struct rk_bytes body, struct wire_identity *ret)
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

void node_identity_result(struct node *node, struct outgoing *outgoing,
                          const struct link_result *result)
{
    struct wire_identity identity;
    struct peer *peer = node_peer(node, outgoing->peer);

    if (peer == NULL) {
        return;
    }
    silence_report(node, peer, result);
    /* A late one is not counted: nobody is twice in a round. */
    if (result->status == RK_OK && result->http_status == 200 &&
        outgoing->round == node->identity.round.number &&
        decode_answer(peer, result->body, &identity)) {
        node_identity_heard(node, peer, &identity);
    }
}

/* -- being asked -- */

static void answer_fill(struct node *node, const struct wire_identity *asker,
                        struct wire_identity *answer)
{
    const struct member *member = membership_by_name(&node->context.membership, asker->node_name);

    identity_fill(node, answer);
    if (member != NULL) {
        answer->asked_is_member = true;
        answer->asked_incarnation = member->incarnation;
        answer->asked_id = member->id;
        answer->asked_is_there = node->context.view.is_config_committed &&
                                 strcmp(member->peer_address, asker->peer_address) == 0;
    }
    answer->cluster_level = sm_feature_level(node->sm);
    contacts_tell(&node->peers, &node->context, answer->leader_address);
}

void node_identity_received(struct node *node, struct http_exchange *exchange, struct rk_bytes body)
{
    struct wire_identity asker;
    struct wire_identity answer;
    const char *reason = NULL;
    struct rk_buf encoded;

    if (wire_decode_identity(body, &asker, &reason) != RK_OK) {
        node_refuse(node, exchange, 400, reason);
        return;
    }
    answer_fill(node, &asker, &answer);
    rk_buf_init(&encoded, IDENTITY_SIZE);
    wire_encode_identity(&answer, &encoded);
    node_answer_buf(node, exchange, &encoded);
    write_down_heard(&node->context, &asker, node);
    if (contacts_is_leader(&asker)) {
        node_leader_seen(node, asker.peer_address); /* it asks those that it waits for */
    }
}
