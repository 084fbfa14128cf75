/* turn.c -- one turn of the loop: takes all that waits, then performs it. It knows nothing of
 * the thread and the descriptors that wake it: the simulator turns nodes too. */
#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/min.h"
#include "node/bootstrap/copy_check.h"
#include "node/bootstrap/handshake.h"
#include "node/internal.h"
#include "node/peer/messages.h"

enum {
    RESULTS_TURN_MAX = 256,
    STOP_POLL_MS = 10, /* the main thread does not wake a stopping node */
};

static void space_measured(struct node *node, const struct disk_job *job)
{
    struct rk_meters *meters = node->status.meters;

    node_log_space_measured(&node->log, job);
    snapshots_files_checked(&node->snaps, job);
    rk_figure_set(meters, RK_FIGURE_DISK_FREE_BYTES, job->space.free_bytes);
    rk_figure_set(meters, RK_FIGURE_DISK_LIMIT_BYTES, job->space.soft_limit_bytes);
    rk_figure_set(meters, RK_FIGURE_SNAPSHOT_INDEX, snapshot_list_newest_index(&node->snaps.list));
}

static void take_results(struct node *node)
{
    struct disk_job *jobs[RESULTS_TURN_MAX];
    const uint32_t count = rk_queue_pop(disk_results(node->log.disk), jobs, RESULTS_TURN_MAX);

    for (uint32_t i = 0; i < count; i++) {
        struct disk_job *job = jobs[i];
        switch (job->type) {
        case DISK_WRITE:
            /* One commit made a run of writes durable: the last one says it for all. */
            if (job->status != RK_OK || i + 1 == count || jobs[i + 1]->type != DISK_WRITE) {
                consensus_persisted(&node->consensus, job);
                rk_meter_since(node->context.meter, RK_MEASURE_DISK_RESULT, job->done_us,
                               node->turned_us, 1);
            }
            break;
        case DISK_READ:
            if (job->cookie == 0) {
                node_apply_read(node, job);
            } else {
                messages_entries_read(&node->transport, job);
            }
            break;
        case DISK_SPACE:
            space_measured(node, job);
            break;
        case DISK_SNAPSHOT:
            snapshots_recorded(&node->snaps, job);
            break;
        case DISK_COMPACT:
            compaction_done(&node->snaps.compaction, job);
            break;
        case DISK_MARK_ERASING:
        case DISK_SCRUB:
            erasure_job_done(&node->snaps.erasure, job);
            break;
        }
        node_log_finish(&node->log, job);
        node_deliver_results(node);
    }
}

static void announce_turn(struct node *node)
{
    const raft_index changed = omap_total(sm_registry(node->context.sm).rows).index_max;

    if (announce_is_due(&node->announced, &node->context, changed)) {
        (void)reads_want_round(&node->reads);
    }
}

/* It goes on serving: tokens may have been switched off on purpose. */
static void warn_of_unenforced_acls(struct node *node)
{
    enum { AGAIN_MS = 60000 };

    node->acl_warning_ms = node->context.now_ms + AGAIN_MS;
    if (node->context.options->acl == OPTIONS_ACL_OFF) {
        rk_log(RK_LOG_ERROR, "acl", "not_enforced",
               RK_TEXT("cause", "the cluster uses ACL tokens, but this node has acl = off and "
                                "allows every request"),
               RK_END);
    }
}

/* Runs the timers, and starts the work that clients and the leader's duties ask for. */
static void start_work(struct node *node)
{
    consensus_turn(&node->consensus);
    receiver_turn(&node->receiver);
    monitor_turn(&node->monitor);
    give_way_turn(&node->give_way);
    handshake_turn(&node->bootstrap);
    copy_check_turn(&node->bootstrap);
    node_deliver_results(node);
    node_apply(node);

    level_raise_turn(&node->level_raise);
    history_upkeep_turn(&node->history_upkeep);
    journal_feed_turn(&node->journal_feed, node->outages.judged_index);
    expiry_turn(&node->expiry);
    health_turn(&node->health);
    token_purge_turn(&node->token_purge);
    restore_turn(&node->snaps.restore);
    writes_turn(&node->writes);
    announce_turn(node);
    reads_turn(&node->reads);
    members_turn(&node->members);
    messages_turn(&node->transport);
    consensus_report_unreachable(&node->consensus);
    node_deliver_results(node);
}

