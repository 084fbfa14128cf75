#include "node/bootstrap/transitions.h"

#include "base/log.h"
#include "base/net/peer_refusal.h"
#include "encryption/keyring.h"
#include "node/bootstrap/forming.h"
#include "node/bootstrap/join.h"
#include "node/bootstrap/record_member.h"
#include "node/common/context.h"
#include "node/common/fatal.h"
#include "node/common/identity.h"
#include "node/consensus/consensus.h"
#include "node/peer/peer_reports.h"
#include "node/peer/peers.h"

void transitions_leader_seen(struct bootstrap *bootstrap, const char *address)
{
    if (bootstrap->context->standing != STANDING_MEMBER ||
        join_suspects_removal(bootstrap->context)) {
        peers_add_leader(bootstrap->peers, bootstrap->context, address);
    }
}

/* Operators tend to cure a node that exits by emptying its directory, so the last lines of the log warn against that. */
static _Noreturn void stop_with_data(const struct node_context *context, const char *event,
                                     const char *cause)
{
    rk_log(RK_LOG_ERROR, "node", "keep_data_directory", RK_TEXT("cause", cause),
           RK_TEXT("advice", JOIN_KEEP_DIRECTORY), RK_TEXT("data_dir", context->options->data_dir),
           RK_END);
    node_fatal(context, RK_CONFLICT, event, 0);
}

static void check_removal(struct bootstrap *bootstrap, const struct wire_identity *response)
{
    const enum standing standing =
        join_check_removal(bootstrap->context, &bootstrap->identity->before, response);

    if (standing == bootstrap->context->standing) {
        return;
    }
    bootstrap->context->standing = standing;
    if (standing == STANDING_REMOVED) {
        rk_log(RK_LOG_WARN, "identity", "removed", RK_U64("id", bootstrap->context->id),
               RK_U64("config_index", bootstrap->context->membership_index), RK_END);
    } else {
        bootstrap->identity->seen_cluster = join_cluster_of(response);
        rk_log(RK_LOG_INFO, "identity", "member_again", RK_U64("id", bootstrap->context->id),
               RK_END);
    }
    bootstrap->context->is_status_stale = true;
}

/* -- responses from members of a cluster -- */

static void wait_to_be_added(struct bootstrap *bootstrap, const struct wire_identity *response)
{
    char text[CLUSTER_ID_TEXT_SIZE];

    transitions_leader_seen(bootstrap, response->leader_address);
    if (bootstrap->context->standing == STANDING_REFUSED) {
        return;
    }
    cluster_id_format(join_cluster_of(response), text);
    identity_refuse(bootstrap->identity, bootstrap->context,
                    "not a member yet: waiting to be added with `raftkv member add` "
                    "or `raftkv member replace`");
    rk_log(RK_LOG_INFO, "identity", "waits_to_be_added", RK_TEXT("cluster", text),
           RK_TEXT("name", bootstrap->context->options->node_id),
           RK_TEXT("peer_address", bootstrap->context->options->peer_advertise), RK_END);
}

/* Restarts the Raft core under the ID that the configuration has for this node. That can happen twice, for
 * example if the node was added at a wrong address, removed and added again. A node that may have accepted an
 * entry or voted under its old ID exits instead. */
static void change_id(struct bootstrap *bootstrap, raft_node_id id)
{
    if (id == bootstrap->context->id || id == 0) {
        return;
    }
    if (!join_may_change_id(bootstrap->context, bootstrap->restored)) {
        stop_with_data(bootstrap->context, "given_another_id",
                       "the cluster has added a new member under this name, which must start with "
                       "an empty directory");
    }
    bootstrap->context->id = id;
    consensus_start(bootstrap->consensus, bootstrap->restored);
    peers_update(bootstrap->peers, bootstrap->context);
}

static void begin_joining(struct bootstrap *bootstrap, const struct wire_identity *response)
{
    bootstrap->identity->seen_cluster = join_cluster_of(response);
    bootstrap_end_round(bootstrap); /* the leader must see the new ID */
    identity_set_state(bootstrap->identity, bootstrap->context, STANDING_CLAIMING, "claiming");
    if (cluster_id_equal(join_cluster_of(response), bootstrap->context->membership.cluster)) {
        identity_follow_configuration(bootstrap->context);
    }
}

