#include "node/peer/member_health.h"

#include "base/assert.h"
#include "base/clock.h"
#include "encryption/keyring.h"
#include "node/peer/peer_reports.h"
#include "node/peer/peers.h"
#include "raft/quorum.h"

enum { CATCH_UP_LAG_MAX = 4096 }; /* entries by which a new voter may lag */

/* -- reachability -- */

/* Also returns the peer's replication progress. False for this node's own ID. */
static bool is_responding(const struct node_context *context, raft_node_id id,
                          struct raft_peer_view *progress)
{
    return raft_peer_view(context->raft, id, progress) == RK_OK && progress->contact_ms != 0 &&
           context->now_ms - progress->contact_ms < context->options->election_timeout_ms;
}

bool member_is_reachable(const struct node_context *context, raft_node_id id)
{
    struct raft_peer_view progress;

    return context_is_leader(context) &&
           (id == context->id || is_responding(context, id, &progress));
}

bool member_needs_key(const struct node_context *context, const struct node_peers *peers,
                      raft_node_id id)
{
    const struct peer *newcomer = peers_find(peers, id);
    bool is_needed = newcomer != NULL && newcomer->incarnation == 0 && context_is_leader(context) &&
                     keyring_state() != ENCRYPTION_OFF;

    for (uint32_t i = 0; is_needed && i < peers->count; i++) {
        const struct peer *peer = &peers->items[i];
        is_needed = peer->incarnation == 0 || peer->encryption != ENCRYPTION_OFF ||
                    !member_is_reachable(context, peer->id);
    }
    return is_needed;
}

/* -- catch-up -- */

static void track_peer(struct peer *peer, const struct node_context *context)
{
    const raft_term term = context->view.hard_state.term;
    struct catch_up *catch_up = &peer->catch_up;
    struct raft_peer_view progress = {.match_index = 0};
    const bool is_alive = is_responding(context, peer->id, &progress);

    if (is_alive != peer->was_alive) {
        peer->was_alive = is_alive;
        peer->stable_since_ms = rk_wall_ms();
    }
    if (!is_alive || catch_up->term != term) {
        *catch_up = (struct catch_up){.term = term};
    } else if (progress.match_index >= catch_up->target) {
        catch_up->is_done = context->now_ms - catch_up->began_ms < context->view.sync_timeout_ms;
        catch_up->rounds = catch_up->is_done ? 0 : catch_up->rounds + 1;
    } else {
        return; /* the round continues */
    }
    catch_up->target = context->view.last.index;
    catch_up->began_ms = context->now_ms;
}

void member_facts_turn(struct node_peers *peers, const struct node_context *context)
{
    for (uint32_t i = 0; i < peers->count; i++) {
        track_peer(&peers->items[i], context);
    }
}

/* -- facts -- */

/* A member responds but does not vote if it is recovering its log, has diverged, or has no entry and
 * therefore no configuration. */
static bool can_vote(const struct raft_peer_view *progress, const struct peer *peer)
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

static struct member_fact fact_of(const struct node_context *context,
                                  const struct node_peers *peers, const struct member *member)
{
    const struct peer *peer = peers_find(peers, member->id);
    const bool is_self = member->id == context->id;
    struct raft_peer_view progress = {.match_index = 0};
    const bool responds = is_responding(context, member->id, &progress);
    const bool is_alive = is_self || responds;

    return (struct member_fact){
        .is_alive = is_alive,
        .may_vote = is_self || (responds && can_vote(&progress, peer)),
        .is_there = is_alive && (peer == NULL || peer_is_confirmed(peer)),
        .is_caught_up = responds && is_caught_up(context, member, &progress, peer),
        .match_index = progress.match_index,
    };
}

void member_facts_make(const struct node_context *context, const struct node_peers *peers,
                       struct member_facts *ret)
{
    *ret = (struct member_facts){
        .config_index = context->membership_index,
        .is_config_committed = context->view.is_config_committed,
        .last_index = context->view.last.index,
    };
    for (uint32_t i = 0; i < context->membership.members_count; i++) {
        ret->members[i] = fact_of(context, peers, &context->membership.members[i]);
    }
}

struct member_votes member_votes_count(const struct membership *next, const struct membership *now,
                                       const struct member_facts *facts)
{
    struct member_votes votes = {.voters = 0};

    for (uint32_t i = 0; i < next->members_count; i++) {
        if (next->members[i].is_voter) {
            const struct member *member = membership_by_id(now, next->members[i].id);
            RK_ASSERT(member != NULL);
            votes.voters++;
            votes.able += facts->members[member - now->members].may_vote ? 1 : 0;
        }
    }
    return votes;
}

uint32_t member_failure_tolerance(const struct node_context *context,
                                  const struct node_peers *peers)
{
    struct member_facts facts;

    if (!context_is_leader(context)) {
        return 0;
    }
    member_facts_make(context, peers, &facts);
    const struct member_votes votes =
        member_votes_count(&context->membership, &context->membership, &facts);
    const uint32_t needed = quorum_size(votes.voters);
    return votes.able > needed ? votes.able - needed : 0;
}
