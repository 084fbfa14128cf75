/* loss_hint.c -- elections that do not wait for the timeout, after RAFT_EVENT_LEADER_LOST.
 *
 * The hint may be false, so it does only two things on the node that observed the loss: it suspends leader
 * stickiness (4.2.3), and it schedules early pre-votes. Voters without a hint of their own still refuse. A
 * lease relies on stickiness, so the hint is ignored unless this term's leader has declared that it has none.
 *
 * The ordinary election timer keeps running, and takes over when the hint is withdrawn or expires. */
#include "raft/internal.h"

enum {
    TURNS_PER_TIMEOUT = 20, /* a turn should be long enough for a pre-vote and a vote */
    GRACES_PER_TIMEOUT = 200,
    DOUBLINGS_MAX = 5, /* by then the delay exceeds the hint's lifetime */
};

bool raft_loss_hint_is_active(const struct raft *raft)
{
    return raft->now_ms < raft->hint.until_ms;
}

static uint64_t turn_ms(const struct raft *raft)
{
    return 1 + raft->options.election_timeout_ms / TURNS_PER_TIMEOUT;
}

/* Time for the other voters to observe the loss too, or for a pending write to complete. */
static uint64_t grace_ms(const struct raft *raft)
{
    return 1 + raft->options.election_timeout_ms / GRACES_PER_TIMEOUT;
}

/* Counts the other surviving voters whose ID is greater than `above` and less than `below`. */
static uint64_t count_rivals(const struct raft *raft, raft_node_id above, raft_node_id below)
{
    uint64_t count = 0;

    for (uint32_t i = 0; i < raft->peers_count; i++) {
        const raft_node_id id = raft->peers[i].id;
        count += id > above && id < below && id != raft->heard &&
                 config_is_voter(&raft->configs.now, id);
    }
    return count;
}

/* All voters observe the loss at the same time, so they campaign in turns, in the order of their IDs. Without
 * Pre-Vote, a single false hint would raise the term and depose the leader. */
void raft_loss_hint_take(struct raft *raft, raft_node_id leader)
{
    if (!raft->options.pre_vote || raft->role != RAFT_FOLLOWER || leader == 0 ||
        leader != raft->leader || raft_loss_hint_is_active(raft)) {
        return;
    }
    if (raft->leaseless_term != raft->hard_state.term) {
        return;
    }
    const uint64_t turns =
        raft->hint.is_rival_refused ? 0 : count_rivals(raft, 0, raft->options.id);
    raft->hint = (struct raft_loss_hint){
        .until_ms = raft->now_ms + raft->options.election_timeout_ms,
        .campaign_ms = raft->now_ms + grace_ms(raft) + turns * turn_ms(raft),
    };
}

void raft_loss_hint_withdraw(struct raft *raft)
{
    raft->hint = (struct raft_loss_hint){.until_ms = 0};
}

/* The delay is random so that candidates who split the votes do not meet again. It doubles so that an
 * election on slow disks or links is not interrupted for ever. */
void raft_loss_hint_postpone(struct raft *raft)
{
    if (raft->hint.campaign_ms == 0) {
        return;
    }
    const uint64_t round_ms = ((1 + count_rivals(raft, 0, UINT64_MAX)) * turn_ms(raft))
                              << raft->hint.doublings;
    raft->hint.campaign_ms = raft->now_ms + round_ms + rk_prng_below(&raft->prng, round_ms);
}

/* The voters that are ahead of `candidate` keep their order, but none waits for it or for those before it.
 * Once the term has changed, an election is in progress and must not be disturbed. */
void raft_loss_hint_skip_turn(struct raft *raft, raft_node_id candidate)
{
    const raft_node_id id = raft->options.id;
    const uint64_t turns = count_rivals(raft, candidate < id ? candidate : 0, id);
    const uint64_t campaign_ms = raft->now_ms + turns * turn_ms(raft);

    if (raft->leaseless_term == raft->hard_state.term && campaign_ms < raft->hint.campaign_ms) {
        raft->hint.campaign_ms = campaign_ms;
    }
}

/* The only other survivor observed the loss first. It cannot win without this node, so its turn is over. */
void raft_loss_hint_note_refusal(struct raft *raft)
{
    raft->hint.is_rival_refused = count_rivals(raft, 0, UINT64_MAX) == 1;
}

/* The voters may be slow to persist their votes, and a new campaign would discard those votes. */
static bool is_awaiting_votes(const struct raft *raft)
{
    for (uint32_t i = 0; i < raft->peers_count; i++) {
        if (raft->peers[i].vote == PROGRESS_VOTE_REFUSED) {
            return false;
        }
    }
    return raft->role == RAFT_CANDIDATE;
}

void raft_loss_hint_deadline(struct raft *raft)
{
    struct raft_loss_hint *hint = &raft->hint;

    if (hint->campaign_ms == 0 || raft->now_ms < hint->campaign_ms) {
        return;
    }
    if (!raft_loss_hint_is_active(raft) || !raft_election_may_stand(raft)) {
        hint->campaign_ms = 0;
    } else if (writes_pending(&raft->writes)) { /* campaign only with a durable log */
        hint->campaign_ms = raft->now_ms + grace_ms(raft);
    } else if (is_awaiting_votes(raft)) {
        raft_loss_hint_postpone(raft);
    } else {
        raft_loss_hint_postpone(raft);
        hint->doublings += hint->doublings < DOUBLINGS_MAX;
        raft_election_timeout(raft);
    }
}
