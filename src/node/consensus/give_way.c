#include "node/consensus/give_way.h"

#include "base/min.h"
#include "node/log/log.h"
#include "node/peer/member_health.h"
#include "node/peer/peers.h"
#include "raft/quorum.h"

enum {
    RUN_GAP_TIMEOUTS = 3, /* election timeouts without a further failure that end a run */
    DOUBLINGS_MAX = 6,
    FORGET_MS = 10 * 60 * 1000,
};

/* -- on a follower -- */

static bool is_running(const struct failure_run *run, const struct node_context *context)
{
    return run->ended_ms != 0 &&
           context->now_ms - run->ended_ms <=
               (uint64_t)RUN_GAP_TIMEOUTS * context->options->election_timeout_ms;
}

void give_way_note_result(struct give_way *way, const struct outgoing *sent,
                          const struct link_result *result)
{
    const struct node_context *context = way->consensus->context;
    struct failure_run *run = sent->type == OUTGOING_FORWARD ? &way->writes : &way->reads;

    if (sent->peer != context->view.leader) {
        return;
    }
    if (result->status != RK_OK) {
        run->began_ms = is_running(run, context) ? run->began_ms : sent->posted_ms;
        run->ended_ms = context->now_ms;
        return;
    }
    *run = (struct failure_run){.began_ms = 0};
    if (context->now_ms - sent->posted_ms >= context->options->election_timeout_ms) {
        way->slow_response_ms = context->now_ms;
    }
}

static bool has_lasted(const struct failure_run *run, const struct node_context *context)
{
    return is_running(run, context) &&
           run->ended_ms - run->began_ms >= transport_append_timeout_ms(context, 0);
}

/* The leader may hold batches of large writes on purpose, so those count only when they fail. */
static bool has_overdue_write(const struct give_way *way)
{
    const struct node_context *context = way->consensus->context;

    for (const struct outgoing *sent = way->consensus->transport->outgoings; sent != NULL;
         sent = sent->next) {
        if (sent->type == OUTGOING_FORWARD && !sent->is_large &&
            sent->peer == context->view.leader &&
            context->now_ms - rk_max_u64(sent->posted_ms, way->slow_response_ms) >=
                transport_append_timeout_ms(context, 0)) {
            return true;
        }
    }
    return false;
}

static enum wire_stall own_stall(const struct give_way *way)
{
    const struct node_context *context = way->consensus->context;

    if (context->view.is_storage_stalled) {
        return WIRE_STALL_DISK;
    }
    return has_lasted(&way->reads, context) || has_lasted(&way->writes, context) ||
                   has_overdue_write(way)
               ? WIRE_STALL_LEADER
               : WIRE_STALL_NONE;
}

/* -- on the leader -- */

/* The time that the next append after `match` may take on a slow link. */
static uint64_t patience_ms(const struct consensus *consensus, raft_index match)
{
    const uint64_t all = tail_bytes_after(&consensus->log->tail, match);
    const uint64_t rest = tail_bytes_after(&consensus->log->tail, match + 1);

    return transport_append_timeout_ms(consensus->context,
                                       all - rest + rk_min_u64(rest, RK_APPEND_BYTES_TARGET));
}

