/* forming.c -- see forming.h. */
#include "node/bootstrap/forming.h"

#include <string.h>

#include "node/peer/contacts.h"
#include "node/peer/formation.h"

enum { PATIENCE_ROUNDS = 10 }; /* for members that start later */

bool forming_is_late(const struct forming_round *round)
{
    return round->number > PATIENCE_ROUNDS;
}

/* Those that have not answered get a moment: who is in the first configuration from the start need not be
 * written down later. */
static bool are_enough(const struct forming_round *round, uint32_t initial_count)
{
    const uint32_t fresh = round->fresh + 1; /* with this one */

    return fresh == initial_count || (fresh > initial_count / 2 && forming_is_late(round));
}

bool forming_may_begin(const struct forming_round *round, const struct node_context *context,
                       bool lacks_entries)
{
    /* A log that was lost had the first entry: there is a cluster, whoever answers. */
    const bool has_cluster =
        context_is_joining(context) || context->membership.members_count > 0 || lacks_entries;

    return !has_cluster && context->standing == STANDING_ASKING && round->answers == round->fresh &&
           are_enough(round, context->options->initial_cluster_count);
}

bool forming_heard(struct forming_round *round, const struct node_context *context,
                   struct peer *peer, const struct wire_identity *word)
{
    const bool is_asking = context->standing == STANDING_ASKING;

    round->fresh += word->is_forming;
    if (peer->heard_incarnation == 0 || is_asking) {
        peer->heard_incarnation = word->envelope.from_incarnation;
    }
    memcpy(peer->heard_client_address, word->client_address, sizeof(peer->heard_client_address));
    return is_asking && word->is_forming &&
           round->fresh + 1 == context->options->initial_cluster_count;
}

bool forming_is_over(const struct node_context *context, const struct raft_restored *kept,
                     const struct wire_identity *word)
{
    return context->standing == STANDING_FORMING && context->view.last.index == 0 && kept != NULL &&
           word->asked_is_member && word->asked_id != context->id;
}

static void see_member(struct member *member, uint64_t incarnation, const char *client_address)
{
    member->incarnation = incarnation;
    memcpy(member->client_address, client_address, sizeof(member->client_address));
}

void forming_configuration(const struct node_context *context, struct node_peers *peers,
                           struct cluster_id cluster, struct membership *ret)
{
    formation_members(context->options, ret);
    ret->cluster = cluster;
    for (uint32_t i = 0; i < ret->members_count; i++) {
        struct member *member = &ret->members[i];
        const struct peer *peer = contacts_find(peers, member->id);
        if (member->id == context->id) {
            see_member(member, context->incarnation, context->options->client_advertise);
        } else if (peer != NULL && peer->heard_incarnation != 0) {
            see_member(member, peer->heard_incarnation, peer->heard_client_address);
        }
    }
}
