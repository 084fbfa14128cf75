/* view.c -- what another thread sees of the node: what that copied last, with the numbers of this moment, and
 * whether it is ready and alive. */
#include <stdio.h>

#include "base/clock.h"
#include "node/status/status.h"

enum { LOOP_STUCK_MS = 5000 };

static bool leads(const struct node_view *view)
{
    return view->has_leader && view->leader == view->node_id;
}

static uint64_t contact_age_ms(const struct node_status *status, uint64_t now_ms)
{
    const uint64_t contact_ms = atomic_load(&status->numbers.leader_contact_ms);

    if (contact_ms == 0) {
        return UINT64_MAX;
    }
    return now_ms > contact_ms ? now_ms - contact_ms : 0;
}

/* -- copied -- */

static void copy_numbers(const struct node_status *status, struct node_view *view, uint64_t now_ms)
{
    view->commit_index = atomic_load(&status->numbers.commit_index);
    view->last_applied = atomic_load(&status->numbers.last_applied);
    view->last_index = atomic_load(&status->numbers.last_index);
    view->durable_index = atomic_load(&status->numbers.durable_index);
    view->state_size = atomic_load(&status->numbers.state_size);
    view->leader_contact_age_ms = leads(view) ? 0 : contact_age_ms(status, now_ms);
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

/* -- judged -- */

static void judge_ready(const struct node_status *status, struct node_view *view, uint64_t now_ms,
                        bool is_stopping)
{
    const uint64_t age_ms = contact_age_ms(status, now_ms);

    if (is_stopping) {
        view->is_ready = false;
        (void)snprintf(view->not_ready_reason, sizeof(view->not_ready_reason),
                       "this node is stopping");
    } else if (view->not_ready_reason[0] != '\0') {
        view->is_ready = false;
    } else if (!view->is_ready) {
        (void)snprintf(view->not_ready_reason, sizeof(view->not_ready_reason),
                       "no entry of this leader's term is committed yet");
    } else if (age_ms > (uint64_t)2 * status->api_options.election_timeout_ms) {
        view->is_ready = false;
        (void)snprintf(view->not_ready_reason, sizeof(view->not_ready_reason),
                       leads(view) ? "no quorum has answered for %llu ms"
                                   : "the leader was last heard %llu ms ago",
                       (unsigned long long)age_ms);
    } else {
        view->is_ready =
            lag_is_small(status, now_ms, view->not_ready_reason, sizeof(view->not_ready_reason));
    }
}

static void judge_alive(const struct node_status *status, struct node_view *view, uint64_t now_ms,
                        uint64_t disk_busy_since_ms)
{
    const uint64_t turned_ms = atomic_load(&status->numbers.turned_at_ms);

    view->is_alive = true;
    view->not_alive_reason[0] = '\0';
    if (now_ms > turned_ms + LOOP_STUCK_MS) {
        view->is_alive = false;
        (void)snprintf(view->not_alive_reason, sizeof(view->not_alive_reason),
                       "the node loop has not turned for %llu ms",
                       (unsigned long long)(now_ms - turned_ms));
    } else if (disk_busy_since_ms != 0 && now_ms > disk_busy_since_ms + LOOP_STUCK_MS) {
        view->is_alive = false;
        (void)snprintf(view->not_alive_reason, sizeof(view->not_alive_reason),
                       "the disk has not answered for %llu ms",
                       (unsigned long long)(now_ms - disk_busy_since_ms));
    }
}

void view_copy(struct node_status *status, struct node_view *view, bool is_stopping,
               uint64_t disk_busy_since_ms)
{
    const uint64_t now_ms = rk_monotonic_ms();

    copy_shared(status, view);
    copy_numbers(status, view, now_ms);
    judge_ready(status, view, now_ms, is_stopping);
    judge_alive(status, view, now_ms, disk_busy_since_ms);
}
