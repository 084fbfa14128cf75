/* O20: a node acts on the loss of its leader only if it has observed the loss itself, the leader was started
 * without leases, and no message from that leader has arrived since. oracle_promise.c checks the votes
 * against this record. */
#include "sim/sim.h"

bool oracle_hint_is_active(const struct sim_node *node)
{
    return node->now_ms < node->hint_until_ms;
}

static void note_hint(struct sim *sim, struct sim_node *node, raft_node_id lost,
                      const struct raft_view *before)
{
    if (!sim->knobs.pre_vote || before->role != RAFT_FOLLOWER || before->leader != lost ||
        oracle_hint_is_active(node)) {
        return;
    }
    if (node->leaseless_term != before->hard_state.term) {
        sim->counts->hints_ignored++;
        return;
    }
    node->hint_until_ms = node->now_ms + sim->knobs.election_timeout_ms;
    sim->counts->hints_true += !sim_node(sim, lost)->is_up;
    sim->counts->hints_false += sim_node(sim, lost)->is_up;
}

static void note_message(struct sim *sim, struct sim_node *node, const struct raft_message *message)
{
    const bool is_obeyed = node->view.leader == message->from &&
                           node->view.hard_state.term == message->term &&
                           message->type != RAFT_VOTE_REQUEST;

    if (message->from == node->heard || (is_obeyed && node->view.role == RAFT_FOLLOWER)) {
        sim->counts->hints_withdrawn += message->from == node->heard && oracle_hint_is_active(node);
        node->is_hint_withdrawn = node->hint_until_ms != 0;
        node->hint_until_ms = 0;
    }
    if (is_obeyed && message->type == RAFT_HEARTBEAT_REQUEST &&
        sim->is_leaseless[message->term % SIM_TERMS_MAX]) {
        node->leaseless_term = message->term;
    }
}

/* A timer, early or not, may only start a pre-vote: the others have yet to agree that the leader is gone. */
static void check_campaign(struct sim *sim, const struct sim_node *node)
{
    for (uint32_t i = 0; i < sim->out.messages_count && sim->knobs.pre_vote; i++) {
        const struct raft_message *message = &sim->out.messages[i];
        if (message->type == RAFT_VOTE_REQUEST && !message->vote_request.pre_vote) {
            sim_fail(sim, "O20", node, "raises its term without asking a majority first");
        }
    }
}

void oracle_hint(struct sim *sim, struct sim_node *node, const struct raft_event *event,
                 const struct raft_view *before)
{
    node->is_hint_withdrawn = false;
    if (event->type == RAFT_EVENT_LEADER_LOST) {
        note_hint(sim, node, event->peer, before);
    } else if (event->type == RAFT_EVENT_RECEIVED) {
        note_message(sim, node, event->message);
    } else if (event->type == RAFT_EVENT_DEADLINE) {
        check_campaign(sim, node);
    }
    if (node->view.role == RAFT_LEADER) {
        sim->is_leaseless[node->view.hard_state.term % SIM_TERMS_MAX] = !node->has_lease;
        sim->counts->hinted_elections += oracle_hint_is_active(node);
        node->hint_until_ms = 0;
    }
    if (node->view.is_leader_lost != oracle_hint_is_active(node)) {
        sim_fail(sim, "O20", node, "%s",
                 node->view.is_leader_lost ? "acts on a hint that is not valid"
                                           : "ignores a valid hint");
    }
}
