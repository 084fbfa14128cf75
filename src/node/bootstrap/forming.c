#include "node/bootstrap/forming.h"

#include <string.h>

#include "base/min.h"

enum { LOOPBACK_LISTEN_MS = 1200 };

/* A leader sends heartbeats, and the other members check each address once in every election timeout while they lack a leader,
 * and at least once a second (copy_check.h). The second timeout lets a request that was sent too early fail, and a new
 * connection be set up. Neither takes time on loopback. */
uint64_t forming_listen_ms(const struct options *options)
{
    const uint64_t listen_ms = options->dev ? 0 : 2 * (uint64_t)options->election_timeout_ms;

    return options_is_on_loopback(options->peer_advertise)
               ? rk_min_u64(listen_ms, LOOPBACK_LISTEN_MS)
               : listen_ms;
}

/* A majority first waits briefly for the rest: a node whose incarnation is in the first configuration does not have to be
 * recorded later. */
static bool has_enough_nodes(const struct forming_round *round, const struct options *options)
{
    const uint32_t new_nodes = round->new_nodes + 1; /* including this node */

    return round->has_listened && (new_nodes == options->initial_cluster_count ||
                                   (!options->bootstrap_waits_for_all && round->is_late &&
                                    new_nodes > options->initial_cluster_count / 2));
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
