/* write_down.c -- see write_down.h. */
#include "node/bootstrap/write_down.h"

#include <string.h>

#include "base/log.h"
#include "node/propose/levels.h"
#include "node/request/propose.h"

static void write_down(const struct node_context *context, const struct member *member,
                       const struct wire_identity *asker, struct node *node)
{
    struct membership next = context->membership;
    struct member *written = &next.members[member - context->membership.members];

    written->incarnation = asker->envelope.from_incarnation;
    memcpy(written->client_address, asker->client_address, sizeof(written->client_address));
    if (node_propose_membership(node, &next) == RK_OK) {
        rk_log(RK_LOG_INFO, "identity", "member_written_down", RK_TEXT("member", written->name),
               RK_END);
    } /* else it asks again: another change is under way, or another node leads */
}

static bool is_named_by(const struct node_context *context, const struct member *member,
                        const struct wire_identity *asker)
{
    return context->view.is_term_committed && asker->envelope.from_incarnation != 0 &&
           asker->envelope.from == member->id &&
           strcmp(member->peer_address, asker->peer_address) == 0;
}

void write_down_heard(const struct node_context *context, const struct wire_identity *identity,
                      struct node *node)
{
    const struct member *member = membership_by_name(&context->membership, identity->node_name);

    if (member == NULL || !context_is_leader(context)) {
        return;
    }
    if (member->incarnation != 0) {
        if (member->incarnation == identity->envelope.from_incarnation &&
            is_named_by(context, member, identity) &&
            strcmp(member->client_address, identity->client_address) != 0) {
            write_down(context, member, identity, node);
        }
        return;
    }
    if (node_feature_may_join(node, member, &identity->envelope) &&
        is_named_by(context, member, identity)) {
        write_down(context, member, identity, node);
    }
}

static bool has_own_addresses(const struct node_context *context, const struct member *self)
{
    return strcmp(self->peer_address, context->options->peer_advertise) == 0 &&
           strcmp(self->client_address, context->options->client_advertise) == 0;
}

void write_down_turn(const struct node_context *context, struct node *node)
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
    if (node_propose_membership(node, &next) == RK_OK) {
        rk_log(RK_LOG_INFO, "identity", "own_addresses_written_down",
               RK_TEXT("peer_address", options->peer_advertise),
               RK_TEXT("client_address", options->client_advertise), RK_END);
    } /* else leadership is being handed over: the next leader hears of it */
}
