/* moved.c -- a member whose address changed.
 *
 * The directory is what makes a node the member; the address is where the others find it. But a copy of
 * the directory may be left at the old one, and only one of two may vote. So a node that comes up at
 * another peer address than its log has for it is silent until a member says that the committed
 * configuration has the new one (`raftkv member update`). A majority has committed that without its word:
 * whatever is left at the old address lacks an entry which that majority has, so nobody votes for it, and
 * nobody can win with its vote.
 *
 * The only voter has nobody to wait for, and writes its new address down once it leads.
 *
 * Where clients reach a member is nobody's business but its own: it tells the leader, which writes it
 * down. */
#include "node/bootstrap/moved.h"

#include <stdio.h>
#include <string.h>

static bool is_only_voter(const struct membership *membership, const struct member *member)
{
    uint32_t voters = 0;

    for (uint32_t i = 0; i < membership->members_count; i++) {
        voters += membership->members[i].is_voter || membership->members[i].is_old_voter ? 1 : 0;
    }
    return member->is_voter && voters == 1;
}

bool moved_waits(const struct node_context *context, const struct member *self)
{
    return self != NULL && self->incarnation == context->incarnation &&
           strcmp(self->peer_address, context->options->peer_advertise) != 0 &&
           !is_only_voter(&context->membership, self);
}

void moved_say(const struct options *options, const struct member *self, char *ret, size_t ret_size)
{
    (void)snprintf(
        ret, ret_size,
        "the cluster knows this node at peer address %s: if it has moved, tell the cluster "
        "with `raftkv member update %s %s`",
        self->peer_address, self->name, options->peer_advertise);
}

bool moved_asks(const struct node_context *context)
{
    const struct member *self = membership_by_id(&context->membership, context->id);

    return context->standing == STANDING_MEMBER && context->is_firm && self != NULL &&
           strcmp(self->client_address, context->options->client_advertise) != 0;
}
