/* status.c -- publishes the node's status. Thread: the node thread. */
#include "node/status/status.h"

#include <stdio.h>
#include <string.h>

#include "api/findings/rules.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/net/peer_refusal.h"
#include "encryption/keyring.h"
#include "node/log/log.h"
#include "node/peer/member_health.h"
#include "node/peer/peer_level.h"
#include "node/peer/peers.h"
#include "node/peer/replica_check.h"
#include "node/peer/transport.h"

enum {
    SAMPLE_INTERVAL_MS = 500,
    CUT_OFF_CHECKS = 3,
    VIEW_INTERVAL_MS = 100, /* how often a leader publishes the progress of its peers */
    CATALOG_TIMEOUTS = 10,  /* election timeouts for which readiness waits for the catalog entry */
};

static void copy_api_options(const struct options *options, struct api_options *ret)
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
    ret->check_targets = options->check_targets;
    ret->client_listen = options->client_listen;
    ret->client_advertise = options->client_advertise;
    ret->allowed_origins = options->allowed_origins;
    ret->allowed_hosts = options->allowed_hosts;
    ret->dns_listen = options->dns_listen;
    ret->dns_recursors = options->dns_recursors;
    ret->dns_ttl_s = options->dns_ttl_ms / 1000;
    ret->dns_only_passing = options->dns_only_passing;
    ret->refuses_get_writes = options->refuses_get_writes;
    ret->check_by_default = options->check_by_default;
    ret->keeps_script_checks = options->keeps_script_checks;
}

void status_open(struct node_status *status, struct transport *transport,
                 const _Atomic uint64_t *stop_by_ms)
{
    const struct options *options = transport->context->options;

    status->transport = transport;
    status->stop_by_ms = stop_by_ms;
    status->meters = rk_meters_new(options->http_threads, rk_monotonic_us());
    status->started_wall_ms = rk_wall_ms();
    copy_api_options(options, &status->api_options);
    status->findings = rk_heap_alloc(sizeof(*status->findings));
    (void)pthread_mutex_init(&status->lock, NULL);
}

void status_close(struct node_status *status)
{
    (void)pthread_mutex_destroy(&status->lock);
    rk_heap_free(status->findings);
    rk_meters_free(status->meters);
}

/* -- members -- */

static void copy_configuration(const struct member *member, struct node_view_member *ret)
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
    ret->round_trip_ms = peer->clock.round_trip_ms;
    ret->clock_offset_ms = peer->clock.offset_ms;
    ret->findings_summary = peer->findings;
    ret->is_cut_off = peer->occupant.failures >= CUT_OFF_CHECKS;
    if (peer->stable_since_ms != 0) {
        ret->stable_since_ms = peer->stable_since_ms;
    }
}

/* `peer` is NULL if this node does not replicate to the member. */
static void copy_progress(const struct raft_peer_view *progress, const struct peer *peer,
                          uint64_t now_ms, struct node_view_member *ret)
{
    ret->has_progress = true;
    ret->is_recovering = progress->is_recovering;
    ret->match_index = progress->match_index;
    ret->commit_index = progress->commit_index;
    ret->last_applied = progress->last_applied;
    ret->contact_age_ms = now_ms - progress->contact_ms;
    ret->encryption = peer != NULL ? peer->encryption : ENCRYPTION_UNKNOWN;
    ret->catch_up_rounds = peer != NULL && ret->is_learner ? peer->catch_up.rounds : 0;
    if (peer != NULL && peer->sending.is_active) {
        ret->snapshot_sent = peer->sending.offset;
        ret->snapshot_size = peer->sending.ref.size;
    }
}

static void copy_member(const struct node_status *status, const struct member *member,
                        struct node_view_member *ret)
{
    const struct node_context *context = status->transport->context;
    const struct peer *peer = peers_find(status->transport->peers, member->id);
    struct raft_peer_view progress;

