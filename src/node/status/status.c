/* status.c -- see status.h: what the node's thread shows the others. */
#include "node/status/status.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "node/bootstrap/identity.h"
#include "node/log/space.h"
#include "node/peer/contacts.h"
#include "node/peer/member_facts.h"
#include "node/propose/leader.h"
#include "node/status/standing.h"

enum { VIEW_INTERVAL_MS = 100 }; /* progress of the peers is copied no more often */

static void take_api_options(const struct options *options, struct api_options *ret)
{
    ret->key_size_max = options->max_key_size;
    ret->value_size_max = options->max_value_size;
    ret->txn_ops_max = options->max_txn_ops;
    ret->election_timeout_ms = options->election_timeout_ms;
    ret->idempotency_window_ms = options->idempotency_window_ms;
    ret->session_ttl_min_ms = options->session_ttl_min_ms;
    memcpy(ret->datacenter, options->datacenter, sizeof(ret->datacenter));
    memcpy(ret->peer_advertise, options->peer_advertise, sizeof(ret->peer_advertise));
    ret->trusted_proxies = options->trusted_proxies;
    ret->client_listen = options->client_listen;
    ret->client_advertise = options->client_advertise;
    ret->allowed_origins = options->allowed_origins;
    ret->allowed_hosts = options->allowed_hosts;
    ret->refuses_get_writes = options->refuses_get_writes;
    ret->check_by_default = options->check_by_default;
    ret->keeps_script_checks = options->keeps_script_checks;
}

void status_open(struct node_status *status, const struct options *options)
{
    status->meters = rk_meters_new(options->http_threads, rk_monotonic_us());
    status->started_wall_ms = rk_wall_ms();
    take_api_options(options, &status->api_options);
    (void)pthread_mutex_init(&status->lock, NULL);
}

void status_close(struct node_status *status)
{
    (void)pthread_mutex_destroy(&status->lock);
    rk_meters_free(status->meters);
}

/* What it is copied from. */
struct shown {
    const struct node_status *status;
    const struct node_context *context;
    struct node_peers *peers;
    const struct sm *sm;
    raft_index differs;
    struct node *node;
};

/* -- members -- */

static void copy_written(const struct member *member, struct node_view_member *ret)
{
    *ret = (struct node_view_member){
        .id = member->id,
        .is_voter = member->is_voter,
        .is_learner = member->is_learner,
        .wants_vote = member->wants_vote,
        .replaces = member->replaces,
        .is_seen = member->incarnation != 0,
    };
    memcpy(ret->name, member->name, sizeof(ret->name));
    memcpy(ret->peer_address, member->peer_address, sizeof(ret->peer_address));
    memcpy(ret->client_address, member->client_address, sizeof(ret->client_address));
}

static void copy_peer(const struct peer *peer, struct node_view_member *ret)
{
    ret->feature_level = peer->feature_level;
    ret->differs = peer->differs != 0 ? peer->differs : peer->found_to_differ;
    if (peer->stable_since_ms != 0) {
        ret->stable_since_ms = peer->stable_since_ms;
    }
}

/* `peer` NULL: nothing is sent to it. */
static void copy_progress(const struct raft_peer_view *progress, const struct peer *peer,
                          uint64_t now_ms, struct node_view_member *ret)
{
    ret->has_progress = true;
    ret->match_index = progress->match_index;
    ret->commit_index = progress->commit_index;
    ret->last_applied = progress->last_applied;
    ret->contact_age_ms = now_ms - progress->contact_ms;
    ret->catch_up_rounds = peer != NULL && ret->is_learner ? peer->catch_up.rounds : 0;
    if (peer != NULL && peer->sending.is_active) {
        ret->snapshot_sent = peer->sending.offset;
        ret->snapshot_size = peer->sending.ref.size;
    }
}

static void copy_member(const struct shown *shown, const struct member *member,
                        struct node_view_member *ret)
{
    const struct node_context *context = shown->context;
    const struct peer *peer = contacts_find(shown->peers, member->id);
    struct raft_peer_view progress;

    copy_written(member, ret);
    ret->is_alive = member_answers(context, member->id, shown->node);
    ret->stable_since_ms = shown->status->started_wall_ms;
    if (member->id == context->id) {
        ret->feature_level = context->options->feature_level_max;
        ret->differs = shown->differs;
    }
    if (peer != NULL) {
        copy_peer(peer, ret);
    }
    if (member->id != context->id && node_progress(shown->node, member->id, &progress) == RK_OK &&
        progress.contact_ms != 0) {
        copy_progress(&progress, peer, context->now_ms, ret);
    }
}

/* -- the node -- */

static void copy_leader(const struct node_context *context, struct node_view *view)
{
    const struct member *leader = membership_by_id(&context->membership, context->view.leader);

    view->leader = context->view.leader;
    view->has_leader = leader != NULL;
    if (leader != NULL) {
        memcpy(view->leader_name, leader->name, sizeof(view->leader_name));
        memcpy(view->leader_peer_address, leader->peer_address, sizeof(view->leader_peer_address));
    }
}

