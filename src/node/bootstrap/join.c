#include "node/bootstrap/join.h"

#include <string.h>

#include "node/common/identity.h"
#include "node/peer/formation.h"

/* -- address changes --
 *
 * The data directory identifies a member, not the address. But a copy of the directory may remain at the old
 * address, and only one of the two may vote. A node that starts at another peer address than its log has for
 * it therefore takes no part in Raft until a member reports that the committed configuration has the new
 * address (`raftkv member update`). A majority has then committed that entry without this node. The copy
 * lacks the entry, so it cannot win an election, and its vote cannot elect anyone.
 *
 * A sole voter has nobody to wait for, and records its new address once it is the leader. */

static bool is_sole_voter(const struct membership *membership, const struct member *member)
{
    uint32_t voters = 0;

    for (uint32_t i = 0; i < membership->members_count; i++) {
        voters += membership->members[i].is_voter || membership->members[i].is_old_voter ? 1 : 0;
    }
    return member->is_voter && voters == 1;
}

/* `self` is NULL if the log does not have this node. */
static bool has_moved(const struct node_context *context, const struct member *self)
{
    return self != NULL && self->incarnation == context->incarnation &&
           strcmp(self->peer_address, context->options->peer_advertise) != 0 &&
           !is_sole_voter(&context->membership, self);
}

bool join_has_moved(const struct node_context *context)
{
    return has_moved(context, identity_find_self(&context->membership, context));
}

/* A member with peers advertises a committed address, even if its own log does not have that entry yet. */
const char *join_own_address(const struct node_context *context)
{
    const struct member *self = identity_find_self(&context->membership, context);

    return self != NULL && (context->standing == STANDING_REFUSED ||
                            is_sole_voter(&context->membership, self))
               ? self->peer_address
               : context->options->peer_advertise;
}

bool join_client_address_changed(const struct node_context *context)
{
    const struct member *self = membership_by_id(&context->membership, context->id);

    return context->standing == STANDING_MEMBER && context->is_firm && self != NULL &&
           strcmp(self->client_address, context->options->client_advertise) != 0;
}

/* -- startup -- */

/* Whether initial-cluster names another member of the configuration, at the same address if `is_address_compared`. */
static bool overlaps_initial_cluster(const struct node_context *context, bool is_address_compared)
{
    const struct options *options = context->options;

    for (uint32_t i = 0; i < options->initial_cluster_count; i++) {
        const struct options_peer *peer = &options->initial_cluster[i];
        const struct member *member = membership_by_name(&context->membership, peer->name);
        if (strcmp(peer->name, options->node_id) != 0 && member != NULL &&
            (!is_address_compared || strcmp(member->peer_address, peer->address) == 0)) {
            return true;
        }
    }
    return options->initial_cluster_count <= 1;
}

/* An existing data directory must belong to this node, and to the cluster that the options describe. */
static const char *check_directory(const struct node_context *context, const struct member *self,
                                   bool lacks_entries)
{
    const struct options *options = context->options;

    if (self == NULL && (context_is_joining(context) || lacks_entries)) {
        return NULL; /* the entry that adds this node has not arrived yet, or was lost */
    }
    if (self == NULL) {
        return "its configuration does not name this node";
    }
    /* A node ID derived from this initial-cluster proves that the cluster was bootstrapped with it,
     * even if all members have changed since. */
    if (context_is_joining(context) ||
        self->id == formation_id(formation_of(options), options->node_id) ||
        overlaps_initial_cluster(context, true)) {
        return NULL;
    }
    if (overlaps_initial_cluster(context, false)) {
        return "none of the other members in initial-cluster has the address that its "
               "configuration records. If the "
               "machines have new addresses, see \"Changing the address of a member\" in "
               "docs/operations/membership.md";
    }
    return context->membership.members_count == 1
               ? "none of the other members in initial-cluster is in its configuration, which has "
                 "only this node. To grow the cluster, "
                 "list only this node, and add the others with `raftkv member add`"
               : "none of the other members in initial-cluster is in its configuration";
}

