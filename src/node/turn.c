/* turn.c -- one turn of the loop: takes all that waits, then performs it. It knows nothing of
 * the thread and the descriptors that wake it: the simulator turns nodes too. */
#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "node/internal.h"

enum {
    RESULTS_TURN_MAX = 256,
};

static void take_results(struct node *node)
{
    struct disk_job *jobs[RESULTS_TURN_MAX];
    const uint32_t count = rk_queue_pop(disk_results(node->disk), jobs, RESULTS_TURN_MAX);

    for (uint32_t i = 0; i < count; i++) {
        struct disk_job *job = jobs[i];
        switch (job->type) {
        case DISK_WRITE:
            /* One commit made a run of writes durable: the last one says it for all. */
            if (job->status != RK_OK || i + 1 == count || jobs[i + 1]->type != DISK_WRITE) {
                node_persisted(node, job);
            }
            break;
        case DISK_READ:
            if (job->cookie == 0) {
                apply_read(&node->applier, &node->context, job, node->turned_us, node);
            } else {
                node_append_read(node, job);
            }
            break;
        case DISK_SPACE:
            node_space_told(node, job);
            break;
        case DISK_SNAPSHOT:
            node_snapshot_noted(node, job);
            break;
        case DISK_COMPACT:
            log_cut_done(&node->snaps.cut, &node->context, job, node);
            break;
        }
        node->disk_jobs--;
        disk_job_free(job);
    }
}

static void announce_turn(struct node *node)
{
    const raft_index changed = omap_total(sm_registry(node->sm).rows).index_max;

    if (announce_is_due(&node->duties.announced, &node->context, changed, node)) {
        (void)reads_want_round(&node->reads);
    }
}

/* It goes on serving: tokens may have been switched off on purpose. */
static void warn_of_open_door(struct node *node)
{
    enum { AGAIN_MS = 60000 };

    node->acl_warning_ms = node->context.now_ms + AGAIN_MS;
    if (!options_peer_is_on_loopback(node->context.options) &&
        tls_modes(node->context.options->tls).peer != RK_PEER_TLS_REQUIRE) {
        rk_log(RK_LOG_WARN, "acl", "peer_port_open",
               RK_TEXT("cause", "the cluster has tokens, but without peer-tls = require "
                                "whoever reaches the peer port needs none"),
               RK_END);
    }
    if (node->context.options->acl == OPTIONS_ACL_OFF) {
        rk_log(RK_LOG_ERROR, "acl", "not_enforced",
               RK_TEXT("cause", "the cluster has tokens, but this node has acl = off and lets "
                                "everybody do everything"),
               RK_END);
    }
}

void node_turn(struct node *node)
{
    node->turned_us = rk_monotonic_us();
    node->context.now_ms = node->turned_us / 1000;
    take_results(node);
    node_sockets_accept(node);
    node_sockets_run(node);
    const uint64_t now_us = rk_monotonic_us();
    node->context.now_ms = now_us / 1000;
    node->is_turn_due = false;
    node_requests_turn(node, now_us);
    node_core_turn(node);
    node_inbound_turn(node);
    node_identity_turn(node);
    apply_turn(&node->applier, &node->context, node);
    expiry_turn(&node->duties.expiry, &node->context, &node->time, node->sm, node);
    health_turn(&node->duties.health, &node->context, node->sm, node);
    node_restore_turn(node);
    renewals_send(&node->duties.renewals, &node->context, node);
    writes_turn(&node->writes, &node->context, node);
    announce_turn(node);
    reads_turn(&node->reads, &node->context, node);
    members_turn(&node->members, &node->context, &node->peers, node);
    appends_turn(&node->peers, &node->context, &node->tail, node);
    node_standby_turn(node);
    node_report_unreachable(node);
    apply_turn(&node->applier, &node->context, node);
    apply_report(&node->applier, &node->context, node);
    node->is_turn_due = node->is_turn_due || writes_are_due(&node->writes, &node->context, node);
    replica_check_turn(&node->check, &node->context, &node->peers, node->sm, node);
    node_snapshot_turn(node);
    reads_applied(&node->reads, &node->context);
    renewals_turn(&node->duties.renewals, &node->context, node->sm, node);
    check_expiry_turn(&node->duties.check_expiry, &node->context, node->sm, node);
    node->is_turn_due = waits_turn(&node->waits, &node->context) || node->is_turn_due;
    if (node->waits.acl_index > 0 && node->context.now_ms >= node->acl_warning_ms) {
        warn_of_open_door(node);
    }
    node_space_turn(node);
    node_quota_turn(node);
    node_status_turn(node);
    completions_flush(&node->completions);
    node_sockets_run(node);
    rk_meters_keep(node->status.meters, now_us);
}

uint64_t node_deadline_ms(struct node *node)
{
    const uint64_t now_ms = rk_monotonic_ms();
    uint64_t deadline_ms = node_core_deadline_ms(node);

    if (node->is_turn_due || apply_is_due(&node->applier)) {
        return now_ms;
    }
    deadline_ms = sooner_ms(deadline_ms, node_sockets_deadline_ms(node, now_ms));
    deadline_ms = sooner_ms(deadline_ms, node_identity_deadline_ms(node));
    deadline_ms = sooner_ms(deadline_ms, node_space_deadline_ms(node));
    deadline_ms = sooner_ms(deadline_ms, node_inbound_deadline_ms(node));
    deadline_ms = sooner_ms(deadline_ms, reads_deadline_ms(&node->reads, node));
    deadline_ms = sooner_ms(deadline_ms, writes_deadline_ms(&node->writes, node));
    deadline_ms = sooner_ms(deadline_ms, members_deadline_ms(&node->members, node));
    deadline_ms = sooner_ms(deadline_ms, appends_deadline_ms(&node->peers));
    deadline_ms = sooner_ms(deadline_ms, standby_deadline_ms(&node->peers));
    deadline_ms = sooner_ms(deadline_ms, waits_deadline_ms(&node->waits, &node->context));
    deadline_ms = sooner_ms(deadline_ms, expiry_deadline_ms(&node->duties.expiry, &node->context,
                                                            &node->time, node->sm));
    deadline_ms =
        sooner_ms(deadline_ms, renewals_deadline_ms(&node->duties.renewals, &node->context));
    deadline_ms = sooner_ms(deadline_ms,
                            check_expiry_deadline_ms(&node->duties.check_expiry, &node->context));
    deadline_ms = sooner_ms(deadline_ms, health_deadline_ms(&node->duties.health, &node->context));
    deadline_ms = sooner_ms(deadline_ms, node_snapshot_deadline_ms(node));
    deadline_ms = sooner_ms(deadline_ms, node_restore_deadline_ms(node));
    return deadline_ms;
}
