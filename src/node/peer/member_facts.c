/* member_facts.c -- see member_facts.h. */
#include "node/peer/member_facts.h"

#include "base/clock.h"
#include "node/peer/member_votes.h"
#include "node/peer/peer_reports.h"
#include "node/propose/leader.h"
#include "raft/quorum.h"

enum { CATCH_UP_LAG_MAX = 4096 }; /* entries that a new voter may be behind */

/* -- who answers -- */

/* Another one; *progress is how far it has come. */
static bool answers(const struct node_context *context, raft_node_id id,
                    struct raft_peer_view *progress, const struct node *node)
{
    return node_progress(node, id, progress) == RK_OK && progress->contact_ms != 0 &&
           context->now_ms - progress->contact_ms < context->options->election_timeout_ms;
}

bool member_answers(const struct node_context *context, raft_node_id id, const struct node *node)
{
    struct raft_peer_view progress;

    return context_is_leader(context) &&
           (id == context->id || answers(context, id, &progress, node));
}

/* -- who has caught up -- */

static void catch_up_with(struct peer *peer, const struct node_context *context,
                          const struct node *node)
{
    struct raft_peer_view progress = {.match_index = 0};
    const bool is_alive = answers(context, peer->id, &progress, node);

    if (is_alive != peer->was_alive) {
        peer->was_alive = is_alive;
        peer->stable_since_ms = rk_wall_ms();
    }
    catch_up_turn(&peer->catch_up, context, is_alive, progress.match_index);
}

void member_facts_turn(struct node_peers *peers, const struct node_context *context,
                       struct node *node)
{
    for (uint32_t i = 0; i < peers->count; i++) {
        catch_up_with(&peers->items[i], context, node);
    }
}

/* -- all of it -- */

/* Who recovers its log, has another state than the others, or has no entry yet and so no configuration,
 * answers and gives no vote. */
static bool gives_votes(const struct raft_peer_view *progress, const struct peer *peer)
{
    return !progress->is_recovering && progress->match_index > 0 &&
           (peer == NULL || peer->differs == 0);
}

static bool is_caught_up(const struct node_context *context, const struct member *member,
                         const struct raft_peer_view *progress, const struct peer *peer)
{
    return peer != NULL && peer->catch_up.is_done && member->incarnation != 0 &&
           context->view.last.index - progress->match_index <= CATCH_UP_LAG_MAX;
}

static struct member_fact fact_of(const struct node_context *context, const struct member *member,
                                  struct node *node)
{
    const struct peer *peer = node_peer(node, member->id);
    const bool is_self = member->id == context->id;
    struct raft_peer_view progress = {.match_index = 0};
    const bool is_answering = answers(context, member->id, &progress, node);
    const bool is_alive = is_self || is_answering;

    return (struct member_fact){
        .is_alive = is_alive,
        .may_vote = is_self || (is_answering && gives_votes(&progress, peer)),
        .is_there = is_alive && (peer == NULL || node_peer_is_itself(peer)),
        .is_caught_up = is_answering && is_caught_up(context, member, &progress, peer),
        .match_index = progress.match_index,
    };
}

void member_facts_make(const struct node_context *context, struct member_facts *ret,
                       struct node *node)
{
    *ret = (struct member_facts){
        .config_index = context->membership_index,
        .is_config_committed = context->view.is_config_committed,
        .last_index = context->view.last.index,
    };
    for (uint32_t i = 0; i < context->membership.members_count; i++) {
        ret->members[i] = fact_of(context, &context->membership.members[i], node);
    }
}

uint32_t member_failure_tolerance(const struct node_context *context, struct node *node)
{
    struct member_facts facts;

    if (!context_is_leader(context)) {
        return 0;
    }
    member_facts_make(context, &facts, node);
    const struct member_votes votes =
        member_votes_count(&context->membership, &context->membership, &facts);
    const uint32_t needed = quorum_size(votes.voters);
    return votes.able > needed ? votes.able - needed : 0;
}
