/* identity_heard.c -- what the others say of themselves and of this node, and what it does then. */
#include "base/log.h"
#include "node/bootstrap/claim.h"
#include "node/bootstrap/foreign.h"
#include "node/bootstrap/removed.h"
#include "node/bootstrap/write_down.h"
#include "node/internal.h"

static struct cluster_id cluster_of(const struct wire_identity *word)
{
    return (struct cluster_id){.high = word->envelope.cluster_high,
                               .low = word->envelope.cluster_low};
}

void node_leader_seen(struct node *node, const char *address)
{
    if (node->context.standing != STANDING_MEMBER || removed_asks(&node->context)) {
        contacts_add_leader(&node->peers, &node->context, address);
    }
}

static void removed_heard(struct node *node, const struct wire_identity *word)
{
    const enum standing standing = removed_standing(&node->context, &node->identity.before, word);

    if (standing == node->context.standing) {
        return;
    }
    node->context.standing = standing;
    if (standing == STANDING_REMOVED) {
        rk_log(RK_LOG_ERROR, "identity", "removed", RK_U64("id", node->context.id),
               RK_U64("config_index", node->context.membership_index), RK_END);
    } else {
        node->identity.seen_cluster = cluster_of(word);
        rk_log(RK_LOG_INFO, "identity", "member_again", RK_U64("id", node->context.id), RK_END);
    }
    node_status_changed(node);
}

/* -- there is a cluster -- */

static void wait_to_be_added(struct node *node, const struct wire_identity *word)
{
    char text[CLUSTER_ID_TEXT_SIZE];

    node_leader_seen(node, word->leader_address);
    if (node->context.standing == STANDING_REFUSED) {
        return;
    }
    cluster_id_format(cluster_of(word), text);
    node_identity_refuse(node,
                         "not a member yet: waits to be added (raftkv member add, or replace)");
    rk_log(RK_LOG_INFO, "identity", "waits_to_be_added", RK_TEXT("cluster", text),
           RK_TEXT("name", node->context.options->node_id),
           RK_TEXT("peer_address", node->context.options->peer_advertise), RK_END);
}

/* The core is made anew under the id that the configuration has for this node, which may be the second
 * one that it is told: it was added at a wrong address, say, removed, and added anew. One that has
 * promised something must begin anew too. */
static void take_id(struct node *node, raft_node_id id)
{
    if (id == node->context.id || id == 0) {
        return;
    }
    if (claim_is_bound(&node->context, node->identity.kept)) {
        node_end(node, RK_CONFLICT, "given_another_id", 0);
    }
    node->context.id = id;
    node_restart_core(node, node->identity.kept);
    node_set_peers(node);
}

static void claim_begin(struct node *node, const struct wire_identity *word)
{
    node->identity.seen_cluster = cluster_of(word);
    node->identity.due_ms = node->context.now_ms; /* to be written down under that id */
    node_standing_set(node, STANDING_CLAIMING, "claiming");
    if (cluster_id_equal(cluster_of(word), node->context.membership.cluster)) {
        node_standing_from_log(node);
    }
}

static void cluster_seen(struct node *node, const struct wire_identity *word)
{
    const struct claim claim = claim_judge(&node->context, word);

    switch (claim.verdict) {
    case CLAIM_SETTLED:
        break;
    case CLAIM_WITHDRAWN: /* or who says so lags: another one told it its id */
        removed_heard(node, word);
        break;
    case CLAIM_REFUSED:
        node_identity_refuse(node, claim.reason);
        break;
    case CLAIM_UNKNOWN:
        wait_to_be_added(node, word);
        break;
    case CLAIM_MOVED:
        node_identity_refuse_moved(
            node, membership_by_name(&node->context.membership, node->context.options->node_id));
        break;
    case CLAIM_GOES_ON:
    case CLAIM_BEGINS:
        node_leader_seen(node, word->leader_address);
        take_id(node, word->asked_id);
        if (claim.verdict == CLAIM_BEGINS) {
            claim_begin(node, word);
        }
        break;
    }
}

static void report_once(struct peer *peer, const char *event)
{
    if (node_peer_refusal_is_new(peer, event)) {
        rk_log(RK_LOG_WARN, "identity", event, RK_TEXT("peer", peer->name),
               RK_TEXT("address", peer->address), RK_END);
    }
}

static void member_of_cluster_heard(struct node *node, struct peer *peer,
                                    const struct wire_identity *word)
{
    peer->is_foreign = !cluster_id_equal(cluster_of(word), node->context.membership.cluster);
    if (!peer->is_foreign) {
        return;
    }
    report_once(peer, "member_of_another_cluster");
    if (foreign_are_most(&node->peers, &node->context.membership)) {
        node_end(node, RK_CONFLICT, "data_directory_of_another_cluster", 0);
    }
}

static void cluster_heard(struct node *node, struct peer *peer, const struct wire_identity *word)
{
    if (forming_is_over(&node->context, node->identity.kept, word)) {
        node->identity.kept->config =
            (struct raft_config){0}; /* initial-cluster's: not this cluster's */
        node_standing_set(node, STANDING_ASKING, "forming_given_up");
    }
    if (node->context.standing == STANDING_MEMBER && node->context.is_firm) {
        member_of_cluster_heard(node, peer, word);
    } else if (node->context.standing != STANDING_FORMING) {
        cluster_seen(node, word);
    }
}

/* -- all that is said -- */

static void new_node_heard(struct node *node, struct peer *peer, const struct wire_identity *word)
{
    if (word->formation != node->identity.formation) {
        report_once(peer, "initial_cluster_differs");
    } else if (forming_heard(&node->identity.round, &node->context, peer, word)) {
        node->identity.due_ms = node->context.now_ms;
    }
}

static void lost_member_heard(struct node *node, const struct peer *peer,
                              const struct wire_identity *word)
{
    removed_heard(node, word);
    if (contacts_is_news(&node->peers, peer, word)) {
        node_leader_seen(node, word->leader_address);
    }
}

void node_identity_heard(struct node *node, struct peer *peer, const struct wire_identity *word)
{
    node->identity.round.answers++;
    if (contacts_is_leader(word)) {
        node->peers.told_by = peer->id;
    }
    if (word->envelope.election_timeout_ms != node->context.options->election_timeout_ms) {
        report_once(peer, "election_timeout_differs");
    } else if (removed_asks(&node->context)) {
        lost_member_heard(node, peer, word);
    } else if (context_leads_firmly(&node->context)) {
        write_down_heard(&node->context, word, node);
    } else if (cluster_id_is_set(cluster_of(word))) {
        cluster_heard(node, peer, word);
    } else {
        new_node_heard(node, peer, word);
    }
}
