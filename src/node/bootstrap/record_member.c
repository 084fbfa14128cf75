#include "node/bootstrap/record_member.h"

#include <string.h>

#include "base/log.h"
#include "encryption/keyring.h"
#include "node/common/context.h"
#include "node/peer/member_health.h"
#include "node/peer/peer_level.h"
#include "node/peer/peers.h"

static void record(struct proposals *proposals, const struct member *member,
                   const struct wire_identity *sender)
{
    const struct node_context *context = proposals->context;
    struct membership next = context->membership;
    struct member *updated = &next.members[member - context->membership.members];

    updated->incarnation = sender->envelope.from_incarnation;
    memcpy(updated->client_address, sender->client_address, sizeof(updated->client_address));
    if (proposals_add_membership(proposals, &next) == RK_OK) {
        rk_log(RK_LOG_INFO, "identity", "member_written_down", RK_TEXT("member", updated->name),
               RK_END);
    } /* otherwise the member repeats its handshake */
}

static bool is_sent_by(const struct member *member, const struct wire_identity *sender)
{
    return sender->envelope.from_incarnation != 0 && sender->envelope.from == member->id &&
           strcmp(member->peer_address, sender->peer_address) == 0;
}

/* A node that is too old or lacks an encryption key repeats its handshake, and is accepted once that is corrected. */
static bool may_join(const struct proposals *proposals, const struct member *member,
                     const struct wire_identity *sender)
{
    struct peer *peer = peers_find(proposals->peers, member->id);

    if (peer == NULL || strcmp(member->peer_address, sender->peer_address) != 0) {
        return false;
    }
    peer_level_note(proposals->context, peer, &sender->envelope);
    peer_note_encryption(peer, &sender->envelope);
    proposals->context->is_status_stale = true;
    return peer_level_refusal(proposals->context, &sender->envelope) == NULL &&
           (peer->encryption > ENCRYPTION_OFF ||
            !member_needs_key(proposals->context, proposals->peers, peer->id));
}

/* A copy of a member may have another client address, which must not replace the real one. */
static bool has_new_client_address(const struct proposals *proposals, const struct member *member,
                                   const struct wire_identity *sender)
{
    struct peer *peer = peers_find(proposals->peers, member->id);

    return peer != NULL && member->incarnation == sender->envelope.from_incarnation &&
           strcmp(member->client_address, sender->client_address) != 0 &&
           occupant_recognizes(&peer->occupant, sender->envelope.process);
}

void record_member_from_handshake(struct proposals *proposals, const struct wire_identity *sender)
{
    const struct node_context *context = proposals->context;
    const struct member *member = membership_by_name(&context->membership, sender->node_name);

    if (member == NULL || !context_is_leader(context)) {
        return;
    }
    const bool needs_update = member->incarnation == 0
                                  ? may_join(proposals, member, sender)
                                  : has_new_client_address(proposals, member, sender);
    if (needs_update && context->view.is_term_committed && is_sent_by(member, sender)) {
        record(proposals, member, sender);
    }
}

static bool has_own_addresses(const struct node_context *context, const struct member *self)
{
    return strcmp(self->peer_address, context->options->peer_advertise) == 0 &&
           strcmp(self->client_address, context->options->client_advertise) == 0;
}

void record_member_turn(const struct node_context *context, struct proposals *proposals)
{
    const struct options *options = context->options;
    const struct member *known = membership_by_id(&context->membership, context->id);

    if (known == NULL || (known->incarnation != 0 && has_own_addresses(context, known)) ||
        !context->view.is_config_committed || context->membership.is_joint) {
        return;
    }
    struct membership next = context->membership;
    struct member *self = &next.members[known - context->membership.members];
    self->incarnation = context->incarnation;
    memcpy(self->peer_address, options->peer_advertise, sizeof(self->peer_address));
    memcpy(self->client_address, options->client_advertise, sizeof(self->client_address));
    if (proposals_add_membership(proposals, &next) == RK_OK) {
        rk_log(RK_LOG_INFO, "identity", "own_addresses_written_down",
               RK_TEXT("peer_address", options->peer_advertise),
               RK_TEXT("client_address", options->client_advertise), RK_END);
    } /* otherwise leadership is being transferred, and the next leader records them */
}