static void apps_turn(struct node *node)
{
    struct node_context *context = &node->context;
    const struct sm_root *root = root_current(node->applier.board);

    app_merges_turn(&node->merges);
    app_rollouts_turn(&node->rollouts, root);
    context->is_turn_due |=
        app_census_turn(&node->census, root, context->now_ms,
                        cluster_time_ms(&node->log.time, context->now_ms), node->status.meters);
    context->is_turn_due |=
        service_census_turn(&node->service_census, root, context->now_ms, node->status.meters);
}

/* Applies what has committed, and finishes the work that was waiting for it. */
static void finish_work(struct node *node)
{
    struct node_context *context = &node->context;

    node_apply(node);
    apply_report(&node->applier);
    context->is_turn_due |= writes_are_due(&node->writes);
    replica_check_turn(&node->check, context, &node->peers);
    snapshots_turn(&node->snaps);
    node_deliver_results(node);

    reads_applied(&node->reads);
    initial_token_turn(&node->initial_token);
    write_router_turn(&node->writes.router);
    node_delay_turn(node);
    check_expiry_turn(&node->check_expiry);
    dead_machines_turn(&node->check_expiry.machines);
    node->context.unreachable_count = check_clock_unreachable_count(&node->check_expiry.clock);
    apps_turn(node);
    context->is_turn_due |=
        outages_turn(&node->outages, context->sm, node->status.log_end_at_start, context->now_ms);
    node_deliver_results(node);
    context->is_turn_due |= blocking_queries_turn(&node->blocking_queries);
}

void node_turn(struct node *node)
{
    struct node_context *context = &node->context;

    node->turned_us = rk_monotonic_us();
    context->now_ms = node->turned_us / 1000;
    take_results(node);
    node_sockets_accept(node);
    node_sockets_run(node);

    const uint64_t now_us = rk_monotonic_us();
    context->now_ms = now_us / 1000;
    context->is_turn_due = false;
    node_requests_turn(node, now_us);
    start_work(node);
    finish_work(node);

    if (node->blocking_queries.acl_index > 0 && context->now_ms >= node->acl_warning_ms) {
        warn_of_unenforced_acls(node);
    }
    node_log_turn(&node->log);
    quota_turn(&node->proposals.quota, context, &node->peers);
    rk_figure_set(node->status.meters, RK_FIGURE_WATCHERS, node->blocking_queries.deadlines.count);
    status_set_time(&node->status, cluster_time_ms(&node->log.time, node->context.now_ms),
                    node->context.now_ms);
    status_turn(&node->status);
    completions_flush(&node->completions);
    node_sockets_run(node);
    /* Last, because no client or peer waits for it. */
    apply_reclaim(&node->applier, snapshots_pinned_version(&node->snaps));
    rk_meters_keep(node->status.meters, now_us);
}

uint64_t node_deadline_ms(struct node *node)
{
    const struct node_context *context = &node->context;
    const uint64_t now_ms = rk_monotonic_ms();

    if (context->is_turn_due || apply_is_due(&node->applier)) {
        return now_ms;
    }
    const uint64_t deadlines_ms[] = {
        node_sockets_deadline_ms(node, now_ms),
        node_log_deadline_ms(&node->log),
        messages_deadline_ms(&node->transport),
        consensus_deadline_ms(&node->consensus),
        receiver_deadline_ms(&node->receiver),
        monitor_deadline_ms(&node->monitor),
        expiry_deadline_ms(&node->expiry),
        check_expiry_deadline_ms(&node->check_expiry),
        dead_machines_deadline_ms(&node->check_expiry.machines),
        health_deadline_ms(&node->health),
        initial_token_deadline_ms(&node->initial_token),
        history_upkeep_deadline_ms(&node->history_upkeep),
        journal_feed_deadline_ms(&node->journal_feed),
        token_purge_deadline_ms(&node->token_purge),
        app_merges_deadline_ms(&node->merges),
        app_rollouts_deadline_ms(&node->rollouts),
        writes_deadline_ms(&node->writes),
        reads_deadline_ms(&node->reads),
        blocking_queries_deadline_ms(&node->blocking_queries),
        snapshots_deadline_ms(&node->snaps),
        restore_deadline_ms(&node->snaps.restore),
        handshake_deadline_ms(&node->bootstrap),
        copy_check_deadline_ms(&node->bootstrap),
        members_deadline_ms(&node->members),
    };
    uint64_t deadline_ms = atomic_load(&node->stop_by_ms) != 0 ? now_ms + STOP_POLL_MS : UINT64_MAX;
    for (size_t i = 0; i < sizeof(deadlines_ms) / sizeof(deadlines_ms[0]); i++) {
        deadline_ms = rk_min_u64(deadline_ms, deadlines_ms[i]);
    }
    return deadline_ms;
}