/* A leader that removed itself may be the only node with that entry, and no other node can win an election
 * then. It stays a member until it learns that the removal is committed (dissertation 4.2.2). */
static const struct member *find_self(const struct node_context *context,
                                      const struct membership *previous)
{
    const struct member *current = identity_find_self(&context->membership, context);
    const struct member *former = identity_find_self(previous, context);

    if (current != NULL || former != NULL) {
        return current != NULL ? current : former;
    }
    return membership_by_name(&context->membership, context->options->node_id);
}

/* A node that has moved, or whose incarnation differs from the recorded one, gets an ID that no member has. */
static raft_node_id initial_id(const struct node_context *context, const struct member *self,
                               bool is_moved)
{
    const char *name = context->options->node_id;

    if (is_moved ||
        (self != NULL && self->incarnation != 0 && self->incarnation != context->incarnation)) {
        return formation_id(context->incarnation, name);
    }
    return self != NULL ? self->id : formation_id(formation_of(context->options), name);
}

/* Until its incarnation is recorded, a node cannot trust the ID in its log: it may have been removed and added
 * again under another ID. */
static enum standing state_with_log(const struct node_context *context,
                                    const struct membership *previous, const struct member *self)
{
    if (self == NULL || self->incarnation != context->incarnation) {
        return STANDING_ASKING;
    }
    return self == identity_find_self(previous, context) ? STANDING_MEMBER : STANDING_CLAIMING;
}

/* A node that has a term but no entry stopped while it was bootstrapping. */
static enum standing state_without_log(const struct node_context *context, bool lacks_entries)
{
    return context->view.hard_state.term > 0 && !context_is_joining(context) && !lacks_entries
               ? STANDING_FORMING
               : STANDING_ASKING;
}

struct join_start join_at_start(const struct node_context *context,
                                const struct membership *previous, bool lacks_entries)
{
    const struct member *self = find_self(context, previous);
    const bool is_moved = has_moved(context, self);
    struct join_start start = {
        .id = initial_id(context, self, is_moved),
        .moved = is_moved ? self : NULL,
    };

    if (context->membership.members_count == 0) {
        start.standing = state_without_log(context, lacks_entries);
    } else {
        start.error = check_directory(context, self, lacks_entries);
        start.standing = is_moved ? STANDING_REFUSED : state_with_log(context, previous, self);
    }
    return start;
}

/* -- joining -- */

static bool is_own_cluster(const struct node_context *context, const struct wire_identity *response)
{
    return cluster_id_equal(join_cluster_of(response), context->membership.cluster);
}

static bool has_other_incarnation(const struct node_context *context,
                                  const struct wire_identity *response)
{
    return response->asked_incarnation != 0 && response->asked_incarnation != context->incarnation;
}

/* Returns why this node cannot join without an operator's help, or NULL. */
static const char *refusal_reason(const struct node_context *context,
                                  const struct wire_identity *response)
{
    if (response->cluster_level > context->options->feature_level_max) {
        return "this node is too old for the cluster's feature level: upgrade it, or remove its "
               "feature-level-max";
    }
    if (!response->asked_is_member) {
        return context_is_joining(context)
                   ? NULL
                   : "a cluster exists at these addresses and does not know this node's "
                     "name: add the node with `raftkv member add`. If that is another cluster, "
                     "remove this address from it, and delete the file cluster-exists from the "
                     "data directory";
    }
    return has_other_incarnation(context, response)
               ? "the cluster knows this name with another data directory, which is "
                 "lost: replace the member, or bring the directory back"
               : NULL;
}

static bool awaits_address_update(const struct node_context *context,
                                  const struct wire_identity *response)
{
    const struct member *self = membership_by_name(&context->membership, context->options->node_id);

    return has_moved(context, self) &&
           !(is_own_cluster(context, response) && response->asked_is_there);
}

/* Whether the node must start joining. That includes a member whose first log entry never committed. */
static bool must_begin(const struct node_context *context, const struct wire_identity *response)
{
    return context->standing == STANDING_ASKING || context->standing == STANDING_REFUSED ||
           (context->standing == STANDING_MEMBER && response->asked_incarnation == 0);
}