static void try_to_join(struct bootstrap *bootstrap, const struct wire_identity *response)
{
    const struct join_decision decision = join_decide(bootstrap->context, response);

    switch (decision.action) {
    case JOIN_IGNORE:
        break;
    case JOIN_WITHDRAWN: /* or the peer's configuration is outdated */
        check_removal(bootstrap, response);
        break;
    case JOIN_REFUSE:
        identity_refuse(bootstrap->identity, bootstrap->context, decision.reason);
        break;
    case JOIN_WAIT_FOR_ADD:
        wait_to_be_added(bootstrap, response);
        break;
    case JOIN_WAIT_MOVED:
        bootstrap_refuse_moved(bootstrap, membership_by_name(&bootstrap->context->membership,
                                                             bootstrap->context->options->node_id));
        break;
    case JOIN_CONTINUE:
    case JOIN_BEGIN:
        transitions_leader_seen(bootstrap, response->leader_address);
        change_id(bootstrap, response->asked_id);
        if (decision.action == JOIN_BEGIN) {
            begin_joining(bootstrap, response);
        }
        break;
    }
}

static void report_once(struct peer *peer, const char *event)
{
    if (peer_refusal_is_new(peer, event)) {
        rk_log(RK_LOG_WARN, "identity", event, RK_TEXT("peer", peer->name),
               RK_TEXT("address", peer->address), RK_END);
    }
}

static void check_cluster_id(struct bootstrap *bootstrap, struct peer *peer,
                             const struct wire_identity *response)
{
    peer->is_foreign =
        !cluster_id_equal(join_cluster_of(response), bootstrap->context->membership.cluster);
    if (!peer->is_foreign) {
        return;
    }
    report_once(peer, "member_of_another_cluster");
    if (join_is_in_wrong_cluster(bootstrap->peers, &bootstrap->context->membership)) {
        stop_with_data(bootstrap->context, "data_directory_of_another_cluster",
                       "most members' addresses now belong to another cluster. Either data-dir is "
                       "wrong, or those "
                       "members lost their data and founded a new cluster; then stop them");
    }
}

static void handle_cluster_member(struct bootstrap *bootstrap, struct peer *peer,
                                  const struct wire_identity *response)
{
    if (forming_must_abandon(bootstrap->context, bootstrap->restored, response)) {
        /* That configuration came from initial-cluster, not from this cluster. */
        bootstrap->restored->config = (struct raft_config){0};
        identity_set_state(bootstrap->identity, bootstrap->context, STANDING_ASKING,
                           "forming_given_up");
    }
    if (bootstrap->context->standing == STANDING_MEMBER && bootstrap->context->is_firm) {
        check_cluster_id(bootstrap, peer, response);
    } else if (bootstrap->context->standing != STANDING_FORMING) {
        try_to_join(bootstrap, response);
    }
}

/* -- any response -- */

static void handle_new_node(struct bootstrap *bootstrap, struct peer *peer,
                            const struct wire_identity *response)
{
    if (response->formation != bootstrap->formation) {
        report_once(peer, "initial_cluster_differs");
    } else if (forming_add_response(&bootstrap->round, bootstrap->context, peer, response)) {
        bootstrap_end_round(bootstrap);
    }
}

static void handle_while_leaderless(struct bootstrap *bootstrap, const struct peer *peer,
                                    const struct wire_identity *response)
{
    check_removal(bootstrap, response);
    if (peers_should_update_leader(bootstrap->peers, peer, response)) {
        transitions_leader_seen(bootstrap, response->leader_address);
    }
}

static void check_key(struct node_context *context, const struct wire_identity *response)
{
    const bool lacks_key = response->asked_needs_key && keyring_state() == ENCRYPTION_OFF;

    if (lacks_key && !context->lacks_key) {
        rk_log(RK_LOG_ERROR, "identity", "encryption_key_needed", RK_TEXT("reason", PEER_NEEDS_KEY),
               RK_END);
    }
    context->is_status_stale |= lacks_key != context->lacks_key;
    context->lacks_key = lacks_key;
}

void transitions_follow(struct bootstrap *bootstrap, struct peer *peer,
                        const struct wire_identity *response)
{
    bootstrap->round.responses++;
    bootstrap_note_cluster(bootstrap, &response->envelope, response->knows_cluster);
    if (peers_is_leader(response)) {
        bootstrap->peers->claimed_leader = peer->id;
        check_key(bootstrap->context, response);
    }
    if (response->envelope.election_timeout_ms !=
        bootstrap->context->options->election_timeout_ms) {
        report_once(peer, "election_timeout_differs");
    } else if (join_suspects_removal(bootstrap->context)) {
        handle_while_leaderless(bootstrap, peer, response);
    } else if (context_leads_with_cluster_id(bootstrap->context)) {
        record_member_from_handshake(bootstrap->proposals, response);
    } else if (cluster_id_is_set(join_cluster_of(response))) {
        handle_cluster_member(bootstrap, peer, response);
    } else {
        handle_new_node(bootstrap, peer, response);
    }
}
