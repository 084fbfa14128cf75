/* view.c -- reads the published status, and evaluates readiness and liveness. Both depend on the
 * reader's clock, so they change even if the node thread is stuck. Thread: any. */
#include <stdio.h>

#include "base/clock.h"
#include "base/feature_levels.h"
#include "node/log/disk_thread.h"
#include "node/log/log.h"
#include "node/peer/transport.h"
#include "node/status/status.h"

enum {
    LOOP_STUCK_MS = 5000,
    /* A node is unready if its data is older than this many election timeouts. That covers the interval between probes
     * and an election with one split vote, and is less than the time for which a request waits for a leader. */
    READY_TIMEOUTS = 5,
};

static bool is_leader(const struct node_view *view)
{
    return view->has_leader && view->leader == view->node_id;
}

static uint64_t age_ms(const _Atomic uint64_t *time_ms, uint64_t now_ms)
{
    const uint64_t then_ms = atomic_load(time_ms);

    if (then_ms == 0) {
        return UINT64_MAX;
    }
    return now_ms > then_ms ? now_ms - then_ms : 0;
}

static void copy_numbers(const struct node_status *status, struct node_view *view, uint64_t now_ms)
{
    view->commit_index = atomic_load(&status->numbers.commit_index);
    view->last_applied = atomic_load(&status->numbers.last_applied);
    view->last_index = atomic_load(&status->numbers.last_index);
    view->durable_index = atomic_load(&status->numbers.durable_index);
    view->state_size = atomic_load(&status->numbers.state_size);
    view->cluster_time_ms = now_ms + atomic_load(&status->numbers.time_offset_ms);
    view->time_set_back_age_ms = age_ms(&status->numbers.time_set_back_ms, now_ms);
    view->leader_contact_age_ms =
        is_leader(view) ? 0 : age_ms(&status->numbers.leader_contact_ms, now_ms);
    view->data_age_ms = age_ms(&status->numbers.current_as_of_ms, now_ms);
}

static void copy_shared(struct node_status *status, struct node_view *view)
{
    (void)pthread_mutex_lock(&status->lock);
    *view = status->view;
    (void)pthread_mutex_unlock(&status->lock);
}

void view_refresh(struct node_status *status, struct node_view *view, uint64_t *version)
{
    const uint64_t latest = atomic_load(&status->numbers.version);

    if (latest != *version) {
        copy_shared(status, view);
        *version = latest;
    }
    copy_numbers(status, view, rk_monotonic_ms());
}

/* -- readiness and liveness -- */

/* Names the likely cause when no read has completed recently. */
static void explain_old_data(const struct node_status *status, struct node_view *view,
                             uint64_t now_ms)
{
    const uint64_t silence_ms = age_ms(&status->numbers.leader_contact_ms, now_ms);
    char *reason = view->not_ready_reason;
    const size_t size = sizeof(view->not_ready_reason);

    if (view->leader == 0) {
        (void)snprintf(reason, size, "no leader is known");
    } else if (silence_ms != UINT64_MAX && silence_ms > status->api_options.election_timeout_ms) {
        (void)snprintf(reason, size,
                       is_leader(view) ? "no quorum has answered for %llu ms"
                                       : "the leader was last heard %llu ms ago",
                       (unsigned long long)silence_ms);
    } else if (view->data_age_ms == UINT64_MAX || !atomic_load(&status->numbers.has_caught_up)) {
        (void)snprintf(reason, size, "it has not applied yet what is committed");
    } else {
        (void)snprintf(
            reason, size,
            "it lags or cannot reach the leader: its data was last confirmed %llu ms ago",
            (unsigned long long)view->data_age_ms);
    }
}

static void check_ready(const struct node_status *status, struct node_view *view, uint64_t now_ms)
{
    const struct node_numbers *numbers = &status->numbers;
    const uint64_t age_max_ms = (uint64_t)READY_TIMEOUTS * status->api_options.election_timeout_ms;
    char *reason = view->not_ready_reason;
    const size_t size = sizeof(view->not_ready_reason);

    if (atomic_load(status->stop_by_ms) != 0) {
        (void)snprintf(reason, size, "this node is stopping");
    } else if (reason[0] != '\0') {
        /* The reason that the node thread has published takes precedence. */
    } else if (!view->is_ready) {
        (void)snprintf(reason, size, "no entry of this leader's term is committed yet");
    } else if (view->data_age_ms > age_max_ms || !atomic_load(&numbers->has_caught_up)) {
        explain_old_data(status, view, now_ms);
    } else if (!atomic_load(&numbers->is_listed)) {
        (void)snprintf(reason, size, "the catalog does not have this node yet");
    }
    view->is_ready = view->is_current = reason[0] == '\0';
}

/* The node stays current, so that it goes on running its share of the health checks. */
static void check_level(struct node_view *view)
{
    char *reason = view->not_ready_reason;
    const size_t size = sizeof(view->not_ready_reason);

    if (!view->is_ready || view->feature_level >= RK_FEATURE_LEVEL_MIN) {
        return;
    }
    view->is_ready = false;
    (void)snprintf(
        reason, size,
        "waiting for the leader to raise the feature level from %u to %d. If this lasts, "
        "`raftkv doctor` names the member that prevents it. "
        "If that member is running, restart it with 0.10.0 or later and without feature-level-max. "
        "If it is down and cannot return soon, run `raftkv leader transfer %s`",
        view->feature_level, RK_FEATURE_LEVEL_MIN, view->node_name);
}

/* A balancer may probe without TLS, and must not choose a node that every client refuses. */
static void check_certificate(struct node_view *view)
{
    if (!view->is_ready || view->tls.client != RK_CLIENT_TLS_REQUIRE) {
        return;
    }
    const int64_t now_s = (int64_t)(rk_wall_ms() / 1000);
    if (now_s < view->tls.client_from_s || now_s > view->tls.client_until_s) {
        view->is_ready = false;
        (void)snprintf(view->not_ready_reason, sizeof(view->not_ready_reason),
                       "its certificate for clients %s",
                       now_s < view->tls.client_from_s ? "is not valid yet" : "has expired");
    }
}

static void check_alive(const struct node_status *status, struct node_view *view, uint64_t now_ms)
{
    const uint64_t turned_ms = atomic_load(&status->numbers.turned_at_ms);
    const uint64_t disk_since_ms = disk_busy_since_ms(status->transport->log->disk);

    view->is_alive = true;
    view->not_alive_reason[0] = '\0';
    if (now_ms > turned_ms + LOOP_STUCK_MS) {
        view->is_alive = false;
        (void)snprintf(view->not_alive_reason, sizeof(view->not_alive_reason),
                       "the node loop has not turned for %llu ms",
                       (unsigned long long)(now_ms - turned_ms));
    } else if (disk_since_ms != 0 && now_ms > disk_since_ms + LOOP_STUCK_MS) {
        view->is_alive = false;
        (void)snprintf(view->not_alive_reason, sizeof(view->not_alive_reason),
                       "the disk has not answered for %llu ms",
                       (unsigned long long)(now_ms - disk_since_ms));
    }
}

void view_copy(struct node_status *status, struct node_view *view)
{
    const uint64_t now_ms = rk_monotonic_ms();

    copy_shared(status, view);
    copy_numbers(status, view, now_ms);
    check_ready(status, view, now_ms);
    check_level(view);
    check_alive(status, view, now_ms);
    view->tls_state = status->transport->context->options->tls;
    view->tls = tls_modes(view->tls_state);
    check_certificate(view);
}