static void assess(const struct consensus *consensus, struct peer *peer)
{
    const struct node_context *context = consensus->context;
    struct peer_service *service = &peer->service;
    struct raft_peer_view progress = {.match_index = 0};
    const bool responds = member_is_reachable(context, peer->id) &&
                          raft_peer_view(context->raft, peer->id, &progress) == RK_OK;

    service->could_elect = responds && !progress.is_recovering && peer->differs == 0 &&
                           service->stall != WIRE_STALL_DISK;
    /* Only a change of this sum matters. */
    const uint64_t position =
        progress.match_index + (peer->sending.is_active ? peer->sending.offset : 0);
    if (!responds || service->stall == WIRE_STALL_DISK || position != service->position ||
        progress.match_index == context->view.last.index) {
        service->position = position;
        service->moved_ms = context->now_ms;
    }
    /* Requests that wait in this node's own queues have arrived, and would wait at another leader too.
     * A delay takes seconds to fade, which can be longer than any request waits. */
    const bool is_overloaded =
        context->delay_ms >= context->options->election_timeout_ms &&
        context->now_ms - context->delayed_at_ms < context_leader_wait_ms(context);
    const bool is_stalled = service->stall == WIRE_STALL_DISK ||
                            (service->stall == WIRE_STALL_LEADER && !is_overloaded);
    service->is_served = responds && !is_stalled &&
                         context->now_ms - rk_max_u64(service->moved_ms, context->led_since_ms) <
                             patience_ms(consensus, progress.match_index);
}

/* The leader is the only voter that is not a peer. */
static uint64_t is_served(const void *peers, raft_node_id voter)
{
    const struct peer *peer = peers_find(peers, voter);

    return peer == NULL || peer->service.is_served;
}

static uint64_t could_elect(const void *peers, raft_node_id voter)
{
    const struct peer *peer = peers_find(peers, voter);

    return peer != NULL && peer->service.could_elect;
}

static bool is_in_the_way(const struct consensus *consensus)
{
    const struct raft_config *config = consensus->context->view.config;
    struct node_peers *peers = consensus->transport->peers;

    for (uint32_t i = 0; i < peers->count; i++) {
        assess(consensus, &peers->items[i]);
    }
    return quorum_reached(config, is_served, peers) == 0 &&
           quorum_reached(config, could_elect, peers) != 0;
}

/* A node waits twice as long each time. If all members are equally slow, one of them soon waits long enough to stay. */
static void step_down_when_due(struct give_way *way)
{
    const struct node_context *context = way->consensus->context;

    if (context->now_ms - way->gave_way_ms >= FORGET_MS) {
        way->doublings = 0;
    }
    if (context->now_ms - way->useful_ms < (uint64_t)context->options->election_timeout_ms
                                               << way->doublings) {
        return;
    }
    way->gave_way_ms = context->now_ms;
    way->doublings += way->doublings < DOUBLINGS_MAX;
    rk_log(RK_LOG_WARN, "raft", "leader_gives_way",
           RK_TEXT("meaning", "heartbeats arrive, but entries or the members' requests do not; "
                              "check this node's firewall and MTU"),
           RK_END);
    const enum rk_status status =
        consensus_step(way->consensus, &(struct raft_event){.type = RAFT_EVENT_STEP_DOWN});
    RK_ASSERT(status == RK_OK);
}

void give_way_note_progress(struct give_way *way, const struct outgoing *sent)
{
    const uint64_t now_ms = way->consensus->context->now_ms;
    struct peer *peer = peers_find(way->consensus->transport->peers, sent->peer);

    if (sent->type == OUTGOING_FORWARD) {
        way->slow_response_ms = now_ms;
    } else if (peer != NULL) {
        peer->service.moved_ms = now_ms;
    }
}

void give_way_turn(struct give_way *way)
{
    const struct node_context *context = way->consensus->context;

    if (way->term != context->view.hard_state.term) {
        way->term = context->view.hard_state.term;
        way->reads = way->writes = (struct failure_run){.began_ms = 0};
    } else if (context->now_ms < way->due_ms) {
        return;
    }
    /* A pause of this process is no evidence. */
    const bool was_paused = context->now_ms >= way->due_ms + context->options->election_timeout_ms;
    way->due_ms = context->now_ms + context->options->heartbeat_interval_ms / 2;
    way->consensus->transport->peers->own_stall = (uint8_t)own_stall(way);
    if (context_is_leader(context) && is_in_the_way(way->consensus) && !was_paused) {
        step_down_when_due(way);
    } else {
        way->useful_ms = context->now_ms;
    }
}