static void copy_quota(const struct node_context *context, struct node_view *view)
{
    const struct member *member =
        membership_by_id(&context->membership, context->state_limit_member);

    view->state_limit = context->state_limit;
    if (member != NULL) {
        memcpy(view->state_limit_member, member->name, sizeof(view->state_limit_member));
    }
}

static void say_reason(const struct shown *shown, struct node_view *view)
{
    const struct node_context *context = shown->context;

    if (shown->differs > 0) {
        (void)snprintf(
            view->not_ready_reason, sizeof(view->not_ready_reason),
            "its state was found to differ from the others' at entry %llu: it does not serve "
            "until it is repaired (raftkv member repair)",
            (unsigned long long)shown->differs);
        return;
    }
    (void)snprintf(
        view->not_ready_reason, sizeof(view->not_ready_reason), "%s",
        standing_reason(context, context_is_joining(context), node_identity_refusal(shown->node)));
}

static void copy_view(const struct shown *shown, struct node_view *view)
{
    const struct node_context *context = shown->context;

    *view = (struct node_view){
        .node_id = context->id,
        .role = standing_role(context, shown->differs > 0),
        .term = context->view.hard_state.term,
        .is_disk_nearly_full = node_space_is_low(shown->node),
        .differs = shown->differs,
        .feature_level = sm_feature_level(shown->sm),
        .feature_level_max = context->options->feature_level_max,
        .members_count = context->membership.members_count,
        .config_index = context->membership_index,
        .is_changing =
            context_is_leader(context) && (context->membership.is_joint ||
                                           context->membership_index > context->view.commit_index),
        .failure_tolerance = member_failure_tolerance(context, shown->node),
        .meters = shown->status->meters,
    };
    memcpy(view->node_name, context->options->node_id, sizeof(view->node_name));
    if (cluster_id_is_set(context->membership.cluster)) {
        cluster_id_format(context->membership.cluster, view->cluster_id);
    }
    copy_leader(context, view);
    copy_quota(context, view);
    say_reason(shown, view);
    /* For now only whether an own-term entry is committed; the rest needs the reader's clock. */
    view->is_ready = context->view.role != RAFT_LEADER || context->view.is_term_committed;
    for (uint32_t i = 0; i < view->members_count; i++) {
        copy_member(shown, &context->membership.members[i], &view->members[i]);
    }
}

/* -- a turn -- */

/* The core of a leader that has stepped down remembers only the leader before it. */
static uint64_t leader_contact_ms(struct node_status *status, const struct node_context *context)
{
    const uint64_t contact_ms = context->view.leader_contact_ms;

    if (context_is_leader(context)) {
        const uint64_t quorum_ms = contact_ms < context->now_ms ? contact_ms : context->now_ms;
        status->quorum_contact_ms = quorum_ms > 0 ? quorum_ms : status->quorum_contact_ms;
        return contact_ms;
    }
    return contact_ms > status->quorum_contact_ms ? contact_ms : status->quorum_contact_ms;
}

static void store_numbers(struct node_status *status, const struct node_context *context,
                          const struct sm *sm)
{
    struct node_numbers *numbers = &status->numbers;

    atomic_store(&numbers->commit_index, context->view.commit_index);
    atomic_store(&numbers->last_applied, context->last_applied);
    atomic_store(&numbers->last_index, context->view.last.index);
    atomic_store(&numbers->durable_index, context->view.durable_index);
    atomic_store(&numbers->leader_contact_ms, leader_contact_ms(status, context));
    atomic_store(&numbers->turned_at_ms, context->now_ms);
    atomic_store(&numbers->state_bytes, sm_memory(sm));
    atomic_store(&numbers->state_size, context->state_size);
}

static void count_leader(struct node_status *status, const struct raft_view *view)
{
    if (view->leader != 0 && view->hard_state.term != status->led_term) {
        status->led_term = view->hard_state.term;
        rk_figure_raise(status->meters, RK_FIGURE_LEADER_CHANGES);
    }
}

void status_turn(struct node_status *status, const struct node_context *context,
                 struct node_peers *peers, const struct sm *sm, raft_index differs,
                 struct node *node)
{
    const struct shown shown = {status, context, peers, sm, differs, node};
    const bool is_progress_due =
        context_is_leader(context) && context->now_ms - status->copied_ms >= VIEW_INTERVAL_MS;

    store_numbers(status, context, sm);
    lag_turn(status, context, sm, differs > 0);
    if (!status->is_stale && !is_progress_due) {
        return;
    }
    count_leader(status, &context->view);
    status->is_stale = false;
    status->copied_ms = context->now_ms;
    (void)pthread_mutex_lock(&status->lock);
    copy_view(&shown, &status->view);
    (void)pthread_mutex_unlock(&status->lock);
    atomic_fetch_add(&status->numbers.version, 1);
}