    copy_configuration(member, ret);
    ret->is_alive = member_is_reachable(context, member->id);
    ret->stable_since_ms = status->started_wall_ms;
    if (member->id == context->id) {
        ret->feature_level = context->options->feature_level_max;
        ret->differs = status->transport->check->differs;
        ret->encryption =
            (uint8_t)(context_is_leader(context) ? keyring_state() : ENCRYPTION_UNKNOWN);
    }
    if (peer != NULL) {
        copy_peer(peer, ret);
    }
    /* Only a leader keeps sending requests, so another node's record may be long out of date. */
    if (peer != NULL && context_is_leader(context)) {
        memcpy(ret->failure, peer->failure, sizeof(ret->failure));
    }
    if (peer != NULL && peer_level_is_too_low(context, peer)) {
        peer_level_explain(context, peer, ret->failure, sizeof(ret->failure));
        ret->failure_code = "too-old";
    } else if (peer != NULL && peer->encryption == ENCRYPTION_OFF &&
               member_needs_key(context, status->transport->peers, peer->id)) {
        (void)snprintf(ret->failure, sizeof(ret->failure), PEER_NEEDS_KEY);
        ret->failure_code = "not-encrypted";
    }
    if (member->id != context->id &&
        raft_peer_view(context->raft, member->id, &progress) == RK_OK && progress.contact_ms != 0) {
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

static void copy_clocks(const struct transport *transport, struct node_view *view)
{
    const struct peer *furthest = member_clocks_furthest(transport->peers, transport->context);

    if (furthest != NULL) {
        view->clock_offset_ms = furthest->clock.offset_ms;
        memcpy(view->clock_offset_member, furthest->name, sizeof(view->clock_offset_member));
    }
}

/* Whether the node is refilling its log. A joining node may be, if it lost the entry that added it. */
static bool is_recovering(const struct node_context *context)
{
    return context->view.is_recovering &&
           (context->standing == STANDING_ASKING || context->standing == STANDING_CLAIMING ||
            context->standing == STANDING_MEMBER);
}

static const char *role_name(const struct node_context *context, bool is_diverged)
{
    if (context->is_copy) {
        return "copy";
    }
    if (is_recovering(context)) {
        return "recovering";
    }
    switch (context->standing) {
    case STANDING_ASKING:
    case STANDING_FORMING:
        return "forming";
    case STANDING_CLAIMING:
    case STANDING_REFUSED:
        return "waiting";
    case STANDING_REMOVED:
        return "removed";
    case STANDING_MEMBER:
        break;
    }
    return is_diverged ? "differing" : raft_role_name(context->view.role);
}

/* Why a node without a log has neither founded nor joined a cluster yet. */
static const char *new_node_reason(const struct node_context *context)
{
    if (context->standing == STANDING_ASKING && context_is_joining(context)) {
        return "asking the address of join for its cluster";
    }
    if (context->knows_cluster) {
        return "waiting for a member that has the data: this node has learned that its cluster "
               "exists, and does not found another. Check that data-dir is mounted, and repeat "
               "any rebuild from a backup that was interrupted. To found a new cluster instead, "
               "first stop "
               "the members of the old one, which may have the only copy of the data. Then stop "
               "the new nodes, and delete the file cluster-exists from their data directories";
    }
    if (context->standing == STANDING_FORMING) {
        return "forming the cluster";
    }
    if (context->options->initial_cluster_count == 1) {
        return "listening for the members of an existing cluster before it founds one";
    }
    return context->options->bootstrap_waits_for_all
               ? "asking the members of initial-cluster whether there is a cluster; with "
                 "bootstrap-wait = all, every one must answer. If one cannot start, set "
                 "bootstrap-wait = majority"
               : "asking the members of initial-cluster whether there is a cluster";
}

/* Returns "" if the membership state does not keep the node from serving. */
static const char *not_ready_reason(const struct node_context *context, const char *refusal)
{
    if (context->is_copy) {
        return "this process is a copy: another one with the same data directory answers at the "
               "member's peer "
               "address. Stop this one, or make its data a separate cluster with `raftkv recover`";
    }
    if (context->disputed_commit != 0 && context->disputed_commit == context->view.commit_index) {
        return "its committed log conflicts with the leader's, so a member was started from an old "
               "copy of its disk. Keep all data directories, and see \"Disaster recovery\" in the "
               "manual";
    }
    if (is_recovering(context)) {
        return "recovering: the Raft log is incomplete or corrupt; waiting for a leader to resend "
               "it";
    }
    switch (context->standing) {
    case STANDING_ASKING:
    case STANDING_FORMING:
        return new_node_reason(context);
    case STANDING_CLAIMING:
        return context->lacks_key ? "this node cannot join: " PEER_NEEDS_KEY
                                  : "waiting for the leader to write this member down";
    case STANDING_REFUSED:
        return refusal;
    case STANDING_REMOVED:
        return "removed: the cluster has no member with this node's id any more";
    case STANDING_MEMBER:
        break;
    }
    return "";
}

/* Leaves the reason alone unless a member that is too old may be why there is no leader. */
static void copy_refusal(const struct transport *transport, struct node_view *view)
{
    const struct node_context *context = transport->context;
    char *reason = view->not_ready_reason;
    const size_t size = sizeof(view->not_ready_reason);
    char text[NODE_FAILURE_SIZE];

    for (uint32_t i = 0; context->view.leader == 0 && i < transport->peers->count; i++) {
        const struct peer *peer = &transport->peers->items[i];
        if (peer_level_is_too_low(context, peer)) {
            peer_level_explain(context, peer, text, sizeof(text));
            (void)snprintf(reason, size,
                           "no leader is known, and member \"%s\" is refused: %s. If the others "
                           "still serve, first downgrade this node",
                           peer->name, text);
            return;
        }
    }
}

static void copy_reason(const struct transport *transport, struct node_view *view)
{
    if (view->differs > 0) {
        (void)snprintf(
            view->not_ready_reason, sizeof(view->not_ready_reason),
            "its state was found to differ from the others' at entry %llu: it does not serve "
            "until it is repaired (raftkv member repair)",
            (unsigned long long)view->differs);
        return;
    }
    (void)snprintf(view->not_ready_reason, sizeof(view->not_ready_reason), "%s",
                   not_ready_reason(transport->context, transport->identity->refused_reason));
    if (view->not_ready_reason[0] == '\0' || transport->context->standing == STANDING_FORMING) {
        copy_refusal(transport, view);
    }
}

static void copy_view(const struct node_status *status, struct node_view *view)
{
    const struct node_context *context = status->transport->context;
    const raft_index differs = status->transport->check->differs;

    *view = (struct node_view){
        .node_id = context->id,
        .role = role_name(context, differs > 0),
        .term = context->view.hard_state.term,
        .is_disk_nearly_full = status->transport->log->is_nearly_full,
        .differs = differs,
        .feature_level = sm_feature_level(context->sm),
        .feature_level_max = context->options->feature_level_max,
        .members_count = context->membership.members_count,
        .config_index = context->membership_index,
        .is_changing =
            context_is_leader(context) && (context->membership.is_joint ||
                                           context->membership_index > context->view.commit_index),
        .failure_tolerance = member_failure_tolerance(context, status->transport->peers),
        .meters = status->meters,
        .vitals = status->sampler.vitals,
    };
    memcpy(view->node_name, context->options->node_id, sizeof(view->node_name));
    if (cluster_id_is_set(context->membership.cluster)) {
        cluster_id_format(context->membership.cluster, view->cluster_id);
    }
    copy_leader(context, view);
    copy_quota(context, view);
    copy_clocks(status->transport, view);
    copy_reason(status->transport, view);
    /* view_copy() adds the conditions that depend on the time of the query. */
    view->is_ready = context->view.role != RAFT_LEADER ||
                     (!context->awaits_initial_token && !context->awaits_history);
    for (uint32_t i = 0; i < view->members_count; i++) {
        copy_member(status, &context->membership.members[i], &view->members[i]);
    }
}

/* -- catching up -- */

/* A leader's first heartbeat reports only the commit index that it knows this node to have. This node
 * may have applied its whole log before it restarted, so serving an older state, even a complete
 * snapshot, would go back in time. */
static bool is_caught_up(const struct node_status *status, const struct node_context *context)
{
    const raft_index last = context->view.last.index;
    const raft_index known = status->log_end_at_start < last ? status->log_end_at_start : last;

    return context->view.leader != 0 && !context->view.is_recovering &&
           context->view.commit_index > 0 && context->view.commit_index >= known &&
           context->last_applied >= context->view.commit_index;
}

/* The leader adds a new member to the catalog as soon as it hears from it, unless full disks or a restore keep
 * that entry out. The wait is therefore bounded. */
static bool is_listed(struct node_status *status, const struct node_context *context)
{
    const struct sm_root root = sm_view(context->sm);
    const char *name = context->options->node_id;
    struct sm_node found;

    if (status->listed_by_ms == 0) {
        status->listed_by_ms =
            context->now_ms + (uint64_t)CATALOG_TIMEOUTS * context->options->election_timeout_ms;
    }
    return context->now_ms >= status->listed_by_ms || sm_node_get(&root, rk_bytes_of(name), &found);
}

static void track_catch_up(struct node_status *status, const struct node_context *context)
{
    struct node_numbers *numbers = &status->numbers;

    if (is_caught_up(status, context)) {
        atomic_store(&numbers->has_applied_committed, true);
    }
    if (status->transport->check->differs > 0 || context_is_excluded(context)) {
        /* The state is wrong, or will never be updated again. */
        atomic_store(&numbers->has_caught_up, false);
    } else if (is_caught_up(status, context)) {
        atomic_store(&numbers->has_caught_up, true);
    }
    if (!atomic_load(&numbers->is_listed) && atomic_load(&numbers->has_caught_up)) {
        atomic_store(&numbers->is_listed, is_listed(status, context));
    }
}

/* -- the event loop -- */

/* After this node steps down, the core reports its last contact with the previous leader. Use this node's
 * last contact with a quorum instead, if that is more recent. */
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

static void store_numbers(struct node_status *status, const struct node_context *context)
{
    struct node_numbers *numbers = &status->numbers;

    atomic_store(&numbers->commit_index, context->view.commit_index);
    atomic_store(&numbers->last_applied, context->last_applied);
    atomic_store(&numbers->last_index, context->view.last.index);
    atomic_store(&numbers->durable_index, context->view.durable_index);
    atomic_store(&numbers->leader_contact_ms, leader_contact_ms(status, context));
    atomic_store(&numbers->current_as_of_ms, context->current_as_of_ms);
    atomic_store(&numbers->turned_at_ms, context->now_ms);
    atomic_store(&numbers->state_bytes, sm_memory(context->sm));
    atomic_store(&numbers->state_size, context->state_size);
}

void status_set_time(struct node_status *status, uint64_t cluster_ms, uint64_t now_ms)
{
    enum { JITTER_MS = 100 };
    const uint64_t offset_ms = atomic_load(&status->numbers.time_offset_ms);

    if (offset_ms != 0 && cluster_ms + JITTER_MS < now_ms + offset_ms) {
        atomic_store(&status->numbers.time_set_back_ms, now_ms);
    }
    atomic_store(&status->numbers.time_offset_ms, cluster_ms - now_ms);
}

static void count_leader_change(struct node_status *status, const struct raft_view *view)
{
    if (view->leader != 0 && view->hard_state.term != status->led_term) {
        status->led_term = view->hard_state.term;
        rk_figure_raise(status->meters, RK_FIGURE_LEADER_CHANGES);
    }
}

static void summarize_findings(struct node_status *status)
{
    struct node_view view;

    view_copy(status, &view);
    findings_clear(status->findings);
    rules_check_self(&view, status->findings);
    status->transport->peers->own_findings = findings_summary(status->findings);
}

void status_turn(struct node_status *status)
{
    struct node_context *context = status->transport->context;
    const bool is_progress_due =
        context_is_leader(context) && context->now_ms - status->copied_ms >= VIEW_INTERVAL_MS;
    const bool is_sample_due = context->now_ms >= status->sample_due_ms;

    store_numbers(status, context);
    track_catch_up(status, context);
    context->is_status_stale |= status->view.feature_level != sm_feature_level(context->sm);
    if (!context->is_status_stale && !is_progress_due && !is_sample_due) {
        return;
    }
    if (is_sample_due) {
        status->sample_due_ms = context->now_ms + SAMPLE_INTERVAL_MS;
        vitals_sample(&status->sampler, context, status->meters);
    }
    count_leader_change(status, &context->view);
    context->is_status_stale = false;
    status->copied_ms = context->now_ms;
    (void)pthread_mutex_lock(&status->lock);
    copy_view(status, &status->view);
    (void)pthread_mutex_unlock(&status->lock);
    atomic_fetch_add(&status->numbers.version, 1);
    if (is_sample_due) {
        summarize_findings(status);
    }
}
