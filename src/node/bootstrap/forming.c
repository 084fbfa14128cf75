#include "node/bootstrap/forming.h"

#include <string.h>

/* Waiting briefly for the remaining nodes pays off: a node whose incarnation is in the first configuration
 * does not have to be recorded later. With bootstrap-wait = all, that time also lets members that were added
 * after the bootstrap make contact. */
static bool has_enough_nodes(const struct forming_round *round, const struct options *options)
{
    const uint32_t new_nodes = round->new_nodes + 1; /* including this node */
    const bool has_all = new_nodes == options->initial_cluster_count;

    if (options->bootstrap_waits_for_all) {
        return has_all && round->is_late;
    }
    return has_all || (new_nodes > options->initial_cluster_count / 2 && round->is_late);
}

bool forming_may_begin(const struct forming_round *round, const struct node_context *context,
                       bool lacks_entries)
{
    /* If the log has lost entries, a cluster must have existed to write them. */
    const bool has_cluster = context_is_joining(context) || context->knows_cluster ||
                             context->membership.members_count > 0 || lacks_entries;

    return !has_cluster && context->standing == STANDING_ASKING &&
           round->responses == round->new_nodes && has_enough_nodes(round, context->options);
}

bool forming_add_response(struct forming_round *round, const struct node_context *context,
                          struct peer *peer, const struct wire_identity *response)
{
    const bool is_asking = context->standing == STANDING_ASKING;

    round->new_nodes += response->is_forming;
    if (peer->reported_incarnation == 0 || is_asking) {
        peer->reported_incarnation = response->envelope.from_incarnation;
    }
    memcpy(peer->reported_client_address, response->client_address,
           sizeof(peer->reported_client_address));
    return is_asking && response->is_forming &&
           round->new_nodes + 1 == context->options->initial_cluster_count &&
           has_enough_nodes(round, context->options);
}

bool forming_must_abandon(const struct node_context *context, const struct raft_restored *restored,
                          const struct wire_identity *response)
{
    return context->standing == STANDING_FORMING && context->view.last.index == 0 &&
           restored != NULL && response->asked_is_member && response->asked_id != context->id;
}
