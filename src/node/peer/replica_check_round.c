/* replica_check_round.c -- the leader asks the others for the digests of their states, and tells who is wrong. */
#include "base/log.h"
#include "node/peer/contacts.h"
#include "node/peer/member_facts.h"
#include "node/peer/replica_check.h"
#include "node/status/status.h"

enum { ROUND_TIMEOUTS = 2 }; /* election timeouts that a round waits for those who do not answer */

/* -- in heartbeats -- */

void replica_check_ask(const struct node_check *check, const struct peer *peer,
                       struct wire_check *ret)
{
    *ret = (struct wire_check){
        .index = check->asked,
        .differs = peer->differs == 0 ? peer->found_to_differ : 0,
        .is_repair = peer->is_repair_wanted,
    };
}

void replica_check_heard(struct peer *peer, const struct wire_check *said, struct node *node)
{
    peer->check = (struct check_mark){.index = said->index, .digest = said->digest};
    if (peer->differs != said->differs) {
        peer->differs = said->differs;
        peer->is_repair_wanted = peer->is_repair_wanted && said->differs > 0;
        peer->found_to_differ = 0;
        node_status_changed(node);
    }
}

/* -- what they said -- */

/* NULL: nothing, or it says itself that it differs. */
static const struct check_mark *mark_of(const struct peer *peer)
{
    return peer != NULL && peer->differs == 0 ? &peer->check : NULL;
}

static struct digest_said said_by(const struct node_check *check, raft_node_id id, bool is_own,
                                  struct node_peers *peers)
{
    const struct check_mark *mark =
        is_own ? digests_find(&check->digests, check->judged) : mark_of(contacts_find(peers, id));
    const bool is_known = mark != NULL && mark->index == check->judged;

    return (struct digest_said){
        .id = id, .is_known = is_known, .digest = is_known ? mark->digest : 0};
}

/* `peer` NULL: it is this node. */
static void tell(const struct node_check *check, const struct member *member, enum verdict verdict,
                 struct peer *peer, struct node *node)
{
    if (verdict == VERDICT_NONE) {
        return;
    }
    if (verdict == VERDICT_OPEN) {
        rk_log(RK_LOG_ERROR, "check", "replicas_differ", RK_TEXT("member", member->name),
               RK_U64("index", check->judged), RK_TEXT("meaning", "no quorum says which is right"),
               RK_END);
        return;
    }
    rk_log(RK_LOG_ERROR, "check", "replica_differs", RK_TEXT("member", member->name),
           RK_U64("index", check->judged), RK_END);
    if (peer == NULL) {
        replica_check_begin_anew(check, check->judged, false, node);
    }
    peer->found_to_differ = check->judged;
    node_status_changed(node);
}

static void judge(const struct node_check *check, const struct node_context *context,
                  struct node_peers *peers, struct node *node)
{
    const struct membership *membership = &context->membership;
    struct digest_said said[RAFT_MEMBERS_MAX];
    uint32_t own = membership->members_count;

    for (uint32_t i = 0; i < membership->members_count; i++) {
        const raft_node_id id = membership->members[i].id;
        said[i] = said_by(check, id, id == context->id, peers);
        own = id == context->id ? i : own;
    }
    digests_judge(context->view.config, context->id, said, membership->members_count);
    for (uint32_t i = 0; i < membership->members_count; i++) {
        if (i != own) {
            tell(check, &membership->members[i], said[i].verdict, contacts_find(peers, said[i].id),
                 node);
        }
    }
    if (own < membership->members_count) { /* the last, since it ends the process */
        tell(check, &membership->members[own], said[own].verdict, NULL, node);
    }
}

/* -- a round -- */

/* All that answer have said what they had there. */
static bool is_whole(const struct node_check *check, const struct node_context *context,
                     const struct node_peers *peers, const struct node *node)
{
    for (uint32_t i = 0; i < peers->count; i++) {
        const struct peer *peer = &peers->items[i];
        if (peer->differs == 0 && peer->check.index != check->asked &&
            member_answers(context, peer->id, node)) {
            return false;
        }
    }
    return true;
}

void replica_check_round_turn(struct node_check *check, const struct node_context *context,
                              struct node_peers *peers, struct node *node)
{
    const uint64_t patience_ms = (uint64_t)ROUND_TIMEOUTS * context->options->election_timeout_ms;

    if (!context_is_leader(context) || peers->count == 0) {
        check->asked = 0;
        return;
    }
    if (check->asked > 0 && (is_whole(check, context, peers, node) ||
                             context->now_ms >= check->asked_since_ms + patience_ms)) {
        check->judged = check->asked;
        check->asked = 0;
        judge(check, context, peers, node);
    }
    if (check->asked == 0 && check->digests.newest > check->judged) {
        check->asked = check->digests.newest;
        check->asked_since_ms = context->now_ms;
    }
}
