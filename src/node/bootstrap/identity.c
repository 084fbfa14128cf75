/* identity.c -- where this node stands: at its start, and as its log goes on.
 *
 * A new node forms a cluster with others (forming.h), or claims a place in one that is there (claim.h). A
 * member that the first entry does not know yet (it started late) is written down by the leader when it asks:
 * "claiming". Until then nothing it says counts. A directory whose incarnation differs from the one written
 * down was lost and made anew: refused, until the member is replaced.
 *
 * A node that joins, or that replaces a member, has no id before a member tells it the one that the
 * configuration has for its name: it asks where --join says, and the leader, until it is added.
 */
#include "node/bootstrap/identity.h"

#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/frame.h"
#include "base/log.h"
#include "node/bootstrap/identity_kept.h"
#include "node/bootstrap/moved.h"
#include "node/bootstrap/place.h"
#include "node/common/configurations.h"
#include "node/internal.h"
#include "node/peer/formation.h"

void node_standing_set(struct node *node, enum standing standing, const char *event)
{
    node->context.standing = standing;
    node_status_changed(node);
    rk_log(standing == STANDING_REFUSED ? RK_LOG_ERROR : RK_LOG_INFO, "identity", event,
           RK_TEXT("reason", standing == STANDING_REFUSED ? node->identity.refused_reason : ""),
           RK_END);
}

void node_identity_refuse(struct node *node, const char *reason)
{
    if (node->context.standing == STANDING_REFUSED &&
        strcmp(node->identity.refused_reason, reason) == 0) {
        return;
    }
    RK_ASSERT(strlen(reason) < sizeof(node->identity.refused_reason));
    memcpy(node->identity.refused_reason, reason, strlen(reason) + 1);
    node_standing_set(node, STANDING_REFUSED, "refused");
}

void node_identity_refuse_moved(struct node *node, const struct member *self)
{
    char reason[NODE_REASON_SIZE];

    moved_say(node->context.options, self, reason, sizeof(reason));
    node_identity_refuse(node, reason);
}

void node_set_peers(struct node *node)
{
    contacts_set(&node->peers, &node->context);
    node_status_changed(node);
}

/* -- what the log says -- */

static bool is_written_down(const struct node *node)
{
    return place_in(&node->context.membership, &node->context) != NULL;
}

void node_standing_from_log(struct node *node)
{
    const bool is_member = node->context.standing == STANDING_MEMBER;
    char text[CLUSTER_ID_TEXT_SIZE];

    if (is_written_down(node) && !is_member) {
        cluster_id_format(node->context.membership.cluster, text);
        node->context.standing = STANDING_MEMBER;
        rk_log(RK_LOG_INFO, "identity", "member", RK_TEXT("cluster", text),
               RK_U64("id", node->context.id), RK_END);
    } else if (!is_written_down(node) && is_member) {
        rk_log(RK_LOG_WARN, "identity", "not_in_configuration", RK_END);
    }
}

void node_membership_entered(struct node *node, const struct membership *membership,
                             raft_index index)
{
    configurations_add(&node->identity, &node->context, membership, index);
    node_standing_from_log(node);
    node_set_peers(node);
}

void node_membership_truncated(struct node *node, raft_index truncate_from)
{
    if (!configurations_cut(&node->identity, &node->context, truncate_from)) {
        return;
    }
    if (node->context.membership.members_count == 0) {
        node_standing_set(node, STANDING_FORMING, "first_configuration_truncated");
    } else if (!is_written_down(node)) {
        node->identity.seen_cluster = node->context.membership.cluster;
        node_standing_set(node, STANDING_CLAIMING, "claim_truncated");
    }
    node->identity.due_ms = node->context.now_ms; /* a member has stopped asking */
    node_set_peers(node);
}

/* The cluster's first entry: its configuration, in the place of the first leader's no-op. */
static void encode_first_configuration(struct node *node, struct rk_buf *frame)
{
    struct membership first;

    forming_configuration(&node->context, &node->peers, node->identity.drawn_cluster, &first);
    const size_t begin = rk_frame_begin(frame, RAFT_ENTRY_CONFIG);
    membership_encode(&first, frame);
    rk_frame_end(frame, begin);
}

void node_first_entry(struct node *node, raft_index index, struct rk_buf *frame)
{
    if (index == 1) {
        encode_first_configuration(node, frame);
    } else {
        rk_frame_end(frame, rk_frame_begin(frame, RAFT_ENTRY_NOOP));
    }
    RK_ASSERT(!frame->overflowed);
}

/* -- the start -- */

static void take_place(struct node *node, const struct place *place)
{
    if (place->standing == STANDING_REFUSED) {
        node_identity_refuse_moved(node, place->moved);
        return;
    }
    node->context.standing = place->standing;
    if (place->standing == STANDING_MEMBER || place->standing == STANDING_CLAIMING) {
        node->identity.seen_cluster = node->context.membership.cluster;
        node_standing_from_log(node);
    }
}

enum rk_status node_identity_start(struct node *node, const char **reason)
{
    const struct place place =
        place_at_start(&node->context, &node->identity.before, node_lacks_entries(node));

    node->identity.formation = formation_of(node->context.options);
    node->identity.drawn_cluster =
        (struct cluster_id){.high = rk_random_u64(), .low = rk_random_u64()};
    node->context.id = place.id;
    node->context.standing = STANDING_ASKING;
    if (place.refusal != NULL) {
        *reason = place.refusal;
        return RK_CONFLICT;
    }
    take_place(node, &place);
    node_set_peers(node);
    return RK_OK;
}

/* -- for those that know the node by its name only -- */

void node_membership_forget_before(struct node *node)
{
    configurations_forget(&node->identity);
}

const struct membership *node_membership_applied(const struct node *node, raft_index *ret_index)
{
    return configurations_applied(&node->identity, &node->context, ret_index);
}

struct cluster_id node_identity_cluster(const struct node *node)
{
    return identity_cluster(&node->identity, &node->context);
}

const char *node_identity_refusal(const struct node *node)
{
    return node->identity.refused_reason;
}
