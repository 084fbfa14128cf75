#include "node/apps/merges.h"

#include "base/log.h"
#include "base/min.h"
#include "statemachine/apps/freeze.h"
#include "statemachine/size.h"
#include "statemachine/sm.h"

enum { RESERVE_DIVISOR = 4 }; /* old versions leave this part of max-state-size free */

void app_merges_open(struct app_merges *merges, struct proposals *proposals,
                     struct root_board *board)
{
    merges->proposals = proposals;
    merges->board = board;
    merges->due_ms = UINT64_MAX;
    merge_job_init(&merges->job);
}

void app_merges_close(struct app_merges *merges)
{
    merge_job_reset(&merges->job);
}

/* The detail of a fault may quote a secret, so it is not logged. */
static void log_faults(const struct sm_root *root, struct rk_bytes items)
{
    struct sm_app_merged item;
    struct sm_app app;

    while (sm_app_merged_next(&items, &item)) {
        if (!sm_app_get(root, item.name, &app) || app.fault == item.fault) {
            continue;
        }
        char name[SM_APP_NAME_SIZE_MAX + 1] = "";
        rk_bytes_copy(name, item.name);
        if (item.fault == SM_APP_OK) {
            rk_log(RK_LOG_INFO, "apps", "app_repaired", RK_TEXT("app", name), RK_END);
        } else {
            rk_log(RK_LOG_WARN, "apps", "app_broken", RK_TEXT("app", name),
                   RK_TEXT("fault", sm_app_fault_text(item.fault)), RK_END);
        }
    }
}

static void finish_job(struct app_merges *merges)
{
    const struct node_context *context = merges->proposals->context;
    const struct sm_command command = {.type = SM_COMMAND_APP_MERGED,
                                       .app_merged = rk_buf_bytes(&merges->job.items)};

    if (command.app_merged.size > 0 && context_leads_in(context, merges->term)) {
        merges->proposed = proposals_add_own(merges->proposals, &command);
        if (merges->proposed.index != 0) {
            log_faults(merges->job.root, command.app_merged);
        } else {
            merge_job_reset(&merges->job);
            merges->pause_until_ms = context->now_ms + MERGES_REJECTED_MS;
        }
    }
    root_release(merges->board, root_node_slot(merges->board));
    merges->phase = MERGE_IDLE;
}

static void begin_job(struct app_merges *merges)
{
    const struct proposals *proposals = merges->proposals;
    const struct node_context *context = proposals->context;
    const uint64_t limit = context->state_limit > 0 ? context->state_limit : UINT64_MAX;
    struct merge_job *job = &merges->job;

    job->root = root_acquire(merges->board, root_node_slot(merges->board));
    job->now_ms = context->now_ms;
    job->wall_ms = member_clocks_wall_ms(proposals->peers, context);
    job->room = limit - rk_min_u64(limit, sm_size(job->root) + proposals->outcomes.growth);
    job->reserve = limit / RESERVE_DIVISOR;
    job->retries_parked = context->now_ms >= merges->retry_parked_ms;
    if (job->retries_parked) {
        merges->retry_parked_ms = context->now_ms + MERGES_PARKED_MS;
    }
    const bool is_on_thread = merges->thread != NULL && merge_thread_submit(merges->thread, job);
    merges->phase = is_on_thread ? MERGE_ON_THREAD : MERGE_INLINE;
    merges->due_ms = is_on_thread ? UINT64_MAX : context->now_ms;
}

static uint64_t next_job_ms(const struct app_merges *merges, const struct sm_root *root)
{
    const struct merge_job *job = &merges->job;

    if (merge_queue_next(&job->queue) != NULL ||
        omap_total(root->apps.rows).index_max > job->seen_index) {
        return merges->pause_until_ms;
    }
    return job->queue.count > 0 ? rk_min_u64(merges->retry_parked_ms, job->wake_ms) : UINT64_MAX;
}

/* Returns the time until the freeze ends, or UINT64_MAX. */
static uint64_t freeze_left_ms(const struct proposals *proposals, const struct sm_freeze *freeze)
{
    const struct node_context *context = proposals->context;

    if (freeze->duration_ms == 0) {
        return UINT64_MAX;
    }
    const bool is_restored = freeze->ends_ms == 0;
    const uint64_t ends_ms =
        is_restored ? freeze->cause.wall_ms + freeze->duration_ms : freeze->ends_ms;
    const uint64_t now_ms =
        is_restored ? member_clocks_wall_ms(proposals->peers, context)
                    : cluster_time_ms(&proposals->consensus->log->time, context->now_ms);
    return ends_ms - rk_min_u64(ends_ms, now_ms);
}

/* Proposes to lift one freeze whose time is up, and returns whether there is one. Otherwise lowers due_ms to the next end. */
static bool freeze_expire(struct app_merges *merges, const struct sm_root *root)
{
    const uint64_t now_ms = merges->proposals->context->now_ms;
    struct sm_freeze freeze = {.cause.index = 0};

    while (sm_freeze_next(root, &freeze)) {
        const uint64_t left_ms = freeze_left_ms(merges->proposals, &freeze);
        if (left_ms == 0) {
            const struct sm_command lift = {.type = SM_COMMAND_APP_FREEZE,
                                            .app_freeze = {.prefix = freeze.prefix,
                                                           .is_lifted = true,
                                                           .index = freeze.cause.index}};
            merges->proposed = proposals_add_own(merges->proposals, &lift);
            merges->due_ms = now_ms + MERGES_REJECTED_MS;
            return true;
        }
        if (left_ms != UINT64_MAX) {
            merges->due_ms = rk_min_u64(merges->due_ms, now_ms + left_ms);
        }
    }
    return false;
}

void app_merges_turn(struct app_merges *merges)
{
    const struct node_context *context = merges->proposals->context;

    if (merges->phase == MERGE_INLINE) {
        merge_job_run(&merges->job);
        finish_job(merges);
    } else if (merges->thread != NULL && merge_thread_collect(merges->thread)) {
        finish_job(merges);
    }
    merges->due_ms = UINT64_MAX;
    if (merges->phase != MERGE_IDLE || !context_may_propose(context, merges->proposed) ||
        !context_has_applied_earlier_terms(context)) {
        return;
    }
    const struct sm_root *root = root_current(merges->board);
    if (merges->term != context->view.hard_state.term || merges->lineage != root->lineage) {
        merges->term = context->view.hard_state.term;
        merges->lineage = root->lineage;
        merge_job_reset(&merges->job);
    }
    merges->due_ms = next_job_ms(merges, root);
    if (!freeze_expire(merges, root) && merges->due_ms <= context->now_ms) {
        begin_job(merges);
    }
}

uint64_t app_merges_deadline_ms(const struct app_merges *merges)
{
    return merges->due_ms;
}