struct join_decision join_decide(const struct node_context *context,
                                 const struct wire_identity *response)
{
    const bool is_known = response->asked_is_member && !has_other_incarnation(context, response);

    if (context->standing == STANDING_MEMBER && is_own_cluster(context, response)) {
        return (struct join_decision){.action = JOIN_IGNORE};
    }
    if (context->standing == STANDING_CLAIMING && !is_known) {
        return (struct join_decision){.action = JOIN_WITHDRAWN};
    }
    const char *reason = refusal_reason(context, response);
    if (reason != NULL) {
        return (struct join_decision){.action = JOIN_REFUSE, .reason = reason};
    }
    if (!response->asked_is_member) {
        return (struct join_decision){.action = JOIN_WAIT_FOR_ADD};
    }
    if (awaits_address_update(context, response)) {
        return (struct join_decision){.action = JOIN_WAIT_MOVED};
    }
    return (struct join_decision){.action =
                                      must_begin(context, response) ? JOIN_BEGIN : JOIN_CONTINUE};
}

bool join_may_change_id(const struct node_context *context, const struct raft_restored *restored)
{
    const struct raft_view *view = &context->view;
    const enum standing standing = context->standing;
    const bool is_outside = standing == STANDING_ASKING || standing == STANDING_REFUSED ||
                            standing == STANDING_CLAIMING;

    return is_outside && restored != NULL && restored->last.index == view->last.index &&
           restored->hard_state.term == view->hard_state.term &&
           restored->hard_state.vote == view->hard_state.vote;
}

static bool is_foreign_voter(const struct node_peers *peers, const struct member *member)
{
    const struct peer *peer = peers_find(peers, member->id);

    return peer != NULL && peer->is_foreign && (member->is_voter || member->is_old_voter);
}

bool join_is_in_wrong_cluster(const struct node_peers *peers, const struct membership *membership)
{
    uint32_t voters = 0;
    uint32_t foreign = 0;

    for (uint32_t i = 0; i < membership->members_count; i++) {
        const struct member *member = &membership->members[i];
        const struct member *replaced =
            member->replaces == 0 ? NULL : membership_by_id(membership, member->replaces);
        voters += member->is_voter;
        /* A replacement at the address of the member it replaces responds for both, and counts once. */
        foreign += is_foreign_voter(peers, member) &&
                   (replaced == NULL || !is_foreign_voter(peers, replaced));
    }
    return foreign > voters / 2;
}

/* -- removal --
 *
 * The leader sends the configuration that removes a node only to the remaining members, and a node that is
 * down at the time receives nothing anyway. So a member that does not hear from a leader starts
 * handshakes. It trusts only a leader whose term is at least that of its own last entry: a leader has
 * every committed entry, so that leader's configuration is the same as this node's, or newer.
 *
 * Another leader may still truncate the entry that removed the node. The node therefore continues its
 * handshakes, and becomes a member again if a peer reports it as one. */

bool join_suspects_removal(const struct node_context *context)
{
    return context->standing == STANDING_REMOVED ||
           (context->standing == STANDING_MEMBER && context->is_firm &&
            context_is_leaderless(context));
}

/* A new member may have been removed before it received the entry that added it. */
static enum standing state_before_removal(const struct node_context *context,
                                          const struct membership *previous)
{
    const bool is_in_log = membership_by_id(&context->membership, context->id) != NULL ||
                           membership_by_id(previous, context->id) != NULL;

    return is_in_log ? STANDING_MEMBER : STANDING_CLAIMING;
}

enum standing join_check_removal(const struct node_context *context,
                                 const struct membership *previous,
                                 const struct wire_identity *response)
{
    const bool is_removed = context->standing == STANDING_REMOVED;
    const bool is_listed = response->asked_is_member && response->asked_id == context->id;
    const bool is_from_leader =
        peers_is_leader(response) && response->term >= context->view.last.term;

    if (!is_own_cluster(context, response) || is_listed != is_removed) {
        return context->standing;
    }
    if (is_listed) {
        return state_before_removal(context, previous);
    }
    return is_from_leader ? STANDING_REMOVED : context->standing;
}
